//! Tests of the repository itself: its architecture, its manual and its messages. No test here needs a host.

mod addition;
mod architecture;
mod docs;
mod examples;
mod forms;
mod generated;
mod nightly;
mod readme;
mod recipes;
mod words;

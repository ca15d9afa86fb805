//! What an author and a reader are told before anything is run, and what a person is told of a run afterwards.

mod built_in;
mod bundle;
pub mod desk;
mod docs;
mod examples;
mod first_day;
mod from;
mod generated;
mod hosts;
mod limit;
mod mutants;
mod new;
mod pages;
mod recorded;
mod saved;
mod show;
mod trying;
mod tutorial;
mod why;

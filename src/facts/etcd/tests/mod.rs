//! Tests with the files of real members, and with logs that are made here.

mod made;
mod real;
mod spoiled;
mod writer;

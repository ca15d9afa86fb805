//! The kinds of steps, as a real run executes them.

mod act;
mod before_change;
mod controller;
mod end;
mod owed;
mod own_question;
mod sort;
mod terminal;
mod watching;

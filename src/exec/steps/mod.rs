//! The kinds of steps, as a real run executes them.

mod act;
mod controller;
mod end;
mod own_question;
mod sort;
mod terminal;
mod watching;

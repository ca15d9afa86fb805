//! Template tests, with a small shared scope and tables of cases.

mod contexts;
mod expressions;
mod forms;
mod hostile;
mod infix;
mod kleene;
mod language;
mod shells;
mod slips;
mod structure;
mod urls;
mod world;

use world::TestScope;

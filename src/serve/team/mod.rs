//! What a team reads and does, as methods of [`App`](super::App). Pages and the API call nothing else, so roles are checked
//! and acts recorded in one place.

pub mod acts;
mod board;
mod gates;
pub mod reminders;
mod runbooks;
mod runs;
mod scope;
mod start;

pub use acts::Act;
pub use board::{Board, BoardRow};
pub use gates::{Approvals, NewAnswer, NewVote, OpenQuestion};
pub use runbooks::{ParamField, RunbookDetails};
pub use start::{NewCheck, NewRun, Subject};

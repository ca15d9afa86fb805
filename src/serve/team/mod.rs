//! A team's queries and actions, as methods of [`App`](super::App). Pages and the API call nothing else, so roles are checked
//! and acts recorded in one place.

pub mod acts;
mod attention;
mod board;
mod diagnose;
mod follow_up;
mod gates;
mod hosts;
pub mod notices;
mod output;
mod reminders;
mod runbooks;
mod runs;
mod scope;
mod start;

pub use acts::Act;
pub use attention::{Awaited, BoardRun};
pub use board::{Board, BoardRow, Finding};
pub use diagnose::{NewDiagnosis, Notification};
pub use follow_up::{FollowUps, NewDuties, NewResume, NewUndo};
pub use gates::{Approvals, NewAnswer, NewVote, OpenQuestion};
pub use hosts::KnownHost;
pub use runbooks::{ParamField, RunbookDetails};
pub use start::{NewCheck, NewRun, Subject};

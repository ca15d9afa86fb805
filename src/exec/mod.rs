//! The executor: goes through the steps of a plan, writes down what it intends and what came of it, and stops where it must.
//!
//! [`run::Run`] is what all steps share, [`walk::place::Place`] is where the walk is, and [`walk::driver::Driver`] is what a run and a dry run
//! do differently. `docs/architecture.md` shows the way of one step.
//!
//! Order, for every step that changes hosts: all its texts are rendered; its units' starts are committed in one batch;
//! only then does a host hear of it; every outcome is durable before the next step. Steps of one run follow each other;
//! the hosts of one step go in parallel and meet at its end. They are futures of one task, which cannot outlive it.

mod after;
mod cancel;
mod check;
mod components;
mod engine;
mod evidence;
mod gates;
mod guards;
#[cfg(test)]
mod history;
mod hook;
mod hosts;
mod locks;
mod operator;
mod preflight;
mod recorder;
mod resume;
mod run;
mod steps;
mod undo;
mod units;
mod walk;

pub use after::duty::Served;
pub use after::options::{FailedStep, Options, Resumes, UnknownStep};
pub use cancel::{Cancel, CancelLevel, Canceller};
pub use check::survey::{SurveyError, Surveyed, survey};
pub use engine::{
    Claimed, Engine, EngineError, Mark, NewRun, Resumable, ResumeRequest, Resumption, Session, StoredRun, Wiring,
};
pub use gates::approval_socket;
pub use hook::{Hook, Idle};
pub use hosts::address;
pub use operator::{
    AnswerError, Asking, Ballot, Call, Calls, Expects, NoApprovers, Operator, Person, Question, Reply, VoteError,
};
pub use run::Dry;
pub use undo::{Undone, can_be_undone};
pub use walk::execute::Broken;

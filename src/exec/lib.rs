//! The executor: walks the steps of a plan, and records the start and outcome of each.
//!
//! [`run::Run`] is the state that all steps share, [`walk::place::Place`] is the position of the walk, and
//! [`walk::driver::Driver`] has the differences between a run and a dry run. `docs/architecture.md` shows the path of one step.
//!
//! A step that changes hosts renders all its templates, then commits the starts of its units in one batch, and only then contacts
//! a host. Every outcome is durable before the next step. Steps run in order; the hosts of one step run in parallel and join at
//! its end. They are futures of one task, so they cannot outlive it.

mod after;
mod cancel;
mod check;
mod components;
mod engine;
mod evidence;
mod gates;
mod guards;
mod head_start;
#[cfg(test)]
mod history;
mod hook;
mod hosts;
mod locks;
mod markdown;
mod operator;
mod pauses;
mod preflight;
mod recheck;
mod recorder;
mod resume;
mod run;
mod steps;
mod undo;
mod units;
mod walk;

pub use after::duty::Served;
pub use after::kept::kept;
pub use after::options::{FailedStep, Options, Resumes, UnknownStep};
pub use cancel::{Cancel, CancelLevel, Canceller};
pub use check::first_looks::first_looks;
pub use check::roles::{Rehearsal, Roles};
pub use check::survey::{SurveyError, Surveyed, find_silences, survey};
pub use engine::{
    Claimed, Engine, EngineError, Mark, NewRun, Resumable, ResumeRequest, Resumption, Session, StoredRun, Wiring,
};
pub use gates::approval_socket;
pub use hook::{Hook, Idle};
pub use hosts::address;
pub use locks::close::Closing;
pub use locks::record::Record;
pub use operator::{
    AnswerError, Asking, Ballot, Call, Calls, Expects, NoApprovers, Operator, Person, Question, Reply, VoteError,
};
pub use run::Dry;
pub use undo::{Undone, can_be_undone};
pub use walk::execute::Broken;

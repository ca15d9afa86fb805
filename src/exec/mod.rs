//! The executor: goes through the steps of a plan, writes down what it intends and what came of it, and stops where it must.
//!
//! [`run::Run`] is what all steps share, [`place::Place`] is where the walk is, and [`driver::Driver`] is what a run and a dry run
//! do differently. `docs/architecture.md` shows the way of one step.
//!
//! Order, for every step that changes hosts: all its texts are rendered; its units' starts are committed in one batch;
//! only then does a host hear of it; every outcome is durable before the next step. Steps of one run follow each other;
//! the hosts of one step go in parallel and meet at its end. They are futures of one task, which cannot outlive it.

mod act;
mod answer;
mod approval;
pub mod approval_socket;
mod attempt;
mod branch;
mod briefing;
mod cancel;
mod check;
mod components;
mod controller;
mod driver;
mod duty;
mod engine;
mod evidence;
mod execute;
mod fleet;
mod gate;
mod gather;
mod group;
mod guards;
mod halt;
#[cfg(test)]
mod history;
mod hook;
mod host_locks;
mod host_records;
mod hosts;
mod last_line;
mod late_guards;
mod live;
mod look_ahead;
mod memory;
mod next;
mod operator;
mod options;
mod outputs;
mod parallel;
mod pick;
mod place;
mod preflight;
mod privilege;
mod progress;
mod prompts;
mod proof;
mod recorder;
mod remote;
mod replay;
mod requirements;
mod resume;
mod rounds;
mod run;
mod runbook_lock;
mod sensitive;
mod show;
mod skip;
mod survey;
mod symptom;
mod undo;
mod wait;
mod walk;
mod watching;
mod when;

pub use cancel::{Cancel, CancelLevel, Canceller};
pub use duty::Served;
pub use engine::{
    Claimed, Engine, EngineError, Mark, NewRun, Resumable, ResumeRequest, Resumption, Session, StoredRun, Wiring,
};
pub use execute::Broken;
pub use hook::{Hook, Idle};
pub use hosts::address;
pub use operator::{
    AnswerError, Asking, Ballot, Call, Calls, Expects, NoApprovers, Operator, Person, Question, Reply, VoteError,
};
pub use options::{FailedStep, Options, Resumes, UnknownStep};
pub use run::Dry;
pub use survey::{SurveyError, Surveyed, survey};
pub use undo::{Undone, can_be_undone};

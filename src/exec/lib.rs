//! The executor: walks the steps of a plan, and records the start and outcome of each.
//!
//! [`run::Run`] is the state that all steps share, [`walk::place::WalkPosition`] is the position of the walk, and
//! [`walk::driver::StepDriver`] has the differences between a run and a dry run. `docs/architecture.md` shows the path of one step.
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

pub use after::duty::DutyResult;
pub use after::kept::kept;
pub use after::options::{FailedStep, ResumeMode, RunOptions, UnknownStep};
pub use cancel::{CancelLevel, CancelSignal, Canceller};
pub use check::first_looks::first_looks;
pub use check::roles::{Rehearsal, RehearsalRole};
pub use check::survey::{SurveyError, SurveyResult, find_silences, survey};
pub use engine::{
    ClaimedRun, Engine, EngineError, MarkedOutcome, NewRun, ResumableRun, ResumeRequest, Resumption, RunSession,
    SessionWiring, StoredRun,
};
pub use gates::approval_socket;
pub use hook::{IdleHook, StepHook};
pub use hosts::address;
pub use locks::close::CloseRequest;
pub use locks::record::UnfinishedRun;
pub use operator::{
    AnswerError, ApproverCall, ApproverCalls, AuthenticatedUser, Ballot, ExpectedAnswer, NoApprovers, Operator,
    OperatorQuestion, OperatorReply, PromptPolicy, VoteError,
};
pub use run::DryRunOptions;
pub use undo::{UndoResult, can_be_undone};
pub use walk::execute::JournalBreakdown;

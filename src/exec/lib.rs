//! The executor: walks the steps of a plan, and records the start and outcome of each.
//!
//! [`run::Run`] is the state that all steps share, [`position::WalkPosition`] is the position of the walk, and
//! [`run::driver::StepDriver`] has the differences between a run and a dry run. `docs/architecture.md` shows the path of one step.
//!
//! A step that changes hosts renders all its templates, then commits the starts of its units in one batch, and only then contacts
//! a host. Every outcome is durable before the next step. Steps run in order; the hosts of one step run in parallel and join at
//! its end. They are futures of one task, so they cannot outlive it.

mod after;
mod agreement;
mod cancel;
mod check;
mod closing;
mod decide;
mod ending;
mod engine;
mod evidence;
mod execute;
mod gates;
mod guards;
mod head_start;
#[cfg(test)]
mod history;
mod hook;
mod host_record;
mod hosts;
mod live;
mod locks;
mod markdown;
mod operator;
mod other_runs;
mod outputs;
mod pauses;
mod position;
mod preflight;
mod progress;
mod prompts;
mod readings;
mod recheck;
mod recorder;
mod replay;
mod run;
mod runbook_lock;
mod show;
mod steps;
mod stop;
mod stored_run;
mod success;
mod undo;
mod undo_request;
mod units;
mod walk;

pub use after::options::{FailedStep, ResumeMode, RunOptions, UnknownStep};
pub use cancel::{CancelLevel, CancelSignal, Canceller};
pub use check::DryRunOptions;
pub use check::roles::{Rehearsal, RehearsalRole};
pub use closing::DutyResult;
pub use ending::kept::kept;
pub use engine::survey::{SurveyError, SurveyResult, find_silences, first_looks, survey};
pub use engine::{
    ClaimedRun, Engine, EngineError, MarkedOutcome, NewRun, ResumableRun, ResumeRequest, Resumption, RunSession,
    SessionWiring,
};
pub use gates::approval_socket;
pub use hook::{IdleHook, StepHook};
pub use host_record::UnfinishedRun;
pub use hosts::address;
pub use locks::close::CloseRequest;
pub use operator::{
    AnswerError, ApproverCall, ApproverCalls, AuthenticatedUser, Ballot, ExpectedAnswer, NoApprovers, Operator,
    OperatorQuestion, OperatorReply, PromptPolicy, VoteError,
};
pub use stop::JournalBreakdown;
pub use stored_run::StoredRun;
pub use undo::can_be_undone;
pub use undo_request::UndoResult;

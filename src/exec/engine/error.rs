//! Errors that keep the engine from starting or continuing a run.

use refloat_base::exit::Exit;
use refloat_base::ids::{RunId, UnitKey};
use refloat_base::reason::Reason;
use refloat_journal::JournalError;

/// Why no session was opened. No host was touched.
#[derive(Debug, thiserror::Error)]
pub enum EngineError {
    #[error(transparent)]
    Journal(#[from] JournalError),
    #[error("{0}")]
    Lock(Box<Reason<String>>),
    #[error("run {0} is still running in another process; cancel it first: refloat cancel {0}")]
    CancelFirst(RunId),
    #[error("run {0} is still running in another process")]
    Running(RunId),
    #[error("no run can be resumed; list them with: refloat runs")]
    NoneResumable,
    #[error(
        "the newest run that can be resumed is {run} ({runbook}), but {since}; to resume it anyway: refloat resume {run}"
    )]
    Superseded { run: RunId, runbook: String, since: String },
    #[error("run {0} was a check, which cannot be resumed")]
    WasCheck(RunId),
    #[error("run {0} was undone; start a new run instead")]
    WasUndone(RunId),
    #[error("something has started a service that run {0} had stopped, so its data must be read anew; start a new run")]
    WasDisturbed(RunId),
    #[error("the undo of run {0} is incomplete; continue it with: refloat undo {0}")]
    UndoIncomplete(RunId),
    #[error("run {0} is done, except for its pending work: refloat duty {0}")]
    OnlyDuties(RunId),
    #[error("run {0} is done; there is nothing to resume")]
    Done(RunId),
    #[error("run {0} was handed over; there is nothing to resume, so start a new run")]
    WasHandedOver(RunId),
    #[error(
        "run {0} cannot be resumed: its plan is missing from the state folder, or was changed; for details, run: refloat report {0} --verify"
    )]
    PlanMissing(RunId),
    #[error("an undo was interrupted ({unit}); finish it before you retry or skip steps: refloat resume {run}")]
    UndoInterrupted { run: RunId, unit: String },
    #[error("it is unknown whether this was undone: {unit}; check the host, then run: refloat undo {run}")]
    UndoUnknown { run: RunId, unit: String },
    #[error(
        "the outcome of `{step}` on {host} is unknown; resume without --skip to ask the host, or set it with --mark {step}@{host}=ok"
    )]
    SkipsUnknown { step: String, host: String },
    #[error("run {run} has no step `{step}`; for its steps, run: refloat report {run}")]
    NoStep { run: RunId, step: String },
    #[error("cannot skip `{step}`: it needs approvers; to ask them: refloat resume {run}")]
    SkipsApproval { run: RunId, step: String },
    #[error("no unknown step `{name}`; unknown steps: {}", list(.unknown))]
    NoUnknownStep { name: String, unknown: Vec<String> },
    #[error("`{name}` is ambiguous; use the first characters of one of these keys: {one}, {other}")]
    AmbiguousMark { name: String, one: UnitKey, other: UnitKey },
    #[error("no pending work `{name}`; this run has: {}", list(.open))]
    NoDuty { name: String, open: Vec<String> },
}

impl EngineError {
    /// The exit code of a command that ends with this error.
    pub fn exit(&self) -> Exit {
        match self {
            Self::Journal(_) | Self::PlanMissing(_) => Exit::Unreachable,
            Self::Lock(_) | Self::CancelFirst(_) | Self::SkipsApproval { .. } => Exit::Refused,
            _ => Exit::Usage,
        }
    }
}

fn list(names: &[String]) -> String {
    if names.is_empty() { "none".to_owned() } else { names.join(", ") }
}

//! Errors for illegal events.

use refloat_base::ids::UnitKey;

/// An event that the state does not allow: a bug in the writer, or a damaged journal.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum IllegalEvent {
    #[error("event {got} where event {expected} must come")]
    Sequence { expected: u64, got: u64 },
    #[error("the first event does not open the run")]
    NotOpened,
    #[error("the run is opened a second time")]
    OpenedTwice,
    #[error("something happens after the run was closed, and nobody resumed it")]
    Closed,
    #[error("step {0} is opened while it is open")]
    StepOpen(String),
    #[error("something happens in step {0}, which is not open")]
    StepNotOpen(String),
    #[error("unit {0} is started in a dry run")]
    StartInCheck(UnitKey),
    #[error("a forecast for step {0} outside of a dry run")]
    ForecastInRun(String),
    /// The key is not the digest of the unit, or the unit is of another run.
    #[error("unit {0} does not have the key of what it says it is")]
    WrongKey(UnitKey),
    #[error("unit {0} is started twice")]
    StartedTwice(UnitKey),
    #[error("attempt {attempt} of step {step} is started before the one before it ended")]
    AttemptOutOfOrder { step: String, attempt: u32 },
    #[error("something happens to unit {0}, which was not started")]
    NotStarted(UnitKey),
    #[error("something happens to unit {0} after it ended")]
    Ended(UnitKey),
    #[error("step {0} is closed while a unit of it has no outcome")]
    UnitsOpen(String),
    /// A run waits for its units, unless it is detached.
    #[error("the run is closed as {0} while a unit has no outcome")]
    RunHasOpenUnits(&'static str),
    #[error("step {0} asks while its question is open")]
    AlreadyAsking(String),
    #[error("an answer for step {0}, which asked nothing")]
    NotAsked(String),
    #[error("the duty of step {step} on {host} is opened while it is open")]
    DutyOpen { step: String, host: String },
    #[error("the duty of step {step} on {host} is not open")]
    NoDuty { step: String, host: String },
}

//! The exit codes of the command line.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// Done; for `check`: ready.
    Ok,
    /// A step failed after the first change; for `check`: not ready.
    Failed,
    /// Invalid command line.
    Usage,
    /// Invalid file: runbook, inventory, template or parameters.
    Text,
    /// Refused before the first change.
    Refused,
    /// An outcome is unknown, a point of no return is passed, or an undo failed.
    Attention,
    /// Something could not be reached before the first change.
    Unreachable,
    /// The runbook has handed the work over to a person.
    HandedOver,
    /// Every step is done, and the symptom is not seen to be gone.
    SymptomRemains,
    /// A bug in refloat.
    Bug,
    /// Detached: the run continues or can be resumed.
    Detached,
    /// Cancelled by the user; nothing is left running or unknown.
    Cancelled,
}

impl Exit {
    pub const fn code(self) -> u8 {
        match self {
            Self::Ok => 0,
            Self::Failed => 1,
            Self::Usage => 2,
            Self::Text => 3,
            Self::Refused => 4,
            Self::Attention => 5,
            Self::Unreachable => 6,
            Self::HandedOver => 7,
            Self::SymptomRemains => 8,
            Self::Bug => 70,
            Self::Detached => 75,
            Self::Cancelled => 130,
        }
    }
}

//! Outcomes of units and steps, and the forecasts of dry runs. Outcomes are data, not errors of the engine.

use serde::{Deserialize, Serialize};

use refloat_base::reason::Reason;
use refloat_base::secret::Redacted;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "outcome", rename_all = "snake_case")]
pub enum Outcome {
    /// Already in the wanted state, or the action changes nothing.
    Ok,
    Changed,
    /// `when` was false, or a target was empty.
    Skipped {
        reason: Redacted,
    },
    /// It ran and failed.
    Failed {
        #[serde(flatten)]
        reason: Reason,
    },
    /// It was ended because it took too long, and nothing of it runs any more.
    TimedOut {
        /// Milliseconds from its start.
        after_ms: u64,
        #[serde(flatten)]
        reason: Reason,
    },
    /// It is proved not to have started, since the host could not be reached.
    Unreachable {
        #[serde(flatten)]
        reason: Reason,
    },
    /// A person ended it, and nothing of it runs any more.
    Cancelled {
        /// The person or cause.
        reason: Redacted,
    },
    /// It may or may not have run.
    Unknown {
        #[serde(flatten)]
        reason: Reason,
    },
}

impl Outcome {
    pub fn name(&self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Changed => "changed",
            Self::Skipped { .. } => "skipped",
            Self::Failed { .. } => "failed",
            Self::TimedOut { .. } => "timed_out",
            Self::Unreachable { .. } => "unreachable",
            Self::Cancelled { .. } => "cancelled",
            Self::Unknown { .. } => "unknown",
        }
    }

    /// The sentence, for the outcomes that have one.
    pub fn reason(&self) -> Option<&Redacted> {
        match self {
            Self::Skipped { reason } | Self::Cancelled { reason } => Some(reason),
            other => other.failure().map(|reason| &reason.text),
        }
    }

    /// Why it failed, or is unknown.
    pub fn failure(&self) -> Option<&Reason> {
        match self {
            Self::Ok | Self::Changed | Self::Skipped { .. } | Self::Cancelled { .. } => None,
            Self::Failed { reason }
            | Self::TimedOut { reason, .. }
            | Self::Unreachable { reason }
            | Self::Unknown { reason } => Some(reason),
        }
    }

    /// Whether the run may continue without asking the operator.
    pub fn is_good(&self) -> bool {
        match self {
            Self::Ok | Self::Changed | Self::Skipped { .. } => true,
            Self::Failed { .. }
            | Self::TimedOut { .. }
            | Self::Unreachable { .. }
            | Self::Cancelled { .. }
            | Self::Unknown { .. } => false,
        }
    }

    /// Whether the host may have changed. An undo covers these outcomes.
    pub fn may_have_had_an_effect(&self) -> bool {
        match self {
            Self::Changed
            | Self::Failed { .. }
            | Self::TimedOut { .. }
            | Self::Cancelled { .. }
            | Self::Unknown { .. } => true,
            Self::Ok | Self::Skipped { .. } | Self::Unreachable { .. } => false,
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SkipReason {
    WhenFalse,
    NoHosts,
    NoItems,
    /// None of its hosts can be reached, and its `reach` allows that.
    Unreachable,
    /// The run started at a later step.
    BeforeStart,
    ByOperator,
    NoUndo,
    /// The step is an optional confirmation, and the run is unattended.
    Unattended,
    /// An `end` step has come before it.
    Ended,
    /// A reason of another version.
    #[default]
    #[serde(other)]
    Other,
}

/// The combined outcome of a step's units.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "outcome", rename_all = "snake_case")]
pub enum StepOutcome {
    /// Nothing had to be changed.
    Ok,
    /// At least one unit changed something, and failures stayed within the tolerance.
    Changed,
    Skipped {
        #[serde(default)]
        code: SkipReason,
        reason: Redacted,
    },
    /// A guard or a gate refused it.
    Refused {
        #[serde(flatten)]
        reason: Reason,
    },
    Failed {
        #[serde(flatten)]
        reason: Reason,
    },
    /// A person ended it.
    Cancelled {
        /// The person or cause.
        reason: Redacted,
    },
    /// Its effect is unknown.
    Unknown {
        #[serde(flatten)]
        reason: Reason,
    },
}

impl StepOutcome {
    pub fn name(&self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Changed => "changed",
            Self::Skipped { .. } => "skipped",
            Self::Refused { .. } => "refused",
            Self::Failed { .. } => "failed",
            Self::Cancelled { .. } => "cancelled",
            Self::Unknown { .. } => "unknown",
        }
    }

    /// The reason, for the outcomes that have one.
    pub fn reason(&self) -> Option<&Redacted> {
        match self {
            Self::Ok | Self::Changed => None,
            Self::Skipped { reason, .. } | Self::Cancelled { reason } => Some(reason),
            Self::Refused { reason } | Self::Failed { reason } | Self::Unknown { reason } => Some(&reason.text),
        }
    }

    /// Whether the run may continue without asking the operator.
    pub fn is_good(&self) -> bool {
        match self {
            Self::Ok | Self::Changed | Self::Skipped { .. } => true,
            Self::Refused { .. } | Self::Failed { .. } | Self::Cancelled { .. } | Self::Unknown { .. } => false,
        }
    }
}

/// A dry run's prediction for a unit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "forecast", rename_all = "snake_case")]
pub enum Forecast {
    /// Already in the wanted state.
    Holds,
    /// It was read or worked out, as a run would do it.
    Known { what: Redacted },
    /// It would change this.
    WouldChange { diff: Redacted },
    /// It would run this.
    WouldRun { command: Redacted },
    /// It would ask a person.
    WouldAsk { message: Redacted, expects: Redacted },
    /// The outage is not there: nothing to recover.
    Absent {
        #[serde(flatten)]
        reason: Reason,
    },
    /// It could not run.
    Blocked {
        #[serde(flatten)]
        reason: Reason,
    },
    Skipped {
        #[serde(default)]
        code: SkipReason,
        reason: Redacted,
    },
    /// It depends on the result of another step.
    UnknownUntil { step: String, reason: Redacted },
}

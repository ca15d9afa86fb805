//! The status symbol before a line.

use refloat_event::{Forecast, GuardVerdict, Outcome, StepOutcome};
use schemars::JsonSchema;
use serde::Serialize;

/// The status of a line.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum StatusMark {
    /// Success.
    Good,
    /// Failure.
    Bad,
    /// Unknown, or needs attention.
    Doubt,
    /// Skipped.
    Skip,
    /// A person is asked, or answers.
    Ask,
    /// Something begins.
    Start,
    /// For the record.
    #[default]
    Fact,
}

impl StatusMark {
    /// As one character.
    pub fn symbol(self) -> char {
        match self {
            Self::Good => '✓',
            Self::Bad => '✗',
            Self::Doubt => '!',
            Self::Skip => '-',
            Self::Ask => '?',
            Self::Start => '▸',
            Self::Fact => '·',
        }
    }
}

impl From<&Outcome> for StatusMark {
    fn from(outcome: &Outcome) -> Self {
        match outcome {
            Outcome::Ok | Outcome::Changed => Self::Good,
            Outcome::Skipped { .. } => Self::Skip,
            Outcome::Failed { .. } | Outcome::TimedOut { .. } | Outcome::Unreachable { .. } => Self::Bad,
            Outcome::Cancelled { .. } | Outcome::Unknown { .. } => Self::Doubt,
        }
    }
}

impl From<&StepOutcome> for StatusMark {
    fn from(outcome: &StepOutcome) -> Self {
        match outcome {
            StepOutcome::Ok | StepOutcome::Changed => Self::Good,
            StepOutcome::Skipped { .. } => Self::Skip,
            StepOutcome::Refused { .. } | StepOutcome::Failed { .. } => Self::Bad,
            StepOutcome::Cancelled { .. } | StepOutcome::Unknown { .. } => Self::Doubt,
        }
    }
}

impl From<GuardVerdict> for StatusMark {
    fn from(verdict: GuardVerdict) -> Self {
        match verdict {
            GuardVerdict::Holds => Self::Good,
            GuardVerdict::Fails => Self::Bad,
            GuardVerdict::Unknown => Self::Doubt,
        }
    }
}

impl From<&Forecast> for StatusMark {
    fn from(forecast: &Forecast) -> Self {
        match forecast {
            Forecast::Holds | Forecast::Absent { .. } => Self::Good,
            Forecast::Known { .. } => Self::Fact,
            Forecast::WouldChange { .. } | Forecast::WouldRun { .. } => Self::Start,
            Forecast::WouldAsk { .. } => Self::Ask,
            Forecast::Blocked { .. } => Self::Bad,
            Forecast::Skipped { .. } => Self::Skip,
            Forecast::UnknownUntil { .. } => Self::Doubt,
        }
    }
}

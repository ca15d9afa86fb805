//! What a survey says of a system, as checks store and show it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The state of a system. The worst is the greatest: an unknown state may hide an outage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Health {
    /// All is well.
    Healthy,
    /// It works, but a part has failed.
    Degraded,
    /// The survey could not tell.
    Unknown,
    /// It does not work.
    Outage,
}

impl Health {
    /// All states.
    pub const ALL: [Self; 4] = [Self::Healthy, Self::Degraded, Self::Outage, Self::Unknown];

    /// The word that surveys write.
    #[must_use]
    pub fn word(self) -> &'static str {
        match self {
            Self::Healthy => "healthy",
            Self::Degraded => "degraded",
            Self::Unknown => "unknown",
            Self::Outage => "outage",
        }
    }
}

/// What the survey of a runbook found before its check.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "Diagnosed")]
pub struct Diagnosed<T = String> {
    /// The name of the survey.
    pub survey: String,
    /// The state of the system.
    pub state: Health,
    /// What is wrong.
    pub summary: T,
    /// The command of the best recovery, which may be another runbook; null if none fits.
    pub command: Option<T>,
    /// Whether this runbook fits, and was checked with the params that the survey found.
    pub proposed: bool,
}

impl<T> Diagnosed<T> {
    /// The same with another type of text.
    pub fn map<U>(&self, text: impl Fn(&T) -> U) -> Diagnosed<U> {
        Diagnosed {
            survey: self.survey.clone(),
            state: self.state,
            summary: text(&self.summary),
            command: self.command.as_ref().map(&text),
            proposed: self.proposed,
        }
    }
}

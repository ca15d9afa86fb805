//! What a survey says of a system, as checks store and show it.

use indexmap::IndexMap;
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
    /// What the hosts reported, as a table whose first row names the columns. Only if something is wrong.
    #[serde(default = "Vec::<Vec<T>>::new", skip_serializing_if = "Vec::is_empty")]
    pub hosts: Vec<Vec<T>>,
    /// What a person must do or find out.
    #[serde(default = "Vec::<T>::new", skip_serializing_if = "Vec::is_empty")]
    pub causes: Vec<T>,
    /// The recoveries that fit, the mildest first.
    #[serde(default = "Vec::<Advised<T>>::new", skip_serializing_if = "Vec::is_empty")]
    pub recoveries: Vec<Advised<T>>,
}

/// A recovery that fits.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "Advised")]
pub struct Advised<T = String> {
    /// The name of the runbook.
    pub runbook: String,
    /// As `-p` takes them, without secrets.
    pub params: IndexMap<String, T>,
    pub does: T,
    /// Null: nothing.
    pub loses: Option<T>,
}

impl<T> Diagnosed<T> {
    /// The same with another type of text.
    pub fn map<U>(&self, text: impl Fn(&T) -> U) -> Diagnosed<U> {
        let advised = |one: &Advised<T>| Advised {
            runbook: one.runbook.clone(),
            params: one.params.iter().map(|(name, value)| (name.clone(), text(value))).collect(),
            does: text(&one.does),
            loses: one.loses.as_ref().map(&text),
        };
        Diagnosed {
            survey: self.survey.clone(),
            state: self.state,
            summary: text(&self.summary),
            command: self.command.as_ref().map(&text),
            proposed: self.proposed,
            hosts: self.hosts.iter().map(|row| row.iter().map(&text).collect()).collect(),
            causes: self.causes.iter().map(&text).collect(),
            recoveries: self.recoveries.iter().map(advised).collect(),
        }
    }
}

//! The health of a system as a survey found it, in the form that checks store and show.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::risk::Risks;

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

/// The findings of a runbook's survey, made before its check.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DiagnosedState<T = String> {
    /// The name of the survey.
    pub survey: String,
    /// The state of the system.
    pub state: Health,
    /// A summary of the problem.
    pub summary: T,
    /// The command of the best recovery, which may be another runbook; null if none fits.
    pub command: Option<T>,
    /// Whether this runbook fits, and was checked with the params that the survey found.
    pub proposed: bool,
    /// The hosts' reports, as a table whose first row names the columns. Present only if something is wrong.
    #[serde(default = "Vec::<Vec<T>>::new", skip_serializing_if = "Vec::is_empty")]
    pub hosts: Vec<Vec<T>>,
    /// Causes that a person must fix or investigate.
    #[serde(default = "Vec::<T>::new", skip_serializing_if = "Vec::is_empty")]
    pub causes: Vec<T>,
    /// The recoveries that fit, the mildest first.
    #[serde(default = "Vec::<AdvisedRecovery<T>>::new", skip_serializing_if = "Vec::is_empty")]
    pub recoveries: Vec<AdvisedRecovery<T>>,
    /// The findings as channels get them; absent in those of earlier versions.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub brief: Option<Box<DiagnosisBrief<T>>>,
    // boxed, since the futures of a run hold many copies of its header
    #[serde(flatten, skip_serializing_if = "Risks::is_empty")]
    #[schemars(with = "Option<Risks<T>>")]
    pub risks: Box<Risks<T>>,
}

/// The findings of a survey without any text of a host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DiagnosisBrief<T = String> {
    pub summary: T,
    pub causes: Vec<T>,
    /// What the best recovery does.
    pub does: Option<T>,
    /// What it may lose.
    pub loses: Option<T>,
    /// Whether no param of it is a host's text, so that channels get its command and its filled form.
    pub has_open_params: bool,
}

impl DiagnosisBrief {
    /// Findings that are only a summary.
    pub fn only(summary: String) -> Self {
        Self { summary, causes: Vec::new(), does: None, loses: None, has_open_params: false }
    }
}

impl DiagnosedState {
    /// All that a channel gets of it.
    pub fn brief(&self) -> DiagnosisBrief {
        let state = || DiagnosisBrief::only(format!("{} finds the state `{}`.", self.survey, self.state.word()));
        self.brief.as_deref().cloned().unwrap_or_else(state)
    }
}

/// A recovery that fits.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AdvisedRecovery<T = String> {
    /// The name of the runbook.
    pub runbook: String,
    /// The params in the form of `-p`, without secrets.
    pub params: IndexMap<String, T>,
    pub does: T,
    /// The loss that the recovery causes; null if there is none.
    pub loses: Option<T>,
    /// The hosts whose writes may be lost.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub loses_hosts: Vec<String>,
}

impl<T> DiagnosedState<T> {
    /// Converts every text.
    pub fn map<U>(&self, text: impl Fn(&T) -> U) -> DiagnosedState<U> {
        let advised = |one: &AdvisedRecovery<T>| AdvisedRecovery {
            runbook: one.runbook.clone(),
            params: one.params.iter().map(|(name, value)| (name.clone(), text(value))).collect(),
            does: text(&one.does),
            loses: one.loses.as_ref().map(&text),
            loses_hosts: one.loses_hosts.clone(),
        };
        let brief = |own: &DiagnosisBrief<T>| DiagnosisBrief {
            summary: text(&own.summary),
            causes: own.causes.iter().map(&text).collect(),
            does: own.does.as_ref().map(&text),
            loses: own.loses.as_ref().map(&text),
            has_open_params: own.has_open_params,
        };
        DiagnosedState {
            survey: self.survey.clone(),
            state: self.state,
            summary: text(&self.summary),
            command: self.command.as_ref().map(&text),
            proposed: self.proposed,
            hosts: self.hosts.iter().map(|row| row.iter().map(&text).collect()).collect(),
            causes: self.causes.iter().map(&text).collect(),
            recoveries: self.recoveries.iter().map(advised).collect(),
            brief: self.brief.as_deref().map(brief).map(Box::new),
            risks: Box::new(self.risks.map(&text)),
        }
    }
}

/// The part of a runbook's name before the slash.
pub fn area(runbook: &str) -> &str {
    runbook.split('/').next().unwrap_or_default()
}

/// The name of a survey's service: `consul` for `consul/survey`.
pub fn service(survey: &str) -> &str {
    survey.strip_suffix("/survey").unwrap_or(survey)
}

#[cfg(test)]
mod tests {
    use schemars::generate::SchemaSettings;

    use super::*;

    #[test]
    fn schema_lets_risks_be_absent() {
        let schema =
            SchemaSettings::draft2020_12().for_serialize().into_generator().root_schema_for::<DiagnosedState>();
        let schema = schema.as_value();
        assert!(schema["properties"]["risks"].is_object());
        assert_eq!(schema["required"], serde_json::json!(["survey", "state", "summary", "command", "proposed"]));
    }
}

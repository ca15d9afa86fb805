//! What the runbooks of an alert have found. Nothing was changed for it.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{ShownView, StatusMark};

/// The findings of all runbooks that an alert fits.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct AlertReport {
    pub runbooks: Vec<AlertFindings>,
}

/// The findings of one runbook for one alert.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct AlertFindings {
    pub runbook: String,
    pub title: Option<String>,
    /// The params that the labels have filled. A host has its name in the inventory.
    pub params: IndexMap<String, String>,
    pub verdict: AlertVerdict,
    /// Why it has that verdict, or why it has stopped early. It may quote a host.
    pub reason: Option<String>,
    /// The output of its looks.
    pub shown: Vec<ShownView>,
    /// Its notes, and the message of an `end` that holds.
    pub said: Vec<String>,
    /// The gate or change before which it has stopped: its title, question or command.
    pub next: Option<String>,
}

impl AlertFindings {
    /// The findings of a runbook of which nothing has run.
    pub fn unlooked(runbook: String, verdict: AlertVerdict, reason: String) -> Self {
        let params = IndexMap::new();
        let shown = Vec::new();
        let said = Vec::new();
        Self { runbook, title: None, params, verdict, reason: Some(reason), shown, said, next: None }
    }
}

/// The result of a runbook for an alert.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum AlertVerdict {
    /// The symptom is there.
    Present,
    /// The symptom is not there.
    Absent,
    /// The symptom could not be judged, or no look has got an answer.
    Unknown,
    /// The runbook has no symptom.
    Looked,
    /// A label was refused, so nothing has run.
    Refused,
    /// A label names no host of the param's group, so nothing has run.
    NoSuchHost,
    /// The runbook does not apply to the inventory.
    LeftOut,
    /// The runbook or the inventory has an error.
    Invalid,
}

impl AlertVerdict {
    pub fn words(self) -> &'static str {
        match self {
            Self::Present => "symptom present",
            Self::Absent => "symptom absent",
            Self::Unknown => "cannot tell",
            Self::Looked => "looked",
            Self::Refused => "label refused",
            Self::NoSuchHost => "no such host",
            Self::LeftOut => "left out",
            Self::Invalid => "invalid",
        }
    }

    pub fn mark(self) -> StatusMark {
        match self {
            Self::Present | Self::Invalid => StatusMark::Bad,
            Self::Absent => StatusMark::Good,
            Self::Unknown | Self::Refused | Self::NoSuchHost => StatusMark::Doubt,
            Self::Looked => StatusMark::Fact,
            Self::LeftOut => StatusMark::Skip,
        }
    }

    /// Whether the labels were accepted, so that a run can start with the params.
    pub fn has_params(self) -> bool {
        matches!(self, Self::Present | Self::Absent | Self::Unknown | Self::Looked)
    }
}

/// The alerts of Prometheus's rule files, compared with the runbooks.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct AlertCoverage {
    /// The number of names of alerts.
    pub alerts: usize,
    pub without_runbook: Vec<String>,
    pub misfits: Vec<AlertMisfit>,
    /// The alerts with a runbook whose query cannot be read. Their labels are not checked.
    pub unread: Vec<String>,
}

/// A runbook that names an alert or a label that the rules do not have.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct AlertMisfit {
    pub runbook: String,
    pub alert: String,
    /// Null if no rule has the alert.
    pub label: Option<String>,
    pub reason: String,
}

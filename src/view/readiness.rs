//! The readiness of runbooks, as of their last checks.

use std::collections::BTreeMap;

use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::mark::StatusMark;
use refloat_base::health::DiagnosedState;
use refloat_base::reason::ReasonCode;
use refloat_base::risk::Risk;

/// The last known state of all runbooks.
#[derive(Clone, Debug, PartialEq, Serialize, JsonSchema)]
pub struct ReadinessView {
    /// When this view was made.
    #[schemars(with = "String")]
    pub at: Timestamp,
    /// Whether something was checked, and all of it is ready and recent.
    pub ready: bool,
    /// One row for each runbook and inventory.
    pub runbooks: Vec<ReadinessRow>,
}

impl ReadinessView {
    pub fn new(at: Timestamp, runbooks: Vec<ReadinessRow>) -> Self {
        let mut counted = runbooks.iter().filter(|row| row.state != Readiness::LeftOut).peekable();
        let ready = counted.peek().is_some() && counted.all(|row| row.state == Readiness::Ready && !row.outdated);
        Self { at, ready, runbooks }
    }
}

/// The newest findings of each survey on each inventory, each with the row that has them.
pub fn diagnoses<'a>(rows: impl IntoIterator<Item = &'a ReadinessRow>) -> Vec<(&'a ReadinessRow, &'a DiagnosedState)> {
    let mut all: Vec<_> = rows.into_iter().filter_map(|row| Some((row, row.diagnosis.as_ref()?))).collect();
    all.sort_by_key(|(row, _)| row.checked);
    let newest: BTreeMap<_, _> =
        all.into_iter().map(|(row, found)| ((&row.inventory, &found.survey), (row, found))).collect();
    newest.into_values().collect()
}

/// A runbook on an inventory.
#[derive(Clone, Debug, PartialEq, Serialize, JsonSchema)]
pub struct ReadinessRow {
    /// Its name, or its file if the name cannot be read.
    pub runbook: String,
    /// The sources of the inventory.
    pub inventory: Vec<String>,
    /// Whether a run could start.
    pub state: Readiness,
    /// The main reason why not: an unreachable host, or else the first.
    pub reason: Option<String>,
    /// The code of that reason.
    pub code: Option<ReasonCode>,
    /// The cause of an invalid runbook: the code of the diagnostic, and its file. Only the check itself knows it.
    #[serde(skip)]
    pub subject: Option<String>,
    /// The number of further reasons that the check found.
    pub more_reasons: usize,
    /// Whether the outage is `present`, `absent` or `unknown`; null if the runbook has no symptom or was not checked.
    pub symptom: Option<&'static str>,
    /// The hosts that have the symptom, if its guards name hosts.
    pub symptom_hosts: Vec<String>,
    /// The number of changing steps that the check could not look at.
    pub unchecked_steps: usize,
    /// The findings of the runbook's survey before the last check.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub diagnosis: Option<DiagnosedState>,
    /// The first check with this state and symptom since they last changed.
    #[schemars(with = "String")]
    pub since: Timestamp,
    /// The last check.
    #[schemars(with = "String")]
    pub checked: Timestamp,
    /// Whether the last check is too old to rely on.
    pub outdated: bool,
    /// The run ID of the last check; null if it could not start.
    pub run: Option<String>,
    /// The last drill of the runbook.
    pub drill: Option<LastDrill>,
}

impl ReadinessRow {
    /// The open risk that would spoil a run which could start, as a missing backup does a restore.
    pub fn spoiled_by(&self) -> Option<&Risk> {
        if self.state != Readiness::Ready {
            return None;
        }
        self.diagnosis.as_ref()?.risks.spoiling(&self.runbook)
    }

    /// Its state, for people.
    pub fn words(&self) -> &'static str {
        if self.spoiled_by().is_some() { "at risk" } else { self.state.words() }
    }

    pub fn mark(&self) -> StatusMark {
        match self.state {
            Readiness::Ready if self.spoiled_by().is_some() => StatusMark::Doubt,
            Readiness::Ready if !self.outdated && self.symptom != Some("present") => StatusMark::Good,
            Readiness::Ready | Readiness::NotChecked => StatusMark::Doubt,
            Readiness::NotReady | Readiness::Invalid => StatusMark::Bad,
            Readiness::LeftOut => StatusMark::Skip,
        }
    }
}

/// Whether a run could start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Readiness {
    /// It could.
    Ready,
    /// It would be refused or fail.
    NotReady,
    /// The runbook, a param or the inventory has an error.
    Invalid,
    /// The check was cancelled, or could not start.
    NotChecked,
    /// The runbook does not apply to the inventory.
    LeftOut,
}

impl Readiness {
    /// All states.
    pub const ALL: [Self; 5] = [Self::Ready, Self::NotReady, Self::Invalid, Self::NotChecked, Self::LeftOut];

    /// The words for it.
    pub fn words(self) -> &'static str {
        match self {
            Self::Ready => "ready",
            Self::NotReady => "not ready",
            Self::Invalid => "invalid",
            Self::NotChecked => "not checked",
            Self::LeftOut => "left out",
        }
    }
}

/// The last drill of a runbook. A variant that failed on the same day stands in for it until that variant passes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct LastDrill {
    /// When it ended.
    #[schemars(with = "String")]
    pub at: Timestamp,
    /// Whether everything was as expected.
    pub passed: bool,
    /// The ID of its run.
    pub run: Option<String>,
    /// The recovery times of the last 20 drills that recovered, in milliseconds, oldest first.
    pub recovery_millis: Vec<u64>,
}

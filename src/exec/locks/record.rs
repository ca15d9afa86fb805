//! The record of an open run on its hosts, for people without its journal. It is only shown, and decides nothing.

use indexmap::IndexSet;
use serde::{Deserialize, Serialize};

use refloat_base::hooks::is_hook;
use refloat_event::RunState;

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default)]
pub struct Record {
    pub runbook: String,
    /// The stage of its latest change.
    pub stage: Option<String>,
    /// The hosts that it could not reach, and owes a duty.
    pub owed: IndexSet<String>,
    /// The hosts whose writes a person has agreed to lose.
    pub given_up: Vec<String>,
    /// The hosts on which it has kept a copy of the data.
    pub backed_up: Vec<String>,
}

impl Record {
    /// The record of a run on these hosts that is about to carry out `step`.
    pub(super) fn of<'a>(state: &RunState, step: &str, hosts: impl Iterator<Item = &'a String> + Clone) -> Self {
        Self {
            runbook: state.header().runbook.clone(),
            stage: state.header().stage_of(step).map(Into::into),
            owed: state.open_duties().filter(|duty| !is_hook(&duty.step)).map(|duty| duty.host.clone()).collect(),
            given_up: hosts.clone().filter(|host| state.accepts_loss(host)).cloned().collect(),
            backed_up: hosts.filter(|host| state.has_backup(host)).cloned().collect(),
        }
    }

    pub(super) fn text(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }

    /// Reads a record. One that is missing or damaged is empty.
    pub fn parse(text: &str) -> Self {
        serde_json::from_str(text).unwrap_or_default()
    }
}

//! Remembers the alerts that fit nothing. Their sender only logs a refusal.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::app::App;
use crate::jobs::{AlertSignal, FIRES_FOR, STRAY_ALERTS, named};
use crate::problem::HttpProblem;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::words::clip;

/// The most pairs of wrong labels that are remembered, and the most alerts for each.
const LABELS: usize = 10;
const ALERTS: usize = 1_000;

/// The ID of the stray for the alerts that their sender has left out.
const TRUNCATED: &str = "truncated alerts";

/// The firing alerts with the same wrong labels.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Stray {
    pub id: String,
    /// Their names in a few words.
    cause: String,
    pub why: String,
    /// The inventory that their label names.
    #[serde(default)]
    pub inventory: Option<String>,
    /// Whether they only lack a runbook, on a server that gets alerts for its runbooks. That is no fault of the monitoring.
    #[serde(default)]
    pub is_expected: bool,
    alerts: BTreeSet<String>,
    /// The name of each alert. Earlier versions stored none.
    #[serde(default)]
    names: BTreeMap<String, String>,
    received: Timestamp,
}

impl Stray {
    pub fn new(id: String, why: String, inventory: Option<&str>, alerts: &[AlertSignal]) -> Self {
        let firing = alerts.iter().filter(|one| one.firing).take(ALERTS);
        let names: BTreeMap<_, _> = firing.map(|one| (one.series.clone(), one.name.clone())).collect();
        let alerts = names.keys().cloned().collect();
        let received = SystemClock::default().now().into();
        Self {
            id,
            cause: named(names.values()),
            why,
            inventory: inventory.map(clip),
            is_expected: false,
            alerts,
            names,
            received,
        }
    }

    /// Stands for the alerts that their sender has left out.
    pub fn of_truncation(signal: &AlertSignal) -> Self {
        let why = "Raise `max_alerts` of its receiver, or make its groups smaller with `group_by`.";
        Self::new(TRUNCATED.to_owned(), why.to_owned(), None, std::slice::from_ref(signal))
    }

    /// The subject of its alarm. Not everybody may see the names of its alerts.
    pub fn subject(&self, with_names: bool) -> String {
        if self.id == TRUNCATED {
            "Alertmanager has left alerts out, so no runbook has looked at them".to_owned()
        } else if with_names {
            format!("The {} fits nothing on this server", self.cause)
        } else {
            "An alert fits nothing on this server".to_owned()
        }
    }

    /// Names the alerts that it has now.
    fn rename(&mut self) {
        self.names.retain(|id, _| self.alerts.contains(id));
        if !self.names.is_empty() {
            self.cause = named(self.names.values());
        }
    }
}

fn decode(stored: Option<serde_json::Value>) -> Vec<Stray> {
    let all = stored.and_then(|json| serde_json::from_value::<Vec<Stray>>(json).ok());
    let now = SystemClock::default().now();
    all.into_iter().flatten().filter(|one| Timestamp::from(now).duration_since(one.received) < FIRES_FOR).collect()
}

impl App {
    pub(super) async fn strays(&self) -> Result<Vec<Stray>, HttpProblem> {
        Ok(decode(self.journal.get(&self.jobs.kind(STRAY_ALERTS), "all").await?))
    }

    /// Adds the strays of a request. Its other alerts are resolved or accepted, and so are no strays.
    pub(super) async fn hear_strays(&self, heard: &BTreeSet<String>, new: &[Stray]) -> Result<(), HttpProblem> {
        self.change_strays(|all| {
            for old in &mut *all {
                old.alerts.retain(|id| !heard.contains(id));
            }
            for mut one in new.iter().filter(|one| !one.alerts.is_empty()).take(LABELS).cloned() {
                if let Some(at) = all.iter().position(|old| old.id == one.id) {
                    let old = all.remove(at);
                    one.alerts.extend(old.alerts.into_iter().take(ALERTS));
                    one.names.extend(old.names);
                }
                all.push(one);
            }
            all.retain(|one| !one.alerts.is_empty());
            all.truncate(LABELS);
            all.iter_mut().for_each(Stray::rename);
        })
        .await
    }

    pub(super) async fn change_strays(&self, edit: impl Fn(&mut Vec<Stray>)) -> Result<(), HttpProblem> {
        let kind = self.jobs.kind(STRAY_ALERTS);
        loop {
            let stored = self.journal.get(&kind, "all").await?;
            let mut all = decode(stored.clone());
            edit(&mut all);
            let next = (!all.is_empty()).then(|| serde_json::json!(all));
            if next == stored || self.journal.swap(&kind, "all", stored.as_ref(), next.as_ref()).await? {
                return Ok(());
            }
        }
    }
}

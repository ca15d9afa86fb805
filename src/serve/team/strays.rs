//! Remembers the alerts that fit nothing. Their sender only logs a refusal.

use std::collections::BTreeSet;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::app::App;
use crate::jobs::{FIRES_FOR, STRAY_ALERTS, Signal};
use crate::problem::Problem;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::words::clip;

/// The most pairs of wrong labels that are remembered, and the most alerts for each.
const LABELS: usize = 10;
const ALERTS: usize = 1_000;

/// The firing alerts with the same wrong labels.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Stray {
    pub id: String,
    /// Their names in a few words.
    pub cause: String,
    pub why: String,
    /// The inventory that their label names.
    #[serde(default)]
    pub inventory: Option<String>,
    alerts: BTreeSet<String>,
    received: Timestamp,
}

impl Stray {
    pub fn new(id: String, cause: String, why: String, inventory: Option<&str>, alerts: &[Signal]) -> Self {
        let alerts = alerts.iter().filter(|one| one.firing).take(ALERTS).map(|one| one.series.clone()).collect();
        Self { id, cause, why, inventory: inventory.map(clip), alerts, received: SystemClock::default().now().into() }
    }
}

fn decode(stored: Option<serde_json::Value>) -> Vec<Stray> {
    let (all, now) =
        (stored.and_then(|json| serde_json::from_value::<Vec<Stray>>(json).ok()), SystemClock::default().now());
    all.into_iter().flatten().filter(|one| Timestamp::from(now).duration_since(one.received) < FIRES_FOR).collect()
}

impl App {
    pub(super) async fn strays(&self) -> Result<Vec<Stray>, Problem> {
        Ok(decode(self.journal.get(&self.jobs.kind(STRAY_ALERTS), "all").await?))
    }

    /// Adds the strays of a request. Its other alerts are resolved or accepted, and so are no strays.
    pub(super) async fn hear_strays(&self, heard: &BTreeSet<String>, new: &[Stray]) -> Result<(), Problem> {
        self.change_strays(|all| {
            for old in &mut *all {
                old.alerts.retain(|id| !heard.contains(id));
            }
            for mut one in new.iter().filter(|one| !one.alerts.is_empty()).take(LABELS).cloned() {
                let others: Vec<String> =
                    all.extract_if(.., |old| old.id == one.id).flat_map(|old| old.alerts).take(ALERTS).collect();
                one.alerts.extend(others);
                all.push(one);
            }
            all.retain(|one| !one.alerts.is_empty());
            all.truncate(LABELS);
        })
        .await
    }

    pub(super) async fn change_strays(&self, edit: impl Fn(&mut Vec<Stray>)) -> Result<(), Problem> {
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

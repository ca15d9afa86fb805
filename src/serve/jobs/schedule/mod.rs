//! Queues checks and drills at fixed times. Each controller looks at each schedule; the one that swaps its document has
//! the slot.

mod settings;
mod times;

use indexmap::IndexMap;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::job::{Job, Work, now};
use super::records::{Record, Records};
use crate::base::diag::Diagnostic;
use crate::serve::folder::Folder;
use crate::serve::problem::Problem;
use times::Times;

pub use settings::ScheduleSettings;

/// Why a schedule cannot run.
#[derive(Debug, thiserror::Error)]
pub enum ScheduleError {
    #[error("schedule `{name}` needs the inventory `{inventory}`; start the server without -i")]
    NoInventory { name: String, inventory: String },
    #[error(transparent)]
    Times(#[from] Diagnostic),
}

pub struct Schedule {
    /// Such as `schedule nightly`: who starts its jobs.
    name: String,
    settings: ScheduleSettings,
    times: Times,
}

/// What the controllers share of a schedule.
#[derive(Serialize, Deserialize)]
struct State {
    /// No slot up to this moment is due.
    handled: Timestamp,
    /// The jobs of the last slot, until they are stored. So a controller that dies in between loses none.
    pending: Vec<Job>,
}

impl Schedule {
    pub fn new(name: &str, settings: &ScheduleSettings, folder: &Folder) -> Result<Self, ScheduleError> {
        let inventories = folder.inventories();
        let inventories: Vec<&str> = inventories.keys().map(String::as_str).collect();
        if let Some(unknown) = settings.unknown_inventory(&inventories) {
            return Err(ScheduleError::NoInventory { name: name.to_owned(), inventory: unknown.to_owned() });
        }
        let times = settings.times()?.with_jitter(settings.jitter.unwrap_or_default().0, name);
        Ok(Self { name: format!("schedule {name}"), settings: settings.clone(), times })
    }

    pub(super) fn next_check(&self, runbook: &str, inventory: &str, now: Timestamp) -> Option<Timestamp> {
        self.settings.checks(runbook, inventory).then(|| self.times.next(now))?
    }

    /// Queues what is due.
    pub(super) async fn tick(&self, records: &Records, folder: &Folder) -> Result<(), Problem> {
        let (kind, now) = (records.kind("schedule"), now());
        loop {
            let stored = records.journal.get(&kind, &self.name).await?;
            let next = match stored.clone().and_then(|json| serde_json::from_value::<State>(json).ok()) {
                None => State { handled: now, pending: Vec::new() },
                Some(State { handled, pending }) if !pending.is_empty() => {
                    for job in pending {
                        records.add(&Record::new(job)).await?;
                    }
                    State { handled, pending: Vec::new() }
                }
                Some(state) if self.times.is_due(state.handled, now) => {
                    State { handled: now, pending: self.jobs(&records.open().await?, folder, now).await? }
                }
                Some(_) => return Ok(()),
            };
            if !records.journal.swap(&kind, &self.name, stored.as_ref(), Some(&json!(next))).await? {
                return Ok(());
            }
        }
    }

    /// The jobs of a slot, without those that are still open from an earlier one.
    async fn jobs(&self, open: &[Record], folder: &Folder, queued: Timestamp) -> Result<Vec<Job>, Problem> {
        let entries = folder.runbooks().await?;
        let inventories = folder.inventories();
        let checks = inventories.keys().map(|inventory| {
            let names = entries.iter().map(|entry| entry.name.clone());
            let runbooks = names.filter(|name| self.settings.checks(name, inventory)).collect();
            Work::Check { runbooks, inventory: inventory.clone(), params: IndexMap::new() }
        });
        let drills = entries.iter().filter(|entry| self.settings.drills(entry));
        let all = checks.chain(drills.map(|entry| Work::Drill { runbook: entry.name.clone() }));
        let is_open = |work: &Work| open.iter().any(|one| one.job.by == self.name && one.job.work == *work);
        let (skipped, due): (Vec<Work>, Vec<Work>) = all.filter(|work| !work.runbooks().is_empty()).partition(is_open);
        if !skipped.is_empty() {
            tracing::warn!("{} skips what has not ended since its last time", self.name);
        } else if due.is_empty() {
            tracing::warn!("{} no longer matches a runbook", self.name);
        }
        Ok(due.into_iter().map(|work| Job { queued, ..Job::new(work, &self.name) }).collect())
    }
}

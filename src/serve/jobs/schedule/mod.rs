//! Queues checks and drills at fixed times. Every controller polls every schedule; the controller that swaps a schedule's
//! document gets the slot.

pub(super) mod failures;
mod settings;
mod times;

use std::sync::Arc;

use indexmap::IndexMap;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::job::{Job, JobWork, now};
use super::records::{Record, Records};
use crate::folder::ServedFolder;
use crate::problem::HttpProblem;
use crate::reload::LiveSettings;
use crate::settings::ServeSettings;
use refloat_base::sync::Mutex;
use times::Times;

pub use settings::ScheduleSettings;

/// Precedes a schedule's name as the requester of its jobs. No user has such a name.
const PREFIX: &str = "schedule ";

/// The schedules of the last valid settings.
pub(super) struct Schedules {
    settings: Arc<LiveSettings>,
    /// With the settings that they were made of.
    loaded: Mutex<(Arc<ServeSettings>, Arc<[Schedule]>)>,
}

impl Schedules {
    pub fn new(settings: Arc<LiveSettings>) -> Self {
        let first = settings.current();
        let schedules = Schedule::all(&first).collect();
        Self { settings, loaded: Mutex::new((first, schedules)) }
    }

    pub fn current(&self) -> Arc<[Schedule]> {
        let mut loaded = self.loaded.lock();
        let settings = self.settings.current();
        if !Arc::ptr_eq(&settings, &loaded.0) {
            let reloaded = |new: Schedule| {
                let old = loaded.1.iter().find(|old| old.name == new.name && old.times == new.times);
                Schedule { since: old.map_or_else(|| Some(now()), |old| old.since), ..new }
            };
            let schedules = Schedule::all(&settings).map(reloaded).collect();
            *loaded = (settings, schedules);
        }
        Arc::clone(&loaded.1)
    }
}

pub(super) struct Schedule {
    /// The requester of its jobs, such as `schedule nightly`.
    pub name: String,
    settings: ScheduleSettings,
    times: Times,
    /// The time of the reload that set these times. Earlier slots do not count as missed.
    since: Option<Timestamp>,
}

/// The state of a schedule that controllers share.
#[derive(Serialize, Deserialize)]
struct State {
    /// No slot up to this moment is due.
    handled: Timestamp,
    /// The jobs of the last slot, until they are stored. So a controller that dies in between loses none.
    pending: Vec<Job>,
}

impl Schedule {
    fn all(settings: &ServeSettings) -> impl Iterator<Item = Self> {
        settings.schedules.iter().flatten().filter_map(|(name, settings)| {
            let times = settings.times().inspect_err(|why| tracing::warn!("schedule {name}: {}", why.message)).ok()?;
            let times = times.with_jitter(settings.jitter.unwrap_or_default().0, name);
            Some(Self { name: format!("{PREFIX}{name}"), settings: settings.clone(), times, since: None })
        })
    }

    pub(super) fn next_check(&self, runbook: &str, inventory: &str, now: Timestamp) -> Option<Timestamp> {
        self.settings.checks(runbook, inventory).then(|| self.times.next(now))?
    }

    /// Queues the jobs that are due.
    pub(super) async fn tick(&self, records: &Records, folder: &ServedFolder) -> Result<(), HttpProblem> {
        let kind = records.kind("schedule");
        let now = now();
        let since = self.since.filter(|since| *since <= now).unwrap_or(Timestamp::MIN);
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
                Some(state) if self.times.is_due(state.handled.max(since), now) => {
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
    async fn jobs(&self, open: &[Record], folder: &ServedFolder, queued: Timestamp) -> Result<Vec<Job>, HttpProblem> {
        let entries = folder.runbooks().await?;
        let inventories = folder.inventories();
        let checks = inventories.keys().map(|inventory| {
            let names = entries.iter().filter(|entry| folder.is_for(entry, inventory)).map(|entry| entry.name.clone());
            let runbooks = names.filter(|name| self.settings.checks(name, inventory)).collect();
            JobWork::Check { runbooks, inventory: inventory.clone(), params: IndexMap::new() }
        });
        let drills = entries.iter().filter(|entry| self.settings.drills(entry));
        let all = checks.chain(drills.map(|entry| JobWork::Drill { runbook: entry.name.clone() }));
        let is_open = |work: &JobWork| open.iter().any(|one| one.job.by == self.name && one.job.work == *work);
        let (skipped, due): (Vec<JobWork>, Vec<JobWork>) =
            all.filter(|work| !work.runbooks().is_empty()).partition(is_open);
        if !skipped.is_empty() {
            tracing::warn!("{} skips what has not ended since its last time", self.name);
        } else if due.is_empty() {
            tracing::warn!("{} no longer matches a runbook", self.name);
        }
        Ok(due.into_iter().map(|work| Job { queued, ..Job::new(work, &self.name) }).collect())
    }
}

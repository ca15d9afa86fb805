//! Queues the checks whose news has yet to last for `watch.for`.

use std::collections::BTreeMap;

use super::child::JobLauncher;
use super::job::{Job, JobState, JobWork};
use super::records::{Record, Records};
use crate::problem::HttpProblem;
use refloat_notify::RepeatableCheck;

/// Queues those that are due: one job for all with the same inventory and params.
pub(super) async fn queue(records: &Records, launcher: &JobLauncher) -> Result<(), HttpProblem> {
    let Some(notifier) = launcher.channels.current() else { return Ok(()) };
    let lasting = launcher.logins.current().watch.unwrap_or_default().lasting();
    let entries = launcher.folder.runbooks().await?;
    for inventory in launcher.folder.inventories().keys() {
        let mut calls: BTreeMap<_, Vec<String>> = BTreeMap::new();
        for RepeatableCheck { runbook, params } in notifier.due_checks(&records.journal, inventory, lasting).await? {
            if entries.iter().any(|entry| entry.name == runbook) {
                calls.entry(params).or_default().push(runbook);
            }
        }
        for (params, runbooks) in calls {
            let work = JobWork::Check { runbooks, inventory: inventory.clone(), params: params.into_iter().collect() };
            let is_queued = |one: &Record| one.job.state == JobState::Queued && one.job.work == work;
            if !records.open().await?.iter().any(is_queued) {
                records.add(&Record::new(Job::new(work, "refloat serve"))).await?;
            }
        }
    }
    Ok(())
}

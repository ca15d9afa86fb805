//! The last check of each runbook on each inventory of a server, compared with the current files.

use std::collections::HashMap;
use std::sync::Arc;

use jiff::Timestamp;

use super::folder::{RunbookEntry, ServedFolder, blocking};
use super::problem::HttpProblem;
use refloat_base::digest::Digest;
use refloat_base::health::Health;
use refloat_controller as controller;
use refloat_journal::Journal;
use refloat_project as project;
use refloat_report::readiness::{self, Revision};
use refloat_view::{Readiness, ReadinessRow, StatusMark, diagnoses};

/// A runbook on an inventory.
pub struct LastCheck {
    pub entry: RunbookEntry,
    pub inventory: String,
    /// None if it was never checked.
    pub row: Option<ReadinessRow>,
    /// Whether the runbook or the inventory has changed since. The row is outdated then.
    pub changed: bool,
}

/// By runbook, then in the order of the inventories.
pub async fn load(journal: &Journal, folder: &ServedFolder, now: Timestamp) -> Result<Vec<LastCheck>, HttpProblem> {
    let entries = folder.runbooks().await?;
    let inventories = folder.inventories();
    let known = readiness::load(journal, now, readiness::MAX_AGE).await?.runbooks;
    let known: HashMap<_, _> = known.iter().map(|row| ((&row.runbook, &row.inventory), row)).collect();
    let checked = readiness::revisions(journal).await?;
    let all = Arc::clone(&inventories);
    let env = controller::environment();
    let revisions: Vec<Digest> =
        blocking(move || all.values().map(|sources| project::inventory_revision(sources, &env)).collect()).await?;
    let recorded: Vec<_> = inventories.keys().map(|name| folder.recorded_as(name)).collect();
    let mut all = Vec::new();
    for entry in entries.iter() {
        for (((name, sources), recorded), inventory) in inventories.iter().zip(&recorded).zip(&revisions) {
            let rows = recorded.iter().filter_map(|sources| known.get(&(&entry.name, sources)).copied());
            let last = rows.max_by_key(|row| row.checked);
            // a check that was told its servers shows that the system is there
            let has_run = last.is_some_and(|row| matches!(row.state, Readiness::Ready | Readiness::NotReady));
            if !has_run && !folder.is_for(entry, name) {
                continue;
            }
            let then = last.and_then(|row| checked.get(&(row.runbook.clone(), row.inventory.clone())));
            let present = entry.revision.map(|runbook| Revision { runbook, inventory: *inventory });
            let changed = then.zip(present).is_some_and(|(then, present)| *then != present);
            let (row, changed) = as_it_is_now(last, entry, sources, changed, now);
            all.push(LastCheck { entry: entry.clone(), inventory: name.clone(), row, changed });
        }
    }
    Ok(all)
}

/// Updates a row to the current files: an invalid runbook shows without a check. Also returns whether the files changed since.
fn as_it_is_now(
    last: Option<&ReadinessRow>,
    entry: &RunbookEntry,
    sources: &[String],
    changed: bool,
    now: Timestamp,
) -> (Option<ReadinessRow>, bool) {
    match &entry.error {
        Some(error) if changed || last.is_none_or(|row| row.state != Readiness::Invalid) => {
            let invalid = readiness::without_check(&entry.name, sources, Readiness::Invalid, error, now);
            (Some(ReadinessRow { drill: last.and_then(|row| row.drill.clone()), ..invalid }), false)
        }
        _ => {
            let row = |row: &ReadinessRow| ReadinessRow {
                inventory: sources.to_vec(),
                outdated: row.outdated || changed,
                ..row.clone()
            };
            (last.map(row), changed)
        }
    }
}

/// Whether these checks found a problem on the hosts, which a recovery or time may fix.
pub fn show_trouble(checks: &[&LastCheck]) -> bool {
    let rows = || checks.iter().filter_map(|check| check.row.as_ref());
    let is_wrong = |row: &ReadinessRow| {
        row.symptom == Some("present") || (row.mark() == StatusMark::Bad && row.state != Readiness::Invalid)
    };
    rows().any(is_wrong) || diagnoses(rows()).iter().any(|(_, found)| found.state != Health::Healthy)
}

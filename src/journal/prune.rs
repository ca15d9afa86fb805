//! Deletes old runs, and decides which of them must stay.

use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};
use std::time::Duration;

use futures_util::future::try_join_all;
use serde::Serialize;
use tokio::time::{Instant, sleep};

use super::Journal;
use super::dismissals::DISMISSED;
use super::drills::{self, DrillResult};
use super::error::JournalError;
use super::failures::{Settlement, Settlements};
use super::listed::{ListFilter, ListedRun};
use super::locks::{JournalLock, LockName};
use super::store::blocking;
use refloat_base::clock::Timestamp;
use refloat_base::ids::RunId;
use refloat_event::{RunMode, RunState, Verdict};

/// The number of runs listed at once.
const PAGE: usize = 2_000;
/// The number of runs deleted in one transaction, for which running runs may have to wait.
const BATCH: usize = 20;

/// The document kind of deleted runs whose files may still be there.
const DELETED: &str = "deleted runs";

/// A run that is old enough to go.
#[derive(Clone, Debug, Serialize)]
pub struct OldRun {
    pub run: RunId,
    pub runbook: String,
    /// `run`, `check` or `drill`.
    pub kind: &'static str,
    /// The time of its last event.
    #[serde(skip)]
    pub updated: Timestamp,
    #[serde(skip)]
    seq: u64,
}

/// Why an old run stays.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum KeepReason {
    /// It is running, was interrupted, needs attention, has stopped halfway, or belongs to an open job.
    Open,
    Duties,
    /// It has set a folder aside, which only `undo` can find.
    Backups,
    /// Readiness rests on this check or drill.
    Readiness,
    /// It shows `resume` or the board that an earlier run is out of date.
    Supersedes,
}

/// The old runs to delete and to keep, newest first.
#[derive(Debug, Default)]
pub struct PrunePlan {
    pub delete: Vec<OldRun>,
    pub keep: Vec<(OldRun, KeepReason)>,
}

/// Checks and drills cannot be resumed, and the hosts of a drill are gone.
fn why_kept(row: &ListedRun, settlements: &Settlements) -> Option<KeepReason> {
    let is_handed_over = row.verdict == Some(Verdict::HandedOver) && !row.untouched;
    let is_half_done = row.verdict == Some(Verdict::Failed) || is_handed_over || row.was_cancelled_halfway();
    let is_open = match row.verdict {
        _ if row.state == ListedRun::RUNNING => true,
        _ if row.kind() != "run" => return None,
        // only a person knows what it has left behind
        None | Some(Verdict::Detached | Verdict::NeedsAttention | Verdict::Bug) => {
            settlements.get(&row.run) != Some(&Settlement::Dismissed)
        }
        Some(_) => is_half_done && !row.undone && settlements.is_open(row),
    };
    is_open.then_some(KeepReason::Open).or((!row.duties.is_empty()).then_some(KeepReason::Duties))
}

/// The least that [`ListFilter::last_answers`] may find among these checks, which are newest first.
fn last_answers(checks: &[ListedRun]) -> impl Iterator<Item = &RunId> {
    let mut subjects: HashMap<String, Vec<&ListedRun>> = HashMap::new();
    for check in checks {
        subjects.entry(check.subject()).or_default().push(check);
    }
    subjects.into_values().flat_map(|mut checks| {
        let answer = checks[0].answer();
        let mut seen = HashSet::new();
        let since = checks.iter().copied().take_while(|check| check.answer() == answer).last();
        checks.retain(|check| seen.insert(check.answer()));
        checks.into_iter().chain(since).map(|check| &check.run)
    })
}

fn changed_hosts(state: &RunState) -> impl Iterator<Item = String> {
    let units = state.units().filter(|unit| unit.may_have_had_an_effect()).map(|unit| &unit.start.unit);
    units.flat_map(|unit| [unit.about.clone(), unit.on.clone()]).flatten()
}

impl Journal {
    /// Looks at the runs that pass one of the filters, and whose last event is before its `until`. `busy` are the runs of
    /// open jobs. Nothing is changed.
    pub async fn plan_prune(&self, filters: &[ListFilter], busy: &[RunId]) -> Result<PrunePlan, JournalError> {
        let shown = self.readiness_runs().await?;
        let mut pruning = PrunePlan::default();
        let runs =
            self.list(&ListFilter { mode: Some(RunMode::Run), drill: Some(false), ..ListFilter::default() }).await?;
        let settlements = self.settlements(&runs, |run| run.inventory.clone()).await?;
        for filter in filters {
            let mut page = ListFilter { limit: Some(PAGE), ..filter.clone() };
            loop {
                let rows = self.list(&page).await?;
                let Some(last) = rows.last() else { break };
                page.before = Some(last.run.clone());
                for row in rows.into_iter().filter(|row| filter.until.is_some_and(|until| row.updated < until)) {
                    let kept = why_kept(&row, &settlements).or(busy.contains(&row.run).then_some(KeepReason::Open));
                    let kept = kept.or(shown.contains(row.run.as_str()).then_some(KeepReason::Readiness));
                    let kind = row.kind();
                    let kept = match kept {
                        None if kind == "run" && row.has_stopped() && !row.undone => self.backups(&row.run).await?,
                        kept => kept,
                    };
                    let old = OldRun { run: row.run, runbook: row.runbook, kind, updated: row.updated, seq: row.seq };
                    match kept {
                        Some(why) => pruning.keep.push((old, why)),
                        None => pruning.delete.push(old),
                    }
                }
            }
        }
        let later = self.superseding(&pruning.delete, &runs, &settlements).await?;
        let later = pruning.delete.extract_if(.., |old| later.contains(&old.run));
        pruning.keep.extend(later.map(|old| (old, KeepReason::Supersedes)));
        Ok(pruning)
    }

    async fn backups(&self, run: &RunId) -> Result<Option<KeepReason>, JournalError> {
        Ok(self
            .state_if_readable(run)
            .await?
            .filter(|state| !state.set_aside().is_empty())
            .map(|_| KeepReason::Backups))
    }

    /// The checks that give each runbook its state and the time since when, and the last run of each drill.
    async fn readiness_runs(&self) -> Result<HashSet<String>, JournalError> {
        let checks =
            self.list(&ListFilter { mode: Some(RunMode::Check), last_answers: true, ..ListFilter::default() }).await?;
        let drills = self.drills().await?.into_iter().map(|result| ((result.drill, result.variant), result.run));
        let drills = drills.collect::<HashMap<_, _>>().into_values().flatten();
        // the results of earlier versions are read with the help of their runs
        let earlier = self.drills_of_file().await?.into_iter().filter_map(|result| result.run);
        Ok(last_answers(&checks).map(ToString::to_string).chain(drills).chain(earlier).collect())
    }

    /// The old runs that supersede a kept, resumable run: the last that changed each of its hosts later, those that took it over,
    /// and the last success of its runbook.
    async fn superseding(
        &self,
        old: &[OldRun],
        runs: &[ListedRun],
        settlements: &Settlements,
    ) -> Result<HashSet<RunId>, JournalError> {
        let mut old: Vec<&OldRun> = old.iter().filter(|old| old.kind == "run").collect();
        old.sort_by_key(|old| Reverse(old.updated));
        let Some(newest) = old.first().map(|old| old.updated) else { return Ok(HashSet::new()) };
        let going: HashSet<&RunId> = old.iter().map(|old| &old.run).collect();
        let stays = |row: &&ListedRun| row.verdict != Some(Verdict::Recovered) && !going.contains(&row.run);
        let staying: Vec<&ListedRun> = runs.iter().filter(stays).filter(|row| row.opened < newest).collect();
        let repair = |row: &&ListedRun| match settlements.get(&row.run)? {
            Settlement::By(later) => Some(later.clone()),
            Settlement::Dismissed => None,
        };
        let mut found: HashSet<RunId> = staying.iter().filter_map(repair).collect();
        let mut hosts: HashMap<String, Timestamp> = HashMap::new();
        for row in &staying {
            let Some(state) = self.state_if_readable(&row.run).await? else { continue };
            hosts.extend(changed_hosts(&state).map(|host| (host, row.opened)));
        }
        for old in old {
            if staying.iter().all(|row| row.opened >= old.updated) {
                break;
            }
            let Some(state) = self.state_if_readable(&old.run).await? else { continue };
            let changed = changed_hosts(&state).collect::<HashSet<_>>();
            let before = hosts.len();
            hosts.retain(|host, opened| *opened >= old.updated || !changed.contains(host));
            if hosts.len() < before || staying.iter().any(|row| state.has_taken_over(&row.run)) {
                found.insert(old.run.clone());
            }
        }
        Ok(found)
    }

    /// None if it is damaged, or another process has just deleted it.
    async fn state_if_readable(&self, run: &RunId) -> Result<Option<RunState>, JournalError> {
        match self.history(run).await {
            Err(JournalError::NoSuchRun { .. }) => Ok(None),
            history => Ok(history?.state),
        }
    }

    /// Deletes these runs, except those taken up meanwhile, and returns the deleted ones. `progress` gets their number so far.
    pub async fn prune(&self, old: &[OldRun], mut progress: impl FnMut(usize)) -> Result<Vec<OldRun>, JournalError> {
        if old.is_empty() && self.documents(DELETED).await?.is_empty() {
            return Ok(Vec::new());
        }
        let _lock = self.prune_lock().await?;
        self.finish_deleting().await?;
        let mut deleted = Vec::new();
        for batch in old.chunks(BATCH) {
            let began = Instant::now();
            deleted.extend(self.delete(batch).await?);
            progress(deleted.len());
            // SQLite has no queue for writers, so they need a gap to get their turn
            if batch.len() == BATCH && self.location.store.is_none() {
                sleep(began.elapsed()).await;
            }
        }
        let gone: HashSet<&str> = deleted.iter().map(|old| old.run.as_str()).collect();
        for (key, json) in self.documents(drills::KIND).await? {
            let run = serde_json::from_value::<DrillResult>(json).ok().and_then(|result| result.run);
            if run.is_some_and(|run| gone.contains(run.as_str())) {
                self.remove(drills::KIND, &key).await?;
            }
        }
        for (run, _) in self.documents(DISMISSED).await?.iter().filter(|(run, _)| gone.contains(run.as_str())) {
            self.remove(DISMISSED, run).await?;
        }
        Ok(deleted)
    }

    /// Removes the files that a killed prune has left.
    async fn finish_deleting(&self) -> Result<(), JournalError> {
        for (key, runs) in self.documents(DELETED).await? {
            for run in serde_json::from_value::<Vec<RunId>>(runs).unwrap_or_default() {
                let Some(lock) = self.locks.take_run(&run).await? else { continue };
                if self.store.rows(&run, 1).await?.is_empty() {
                    self.files.clear(&run).await?;
                }
                blocking(move || {
                    drop(lock);
                    Ok(())
                })
                .await?;
            }
            self.remove(DELETED, &key).await?;
        }
        Ok(())
    }

    /// The events go first, in one transaction, so each run is whole or gone. A document leads the next prune to their files.
    async fn delete(&self, batch: &[OldRun]) -> Result<Vec<OldRun>, JournalError> {
        let locks = try_join_all(batch.iter().map(|old| self.locks.take_run(&old.run))).await?;
        let mut free = Vec::new();
        for (old, lock) in batch.iter().zip(&locks) {
            if lock.is_some() && self.store.loose_rows(&old.run, old.seq + 1).await?.is_empty() {
                free.push(old.clone());
            }
        }
        let runs: Vec<RunId> = free.iter().map(|old| old.run.clone()).collect();
        self.put(DELETED, "", &serde_json::json!(runs)).await?;
        self.upkeep()?.delete(runs.clone()).await?;
        for run in &runs {
            self.files.clear(run).await?;
        }
        self.remove(DELETED, "").await?;
        // freeing a lock may wait for a commit
        blocking(move || {
            drop(locks);
            Ok(free)
        })
        .await
    }

    /// Waits until no other process prunes the journal or backs it up.
    pub(super) async fn prune_lock(&self) -> Result<JournalLock, JournalError> {
        loop {
            if let Some(lock) = self.locks.take(LockName::Prune, "").await? {
                return Ok(lock);
            }
            sleep(Duration::from_millis(250)).await;
        }
    }
}

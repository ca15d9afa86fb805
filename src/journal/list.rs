//! Lists runs from the index, and folds those for which it is stale.

use std::time::Duration;

use super::Journal;
use super::error::JournalError;
use super::history::RunHistory;
use super::listed::{IndexSnapshot, ListFilter, ListedRun};
use refloat_base::ids::RunId;

/// A list that had to fold so many runs adds them to the index.
const WORTH_SAVING: usize = 25;

/// The time for which a process may still hold a run after its end.
const CLOSING: Duration = Duration::from_mins(1);

impl Journal {
    /// The runs that pass a filter, newest first. Runs that cannot be read are left out; `verify` names the damage.
    pub async fn list(&self, filter: &ListFilter) -> Result<Vec<ListedRun>, JournalError> {
        let IndexSnapshot { rows, stale } = self.store.indexed(&for_store(filter)).await?;
        let now = self.clock.now();
        let may_live = |row: &ListedRun| row.verdict.is_none() || now.since(row.updated) < CLOSING;
        let candidates: Vec<RunId> = rows.iter().filter(|row| may_live(row)).map(|row| row.run.clone()).collect();
        let alive = self.locks.owners([candidates, stale.clone()].concat()).await?;
        let passing = |mut row: ListedRun| {
            if may_live(&row) && alive.contains_key(&row.run) {
                ListedRun::RUNNING.clone_into(&mut row.state);
            }
            filter.matches(&row).then_some(row)
        };
        let limit = filter.limit.unwrap_or(usize::MAX);
        let mut rows = rows.into_iter().filter_map(passing).collect::<Vec<_>>().into_iter().peekable();
        let mut found = Vec::new();
        let mut folded = Vec::new();
        for run in stale.into_iter().filter(|run| filter.run.as_ref().is_none_or(|only| only == run)) {
            found.extend(std::iter::from_fn(|| rows.next_if(|row| row.run > run)));
            if found.len() >= limit {
                break;
            }
            let history = RunHistory::of(&run, &self.store.rows(&run, 1).await?);
            let Some(row) = history.state.as_ref().map(ListedRun::of) else { continue };
            folded.extend(history.damage.is_none().then(|| row.clone()));
            found.extend(passing(row));
        }
        found.extend(rows);
        found.truncate(limit);
        if folded.len() >= WORTH_SAVING
            && let Err(error) = self.store.index(folded).await
        {
            tracing::debug!("the index of runs was not updated: {error}");
        }
        Ok(found)
    }
}

/// A store does not know which runs are alive, so it cannot count the runs in a state.
fn for_store(filter: &ListFilter) -> ListFilter {
    /// More runs than are ever alive at once.
    const SPARE: usize = 1_000;
    let mut filter = filter.clone();
    if filter.states.iter().any(|state| state == ListedRun::RUNNING) {
        filter.states.push(ListedRun::INTERRUPTED.to_owned());
        filter.limit = None;
    } else if !filter.states.is_empty() {
        filter.limit = filter.limit.map(|limit| limit.saturating_add(SPARE));
    }
    filter
}

//! Finds runs by ID, position or content.

use super::Journal;
use super::error::JournalError;
use super::history::{RunSummary, decode};
use super::pack;
use refloat_base::ids::RunId;
use refloat_event::{Duty, Event, EventKind, RunHeader};

const DUTY_OPENED: &str = "\"event\":\"duty_opened\"";

impl Journal {
    /// The runs that still owe something to a host, newest first, at most `limit`.
    pub async fn owing(&self, limit: usize) -> Result<Vec<RunSummary>, JournalError> {
        self.having(DUTY_OPENED, limit, |run| run.state.owed_duties().next().is_some()).await
    }

    /// The runs with duties that are open or replaced, newest first.
    pub async fn owing_or_replaced(&self) -> Result<Vec<RunSummary>, JournalError> {
        let counts = |duty: &Duty| duty.end.is_none() || duty.replaced_by().is_some();
        self.having(DUTY_OPENED, usize::MAX, |run| run.state.duties().iter().any(counts)).await
    }

    /// The runs that went on after their first process, newest first.
    pub async fn resumed(&self) -> Result<Vec<RunSummary>, JournalError> {
        self.having("\"event\":\"run_resumed\"", usize::MAX, |run| !run.state.sessions().is_empty()).await
    }

    /// The runs with such an event of which something holds: no other one is folded.
    async fn having(
        &self,
        event: &'static str,
        limit: usize,
        holds: impl Fn(&RunSummary) -> bool,
    ) -> Result<Vec<RunSummary>, JournalError> {
        let mut found = Vec::new();
        for run in self.store.holding(event).await? {
            if found.len() == limit {
                break;
            }
            match self.summary(&run).await {
                Err(error @ JournalError::Postgres { .. }) => return Err(error),
                summary => found.extend(summary.ok().filter(&holds)),
            }
        }
        Ok(found)
    }

    /// Maps the header of each run with `keep`, newest first. Packed checks and unreadable runs are left out.
    pub async fn openings<T>(&self, mut keep: impl FnMut(&RunHeader) -> Option<T>) -> Result<Vec<T>, JournalError> {
        const AT_ONCE: usize = 500;
        let mut kept = Vec::new();
        let mut before = None;
        loop {
            let rows = self.store.openings(before.as_ref(), AT_ONCE).await?;
            for (_, row) in &rows {
                if let Ok(Event { kind: EventKind::RunOpened(opened), .. }) = decode(row) {
                    kept.extend(keep(&opened));
                }
            }
            match rows.into_iter().next_back() {
                Some((last, _)) => before = Some(last),
                None => return Ok(kept),
            }
        }
    }

    /// The packed runs of the same mode, runbook, inventory and params as this one, newest first, at most `limit`.
    pub async fn packed_like(&self, opened: &RunHeader, limit: usize) -> Result<Vec<RunId>, JournalError> {
        self.upkeep()?.alike(&pack::subject(opened), limit).await
    }

    /// Whether a run has events after the one with this number.
    pub async fn has_events_after(&self, run: &RunId, seq: u64) -> Result<bool, JournalError> {
        Ok(!self.store.rows(run, seq + 1).await?.is_empty())
    }

    /// The events after the one with this number, as far as they can be read. Their chain is not verified.
    pub async fn events_after(&self, run: &RunId, seq: u64) -> Result<Vec<Event>, JournalError> {
        Ok(self.store.rows(run, seq + 1).await?.iter().filter_map(|row| decode(row).ok()).collect())
    }

    pub async fn latest(&self) -> Result<RunId, JournalError> {
        let newest = self.store.runs("", 1).await?.pop();
        newest.ok_or_else(|| JournalError::NoRuns { location: self.location.to_string() })
    }

    /// The ids of the runs, newest first, at most `limit`: the first is `@1`.
    pub async fn ids(&self, limit: usize) -> Result<Vec<RunId>, JournalError> {
        self.store.runs("", limit).await
    }

    /// The run that a user names: `@1` for the newest, `@2` for the one before, an id, or the beginning of only one id.
    pub async fn find(&self, wanted: &str) -> Result<RunId, JournalError> {
        if let Some(number) = wanted.strip_prefix('@') {
            let number = number.parse().unwrap_or(0);
            let ids = self.ids(number).await?;
            let found = ids.into_iter().nth(number.wrapping_sub(1));
            return found.ok_or_else(|| JournalError::NoSuchRun { wanted: wanted.to_owned() });
        }
        let wanted = wanted.to_lowercase();
        let mut runs = if wanted.is_empty() { Vec::new() } else { self.store.runs(&wanted, usize::MAX).await? };
        // the shortest of those that begin so sorts last
        match runs.pop() {
            None => Err(JournalError::NoSuchRun { wanted }),
            Some(only) if runs.is_empty() || only.as_str() == wanted => Ok(only),
            Some(last) => {
                runs.push(last);
                Err(JournalError::Ambiguous { wanted, runs })
            }
        }
    }

    pub async fn summary(&self, run: &RunId) -> Result<RunSummary, JournalError> {
        let alive = self.alive(run).await?;
        let history = self.history(run).await?;
        match (history.state, history.damage) {
            (Some(state), _) => Ok(RunSummary::new(state, alive)),
            (None, Some(damage)) => Err(JournalError::Damaged { run: run.clone(), damage }),
            (None, None) => Err(JournalError::NoSuchRun { wanted: run.to_string() }),
        }
    }
}

//! Reads and verifies the history of a run.

use refloat_base::digest::Digest;
use refloat_base::ids::RunId;
use refloat_event::{Event, RunState, Verdict, legacy};

use super::error::HistoryDamage;
use super::listed::ListedRun;
use super::store::{ChainHead, EventRow};

/// A folded run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunSummary {
    pub state: RunState,
    pub status: RunStatus,
}

/// Derived, never stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RunStatus {
    /// A process executes it.
    Alive,
    /// It ended.
    Closed(Verdict),
    /// It did not end, and no process executes it.
    CutOff,
}

impl RunSummary {
    pub fn run(&self) -> &RunId {
        &self.state.header().run
    }

    pub fn listed(&self) -> ListedRun {
        let row = ListedRun::of(&self.state);
        if self.status == RunStatus::Alive { ListedRun { state: ListedRun::RUNNING.to_owned(), ..row } } else { row }
    }

    /// Whether it can be resumed, or has open duties.
    pub fn can_continue(&self) -> bool {
        let verdict = self.state.closed().map(|(_, closed)| closed.verdict);
        let done = verdict.is_some_and(|verdict| verdict.is_final() || verdict == Verdict::NotReady);
        !done || self.state.open_duties().next().is_some()
    }

    pub(super) fn new(state: RunState, alive: bool) -> Self {
        let status = match state.closed() {
            _ if alive => RunStatus::Alive,
            Some((_, closed)) => RunStatus::Closed(closed.verdict),
            None => RunStatus::CutOff,
        };
        Self { state, status }
    }
}

/// The intact prefix of a history, and the first damage after it.
#[derive(Clone, Debug)]
pub struct RunHistory {
    /// The events up to the first damage.
    pub events: Vec<Event>,
    /// The state after them. None: not even the first can be read.
    pub state: Option<RunState>,
    /// The head after them.
    pub head: ChainHead,
    /// The first damage.
    pub damage: Option<HistoryDamage>,
    heads: Vec<Digest>,
}

impl RunHistory {
    /// Reads rows up to the first damage.
    pub(super) fn of(run: &RunId, rows: &[EventRow]) -> Self {
        let mut history =
            Self { events: Vec::new(), state: None, head: ChainHead::start(run), damage: None, heads: Vec::new() };
        for row in rows {
            if let Err(damage) = history.push(row) {
                history.damage = Some(damage);
                break;
            }
        }
        history
    }

    /// Whether a head that was kept elsewhere is part of this history.
    pub fn has_head(&self, head: &Digest) -> bool {
        self.heads.contains(head)
    }

    fn push(&mut self, row: &EventRow) -> Result<(), HistoryDamage> {
        let expected = self.head.seq + 1;
        let seq = row.head.seq;
        if seq != expected {
            return Err(HistoryDamage::Gap { expected, found: seq });
        }
        let head = self.head.next(&row.json);
        if head != row.head {
            return Err(HistoryDamage::Chain { seq });
        }
        let event = decode(row)?;
        let applied = match &mut self.state {
            Some(state) => state.apply(&event),
            None => RunState::open(&event).map(|state| self.state = Some(state)),
        };
        applied.map_err(|illegal| HistoryDamage::Impossible { seq, illegal })?;
        self.events.push(event);
        self.heads.push(head.digest);
        self.head = head;
        Ok(())
    }
}

/// The event of a row, whichever version wrote it.
pub(super) fn decode(row: &EventRow) -> Result<Event, HistoryDamage> {
    let unreadable =
        |error: serde_json::Error| HistoryDamage::Unreadable { seq: row.head.seq, reason: error.to_string() };
    let mut event: Event = serde_json::from_str(&row.json).map_err(unreadable)?;
    legacy::upgrade(&mut event.kind);
    Ok(event)
}

//! Closes the duties that a later recovery has replaced.
//!
//! A duty was planned for the cluster that its run left. Once a later destructive run with one of the same locks has changed the
//! host, or owes it work of its own, the old duty could stop a server that is needed now. It is closed in the events of its own
//! run, so every list agrees, and it is opened again if the later run is undone.

use crate::closing::record_duties;
use crate::stored_run::StoredRun;
use refloat_base::ids::RunId;
use refloat_base::secret::Redactor;
use refloat_event::{Duty, EventKind, HeldLocks, RunHeader, RunState, RunTakeover};
use refloat_journal::{Journal, JournalError};
use refloat_runbook::RiskLevel;

/// Updates the duties of earlier runs. It is made for a run that may replace some.
pub(super) struct Successor {
    pub(super) journal: Journal,
    pub(super) run: RunId,
    pub(super) locks: HeldLocks,
    /// This process, as the earlier runs record it.
    pub(super) process: RunTakeover,
}

impl Successor {
    /// A failure is only logged: `refloat duty` looks again before it acts.
    pub(super) async fn update_earlier_runs(&self) {
        let warn = |error: &JournalError| tracing::warn!("cannot update the pending work of an earlier run: {error}");
        for earlier in self.journal.owing_or_replaced().await.inspect_err(warn).unwrap_or_default() {
            let Some(locks) = &earlier.state.header().locks else { continue };
            if *earlier.run() < self.run && locks.overlaps(&self.locks) {
                let _ = update(&self.journal, earlier.run(), locks, self.process.clone()).await.inspect_err(warn);
            }
        }
    }
}

/// The locks of a run that may replace duties. Dry runs and drills record none.
pub(super) fn locks_of_recovery(run: &RunHeader) -> Option<&HeldLocks> {
    if run.risk == RiskLevel::Destructive.word() { run.locks.as_ref() } else { None }
}

/// Closes the duties of a run that are replaced, and opens those that are no longer. Returns whether there were any.
pub(super) async fn update(
    journal: &Journal,
    run: &RunId,
    locks: &HeldLocks,
    process: RunTakeover,
) -> Result<bool, JournalError> {
    let is_later =
        |other: &RunHeader| other.run > *run && locks_of_recovery(other).is_some_and(|theirs| theirs.overlaps(locks));
    let mut later = Vec::new();
    for id in journal.openings(|other| is_later(other).then(|| other.run.clone())).await?.iter().rev() {
        later.push(journal.summary(id).await?.state);
    }
    let StoredRun { state, end, .. } = StoredRun::read(journal, run.clone()).await?;
    let redactor = Redactor::default();
    let event = |duty: &Duty| {
        let step = duty.step.clone();
        let host = duty.host.clone();
        let successor = later.iter().find(|other| replaces(other, duty)).map(|other| &other.header().run);
        // a run that was pruned has not been undone
        let is_kept = |id: &RunId| later.iter().any(|other| other.header().run == *id);
        match successor {
            Some(id) if duty.end.is_none() => {
                let by = process.operator.clone();
                let reason = redactor.redact(format!("replaced by run {id}"));
                Some(EventKind::DutyClosed { step, host, by, reason, done: false, replaced_by: Some(id.clone()) })
            }
            None if duty.replaced_by().is_some_and(is_kept) && !state.was_undone() => {
                Some(EventKind::DutyOpened { step, host, reason: duty.reason.clone() })
            }
            _ => None,
        }
    };
    let events: Vec<EventKind> = state.own_duties().filter_map(event).collect();
    if events.is_empty() {
        return Ok(false);
    }
    let log = journal.resume_from(&state, process).await?;
    record_duties(&log, events, end).await?;
    Ok(true)
}

/// Whether a later recovery has changed the host of a duty, or has left its own duty for it. A change on another host is not
/// enough, even if it is about this one: a server that was removed from its cluster must still be fenced.
fn replaces(later: &RunState, duty: &Duty) -> bool {
    let has_changed = || later.standing().any(|unit| unit.start.unit.on.as_deref() == Some(duty.host.as_str()));
    let owes = || later.owes_work() && !later.was_undone() && later.own_duties().any(|own| own.host == duty.host);
    duty.since.is_none_or(|since| later.opened() >= since) && (has_changed() || owes())
}

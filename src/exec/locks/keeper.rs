//! Keeps the records on the hosts: writes the run's own before each change, and settles it and its predecessors at the end.
//!
//! A host that fails to keep a record holds nothing up.

use std::collections::HashMap;
use std::time::Duration;

use indexmap::{IndexMap, IndexSet};
use tokio::time::timeout;

use crate::host_record::{RecordedPause, UnfinishedRun, predecessors};
use refloat_base::hooks::{HookMoment, is_hook};
use refloat_base::task::join_all;
use refloat_event::{InheritedPause, NoteCode, RunState};
use refloat_journal::JournalError;
use refloat_transport::{ClaimCleanup, Link, RunRecord};

use super::hosts::HostLocks;

/// The longest wait for a host to read or keep a record.
const RECORD: Duration = Duration::from_secs(3);

async fn replace(link: &dyn Link, kept: &RunRecord, record: &UnfinishedRun) {
    let _ = timeout(RECORD, link.leave_record(Some(kept), &record.text())).await;
}

impl HostLocks<'_> {
    fn records(&self) -> HashMap<&str, UnfinishedRun> {
        let book = &self.plan.runbook;
        let owner = &self.hosts.ticket.owner;
        self.log.with_state(|state| UnfinishedRun::of_each(book, state, owner, self.hosts.links.keys()))
    }

    /// The records of all runs on each host that answers.
    async fn read(&self) -> Vec<(&dyn Link, Vec<RunRecord>)> {
        let each = self.links().into_iter().map(async |link| {
            let locks = timeout(RECORD, link.locks()).await.ok()?.ok()?;
            Some((link, locks.records))
        });
        join_all(each).await.into_iter().flatten().collect()
    }

    /// Tells the hosts what the run has done, and is about to do in `step`, if that is news.
    pub(crate) async fn leave_record(&self, step: &str) {
        // the duty of an unfinished run must not open a record that a person has closed
        let is_aside = |state: &RunState| state.is_in_duty() && state.recovery().is_none();
        if !self.is_shared() || !self.hosts.locked.initialized() || self.log.with_state(is_aside) {
            return;
        }
        let stage = self.log.with_state(|state| state.header().stage_of(step).map(str::to_owned));
        let mut records = self.records();
        let told = &self.hosts.records;
        let news = self.links().into_iter().filter_map(|link| {
            let mut told = told.lock();
            let before = told.get(link.host());
            let stage = match before {
                Some(record) if is_hook(step) => record.stage.clone(),
                _ => stage.clone(),
            };
            let record = UnfinishedRun { stage, ..records.remove(link.host())? };
            let text = (before != Some(&record)).then(|| record.text())?;
            told.insert(link.host().to_owned(), record);
            Some(async move { (link, timeout(RECORD, link.leave_record(None, &text)).await) })
        });
        for (link, written) in join_all(news.collect::<Vec<_>>()).await {
            // the next step tries again, unless the host hangs
            if matches!(written, Ok(Err(_))) {
                told.lock().remove(link.host());
            }
        }
    }

    /// Closes the records of the runs in whose place this one has finished. It inherits each of their pauses that it has too.
    /// The others stay in their records.
    pub(crate) async fn inherit(&self) -> Result<(), JournalError> {
        let has_locked = self.hosts.locked.initialized() || self.log.with_state(RunState::leaves_changes);
        if !self.is_shared() || !has_locked {
            return Ok(());
        }
        let run = self.log.run();
        let all = self.read().await;
        let mut heritage = IndexMap::<&str, Heritage>::new();
        let mut closed = Vec::new();
        for (link, records) in &all {
            for (kept, mut record) in predecessors(records, run.as_str(), &self.plan.runbook.name.value) {
                let of = heritage.entry(&kept.run).or_default();
                self.log.with_state(|state| record.paused.retain(|pause| !of.takes(state, pause, link.host())));
                record.closed.get_or_insert_with(|| format!("run {run} has finished in its place"));
                closed.push((*link, kept, record));
            }
        }
        if heritage.is_empty() {
            return Ok(());
        }
        let notes = heritage.into_iter().map(|(other, heritage)| {
            let text = self.log.redactor().redact(heritage.words(other));
            NoteCode::TakenOver { run: other.to_owned(), pauses: heritage.taken }.in_step(None, text)
        });
        // a pause is in the journal and the record of this run before it leaves the other record
        self.log.record(notes.collect()).await?;
        if let Some(lift) = self.plan.runbook.hooks_at(HookMoment::Lift).next() {
            self.leave_record(&lift.path).await;
        }
        join_all(closed.iter().map(|(link, kept, record)| replace(*link, kept, record))).await;
        Ok(())
    }

    /// Tells the hosts that the run has ended with a hand-over.
    pub(crate) async fn record_hand_over(&self) {
        if !self.is_shared() {
            return;
        }
        let all = self.read().await;
        let each = all.iter().filter_map(|(link, all)| {
            let kept = all.iter().find(|record| record.run == self.log.run().as_str())?;
            Some(async move {
                replace(*link, kept, &UnfinishedRun { handed_over: true, ..UnfinishedRun::parse(kept) }).await;
            })
        });
        join_all(each.collect::<Vec<_>>()).await;
    }

    /// Brings the run's records up to date at the end of a process, and returns the cleanup that keeps or removes them.
    /// `is_over` says that the process has finished the run, or has undone it.
    pub(super) async fn settle_record(&self, claims: ClaimCleanup, is_over: bool) -> ClaimCleanup {
        if !self.is_shared() {
            return claims;
        }
        let mut records = self.records();
        let is_paused = records.values().any(|record| !record.paused.is_empty());
        let is_unfinished = |state: &RunState| state.recovery().is_none() && (is_paused || state.leaves_changes());
        let is_open = !is_over && self.log.with_state(is_unfinished);
        let claims = match claims {
            ClaimCleanup::Keep | ClaimCleanup::Free => claims,
            _ if is_open => ClaimCleanup::Halt,
            _ => return claims,
        };
        let all = self.read().await;
        let each = all.iter().filter_map(|(link, all)| {
            let kept = all.iter().find(|record| record.run == self.log.run().as_str())?;
            let mut before = UnfinishedRun::parse(kept);
            let now = records.remove(link.host())?;
            let record = if before.closed.is_some() {
                before.paused.retain(|pause| now.paused.iter().any(|still| still.hook == pause.hook));
                before
            } else if is_open || claims == ClaimCleanup::Keep {
                UnfinishedRun { stage: before.stage, handed_over: before.handed_over, ..now }
            } else {
                UnfinishedRun { closed: Some("it has ended".to_owned()), paused: Vec::new(), ..before }
            };
            Some(async move { replace(*link, kept, &record).await })
        });
        join_all(each.collect::<Vec<_>>()).await;
        claims
    }
}

/// The pauses of a predecessor.
#[derive(Default)]
struct Heritage {
    taken: Vec<InheritedPause>,
    /// Those that this run cannot lift, in words.
    left: IndexSet<String>,
}

impl Heritage {
    /// Takes a pause from the record on a host, if this run has the same one.
    fn takes(&mut self, state: &RunState, pause: &RecordedPause, host: &str) -> bool {
        let step = HookMoment::Pause.path(&pause.hook);
        let host = pause.host(host);
        let is_own = state.open_duties().any(|duty| duty.step == step && duty.host == host);
        let inherited = InheritedPause { step, host: host.to_owned(), stopped: pause.stopped };
        if !is_own {
            self.left.insert(format!("`{}` stays paused on {host}, until you run {}", pause.hook, pause.lift));
        } else if !self.taken.contains(&inherited) {
            self.taken.push(inherited);
        }
        is_own
    }

    fn words(&self, run: &str) -> String {
        let taken: Vec<String> = self.taken.iter().map(|pause| format!("{}/{}", pause.host, pause.step)).collect();
        let taken = (!taken.is_empty()).then(|| format!("inherited: {}", taken.join(", ")));
        let all = [format!("finished in place of run {run}")].into_iter().chain(taken).chain(self.left.iter().cloned());
        all.collect::<Vec<_>>().join("; ")
    }
}

//! Executes one run, from connecting to its last event.

mod finish_undo;
mod overtaken;

use crate::cancel::CancelLevel;
use crate::live::LiveDriver;
use crate::locks::hosts;
use crate::position::WalkPosition;
use crate::run::driver::StepDriver;
use crate::run::{Run, RunSetup};
use crate::stop::{Halt, HaltedStep, JournalBreakdown, RunStop, StopKind};
use refloat_event::{EventKind, NoteCode, RunEnd, Verdict};
use refloat_inventory::HostName;
use refloat_journal::JournalError;
use refloat_plan as plan;
use refloat_runbook::OnFailure;
use refloat_transport::ClaimCleanup;

/// Executes a plan and returns its closing event. No work starts after a journal error.
pub async fn execute(setup: RunSetup) -> Result<RunEnd, JournalBreakdown> {
    let hosts = plan::touched(&setup.plan);
    execute_with(setup, Box::new(LiveDriver), hosts).await
}

pub(crate) async fn execute_with(
    setup: RunSetup,
    driver: Box<dyn StepDriver>,
    hosts: Vec<HostName>,
) -> Result<RunEnd, JournalBreakdown> {
    let is_dry = !driver.changes_hosts();
    let (mut run, at) = Run::new(setup, driver);
    let connected =
        if is_dry { run.connect(&at, &hosts).await } else { run.connect_with_head_start(&at, &hosts).await };
    connected.map_err(|error| JournalBreakdown { error, changed: false })?;
    *run.progress.looked_at.lock() = Some(std::collections::HashSet::new());
    let cancel = run.cancel.clone();
    let lost = run.log.lost();
    let ended = tokio::select! {
        // detach takes priority: it must not stop work on the hosts
        biased;
        () = cancel.reached(CancelLevel::Leave) => None,
        error = lost => Some(Err(error)),
        ended = Box::pin(run.with_hooks(&at)) => Some(ended),
    };
    let ended = ended.unwrap_or_else(|| {
        // drop the links without cleanup, since some hosts may not answer
        run.hosts.links.clear();
        Ok(run.detached())
    });
    run.hook.ended(&at.scope);
    let changed = run.has_changed_hosts();
    let claims = match &ended {
        Err(_) => ClaimCleanup::Keep,
        Ok(closed) => run.log.with_state(|state| hosts::claims(state, closed.verdict, changed)),
    };
    let is_finished = ended.as_ref().is_ok_and(|closed| closed.verdict.has_done_every_step());
    if ended.as_ref().is_ok_and(|closed| closed.verdict == Verdict::HandedOver) {
        Box::pin(run.locks().record_hand_over()).await;
    }
    // release before the last event: all outcomes are recorded, and a closed run gets no cleanup
    let left = match run.driver.claims(claims) {
        Some(claims) => run.locks().release(claims, is_finished).await,
        None => Ok(()),
    };
    let result = match left.and(ended) {
        Ok(closed) => run.log.record(vec![EventKind::RunClosed(Box::new(closed.clone()))]).await.map(|_| closed),
        Err(error) => Err(error),
    };
    result.map_err(|error| JournalBreakdown { error, changed })
}

impl Run {
    async fn with_hooks(&mut self, at: &WalkPosition) -> Result<RunEnd, JournalError> {
        let closed = Box::pin(self.everything(at)).await?;
        Box::pin(self.end_hooks(at, closed)).await
    }

    /// Runs the initial checks and all steps, and builds the closing event.
    async fn everything(&mut self, at: &WalkPosition) -> Result<RunEnd, JournalError> {
        if let Some((path, stop)) = self.preflight().unreachable_work() {
            return Ok(self.stopped(at, &path, &stop).await);
        }
        if let Some((path, stop)) = self.preflight().ended_elsewhere().await {
            return Ok(self.stopped(at, &path, &stop).await);
        }
        let denied = self.preflight().become_users(at).await;
        match denied.and_then(|denied| self.driver.denied(self, at, &denied).map_err(Halt::Stop)) {
            Ok(()) => {}
            Err(Halt::Stop(stop)) => {
                let next = self.plan.runbook.steps.iter().find(|step| !self.preflight().is_over(at, step));
                return Ok(self.stopped(at, next.map_or("", |step| step.path.as_str()), &stop).await);
            }
            Err(Halt::Journal(error)) => return Err(error),
        }
        let ready = async {
            self.ask_if_overtaken(at).await?;
            self.finish_undo(at).await?;
            self.driver.start(self, at).await
        };
        match ready.await {
            Ok(()) => {}
            Err(Halt::Stop(stop)) => return Ok(self.stopped(at, "", &stop).await),
            Err(Halt::Journal(error)) => return Err(error),
        }
        let ended = self.walk(at).await?;
        let ended =
            ended.and_then(|()| self.require_nothing_rolled_back(None).map_err(|stop| (String::new(), stop.into())));
        let went_on = std::mem::take(&mut *self.progress.went_on.lock());
        // a hand-over answers a failure, but no unknown outcome
        let is_known = || {
            went_on.iter().all(|(_, stop)| stop.kind != StopKind::Unknown)
                && self.log.with_state(|state| state.open_units().next().is_none())
        };
        if ended.is_ok() && at.end.is_hand_over() && is_known() {
            return Ok(self.handed_over(at, &went_on).await);
        }
        let doubts = went_on.iter().filter(|(_, stop)| stop.kind == StopKind::Unknown);
        let ways_to_settle: Vec<String> = doubts.flat_map(|(_, stop)| stop.next.clone()).collect();
        let ended = match (ended, RunStop::after_all(went_on)) {
            // no retry gets past an unknown outcome, which may well be why this step has failed
            (Err((path, Halt::Stop(stop))), _) => {
                Err((path, RunStop { next: [ways_to_settle, stop.next].concat(), ..stop }.into()))
            }
            (Ok(()), Some((path, stop))) => Err((path, stop.into())),
            (Ok(()), None) => self.driver.finish(self, at).await,
            (ended, _) => ended,
        };
        match ended {
            Ok(()) => {
                if let Some(unproved) = self.prove_again(at, &[]).await? {
                    return Ok(unproved);
                }
                Box::pin(self.await_end_of_symptoms(at)).await?;
                Ok(self.with_remaining_symptom(at, self.driver.closed(self, at)).await)
            }
            Err((path, Halt::Stop(stop))) => {
                let stop = self.on_run_failure(at, &path, stop).await?;
                Ok(self.stopped(at, &path, &self.with_hand_over(at, stop)).await)
            }
            Err((_, Halt::Journal(error))) => Err(error),
        }
    }

    /// Walks all steps, and again from the first if their readings have changed before any host has.
    async fn walk(&mut self, at: &WalkPosition) -> Result<Result<(), HaltedStep>, JournalError> {
        loop {
            let book = &self.plan.runbook;
            let ended = self.steps(&self.retrying(at, Some(book.on_failure), &book.steps), &book.steps).await;
            // the `always` of another branch may have acted meanwhile
            if !matches!(&ended, Err((_, Halt::Stop(stop))) if stop.starts_over) || self.has_changed_hosts() {
                return Ok(ended);
            }
            let text = self.redactor().redact("nothing is changed yet, so the run starts over from new readings");
            self.record([NoteCode::StartedOver.in_step(None, text)]).await?;
            at.scope.clear();
            self.progress.start_over();
            if let Some(memory) = &mut self.memory {
                memory.state = self.log.state();
            }
        }
    }

    /// Applies the runbook's own `on_failure`.
    async fn on_run_failure(&self, at: &WalkPosition, path: &str, stop: RunStop) -> Result<RunStop, JournalError> {
        if stop.kind == StopKind::Unready {
            return Ok(stop);
        }
        let runbook = &self.plan.runbook;
        match self.prompts().ask_on_failure(at, Some(runbook.on_failure), None, path, &stop, true).await? {
            Some(OnFailure::Undo) => {
                self.undoer().undo(at, &runbook.steps.iter().collect::<Vec<_>>(), None, stop).await
            }
            _ => Ok(stop),
        }
    }
}

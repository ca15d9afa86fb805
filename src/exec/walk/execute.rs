//! Executes one run, from connecting to its last event.

use std::sync::Arc;

use crate::cancel::CancelLevel;
use crate::check::DryRun;
use crate::locks::hosts;
use crate::run::{Run, RunSetup};
use crate::steps::live::LiveDriver;

use refloat_base::reason::ReasonCode;
use refloat_event::{EventKind, RunEnd, RunMode, RunState, RunTakeover, Verdict};
use refloat_journal::JournalError;
use refloat_plan::{self as plan, HostValues};
use refloat_runbook::{HOSTS, OnFailure, outputs_of_hosts};
use refloat_template::Expr;
use refloat_transport::ClaimCleanup;

use super::conclusion::conclusion;
use super::driver::StepDriver;
use super::halt::{Halt, RunStop, StopKind};
use super::place::WalkPosition;

/// A journal error that ended the run.
#[derive(Debug, thiserror::Error)]
#[error("{error}")]
pub struct JournalBreakdown {
    #[source]
    pub error: JournalError,
    /// Whether a host may have been changed before the error.
    pub changed: bool,
}

/// Executes a plan and returns its closing event. No work starts after a journal error.
pub async fn execute(setup: RunSetup) -> Result<RunEnd, JournalBreakdown> {
    let plan = Arc::clone(&setup.plan);
    let is_dry = setup.log.with_state(|state| state.header().mode == RunMode::Check);
    let driver: Box<dyn StepDriver> =
        if is_dry { Box::new(DryRun::new(setup.dry.clone())) } else { Box::new(LiveDriver) };
    let hosts = if is_dry { plan::touched_in_outage(&plan, &setup.dry.rehearsed) } else { plan::touched(&plan) };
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
        let ready = match self.finish_undo(at).await {
            Ok(()) => self.driver.start(self, at).await,
            Err(halt) => Err(halt),
        };
        match ready {
            Ok(()) => {}
            Err(Halt::Stop(stop)) => return Ok(self.stopped(at, "", &stop).await),
            Err(Halt::Journal(error)) => return Err(error),
        }
        let book = &self.plan.runbook;
        let ended = self.steps(&self.retrying(at, Some(book.on_failure), &book.steps, false), &book.steps).await;
        let went_on = std::mem::take(&mut *self.progress.went_on.lock());
        // a hand-over answers a failure, but no unknown outcome
        let is_known = || {
            went_on.iter().all(|(_, stop)| stop.kind != StopKind::Unknown)
                && self.log.with_state(|state| state.open_units().next().is_none())
        };
        if ended.is_ok() && at.end.is_hand_over() && is_known() {
            return Ok(self.handed_over(at, &went_on).await);
        }
        let ended = match (ended, RunStop::after_all(went_on)) {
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

    /// Builds the closing event of a run that finished every step.
    pub(crate) fn done(&self, at: &WalkPosition) -> RunEnd {
        let book = &self.plan.runbook;
        let of = |expression: &Expr, host: Option<&str>| {
            let value = expression.eval(&HostValues::new(&at.scope, host, None));
            value.map_or_else(|error| serde_json::Value::String(format!("unknown: {error}")), |value| value.to_json())
        };
        // as in a part, a per-host output is a map by host name, or the bare value for a single host
        let own = outputs_of_hosts(book);
        let hosts = at.scope.static_targets().get(HOSTS);
        let outputs = book.outputs.iter().map(|(name, expression)| {
            let of_hosts = if own.contains(&name.as_str()) { hosts.map(Vec::as_slice) } else { None };
            let value = match of_hosts {
                None => of(expression, None),
                Some([one]) => of(expression, Some(one.as_str())),
                Some(hosts) => {
                    hosts.iter().map(|host| (host.to_string(), of(expression, Some(host.as_str())))).collect()
                }
            };
            (name.clone(), value)
        });
        let outputs = serde_json::Value::Object(outputs.collect());
        RunEnd {
            verdict: Verdict::Recovered,
            reason: conclusion(&self.log),
            step: None,
            next: Vec::new(),
            outputs: self.redactor().redact_data(outputs),
        }
    }

    /// Builds the closing event after a detach.
    pub(crate) fn detached(&self) -> RunEnd {
        let run = self.log.run();
        let open = self.log.with_state(|state| state.open_units().count());
        let verb = if self.log.with_state(RunState::is_in_duty) { RunTakeover::DUTY } else { RunTakeover::RESUME };
        let reason = match open {
            0 => "detached; nothing runs on the hosts".to_owned(),
            1 => "detached; one step still runs on its host".to_owned(),
            open => format!("detached; {open} steps still run on their hosts"),
        };
        RunEnd {
            verdict: Verdict::Detached,
            reason: self.redactor().reason(ReasonCode::Detached, reason),
            step: self.log.with_state(|state| state.steps().rfind(|s| s.stage.is_open()).map(|s| s.step.clone())),
            next: vec![self.redactor().redact(format!("to resume: refloat {verb} {run}"))],
            outputs: self.no_outputs(),
        }
    }

    async fn stopped(&self, at: &WalkPosition, path: &str, stop: &RunStop) -> RunEnd {
        let past_return = !self.progress.no_return.lock().is_empty();
        // a unit of an earlier process is still open, or a duty has put the proof in doubt
        let open = self.log.with_state(|state| state.open_units().next().is_some() || state.unproved().is_some());
        let verdict = if open { Verdict::NeedsAttention } else { stop.verdict(self.has_changed_hosts(), past_return) };
        let next = self.next(at, path, stop).await;
        RunEnd {
            verdict,
            reason: stop.closing_reason().redact(self.redactor()),
            step: Some(path.to_owned()),
            next: next.into_iter().map(|line| self.redactor().redact(line)).collect(),
            outputs: self.no_outputs(),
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

//! Runs groups and parts (`use`): their guards, tolerated failures, undo and `always` steps.
//!
//! In a rolling group the remaining hosts of a batch finish it even after too many failures, so no host is left halfway. Then the
//! run stops, and no further batch begins.

use indexmap::IndexMap;

use crate::decide::memory::Departure;
use crate::decide::reentry::Reentry;
use crate::decide::skip::SkipCause;
use crate::outputs;
use crate::position::WalkPosition;
use crate::position::group::{EnteredGroup, FailureTally};
use crate::run::Run;
use crate::stop::{Halt, HaltedStep, RunStop, StopKind, on_failure};
use crate::success::StepSuccess;
use refloat_base::reason::ReasonCode;
use refloat_event::EventKind;
use refloat_runbook::{OnFailure, Step, UseStep};

/// Result of the checks before the first step of a group.
enum Before {
    /// The group must run on the `open` hosts; `done_when` already holds on the `done` hosts.
    Todo { done: Vec<String>, open: Vec<String> },
    /// `done_when` holds everywhere, so no step runs.
    Done,
}

impl Run {
    /// Runs a group for one batch. `all` are the hosts of the whole group.
    pub(crate) async fn group(
        &self,
        at: &WalkPosition,
        step: &Step,
        members: &[Step],
        batch: &[String],
        all: &[String],
        tally: &mut FailureTally,
    ) -> Result<StepSuccess, HaltedStep> {
        let here = |halt: Halt| (step.path.clone(), halt);
        let others: Vec<String> = all.iter().filter(|host| !batch.contains(host)).cloned().collect();
        let at = at.with_results_of_batch(step, &others).without(others);
        let Before::Todo { done, open } = self.before_first(&at, step, batch).await.map_err(here)? else {
            return Ok(StepSuccess::Ok);
        };
        let at = at.without_done(step, &done);
        // hosts that leave the group still run its `always` steps
        let last = at.for_always();
        let mut inside = at.inside(EnteredGroup::new(step, batch, &open, std::mem::take(tally)));
        let mut reentry = Reentry::Now;
        if let Some(memory) = &self.memory {
            (inside, reentry) = memory.reenter(&inside, step, &self.skips).map_err(|stop| here(stop.into()))?;
        }
        let mut result = match reentry {
            Reentry::AfterAlways(path) => {
                // that step may read the outputs of the others
                if let Some(memory) = &self.memory {
                    self.replay_until_failure(&inside, &memory.state, members);
                }
                let why = format!(
                    "`{}` had stopped, and its `always` step `{path}` was cut off. That comes first",
                    step.path
                );
                let stop = RunStop::new(StopKind::Unready, ReasonCode::ActionBlocked, why);
                Err(here(stop.next(format!("to go on: refloat resume {} --retry-failed", self.log.run())).into()))
            }
            Reentry::Now if step.flow.parallel_steps => self.parallel(&inside, step).await,
            Reentry::Now => self.steps(&inside, members).await,
        };
        if result.is_ok() && !at.end.is_reached() && !at.has_batch_failed() {
            let failed = self
                .memory
                .as_ref()
                .map(|memory| memory.left(&inside, step, Departure::FromItself))
                .unwrap_or_default();
            self.leave_again(&inside, step, &mut FailureTally::default(), &failed);
            let done: Vec<String> =
                done.into_iter().filter(|host| !failed.iter().any(|stop| stop.hosts.contains(host))).collect();
            result = match self.after_last(&inside, step, &done, &open).await {
                // a host that fails the final checks leaves the group, as after a failed step
                Err(Halt::Stop(stop)) if EnteredGroup::is_of_hosts(step) || step.on_failure.is_none() => {
                    let left =
                        self.tolerates(&inside, step, &mut FailureTally::default(), &stop).await.map_err(here)?;
                    if left { Ok(()) } else { Err(here(stop.into())) }
                }
                other => other.map_err(here),
            };
        }
        let left = inside.leaving();
        if EnteredGroup::is_of_hosts(step) {
            if result.is_ok() && left.tally.is_exceeded() && !left.failed.is_empty() {
                let stop = RunStop::new(StopKind::Failed, ReasonCode::TooManyFailures, left.tally.words())
                    .on(left.failed.keys());
                result = Err((left.at, stop.into()));
            }
            *tally = left.tally;
        }
        let result = result.inspect_err(|failed| self.stop_siblings(&at, step, failed));
        let result = self.undo_failed(&at, step, batch, left.failed, result).await;
        self.always(&last, step, result).await.map(|()| StepSuccess::Ok)
    }

    /// Runs the steps of another runbook, in its own scope.
    pub(crate) async fn part(
        &self,
        at: &WalkPosition,
        step: &Step,
        uses: &UseStep,
        hosts: Vec<String>,
    ) -> Result<StepSuccess, HaltedStep> {
        let here = |halt: Halt| (step.path.clone(), halt);
        let failed = |why: String| here(RunStop::bad_expression(why).into());
        let meant = if step.hosts.is_some() {
            self.filter_by_when(at, step, hosts).map_err(here)?
        } else if self.when(at, step, None).map_err(here)? {
            hosts
        } else {
            return Ok(StepSuccess::Skipped(SkipCause::WhenFalse));
        };
        if step.hosts.is_some() && meant.is_empty() {
            super::nobody::require_hosts(at, step).map_err(|stop| here(stop.into()))?;
            return Ok(StepSuccess::Skipped(SkipCause::NoHostsForPart));
        }
        let Before::Todo { done, open } = self.before_first(at, step, &meant).await.map_err(here)? else {
            return Ok(StepSuccess::Ok);
        };
        at.scope.begin(&step.path, uses.hosts.map(|_| open.clone())).map_err(|why| failed(why.to_string()))?;
        let at = at.inside(EnteredGroup::default()).without_done(step, &done);
        let inside = at.with(at.scope.inside(&step.path)).with_own_end();
        let inside = self.retrying(&inside, on_failure(step), uses.steps());
        let walked = self.steps(&inside, uses.steps()).await;
        at.end.inherit(&inside.end);
        walked?;
        if at.end.is_reached() {
            return Ok(StepSuccess::Ok);
        }
        let outputs = at.scope.end(&step.path, &step.id.value);
        // its outputs may rest on steps that did not run
        if at.has_batch_failed() {
            return Ok(StepSuccess::Ok);
        }
        outputs.map_err(|why| failed(why.to_string()))?;
        self.after_last(&at, step, &done, &open).await.map_err(here)?;
        Ok(StepSuccess::Ok)
    }

    /// The place from which the steps of a runbook run, with those that a retry must judge anew after an undo.
    pub(crate) fn retrying(&self, at: &WalkPosition, on_failure: Option<OnFailure>, steps: &[Step]) -> WalkPosition {
        self.memory.as_ref().map_or_else(|| at.same(), |memory| memory.retrying(at, on_failure, steps, false))
    }

    /// Checks `done_when` and `still` right before the first step. `done_when` is not asked where the group has begun.
    async fn before_first(&self, at: &WalkPosition, step: &Step, hosts: &[String]) -> Result<Before, Halt> {
        if let Some(begun) = self.memory.as_ref().and_then(|memory| memory.half_done(at, step)) {
            let new = hosts.iter().filter(|host| !begun.contains(host)).cloned().collect();
            let (mut done, _) = self.guards().partition_done(at, step, new).await?;
            // steps on other hosts do not tell for which of these the group has begun
            if done.len() == hosts.len() {
                done.clear();
            }
            self.driver.still(self, at, step).await?;
            let open = hosts.iter().filter(|host| !done.contains(host)).cloned().collect();
            return Ok(Before::Todo { done, open });
        }
        let (done, open) = if step.hosts.is_some() {
            self.guards().partition_done(at, step, hosts.to_vec()).await?
        } else if let Some(judgements) = self.guards().done_on_all(at, step, &[]).await? {
            self.guards().write_judgements(&step.path, &judgements).await?;
            self.guards().verify(at, step, &[]).await?;
            return Ok(Before::Done);
        } else {
            (Vec::new(), Vec::new())
        };
        if open.is_empty() && !done.is_empty() {
            self.guards().verify(at, step, &done).await?;
            return Ok(Before::Done);
        }
        self.driver.still(self, at, step).await?;
        Ok(Before::Todo { done, open })
    }

    /// Checks `done_when` and `verify` after the last step, on the hosts that are still in the group.
    async fn after_last(&self, at: &WalkPosition, step: &Step, done: &[String], open: &[String]) -> Result<(), Halt> {
        let left = at.left_beside();
        let stayed = open.iter().filter(|host| at.includes(host) && !left.contains(host)).cloned().collect::<Vec<_>>();
        if step.hosts.is_some() && stayed.is_empty() && done.is_empty() {
            return Ok(());
        }
        self.driver.follow_up(self, at, step, done, &stayed).await
    }

    /// Whether the run continues without the failed hosts. If so, records that they left.
    pub(crate) async fn tolerates(
        &self,
        at: &WalkPosition,
        step: &Step,
        tally: &mut FailureTally,
        stop: &RunStop,
    ) -> Result<bool, Halt> {
        let failed = matches!(stop.kind, StopKind::Failed | StopKind::Refused | StopKind::Unreachable)
            && stop.reason.code != Some(ReasonCode::ServiceStarted);
        // a watch is judged for all hosts together
        if !failed || stop.hosts.is_empty() || step.watch.is_some() || self.cancel.ends().await {
            return Ok(false);
        }
        if !at.tolerates(step, tally, &stop.hosts, &stop.reason.text) {
            return Ok(false);
        }
        let events = stop.hosts.iter().map(|host| EventKind::HostLeft {
            step: step.path.clone(),
            host: host.clone(),
            reason: stop.reason.redact(self.redactor()),
            pass: at.pass.clone(),
        });
        self.record(events).await?;
        outputs::keep_failure(self.redactor(), at, step, stop);
        Ok(true)
    }

    /// On resume, drops the hosts that had already left this step.
    pub(crate) fn leave_as_before(
        &self,
        at: &WalkPosition,
        step: &Step,
        hosts: &mut Vec<String>,
        tally: &mut FailureTally,
    ) {
        let left = self.memory.as_ref().map(|memory| memory.left(at, step, Departure::FromAround)).unwrap_or_default();
        self.leave_again(at, step, tally, &left);
        hosts.retain(|host| !left.iter().any(|stop| stop.hosts.contains(host)));
    }

    /// Applies `on_failure: undo` of a group with `hosts` to the hosts that failed.
    pub(crate) async fn undo_failed(
        &self,
        at: &WalkPosition,
        step: &Step,
        batch: &[String],
        left: IndexMap<String, String>,
        result: Result<(), HaltedStep>,
    ) -> Result<(), HaltedStep> {
        let undo = step.on_failure.as_ref().is_some_and(|on_failure| on_failure.value == OnFailure::Undo);
        if !undo || step.hosts.is_none() {
            return result;
        }
        let here = |error: refloat_journal::JournalError| (step.path.clone(), error.into());
        match result {
            Ok(()) if left.is_empty() => Ok(()),
            Ok(()) => {
                let hosts: Vec<String> = left.keys().cloned().collect();
                let reasons: Vec<&str> = left.values().map(String::as_str).collect();
                let stop = RunStop::new(StopKind::Failed, ReasonCode::ActionFailed, reasons.join("; ")).on(&hosts);
                let stop = self.undoer().undo(at, &[step], Some(&hosts), stop).await.map_err(here)?;
                // a failed undo is never tolerated
                if stop.kind == StopKind::Unknown { Err((step.path.clone(), stop.into())) } else { Ok(()) }
            }
            Err((path, Halt::Stop(stop))) if stop.kind != StopKind::Unready => {
                // undo only the failed hosts, or the whole batch if the failure names none
                let failed: Vec<String> =
                    stop.hosts.iter().chain(left.keys()).filter(|host| batch.contains(host)).cloned().collect();
                let only = if stop.hosts.is_empty() { batch.to_vec() } else { failed };
                let stop = self.undoer().undo(at, &[step], Some(&only), stop).await.map_err(here)?;
                Err((path, stop.into()))
            }
            other => other,
        }
    }
}

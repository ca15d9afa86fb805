//! The driver of a real run.

use std::collections::BTreeSet;

use indexmap::IndexMap;

use crate::cancel::CancelLevel;
use crate::decide::memory::last_units;
use crate::operator::{ExpectedAnswer, OperatorQuestion};
use crate::outputs;
use crate::position::branch::sibling_failed;
use crate::position::{WalkPosition, when};
use crate::preflight::privilege::DeniedStep;
use crate::progress::gaps::WaitReason;
use crate::run::Run;
use crate::run::driver::{BatchProgress, StepDriver, UnreachableExecutors};
use crate::stop::{Halt, HaltedStep, RunStop, StopKind};
use crate::success::StepSuccess;
use crate::walk::Wanted;
use refloat_base::BoxFuture;
use refloat_base::reason::Reason;
use refloat_event::{EventKind, NoteCode, QuestionKind, RunEnd, RunState};
use refloat_runbook::{GateInput, ReachPolicy, Step, StepBody};
use refloat_template::UnknownReason;
use refloat_transport::ClaimCleanup;

/// Executes steps on the hosts.
pub(crate) struct LiveDriver;

impl StepDriver for LiveDriver {
    fn denied(&self, run: &Run, at: &WalkPosition, denied: &[DeniedStep<'_>]) -> Result<(), RunStop> {
        run.preflight().require_passwords(at, denied)
    }

    fn changes_hosts(&self) -> bool {
        true
    }

    fn overlaps(&self) -> bool {
        true
    }

    fn begin<'a>(&'a self, run: &'a Run, at: &'a WalkPosition, step: &'a Step) -> BoxFuture<'a, Result<(), Halt>> {
        Box::pin(async move {
            // a `set` or an `inspect` that is opened again keeps the values of its unit
            let has_values = |state: &RunState| !last_units(state, at, step, &[]).is_empty();
            if !matches!(step.body, StepBody::Controller(_)) || !run.log.with_state(has_values) {
                run.progress.gaps.runs(&step.path);
            }
            run.ask_before_skipping_owed_work(at, step).await?;
            run.note_pause(at, step).await?;
            run.mark_logs(at, step).await
        })
    }

    fn step<'a>(
        &'a self,
        run: &'a Run,
        at: &'a WalkPosition,
        step: &'a Step,
        hosts: Vec<String>,
    ) -> BoxFuture<'a, Result<StepSuccess, Halt>> {
        Box::pin(async move {
            let hosts = match run.wanted(at, step, hosts).await? {
                Wanted::Yes(hosts) => hosts,
                Wanted::No(why) => return Ok(StepSuccess::Skipped(why)),
            };
            match &step.body {
                StepBody::Action(action) => return run.act(at, &**action, step, hosts).await,
                StepBody::Gather(probes) => run.gather(at, probes, step, &hosts).await,
                StepBody::Pick(picks) => run.pick(at, picks, step).await,
                StepBody::Judge(_, guards) => run.guards().require(at, guards, step, &hosts).await,
                StepBody::Wait(wait) => loop {
                    let waited = run.guards().wait(at, wait, step, &hosts).await;
                    if !run.prompts().keeps_waiting(at, step, &waited).await? {
                        break waited;
                    }
                },
                StepBody::Watch => run.watch_alone(at, step, &hosts).await,
                StepBody::Gate(gate) if let Some(skip) = run.gates().waived(at, gate, step) => {
                    return Ok(StepSuccess::Skipped(skip));
                }
                StepBody::Gate(gate) => {
                    let is_confirmed = matches!(gate.wants, GateInput::Consent(_)) && run.operator.confirms_all();
                    if WaitReason::at(gate, step) == WaitReason::Decision && (!is_confirmed || step.needs_approval()) {
                        Box::pin(run.judge_before_question(at, step)).await?;
                    }
                    // work by hand is a change. Once it was asked for, it may be the reason for whatever differs
                    let is_new = |state: &RunState| state.questions().iter().all(|asked| asked.step != step.path);
                    if matches!(gate.wants, GateInput::Deed) && run.log.with_state(is_new) {
                        Box::pin(run.recheck(at, step, &hosts, &[])).await?;
                    }
                    return run.gates().pass(at, gate, step, &hosts).await;
                }
                StepBody::Controller(action) => run.controller(at, &**action, step, &hosts).await,
                StepBody::Use(_) | StepBody::Group(_) => Ok(()),
            }
            .map(|()| StepSuccess::Ok)
        })
    }

    fn unreachable<'a>(
        &'a self,
        run: &'a Run,
        at: &'a WalkPosition,
        step: &'a Step,
        missing: &'a UnreachableExecutors,
    ) -> BoxFuture<'a, Result<(), Halt>> {
        Box::pin(run.go_on_without(at, step, missing))
    }

    fn wanted(&self, _step: &Step, _host: Option<&str>, unknown: Option<&UnknownReason>) -> Result<(), RunStop> {
        unknown.map_or(Ok(()), |gap| Err(when::is_unknown(gap)))
    }

    fn pause<'a>(
        &'a self,
        run: &'a Run,
        at: &'a WalkPosition,
        step: &'a Step,
        batches: BatchProgress<'a>,
    ) -> BoxFuture<'a, Result<(), Halt>> {
        Box::pin(run.between_batches(at, step, batches))
    }

    fn still<'a>(&'a self, run: &'a Run, at: &'a WalkPosition, step: &'a Step) -> BoxFuture<'a, Result<(), Halt>> {
        Box::pin(async move {
            // the group's own changes may have broken its guards; the recheck before its next change tells
            if run.memory.is_some() && !at.late && run.has_begun(at, step) {
                return Ok(());
            }
            run.guards().recheck_still(at, step).await
        })
    }

    fn follow_up<'a>(
        &'a self,
        run: &'a Run,
        at: &'a WalkPosition,
        step: &'a Step,
        done: &'a [String],
        open: &'a [String],
    ) -> BoxFuture<'a, Result<(), Halt>> {
        Box::pin(async move { run.guards().follow_up(at, step, done.to_vec(), open.to_vec()).await })
    }

    fn walk_again<'a>(
        &'a self,
        run: &'a Run,
        at: &'a WalkPosition,
        step: &'a Step,
    ) -> BoxFuture<'a, Result<(), HaltedStep>> {
        Box::pin(run.step(at, step))
    }

    fn finish<'a>(&'a self, run: &'a Run, at: &'a WalkPosition) -> BoxFuture<'a, Result<(), HaltedStep>> {
        Box::pin(
            async move { run.reached_nobody(at).map_or(Ok(()), |(step, stop)| Err((step.path.clone(), stop.into()))) },
        )
    }

    fn closed(&self, run: &Run, at: &WalkPosition) -> RunEnd {
        run.done(at)
    }

    fn claims(&self, claims: ClaimCleanup) -> Option<ClaimCleanup> {
        Some(claims)
    }
}

impl Run {
    /// Asks for the confirmation of `confirm_after`, and pauses between two batches.
    async fn between_batches(&self, at: &WalkPosition, step: &Step, batches: BatchProgress<'_>) -> Result<(), Halt> {
        let Some(rolling) = &step.flow.rolling else { return Ok(()) };
        let BatchProgress { done, all, rest } = batches;
        let next = rolling.sizes(rest.len()).first().copied().unwrap_or_default();
        let next = &rest[..next.min(rest.len())];
        if self.memory.as_ref().is_some_and(|memory| memory.has_begun(at, step, next, done)) {
            return Ok(());
        }
        if rolling.confirm_after == Some(done) {
            let message = format!("{done} of {all} batches done. Continue with {}?", rest.join(", "));
            let expects = ExpectedAnswer::Consent("yes".to_owned());
            let values = serde_json::json!([done, rest]);
            let question = OperatorQuestion {
                step: step.path.clone(),
                kind: QuestionKind::Batch,
                values,
                message,
                markdown: Vec::new(),
                expects,
            };
            self.gates().confirm(at, &question, step).await?;
        }
        tokio::select! {
            () = tokio::time::sleep(rolling.pause) => Ok(()),
            () = sibling_failed(at) => Ok(()),
            () = self.cancel.reached(CancelLevel::NoNewWork) => {
                Err(RunStop::cancelled("cancelled between batches").into())
            }
        }
    }

    /// Returns the effective `reach` of a step. Guards and probes inside a late group cannot be deferred: the group's changes
    /// would run without them.
    pub(crate) fn reach(&self, step: &Step) -> ReachPolicy {
        let for_group =
            || step.reach == ReachPolicy::Later && self.plan.runbook.around(step).iter().any(|outer| outer.is_late());
        match step.body {
            StepBody::Judge(..) | StepBody::Wait(_) if for_group() => ReachPolicy::Required,
            StepBody::Gather(_) if for_group() => ReachPolicy::BestEffort,
            _ => step.reach,
        }
    }

    /// Handles unreachable hosts by the step's `reach`: fails, skips them, or opens duties.
    async fn go_on_without(&self, at: &WalkPosition, step: &Step, missing: &UnreachableExecutors) -> Result<(), Halt> {
        let whys: IndexMap<&String, Reason<String>> =
            missing.iter().map(|(host, on)| (host, self.hosts.why_not(host, on))).collect();
        let events: Vec<EventKind> = match self.reach(step) {
            ReachPolicy::Required => {
                let why = Reason::join(whys.into_iter().map(|(host, why)| why.prefixed(host))).unwrap_or_default();
                let unreachable = missing.values().flatten().cloned().collect::<BTreeSet<_>>().into_iter().collect();
                return Err(RunStop::of(StopKind::Unreachable, Reason { unreachable, ..why })
                    .on(missing.keys())
                    .into());
            }
            ReachPolicy::BestEffort => {
                let noted = |(host, why): (&&String, &Reason<String>)| {
                    let text = self.redactor().redact(format!("left out, {host}: {why}"));
                    let note =
                        NoteCode::HostSkipped { host: (*host).clone(), reason: self.redactor().redact(&why.text) };
                    note.in_step(Some(&step.path), text)
                };
                whys.iter().map(noted).collect()
            }
            ReachPolicy::Later => {
                // the duty of an enclosing group already covers this step
                let new = self.log.with_state(|state| {
                    let owed = |host: &str| state.open_duties().any(|duty| duty.covers(&step.path, host));
                    whys.iter().filter(|(host, _)| !owed(host)).collect::<Vec<_>>()
                });
                let opened = |(host, why): (&&String, &Reason<String>)| EventKind::DutyOpened {
                    step: step.path.clone(),
                    host: (*host).clone(),
                    reason: self.redactor().redact(&why.text),
                };
                new.into_iter().map(opened).collect()
            }
        };
        self.lose_unreachable(at, step, &whys);
        self.record(events).await?;
        Ok(())
    }

    /// Marks the outputs of a step as unknown on unreachable hosts.
    pub(crate) fn lose_unreachable(&self, at: &WalkPosition, step: &Step, whys: &IndexMap<&String, Reason<String>>) {
        for (host, why) in whys {
            outputs::lose(at, step, host, self.redactor().redact(&why.text).as_str());
        }
    }
}

//! Repeats the proof of a run, the checks that showed its success, after a duty has changed hosts.
//!
//! The proof is the read-only steps after the last change. An earlier `wait` or `verify` may check a result ("there is a leader",
//! before a test write), or only a passing state ("it has stopped"). It counts if it holds right before the duty.

use std::time::Duration;

use crate::closing::unproved;
use crate::position::{RedoWork, WalkPosition};
use crate::run::Run;
use crate::stop::{Halt, HaltedStep, RunStop, StopKind};
use refloat_action::guard::{Guard, GuardTruth};
use refloat_base::hooks::is_hook;
use refloat_base::reason::ReasonCode;
use refloat_base::task::join_all;
use refloat_event::{RunEnd, RunState, SkipReason, StepStage, UnitPhase};
use refloat_journal::JournalError;
use refloat_runbook::{JudgeKind, ReachPolicy, Runbook, Step, StepBody};

/// Timeout for judging an earlier guard.
const GLANCE: Duration = Duration::from_secs(15);

/// The steps that prove a run's result.
#[derive(Default)]
pub(crate) struct ProofSteps<'a> {
    /// The steps after the last change, in order.
    pub(crate) last: Vec<&'a Step>,
    /// The steps before them with a `wait` or a `verify`.
    pub(crate) earlier: Vec<&'a Step>,
}

impl<'a> ProofSteps<'a> {
    /// Empty unless the run has recovered.
    pub(crate) fn of(book: &'a Runbook, state: &RunState) -> Self {
        let Some(recovery) = state.recovery() else { return Self::default() };
        let failed = recovery.doubt.as_ref().and_then(|doubt| doubt.step.as_ref());
        let stage = |step: &Step| state.step(&step.path, UnitPhase::Apply).map(|known| &known.stage);
        let ran =
            |step: &Step| stage(step).is_some_and(|stage| stage.skipped().is_none()) || failed == Some(&step.path);
        let in_loop = |step: &Step| book.around(step).iter().any(|group| group.flow.has_items());
        let all: Vec<&Step> = book.all_steps().into_iter().filter(|step| !is_hook(&step.path)).collect();
        let is_change =
            |step: &&Step| (step.changes_hosts() || step.body.key() == "manual") && (ran(step) || step.is_late());
        let Some((first, last)) = all.iter().position(is_change).zip(all.iter().rposition(is_change)) else {
            return Self::default();
        };
        let counts = |step: &&Step| step.reach != ReachPolicy::Later && ran(step) && !in_loop(step);
        let repeats = |step: &&Step| {
            only_reads(step) && !matches!(stage(step).and_then(StepStage::skipped), Some((SkipReason::ByOperator, _)))
        };
        let mut proof = Self::default();
        for step in all[last + 1..].iter().copied().filter(counts) {
            if step.and_inside().iter().all(repeats) && !proof.last.iter().any(|whole| whole.encloses(&step.path)) {
                proof.last.push(step);
            }
        }
        // reads after the last guard prove nothing
        let judges = |step: &&Step| matches!(step.body, StepBody::Judge(..) | StepBody::Wait(_));
        let needed = proof.last.iter().rposition(|step| step.and_inside().iter().any(judges));
        proof.last.truncate(needed.map_or(0, |last| last + 1));
        let is_result = |(n, step): &(usize, &Step)| {
            let is_repeated = proof.last.iter().any(|whole| whole.path == step.path || whole.encloses(&step.path));
            let waits = *n > first && matches!(step.body, StepBody::Wait(_));
            (waits || !step.verify.is_empty()) && !step.flow.has_items() && !is_repeated
        };
        proof.earlier =
            all.iter().copied().enumerate().filter(is_result).map(|(_, step)| step).filter(counts).collect();
        proof
    }
}

/// Whether repeating a step changes nothing, asks no question and keeps the targets.
fn only_reads(step: &Step) -> bool {
    step.reach != ReachPolicy::Later
        && match step.body {
            StepBody::Gather(_)
            | StepBody::Judge(JudgeKind::Require, _)
            | StepBody::Wait(_)
            | StepBody::Group(_)
            | StepBody::Use(_) => true,
            StepBody::Controller(_) => ["set", "inspect"].contains(&step.body.key()),
            _ => false,
        }
}

/// Returns the guards of a step in [`ProofSteps::earlier`].
fn result(step: &Step) -> &[Guard] {
    if let StepBody::Wait(wait) = &step.body { &wait.until } else { &step.verify }
}

impl Run {
    /// The paths of the earlier steps whose result holds now, before any duty.
    pub(crate) async fn results_that_hold(&self, at: &WalkPosition, earlier: &[&Step]) -> Vec<String> {
        let asked = earlier.iter().map(|&step| async move {
            let at = at.later_at(step);
            let hosts = self.proved_on(step)?;
            let guards = self.guards();
            let judged =
                tokio::time::timeout(GLANCE, guards.judge(&at, result(step), step, &hosts)).await.ok()?.ok()?;
            judged.iter().all(|judgement| judgement.verdict == GuardTruth::Holds).then(|| step.path.clone())
        });
        join_all(asked.collect::<Vec<_>>()).await.into_iter().flatten().collect()
    }

    /// Repeats the proof and the `earlier` checks if a duty has changed a host since. Returns the run's new end if that fails.
    pub(crate) async fn prove_again(
        &self,
        at: &WalkPosition,
        earlier: &[String],
    ) -> Result<Option<RunEnd>, JournalError> {
        let Some(recovery) = self.log.with_state(|state| state.unproved().cloned()) else { return Ok(None) };
        let mut proof = self.log.with_state(|state| ProofSteps::of(&self.plan.runbook, state));
        let failed = recovery.doubt.and_then(|doubt| doubt.step);
        proof.earlier.retain(|step| earlier.contains(&step.path) || failed.as_ref() == Some(&step.path));
        let (path, stop) = match self.prove(at, &proof).await {
            Ok(()) => return Ok(None),
            Err((path, Halt::Stop(stop))) => (path, stop),
            Err((_, Halt::Journal(error))) => return Err(error),
        };
        let how = match stop.kind {
            StopKind::Failed | StopKind::Refused => "no longer holds",
            _ => "could not be repeated",
        };
        let reason = format!("after its pending work, the verification of this run {how}: {}", stop.reason);
        Ok(Some(unproved(&self.log, Some(path), &reason)))
    }

    async fn prove(&self, at: &WalkPosition, proof: &ProofSteps<'_>) -> Result<(), HaltedStep> {
        for &step in &proof.earlier {
            let (at, Some(hosts)) = (at.later_at(step), self.proved_on(step)) else { continue };
            let held = match &step.body {
                StepBody::Wait(wait) => self.guards().wait(&at, wait, step, &hosts).await,
                _ => self.guards().verify(&at, step, &hosts).await,
            };
            held.map_err(|halt| (step.path.clone(), halt))?;
        }
        for &step in &proof.last {
            let here = |kind, code, why: &str| (step.path.clone(), Halt::from(RunStop::new(kind, code, why)));
            if self.cancel.ends().await {
                return Err(here(StopKind::Cancelled, ReasonCode::Cancelled, "cancelled"));
            }
            let steps = step.and_inside().iter().map(|inner| inner.path.clone()).collect();
            let at = at.later_at(step).doing_again(RedoWork { steps, ..RedoWork::default() }).without(self.set_aside());
            // hosts that an enclosing group excluded stay excluded
            let hosts = step.hosts.as_ref().and_then(|hosts| at.scope.subjects(hosts).ok()).unwrap_or_default();
            let proved = self.proved_on(step).unwrap_or_default();
            let at = at.without(hosts.into_iter().filter(|host| !proved.contains(host)));
            if let Some((SkipReason::Unreachable, why)) = self.step_again(&at, step).await? {
                return Err(here(StopKind::Unreachable, ReasonCode::Unreachable, &why));
            }
        }
        Ok(())
    }

    /// Returns the hosts that the proof ignores: those with duties or tolerated failures.
    fn set_aside(&self) -> Vec<String> {
        self.log.with_state(|state| {
            let owed = state.own_duties().map(|duty| duty.host.clone());
            owed.chain(state.left().iter().map(|left| left.host.clone())).collect()
        })
    }

    /// Returns the hosts on which a step proved its result; `None` if it has `hosts` and none of them remains.
    fn proved_on(&self, step: &Step) -> Option<Vec<String>> {
        let mut hosts = self.log.with_state(|state| Some(state.step(&step.path, UnitPhase::Apply)?.hosts.clone()))?;
        let aside = self.set_aside();
        hosts.retain(|host| !aside.contains(host));
        (step.hosts.is_none() || !hosts.is_empty()).then_some(hosts)
    }
}

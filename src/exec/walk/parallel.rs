//! Runs the steps of a group with `parallel_steps` concurrently, each as a branch of the walk.
//!
//! No branch is ever dropped. After a failure each finishes its started work, runs its `always`, and starts no further step,
//! item, batch or attempt. The group fails when all have ended, so an undo never meets a running step.
//!
//! A resumed run walks every branch again. Started work is taken up even after a failure, since its outcome must be recorded. New
//! work waits until the branches that had failures have reached them again.

use std::collections::HashSet;

use crate::decide::memory::{ResumeMemory, last_units};
use crate::operator::PromptPolicy;
use crate::position::branch::ParallelFork;
use crate::position::{RedoWork, WalkPosition, is_within};
use crate::run::Run;
use crate::stop::{Halt, HaltedStep, RunStop, StopKind, on_failure, worse};
use refloat_base::reason::ReasonCode;
use refloat_base::task::join_all;
use refloat_event::{StepOpening, UnitPhase};
use refloat_runbook::{OnFailure, Step};

impl Run {
    pub(crate) async fn parallel(&self, at: &WalkPosition, group: &Step) -> Result<(), HaltedStep> {
        let members = group.members();
        // a person answers one question at a time
        let overlap = self.driver.overlaps() && self.asking != PromptPolicy::AtEachChange;
        let memory = self.memory.as_ref().filter(|memory| overlap && !memory.again.retry_failed);
        let behind = (0..members.len()).filter(|n| memory.is_some_and(|memory| memory.had_failure(at, &members[*n])));
        let fork = &ParallelFork::new(&group.path, behind.collect());
        let places: &Vec<WalkPosition> = &(0..members.len()).map(|n| at.in_branch(fork, n)).collect();
        let branches = (0..members.len()).map(|n| async move {
            let ended = self.steps(&places[n], &members[n..=n]).await;
            if let Err((path, _)) = &ended {
                fork.fail(path);
            }
            fork.caught_up(n);
            ended
        });
        let mut ended = Vec::new();
        if overlap {
            ended = join_all(branches).await;
        } else {
            for branch in branches {
                ended.push(branch.await);
            }
        }
        at.join(places);
        merge(ended)
    }

    /// Returns the place of the next step, without the hosts that left in other branches. Fails if the step must not start.
    pub(crate) async fn admit(&self, at: &WalkPosition, step: &Step) -> Result<WalkPosition, RunStop> {
        if let Some(memory) = self.memory.as_ref()
            && !at.branches.is_empty()
            && let Some(opening) = memory.taken_up(at, step)
        {
            return Ok(memory.place_again(at, step, opening));
        }
        self.may_start(at, step).await?;
        let left = at.left_beside();
        Ok(if left.is_empty() { at.same() } else { at.without(left) })
    }

    /// Checks that a step may start its next item, batch or wave on these hosts.
    pub(crate) async fn may_continue(&self, at: &WalkPosition, step: &Step, hosts: &[String]) -> Result<(), RunStop> {
        // a group stops before its next step
        if step.members().is_empty() && self.cancel.ends().await {
            return Err(RunStop::cancelled("cancelled before its remaining items or hosts"));
        }
        let begun = |memory: &ResumeMemory| {
            !last_units(&memory.state, at, step, hosts).is_empty()
                || step.members().iter().any(|member| memory.taken_up(at, member).is_some())
        };
        if at.branches.is_empty() || self.memory.as_ref().is_some_and(begun) {
            return Ok(());
        }
        self.may_start(at, step).await
    }

    /// Stops the other branches after a failure, before any `always` runs, unless an enclosing group may still tolerate it.
    pub(crate) fn stop_siblings(&self, at: &WalkPosition, step: &Step, (path, halt): &HaltedStep) {
        let Halt::Stop(stop) = halt else { return };
        // nothing tolerates a refusal or a no, or continues after it
        let is_final = stop.kind == StopKind::Unready || stop.reason.code == Some(ReasonCode::GateRefused);
        if stop.kind == StopKind::Sibling || !is_final && at.may_tolerate(&stop.hosts) {
            return;
        }
        for fork in at.branches.iter().map(|branch| &branch.fork) {
            let continues = |around: &Step| {
                let inside = around.path != fork.path && is_within(&around.path, &fork.path);
                inside && is_within(&step.path, &around.path) && on_failure(around) == Some(OnFailure::Continue)
            };
            if is_final || !self.plan.runbook.all_steps().into_iter().any(continues) {
                fork.fail(path);
            }
        }
    }
}

impl ResumeMemory {
    /// The opening of a step in this pass, unless the step is to start anew.
    fn taken_up(&self, at: &WalkPosition, step: &Step) -> Option<&StepOpening> {
        let opening = self.state.step(&step.path, UnitPhase::Apply)?.openings_in(&at.pass).last()?;
        let anew = self.again.goes_on()
            && step.members().is_empty()
            && opening.outcome.is_some()
            && !self.stands(at, step, &opening.hosts);
        (!anew).then_some(opening)
    }

    /// The place of a step that is taken up. It keeps its hosts, whichever branch is replayed first.
    fn place_again(&self, at: &WalkPosition, step: &Step, opening: &StepOpening) -> WalkPosition {
        let beside = |path: &str| at.branches.iter().any(|branch| is_within(path, &branch.fork.path));
        let before = self.state.left().iter().filter(|left| beside(&left.step));
        let before: Vec<String> = before.map(|left| left.host.clone()).collect();
        let mut redo = RedoWork::clone(&at.redo);
        // a group that ended well went on without the hosts that are now retried
        if self.again.retry_failed && !step.members().is_empty() && at.may_tolerate(&before) {
            redo.steps.insert(step.path.clone());
        }
        let left = if self.again.retry_failed { at.left_beside() } else { before };
        let own = step.hosts.as_ref().and_then(|hosts| at.scope.resolve(hosts).ok()).unwrap_or_default();
        at.doing_again(redo)
            .without(own.into_iter().filter(|host| left.contains(host) && !opening.hosts.contains(host)))
    }

    /// Whether a step or one of its members failed in this pass.
    fn had_failure(&self, at: &WalkPosition, step: &Step) -> bool {
        let inside =
            self.state.steps().filter(|known| known.phase == UnitPhase::Apply && is_within(&known.step, &step.path));
        let mut openings =
            inside.flat_map(|known| &known.openings).filter(|opening| opening.pass.starts_with(&at.pass));
        let failed = |opening: &StepOpening| {
            let mut ends = opening.units.iter().filter_map(|key| self.state.unit(key)?.end.as_ref());
            let unit_failed = ends.any(|end| !end.outcome.is_good());
            opening.outcome.as_ref().map_or(unit_failed, |outcome| !outcome.is_good())
        };
        openings.any(failed)
            || self.state.left().iter().any(|left| is_within(&left.step, &step.path) && left.pass.starts_with(&at.pass))
    }
}

/// Merges the results of branches. The group fails at the first failed step in written order, with all reasons.
fn merge(branches: Vec<Result<(), HaltedStep>>) -> Result<(), HaltedStep> {
    let mut stops = Vec::new();
    for (path, halt) in branches.into_iter().filter_map(Result::err) {
        match halt {
            Halt::Stop(stop) => stops.push((path, stop)),
            Halt::Journal(_) => return Err((path, halt)),
        }
    }
    stops.sort_by_key(|(_, stop)| match stop.kind {
        StopKind::Unready => 0,
        StopKind::Refused | StopKind::Failed | StopKind::Unreachable | StopKind::Unknown => 1,
        StopKind::Stalled => 2,
        StopKind::Cancelled => 3,
        StopKind::Sibling => 4,
    });
    let mut stops = stops.into_iter();
    let Some((path, mut all)) = stops.next() else { return Ok(()) };
    let unready = all.kind == StopKind::Unready;
    for (other, stop) in stops.filter(|(_, stop)| !unready && stop.kind != StopKind::Sibling) {
        let reason = format!("{}; `{other}`: {}", all.reason, stop.reason);
        let of_all_hosts = all.hosts.is_empty() || stop.hosts.is_empty();
        all = worse(all, stop).saying(reason);
        let mut seen = HashSet::new();
        all.hosts.retain(|host| !of_all_hosts && seen.insert(host.clone()));
    }
    Err((path, all.into()))
}

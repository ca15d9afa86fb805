//! Decides which finished steps of a group a resumed run must do again: after the group's `always`, or [its undo](super::retry).
//!
//! Both follow from the order of the units in the journal, so they also hold if the retry itself is interrupted.

use indexmap::IndexSet;

use crate::position::{RedoWork, WalkPosition, is_in_always, is_within};
use crate::stop::{RunStop, StopKind, on_failure};
use refloat_action::RerunEffect;
use refloat_base::reason::ReasonCode;
use refloat_event::{RunState, UnitPhase, UnitState};
use refloat_runbook::{Step, StepBody};

use super::changes::has_to_retry;
use super::memory::ResumeMemory;
use super::skip::SkippedSteps;

/// A unit that was to change a host, with its step.
pub(super) type Work<'a> = (&'a Step, &'a UnitState);

/// When the steps of a group may run again.
pub(crate) enum Reentry {
    Now,
    /// This `always` step was cut off, and may be releasing what they need. This process only finishes it.
    AfterAlways(String),
}

pub(super) fn effect(step: &Step) -> RerunEffect {
    if let StepBody::Action(action) = &step.body { action.effect() } else { RerunEffect::Reads }
}

fn ended_well(unit: &UnitState) -> bool {
    unit.end.as_ref().is_some_and(|end| end.outcome.is_good())
}

/// The last attempts in some steps for one item and batch, oldest first.
pub(super) fn work_in<'a>(state: &'a RunState, at: &WalkPosition, within: &'a [Step]) -> Vec<Work<'a>> {
    let mut steps = std::collections::HashMap::new();
    for step in within.iter().flat_map(Step::and_inside).filter(|step| effect(step) != RerunEffect::Reads) {
        let openings = state.step(&step.path, UnitPhase::Apply).into_iter().flat_map(|known| &known.openings);
        let here = openings.filter(|opening| opening.pass.starts_with(&at.pass));
        steps.extend(here.flat_map(|opening| &opening.units).map(|key| (key, step)));
    }
    let is_last =
        |unit: &UnitState| state.last_attempt(&unit.start.unit).is_some_and(|last| last.start.key == unit.start.key);
    let all = state.units().filter_map(|unit| Some((*steps.get(&unit.start.key)?, unit)));
    all.filter(|(_, unit)| is_last(unit)).collect()
}

impl RedoWork {
    pub(super) fn add_units<'a>(&mut self, work: impl Iterator<Item = &'a Work<'a>>) {
        self.units.extend(work.map(|(_, unit)| (unit.start.unit.done(), unit.start.unit.attempt)));
    }

    pub(super) fn add_steps<'a>(&mut self, steps: impl Iterator<Item = &'a Step>) {
        self.steps.extend(steps.map(|step| step.path.clone()));
    }
}

impl ResumeMemory {
    /// Returns the place from which the steps of a group run, or refuses to enter it again.
    pub(crate) fn reenter(
        &self,
        at: &WalkPosition,
        group: &Step,
        skips: &SkippedSteps,
    ) -> Result<(WalkPosition, Reentry), RunStop> {
        let at = &self.retrying(at, on_failure(group), group.members(), group.hosts.is_some());
        let work = work_in(&self.state, at, std::slice::from_ref(group));
        let mut redo = RedoWork::clone(&at.redo);
        let reentry = self.after_always(skips, at, group, &work, &mut redo)?;
        Ok((at.doing_again(redo), reentry))
    }

    /// `always` may have released what any step before it took, such as a lock. So all of those run again, or no step does.
    fn after_always(
        &self,
        skips: &SkippedSteps,
        at: &WalkPosition,
        group: &Step,
        work: &[Work<'_>],
        redo: &mut RedoWork,
    ) -> Result<Reentry, RunStop> {
        let Self { state, again } = self;
        let is_always = |step: &Step| is_in_always(group, step);
        let Some(release) = work.iter().rposition(|(step, unit)| is_always(step) && unit.may_have_had_an_effect())
        else {
            return Ok(Reentry::Now);
        };
        let is_skipped = |step: &Step| skips.reason(step).is_some();
        let is_due =
            |step: &Step| !is_skipped(step) && (!self.is_finished(at, step) || self.has_host_to_catch_up(at, step));
        if !group.members().iter().any(is_due) {
            return Ok(Reentry::Now);
        }
        // an inner `always` is repeated by its own group, and the last step takes nothing for another
        let cleanups: Vec<&Step> = group.and_inside().into_iter().flat_map(|inner| &inner.flow.always).collect();
        let may_take = |step: &Step| {
            !cleanups.iter().any(|last| is_within(&step.path, &last.path))
                && group.members().last().is_some_and(|last| last.path != step.path)
        };
        let stands = |(step, unit): &&Work<'_>| {
            ended_well(unit) && !state.is_undone(&unit.start.unit) && may_take(step) && !is_skipped(step)
        };
        let before = || work[..release].iter().filter(stands);
        let (last, _) = work[release];
        // a plain resume expects to meet its failure again, and so repeats nothing
        if !again.goes_on() && has_to_retry(state) {
            if before().next().is_some() {
                redo.released_by = Some(last.path.clone());
            }
            return Ok(Reentry::Now);
        }
        let once: IndexSet<&str> = before()
            .filter(|(step, _)| effect(step) == RerunEffect::Once)
            .map(|(step, _)| step.path.as_str())
            .collect();
        let run = &state.header().run;
        let refuse = |why: String| RunStop::new(StopKind::Unready, ReasonCode::ActionBlocked, why);
        if let Some((cut_off, _)) = work.iter().find(|(step, unit)| is_always(step) && unit.end.is_none()) {
            return Ok(Reentry::AfterAlways(cut_off.path.clone()));
        }
        if !once.is_empty() {
            let once = Vec::from_iter(once);
            let why = format!(
                "`{}` has run, and may have reversed `{}`, which cannot run twice",
                last.path,
                once.join("`, `")
            );
            let mut stop = refuse(why).next(format!(
                "in place of `refloat resume {run}`, start a new run, with --limit if some hosts are done"
            ));
            let is_over = |step: &Step| {
                group.members().iter().any(|member| is_within(&step.path, &member.path) && !is_due(member))
            };
            // a skip holds for all hosts, batches and items
            if at.pass.is_empty() && before().all(|(step, _)| is_over(step)) {
                let resume = format!("refloat resume {run} --retry-failed --skip {}", once.join(" --skip "));
                stop = stop.next(format!("or, if that work still stands or you have repeated it: {resume}"));
            }
            return Err(stop);
        }
        redo.add_units(before());
        // a wait shows that a lock or drain has taken effect
        let repeats = |step: &Step| effect(step) != RerunEffect::Reads || matches!(step.body, StepBody::Wait(_));
        let inside = group.members().iter().flat_map(Step::and_inside);
        redo.add_steps(inside.filter(|step| step.and_inside().into_iter().any(repeats)));
        Ok(Reentry::Now)
    }
}

//! Decides which finished steps a retry judges anew after an undo.
//!
//! An undo also takes away what a step has found in place, such as a running service. So each step that describes a state is
//! judged anew. A command whose effect stands is not repeated.

use std::collections::HashMap;

use crate::position::{RedoWork, WalkPosition, is_within};
use refloat_action::RerunEffect;
use refloat_event::{Outcome, RunState, SkipReason, StepOpening, StepOutcome, Unit, UnitPhase};
use refloat_runbook::{OnFailure, Step, StepBody};

use super::changes::has_to_retry;
use super::memory::ResumeMemory;
use super::reentry::{Work, effect, work_in};

/// Whether an action makes its host match a description, and so finds out by itself if it has anything to do.
fn describes_state(step: &Step) -> bool {
    effect(step) == RerunEffect::Idempotent && !["run", "http"].contains(&step.body.key())
}

/// The steps that an `on_failure` has undone, in one pass.
struct Undone<'a> {
    state: &'a RunState,
    pass: &'a [u32],
    work: &'a [Work<'a>],
    /// The place of the last undo among all units, by host.
    at: HashMap<&'a str, usize>,
    /// Whether only the hosts with an undo are concerned.
    by_host: bool,
}

impl ResumeMemory {
    /// Returns the place from which these steps run, given the `on_failure` around them. `by_host`: it undoes only failed hosts.
    pub(crate) fn retrying(
        &self,
        at: &WalkPosition,
        on_failure: Option<OnFailure>,
        steps: &[Step],
        by_host: bool,
    ) -> WalkPosition {
        let undoes = matches!(on_failure, Some(OnFailure::Undo | OnFailure::Ask));
        if !undoes {
            return at.same();
        }
        let Self { state, again } = self;
        if !again.goes_on() && has_to_retry(state) {
            return at.same();
        }
        let work = work_in(state, at, steps);
        let mut redo = RedoWork::clone(&at.redo);
        let mut undone = Undone::of(state, &at.pass, &work, by_host);
        if again.retry_failed && on_failure == Some(OnFailure::Undo) {
            undone.add_idle_undo();
        }
        if !undone.at.is_empty() {
            undone.add_states(steps, &mut false, &mut redo);
        }
        if again.goes_on() && !undone.at.is_empty() {
            undone.add_last_steps(steps, &mut redo);
        }
        at.doing_again(redo)
    }
}

impl<'a> Undone<'a> {
    fn of(state: &'a RunState, pass: &'a [u32], work: &'a [Work<'a>], by_host: bool) -> Self {
        let mut at: HashMap<&str, usize> = HashMap::new();
        for last in work.iter().map(|(_, unit)| &unit.start.unit) {
            let undos = (1..=last.attempt).filter_map(|attempt| state.last_undo(&Unit { attempt, ..last.clone() }));
            for place in undos.filter_map(|key| state.place_of(&key)) {
                at.entry(last.host()).and_modify(|known| *known = place.max(*known)).or_insert(place);
            }
        }
        Self { state, pass, work, at, by_host }
    }

    /// Counts the failure of a step as an undo if that had nothing to take back.
    fn add_idle_undo(&mut self) {
        let holds_up = |(step, unit): &Work<'_>| {
            let has_changed = unit.may_have_had_an_effect() && !self.state.is_undone(&unit.start.unit);
            has_changed && (step.can_be_undone() || step.has_no_return())
        };
        if !self.state.no_return().is_empty() || self.work.iter().any(holds_up) {
            return;
        }
        for (_, unit) in
            self.work.iter().filter(|(_, unit)| unit.end.as_ref().is_some_and(|end| end.outcome.failure().is_some()))
        {
            self.at.extend(self.state.place_of(&unit.start.key).map(|place| (unit.start.unit.host(), place)));
        }
    }

    /// Whether a command that has succeeded stands after a step. It may have changed what that step has read.
    fn precedes_command(&self, step: &Step) -> bool {
        let read_at = self.old_openings(step).iter().map(|opening| opening.units_before).min();
        self.work.iter().any(|(of, unit)| {
            let has_succeeded = unit.end.as_ref().is_some_and(|end| end.outcome == Outcome::Changed);
            let stands = has_succeeded && !describes_state(of) && !self.state.is_undone(&unit.start.unit);
            stands && self.state.place_of(&unit.start.key) >= read_at
        })
    }

    /// Whether a host was undone after the run had started so many units.
    fn is_after(&self, host: Option<&str>, units: usize) -> bool {
        let last = if self.by_host { host } else { None };
        let last = last.map_or_else(|| self.at.values().max(), |host| self.at.get(host));
        last.is_some_and(|last| units <= *last)
    }

    /// The openings of a step from before the undo. One that a person or an unreachable host has skipped stays so.
    fn old_openings(&self, step: &Step) -> Vec<&'a StepOpening> {
        let all = self.state.step(&step.path, UnitPhase::Apply).into_iter().flat_map(|known| &known.openings);
        let is_open_to_change = |opening: &&StepOpening| match &opening.outcome {
            Some(StepOutcome::Skipped { code, .. }) => *code == SkipReason::WhenFalse,
            _ => true,
        };
        let old =
            all.filter(|opening| opening.pass.starts_with(self.pass) && self.is_after(None, opening.units_before));
        old.filter(is_open_to_change).collect()
    }

    fn units_of(&self, step: &Step) -> impl Iterator<Item = &'a Work<'a>> {
        self.work.iter().filter(move |(of, _)| of.path == step.path)
    }

    /// Adds the steps that describe a state or had nothing to do, and the waits, guards and readings among them. Returns whether there are any.
    /// `follows`: the last action so far runs again.
    fn add_states(&self, steps: &[Step], follows: &mut bool, redo: &mut RedoWork) -> bool {
        let mut any = false;
        for step in steps.iter().filter(|step| step.hook().is_none() && !step.is_late()) {
            let old = self.old_openings(step);
            let is_due = match &step.body {
                StepBody::Action(_) if step.changes_hosts() => {
                    let is_due = self.add_units(step, &old, redo);
                    *follows = is_due || self.units_of(step).any(|(_, unit)| self.state.is_undone(&unit.start.unit));
                    is_due
                }
                StepBody::Wait(_) => *follows && !old.is_empty(),
                StepBody::Judge(..) => *follows && !old.is_empty() && !self.precedes_command(step),
                StepBody::Gather(_) => !old.is_empty() && !self.precedes_command(step),
                StepBody::Group(_) | StepBody::Use(_) => {
                    let is_new = |member: &Step| self.state.step(&member.path, UnitPhase::Apply).is_none();
                    let had_nothing_to_do = !old.is_empty() && step.members().iter().all(is_new);
                    self.add_states(step.members(), follows, redo) || had_nothing_to_do
                }
                _ => false,
            };
            redo.add_steps(is_due.then_some(step).into_iter());
            any |= is_due;
        }
        any
    }

    /// Adds the units of an action that are judged anew. Returns whether it has any, or had nothing to do on a host.
    fn add_units(&self, step: &Step, old: &[&StepOpening], redo: &mut RedoWork) -> bool {
        let is_old = |(_, unit): &&Work<'_>| {
            let place = self.state.place_of(&unit.start.key);
            describes_state(step) && place.is_some_and(|place| self.is_after(Some(unit.start.unit.host()), place))
        };
        let units: Vec<_> = self.units_of(step).filter(is_old).collect();
        redo.add_units(units.iter().copied());
        let was_idle = |opening: &&StepOpening| {
            let items = opening.list.as_ref().and_then(|list| list.as_value().as_array()).map_or(1, Vec::len);
            let has_all =
                |host: &String| self.units_of(step).filter(|(_, unit)| unit.start.unit.host() == host).count() >= items;
            opening.hosts.iter().any(|host| self.is_after(Some(host), opening.units_before) && !has_all(host))
        };
        !units.is_empty() || old.iter().any(was_idle)
    }

    /// Adds all steps after the last one whose change, answer or choice still stands.
    fn add_last_steps(&self, steps: &[Step], redo: &mut RedoWork) {
        let stands = |step: &Step| match step.body {
            StepBody::Gate(_) | StepBody::Pick(_) => {
                !step.sensitive && self.state.step(&step.path, UnitPhase::Apply).is_some()
            }
            _ => self
                .units_of(step)
                .any(|(_, unit)| unit.may_have_had_an_effect() && !self.state.is_undone(&unit.start.unit)),
        };
        let own = steps.iter().filter(|step| step.hook().is_none());
        for member in own.rev().take_while(|member| !member.and_inside().into_iter().any(stands)) {
            redo.add_steps(member.and_inside().into_iter());
            let is_harmless =
                |(step, _): &&Work<'_>| is_within(&step.path, &member.path) && effect(step) == RerunEffect::Idempotent;
            redo.add_units(self.work.iter().filter(is_harmless));
        }
    }
}

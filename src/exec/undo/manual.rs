//! Writes instructions for undoing a run by hand.

use crate::position::WalkPosition;
use crate::stop::{RunStop, StopKind};
use refloat_action::fleet::Placement;
use refloat_base::ids::UnitKey;
use refloat_base::reason::ReasonCode;
use refloat_event::{RunState, UnitPhase, UnitState};
use refloat_runbook::{Step, StepBody, UndoEntry, UndoStrategy};

use super::no_return::Past;
use super::order::{UndoBatch, unwind};
use super::{Undoer, numbered};

impl Undoer<'_> {
    /// The instructions for undoing all batches by hand, in order.
    pub(crate) fn manual_steps(&self, at: &WalkPosition, state: &RunState, backs: &[UndoBatch<'_>]) -> Vec<String> {
        let mut all = Vec::new();
        for back in backs {
            let at = &back.place(at, self.loops);
            all.extend(back.placements.keys().filter_map(|placement| self.manual_step(at, state, back, placement)));
        }
        all
    }

    /// Adds to `stop` that nothing is undone, and how to undo by hand.
    pub(crate) fn refuse_past_return(
        &self,
        at: &WalkPosition,
        state: &RunState,
        steps: &[&Step],
        past: &Past,
        stop: &mut RunStop,
    ) {
        let gone = past.hosts().join(", ");
        // replace the refusal of an inner group with that of the enclosing steps
        match stop.not_undone.take().filter(|lines| lines.end <= stop.next.len()) {
            Some(lines) => drop(stop.next.drain(lines)),
            None => stop.reason.text = format!("{}; {}", stop.reason, past.words()),
        }
        let first = stop.next.len();
        stop.next.push(format!(
            "nothing was undone: undoing it on the hosts other than {gone} alone would leave the cluster inconsistent"
        ));
        stop.next.extend(self.way_back(at, state, &unwind(state, steps, None), ("to ", &gone)));
        stop.not_undone = Some(first..stop.next.len());
    }

    /// The stop for a host that passed the point of no return while this step was undone.
    pub(crate) fn stop_past_return(&self, undone: &UndoBatch<'_>, past: &Past, stop: RunStop) -> RunStop {
        let step = &undone.step.path;
        let reason = format!("{}; while undoing `{step}`: {}", stop.reason, past.words());
        RunStop { kind: StopKind::Unknown, ..stop.saying(reason) }
            .next(format!("`{step}` was undone; earlier steps were not, and the hosts need them now"))
            .next(format!("fix the cause, then: refloat resume {} --retry-failed", self.log.run()))
    }

    /// The refusal of `refloat undo` past the point of no return.
    pub(crate) fn refuse_request(
        &self,
        at: &WalkPosition,
        state: &RunState,
        backs: &[UndoBatch<'_>],
        past: &Past,
    ) -> RunStop {
        let gone = past.hosts().join(", ");
        let why = format!("{}; undoing only the other hosts would leave the cluster inconsistent", past.words());
        let mut stop = RunStop::new(StopKind::Refused, ReasonCode::NoReturn, why)
            .next(format!("EITHER continue from here: refloat report {} lists what was done", self.log.run()));
        stop.next.extend(self.way_back(at, state, backs, ("OR ", &gone)));
        stop
    }

    /// The runbook's own advice past the point of no return, or else the undo by hand. `lead` begins the first line.
    fn way_back(
        &self,
        at: &WalkPosition,
        state: &RunState,
        backs: &[UndoBatch<'_>],
        (lead, gone): (&str, &str),
    ) -> Vec<String> {
        if let Some(advice) = &at.scope.plan().runbook.instead_of_undo {
            return vec![format!("{lead}{}", advice.trim())];
        }
        [vec![format!("{lead}undo by hand, in this order:")], self.manual_steps(at, state, backs), vec![behind(gone)]]
            .concat()
    }

    /// The instruction for undoing a step on one host by hand.
    pub(crate) fn manual_step(
        &self,
        at: &WalkPosition,
        state: &RunState,
        back: &UndoBatch<'_>,
        placement: &Placement,
    ) -> Option<String> {
        let step = back.step;
        let UndoStrategy::List(entries) = &step.undo else { return None };
        let units = state.step(&step.path, UnitPhase::Apply)?.units.iter().filter_map(|key| state.unit(key));
        let here =
            |unit: &&UnitState| unit.start.unit.host() == placement.subject && unit.start.unit.item == at.scope.index();
        let applied: Vec<&UnitState> = units.filter(here).collect();
        let keys: Vec<UnitKey> = applied.iter().map(|unit| unit.start.key).collect();
        // skip undone entries: their backup is gone, so the instruction would remove a restored file
        let open = numbered(entries).filter(|(number, _)| !self.is_undone(at, back, placement, *number, &keys));
        let lines = open.filter_map(|(_, entry)| match entry {
            UndoEntry::Auto => self.manual_action(at, applied.last()?, back, placement),
            UndoEntry::Step(entry) => match &entry.body {
                StepBody::Action(action) => {
                    Some(at.prepare(&**action, entry, std::slice::from_ref(placement)).ok()?.pop()?.summary())
                }
                _ => None,
            },
        });
        let lines: Vec<String> = lines.collect();
        (!lines.is_empty()).then(|| format!("  on {}: {}  ({})", placement.executor, lines.join("; then "), step.path))
    }

    /// The instruction that replaces the action's own undo.
    fn manual_action(
        &self,
        at: &WalkPosition,
        unit: &UnitState,
        back: &UndoBatch<'_>,
        placement: &Placement,
    ) -> Option<String> {
        let step = back.step;
        let StepBody::Action(action) = &step.body else { return None };
        let none = serde_json::Value::Null;
        let outputs = unit.end.as_ref().map_or(&none, |end| end.outputs.as_value());
        let login = at.login(step, placement).ok()?.user.unwrap_or_default();
        let kept = format!("~{login}/.refloat/{}/{}.kept", self.log.run(), unit.start.key);
        let ready = back.for_undo(at.prepare(&**action, step, std::slice::from_ref(placement)).ok()?.pop()?);
        let by_hand = ready.undo_by_hand(outputs, &kept);
        let by_hand = by_hand.filter(|text| !self.bare.lock().contains(&placement.subject) || !text.contains(&kept));
        Some(by_hand.unwrap_or_else(|| format!("revert this: {}", ready.summary())))
    }
}

/// Warns about the writes that an undo does not revert.
fn behind(gone: &str) -> String {
    format!("{gone}: writes accepted since then can only be reverted from this run's backup")
}

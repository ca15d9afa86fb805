//! Finds the work that `on_failure` has undone, and that a plain resume has passed without doing it again.
//!
//! Such a resume expects to meet the failure again. But a guard may hold by now, and a gate may get a yes.

use crate::position::is_within;
use crate::position::loops::loop_count;
use crate::stop::on_failure;
use refloat_event::{RunState, StepOutcome, UnitPhase, UnitState};
use refloat_runbook::{OnFailure, Runbook, Step};

/// The first step before `before`, or in the whole runbook, whose change an undo has begun to take back.
pub(crate) fn first_rolled_back<'a>(book: &'a Runbook, state: &RunState, before: Option<&Step>) -> Option<&'a Step> {
    let is_rolled_back = |step: &Step, unit: &UnitState| {
        let of = &unit.start.unit;
        (state.is_undone(of) || state.is_half_undone(of))
            && state.last_attempt(of).is_some_and(|last| last.start.key == unit.start.key)
            && !is_undone_for_leaving(book, state, step, unit)
    };
    let is_skipped = |step: &Step| {
        let last = state.step(&step.path, UnitPhase::Apply).and_then(|known| known.openings.last());
        last.is_some_and(|opening| matches!(opening.outcome, Some(StepOutcome::Skipped { .. })))
    };
    let mut earlier = book.all_steps().into_iter().take_while(|step| before.is_none_or(|it| it.path != step.path));
    earlier.find(|step| {
        let keys = state.step(&step.path, UnitPhase::Apply).into_iter().flat_map(|known| &known.units);
        step.hook().is_none()
            && keys.filter_map(|key| state.unit(key)).any(|unit| is_rolled_back(step, unit))
            && !is_skipped(step)
            && !book.around(step).into_iter().any(is_skipped)
    })
}

/// Whether the host has left a group around the step that undoes its failed hosts. The run goes on without it.
fn is_undone_for_leaving(book: &Runbook, state: &RunState, step: &Step, unit: &UnitState) -> bool {
    let mut depth = 0;
    book.around(step).into_iter().any(|group| {
        depth += loop_count(group);
        let pass = &unit.pass[..depth.min(unit.pass.len())];
        let mut left = state.left().iter().filter(|left| left.host == unit.start.unit.host());
        matches!(on_failure(group), Some(OnFailure::Undo | OnFailure::Ask))
            && left.any(|left| is_within(&left.step, &group.path) && left.pass.starts_with(pass))
    })
}

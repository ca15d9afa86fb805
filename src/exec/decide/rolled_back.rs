//! Finds the work that `on_failure` has undone, and that a plain resume has passed without doing it again.
//!
//! Such a resume expects to meet the failure again. But a guard may hold by now, and a gate may get a yes.

use refloat_event::{RunState, StepOutcome, UnitPhase, UnitState};
use refloat_runbook::{Runbook, Step};

/// The first step before `before`, or in the whole runbook, whose change an undo has begun to take back.
pub(crate) fn first_rolled_back<'a>(book: &'a Runbook, state: &RunState, before: Option<&Step>) -> Option<&'a Step> {
    let is_rolled_back = |unit: &UnitState| {
        let of = &unit.start.unit;
        (state.is_undone(of) || state.is_half_undone(of))
            && state.last_attempt(of).is_some_and(|last| last.start.key == unit.start.key)
            // the run goes on without a host whose failure it has tolerated
            && !state.left().iter().any(|left| left.host == of.host())
    };
    let is_skipped = |step: &Step| {
        let last = state.step(&step.path, UnitPhase::Apply).and_then(|known| known.openings.last());
        last.is_some_and(|opening| matches!(opening.outcome, Some(StepOutcome::Skipped { .. })))
    };
    let mut earlier = book.all_steps().into_iter().take_while(|step| before.is_none_or(|it| it.path != step.path));
    earlier.find(|step| {
        let keys = state.step(&step.path, UnitPhase::Apply).into_iter().flat_map(|known| &known.units);
        step.hook().is_none()
            && keys.filter_map(|key| state.unit(key)).any(is_rolled_back)
            && !is_skipped(step)
            && !book.around(step).into_iter().any(is_skipped)
    })
}

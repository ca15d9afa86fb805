//! Decides whether an `always` step runs again: a resume has done more work in its group since it ran.

use std::sync::Arc;

use crate::position::{RedoWork, WalkPosition, is_within};
use refloat_event::{RunState, UnitPhase, UnitState};
use refloat_runbook::Step;

/// The work of this place, with all that is due again in `last`, an `always` step of the group.
pub(crate) fn due_again(state: &RunState, at: &WalkPosition, group: &Step, last: &Step) -> RedoWork {
    let is_here = |unit: &UnitState| {
        unit.start.unit.phase == UnitPhase::Apply
            && (unit.pass.starts_with(&at.pass) || has_moved_here(at, unit))
            && !is_second_copy(state, group, unit)
    };
    let units_in = |steps: &[Step]| -> Vec<(usize, &UnitState)> {
        let is_inside = |unit: &UnitState| steps.iter().any(|step| is_within(&unit.start.unit.step, &step.path));
        state.units().enumerate().filter(|(_, unit)| is_here(unit) && is_inside(unit)).collect()
    };
    let newest = |steps: &[Step]| units_in(steps).last().map(|(place, _)| *place);
    let work = newest(group.members());
    let earlier = group.flow.always.iter().take_while(|other| other.path != last.path).count();
    // its `when` may read what an earlier `always` step has done
    let news = work.max(newest(&group.flow.always[..earlier]));

    let mut redo = RedoWork::clone(&at.redo);
    let own = units_in(std::slice::from_ref(last));
    let old = own.iter().filter(|(place, _)| Some(*place) < work);
    redo.units.extend(old.map(|(_, unit)| (unit.start.unit.done(), unit.start.unit.attempt)));
    let openings = state.step(&last.path, UnitPhase::Apply).into_iter().flat_map(|known| known.openings_in(&at.pass));
    let is_old = openings.map(|opening| opening.units_before).max().is_some_and(|opened| Some(opened) <= news);
    // a retry may change what its `when` reads with no new unit, as when only a `verify` had failed
    if is_old || !last.when.is_empty() || own.last().is_some_and(|(place, _)| Some(*place) < work) {
        redo.steps.extend(last.and_inside().into_iter().map(|step| step.path.clone()));
    }
    redo
}

/// A backup that is made again after a gap does not enter its group.
fn is_second_copy(state: &RunState, group: &Step, unit: &UnitState) -> bool {
    let of = &unit.start.unit;
    let before = of.previous_attempt().and_then(|before| state.unit(&before.key()));
    before
        .is_some_and(|before| before.pass == unit.pass && before.end.as_ref().is_some_and(|end| end.outcome.is_good()))
        && group.and_inside().into_iter().any(|step| step.path == of.step && !step.backed_up.is_empty())
}

/// A retry may bring a host back into a group, and so move the others to later batches.
fn has_moved_here(at: &WalkPosition, unit: &UnitState) -> bool {
    let of = &unit.start.unit;
    let is_in_batch = |batch: &Arc<[String]>| batch.iter().any(|host| host == of.host());
    !at.batches.is_empty()
        && at.batches.iter().all(is_in_batch)
        && at.scope.index().is_none_or(|index| of.item == Some(index))
}

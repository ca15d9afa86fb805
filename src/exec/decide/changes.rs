//! What a run has changed so far.

use refloat_action::RerunEffect;
use refloat_event::{Outcome, RunState, StepStage, UnitPhase, UnitState};
use refloat_plan::Plan;
use refloat_runbook::{Step, StepBody};

/// The units of the recovery that have changed a host, or may have.
pub(crate) fn changes<'a>(plan: &Plan, state: &'a RunState) -> impl Iterator<Item = &'a UnitState> {
    let acts = |step: &&Step| matches!(&step.body, StepBody::Action(action) if action.effect() != RerunEffect::Reads);
    let acting = plan.runbook.all_steps().into_iter().filter(acts);
    let known: Vec<_> = acting.filter_map(|step| state.step(&step.path, UnitPhase::Apply)).collect();
    let units = known.into_iter().flat_map(|known| &known.units).filter_map(|key| state.unit(key));
    units.filter(|unit| unit.is_change())
}

/// Whether a plain `resume` would stop again, at a unit that failed, was cancelled or was undone.
pub(crate) fn has_to_retry(state: &RunState) -> bool {
    let stands_failed = |unit: &UnitState| {
        let of = &unit.start.unit;
        let outcome = state.last_attempt(of).and_then(|last| Some(&last.end.as_ref()?.outcome));
        let passed = |stage: &StepStage| matches!(stage, StepStage::Closed { outcome, .. } if outcome.is_good());
        matches!(outcome, Some(Outcome::Failed { .. } | Outcome::TimedOut { .. } | Outcome::Cancelled { .. }))
            && state.step(&of.step, of.phase).is_some_and(|step| !step.gathers() && !passed(&step.stage))
    };
    state.units().any(|unit| stands_failed(unit) || state.is_undone(&unit.start.unit))
}

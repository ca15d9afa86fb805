//! Finds the looks that a resumed run repeats, so that nobody answers a question by what an earlier process saw.

use refloat_event::{RunState, SkipReason, StepStage, StepState, UnitPhase};

/// Whether a step is a look after which the run has done nothing and got no answer, or follows such a look.
pub(crate) fn follows_last_looks(state: &RunState, path: &str) -> bool {
    let backwards = state.steps().rev().take_while(|step| step.phase == UnitPhase::Apply && is_repeatable(step));
    backwards.skip_while(|step| step.step != path).any(|step| step.action == "look")
}

/// Whether the run has built nothing on a step: it only read or said something, did not apply, or is an open question.
fn is_repeatable(step: &StepState) -> bool {
    let has_passed = matches!(&step.stage, StepStage::Closed { outcome, .. } if outcome.is_good());
    let is_in_loop = step.openings.iter().any(|opening| !opening.pass.is_empty());
    !is_in_loop
        && match (step.action.as_str(), step.stage.skipped()) {
            (_, Some((reason, _))) => matches!(reason, SkipReason::WhenFalse | SkipReason::Unreachable),
            ("look" | "note" | "require" | "symptom", None) => true,
            ("ask" | "confirm" | "steps" | "use", None) => !has_passed,
            _ => false,
        }
}

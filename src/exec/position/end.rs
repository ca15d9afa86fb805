//! Ends a run early, at an `end` step. The later steps are recorded as skipped, so their outputs are null.
//!
//! A [`WalkPosition`] knows the `end` that cuts it off. `always` steps, duties and hooks get a place of their own, and so does a used
//! runbook, which passes only a hand-over on to its caller.

use std::sync::{Arc, OnceLock};

use refloat_action::RunEnding;
use refloat_event::StepOpening;
use refloat_runbook::Step;

/// The path of the `end` step that the walk has reached, and how it ends.
#[derive(Clone, Debug, Default)]
pub(crate) struct ReachedEnd(Arc<OnceLock<(String, RunEnding)>>);

impl ReachedEnd {
    /// The path of the step, once it is reached.
    pub(crate) fn step(&self) -> Option<&str> {
        self.0.get().map(|(step, _)| step.as_str())
    }

    pub(crate) fn is_reached(&self) -> bool {
        self.0.get().is_some()
    }

    pub(crate) fn is_hand_over(&self) -> bool {
        self.0.get().is_some_and(|(_, ending)| *ending == RunEnding::HandedOver)
    }

    pub(crate) fn reach(&self, step: &str, ending: RunEnding) {
        self.0.get_or_init(|| (step.to_owned(), ending));
    }

    /// Takes over the end of a used runbook, if that is a hand-over.
    pub(crate) fn inherit(&self, inner: &Self) {
        if let Some(step) = inner.step()
            && inner.is_hand_over()
        {
            self.reach(step, RunEnding::HandedOver);
        }
    }

    /// Restores an end from an earlier process.
    pub(crate) fn replay(&self, step: &Step, opening: &StepOpening) {
        let has_ended = opening.outcome == Some(refloat_event::StepOutcome::Ok);
        if let Some(ending) = step.ending()
            && has_ended
        {
            self.reach(&step.path, ending);
        }
    }
}

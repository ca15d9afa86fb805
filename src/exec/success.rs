//! The ways in which a step ends well. [`crate::stop`] has the others.

use crate::decide::skip::SkipCause;

/// The outcome of a successful step.
#[derive(Clone, Debug)]
pub(crate) enum StepSuccess {
    Ok,
    Changed,
    Skipped(SkipCause),
}

impl StepSuccess {
    /// Merges with the outcome of the step's previous part: changed if either is, skipped if both are.
    pub(crate) fn after(self, before: Option<Self>) -> Self {
        match (before, self) {
            (None, now) => now,
            (Some(Self::Skipped(why)), Self::Skipped(_)) => Self::Skipped(why),
            (Some(Self::Changed), _) | (_, Self::Changed) => Self::Changed,
            _ => Self::Ok,
        }
    }
}

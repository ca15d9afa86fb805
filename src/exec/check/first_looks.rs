//! Ends a dry run where a person is needed, so that it only judges the symptom and runs the first looks. An alert starts it.

use std::sync::atomic::Ordering;

use refloat_action::RunEnding;
use refloat_event::Forecast;
use refloat_runbook::{JudgeKind, Step, StepBody};

use super::Check;

/// Whether the looks go on after a step that has no answer.
pub(super) fn only_informs(step: &Step) -> bool {
    step.body.is_look() || matches!(step.body, StepBody::Judge(JudgeKind::Symptom, _))
}

impl Check<'_> {
    /// Cuts off all later steps, also those of `always` and of the runbooks around this one.
    pub(super) fn stop_looking(&self, step: &Step) {
        self.dry.has_stopped.store(true, Ordering::Relaxed);
        self.at.end.reach(&step.path, RunEnding::HandedOver);
    }

    /// Ends the walk where a run would end: at an `end` that holds, or at an obstacle.
    pub(super) fn stop_like_a_run(&self, step: &Step) {
        let is_blocked = self.run.log.with_state(|state| {
            let mut own = state.forecasts().iter().rev().take_while(|one| one.unit.step == step.path);
            own.any(|one| match one.forecast {
                Forecast::Blocked { .. } => true,
                // later steps may rely on the guard
                Forecast::UnknownUntil { .. } => !step.own_guards().is_empty(),
                _ => false,
            })
        });
        let holds = self.dry.known().ends.pop().is_some();
        match step.ending() {
            Some(ending) if holds => self.at.end.reach(&step.path, ending),
            _ if is_blocked && !only_informs(step) => self.stop_looking(step),
            _ => {}
        }
    }
}

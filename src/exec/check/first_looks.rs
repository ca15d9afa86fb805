//! Ends a dry run where a person is needed, so that it only judges the symptom and runs the first looks. An alert starts it.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use crate::cancel::CancelSignal;
use crate::run::DryRunOptions;
use refloat_action::RunEnding;
use refloat_event::{Forecast, RunState};
use refloat_plan::Plan;
use refloat_runbook::{JudgeKind, Step, StepBody};
use refloat_transport::Transport;

use super::Check;
use super::survey::{SurveyError, in_memory};

/// Judges the symptom, and runs the looks before the first gate or change. No journal keeps that.
pub async fn first_looks(
    plan: Arc<Plan>,
    transport: Arc<dyn Transport>,
    cancel: CancelSignal,
) -> Result<RunState, SurveyError> {
    let dry = DryRunOptions { first_looks: true, ..DryRunOptions::default() };
    Ok(Box::pin(in_memory(plan, dry, transport, cancel)).await?.1)
}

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

//! Finds the sensitive values that a resumed run must ask for again, since the journal does not store them.

use crate::position::{WalkPosition, is_within};
use crate::run::Run;
use crate::stop::HaltedStep;
use refloat_event::UnitPhase;
use refloat_plan as plan;
use refloat_runbook::{Gate, GateInput, Step, StepBody};

impl Run {
    /// Whether a finished step provides a sensitive value that a pending step reads.
    pub(crate) fn is_needed_again(&self, at: &WalkPosition, step: &Step) -> bool {
        let Some(memory) = &self.memory else { return false };
        step.and_inside().into_iter().any(|source| {
            // a reader inside a group is not finished before that group is
            let is_to_come = |reader: &Step| {
                let around = self.plan.runbook.around(reader);
                let whole = around.into_iter().find(|group| !group.encloses(&source.path)).unwrap_or(reader);
                self.skips.reason(reader).is_none() && !memory.is_finished(at, whole)
            };
            self.is_read(at, source, &is_to_come)
        })
    }

    /// Asks again for the sensitive values that the `steps` or their members read.
    pub(crate) async fn ask_for_secrets(&self, at: &WalkPosition, steps: &[&Step]) -> Result<(), HaltedStep> {
        let is_reader = |step: &Step| steps.iter().any(|reader| is_within(&step.path, &reader.path));
        for source in self.plan.runbook.all_steps() {
            if !is_reader(source) && self.is_read(at, source, &is_reader) {
                self.driver.walk_again(self, &at.later_at(source), source).await?;
            }
        }
        Ok(())
    }

    /// Whether `source` provided a sensitive value that a `wanted` step reads, directly or through a sensitive `set`.
    pub(crate) fn is_read(&self, at: &WalkPosition, source: &Step, wanted: &(dyn Fn(&Step) -> bool + Sync)) -> bool {
        let gives = matches!(
            source.body,
            StepBody::Controller(_) | StepBody::Gate(Gate { wants: GateInput::Answer { .. }, .. })
        );
        if !(source.sensitive && gives) {
            return false;
        }
        let stage = self.log.with_state(|state| Some(state.step(&source.path, UnitPhase::Apply)?.stage.clone()));
        if stage.is_none_or(|stage| stage.skipped().is_some()) {
            return false;
        }
        let readers = plan::readers(&at.scope.around(&source.path), source);
        let mut readers = self.plan.runbook.all_steps().into_iter().filter(|step| readers.contains(&step.path));
        readers.any(|reader| wanted(reader) || self.is_read(at, reader, wanted))
    }
}

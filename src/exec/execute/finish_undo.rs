//! Finishes an incomplete undo before a run continues past a failure.
//!
//! A partial undo leaves hosts in neither the old state nor the state that the next steps expect. So the undo is completed first,
//! and the undone steps then run again.

use std::sync::Arc;

use crate::position::WalkPosition;
use crate::run::Run;
use crate::stop::{Halt, RunStop, StopKind};
use crate::undo::order::{UndoBatch, unwind};
use refloat_base::reason::ReasonCode;
use refloat_event::RunState;
use refloat_runbook::Step;

/// Returns the batches that are partly undone.
fn half_way<'a>(state: &RunState, steps: &[&'a Step]) -> Vec<UndoBatch<'a>> {
    let mut backs = unwind(state, steps, None);
    for back in &mut backs {
        back.placements.retain(|_, keys| {
            // an attempt since then has done the step anew
            keys.last().and_then(|key| state.unit(key)).is_some_and(|unit| state.is_half_undone(&unit.start.unit))
        });
    }
    backs.retain(|back| !back.placements.is_empty());
    backs
}

impl Run {
    /// Completes partial undos if the operator wants the run to continue. Stops the run if that fails.
    pub(crate) async fn finish_undo(&mut self, at: &WalkPosition) -> Result<(), Halt> {
        let Some(memory) = self.memory.as_ref().filter(|memory| memory.again.goes_on()) else { return Ok(()) };
        let plan = Arc::clone(&self.plan);
        let steps: Vec<&Step> = plan.runbook.steps.iter().collect();
        let backs = half_way(&memory.state, &steps);
        if backs.is_empty() {
            return Ok(());
        }
        // undo templates may read step outputs; replay into a copy, since the walk restores its own scope
        let there = at.with(at.scope.clone());
        self.replay(&there, &memory.state, &plan.runbook.steps);
        self.progress.went_on.lock().clear();
        self.progress.silent.lock().clear();
        self.pause(&there, &[]).await.map_err(|(_, halt)| halt)?;
        for back in &backs {
            let path = &back.step.path;
            let hosts: Vec<String> = back.hosts().into_iter().map(str::to_owned).collect();
            let why = format!("`{path}` was only partly undone, so the run cannot continue from there");
            let stop = self
                .undoer()
                .undo(&there, &[back.step], Some(&hosts), RunStop::new(StopKind::Unknown, ReasonCode::UndoFailed, why))
                .await?;
            if !half_way(&self.log.state(), &[back.step]).is_empty() {
                return Err(RunStop { kind: StopKind::Unknown, ..stop }.into());
            }
        }
        let now = self.log.state();
        if let Some(memory) = &mut self.memory {
            memory.state = now;
        }
        Ok(())
    }
}

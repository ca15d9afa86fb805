//! Checks that nobody else has ended the outage of a resumed run.
//!
//! A change of the run itself may end a symptom. So once one stands, only `still` and `check_stopped` can tell.

use crate::guards::failures;
use crate::run::Run;
use crate::steps::inspect::Given;
use crate::walk::halt::{Halt, Stop, StopKind};
use crate::walk::place::Place;
use crate::walk::progress::changes;
use refloat_action::guard::Truth;
use refloat_base::reason::Code;
use refloat_event::{Phase, RunState, Stage, StepOutcome};
use refloat_runbook::{Body, Judge, Step};
use refloat_template::Value;

fn has_passed(state: &RunState, step: &Step) -> bool {
    let stage = state.step(&step.path, Phase::Apply).map(|known| &known.stage);
    matches!(stage, Some(Stage::Closed { outcome: StepOutcome::Ok, .. }))
}

/// Whether a step says that the runbook fits: a symptom, or the refusal of an inspection among `all`.
fn tells_fit(step: &Step, all: &[&Step]) -> bool {
    let is_its_refusal = |it: &&Step| it.inspection().is_some() && step.path.strip_suffix("-safe") == Some(&it.path);
    matches!(step.body, Body::Judge(Judge::Symptom, _)) || all.iter().any(is_its_refusal)
}

impl Run {
    /// Judges the symptoms that an earlier process has seen again, before the first change.
    pub(crate) async fn require_outage(&self, at: &Place, step: &Step) -> Result<(), Halt> {
        let Some(memory) = self.memory.as_ref().filter(|_| !at.late) else { return Ok(()) };
        let state = &memory.state;
        if *self.progress.saw_outage.lock() || changes(&self.plan, state).any(|it| !state.is_undone(&it.start.unit)) {
            return Ok(());
        }
        let mut passed = self.plan.runbook.all_steps();
        passed.truncate(passed.iter().position(|it| it.path == step.path).unwrap_or_default());
        passed.retain(|it| has_passed(state, it) && self.skips.reason(it).is_none() && !it.flow.has_items());
        passed.truncate(passed.iter().rposition(|it| tells_fit(it, &passed)).map_or(0, |last| last + 1));
        let inspections = || passed.iter().filter(|it| it.inspection().is_some() && it.hosts.is_none());
        let recorded: Vec<Value> = inspections().map(|it| at.scope.around(&it.path).outputs(&it.id.value)).collect();
        let judged = self.judge_symptoms(at, step, &passed).await;
        // the run goes on with the readings to which the operator has agreed
        for (inspection, outputs) in inspections().zip(&recorded) {
            if let Value::Map(outputs) = outputs {
                for (name, value) in outputs.iter() {
                    at.scope.around(&inspection.path).output(&inspection.id.value, "", name, value);
                }
            }
        }
        *self.progress.saw_outage.lock() = judged.is_ok();
        judged
    }

    /// Repeats the inspections and the symptoms among these steps.
    async fn judge_symptoms(&self, at: &Place, step: &Step, passed: &[&Step]) -> Result<(), Halt> {
        for earlier in passed {
            let (at, path) = (&at.with(at.scope.around(&earlier.path)), &earlier.path);
            if let Some(inspect) = earlier.inspection().filter(|_| earlier.hosts.is_none()) {
                let given = Given::of(at, inspect, None).map_err(|error| Stop::bad_expression(error.to_string()))?;
                for (name, value) in &self.inspect(at, inspect, earlier, given).await?.outcome.outputs {
                    at.scope.output(&earlier.id.value, "", name, value);
                }
            } else if tells_fit(earlier, passed) {
                let mut judged = self.guards().judge_again(at, earlier, |host| self.hosts.link(host).is_some()).await?;
                judged.retain(|it| it.verdict != Truth::Holds);
                let lead = if judged.iter().any(|it| it.verdict == Truth::Fails) {
                    "the outage of this run has ended or changed"
                } else {
                    "the outage of this run may have ended"
                };
                self.guards().write_judgements(&step.path, &judged).await?;
                if let Some(why) = failures(&judged, Code::SymptomAbsent, self.clock.now()) {
                    let stop = Stop::of(StopKind::Unready, why.prefixed(lead));
                    return Err(stop
                        .next(format!("to go on anyway: refloat resume {} --skip {path}", self.log.run()))
                        .into());
                }
            }
        }
        Ok(())
    }
}

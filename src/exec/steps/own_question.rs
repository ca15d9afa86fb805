//! Asks before a destructive run changes a host, if no gate of its runbook has asked anybody.

use crate::decide::changes::changes;
use crate::operator::{OperatorQuestion, PromptPolicy};
use crate::position::WalkPosition;
use crate::run::Run;
use crate::stop::{Halt, RunStop, StopKind};
use refloat_event::{QuestionKind, RecordedQuestion, RunState};
use refloat_plan::Plan;
use refloat_runbook::Step;

/// Whether a person has agreed to the run, or it is past the point at which they had to.
fn is_agreed(plan: &Plan, state: &RunState) -> bool {
    let steps = plan.runbook.all_steps();
    let step = |path: &str| steps.iter().copied().find(|step| step.path == path);
    let is_gate = |asked: &RecordedQuestion| asked.key.as_ref().is_none_or(|key| key.kind == QuestionKind::Gate);
    state.questions().iter().any(|asked| is_gate(asked) && asked.accepted().is_some())
        || changes(plan, state)
            .any(|unit| step(&unit.start.unit.step).is_some_and(|step| plan.runbook.needs_consent(step)))
}

impl Run {
    pub(crate) async fn require_consent(&self, at: &WalkPosition, step: &Step) -> Result<(), Halt> {
        // a duty and `--step` have their own questions, and a test or drill has nobody to protect
        let is_exempt = at.late || self.asking == PromptPolicy::AtEachChange || self.operator.is_simulated();
        let is_agreed = || self.log.with_state(|state| is_agreed(&self.plan, state));
        if is_exempt || !self.plan.runbook.needs_consent(step) || is_agreed() {
            return Ok(());
        }
        // a resumed branch that waits for the turn must not hold up the one that has it
        self.may_start(at, step).await?;
        // parallel branches wait for one answer; a backup that is made again has the turn already, and has left above
        let _turn = self.progress.rechecking.lock().await;
        if is_agreed() {
            return Ok(());
        }
        self.may_start(at, step).await?;
        let gates = self.gates();
        gates.preflight.look_ahead(at, None).await?;
        Box::pin(self.judge_before_question(at, step)).await?;
        let blast = at.blast_after(&at.scope, step);
        let act = format!("Run the destructive runbook {}?", self.plan.runbook.name.value);
        let values = serde_json::json!(blast.changes.hosts);
        let question = OperatorQuestion {
            step: step.path.clone(),
            kind: QuestionKind::Gate,
            expects: gates.consent("yes".to_owned(), &values),
            values,
            message: [vec![act], gates.consequences(&blast)].concat().join("\n"),
            markdown: Vec::new(),
        };
        match gates.confirm(at, &question, step).await {
            // the step has not failed, so its `on_failure` does not apply
            Err(Halt::Stop(stop)) if stop.kind == StopKind::Refused => {
                Err(RunStop { kind: StopKind::Unready, ..stop }.into())
            }
            answered => answered,
        }
    }
}

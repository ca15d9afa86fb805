//! Ends a run that an `end` step has handed over to a person.

use indexmap::IndexSet;

use crate::closing::{end_message, joined, leftovers};
use crate::position::WalkPosition;
use crate::run::Run;
use crate::stop::RunStop;
use refloat_base::reason::{Reason, ReasonCode};
use refloat_event::{RunEnd, Verdict};
use refloat_plan::HostValues;
use refloat_runbook::StepBody;

impl Run {
    /// Adds the message of a hand-over to a stop that keeps the run from ending as one.
    pub(crate) fn with_hand_over(&self, at: &WalkPosition, mut stop: RunStop) -> RunStop {
        if let Some(step) = at.end.step()
            && at.end.is_hand_over()
        {
            let said = self.log.with_state(end_message).concat();
            stop.reason.text = format!("{}; the run was to be handed over at `{step}`: {said}", stop.reason.text);
        }
        stop
    }

    /// Builds the closing event of a hand-over. `failed` are the failures that the run went on after.
    pub(crate) async fn handed_over(&self, at: &WalkPosition, failed: &[(String, RunStop)]) -> RunEnd {
        let failed: IndexSet<&str> = failed.iter().map(|(path, _)| path.as_str()).collect();
        let failed = (!failed.is_empty()).then(|| format!("failed: {}", Vec::from_iter(failed).join(", ")));
        let rest = [Vec::from_iter(failed), self.log.with_state(leftovers)].concat();
        let words = [self.log.with_state(end_message), rest.clone()].concat();
        let brief = [vec![self.brief_of_end(at).unwrap_or_else(|| ReasonCode::HandedOver.words())], rest].concat();
        let undo = format!("to undo the changes: refloat undo {}", self.log.run());
        let undo = self.undoer().would_work(at).await.then(|| self.redactor().redact(undo));
        RunEnd {
            verdict: Verdict::HandedOver,
            reason: Reason::new(ReasonCode::HandedOver, joined(&words)).briefly(joined(&brief)).redact(self.redactor()),
            step: at.end.step().map(str::to_owned),
            next: undo.into_iter().collect(),
            ..self.done(at)
        }
    }

    /// The message of the run's `end` without the values of hosts, in one line.
    fn brief_of_end(&self, at: &WalkPosition) -> Option<String> {
        let path = at.end.step()?;
        let step = self.plan.runbook.all_steps().into_iter().find(|step| step.path == path)?;
        let StepBody::Controller(action) = &step.body else { return None };
        let scope = at.scope.around(path);
        let hosts = step.hosts.as_ref().and_then(|hosts| scope.resolve(hosts).ok()).unwrap_or_default();
        let view = HostValues::new(&scope, hosts.first().map(String::as_str), None);
        let mut brief = None;
        action.texts(&mut |message| brief = scope.plan().brief(message, &view));
        Some(brief?.split_whitespace().collect::<Vec<_>>().join(" "))
    }
}

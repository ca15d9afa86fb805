//! Suggests commands after a run has stopped: only those that can work, the best first.

use crate::decide::changes::has_to_retry;
use crate::position::WalkPosition;
use crate::run::Run;
use crate::stop::{RunStop, StopKind};
use refloat_base::reason::ReasonCode;
use refloat_event::{RunState, StepOutcome, StepStage, UnitPhase, UnitState};
use refloat_plan as plan;
use refloat_runbook::{Step, StepBody};

impl Run {
    /// Builds the `next` lines of a stopped run. Commands that the stop itself names come first.
    pub(crate) async fn next(&self, at: &WalkPosition, path: &str, stop: &RunStop) -> Vec<String> {
        let run = self.log.run();
        let state = self.log.state();
        let names = |command: &str| stop.next.iter().any(|line| line.contains(command));
        let resume = format!("refloat resume {run}");
        let undo = format!("refloat undo {run}");
        let mut commands = Vec::new();
        // `resume` refuses to continue after an undo with an unknown outcome, a start by somebody else, or changed facts
        if !names(&resume)
            && !matches!(stop.reason.code, Some(ReasonCode::ServiceStarted | ReasonCode::FactsChanged))
            && state.doubtful_undos().next().is_none()
        {
            let retry = if has_to_retry(&state) || stop.kind == StopKind::Failed { " --retry-failed" } else { "" };
            let open: Vec<String> = state.open_units().map(name).collect();
            let when = match stop.kind {
                _ if !open.is_empty() => Some(format!("to ask the hosts what became of {}", open.join(", "))),
                StopKind::Cancelled | StopKind::Sibling => Some("to continue".to_owned()),
                StopKind::Stalled => Some("nothing was stopped or undone; to keep waiting".to_owned()),
                StopKind::Unreachable => Some("when the hosts can be reached".to_owned()),
                _ if stop.kind == StopKind::Unknown || self.has_changed_hosts() => {
                    Some("fix the cause, then".to_owned())
                }
                // nothing was changed, so the original command can start a new run
                _ => None,
            };
            commands.extend(when.map(|when| format!("{when}: {resume}{retry}")));
            if !commands.is_empty() && stop.reason.code == Some(ReasonCode::BadExpression) {
                commands.push("if you mend the runbook, start a new run: a resume keeps it as it was".to_owned());
            }
            if !commands.is_empty() && stop.kind == StopKind::Failed && self.can_skip(at, &state, path) {
                commands.push(format!("if that step is not needed: {resume} --skip {path}"));
            }
        }
        if !names(&undo) && self.undoer().would_work(at).await {
            commands.push(format!("to undo the changes: {undo}"));
            commands.extend(super::kept::kept(&state));
        }
        let no_return = self.progress.no_return.lock().iter().cloned().collect::<Vec<_>>();
        if stop.not_undone.is_none() && !no_return.is_empty() {
            commands.push(format!("past the point of no return, so nothing is undone: {}", no_return.join(", ")));
        }
        let mut own = stop.next.clone();
        own.retain(|line| state.doubtful_undos().next().is_none() || !line.contains("--retry-failed"));
        if names("refloat ") { [own, commands].concat() } else { [commands, own].concat() }
    }

    /// Whether the run can succeed without this step: it is an action, the only failure, and no step reads its outputs. Skipping
    /// a guard or a proof is never suggested.
    fn can_skip(&self, at: &WalkPosition, state: &RunState, path: &str) -> bool {
        let has_failed = |step: &&Step| {
            let stage = state.step(&step.path, UnitPhase::Apply).map(|known| &known.stage);
            step.members().is_empty()
                && matches!(stage, Some(StepStage::Closed { outcome: StepOutcome::Failed { .. }, .. }))
        };
        let failed: Vec<&Step> = self.plan.runbook.all_steps().into_iter().filter(has_failed).collect();
        let [step] = failed[..] else { return false };
        step.path == path
            && matches!(step.body, StepBody::Action(_))
            && state.open_units().next().is_none()
            && plan::readers(&at.scope.around(path), step).is_empty()
    }
}

fn name(unit: &UnitState) -> String {
    format!("`{}` on {}", unit.start.unit.step, unit.start.unit.host())
}

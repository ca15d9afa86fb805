//! What to type after a run has stopped: only commands that can work, the best first.

use crate::event::{Outcome, Phase, RunState, Stage, StepOutcome, UnitState};
use crate::exec::run::Run;
use crate::exec::walk::halt::{Stop, StopKind};
use crate::exec::walk::place::Place;
use crate::plan;
use crate::runbook::{Body, Step};

impl Run {
    /// The lines of `next` for a run that has stopped at a step. A stop that names commands knows best.
    pub(crate) async fn next(&self, at: &Place, path: &str, stop: &Stop) -> Vec<String> {
        let (run, state) = (self.log.run(), self.log.state());
        let names = |command: &str| stop.next.iter().any(|line| line.contains(command));
        let (resume, undo) = (format!("refloat resume {run}"), format!("refloat undo {run}"));
        let mut commands = Vec::new();
        // `resume` refuses to go on behind an undo that may have run
        if !names(&resume) && state.doubtful_undos().next().is_none() {
            let retry = if has_to_retry(&state) || stop.kind == StopKind::Failed { " --retry-failed" } else { "" };
            let open: Vec<String> = state.open_units().map(name).collect();
            let when = match stop.kind {
                _ if !open.is_empty() => Some(format!("to ask the hosts what became of {}", open.join(", "))),
                StopKind::Cancelled | StopKind::Sibling => Some("to continue".to_owned()),
                StopKind::Unreachable => Some("when the hosts can be reached".to_owned()),
                _ if stop.kind == StopKind::Unknown || self.has_changed_hosts() => {
                    Some("fix the cause, then".to_owned())
                }
                // nothing has happened: the same command starts a new run
                _ => None,
            };
            commands.extend(when.map(|when| format!("{when}: {resume}{retry}")));
            if !commands.is_empty() && stop.kind == StopKind::Failed && self.can_skip(at, &state, path) {
                commands.push(format!("if that step is not needed: {resume} --skip {path}"));
            }
        }
        if !names(&undo) && self.undoer().would_work(at).await {
            commands.push(format!("to undo the changes: {undo}"));
        }
        let no_return = self.progress.no_return.lock().iter().cloned().collect::<Vec<_>>();
        if stop.not_undone.is_none() && !no_return.is_empty() {
            commands.push(format!("past the point of no return, so nothing is undone: {}", no_return.join(", ")));
        }
        if names("refloat ") { [stop.next.clone(), commands].concat() } else { [commands, stop.next.clone()].concat() }
    }

    /// Whether the run can end well without this step: an action that alone has failed, and whose outputs nobody reads.
    /// Skipping a guard or a proof is never suggested.
    fn can_skip(&self, at: &Place, state: &RunState, path: &str) -> bool {
        let has_failed = |step: &&Step| {
            let stage = state.step(&step.path, Phase::Apply).map(|known| &known.stage);
            step.members().is_empty()
                && matches!(stage, Some(Stage::Closed { outcome: StepOutcome::Failed { .. }, .. }))
        };
        let failed: Vec<&Step> = self.plan.runbook.all_steps().into_iter().filter(has_failed).collect();
        let [step] = failed[..] else { return false };
        step.path == path
            && matches!(step.body, Body::Action(_))
            && state.open_units().next().is_none()
            && plan::readers(&at.scope.around(path), step).is_empty()
    }
}

fn name(unit: &UnitState) -> String {
    format!("`{}` on {}", unit.start.unit.step, unit.start.unit.host())
}

/// Whether a plain `resume` would stop again: at a unit that has failed or was stopped, or at what was undone.
pub(crate) fn has_to_retry(state: &RunState) -> bool {
    let stands_failed = |unit: &UnitState| {
        let of = &unit.start.unit;
        let outcome = state.last_attempt(of).and_then(|last| Some(&last.end.as_ref()?.outcome));
        let passed = |stage: &Stage| matches!(stage, Stage::Closed { outcome, .. } if outcome.is_good());
        matches!(outcome, Some(Outcome::Failed { .. } | Outcome::TimedOut { .. } | Outcome::Cancelled { .. }))
            && state.step(&of.step, of.phase).is_some_and(|step| step.action != "gather" && !passed(&step.stage))
    };
    state.units().any(|unit| stands_failed(unit) || state.is_undone(&unit.start.unit))
}

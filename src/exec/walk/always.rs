//! Runs the `always` steps of a group, which release what its other steps have locked or paused.

use crate::position::{RedoWork, WalkPosition, is_within, when};
use crate::run::Run;
use crate::stop::{Halt, HaltedStep, StopKind};
use refloat_event::UnitPhase;
use refloat_runbook::{Step, StepBody};

/// Adds the result of an `always` step to that of its group.
fn merge(result: Result<(), HaltedStep>, after: Result<(), HaltedStep>) -> Result<(), HaltedStep> {
    match (result, after) {
        (Ok(()), after) => after,
        (Err((_, Halt::Stop(stop))), Err(failed)) if stop.kind == StopKind::Sibling => Err(failed),
        (Err((_, Halt::Stop(_))), Err((path, Halt::Journal(error)))) => Err((path, error.into())),
        (Err((path, Halt::Stop(mut stop))), Err((other, Halt::Stop(more)))) => {
            stop.reason.text = format!("{}; `{other}`, which always runs, failed too: {}", stop.reason, more.reason);
            stop.next.extend(more.next);
            if more.kind == StopKind::Unknown {
                stop.kind = StopKind::Unknown;
            }
            Err((path, stop.into()))
        }
        (result, _) => result,
    }
}

impl Run {
    /// Runs each `always` step, also after another has failed. A cancel, a stalled wait or a journal error starts none.
    pub(super) async fn always(
        &self,
        at: &WalkPosition,
        step: &Step,
        mut result: Result<(), HaltedStep>,
    ) -> Result<(), HaltedStep> {
        if step.flow.always.is_empty() {
            return result;
        }
        let at = at.doing_again(self.always_to_repeat(at, step));
        let kind = |result: &Result<(), HaltedStep>| match result {
            Err((_, Halt::Stop(stop))) => Some(stop.kind),
            _ => None,
        };
        // a run that is refused before its first change has taken nothing, and must change nothing
        if kind(&result) == Some(StopKind::Unready) && !self.has_changed_hosts() {
            return result;
        }
        let mut stays_open = matches!(kind(&result), Some(StopKind::Cancelled | StopKind::Stalled));
        for last in &step.flow.always {
            if matches!(result, Err((_, Halt::Journal(_)))) {
                break;
            }
            if !stays_open {
                let after = self.steps(&at, std::slice::from_ref(last)).await;
                stays_open = kind(&after) == Some(StopKind::Cancelled);
                result = merge(result, after);
            }
            if let (true, Err((_, Halt::Stop(stop)))) = (stays_open, &mut result) {
                stop.next.extend(last.and_inside().into_iter().filter_map(|inner| by_hand(&at, step, inner)));
            }
        }
        result
    }

    /// Returns the `always` steps to repeat, because `--retry-failed` restarted a step of the group after they ran.
    fn always_to_repeat(&self, at: &WalkPosition, step: &Step) -> RedoWork {
        let mut again = RedoWork::clone(&at.redo);
        if self.memory.is_none() {
            return again;
        }
        let always = |path: &str| step.flow.always.iter().any(|last| is_within(path, &last.path));
        self.log.with_state(|state| {
            let here = state.units().enumerate().filter(|(_, unit)| {
                let of = &unit.start.unit;
                of.phase == UnitPhase::Apply && unit.pass.starts_with(&at.pass) && is_within(&of.step, &step.path)
            });
            let (after, before): (Vec<_>, Vec<_>) = here.partition(|(_, unit)| always(&unit.start.unit.step));
            let latest = before.last().map(|(place, _)| *place);
            if after.last().is_some_and(|(place, _)| latest > Some(*place)) {
                again.units.extend(after.iter().map(|(_, unit)| (unit.start.unit.done(), unit.start.unit.attempt)));
            }
        });
        // also repeat the steps and groups that contain these units
        let steps = self.plan.runbook.all_steps().into_iter().map(|step| &step.path).filter(|path| always(path));
        let overtaken = steps.filter(|path| again.units.keys().any(|unit| is_within(&unit.step, path)));
        let overtaken: Vec<String> = overtaken.cloned().collect();
        again.steps.extend(overtaken);
        again
    }
}

/// Says how to do an `always` action that was left out.
fn by_hand(at: &WalkPosition, group: &Step, step: &Step) -> Option<String> {
    let StepBody::Action(action) = &step.body else { return None };
    let at = at.with(at.scope.around(&step.path));
    let mut hosts = step.hosts.as_ref().and_then(|hosts| at.scope.subjects(hosts).ok()).unwrap_or_default();
    hosts.retain(|host| at.includes(host) && when::holds(&at, step, Some(host)).unwrap_or(true));
    let mut all = indexmap::IndexMap::<_, Vec<_>>::new();
    for placement in at.placements(step, &hosts).unwrap_or_default() {
        let ready = at.prepare(&**action, step, [&placement]).ok().and_then(|mut all| all.pop());
        all.entry(ready.map_or_else(|| action.brief(), |prepared| prepared.summary()))
            .or_default()
            .push(placement.executor);
    }
    let all: Vec<_> = all.iter().map(|(what, hosts)| format!("on {}: {what}", hosts.join(", "))).collect();
    let stays = format!("`{}` is not done, so a lock or pause of `{}` stays until you resume", step.path, group.path);
    (!all.is_empty()).then(|| format!("{stays}; to do it by hand {}", all.join("; ")))
}

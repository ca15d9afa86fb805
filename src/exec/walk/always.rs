//! Runs the `always` steps of a group, which release what its other steps have locked or paused.

use crate::decide::always::due_again;
use crate::position::{WalkPosition, when};
use crate::run::Run;
use crate::stop::{Halt, HaltedStep, StopKind};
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
        let kind = |result: &Result<(), HaltedStep>| match result {
            Err((_, Halt::Stop(stop))) => Some(stop.kind),
            _ => None,
        };
        // a run that is refused before its first change has taken nothing, and must change nothing, also in another branch
        if matches!(kind(&result), Some(StopKind::Unready | StopKind::Sibling)) && !self.has_changed_hosts() {
            return result;
        }
        let mut stays_open = matches!(kind(&result), Some(StopKind::Cancelled | StopKind::Stalled));
        for last in &step.flow.always {
            if matches!(result, Err((_, Halt::Journal(_)))) {
                break;
            }
            if !stays_open {
                let again = self.memory.as_ref().map(|_| self.log.with_state(|state| due_again(state, at, step, last)));
                let at = again.map_or_else(|| at.same(), |redo| at.doing_again(redo)).for_next_always();
                let after = self.steps(&at, std::slice::from_ref(last)).await;
                stays_open = kind(&after) == Some(StopKind::Cancelled);
                result = merge(result, after);
            }
            if let (true, Err((_, Halt::Stop(stop)))) = (stays_open, &mut result) {
                stop.next.extend(last.and_inside().into_iter().filter_map(|inner| by_hand(at, step, inner)));
            }
        }
        result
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

//! Decides what a step does on one host: start, ask the host, or keep an earlier outcome.

use std::sync::Arc;

use crate::position::RedoWork;
use refloat_action::RerunEffect;
use refloat_action::fleet::Placement;
use refloat_event::{Outcome, RunState, Unit, UnitEnd, UnitState};

use super::memory::ResumeMemory;

/// One attempt of a step at a placement.
#[derive(Clone, Debug)]
pub(crate) struct Attempt {
    pub(crate) placement: Placement,
    pub(crate) unit: Unit,
}

/// A step that is due on one host, for one item.
pub(crate) struct Turn<'a> {
    /// Its first attempt.
    pub(crate) first: &'a Unit,
    pub(crate) effect: RerunEffect,
    /// The indexes of the items and batches around it.
    pub(crate) pass: &'a [u32],
    /// The hosts of each batch around it.
    pub(crate) batches: &'a [Arc<[String]>],
    pub(crate) redo: &'a RedoWork,
}

/// What follows from the last attempt of a turn. The numbers are those of attempts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Decision {
    Start(u32),
    /// It was cut off, and has no outcome. Its host attaches to it, reports its end, or starts it if it never arrived.
    AskHost(u32),
    Done {
        has_changed: bool,
    },
    /// It failed in an earlier process, and nobody has asked for a retry.
    Failed(u32),
    /// It may have run, and its host could not say. It starts again only if that is harmless, or if a person has marked it.
    Doubt(u32),
}

/// `state` is the run as it is now, and `memory` as the previous process has left it.
pub(crate) fn decide(state: &RunState, memory: Option<&ResumeMemory>, turn: &Turn<'_>) -> Decision {
    let Some(last) = state.last_attempt(turn.first) else { return Decision::Start(1) };
    let attempt = last.start.unit.attempt;
    let Some(UnitEnd { outcome, .. }) = &last.end else { return Decision::AskHost(attempt) };
    let again = Decision::Start(attempt + 1);
    let done = Decision::Done { has_changed: *outcome == Outcome::Changed };
    let stands = !state.is_undone(&last.start.unit);
    // a hook runs anew each time
    let earlier = memory.filter(|memory| {
        !last.is_of_hook() && memory.state.unit(&last.start.key).is_some_and(|unit| unit.end.is_some())
    });
    match (outcome, earlier.map(|memory| &memory.again)) {
        _ if turn.effect == RerunEffect::Reads => again,
        (Outcome::Unknown { .. }, _) if stands => Decision::Doubt(attempt),
        _ if was_for_another_batch(state, last, turn) => again,
        (good, _) if good.is_good() && stands => {
            if turn.redo.units.get(turn.first) == Some(&attempt) {
                again
            } else {
                done
            }
        }
        // this process is retrying it, or it never began
        (_, None) | (Outcome::Unreachable { .. }, _) => again,
        // it stays undone, unless the run continues past it
        (good, Some(resume)) if good.is_good() => {
            if resume.goes_on() {
                again
            } else {
                done
            }
        }
        (Outcome::Unknown { .. }, Some(resume)) if resume.goes_on() => again,
        (_, Some(resume)) if resume.retry_failed || turn.redo.failed.contains(&last.start.key) => again,
        (_, Some(_)) => Decision::Failed(attempt),
    }
}

/// A host outside of the batches, such as a load balancer, has its turn in each.
fn was_for_another_batch(state: &RunState, last: &UnitState, turn: &Turn<'_>) -> bool {
    let is_outside = |batch: &Arc<[String]>| turn.first.about.as_ref().is_some_and(|subject| !batch.contains(subject));
    let openings = state.step(&turn.first.step, turn.first.phase).into_iter().flat_map(|step| &step.openings);
    let mut here = openings.filter(|opening| turn.pass.starts_with(&opening.pass));
    turn.batches.iter().any(is_outside) && !here.any(|opening| opening.units.contains(&last.start.key))
}

#[cfg(test)]
mod tests {
    use crate::decide::memory::ResumeOptions;
    use crate::history::{History, unit};
    use refloat_base::reason::ReasonCode;
    use refloat_base::secret::Redactor;
    use refloat_event::UnitPhase;

    use super::Decision::{AskHost, Done, Doubt, Failed, Start};
    use super::*;

    #[derive(Clone, Copy, Debug)]
    enum Process {
        Same,
        Resume,
        Retry,
    }

    fn after(outcomes: &[Option<Outcome>], effect: RerunEffect, process: Process) -> Decision {
        let first = &unit("fence", "a", UnitPhase::Apply);
        let mut history = History::opened();
        history.step("fence", UnitPhase::Apply, &["a"]);
        for (attempt, outcome) in (1..).zip(outcomes) {
            let unit = Unit { attempt, ..first.clone() };
            history.start(&unit);
            if let Some(outcome) = outcome {
                history.end(&unit, outcome.clone());
            }
        }
        let again = ResumeOptions { retry_failed: matches!(process, Process::Retry), ..ResumeOptions::default() };
        let memory = ResumeMemory { state: history.state().clone(), again };
        let memory = if matches!(process, Process::Same) { None } else { Some(&memory) };
        decide(history.state(), memory, &Turn { first, effect, pass: &[], batches: &[], redo: &RedoWork::default() })
    }

    #[test]
    fn work_that_may_have_run_does_not_start_again() {
        use Process::{Resume, Retry, Same};
        use RerunEffect::{Idempotent, Once, Reads};
        let why = || Redactor::default().reason(ReasonCode::ActionFailed, "why");
        let failed = || Some(Outcome::Failed { reason: why() });
        let unknown = || Some(Outcome::Unknown { reason: why() });
        let rows = [
            (vec![], Once, Same, Start(1)),
            (vec![None], Once, Resume, AskHost(1)),
            (vec![None], Once, Retry, AskHost(1)),
            (vec![Some(Outcome::Changed)], Once, Retry, Done { has_changed: true }),
            (vec![Some(Outcome::Ok)], Idempotent, Resume, Done { has_changed: false }),
            (vec![Some(Outcome::Ok)], Reads, Resume, Start(2)),
            (vec![failed()], Once, Same, Start(2)),
            (vec![failed()], Once, Resume, Failed(1)),
            (vec![failed(), None], Once, Resume, AskHost(2)),
            (vec![failed(), failed()], Once, Retry, Start(3)),
            (vec![Some(Outcome::Unreachable { reason: why() })], Once, Resume, Start(2)),
            (vec![unknown()], Idempotent, Resume, Doubt(1)),
            (vec![unknown()], Once, Retry, Doubt(1)),
        ];
        for (outcomes, effect, process, expected) in rows {
            assert_eq!(after(&outcomes, effect, process), expected, "{outcomes:?} {effect:?} {process:?}");
        }
    }
}

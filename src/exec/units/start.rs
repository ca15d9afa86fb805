//! Decides from the journal, for each unit of a step, whether to start it, ask its host, keep its outcome, or ask the operator.

use crate::resume::memory::ResumeMemory;
use crate::resume::outputs;
use crate::resume::replay::replay_unit;
use crate::run::Run;
use crate::walk::halt::{Halt, RunStop, StopKind, worse};
use crate::walk::place::{RedoWork, WalkPosition};
use refloat_action::fleet::Placement;
use refloat_action::{ActionError, RerunEffect};
use refloat_base::reason::ReasonCode;
use refloat_event::{EventKind, Outcome, RunState, Unit};
use refloat_journal::RunLog;
use refloat_runbook::Step;
use refloat_transport::{FencedUnit, LinkError};

use super::{Attempt, Units};

/// The next action for a unit, given its earlier attempts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ResumeDecision {
    /// Start this attempt.
    Start(u32),
    /// The attempt started but has no recorded outcome: ask the host under the same key.
    Ask(u32),
    /// The unit succeeded with this outcome.
    Done(&'static str),
    /// The attempt failed in an earlier process, and no retry was requested.
    Failed(u32),
    /// The attempt may have run. Ask the host, repeat it if that is harmless, or let the operator decide.
    Doubt(u32),
}

/// Decides by the last attempt. `first` is the unit's first attempt.
pub(crate) fn turn(state: &RunState, first: &Unit, effect: RerunEffect) -> ResumeDecision {
    let Some(unit) = state.last_attempt(first) else { return ResumeDecision::Start(1) };
    let attempt = unit.start.unit.attempt;
    match unit.end.as_ref().map(|end| &end.outcome) {
        None => ResumeDecision::Ask(attempt),
        Some(_) if state.is_undone(&unit.start.unit) => ResumeDecision::Start(attempt + 1),
        Some(good @ (Outcome::Ok | Outcome::Changed | Outcome::Skipped { .. })) => match effect {
            RerunEffect::Reads => ResumeDecision::Start(attempt + 1),
            RerunEffect::Idempotent | RerunEffect::Once => ResumeDecision::Done(good.name()),
        },
        Some(
            Outcome::Failed { .. } | Outcome::TimedOut { .. } | Outcome::Unreachable { .. } | Outcome::Cancelled { .. },
        ) => ResumeDecision::Start(attempt + 1),
        Some(Outcome::Unknown { .. }) => match effect {
            RerunEffect::Reads => ResumeDecision::Start(attempt + 1),
            RerunEffect::Idempotent | RerunEffect::Once => ResumeDecision::Doubt(attempt),
        },
    }
}

/// The outcome of a command that had the terminal of a process that has ended. No host keeps track of it.
pub(crate) fn lost_terminal(log: &RunLog) -> Outcome {
    Outcome::Unknown {
        reason: log.redactor().reason(ReasonCode::OutcomeUnknown, "refloat ended while it had the terminal"),
    }
}

/// The placements of a step, sorted by their state in the journal.
#[derive(Default)]
pub(crate) struct SortedPlacements {
    /// Attempts to start.
    pub(crate) fresh: Vec<Attempt>,
    /// Started attempts whose outcome the host must report.
    pub(crate) asked: Vec<Attempt>,
    /// Whether a finished unit made a change.
    pub(crate) changed: bool,
    /// The merged failures from earlier processes.
    pub(crate) failed: Option<RunStop>,
}

impl Run {
    /// Decides on each placement of a step, and replays the units that are done.
    pub(crate) async fn turns(
        &self,
        at: &WalkPosition,
        step: &Step,
        placements: Vec<Placement>,
        effect: RerunEffect,
    ) -> Result<SortedPlacements, Halt> {
        let mut turns = SortedPlacements::default();
        for placement in placements {
            let first = at.unit(self.log.run(), step, &placement);
            let mut turn = self.units().decide(at, &first, effect);
            let nth = |attempt| Attempt { placement: placement.clone(), unit: Unit { attempt, ..first.clone() } };
            if let (ResumeDecision::Ask(attempt), true) = (&turn, step.flow.terminal) {
                self.log
                    .end(nth(*attempt).unit.key(), lost_terminal(&self.log), outputs::none(self.redactor()), 0)
                    .await?;
                turn = ResumeDecision::Doubt(*attempt);
            }
            match turn {
                ResumeDecision::Start(attempt) => turns.fresh.push(nth(attempt)),
                ResumeDecision::Ask(attempt) => turns.asked.push(nth(attempt)),
                ResumeDecision::Done(outcome) => {
                    turns.changed |= outcome == "changed";
                    if let Some(unit) = self.log.with_state(|state| state.last_attempt(&first).cloned()) {
                        replay_unit(at, step, &unit)?;
                    }
                }
                ResumeDecision::Failed(attempt) => {
                    let unit = self.log.with_state(|state| state.unit(&nth(attempt).unit.key()).cloned());
                    let Some((unit, end)) = unit.as_ref().and_then(|unit| Some((unit, unit.end.as_ref()?))) else {
                        continue;
                    };
                    let stop = self.failed_before(step, unit, &end.outcome);
                    outputs::keep_failure(self.redactor(), at, step, &stop);
                    turns.failed = Some(match turns.failed.take() {
                        None => stop,
                        Some(first) => RunStop { tried: first.tried.max(stop.tried), ..worse(first, stop) },
                    });
                }
                ResumeDecision::Doubt(attempt) => match self.units().host_record(at, step, &nth(attempt)).await {
                    Some(FencedUnit::Running | FencedUnit::Ended { .. }) => turns.asked.push(nth(attempt)),
                    Some(FencedUnit::Never) => turns.fresh.push(nth(attempt + 1)),
                    Some(FencedUnit::Lost) | None if effect == RerunEffect::Idempotent => {
                        turns.fresh.push(nth(attempt + 1));
                    }
                    Some(FencedUnit::Lost) | None => {
                        if !self.is_seen_done(at, step, &nth(attempt)).await? {
                            return Err(self.doubt(step, &placement, attempt).into());
                        }
                    }
                },
            }
        }
        Ok(turns)
    }

    /// Whether `done_when` shows that a unit with an unknown outcome took effect. If so, records that.
    pub(crate) async fn is_seen_done(&self, at: &WalkPosition, step: &Step, attempt: &Attempt) -> Result<bool, Halt> {
        if step.done_when.is_empty() {
            return Ok(false);
        }
        let host = &attempt.placement.subject;
        let Some(judgements) = self.guards().done_on(at, step, host).await? else { return Ok(false) };
        self.guards().write_judgements(&step.path, &judgements).await?;
        let by = "its `done_when`".to_owned();
        let key = attempt.unit.key();
        self.record([EventKind::UnitMarked { key, outcome: Outcome::Changed, by }]).await?;
        at.scope.outcome(&step.id.value, host, "changed");
        Ok(true)
    }

    /// Like [`Self::is_seen_done`], for a unit whose outcome was just lost. Waits for `done_when`, since the effect may lag.
    pub(crate) async fn turns_out_done(
        &self,
        at: &WalkPosition,
        step: &Step,
        attempt: &Attempt,
        error: &ActionError,
    ) -> Result<bool, Halt> {
        if step.done_when.is_empty() {
            return Ok(false);
        }
        // no command outlives a reboot
        if matches!(error, ActionError::Link(LinkError::Unknown { restarted: true, .. })) {
            return self.is_seen_done(at, step, attempt).await;
        }
        match self.guards().wait_until_done(at, step, std::slice::from_ref(&attempt.placement.subject)).await {
            Ok(()) => self.is_seen_done(at, step, attempt).await,
            Err(Halt::Stop(stop)) if stop.kind == StopKind::Failed => Ok(false),
            Err(halt) => Err(halt),
        }
    }

    /// Builds the stop for an attempt that may have run, which only the operator can resolve.
    fn doubt(&self, step: &Step, placement: &Placement, attempt: u32) -> RunStop {
        let why = format!("{placement}: attempt {attempt} may have run; retrying could apply it twice");
        let seen = if step.done_when.is_empty() { "" } else { "; its `done_when` does not hold now" };
        let stop = RunStop::new(StopKind::Unknown, ReasonCode::OutcomeUnknown, format!("{why}{seen}"));
        RunStop { next: self.ways_on(step, placement, RerunEffect::Once), ..stop }.on([placement.subject.clone()])
    }

    /// Suggests how to resolve a unit with an unknown outcome.
    pub(crate) fn ways_on(&self, step: &Step, placement: &Placement, effect: RerunEffect) -> Vec<String> {
        let path = &step.path;
        let run = self.log.run();
        if effect != RerunEffect::Once {
            return vec![format!("running it again is safe: refloat resume {run}")];
        }
        let unit = if placement.is_elsewhere() {
            format!("{path}@{}:{}", placement.subject, placement.executor)
        } else {
            format!("{path}@{}", placement.subject)
        };
        vec![
            format!("check on {} whether `{path}` took effect", placement.executor),
            format!("if it did: refloat resume {run} --mark {unit}=ok"),
            format!("if not, and it no longer runs: refloat resume {run} --mark {unit}=failed --retry-failed"),
        ]
    }
}

impl Units<'_> {
    /// Returns the unfinished attempt of a repeatable unit, or else its next attempt.
    pub(crate) fn next_attempt(&self, at: &WalkPosition, step: &Step, placement: &Placement) -> Attempt {
        let first = at.unit(self.log.run(), step, placement);
        let attempt = match self.decide(at, &first, RerunEffect::Reads) {
            ResumeDecision::Start(attempt)
            | ResumeDecision::Ask(attempt)
            | ResumeDecision::Failed(attempt)
            | ResumeDecision::Doubt(attempt) => attempt,
            ResumeDecision::Done(_) => first.attempt,
        };
        Attempt { placement: placement.clone(), unit: Unit { attempt, ..first } }
    }

    fn decide(&self, at: &WalkPosition, first: &Unit, effect: RerunEffect) -> ResumeDecision {
        let turn = self.log.with_state(|state| turn(state, first, effect));
        match turn {
            ResumeDecision::Start(_) | ResumeDecision::Done(_) if self.was_for_another_batch(at, first) => {
                ResumeDecision::Start(self.last_attempt(first) + 1)
            }
            ResumeDecision::Start(now) if now > 1 && effect != RerunEffect::Reads => {
                self.earlier_decision(at, first, now - 1).unwrap_or(turn)
            }
            ResumeDecision::Done(_) => match (at.redo.units.get(first), self.last_attempt(first)) {
                (Some(ended), last) if *ended == last => ResumeDecision::Start(last + 1),
                _ => turn,
            },
            other => other,
        }
    }

    /// Whether the last attempt was for another batch of a rolling group. A host outside of the batches, such as a load
    /// balancer, has its turn in each.
    fn was_for_another_batch(&self, at: &WalkPosition, first: &Unit) -> bool {
        let outside = |batch: &[String]| first.about.as_ref().is_some_and(|subject| !batch.contains(subject));
        at.batch.as_deref().is_some_and(outside)
            && self.log.with_state(|state| {
                let (Some(last), Some(step)) = (state.last_attempt(first), state.step(&first.step, first.phase)) else {
                    return false;
                };
                let here = step.openings.iter().filter(|opening| at.pass.starts_with(&opening.pass));
                !here.flat_map(|opening| &opening.units).any(|key| *key == last.start.key)
            })
    }

    fn last_attempt(&self, first: &Unit) -> u32 {
        self.log.with_state(|state| state.last_attempt(first).map_or(0, |unit| unit.start.unit.attempt))
    }

    /// Returns the outcome that stands if an earlier process ended the attempt and no retry was requested.
    fn earlier_decision(&self, at: &WalkPosition, first: &Unit, attempt: u32) -> Option<ResumeDecision> {
        // a hook runs anew each time
        if refloat_base::hooks::is_hook(&first.step) {
            return None;
        }
        let ResumeMemory { state, again } = self.memory?;
        let unit = state.unit(&Unit { attempt, ..first.clone() }.key())?;
        let outcome = &unit.end.as_ref()?.outcome;
        match outcome {
            // undone since: it stays undone, unless the run continues past it
            good if good.is_good() => (!again.goes_on()).then(|| ResumeDecision::Done(good.name())),
            // it never began
            Outcome::Unreachable { .. } => None,
            _ if again.retry_failed || at.redo.failed.contains(&unit.start.key) => None,
            _ => Some(ResumeDecision::Failed(attempt)),
        }
    }

    /// Returns the units that a retry repeats: those that failed in an earlier process, or ended well while their step failed.
    pub(crate) fn units_to_retry(&self, at: &WalkPosition, step: &Step, stop: &RunStop) -> Result<RedoWork, Halt> {
        let mut again = RedoWork::clone(&at.redo);
        for placement in at.placements(step, &stop.hosts)? {
            let first = at.unit(self.log.run(), step, &placement);
            let last = self.last_attempt(&first);
            again.units.insert(first, last);
        }
        let known = self.memory.and_then(|memory| memory.state.step(&step.path, at.phase));
        again.failed.extend(known.into_iter().flat_map(|known| known.units.iter().copied()));
        Ok(again)
    }
}

#[cfg(test)]
mod tests {
    use crate::history::{History, unit};
    use refloat_base::ids::RunId;
    use refloat_base::secret::Redactor;
    use refloat_event::UnitPhase;

    use super::*;

    fn after(outcomes: &[Option<Outcome>], effect: RerunEffect) -> ResumeDecision {
        let mut history = History::opened();
        history.step("fence", UnitPhase::Apply, &["a"]);
        for (n, outcome) in (1..).zip(outcomes) {
            let unit = Unit { attempt: n, ..unit("fence", "a", UnitPhase::Apply) };
            history.start(&unit);
            if let Some(outcome) = outcome {
                history.end(&unit, outcome.clone());
            }
        }
        assert_eq!(unit("fence", "a", UnitPhase::Apply).run, RunId::parse("r1").expect("an id"));
        turn(history.state(), &unit("fence", "a", UnitPhase::Apply), effect)
    }

    #[test]
    fn nothing_runs_a_second_time_that_may_have_run_unless_that_is_harmless() {
        let why = || Redactor::default().reason(ReasonCode::ActionFailed, "why");
        let failed = || Some(Outcome::Failed { reason: why() });
        let unknown = || Some(Outcome::Unknown { reason: why() });
        let rows = [
            (vec![], RerunEffect::Once, ResumeDecision::Start(1)),
            (vec![None], RerunEffect::Once, ResumeDecision::Ask(1)),
            (vec![Some(Outcome::Changed)], RerunEffect::Once, ResumeDecision::Done("changed")),
            (vec![Some(Outcome::Ok)], RerunEffect::Idempotent, ResumeDecision::Done("ok")),
            (vec![Some(Outcome::Ok)], RerunEffect::Reads, ResumeDecision::Start(2)),
            (vec![failed()], RerunEffect::Once, ResumeDecision::Start(2)),
            (vec![failed(), None], RerunEffect::Once, ResumeDecision::Ask(2)),
            (vec![failed(), failed()], RerunEffect::Once, ResumeDecision::Start(3)),
            (vec![unknown()], RerunEffect::Idempotent, ResumeDecision::Doubt(1)),
            (vec![unknown()], RerunEffect::Once, ResumeDecision::Doubt(1)),
        ];
        for (outcomes, effect, expected) in rows {
            assert_eq!(after(&outcomes, effect), expected, "{outcomes:?} {effect:?}");
        }
    }
}

//! Sorts the hosts of an action by what [`decide`] says of each. An attempt in doubt is settled by its host, or by `done_when`.

use crate::decide::attempt::{Attempt, Decision};
use crate::outputs::{self, replay_unit};
use crate::position::WalkPosition;
use crate::run::Run;
use crate::stop::{Halt, RunStop, StopKind, worse};
use crate::units::lost_terminal;
use refloat_action::fleet::Placement;
use refloat_action::{ActionError, RerunEffect};
use refloat_base::reason::ReasonCode;
use refloat_event::{EventKind, Outcome, Unit};
use refloat_runbook::Step;
use refloat_transport::{FencedUnit, LinkError};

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
    pub(crate) async fn sort_placements(
        &self,
        at: &WalkPosition,
        step: &Step,
        placements: Vec<Placement>,
        effect: RerunEffect,
    ) -> Result<SortedPlacements, Halt> {
        let mut sorted = SortedPlacements::default();
        for placement in placements {
            let first = at.unit(self.log.run(), step, &placement);
            let mut decision = self.units().decide_on(at, &first, effect);
            let nth = |attempt| Attempt { placement: placement.clone(), unit: Unit { attempt, ..first.clone() } };
            if let (Decision::AskHost(attempt), true) = (&decision, step.flow.terminal) {
                self.log
                    .end(nth(*attempt).unit.key(), lost_terminal(&self.log), outputs::none(self.redactor()), 0)
                    .await?;
                decision = Decision::Doubt(*attempt);
            }
            if let Decision::AskHost(attempt) = decision
                && Box::pin(self.drop_if_needless(at, step, &nth(attempt))).await?
            {
                decision = Decision::Start(attempt + 1);
            }
            match decision {
                Decision::Start(attempt) => sorted.fresh.push(nth(attempt)),
                Decision::AskHost(attempt) => sorted.asked.push(nth(attempt)),
                Decision::Done { has_changed } => {
                    sorted.changed |= has_changed;
                    if let Some(unit) = self.log.with_state(|state| state.last_attempt(&first).cloned()) {
                        replay_unit(at, step, &unit)?;
                    }
                }
                Decision::Failed(attempt) => {
                    let unit = self.log.with_state(|state| state.unit(&nth(attempt).unit.key()).cloned());
                    let Some((unit, end)) = unit.as_ref().and_then(|unit| Some((unit, unit.end.as_ref()?))) else {
                        continue;
                    };
                    let stop = self.failed_before(step, unit, &end.outcome);
                    outputs::keep_failure(self.redactor(), at, step, &stop);
                    sorted.failed = Some(match sorted.failed.take() {
                        None => stop,
                        Some(first) => RunStop { tried: first.tried.max(stop.tried), ..worse(first, stop) },
                    });
                }
                Decision::Doubt(attempt) => match self.units().host_record(at, step, &nth(attempt)).await {
                    Some(FencedUnit::Running | FencedUnit::Ended { .. }) => sorted.asked.push(nth(attempt)),
                    Some(FencedUnit::Never) => sorted.fresh.push(nth(attempt + 1)),
                    Some(FencedUnit::Lost) | None if effect == RerunEffect::Idempotent => {
                        sorted.fresh.push(nth(attempt + 1));
                    }
                    Some(FencedUnit::Lost) | None => {
                        if !self.is_seen_done(at, step, &nth(attempt)).await? {
                            return Err(self.doubt(step, &placement, attempt).into());
                        }
                    }
                },
            }
        }
        Ok(sorted)
    }

    /// Ends an attempt that has never reached its host, if `done_when` holds there by now. Returns whether it has.
    async fn drop_if_needless(&self, at: &WalkPosition, step: &Step, attempt: &Attempt) -> Result<bool, Halt> {
        let is_needless = !step.done_when.is_empty()
            && matches!(self.guards().done_on(at, step, &attempt.placement.subject).await, Ok(Some(_)))
            && matches!(self.units().host_record(at, step, attempt).await, Some(FencedUnit::Never));
        if is_needless {
            let reason = self.redactor().reason(ReasonCode::NotStarted, "it was recorded by a process that has ended");
            self.log
                .end(attempt.unit.key(), Outcome::Unreachable { reason }, outputs::none(self.redactor()), 0)
                .await?;
        }
        Ok(is_needless)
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

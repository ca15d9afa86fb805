//! The checks that stand between a step and its change of a host. A new check is a variant of [`Check`], with its place in
//! [`CHECKS`].

use crate::decide::attempt::Attempt;
use crate::decide::begun::goes_on_from_journal;
use crate::decide::rolled_back::first_rolled_back;
use crate::position::{WalkPosition, is_in_always};
use crate::run::Run;
use crate::stop::{Halt, RunStop, StopKind};
use refloat_action::RerunEffect;
use refloat_base::ids::UnitKey;
use refloat_base::reason::ReasonCode;
use refloat_event::UnitPhase;
use refloat_runbook::Step;

/// In their order. Those that wait for a person come before those that ask a host, since a wait makes each earlier reading old.
const CHECKS: [Check; 12] = [
    Check::NothingRolledBack,
    Check::NothingReleased,
    Check::SameSecrets,
    Check::Consent,
    Check::Approval,
    Check::Evidence,
    Check::Advice,
    Check::Lock,
    Check::MarkedAttempts,
    Check::Still,
    Check::Stopped,
    Check::NotCancelled,
];

#[derive(Clone, Copy, Debug)]
enum Check {
    /// A plain resume does not repeat what `on_failure` has undone, and the change may need that.
    NothingRolledBack,
    /// Nor does it take again what an `always` has released, such as a drain.
    NothingReleased,
    /// A resume asks for a secret again, and half of the hosts must not get another.
    SameSecrets,
    /// A destructive run needs a yes, also if no gate of its runbook has asked for one.
    Consent,
    /// A server may require approvers, whatever the runbook says.
    Approval,
    /// The world has moved on in each gap, so what the change rests on is asked again.
    Evidence,
    /// A recovery must do what `quorum` has advised, with the backups that it asked for.
    Advice,
    /// Runs take turns. It follows the checks above, so that a run which they refuse takes no host from another. Its question
    /// about a takeover is a gap, after which the evidence is asked again.
    Lock,
    /// A person may have marked an attempt as failed that its host knows to be at work. It needs the lock.
    MarkedAttempts,
    /// The author wants these guards to hold at the last moment.
    Still,
    /// Something may have started a service that the run has stopped, and whose files it is about to change.
    Stopped,
    /// Ctrl-C may have come during any of the others.
    NotCancelled,
}

impl Check {
    fn applies_to(self, effect: RerunEffect) -> bool {
        effect != RerunEffect::Reads || matches!(self, Self::Still | Self::NotCancelled)
    }
}

impl Run {
    /// Stops the run unless these attempts, which no host has begun, may start.
    pub(super) async fn check_before_start(
        &self,
        at: &WalkPosition,
        step: &Step,
        effect: RerunEffect,
        starting: &[Attempt],
    ) -> Result<(), Halt> {
        if starting.is_empty() {
            return Ok(());
        }
        let hosts: Vec<String> = starting.iter().map(|attempt| attempt.placement.subject.clone()).collect();
        let executors: Vec<&str> = starting.iter().map(|attempt| attempt.placement.executor.as_str()).collect();
        let keys: Vec<UnitKey> = starting.iter().map(|attempt| attempt.unit.key()).collect();
        let is_cleanup = self.plan.runbook.around(step).iter().any(|group| is_in_always(group, step));
        for check in CHECKS.into_iter().filter(|check| check.applies_to(effect)) {
            match check {
                Check::NothingRolledBack | Check::NothingReleased if is_cleanup || !goes_on_from_journal(at, step) => {}
                Check::NothingRolledBack => self.require_nothing_rolled_back(Some(step))?,
                Check::NothingReleased => self.require_nothing_released(at)?,
                Check::SameSecrets => self.require_same_secrets(at, step)?,
                Check::Consent => Box::pin(self.require_consent(at, step)).await?,
                Check::Approval => Box::pin(self.gates().approve_first_change(at, step)).await?,
                Check::Evidence => Box::pin(self.recheck(at, step, &hosts, &keys)).await?,
                Check::Advice => Box::pin(self.guards().keep_advice(at, step, &hosts)).await?,
                Check::Lock => {
                    let gaps = self.progress.gaps.count();
                    self.locks().acquire(at, &step.path).await?;
                    if self.progress.gaps.count() > gaps {
                        Box::pin(self.recheck(at, step, &hosts, &keys)).await?;
                    }
                }
                Check::MarkedAttempts => self.units().check_marked_attempts(at, step, starting).await?,
                Check::Still => self.guards().recheck_still(at, step).await?,
                Check::Stopped => Box::pin(self.guards().require_stopped(at, step, &executors)).await?,
                Check::NotCancelled => self.cancel.refuse_new_work().await?,
            }
        }
        Ok(())
    }

    fn require_nothing_released(&self, at: &WalkPosition) -> Result<(), RunStop> {
        let Some(always) = &at.redo.released_by else { return Ok(()) };
        let why = format!("`{always}` has run, and may have reversed the earlier steps of its group");
        let retry = format!("to run them again: refloat resume {} --retry-failed", self.log.run());
        Err(RunStop::new(StopKind::Unready, ReasonCode::ActionBlocked, why).next(retry))
    }

    /// Keeps a plain resume from going on to a step, or to its end, without the changes that were undone.
    pub(crate) fn require_nothing_rolled_back(&self, before: Option<&Step>) -> Result<(), RunStop> {
        let Some(memory) = self.memory.as_ref().filter(|memory| !memory.again.goes_on()) else { return Ok(()) };
        // after `on_failure: continue`, the runbook itself goes on without them
        if !self.progress.went_on.lock().is_empty() {
            return Ok(());
        }
        let Some(undone) = first_rolled_back(&self.plan.runbook, &memory.state, before) else { return Ok(()) };
        // `on_failure` has to finish a rollback that was cut off
        let is_cut_off = memory.state.open_units().any(|unit| unit.start.unit.phase == UnitPhase::Undo);
        let kind = if is_cut_off { StopKind::Failed } else { StopKind::Unready };
        let why = format!("`{}` was undone after a failure, and the run cannot go on without it", undone.path);
        let retry = format!("to run it again: refloat resume {} --retry-failed", self.log.run());
        Err(RunStop::new(kind, ReasonCode::ActionBlocked, why).next(retry))
    }
}

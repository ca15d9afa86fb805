//! The checks that stand between a step and its change of a host. A new check is a variant of [`Check`], with its place in
//! [`CHECKS`].

use crate::decide::attempt::Attempt;
use crate::position::WalkPosition;
use crate::run::Run;
use crate::stop::Halt;
use refloat_action::RerunEffect;
use refloat_base::ids::UnitKey;
use refloat_runbook::Step;

/// In their order. Those that wait for a person come before those that ask a host, since a wait makes each earlier reading old.
const CHECKS: [Check; 10] = [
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
    /// Runs take turns. It follows the checks above, so that a run which they refuse takes no host from another.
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
        for check in CHECKS.into_iter().filter(|check| check.applies_to(effect)) {
            match check {
                Check::SameSecrets => self.require_same_secrets(at, step)?,
                Check::Consent => Box::pin(self.require_consent(at, step)).await?,
                Check::Approval => Box::pin(self.gates().approve_first_change(at, step)).await?,
                Check::Evidence => Box::pin(self.recheck(at, step, &hosts, &keys)).await?,
                Check::Advice => Box::pin(self.guards().keep_advice(at, step, &hosts)).await?,
                Check::Lock => self.locks().acquire(at, &step.path).await?,
                Check::MarkedAttempts => self.units().check_marked_attempts(at, step, starting).await?,
                Check::Still => self.guards().recheck_still(at, step).await?,
                Check::Stopped => Box::pin(self.guards().require_stopped(at, step, &executors)).await?,
                Check::NotCancelled => self.cancel.refuse_new_work().await?,
            }
        }
        Ok(())
    }
}

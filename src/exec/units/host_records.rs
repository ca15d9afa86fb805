//! Checks the records that hosts keep of units started by an earlier process.

use crate::decide::attempt::Attempt;
use crate::outputs;
use crate::position::WalkPosition;
use crate::stop::{Halt, RunStop, StopKind};
use refloat_action::{Action, PreparedAction, RerunEffect};
use refloat_base::reason::ReasonCode;
use refloat_base::task::join_all;
use refloat_event::{Outcome, RunState};
use refloat_runbook::Step;
use refloat_transport::{FencedUnit, HostCommand};

use super::Units;

/// Tests whether a unit key is claimed in the runner's folder.
const CLAIMED: &str = "[ -e \"$_root/$1/$2\" ]";

impl Units<'_> {
    /// The boot ID of the host when an earlier process started the attempt.
    fn boot(&self, attempt: &Attempt) -> Option<String> {
        self.log.with_state(|state| state.unit(&attempt.unit.key())?.boot.clone())
    }

    /// The boot IDs of attempts that must not run twice. After a reboot the host may have lost their records.
    pub(crate) fn boots(&self, action: &dyn Action, attempts: &[Attempt]) -> Vec<Option<String>> {
        attempts
            .iter()
            .map(|attempt| if action.effect() == RerunEffect::Once { self.boot(attempt) } else { None })
            .collect()
    }

    /// The host's record of an attempt, if the host can be asked.
    pub(crate) async fn host_record(&self, at: &WalkPosition, step: &Step, attempt: &Attempt) -> Option<FencedUnit> {
        if step.flow.terminal {
            return None;
        }
        let login = at.login(step, &attempt.placement).ok()?;
        let link = self.hosts.link(&attempt.placement.executor)?;
        match link.fence(&attempt.unit.key(), login.user.as_deref()).await.ok()? {
            // after a reboot the record may be lost
            FencedUnit::Never if self.boot(attempt).is_some_and(|boot| boot != link.facts().boot_id) => {
                Some(FencedUnit::Lost)
            }
            record => Some(record),
        }
    }

    /// Refuses to retry an attempt that a person marked as failed if its host says that it runs or succeeded. Fences
    /// it otherwise.
    pub(crate) async fn check_marked_attempts(
        &self,
        at: &WalkPosition,
        step: &Step,
        fresh: &[Attempt],
    ) -> Result<(), Halt> {
        for Attempt { placement, unit } in fresh {
            let Some(former) = unit.previous_attempt() else { continue };
            let key = former.key();
            let marked = |state: &RunState| state.unit(&key)?.end.as_ref()?.marked_by.clone();
            let (Some(by), Some(link)) = (self.log.with_state(marked), self.hosts.link(&placement.executor)) else {
                continue;
            };
            let Ok(login) = at.login(step, placement) else { continue };
            let path = &step.path;
            let run = self.log.run();
            let (seen, next) = match link.fence(&key, login.user.as_deref()).await {
                Ok(FencedUnit::Running) => {
                    ("still runs", format!("when it has ended there: refloat resume {run} --retry-failed"))
                }
                Ok(FencedUnit::Ended { exit: 0 }) => {
                    ("succeeded", format!("to continue without it: refloat resume {run} --skip {path}"))
                }
                // the record is gone or the host cannot be asked, so trust the operator's mark
                Ok(FencedUnit::Never | FencedUnit::Ended { .. } | FencedUnit::Lost) | Err(_) => continue,
            };
            let attempt = former.attempt;
            let why =
                format!("{placement}: {by} marked attempt {attempt} as failed, but the host reports that it {seen}");
            let stop = RunStop::new(StopKind::Unknown, ReasonCode::Conflict, why)
                .next(format!("check on {} what `{path}` did", placement.executor))
                .next(next);
            return Err(stop.on([placement.subject.clone()]).into());
        }
        Ok(())
    }

    /// Whether each attempt is claimed on its host. Then it has begun there, whatever guards see now.
    pub(crate) async fn claimed(&self, at: &WalkPosition, step: &Step, attempts: &[Attempt]) -> Vec<bool> {
        let asked = attempts.iter().map(|attempt| async move {
            let executor = &attempt.placement.executor;
            let Ok(login) = at.login(step, &attempt.placement) else { return false };
            let Some(link) = self.hosts.link(executor) else { return false };
            let ask = HostCommand {
                call: "claimed",
                script: CLAIMED.to_owned(),
                argv: Some(vec![self.log.run().to_string(), attempt.unit.key().to_string()]),
                user: login.user,
                ..HostCommand::default()
            };
            link.ask(&ask).await.is_ok_and(|answer| answer.exit == 0)
        });
        join_all(asked).await
    }

    /// Replaces attempts that an earlier process staged but never began: their staged copies are gone.
    pub(crate) async fn restage(
        &self,
        attempts: &mut [Attempt],
        ready: &[Box<dyn PreparedAction>],
        begun: &[bool],
    ) -> Result<(), Halt> {
        for ((attempt, ready), begun) in attempts.iter_mut().zip(ready).zip(begun) {
            let key = attempt.unit.key();
            let open = self.log.with_state(|state| state.unit(&key).is_some_and(|unit| unit.end.is_none()));
            if *begun || !ready.two_phase() || !open {
                continue;
            }
            let reason =
                self.log.redactor().reason(ReasonCode::NotStarted, "it was staged by a process that has ended");
            self.log.end(key, Outcome::Unreachable { reason }, outputs::none(self.log.redactor()), 0).await?;
            attempt.unit.attempt += 1;
        }
        Ok(())
    }
}

//! Becomes each user that steps run as, before the first step. Passwords are asked for only here.

use std::collections::HashMap;
use std::sync::atomic::Ordering;

use indexmap::IndexSet;

use crate::cancel::CancelLevel;
use crate::position::WalkPosition;
use crate::runbook_lock;
use crate::stop::{Halt, RunStop, StopKind};
use refloat_base::reason::Reason;
use refloat_base::task::join_all;
use refloat_event::{RunState, UnitState};
use refloat_plan::{self as plan, PlacedStep};
use refloat_transport::LinkError;

use super::Preflight;

/// A step for whose user a host has no password that works.
pub(crate) struct DeniedStep<'a> {
    pub(crate) of: PlacedStep<'a>,
    pub(crate) error: LinkError,
}

impl<'a> Preflight<'a> {
    /// Becomes the users of all steps on the connected hosts. Returns only password failures: after other errors, an earlier step
    /// may still create the user.
    pub(crate) async fn become_users(&self, at: &WalkPosition) -> Result<Vec<DeniedStep<'a>>, Halt> {
        let skipped = |step: &_| self.skips.reason(step).is_some();
        let steps = plan::as_other_users(&self.plan.runbook.steps, &mut at.scope.ahead(), &skipped);
        let key = |one: &PlacedStep<'_>| (one.placement.executor.clone(), one.user.clone().unwrap_or_default());
        let users: IndexSet<(String, String)> = steps.iter().map(key).collect();
        let tried = join_all(users.into_iter().map(|(host, user)| async move {
            let link = self.hosts.link(&host)?;
            let Err(error) = link.become_user(&user).await else {
                if user == "root" && self.plan.inventory.host(&host).is_some() && runbook_lock::has_lock(self.plan) {
                    self.hosts.shares_lock.store(true, Ordering::SeqCst);
                    link.share_lock();
                }
                return None;
            };
            matches!(error, LinkError::Password { .. }).then_some(((host, user), error))
        }));
        let errors: HashMap<_, _> = tokio::select! {
            biased;
            tried = tried => tried.into_iter().flatten().collect(),
            () = self.cancel.reached(CancelLevel::NoNewWork) => return Err(RunStop::cancelled("cancelled").into()),
        };
        if !errors.is_empty() {
            self.log.note(None, "to give a password, use -K or set `become_password` in the inventory").await?;
        }
        Ok(steps.into_iter().filter_map(|of| Some(DeniedStep { error: errors.get(&key(&of))?.clone(), of })).collect())
    }

    /// Refuses a run that lacks a password for a pending change, or for asking a host about an unresolved unit.
    pub(crate) fn require_passwords(&self, at: &WalkPosition, denied: &[DeniedStep<'_>]) -> Result<(), RunStop> {
        let is_needed = |of: &PlacedStep<'_>| {
            let is_it = |unit: &UnitState| {
                unit.start.unit.step == of.step.path && unit.start.unit.on.as_ref() == Some(&of.placement.executor)
            };
            let is_open = |state: &RunState| state.units().filter(|unit| unit.is_unresolved()).any(is_it);
            // a copy only reads on its source host, but still needs access there
            let acts = !of.reads || of.step.transfer().is_some();
            let comes = of.certain && of.unless.is_empty() && acts && !self.is_over(at, of.step);
            comes || self.log.with_state(is_open)
        };
        let mut told = IndexSet::new();
        let against = denied
            .iter()
            .filter(|DeniedStep { of, error }| {
                is_needed(of) && told.insert((&of.placement.executor, error.to_string()))
            })
            .map(|DeniedStep { of, error }| error.reason().prefixed(format!("{}, {}", of.step.path, of.placement)));
        let Some(why) = Reason::join(against) else { return Ok(()) };
        let stop = RunStop::of(StopKind::Unready, why.prefixed("not ready"));
        Err(match self.memory {
            Some(_) => stop.next(format!("to continue with the password: refloat resume {} -K", self.log.run())),
            None => stop.next("to see everything that is missing: `refloat check` with the same arguments"),
        })
    }
}

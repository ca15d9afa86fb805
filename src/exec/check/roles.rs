//! Rehearses a runbook again with other hosts in the roles of its outage, since any server may be the survivor.

use std::collections::HashSet;
use std::sync::Arc;

use crate::stop::Halt;
use refloat_action::fleet::Placement;
use refloat_base::health::Health;
use refloat_base::reason::{Reason, ReasonCode};
use refloat_base::task::join_all;
use refloat_event::{EventKind, Obstacle, RunState, Unit};
use refloat_plan::{Plan, StepNeed};
use refloat_runbook::JudgeKind;

use super::asking::Asked;
use super::{Check, DryRunOptions};

/// The outage of `rehearse`, on other hosts.
#[derive(Clone, Debug)]
pub struct Rehearsal {
    /// The params that differ, such as `lost=db-1,db-2`.
    pub params: String,
    pub plan: Result<Arc<Plan>, Reason<String>>,
}

/// The place of a dry run among the rehearsals of one check.
#[derive(Clone, Debug)]
pub enum RehearsalRole {
    /// It speaks for the check, so it also looks at the steps of an outage, and at these other rehearsals.
    First(Vec<Rehearsal>),
    /// One of those. It has the requirements that the first has found to be met.
    Other(HashSet<StepNeed>),
}

impl Default for RehearsalRole {
    fn default() -> Self {
        Self::First(Vec::new())
    }
}

/// An obstacle that outlives its dry run.
struct Found {
    step: String,
    host: Option<String>,
    why: Reason<String>,
}

impl Found {
    fn all(state: &RunState) -> Vec<Self> {
        let own = |Obstacle { step, host, reason }: Obstacle<'_>| Self {
            step: step.to_owned(),
            host: host.map(str::to_owned),
            why: reason.draft(),
        };
        state.obstacles().into_iter().map(own).collect()
    }

    /// Whether both have one cause. Their texts may differ, as by the ID of the run.
    fn is_like(&self, other: &Self) -> bool {
        let is_same_host = self.host == other.host
            || !self.why.unreachable.is_empty() && self.why.unreachable == other.why.unreachable;
        is_same_host
            && self.why.code == other.why.code
            && (self.why.subject == other.why.subject || self.step == other.step)
    }
}

impl Check<'_> {
    /// Records the obstacles that only another rehearsal meets.
    pub(super) async fn look_at_other_roles(&self, rehearsals: &[Rehearsal]) -> Result<(), Halt> {
        if !self.run.log.with_state(|state| self.awaits_any_outage(state)) {
            return Ok(());
        }
        let found = self.run.cancel.unless_stopped(join_all(rehearsals.iter().map(|one| self.rehearse(one)))).await?;
        let mut known = self.run.log.with_state(Found::all);
        for (rehearsal, obstacles) in rehearsals.iter().zip(found) {
            for one in obstacles {
                if !known.iter().any(|other| one.is_like(other)) {
                    self.record_other(&one, &rehearsal.params).await?;
                    known.push(one);
                }
            }
        }
        Ok(())
    }

    /// Whether each host could still survive the next outage. A drift on one may have made the cluster degraded.
    fn awaits_any_outage(&self, state: &RunState) -> bool {
        let is_degraded = state.diagnosis().is_some_and(|found| found.state == Health::Degraded);
        !self.is_real_outage(state) || is_degraded && !self.dry.now && self.run.hosts.unreachable().is_empty()
    }

    /// Whether guards can show no obstacle that the first rehearsal has missed: a symptom, or the proof of an earlier change.
    pub(super) fn adds_nothing(&self, asked: Asked) -> bool {
        matches!(self.dry.roles, RehearsalRole::Other(_))
            && match asked {
                Asked::Judge(judge) => judge == JudgeKind::Symptom,
                Asked::Wait(_) | Asked::Afterwards | Asked::Until => self.dry.known().changes.all().next().is_some(),
            }
    }

    async fn rehearse(&self, rehearsal: &Rehearsal) -> Vec<Found> {
        let failed = |why| vec![Found { step: String::new(), host: None, why }];
        let plan = match &rehearsal.plan {
            Ok(plan) => Arc::clone(plan),
            Err(why) => return failed(why.clone()),
        };
        let met = self.dry.known().asked.iter().filter(|need| need.step.is_empty()).cloned().collect();
        let dry = DryRunOptions {
            rehearsed: self.dry.rehearsed.clone(),
            roles: RehearsalRole::Other(met),
            ..DryRunOptions::default()
        };
        match (self.dry.in_memory)(plan, dry, Arc::clone(&self.run.hosts.transport), self.run.cancel.clone()).await {
            Ok((closed, state)) => match Found::all(&state) {
                all if all.is_empty() && state.ready() != Some(true) => failed(closed.reason.draft()),
                all => all,
            },
            Err(error) => failed(Reason::new(ReasonCode::GuardUnknown, format!("cannot be checked: {error}"))),
        }
    }

    async fn record_other(&self, Found { step, host, why }: &Found, params: &str) -> Result<(), Halt> {
        let steps = self.run.plan.runbook.all_steps();
        let Some(step) = steps.iter().find(|own| own.path == *step).or(steps.first()) else { return Ok(()) };
        let unit = self.at.unit(self.run.log.run(), step, &Placement::at(host.as_deref().unwrap_or_default()));
        let unit = if host.is_some() { unit } else { Unit { about: None, on: None, ..unit } };
        let forecast = self.blocked(&why.clone().prefixed(format!("with {params}")));
        Ok(self.run.record([EventKind::UnitForeseen { unit, forecast, perhaps: None, sends: None }]).await?)
    }
}

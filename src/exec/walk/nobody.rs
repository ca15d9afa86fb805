//! Keeps a guard, a change and a whole run from passing without the hosts that it names.

use crate::position::WalkPosition;
use crate::run::Run;
use crate::stop::{RunStop, StopKind, how_to_skip};
use refloat_base::reason::{Reason, ReasonCode};
use refloat_event::{RunState, SkipReason, UnitPhase};
use refloat_inventory::HostName;
use refloat_runbook::{ReachPolicy, RiskLevel, Step};

/// Stops at a step without hosts if it only asks, unless the runbook allows none.
pub(super) fn require_hosts(at: &WalkPosition, step: &Step) -> Result<(), RunStop> {
    refuse(step, at.scope.unasked(step))
}

/// Stops at a change that would be left out for want of hosts, and at a guard that narrows its hosts to an empty group.
pub(super) fn require_named(at: &WalkPosition, step: &Step, hosts: &[String]) -> Result<(), RunStop> {
    if !at.late
        && let Some(why) = at.scope.dropped(step)
    {
        let stop = RunStop::of(StopKind::Refused, Reason::new(ReasonCode::NoHosts, why).about(&step.path));
        return Err(stop.next(how_to_skip(&at.scope.run().id, &[&step.path])));
    }
    refuse(step, if step.hosts.is_none() || !hosts.is_empty() { at.scope.nobody_named(step) } else { None })
}

fn refuse(step: &Step, why: Option<String>) -> Result<(), RunStop> {
    why.map_or(Ok(()), |why| {
        Err(RunStop::of(
            StopKind::Refused,
            Reason::new(ReasonCode::GuardUnknown, format!("cannot tell: {why}")).about(&step.path),
        ))
    })
}

impl Run {
    /// Whether a guard asks a host that its batch or the `when` of its group leaves out. One that has failed stays out.
    pub(super) fn asks_anyway(&self, at: &WalkPosition, step: &Step, host: &str) -> bool {
        let names_it =
            step.names_hosts && !step.own_guards().is_empty() && !at.late && step.reach != ReachPolicy::Later;
        names_it && !self.log.with_state(|state| state.left().iter().any(|left| left.host == host))
    }

    /// The first step that lacked its hosts, if the run has reached no host and has nothing to show for that.
    pub(crate) fn reached_nobody(&self, at: &WalkPosition) -> Option<(&Step, RunStop)> {
        let is_host = |host: &&String| *host != HostName::CONTROLLER;
        // to a survey, silence is a finding
        let is_survey = self.plan.runbook.risk.value == RiskLevel::ReadOnly && !self.plan.runbook.outputs.is_empty();
        if is_survey || self.hosts.links.keys().filter(is_host).any(|host| self.hosts.link(host).is_some()) {
            return None;
        }
        let skipped =
            |state: &RunState, step: &Step| Some(state.step(&step.path, UnitPhase::Apply)?.stage.skipped()?.0);
        let lacks_hosts = |step: &&Step| {
            let asks = step.and_inside().iter().any(|one| one.touches_hosts());
            asks && matches!(
                self.log.with_state(|state| skipped(state, step)),
                Some(SkipReason::NoHosts | SkipReason::Unreachable)
            )
        };
        let steps: Vec<&Step> = self.plan.runbook.all_steps().into_iter().filter(lacks_hosts).collect();
        // the controller may act in the place of hosts, and a duty waits for them
        let has_worked = self.log.with_state(|state| {
            let is_about_host = |about: &Option<String>| about.as_ref().is_some_and(|host| is_host(&host));
            let foreseen = state.forecasts().iter().filter(|one| one.unit.on.as_deref() == Some(HostName::CONTROLLER));
            state.open_duties().next().is_some()
                || state
                    .units()
                    .map(|unit| &unit.start.unit)
                    .filter(|unit| unit.on.is_some())
                    .chain(foreseen.map(|one| &one.unit))
                    .any(|unit| is_about_host(&unit.about))
        });
        let unreachable = self.hosts.unreachable();
        if unreachable.is_empty() {
            let vacant = |step: &'_ Step| {
                step.hosts
                    .as_ref()
                    .filter(|hosts| at.scope.around(&step.path).nobody(hosts).is_some())
                    .map(refloat_inventory::Selector::text)
            };
            if has_worked {
                return None;
            }
            let (step, hosts) = steps.into_iter().find_map(|step| Some((step, vacant(step)?)))?;
            let why = format!("no host was reached: `{hosts}` has none; check the inventory");
            return Some((step, RunStop::new(StopKind::Refused, ReasonCode::NoHosts, why)));
        }
        let is_owed = steps.iter().any(|step| step.reach == ReachPolicy::Later);
        let acts_here = |step: &Step| {
            step.changes_hosts() && step.hosts.as_ref().is_some_and(|on| on.single_name() == Some(HostName::CONTROLLER))
        };
        let step = steps.first()?;
        if has_worked || is_owed || self.plan.runbook.all_steps().into_iter().any(acts_here) {
            return None;
        }
        let why = Reason::new(
            ReasonCode::Unreachable,
            format!("no host was reached: unreachable: {}", unreachable.join(", ")),
        );
        Some((step, RunStop::of(StopKind::Unreachable, Reason { unreachable, ..why })))
    }
}

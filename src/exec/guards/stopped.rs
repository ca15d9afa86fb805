//! `check_stopped`: a stop guards the later changes in its group, until the run starts the service.

use crate::position::{WalkPosition, is_within};
use crate::stop::{Halt, RunStop, StopKind};
use refloat_action::ServiceAction;
use refloat_action::fleet::Placement;
use refloat_action::guard::GuardTruth;
use refloat_base::hooks;
use refloat_base::reason::ReasonCode;
use refloat_base::task::join_all;
use refloat_event::{RunState, UnitPhase};
use refloat_runbook::{Step, StepBody};

use super::{Guards, failures};

fn service(step: &Step) -> Option<&ServiceAction> {
    if let StepBody::Action(action) = &step.body { action.as_service() } else { None }
}

fn restarts(step: &Step, stop: &Step) -> bool {
    service(step).zip(service(stop)).is_some_and(|(step, stop)| step.starts(stop))
}

/// Whether a stop guards a later step.
fn guards(stop: &Step, step: &Step) -> bool {
    service(stop).is_some_and(ServiceAction::checks_stopped)
        && hooks::of(&stop.path) == hooks::of(&step.path)
        && stop.path.rsplit_once('/').is_none_or(|(group, _)| is_within(&step.path, group))
        && !restarts(step, stop)
}

/// Whether a stop has succeeded on a host, and none of `starts` has been tried there since.
fn stands(state: &RunState, stop: &Step, starts: &[&Step], host: &str) -> bool {
    let units = state.units().filter(|unit| {
        let of = &unit.start.unit;
        of.phase == UnitPhase::Apply
            && of.on.as_deref() == Some(host)
            && (of.step == stop.path || starts.iter().any(|start| start.path == of.step))
            && !state.is_undone(of)
    });
    units.last().is_some_and(|last| {
        last.start.unit.step == stop.path && last.end.as_ref().is_some_and(|end| end.outcome.is_good())
    })
}

impl Guards<'_> {
    /// Refuses a change on these hosts if a service runs there that must stay stopped.
    pub(crate) async fn require_stopped(&self, at: &WalkPosition, step: &Step, hosts: &[&str]) -> Result<(), Halt> {
        let stops = self.standing_stops(step, hosts);
        join_all(stops.into_iter().map(|(stop, host)| self.require_stopped_on(at, stop, host)))
            .await
            .into_iter()
            .collect()
    }

    /// The stops that guard a step, each with a host on which the run has not started the service since.
    pub(crate) fn standing_stops<'h>(&self, step: &Step, hosts: &[&'h str]) -> Vec<(&Step, &'h str)> {
        let all = self.plan.runbook.all_steps();
        let mut stops = Vec::new();
        for &stop in all.iter().take_while(|other| other.path != step.path).filter(|stop| guards(stop, step)) {
            let starts: Vec<&Step> = all.iter().copied().filter(|other| restarts(other, stop)).collect();
            let hosts = hosts.iter().filter(|host| self.log.with_state(|state| stands(state, stop, &starts, host)));
            stops.extend(hosts.map(|host| (stop, *host)));
        }
        stops
    }

    /// Asks the service manager, and the stop's `verify` for a process that was started by hand.
    async fn require_stopped_on(&self, at: &WalkPosition, stop: &Step, host: &str) -> Result<(), Halt> {
        let (StepBody::Action(action), Some(link)) = (&stop.body, self.hosts.link(host)) else { return Ok(()) };
        let at = &at.with(at.scope.around(&stop.path).of_items(at.scope.items().cloned()));
        let hosts = [host.to_owned()];
        let Some(service) =
            at.prepare(&**action, stop, [&Placement::at(host)])?.pop().and_then(|prepared| prepared.service())
        else {
            return Ok(());
        };
        let (runs, judged) =
            tokio::join!(service.is_reversed(link.look()), self.judge_once(at, &stop.verify, stop, &hosts));
        let name = &service.name;
        let judged = judged?;
        if matches!(runs, Ok(true)) || judged.iter().any(|judgement| judgement.verdict == GuardTruth::Fails) {
            let why = format!("{host}: something has started {name}, which must stay stopped");
            let then =
                if at.late { "stop it, and try this again" } else { "start a new run, which reads the data anew" };
            let stop = RunStop::new(StopKind::Refused, ReasonCode::ServiceStarted, why).on(hosts);
            return Err(stop.next(format!("pause Puppet or the like, and ask your colleagues; then {then}")).into());
        }
        let unread = runs.err().map(|error| error.to_string());
        match unread.or_else(|| Some(failures(&judged, ReasonCode::GuardUnknown, self.clock.now())?.text)) {
            None => Ok(()),
            Some(why) => {
                let why = format!("{host}: cannot tell whether {name} is still stopped: {why}");
                Err(RunStop::new(StopKind::Refused, ReasonCode::GuardUnknown, why).on(hosts).into())
            }
        }
    }
}

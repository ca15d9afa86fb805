//! Duties: what is owed to a host that could not be reached (`reach: later`) is carried out when it is back, under the
//! run's own plan and unit keys, so that nothing of it happens twice; or a person closes it with a reason.

use std::collections::HashSet;
use std::sync::Arc;

use indexmap::IndexSet;

use crate::base::ids::UnitKey;
use crate::event::{Closed, Duty, EventKind, Phase, RunState, Stage, StepOutcome, UnitState, Verdict};
use crate::inventory::HostName;
use crate::journal::{JournalError, RunLog};
use crate::plan;
use crate::runbook::{Runbook, Step};
use crate::transport::Claims;

use super::cancel::Grade;
use super::execute::{Broken, what_is_done};
use super::halt::Halt;
use super::host_locks;
use super::live::Live;
use super::memory::again;
use super::place::Place;
use super::run::{Run, Setup, changes};

/// What became of a duty.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Served {
    /// It is done, and closed.
    Done,
    /// The host still cannot be reached: it stays open.
    Unreachable(String),
    /// It was begun and did not end well, or was refused: it stays open.
    Stopped(Verdict, String),
}

/// Carries duties out, one after the other: one that fails does not hold up another. `setup.log` is the run's, taken
/// over; `before` is how the run itself ended, if it did.
pub async fn serve_duties(
    setup: Setup,
    duties: &[Duty],
    before: Option<Closed>,
) -> Result<Vec<(Duty, Served)>, Broken> {
    let plan = Arc::clone(&setup.plan);
    let (log, by) = (setup.log.clone(), setup.facts.operator.clone());
    let (mut run, at) = Run::new(setup, Box::new(Live));
    run.replay(&at, &log.state(), &plan.runbook.steps);
    let mut hosts: IndexSet<HostName> = duties.iter().map(|duty| duty.host.as_str().into()).collect();
    for duty in duties {
        let world = at.world.around(&duty.step);
        hosts.extend(plan::asked_by(needed(world.book(), duty), &plan.inventory, &world.known_targets()));
    }
    let hosts: Vec<HostName> = hosts.into_iter().collect();
    run.connect(&at, &hosts).await.map_err(|error| Broken { error, changed: false })?;
    let cancel = run.cancel.clone();
    let result = tokio::select! {
        // first: who leaves stops nothing on the hosts any more
        biased;
        () = cancel.reached(Grade::Leave) => None,
        result = run.serve(&at, duties, before, &by) => Some(result),
    };
    let result = if let Some(result) = result {
        result
    } else {
        run.hosts.links.clear();
        run.record([EventKind::RunClosed(Box::new(run.detached()))]).await.map(|()| run.unserved(duties))
    };
    let changed = run.has_changed_hosts();
    let claims = log.with_state(|state| match state.closed() {
        Some((_, closed)) if result.is_ok() => host_locks::claims(state, closed.verdict, changed),
        _ => Claims::Keep,
    });
    let result = match run.leave(claims).await {
        Ok(()) => result,
        Err(error) => Err(error),
    };
    result.map_err(|error| Broken { error, changed })
}

/// Closes duties without carrying them out.
pub async fn close_duties(
    log: &RunLog,
    duties: &[Duty],
    by: &str,
    reason: &str,
    before: Option<Closed>,
) -> Result<(), JournalError> {
    let closed = duties.iter().map(|duty| EventKind::DutyClosed {
        step: duty.step.clone(),
        host: duty.host.clone(),
        by: by.to_owned(),
        reason: log.redactor().redact(reason),
        done: false,
    });
    log.record(closed.collect()).await?;
    log.record(vec![EventKind::RunClosed(Box::new(end(log, before, &[])))]).await.map(|_| ())
}

/// The steps that a duty is about, and those that are asked again before them.
fn needed<'a>(runbook: &'a Runbook, duty: &Duty) -> Vec<&'a Step> {
    let all = runbook.own_steps();
    let owed: Vec<&Step> = all.into_iter().filter(|step| duty.covers(&step.path, &duty.host)).collect();
    let still = owed.iter().flat_map(|step| &step.still).filter_map(|id| runbook.step(&id.value));
    still.chain(owed.iter().copied()).collect()
}

impl Run {
    async fn serve(
        &self,
        at: &Place,
        duties: &[Duty],
        before: Option<Closed>,
        by: &str,
    ) -> Result<Vec<(Duty, Served)>, JournalError> {
        let mut all = Vec::new();
        let denied = match self.become_users(at).await {
            Ok(denied) => denied,
            // cancelled, which each duty notices
            Err(Halt::Stop(_)) => Vec::new(),
            Err(Halt::Journal(error)) => return Err(error),
        };
        for duty in duties {
            let denied = denied.iter().find(|one| duty.covers(&one.of.step.path, &one.of.placement.subject));
            let served = match self.hosts.links.get(&duty.host) {
                _ if self.cancel.ends().await => {
                    Served::Stopped(Verdict::Cancelled, "cancelled before it started".to_owned())
                }
                Some(Ok(_)) => match denied {
                    Some(one) => Served::Stopped(Verdict::Refused, format!("{}: {}", one.of.step.path, one.error)),
                    None => self.serve_one(at, duty, by).await?,
                },
                Some(Err(error)) => Served::Unreachable(error.to_string()),
                None => Served::Unreachable("not connected".to_owned()),
            };
            all.push((duty.clone(), served));
        }
        let end = end(&self.log, before, &all);
        self.record([EventKind::RunClosed(Box::new(end))]).await?;
        Ok(all)
    }

    /// What became of duties that this process left.
    fn unserved(&self, duties: &[Duty]) -> Vec<(Duty, Served)> {
        let done = |duty: &&Duty| self.log.with_state(|state| !state.open_duties().any(|open| open == *duty));
        let left = || Served::Stopped(Verdict::Detached, "detached".to_owned());
        duties.iter().map(|duty| (duty.clone(), if done(&duty) { Served::Done } else { left() })).collect()
    }

    async fn serve_one(&self, at: &Place, duty: &Duty, by: &str) -> Result<Served, JournalError> {
        let plan = Arc::clone(&self.plan);
        let Some(step) = plan.runbook.all_steps().into_iter().find(|step| step.path == duty.step) else {
            return Ok(Served::Stopped(Verdict::Refused, format!("the run's plan has no step `{}`", duty.step)));
        };
        let others = self.plan.inventory.hosts().map(|host| host.name.as_str()).chain([HostName::CONTROLLER]);
        let others = others.filter(|host| *host != duty.host).map(str::to_owned);
        let at = at.with(at.world.around(&step.path)).without(others);
        let changed = || -> HashSet<UnitKey> {
            let here = |unit: &&UnitState| duty.covers(&unit.start.unit.step, unit.start.unit.host());
            let ended = |unit: &&UnitState| unit.end.is_some();
            let key = |unit: &UnitState| unit.start.key;
            self.log.with_state(|state| changes(&self.plan, state).filter(here).filter(ended).map(key).collect())
        };
        let before = changed();
        match self.each_pass(&at, step, &duty.host).await {
            Ok(Some(why)) => Ok(Served::Stopped(Verdict::Refused, format!("{}: {why}", step.path))),
            Ok(None) => {
                let closed = EventKind::DutyClosed {
                    step: duty.step.clone(),
                    host: duty.host.clone(),
                    by: by.to_owned(),
                    reason: self.redactor().redact("done"),
                    done: true,
                };
                self.record([closed]).await?;
                Ok(Served::Done)
            }
            Err((path, Halt::Stop(stop))) => {
                let verdict =
                    stop.verdict(!changed().is_subset(&before), self.progress().no_return.contains(&duty.host));
                Ok(Served::Stopped(verdict, format!("{path}: {}", stop.reason)))
            }
            Err((_, Halt::Journal(error))) => Err(error),
        }
    }
}

impl Run {
    /// A step in each pass of the loops around it in which it was begun for a host. Gives why nothing was done in any.
    async fn each_pass(&self, at: &Place, step: &Step, host: &str) -> Result<Option<String>, (String, Halt)> {
        let (plan, state) = (Arc::clone(&self.plan), self.log.state());
        let openings = state.step(&step.path, Phase::Apply).into_iter().flat_map(|known| &known.openings);
        let of_host = openings.filter(|opening| opening.hosts.iter().any(|known| known == host));
        let passes: IndexSet<&[u32]> = of_host.map(|opening| &*opening.pass).collect();
        let around = loop_around(&plan.runbook, step);
        let (mut skipped, mut done) = (None, false);
        for pass in passes {
            let mut here = at.in_pass(pass.to_vec());
            if let Some((group, depth)) = around {
                here.world = here.world.of_items(self.items_of(group, pass.get(depth).copied()));
                // in a loop its steps read what was found for the same item
                self.replay(&here, &state, group.members());
            }
            let (went_on, left) = (self.progress().went_on.len(), self.log.with_state(|state| state.left().len()));
            let result = self.step(&here, step).await;
            if let Some((group, depth)) = around {
                let here = at.in_pass(pass[..depth.min(pass.len())].to_vec());
                self.replay_step(&here, &self.log.state(), group);
            }
            result?;
            // the run goes on over some failures, and what is owed is not done by them
            let went_on = self.progress().went_on.drain(went_on..).next();
            if let Some((path, stop)) = went_on {
                return Err((path, stop.into()));
            }
            let gone = |state: &RunState| state.left().get(left..)?.iter().find(|left| left.host == host).cloned();
            if let Some(gone) = self.log.with_state(gone) {
                return Err((gone.step.clone(), again(&gone).into()));
            }
            let outcome = |state: &RunState| match &state.step(&step.path, Phase::Apply)?.stage {
                Stage::Closed { outcome: StepOutcome::Skipped { reason }, .. } => Some(reason.to_string()),
                _ => None,
            };
            match self.log.with_state(outcome) {
                Some(why) => skipped = Some(why),
                None => done = true,
            }
        }
        Ok(skipped.filter(|_| !done))
    }
}

/// The group with a `for_each` around a step, and which number of a pass is its item.
fn loop_around<'a>(book: &'a Runbook, step: &Step) -> Option<(&'a Step, usize)> {
    let around = |other: &&Step| step.path.strip_prefix(&*other.path).is_some_and(|rest| rest.starts_with('/'));
    let around: Vec<&Step> = book.all_steps().into_iter().filter(around).collect();
    let at = around.iter().position(|group| group.flow.for_each.is_some())?;
    Some((around[at], around[..at].iter().filter(|group| group.flow.rolling.is_some()).count()))
}

/// How a run stands that was looked at again: as it ended before; `since` says what for one that had no end.
pub(super) fn as_before(log: &RunLog, before: Option<Closed>, since: &str) -> Closed {
    before.unwrap_or_else(|| Closed {
        verdict: Verdict::Detached,
        reason: log.redactor().redact(format!("the run was interrupted; since then {since}")),
        step: None,
        next: Vec::new(),
        outputs: log.redactor().redact_json(serde_json::json!({})),
    })
}

/// How the run stands after its duties were looked at: as it ended before, unless something about a duty is unknown.
fn end(log: &RunLog, before: Option<Closed>, served: &[(Duty, Served)]) -> Closed {
    let mut end = as_before(log, before, "only duties were served");
    if end.verdict == Verdict::Recovered {
        end.reason = log.redactor().redact(log.with_state(what_is_done));
    }
    let doubt = served.iter().find_map(|(duty, served)| match served {
        Served::Stopped(Verdict::NeedsAttention, why) => Some((duty, why)),
        Served::Done | Served::Unreachable(_) | Served::Stopped(..) => None,
    });
    if let Some((duty, why)) = doubt {
        end.verdict = Verdict::NeedsAttention;
        end.step = Some(duty.step.clone());
        end.reason = log.redactor().redact(format!("the duty {}: {why}", duty.name()));
    }
    end
}

//! Runs or closes duties: steps with `reach: later` that were deferred because their host was unreachable.
//!
//! A duty uses the run's own plan and unit keys, so no unit runs twice. Hosts may have changed since the run, so
//! [`super::late_guards`] checks them before the duties, and [`super::proof`] afterwards.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use indexmap::IndexSet;

use crate::cancel::CancelLevel;
use crate::closing::{DutyResult, SERVED, as_before, end_after_duties, record_duties};
use crate::decide::changes::changes;
use crate::decide::memory::again;
use crate::live::LiveDriver;
use crate::locks::hosts;
use crate::position::WalkPosition;
use crate::run::{Run, RunSetup};
use crate::stop::{Halt, JournalBreakdown, StopKind};
use refloat_base::hooks::is_hook;
use refloat_base::ids::UnitKey;
use refloat_base::words::needs_terminal;
use refloat_event::{Duty, EventKind, NoteCode, RunEnd, RunState, UnitPhase, UnitState, Verdict};
use refloat_inventory::HostName;
use refloat_journal::{JournalError, RunLog};
use refloat_plan as plan;
use refloat_runbook::{Runbook, Step};
use refloat_transport::ClaimCleanup;

use super::proof::ProofSteps;

/// A request to run duties.
pub struct DutyRequest {
    /// May be empty, to repeat only the proof.
    pub duties: Vec<Duty>,
    /// The run's own end; `None` if it was interrupted.
    pub before: Option<RunEnd>,
    /// Whether an operator can answer questions.
    pub attended: bool,
}

/// Runs duties in order. A failure blocks only the later duties of the same host. `setup.log` is the run's reopened journal.
///
/// Returns the result of each duty, and whether the run's proof is in doubt afterwards.
pub async fn serve_duties(
    setup: RunSetup,
    service: DutyRequest,
) -> Result<(Vec<(Duty, DutyResult)>, bool), JournalBreakdown> {
    let plan = Arc::clone(&setup.plan);
    let log = setup.log.clone();
    let by = setup.facts.operator.clone();
    let duties = &service.duties.clone();
    let (lifts, own): (Vec<Duty>, Vec<Duty>) = service.duties.into_iter().partition(|duty| is_hook(&duty.step));
    let service = DutyRequest { duties: own, ..service };
    let (mut run, at) = Run::new(setup, Box::new(LiveDriver));
    run.replay(&at, &log.state(), &plan.runbook.steps);
    let proof = log.with_state(|state| ProofSteps::of(&plan.runbook, state));
    let proof =
        if service.duties.is_empty() && log.state().unproved().is_none() { ProofSteps::default() } else { proof };
    let mut hosts = run.hosts_for(&at, &service.duties, &proof);
    hosts.extend(lifts.iter().map(|duty| duty.host.as_str().into()).chain(run.hosts_for_hooks(&at)));
    let hosts = Vec::from_iter(hosts);
    run.connect(&at, &hosts).await.map_err(|error| JournalBreakdown { error, changed: false })?;
    let cancel = run.cancel.clone();
    let work = async {
        let (closed, mut served) = Box::pin(run.serve(&at, &service, &proof, &by)).await?;
        served.extend(run.lift_pauses(&at, false, &lifts).await?);
        Ok((end_after_duties(&log, closed, &[]), served))
    };
    let result = tokio::select! {
        // detach takes priority: it must not stop work on the hosts
        biased;
        () = cancel.reached(CancelLevel::Leave) => None,
        result = work => Some(result),
    };
    let ended = result.unwrap_or_else(|| {
        run.hosts.links.clear();
        Ok((run.detached(), run.unserved(duties)))
    });
    let changed = run.has_changed_hosts();
    let claims = match &ended {
        Err(_) => ClaimCleanup::Keep,
        Ok((closed, _)) => log.with_state(|state| hosts::claims(state, closed.verdict, changed)),
    };
    // release before the last event: it notes the hosts that stay locked
    let result = match run.locks().release(claims, false).await.and(ended) {
        Ok((closed, served)) => run.record([EventKind::RunClosed(Box::new(closed))]).await.map(|()| served),
        Err(error) => Err(error),
    };
    let in_doubt = log.with_state(|state| state.unproved().is_some());
    result.map(|served| (served, in_doubt)).map_err(|error| JournalBreakdown { error, changed })
}

/// Closes duties without running them.
pub async fn close_duties(
    log: &RunLog,
    duties: &[Duty],
    by: &str,
    reason: &str,
    before: Option<RunEnd>,
) -> Result<(), JournalError> {
    let closed = duties.iter().map(|duty| EventKind::DutyClosed {
        step: duty.step.clone(),
        host: duty.host.clone(),
        by: by.to_owned(),
        reason: log.redactor().redact(reason),
        done: false,
        replaced_by: None,
    });
    record_duties(log, closed.collect(), before).await
}

impl Run {
    fn step_of(&self, duty: &Duty) -> Option<&Step> {
        self.plan.runbook.all_steps().into_iter().find(|step| step.path == duty.step)
    }

    /// The hosts of the duties, of their guards, and of the proof.
    fn hosts_for(&self, at: &WalkPosition, duties: &[Duty], proof: &ProofSteps<'_>) -> IndexSet<HostName> {
        let mut hosts: IndexSet<HostName> = duties.iter().map(|duty| duty.host.as_str().into()).collect();
        let mut add = |at: &WalkPosition, step: &Step| {
            let scope = at.scope.around(&step.path);
            let still = step.still.iter().filter_map(|id| scope.book().step(&id.value));
            for (n, step) in std::iter::once(step).chain(still).enumerate() {
                let own = step.hosts.iter().flat_map(|hosts| scope.subjects(hosts).unwrap_or_default());
                hosts.extend(own.filter(|host| n > 0 || at.includes(host)).map(HostName::from));
                hosts.extend(plan::asked_by([step], &self.plan.inventory, &scope.known_targets()));
            }
        };
        for (duty, late) in duties.iter().filter_map(|duty| Some((duty, self.step_of(duty)?))) {
            let at = self.place_of_duty(at, duty, late);
            let earlier = self.earlier_guards(&at, late).into_iter().map(|earlier| earlier.step);
            late.and_inside().into_iter().chain(earlier).for_each(|step| add(&at, step));
        }
        let at = at.without(self.log.state().own_duties().map(|duty| duty.host.clone()));
        let last = proof.last.iter().flat_map(|step| step.and_inside());
        last.chain(proof.earlier.iter().copied()).for_each(|step| add(&at, step));
        hosts
    }

    async fn serve(
        &self,
        at: &WalkPosition,
        service: &DutyRequest,
        proof: &ProofSteps<'_>,
        by: &str,
    ) -> Result<(RunEnd, Vec<(Duty, DutyResult)>), JournalError> {
        let denied = match self.preflight().become_users(at).await {
            Ok(denied) => denied,
            // cancelled; each duty checks for that below
            Err(Halt::Stop(_)) => Vec::new(),
            Err(Halt::Journal(error)) => return Err(error),
        };
        let obstacle = |duty: &Duty| match self.hosts.links.get(&duty.host) {
            Some(Ok(_)) => {
                let one = denied.iter().find(|one| duty.covers(&one.of.step.path, &one.of.placement.subject))?;
                Some(DutyResult::Stopped(Verdict::Refused, format!("{}: {}", one.of.step.path, one.error)))
            }
            Some(Err(error)) => Some(DutyResult::Unreachable(error.to_string())),
            None => Some(DutyResult::Unreachable("not connected".to_owned())),
        };
        let due = service.duties.iter().filter(|duty| obstacle(duty).is_none());
        let due: Vec<(&Duty, &Step)> = due.filter_map(|duty| Some((duty, self.step_of(duty)?))).collect();
        let (refusal, results) = match self.prepare(at, &due, service.attended).await {
            Ok(()) if due.is_empty() => (None, Vec::new()),
            Ok(()) => (None, self.results_that_hold(at, &proof.earlier).await),
            Err(Halt::Stop(stop)) => {
                (Some(DutyResult::Stopped(stop.verdict(false, false), stop.reason.text)), Vec::new())
            }
            Err(Halt::Journal(error)) => return Err(error),
        };
        let mut all = Vec::new();
        let mut held_up = HashMap::new();
        for duty in &service.duties {
            let served = match obstacle(duty).or_else(|| refusal.clone()).or_else(|| held_up.get(&duty.host).cloned()) {
                _ if self.cancel.ends().await => {
                    DutyResult::Stopped(Verdict::Cancelled, "cancelled before it started".to_owned())
                }
                Some(served) => served,
                None => self.serve_one(at, duty, by).await?,
            };
            if let DutyResult::Stopped(verdict, _) = &served {
                let waits = DutyResult::Stopped(*verdict, format!("not started: it comes after `{}`", duty.step));
                held_up.entry(duty.host.clone()).or_insert(waits);
            }
            // the output of a server's job is not shown, so record a note
            if served != DutyResult::Done && self.operator.is_served() {
                let text = self.redactor().redact(format!("{}: {}", duty.name(), served.words()));
                self.record([NoteCode::Setback.in_step(None, text)]).await?;
            }
            all.push((duty.clone(), served));
        }
        let recovered = self.log.with_state(|state| state.recovery().map(|recovery| recovery.end.clone()));
        let stands = match self.prove_again(at, &results).await?.or(recovered) {
            Some(closed) => closed,
            None => as_before(&self.log, service.before.clone(), SERVED),
        };
        Ok((end_after_duties(&self.log, stands, &all), all))
    }

    /// Asks for confirmation and for sensitive values before the duties start.
    async fn prepare(&self, at: &WalkPosition, due: &[(&Duty, &Step)], attended: bool) -> Result<(), Halt> {
        self.may_serve(at, due, attended).await?;
        let steps: Vec<(&Step, &[u32])> = due.iter().map(|(_, step)| (*step, &[][..])).collect();
        self.ask_for_secrets(at, &steps).await.map_err(|(_, halt)| halt)
    }

    /// Returns the results of the duties after a detach.
    fn unserved(&self, duties: &[Duty]) -> Vec<(Duty, DutyResult)> {
        let done = |duty: &&Duty| self.log.with_state(|state| !state.open_duties().any(|open| open == *duty));
        let left = || DutyResult::Stopped(Verdict::Detached, "detached".to_owned());
        duties.iter().map(|duty| (duty.clone(), if done(&duty) { DutyResult::Done } else { left() })).collect()
    }

    async fn serve_one(&self, at: &WalkPosition, duty: &Duty, by: &str) -> Result<DutyResult, JournalError> {
        let Some(step) = self.step_of(duty) else {
            return Ok(DutyResult::Stopped(Verdict::Refused, format!("the run's plan has no step `{}`", duty.step)));
        };
        let at = self.place_of_duty(at, duty, step);
        let changed = || -> HashSet<UnitKey> {
            let here = |unit: &&UnitState| duty.covers(&unit.start.unit.step, &duty.host);
            let ended = |unit: &&UnitState| unit.end.is_some();
            let key = |unit: &UnitState| unit.start.key;
            self.log.with_state(|state| changes(&self.plan, state).filter(here).filter(ended).map(key).collect())
        };
        let before = changed();
        match self.each_pass(&at, step, &duty.host).await {
            Ok(Some(why)) => Ok(DutyResult::Stopped(Verdict::Refused, format!("{}: {why}", step.path))),
            Ok(None) => {
                let closed = EventKind::DutyClosed {
                    step: duty.step.clone(),
                    host: duty.host.clone(),
                    by: by.to_owned(),
                    reason: self.redactor().redact("done"),
                    done: true,
                    replaced_by: None,
                };
                self.record([closed]).await?;
                Ok(DutyResult::Done)
            }
            Err((path, Halt::Stop(stop))) => {
                let verdict =
                    stop.verdict(!changed().is_subset(&before), self.progress.no_return.lock().contains(&duty.host));
                // only the operator can resolve an unknown outcome, so add the commands for that
                let ways = if stop.kind == StopKind::Unknown { &stop.next[..] } else { &[] };
                let ways = ways.iter().filter(|way| !(self.operator.is_served() && needs_terminal(way)));
                let why = ways.fold(format!("{path}: {}", stop.reason), |why, way| format!("{why}; {way}"));
                Ok(DutyResult::Stopped(verdict, why))
            }
            Err((_, Halt::Journal(error))) => Err(error),
        }
    }

    /// Runs a step in each pass of its enclosing loops that was opened for `host`. Returns the reason if all were skipped.
    async fn each_pass(&self, at: &WalkPosition, step: &Step, host: &str) -> Result<Option<String>, (String, Halt)> {
        let plan = Arc::clone(&self.plan);
        let state = self.log.state();
        let openings = state.step(&step.path, UnitPhase::Apply).into_iter().flat_map(|known| &known.openings);
        let of_host = openings.filter(|opening| opening.hosts.iter().any(|known| known == host));
        let passes: IndexSet<&[u32]> = of_host.map(|opening| &*opening.pass).collect();
        let around = loop_around(&plan.runbook, step);
        let mut skipped = None;
        let mut done = false;
        for pass in passes {
            let mut here = at.in_pass(pass.to_vec());
            if let Some((group, depth)) = around {
                here.scope = here.scope.of_items(self.progress.loops.items_of(group, pass.get(depth).copied()));
                // steps in a loop read the outputs of the same item
                self.replay(&here, &state, group.members());
            }
            let left = self.log.with_state(|state| state.left().len());
            let result = self.step_again(&here, step).await;
            if let Some((group, depth)) = around {
                let here = at.in_pass(pass[..depth.min(pass.len())].to_vec());
                self.replay_step(&here, &self.log.state(), group);
            }
            let outcome = result?;
            let gone = |state: &RunState| state.left().get(left..)?.iter().find(|left| left.host == host).cloned();
            if let Some(gone) = self.log.with_state(gone) {
                return Err((gone.step.clone(), again(&gone).into()));
            }
            match outcome {
                Some((_, why)) => skipped = Some(why),
                None => done = true,
            }
        }
        Ok(if done { None } else { skipped })
    }
}

/// Returns the `for_each` or `repeat` group around a step, and the position of its item index in a pass.
fn loop_around<'a>(book: &'a Runbook, step: &Step) -> Option<(&'a Step, usize)> {
    let around = book.around(step);
    let at = around.iter().position(|group| group.flow.has_items())?;
    Some((around[at], around[..at].iter().filter(|group| group.flow.rolling.is_some()).count()))
}

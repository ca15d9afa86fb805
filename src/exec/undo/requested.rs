//! `refloat undo`: what a run did is put back later, since a person wants it so, under the run's own plan, journal and
//! unit keys; [`super::undo`] does it as after a failure.
//!
//! What stands in the way is found out before anything is touched: a host on which something cannot be put back is left as
//! it is, as a whole, and the question says so. What nobody knows the end of is ended on its host first.

use std::sync::Arc;

use indexmap::{IndexMap, IndexSet};

use crate::action::fleet::Placement;
use crate::event::{Closed, EventKind, RunState, UnitStart, Verdict};
use crate::inventory::HostName;
use crate::journal::JournalError;
use crate::plan::{self, Plan, World};
use crate::runbook::{Step, Undo};
use crate::transport::Claims;

use super::super::cancel::Grade;
use super::super::duty::as_before;
use super::super::execute::Broken;
use super::super::halt::{Halt, Stop, StopKind};
use super::super::host_locks;
use super::super::live::Live;
use super::super::operator::{Expects, Question};
use super::super::place::Place;
use super::super::privilege::Denied;
use super::super::run::{Run, Setup};
use super::Left;
use super::order::{Back, past, points, undone, unwind};

/// What is typed, so that a run is put back.
const UNDO: &str = "undo";

/// What came of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Undone {
    /// It is as it was before, but for what `undo: none` leaves.
    Whole,
    /// Something is left. The last event of the run says what, and how it is put back by hand.
    Partly,
    /// Nothing was touched, and the run stands as it ended before.
    Untouched {
        /// As what that counts.
        verdict: Verdict,
        /// Why.
        why: String,
        /// What to type or do instead.
        next: Vec<String>,
    },
}

/// Whether a run has done anything that can be put back, or its undo has not come to its end.
#[must_use]
pub fn can_be_undone(plan: &Plan, state: &RunState) -> bool {
    let steps: Vec<&Step> = plan.runbook.steps.iter().collect();
    let interrupted = state.was_undone() && state.closed().is_none();
    interrupted || unwind(state, &steps, None).iter().any(|back| !matches!(back.step.undo, Undo::None))
}

/// Puts back what a run did, newest first. `setup.log` is the run's, taken over; `before` is how it ended, if it did.
pub async fn undo_run(setup: Setup, before: Option<Closed>) -> Result<Undone, Broken> {
    let (plan, log) = (Arc::clone(&setup.plan), setup.log.clone());
    let state = log.state();
    let steps: Vec<&Step> = plan.runbook.steps.iter().collect();
    let (mut run, at) = Run::new(setup, Box::new(Live));
    run.replay(&at, &state, &plan.runbook.steps);
    // who is past the point of no return is not even asked
    let all = || unwind(&state, &steps, None).into_iter().chain(undone(&state, &steps, None)).collect();
    let backs: Vec<Back<'_>> = if past(&state, &steps).is_empty() { all() } else { Vec::new() };
    let asking = points(&state, &steps).into_iter().map(|point| point.step);
    let hosts = needed(&plan, &backs, asking, &at.world);
    run.connect(&at, &hosts).await.map_err(|error| Broken { error, changed: false })?;
    let over = before.as_ref().map(|closed| host_locks::claims(&state, closed.verdict, true));
    if over == Some(Claims::Remove) {
        run.progress().bare.extend(state.units().map(|unit| unit.start.unit.host().to_owned()));
    }
    let cancel = run.cancel.clone();
    let ended = tokio::select! {
        // first: who leaves stops nothing on the hosts any more
        biased;
        () = cancel.reached(Grade::Leave) => None,
        ended = run.undo_all(&at, &steps, &state, before.clone()) => Some(ended),
    };
    let ended = ended.unwrap_or_else(|| {
        run.hosts.links.clear();
        Ok(run.left_undoing(before))
    });
    let claims = match &ended {
        Err(_) => Claims::Keep,
        Ok((_, Undone::Whole)) => Claims::Remove,
        Ok((closed, _)) => run.log.with_state(|state| host_locks::claims(state, closed.verdict, true)),
    };
    let ended = match run.leave(claims).await {
        Ok(()) => ended,
        Err(error) => Err(error),
    };
    let result = match ended {
        Ok((closed, undone)) => run.record([EventKind::RunClosed(Box::new(closed))]).await.map(|()| undone),
        Err(error) => Err(error),
    };
    result.map_err(|error| Broken { error, changed: true })
}

/// Where it is put back, and whom that asks, as the `no_return` guards of `asking` do.
fn needed<'a>(plan: &Plan, backs: &[Back<'a>], asking: impl Iterator<Item = &'a Step>, world: &World) -> Vec<HostName> {
    let mut hosts: IndexSet<HostName> = backs
        .iter()
        .flat_map(|back| back.placements.keys())
        .map(|placement| placement.executor.as_str().into())
        .collect();
    for step in backs.iter().map(|back| back.step).chain(asking) {
        hosts.extend(plan::asked_by([step], &plan.inventory, &world.around(&step.path).known_targets()));
    }
    hosts.into_iter().collect()
}

impl Run {
    async fn undo_all(
        &self,
        at: &Place,
        steps: &[&Step],
        state: &RunState,
        before: Option<Closed>,
    ) -> Result<(Closed, Undone), JournalError> {
        let left = match self.may_undo(at, steps, state).await {
            Ok(left) => left,
            Err(Halt::Journal(error)) => return Err(error),
            Err(Halt::Stop(stop)) => {
                let (verdict, why, next) = (stop.verdict(false, false), stop.reason, stop.next);
                return Ok((self.as_it_was(before), Undone::Untouched { verdict, why, next }));
            }
        };
        let by = self.by();
        let stop =
            self.undo_except(at, steps, None, left, Stop::new(StopKind::Failed, format!("undone by {by}"))).await?;
        if !self.progress().no_return.is_empty() && stop.kind != StopKind::Unknown {
            // past the point of no return since a person was asked
            let (verdict, why, next) = (Verdict::NeedsAttention, stop.reason, stop.next);
            return Ok((self.as_it_was(before), Undone::Untouched { verdict, why, next }));
        }
        let redact = |text: &str| self.redactor().redact(text);
        let whole = stop.kind != StopKind::Unknown;
        let (verdict, reason, next) = if whole {
            (Verdict::Cancelled, format!("{}: {}", stop.reason, stop.next.join("; ")), Vec::new())
        } else {
            (Verdict::NeedsAttention, stop.reason, stop.next)
        };
        let closed = Closed {
            verdict,
            reason: redact(&reason),
            step: None,
            next: next.iter().map(|line| redact(line)).collect(),
            outputs: self.no_outputs(),
        };
        if whole {
            self.owes_nothing(&by).await?;
        }
        Ok((closed, if whole { Undone::Whole } else { Undone::Partly }))
    }

    /// Everything that can stand in the way, up to the person who must agree.
    async fn may_undo(&self, at: &Place, steps: &[&Step], state: &RunState) -> Result<Left, Halt> {
        let backs = unwind(state, steps, None);
        for Denied { of, error } in self.become_users(at).await? {
            let is_it = |back: &Back<'_>| back.step.path == of.step.path && back.placements.contains_key(&of.placement);
            if !matches!(of.step.undo, Undo::None) && backs.iter().any(is_it) {
                return Err(Stop::new(StopKind::Unready, format!("{}: {error}", of.placement)).into());
            }
        }
        let past = self.past_return(at, steps).await?;
        if !past.is_empty() {
            return Err(self.not_back_from(at, state, &backs, &past).into());
        }
        let mut left = self.in_the_way(at, &backs).await;
        let meant = backs.iter().filter(|back| !matches!(back.step.undo, Undo::None));
        let placements: Vec<&Placement> = meant.flat_map(|back| back.placements.keys()).collect();
        if placements.is_empty() {
            // a process before this one has put it back, and did not come to its end
            return Ok(Left::new());
        }
        if placements.iter().all(|placement| left.contains_key(&placement.subject)) {
            let out_of_reach =
                |placement: &&Placement| matches!(self.hosts.links.get(&placement.executor), Some(Err(_)));
            let kind = if placements.iter().all(out_of_reach) { StopKind::Unreachable } else { StopKind::Refused };
            let why: Vec<String> = left.iter().map(|(host, why)| format!("{host}: {why}")).collect();
            let mut stop = Stop::new(kind, why.join("; ")).next("to undo by hand, in this order:");
            stop.next.extend(self.all_by_hand(at, state, &backs));
            return Err(stop.into());
        }
        let Some(newest) = backs.first() else { return Ok(Left::new()) };
        let question = self.may_it_be_undone(at, state, &backs, &left);
        self.put(at, &question, newest.step).await?;
        self.lock_hosts(at).await?;
        self.settle(at, state, &mut left).await?;
        Ok(left)
    }

    fn may_it_be_undone(&self, at: &Place, state: &RunState, backs: &[Back<'_>], left: &Left) -> Question {
        let mut lines = vec!["This is put back, the newest first:".to_owned()];
        let mut stays = Vec::new();
        for back in backs {
            let at = &self.place_of(at, back.step, back.item);
            let mut what: IndexMap<String, Vec<String>> = IndexMap::new();
            for (placement, keys) in
                back.placements.iter().filter(|(placement, _)| !left.contains_key(&placement.subject))
            {
                match self.undone_by(at, back.step, placement, keys) {
                    Some(text) => what.entry(text).or_default().push(placement.to_string()),
                    None => stays.push(format!("{} on {placement}", back.step.path)),
                }
            }
            let line = |(what, placements): (String, Vec<String>)| {
                format!("{} on {}: {what}", back.step.path, placements.join(", "))
            };
            lines.extend(what.into_iter().map(line));
        }
        if !stays.is_empty() {
            lines.push(format!("What these did stays, `undo: none` says so: {}", stays.join(", ")));
        }
        let open: Vec<String> = super::preflight::open(state)
            .filter(|unit| !left.contains_key(unit.start.unit.host()))
            .map(|unit| format!("{} on {}", unit.start.unit.step, unit.start.unit.host()))
            .collect();
        if !open.is_empty() {
            lines.push(format!("Outcome unknown; what still runs is stopped first: {}", open.join(", ")));
        }
        for unit in state.doubtful_undos().filter(|unit| !left.contains_key(unit.start.unit.host())) {
            let UnitStart { unit, summary, .. } = &unit.start;
            lines.push(format!(
                "May be undone already, and is undone again: {} on {}: {summary}",
                unit.step,
                unit.host()
            ));
        }
        for (host, why) in left {
            lines.push(format!("Nothing is undone on {host}: {why}"));
        }
        let step = backs.first().map_or_else(String::new, |back| back.step.path.clone());
        Question { step, message: lines.join("\n"), expects: Expects::Consent(UNDO.to_owned()) }
    }

    /// What is owed to hosts need not be done any more.
    async fn owes_nothing(&self, by: &str) -> Result<(), JournalError> {
        let open = self.log.with_state(|state| state.open_duties().cloned().collect::<Vec<_>>());
        let closed = open.into_iter().map(|duty| EventKind::DutyClosed {
            step: duty.step,
            host: duty.host,
            by: by.to_owned(),
            reason: self.redactor().redact("the run was undone"),
            done: false,
        });
        let closed: Vec<EventKind> = closed.collect();
        self.record(closed).await
    }

    /// Who does this.
    fn by(&self) -> String {
        let operator = |state: &RunState| state.sessions().last().map(|(_, resumed)| resumed.operator.clone());
        self.log.with_state(operator).unwrap_or_default()
    }

    fn as_it_was(&self, before: Option<Closed>) -> Closed {
        as_before(&self.log, before, "an undo was requested, and changed nothing")
    }

    /// This process leaves before the end.
    fn left_undoing(&self, before: Option<Closed>) -> (Closed, Undone) {
        let next = format!("to continue the undo: refloat undo {}", self.log.run());
        let why = "detached before everything was undone".to_owned();
        let closed = if self.log.with_state(RunState::was_undone) {
            Closed {
                reason: self.redactor().redact(&*why),
                next: vec![self.redactor().redact(&*next)],
                ..self.detached()
            }
        } else {
            self.as_it_was(before)
        };
        (closed, Undone::Untouched { verdict: Verdict::Detached, why, next: vec![next] })
    }
}

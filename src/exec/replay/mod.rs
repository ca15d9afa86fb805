//! Restores a run's scope from its events: outputs, picks, items, batches, and the hosts that left.
//!
//! A replay asks no host and decides nothing again. `resume` replays each step that it does not repeat; `duty` and `undo` replay
//! all steps at once.
//!
//! Secrets and the outputs of sensitive steps are not in the journal, so they are unknown afterwards.

pub(crate) mod log_groups;
mod sensitive;

use std::collections::BTreeSet;

use indexmap::IndexSet;

use crate::decide::memory::{Departure, again, last_units, listed_in};
use crate::decide::rounds::RoundEnds;
use crate::outputs::{self, nobody_picked, replay_unit};
use crate::position::group::{EnteredGroup, FailureTally};
use crate::position::loops::{hosts_with, ids_within};
use crate::position::{WalkPosition, is_within};
use crate::run::Run;
use crate::stop::{RunStop, StopKind, on_failure};
use refloat_action::fleet::Placement;
use refloat_base::reason::{Reason, ReasonCode};
use refloat_base::secret::Redacted;
use refloat_event::{NoteCode, Outcome, RunState, StepOpening, StepOutcome, UnitPhase, UnitState};
use refloat_plan::CurrentItems;
use refloat_runbook::{OnFailure, Step, StepBody, UseStep};

use log_groups::groups_of;

impl Run {
    /// Replays steps in order, since each may read the outputs of earlier ones.
    pub(crate) fn replay(&self, at: &WalkPosition, state: &RunState, steps: &[Step]) {
        for step in steps {
            self.replay_step(at, state, step);
        }
    }

    /// Replays the steps of a group that has stopped, as its `always` has seen them: the step that has stopped it gives null.
    pub(crate) fn replay_until_failure(&self, at: &WalkPosition, state: &RunState, steps: &[Step]) {
        self.replay(at, state, steps);
        let stops =
            |step: &&Step| matches!(step.body, StepBody::Action(_)) && on_failure(step) != Some(OnFailure::Continue);
        for step in steps.iter().flat_map(Step::and_inside).filter(stops) {
            let hosts = state.step(&step.path, UnitPhase::Apply).map_or(&[][..], |known| &known.hosts);
            for unit in last_units(state, at, step, hosts) {
                let host = unit.start.unit.host();
                let has_failed = unit.end.as_ref().is_some_and(|end| !end.outcome.is_good());
                if has_failed && !state.left().iter().any(|left| left.step == step.path && left.host == host) {
                    at.scope.around(&step.path).regain(&step.id.value, host);
                }
            }
        }
    }

    /// Replays a step in the current loop pass. Does nothing if the run never reached it.
    pub(crate) fn replay_step(&self, at: &WalkPosition, state: &RunState, step: &Step) {
        let Some(known) = state.step(&step.path, UnitPhase::Apply) else { return };
        let openings: Vec<&StepOpening> = known.openings_in(&at.pass).collect();
        let Some(last) = openings.last() else { return };
        self.remember_symptom(at, step);
        let hosts: IndexSet<&String> = openings.iter().flat_map(|opening| &opening.hosts).collect();
        let hosts: Vec<String> = hosts.into_iter().cloned().collect();
        let id = &step.id.value;
        // the outputs of a part are the same for every host
        at.scope.open(id, if matches!(step.body, StepBody::Use(_)) { &[] } else { &hosts });
        let away = openings.iter().flat_map(|opening| left_out(opening));
        let owed = state.open_duties().filter(|duty| duty.step == step.path);
        for (host, why) in away.chain(owed.map(|duty| (&*duty.host, duty.reason.as_str()))) {
            outputs::lose(at, step, host, why);
        }
        // a step also ends as skipped if hosts have left it, and the others have no work
        if matches!(last.outcome, Some(StepOutcome::Skipped { .. }))
            && stops_at(state, at, step, Departure::FromAround).is_empty()
        {
            nobody_picked(at, step);
        } else if step.flow.repeat.is_some() {
            for round in RoundEnds::of(state, step, &at.pass).reached(step, &hosts) {
                let meant = hosts_with(step, &hosts, &round);
                self.replay_batches(&self.progress.loops.enter_round(at, step, &hosts, round), state, step, &meant);
            }
        } else if let Some(lists) = lists_of(at, &openings, step) {
            self.progress.loops.insert(&step.path, lists.clone());
            let ids = ids_within(at, step);
            for items in lists {
                let index = items.index;
                let meant = hosts_with(step, &hosts, &items);
                self.replay_batches(&at.of_item(items), state, step, &meant);
                for id in &ids {
                    at.scope.end_item(id, &step.path, index);
                }
            }
            for id in &ids {
                at.scope.end_items(id);
            }
        } else {
            self.replay_batches(at, state, step, &hosts);
        }
        if let Some(outcome) = &last.outcome {
            at.scope.outcome(id, "", outcome.name());
            if let (StepOutcome::Failed { reason }, Some(OnFailure::Continue)) = (outcome, on_failure(step)) {
                self.progress.went_on.lock().push((step.path.clone(), RunStop::of(StopKind::Failed, reason.draft())));
            }
        }
    }

    /// Replays a step for one item, or a step without items.
    pub(crate) fn replay_batches(&self, at: &WalkPosition, state: &RunState, step: &Step, hosts: &[String]) {
        let mut tally = FailureTally::new(step.flow.tolerate, hosts.len());
        let left = stops_at(state, at, step, Departure::FromAround);
        match &step.body {
            StepBody::Group(members) => {
                let at = at.inside(EnteredGroup::default());
                self.leave_again(&at, step, &mut tally, &left);
                let inside = at.inside(EnteredGroup::new(step, hosts, hosts, tally));
                for stop in stops_at(state, &at, step, Departure::FromItself) {
                    outputs::keep_failure(self.redactor(), &at, step, &stop);
                }
                for batch in batches(state, step, &at.pass) {
                    let pass: Vec<u32> = at.pass.iter().copied().chain(batch).collect();
                    let in_batch = |at: &WalkPosition| at.in_pass(pass.clone()).with_results_of_batch(step, &[]);
                    self.replay(&in_batch(&inside), state, members);
                    // a host that fails there leaves the group around this one
                    self.replay(&in_batch(&at), state, &step.flow.always);
                }
            }
            StepBody::Use(uses) => self.replay_part(&at.inside(EnteredGroup::default()), state, step, uses, hosts),
            _ => {
                self.replay_units(at, state, step, hosts);
                self.leave_again(at, step, &mut tally, &left);
            }
        }
    }

    fn replay_part(&self, at: &WalkPosition, state: &RunState, step: &Step, uses: &UseStep, hosts: &[String]) {
        // keep a host whose `when` can no longer be evaluated: it could be in the original run
        let meant = |host: &&String| self.when(at, step, Some(host)).unwrap_or(true);
        let meant: Vec<String> = hosts.iter().filter(meant).cloned().collect();
        // an error here also occurred in the original run
        let _ = at.scope.begin(&step.path, uses.hosts.map(|_| meant));
        let inside = at.with(at.scope.inside(&step.path)).with_own_end();
        self.replay(&inside, state, uses.steps());
        at.end.inherit(&inside.end);
        let _ = at.scope.end(&step.path, &step.id.value);
    }

    /// Replays a leaf step for the current item.
    fn replay_units(&self, at: &WalkPosition, state: &RunState, step: &Step, hosts: &[String]) {
        let id = &step.id.value;
        // with several executors for one host, the first one's outputs count
        for unit in last_units(state, at, step, hosts).into_iter().rev() {
            let host = unit.start.unit.about.as_deref().unwrap_or_default();
            if is_passed_by_done_when(state, step, unit) {
                at.scope.outcome(id, host, "ok");
            } else if let Err(stop) = replay_unit(at, step, unit) {
                at.scope.lose(id, host, &stop.reason.text);
            }
        }
        let item = at.scope.index();
        let known = state.step(&step.path, UnitPhase::Apply);
        // a leaf is opened once for all of its own items and batches
        let around = if step.flow.has_items() { at.pass.len().saturating_sub(1) } else { at.pass.len() };
        let around = at.pass[..around].to_vec();
        for opening in known.into_iter().flat_map(|step| step.openings_in(&around)) {
            at.end.replay(step, opening);
            for (name, hosts) in &opening.picked {
                let name = name.rsplit('/').next().unwrap_or(name);
                at.scope.pick(name, hosts.iter().map(|host| host.as_str().into()).collect());
            }
            match &step.body {
                StepBody::Gate(gate) if !gate.optional => self.progress.silent.lock().clear(),
                _ => self.progress.silent.lock().extend(opening.silent.iter().cloned()),
            }
            groups_of(at, step, opening.matched.iter().filter(|matched| item.is_none() || matched.item == item));
        }
        if matches!(step.body, StepBody::Controller(_)) {
            let nobody = [String::new()];
            for host in if step.hosts.is_none() { &nobody[..] } else { hosts } {
                at.scope.outcome(id, host, "ok");
            }
        }
    }

    /// Rebuilds the stop for an attempt that failed in an earlier process.
    pub(crate) fn failed_before(&self, step: &Step, unit: &UnitState, outcome: &Outcome) -> RunStop {
        let of = &unit.start.unit;
        let cancelled = || Reason::new(ReasonCode::Cancelled, outcome.reason().map_or("it failed", Redacted::as_str));
        let why = outcome.failure().map_or_else(cancelled, Reason::draft);
        let placement = Placement {
            subject: of.host().to_owned(),
            executor: of.on.clone().unwrap_or_else(|| of.host().to_owned()),
        };
        let exit = unit.end.as_ref().and_then(|end| end.outputs.as_value().get("exit")?.as_i64());
        let interrupted = self.memory.as_ref().is_some_and(|memory| memory.is_open(&step.path));
        RunStop {
            exits: vec![exit.and_then(|exit| i32::try_from(exit).ok())],
            // a closed step has used all its attempts
            tried: if interrupted { of.attempt } else { u32::MAX },
            ..RunStop::of(StopKind::Failed, why.prefixed(placement))
        }
        .on([of.host()])
    }

    /// Removes the hosts that left a step earlier, without recording new events.
    pub(crate) fn leave_again(&self, at: &WalkPosition, step: &Step, tally: &mut FailureTally, left: &[RunStop]) {
        for stop in left {
            if at.tolerates(step, tally, &stop.hosts, &stop.reason.text) {
                outputs::keep_failure(self.redactor(), at, step, stop);
            }
        }
    }
}

/// Rebuilds the stops of the hosts that left at a step, in this pass or within it.
fn stops_at(state: &RunState, at: &WalkPosition, step: &Step, departure: Departure) -> Vec<RunStop> {
    let here = state.left().iter().filter(|left| left.step == step.path && left.pass.starts_with(&at.pass));
    here.filter(|left| Departure::of(state, step, left) == departure).map(again).collect()
}

/// Merges the items of a step's openings. Later openings add those of other hosts.
fn lists_of(at: &WalkPosition, openings: &[&StepOpening], step: &Step) -> Option<Vec<CurrentItems>> {
    let mut all: Option<Vec<CurrentItems>> = None;
    for lists in openings.iter().filter_map(|opening| listed_in(at, opening, step)) {
        let all = all.get_or_insert_default();
        for items in lists {
            match all.iter_mut().find(|known| known.index == items.index) {
                Some(known) => known.of.extend(items.of),
                None => all.push(items),
            }
        }
    }
    all
}

/// Returns the numbers of a group's started batches; a single `None` if the group is not rolling.
fn batches(state: &RunState, step: &Step, around: &[u32]) -> BTreeSet<Option<u32>> {
    if step.flow.rolling.is_none() {
        return BTreeSet::from([None]);
    }
    let inside = state.steps().filter(|known| known.step != step.path && is_within(&known.step, &step.path));
    let passes = inside.flat_map(|known| &known.openings).map(|opening| &opening.pass);
    passes.filter_map(|pass| pass.strip_prefix(around)?.first().copied()).map(Some).collect()
}

/// Returns the unreachable hosts that an opening skipped, with the reasons.
fn left_out(opening: &StepOpening) -> impl Iterator<Item = (&str, &str)> {
    opening.notes.iter().filter_map(|(note, _)| match note {
        NoteCode::HostSkipped { host, reason } if opening.hosts.contains(host) => {
            Some((host.as_str(), reason.as_str()))
        }
        _ => None,
    })
}

/// Whether a unit has failed, and its step has ended well all the same: `done_when` held before the next attempt.
fn is_passed_by_done_when(state: &RunState, step: &Step, unit: &UnitState) -> bool {
    let has_failed = unit.end.as_ref().is_some_and(|end| !end.outcome.is_good());
    let has_left = || state.left().iter().any(|left| left.step == step.path && left.host == unit.start.unit.host());
    let has_passed = || {
        let last = state.step(&step.path, UnitPhase::Apply).and_then(|known| known.openings_in(&unit.pass).last());
        last.is_some_and(|opening| matches!(opening.outcome, Some(StepOutcome::Ok | StepOutcome::Changed)))
    };
    has_failed && !step.done_when.is_empty() && !has_left() && has_passed()
}

//! Queries on the state that earlier processes left in the journal of a resumed run.

use std::collections::{BTreeMap, HashMap, HashSet};

use indexmap::IndexSet;

use crate::outputs::{self, HIDDEN};
use crate::position::group::EnteredGroup;
use crate::position::{WalkPosition, is_within};
use crate::stop::{RunStop, StopKind, on_failure};
use refloat_base::clock::Timestamp;
use refloat_base::ids::RunId;
use refloat_base::reason::ReasonCode;
use refloat_base::secret::{MASK, Redacted};
use refloat_event::{
    LeftHost, MatchedLine, RecordedQuestion, RunState, StepOpening, StepOutcome, Unit, UnitPhase, UnitState,
};
use refloat_plan::CurrentItems;
use refloat_runbook::{OnFailure, Step, StepBody};
use refloat_template::Value;
use refloat_watch::LineMatch;

#[derive(Clone, Debug, Default)]
pub struct ResumeOptions {
    /// Whether failed units start again. Otherwise they stay failed.
    pub retry_failed: bool,
    /// Whether the failure that has caused an undo was an unknown outcome. That will not come again, as a failure does.
    pub is_undo_outlived: bool,
    /// Paths of the steps to skip.
    pub skip: IndexSet<String>,
    /// The operator and the reason for the skip, for the report.
    pub skipped_by: String,
    /// Hosts that another run has changed since, with the start of its last change and its ID.
    pub changed: HashMap<String, (Timestamp, RunId)>,
}

impl ResumeOptions {
    /// Whether the run continues past its failure, so that undone steps must run again.
    pub(crate) fn goes_on(&self) -> bool {
        self.retry_failed || !self.skip.is_empty() || self.is_undo_outlived
    }
}

/// The run as the previous process left it.
#[derive(Debug)]
pub(crate) struct ResumeMemory {
    pub(crate) state: RunState,
    pub(crate) again: ResumeOptions,
}

impl ResumeMemory {
    /// Returns the earlier opening of a step, whatever its outcome.
    pub(crate) fn opening(&self, step: &str, pass: &[u32], hosts: &[String]) -> Option<&StepOpening> {
        self.state.step(step, UnitPhase::Apply)?.opening(pass, hosts)
    }

    /// Whether an opening ended well and no part of it must run again.
    fn ended_well(&self, step: &Step, pass: &[u32], hosts: &[String]) -> bool {
        let outcome = self.opening(&step.path, pass, hosts).and_then(|opening| opening.outcome.as_ref());
        outcome.is_some_and(StepOutcome::is_good)
            && !self.is_wanted_again(step, pass)
            && super::begun::open_units(&self.state, &step.path, pass).next().is_none()
            && !(self.again.retry_failed && self.has_failed_inside(&step.path, pass))
            && !self.went_on_inside(step, pass)
    }

    /// `on_failure: continue` lets a group end well, but the failure inside it still counts at the end of the run.
    fn went_on_inside(&self, step: &Step, pass: &[u32]) -> bool {
        let may_continue = |inner: &&Step| matches!(on_failure(inner), Some(OnFailure::Continue | OnFailure::Ask));
        step.and_inside().into_iter().skip(1).filter(may_continue).any(|inner| self.has_failed(&inner.path, pass))
    }

    /// Whether a step has ended badly in this pass, or in a loop within it.
    pub(crate) fn has_failed(&self, step: &str, pass: &[u32]) -> bool {
        let openings = self.state.step(step, UnitPhase::Apply).into_iter().flat_map(|known| &known.openings);
        let mut here = openings.filter(|opening| opening.pass.starts_with(pass));
        here.any(|opening| opening.outcome.as_ref().is_some_and(|outcome| !outcome.is_good()))
    }

    /// Whether a step was at least partly undone, and the run continues past it.
    pub(crate) fn is_wanted_again(&self, step: &Step, pass: &[u32]) -> bool {
        self.again.goes_on() && self.is_undone(step, pass)
    }

    /// Whether the run continued after a failure inside a step, or a host left this nested step. Hosts that left a group which
    /// still ended well are not retried.
    fn has_failed_inside(&self, step: &str, pass: &[u32]) -> bool {
        let mut inside =
            self.state.steps().filter(|known| known.phase == UnitPhase::Apply && is_within(&known.step, step));
        let mut left = self.state.left().iter().filter(|left| left.step == step && step.contains('/'));
        inside.any(|known| self.has_failed(&known.step, pass)) || left.any(|left| left.pass.starts_with(pass))
    }

    /// Whether a change of a step or its members was undone, and not for a host that has then left its group in this pass.
    fn is_undone(&self, step: &Step, pass: &[u32]) -> bool {
        let has_left = |done: &Unit| {
            let mut groups = step.and_inside().into_iter().filter(|group| {
                matches!(on_failure(group), Some(OnFailure::Undo | OnFailure::Ask))
                    && is_within(&done.step, &group.path)
            });
            groups.any(|group| {
                let mut here = self.state.left().iter().filter(|left| left.pass.starts_with(pass));
                here.any(|left| left.host == done.host() && is_within(&left.step, &group.path))
            })
        };
        let is_undone = |unit: &UnitState| self.state.is_undone(&unit.start.unit);
        let mut undos = self.state.undone_units().filter(|done| is_within(&done.step, &step.path) && !has_left(done));
        undos.any(|done| self.state.last_attempt(done).is_some_and(is_undone))
    }

    /// Returns the operator's earlier decision after a failure, unless failed steps are retried.
    pub(crate) fn decided(&self, due: &RecordedQuestion) -> Option<&str> {
        if self.again.retry_failed {
            return None;
        }
        let asked = self.state.questions().iter().rfind(|asked| asked.is_same(due))?;
        asked.accepted().map(|(_, text)| text)
    }

    /// Whether a step has asked a question.
    pub(crate) fn was_asked(&self, step: &str) -> bool {
        self.state.questions().iter().any(|asked| asked.step == step)
    }

    pub(crate) fn is_open(&self, step: &str) -> bool {
        self.state.step(step, UnitPhase::Apply).is_some_and(|step| !step.stage.is_closed())
    }
}

/// Returns the recorded items of an opening, and whether all are fully known.
fn items_of(opening: &StepOpening) -> Option<(Vec<CurrentItems>, bool)> {
    let mut whole = opening.unknown.as_ref().is_none_or(BTreeMap::is_empty);
    let mut item = |index: u32, host: &String, item: &serde_json::Value| match &opening.unknown {
        Some(unknown) => {
            let place = outputs::below(&format!("/{index}"), host);
            outputs::respelled(outputs::restore(item, &place, unknown), &place, &opening.spellings)
        }
        // earlier versions did not record which values were hidden, so look for the mask
        None if item.to_string().contains(MASK) => {
            whole = false;
            Value::unasked(HIDDEN)
        }
        None => Value::from_json(item),
    };
    let mut of = |(index, of): (u32, &serde_json::Value)| {
        let of = of.as_object().into_iter().flatten();
        CurrentItems {
            index,
            of: of.map(|(host, value)| (host.clone(), item(index, host, value))).collect(),
            round_of: None,
        }
    };
    let list = opening.list.as_ref()?.as_value().as_array().into_iter().flatten();
    let items = (0..).zip(list).map(&mut of).collect();
    Some((items, whole))
}

/// Whether `step` contains the step at `path`, with no group between them that counts its own failed hosts.
fn passes_failure_on(step: &Step, path: &str) -> bool {
    let mut inside = step.members().iter().chain(&step.flow.always);
    !EnteredGroup::is_of_hosts(step) && inside.any(|inner| inner.path == path || passes_failure_on(inner, path))
}

/// Which group a host has left by its failure at a step.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Departure {
    /// The step is a group that counts its own failures, and the host has failed its last check.
    FromItself,
    FromAround,
}

impl Departure {
    /// A host may also be away at the start of such a group, or be the last one of a group that has failed as a whole.
    pub(crate) fn of(state: &RunState, step: &Step, left: &LeftHost) -> Self {
        let is_group = matches!(step.body, StepBody::Group(_)) && EnteredGroup::is_of_hosts(step);
        let is_of_check = matches!(left.reason.code, Some(ReasonCode::VerifyFailed | ReasonCode::GuardUnknown));
        let mut openings = state.step(&step.path, UnitPhase::Apply).into_iter().flat_map(|known| &known.openings);
        let opening = openings.rfind(|opening| left.pass.starts_with(&opening.pass));
        let has_failed = opening.is_some_and(|opening| matches!(opening.outcome, Some(StepOutcome::Failed { .. })));
        if is_group && is_of_check && !has_failed { Self::FromItself } else { Self::FromAround }
    }
}

/// Rebuilds the stop with which a host left a step.
pub(crate) fn again(left: &LeftHost) -> RunStop {
    RunStop::of(StopKind::Failed, left.reason.draft()).on([&left.host])
}

/// Returns the items of a step as recorded at its opening. If they hold secrets, evaluates them again where possible.
pub(crate) fn listed_in(at: &WalkPosition, opening: &StepOpening, step: &Step) -> Option<Vec<CurrentItems>> {
    let (items, whole) = items_of(opening)?;
    let now = || CurrentItems::of(step, &opening.hosts, &at.scope).ok().flatten();
    Some(if whole { items } else { now().filter(|now| now.len() == items.len()).unwrap_or(items) })
}

/// Returns the last attempt of each unit of a step, for these hosts and the current item and batch.
pub(crate) fn last_units<'a>(
    state: &'a RunState,
    at: &WalkPosition,
    step: &Step,
    hosts: &[String],
) -> Vec<&'a UnitState> {
    let Some(known) = state.step(&step.path, UnitPhase::Apply) else { return Vec::new() };
    let meant = |unit: &&UnitState| unit.start.unit.about.as_ref().is_none_or(|about| hosts.contains(about));
    let mut keys = known.units_for(at.scope.index()).to_vec();
    // a host outside of the batches has a turn in each
    if at.scope.is_in_batch() {
        let openings = known.openings.iter().filter(|opening| at.pass.starts_with(&opening.pass));
        let here: HashSet<_> = openings.flat_map(|opening| &opening.units).collect();
        keys.retain(|key| here.contains(key));
    }
    let all: HashSet<_> = keys.iter().collect();
    let last = |unit: &&UnitState| {
        !all.contains(&Unit { attempt: unit.start.unit.attempt + 1, ..unit.start.unit.clone() }.key())
    };
    keys.iter().filter_map(|key| state.unit(key)).filter(meant).filter(last).collect()
}

impl ResumeMemory {
    /// Whether a step ended well and must not run again.
    pub(crate) fn stands(&self, at: &WalkPosition, step: &Step, hosts: &[String]) -> bool {
        let anew = self.again.skip.contains(&step.path) || at.redo.steps.contains(&step.path);
        !anew && !self.has_host_to_catch_up(at, step) && self.ended_well(step, &at.pass, hosts)
    }

    /// Whether a step ended well in every pass within this place, and must not run again.
    pub(crate) fn is_finished(&self, at: &WalkPosition, step: &Step) -> bool {
        let openings = self.state.step(&step.path, UnitPhase::Apply).into_iter().flat_map(|known| &known.openings);
        let mut here = openings
            .filter(|opening| opening.pass.starts_with(&at.pass) || at.pass.starts_with(&opening.pass))
            .peekable();
        here.peek().is_some() && here.all(|opening| self.ended_well(step, &opening.pass, &opening.hosts))
    }

    /// Whether a finished round has work left: a unit without an outcome, a repetition that has failed, or a tolerated failure
    /// that is now retried or skipped.
    pub(crate) fn reopens_round(&self, at: &WalkPosition, step: &Step) -> bool {
        let is_unfinished = |unit: &UnitState| {
            let of = &unit.start.unit;
            let has_left = || self.state.left().iter().any(|left| left.host == of.host());
            let last = self.state.last_attempt(of).and_then(|last| last.end.as_ref());
            of.phase == UnitPhase::Apply
                && of.item == at.scope.index()
                && is_within(&of.step, &step.path)
                && last.is_none_or(|end| !end.outcome.is_good() && of.step == step.path && !has_left())
        };
        self.state.units().any(is_unfinished)
            || self.again.goes_on() && self.has_failed_inside(&step.path, &at.pass)
            || self.went_on_inside(step, &at.pass)
            || step.members().iter().any(|member| self.has_host_to_catch_up(at, member))
    }

    /// Whether a host is back that has missed a part of a step, since it had left a group around it.
    pub(super) fn has_host_to_catch_up(&self, at: &WalkPosition, step: &Step) -> bool {
        let is_back =
            |host: &String| self.again.retry_failed || self.state.left().iter().all(|left| left.host != *host);
        // a step is opened once for all of its own items and batches
        let last = self
            .state
            .step(&step.path, UnitPhase::Apply)
            .and_then(|known| (0..=at.pass.len()).rev().find_map(|depth| known.openings_in(&at.pass[..depth]).last()));
        last.is_some_and(|opening| opening.without.iter().any(is_back)) || self.retries_inside(at, step)
    }

    /// The same for a host that has failed in the step itself, also in a journal that has no `without`.
    fn retries_inside(&self, at: &WalkPosition, step: &Step) -> bool {
        let retried = |left: &LeftHost| {
            left.pass.starts_with(&at.pass)
                && at.may_tolerate(std::slice::from_ref(&left.host))
                && passes_failure_on(step, &left.step)
        };
        self.again.retry_failed && self.state.left().iter().any(retried)
    }

    /// Returns the items of a step as recorded at its opening.
    pub(crate) fn items(&self, at: &WalkPosition, step: &Step, hosts: &[String]) -> Option<Vec<CurrentItems>> {
        listed_in(at, self.opening(&step.path, &at.pass, hosts)?, step)
    }

    /// Returns the stops of the hosts that left a step in this pass; none if failures are retried.
    pub(crate) fn left(&self, at: &WalkPosition, step: &Step, departure: Departure) -> Vec<RunStop> {
        if self.again.retry_failed {
            return Vec::new();
        }
        let here = self.state.left().iter().filter(|left| left.step == step.path && left.pass == at.pass);
        here.filter(|left| Departure::of(&self.state, step, left) == departure).map(again).collect()
    }

    /// Whether a batch has started, judged by its number or by the units of its hosts.
    pub(crate) fn has_begun(&self, at: &WalkPosition, step: &Step, batch: &[String], number: usize) -> bool {
        let around = [&at.pass[..], &[u32::try_from(number).unwrap_or(u32::MAX)]].concat();
        let inside = |path: &str| path != step.path && is_within(path, &step.path);
        let opened = self.state.steps().filter(|known| inside(&known.step));
        let mut opened = opened.flat_map(|known| &known.openings);
        opened.any(|opening| opening.pass.starts_with(&around))
            || !batch.is_empty() && !last_units(&self.state, at, step, batch).is_empty()
    }

    /// Returns who has answered a question in this pass, and what. A step with `for_each` asks again for each item.
    pub(crate) fn answered(&self, at: &WalkPosition, step: &Step, due: &RecordedQuestion) -> Option<(&str, &str)> {
        if step.flow.for_each.is_none() { self.said(at, due) } else { None }
    }

    /// Returns the author and text of the accepted answer, for a question that identifies its item.
    pub(crate) fn said(&self, at: &WalkPosition, due: &RecordedQuestion) -> Option<(&str, &str)> {
        let openings = &self.state.step(&due.step, UnitPhase::Apply)?.openings;
        let here = openings.iter().filter(|opening| at.pass.starts_with(&opening.pass) && opening.outcome.is_none());
        here.flat_map(|opening| &opening.answers)
            .rev()
            .filter(|asked| asked.is_same(due))
            .find_map(RecordedQuestion::accepted)
    }

    /// Returns the hosts that an interrupted opening of the step picked.
    pub(crate) fn picked(&self, at: &WalkPosition, step: &Step, name: &str) -> Option<Vec<String>> {
        let openings = &self.state.step(&step.path, UnitPhase::Apply)?.openings;
        let opening = openings.iter().rev().find(|opening| at.pass.starts_with(&opening.pass))?;
        // a failed pick is evaluated again
        let open = opening.outcome.is_none() && step.flow.for_each.is_none();
        let name = at.scope.qualified(name);
        if !open {
            return None;
        }
        opening.picked.iter().find(|(of, _)| *of == name).map(|(_, hosts)| hosts.clone())
    }

    /// Whether the journal already has this log match.
    pub(crate) fn has_matched(&self, step: &Step, entry: &Redacted, line: &Redacted, found: &LineMatch) -> bool {
        let same = |before: &MatchedLine| {
            before.step == step.path
                && before.host == found.host
                && before.offset == found.offset
                && before.entry == *entry
                && before.line == *line
        };
        self.state.matched().iter().any(same)
    }

    /// Whether the step already wrote this note in this pass.
    pub(crate) fn has_noted(&self, at: &WalkPosition, step: &Step, text: &Redacted) -> bool {
        let known = self.state.step(&step.path, UnitPhase::Apply);
        let mut openings = known.into_iter().flat_map(|known| &known.openings);
        openings
            .any(|opening| at.pass.starts_with(&opening.pass) && opening.notes.iter().any(|(_, noted)| noted == text))
    }
}

#[cfg(test)]
mod tests {
    use secrecy::SecretString;

    use super::*;
    use refloat_base::secret::Redactor;

    #[test]
    fn an_item_that_looks_like_the_mask_stays_itself() {
        let redactor = Redactor::default();
        redactor.learn(&SecretString::from("hunter2"));
        let of = |item: &str| Value::map([("a", Value::str(item))]);
        let opening = |items: [&str; 2]| {
            let (list, unknown) = outputs::kept(&items.map(of).into_iter().collect(), &redactor);
            StepOpening { list: Some(list), unknown: Some(unknown), ..StepOpening::default() }
        };
        let items = |opening: &StepOpening| {
            let (items, whole) = items_of(opening).expect("a list");
            (items.into_iter().map(|items| items.of["a"].clone()).collect::<Vec<_>>(), whole)
        };
        let plain = opening([MASK, "b"]);
        assert_eq!(items(&plain), (vec![Value::str(MASK), Value::str("b")], true));
        let secret = opening(["hunter2", "b"]);
        assert_eq!(items(&secret), (vec![Value::unasked(HIDDEN), Value::str("b")], false));
        // an earlier version wrote the same for both
        let earlier = StepOpening { unknown: None, ..plain };
        assert_eq!(items(&earlier), items(&secret));
    }
}

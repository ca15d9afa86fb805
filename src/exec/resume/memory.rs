//! What a process that takes a run over knows of the one before it, by the journal.
//!
//! A run that goes on walks through its steps from the first again. Where an opening of a step was closed well before (the
//! same path, in the same pass of the loops around it, for the same hosts), [`super::replay`] brings back what it found. A
//! step that was not closed well is opened again, and each of its units goes by [`crate::exec::units`].

use std::collections::{BTreeMap, HashMap};

use indexmap::IndexSet;

use crate::base::clock::Timestamp;
use crate::base::ids::RunId;
use crate::base::secret::{MASK, Redacted};
use crate::event::{Left, Matched, Opening, Phase, Question, RunState, StepOutcome, Unit, UnitState};
use crate::exec::walk::halt::{Stop, StopKind};
use crate::exec::walk::place::{Group, Place, is_within};
use crate::plan::Items;
use crate::runbook::Step;
use crate::template::Value;
use crate::watch::Match;

use super::outputs::{self, HIDDEN};

/// How a run goes on.
#[derive(Clone, Debug, Default)]
pub struct ResumeOptions {
    /// What failed is begun anew; else it stays failed.
    pub retry_failed: bool,
    /// Steps, by path, that a person wants to be skipped.
    pub skip: IndexSet<String>,
    /// Who and why, for the report.
    pub skipped_by: String,
    /// The hosts that another run has changed since: when it began to, the last time, and which.
    pub changed: HashMap<String, (Timestamp, RunId)>,
}

impl ResumeOptions {
    /// Whether it is to go on behind what failed, so that what was put back is wanted again.
    pub(crate) fn goes_on(&self) -> bool {
        self.retry_failed || !self.skip.is_empty()
    }
}

/// The run as the process before left it.
#[derive(Debug)]
pub(crate) struct Memory {
    pub(crate) state: RunState,
    pub(crate) again: ResumeOptions,
}

impl Memory {
    /// The opening of a step that was left, however it ended.
    pub(crate) fn opening(&self, step: &str, pass: &[u32], hosts: &[String]) -> Option<&Opening> {
        self.state.step(step, Phase::Apply)?.opening(pass, hosts)
    }

    /// Whether it ended well and nothing of it is to be done anew.
    fn ended_well(&self, step: &str, pass: &[u32], hosts: &[String]) -> bool {
        let outcome = self.opening(step, pass, hosts).and_then(|opening| opening.outcome.as_ref());
        outcome.is_some_and(StepOutcome::is_good)
            && !self.is_wanted_again(step)
            && !(self.again.retry_failed && self.has_failed_inside(step, pass))
    }

    /// Whether something of a step was put back, and the run is to go on behind it.
    pub(crate) fn is_wanted_again(&self, step: &str) -> bool {
        self.again.goes_on() && self.is_undone(step)
    }

    /// Whether the run went on over something that failed in a step; or over a host that left it, where that was too much
    /// for the group around it. Who left a group that ended well all the same is left alone.
    fn has_failed_inside(&self, step: &str, pass: &[u32]) -> bool {
        let failed = |opening: &Opening| {
            opening.pass.starts_with(pass) && opening.outcome.as_ref().is_some_and(|outcome| !outcome.is_good())
        };
        let inside = self.state.steps().filter(|known| known.phase == Phase::Apply && is_within(&known.step, step));
        let mut left = self.state.left().iter().filter(|left| left.step == step && step.contains('/'));
        inside.flat_map(|known| &known.openings).any(failed) || left.any(|left| left.pass.starts_with(pass))
    }

    /// Whether something that a step, or one inside of it, did was put back, but for hosts that have left it since.
    fn is_undone(&self, step: &str) -> bool {
        let left = |host: &str| self.state.left().iter().any(|left| left.host == host && is_within(&left.step, step));
        let is_undone = |unit: &UnitState| self.state.is_undone(&unit.start.unit);
        let undos = self.state.undone_units().filter(|done| is_within(&done.step, step) && !left(done.host()));
        undos.into_iter().any(|done| self.state.last_attempt(done).is_some_and(is_undone))
    }

    /// What a person decided after a step had failed, unless it is begun anew.
    pub(crate) fn decided(&self, due: &Question) -> Option<&str> {
        let asked =
            self.state.questions().iter().rfind(|asked| asked.is_same(due)).filter(|_| !self.again.retry_failed)?;
        asked.accepted().map(|(_, text)| text)
    }

    /// Whether a person was asked something at a step.
    pub(crate) fn was_asked(&self, step: &str) -> bool {
        self.state.questions().iter().any(|asked| asked.step == step)
    }

    pub(crate) fn is_open(&self, step: &str) -> bool {
        self.state.step(step, Phase::Apply).is_some_and(|step| !step.stage.is_closed())
    }
}

/// The items of a list as it was written down, and whether all of each is known.
fn items_of(opening: &Opening) -> Option<(Vec<Items>, bool)> {
    let mut whole = opening.unknown.as_ref().is_none_or(BTreeMap::is_empty);
    let mut item = |index: u32, host: &String, item: &serde_json::Value| match &opening.unknown {
        Some(unknown) => outputs::restore(item, &outputs::below(&format!("/{index}"), host), unknown),
        // earlier versions did not say what was hidden, so the mask alone tells
        None if item.to_string().contains(MASK) => {
            whole = false;
            Value::unasked(HIDDEN)
        }
        None => Value::from_json(item),
    };
    let mut of = |(index, of): (u32, &serde_json::Value)| {
        let of = of.as_object().into_iter().flatten();
        Items { index, of: of.map(|(host, value)| (host.clone(), item(index, host, value))).collect(), round_of: None }
    };
    let list = opening.list.as_ref()?.as_value().as_array().into_iter().flatten();
    let items = (0..).zip(list).map(&mut of).collect();
    Some((items, whole))
}

/// Whether a step has one at `path` inside it, with no group between them that counts its own failed hosts.
fn passes_failure_on(step: &Step, path: &str) -> bool {
    let mut inside = step.members().iter().chain(&step.flow.always);
    !Group::is_of_hosts(step) && inside.any(|inner| inner.path == path || passes_failure_on(inner, path))
}

/// A host that left a step, as if it left it now.
pub(crate) fn again(left: &Left) -> Stop {
    Stop::of(StopKind::Failed, left.reason.draft()).on([&left.host])
}

/// The items of a step, as they were fixed when it was opened. Where a secret stands in them, they are those that the
/// step has now, if they can be told.
pub(crate) fn listed_in(at: &Place, opening: &Opening, step: &Step) -> Option<Vec<Items>> {
    let (items, whole) = items_of(opening)?;
    let now = || Items::of(step, &opening.hosts, &at.scope).ok().flatten();
    Some(if whole { items } else { now().filter(|now| now.len() == items.len()).unwrap_or(items) })
}

/// The units of a step for hosts and the item of a place, each in its last attempt.
pub(crate) fn last_units<'a>(state: &'a RunState, at: &Place, step: &Step, hosts: &[String]) -> Vec<&'a UnitState> {
    let Some(known) = state.step(&step.path, Phase::Apply) else { return Vec::new() };
    let meant = |unit: &&UnitState| unit.start.unit.about.as_ref().is_none_or(|about| hosts.contains(about));
    let last = |unit: &&UnitState| {
        let next = Unit { attempt: unit.start.unit.attempt + 1, ..unit.start.unit.clone() };
        state.unit(&next.key()).is_none()
    };
    let units = known.units_for(at.scope.index()).iter().filter_map(|key| state.unit(key));
    units.filter(meant).filter(last).collect()
}

/// What is known of a step at a place.
impl Memory {
    /// Whether it ended well, and that is to stand.
    pub(crate) fn stands(&self, at: &Place, step: &Step, hosts: &[String]) -> bool {
        let anew = self.again.skip.contains(&step.path) || at.redo.steps.contains(&step.path);
        !anew && !self.retries_inside(at, step) && self.ended_well(&step.path, &at.pass, hosts)
    }

    /// Whether it has ended well in every pass within this place, and that is to stand.
    pub(crate) fn is_finished(&self, at: &Place, step: &Step) -> bool {
        let openings = self.state.step(&step.path, Phase::Apply).into_iter().flat_map(|known| &known.openings);
        let mut here = openings.filter(|it| it.pass.starts_with(&at.pass) || at.pass.starts_with(&it.pass)).peekable();
        here.peek().is_some() && here.all(|opening| self.ended_well(&step.path, &opening.pass, &opening.hosts))
    }

    /// Whether the round of this place has work left although it has ended: a unit without an outcome, or a failure that
    /// the run went on over, and that is now retried or skipped.
    pub(crate) fn reopens_round(&self, at: &Place, step: &Step) -> bool {
        let mut open = self.state.open_units().map(|unit| &unit.start.unit).filter(|unit| unit.phase == Phase::Apply);
        open.any(|unit| is_within(&unit.step, &step.path) && unit.item == at.scope.index())
            || self.again.goes_on() && self.has_failed_inside(&step.path, &at.pass)
    }

    /// Whether a host is retried that failed inside a step, and so left a group around it.
    fn retries_inside(&self, at: &Place, step: &Step) -> bool {
        let retried = |left: &Left| {
            left.pass.starts_with(&at.pass)
                && at.may_tolerate(std::slice::from_ref(&left.host))
                && passes_failure_on(step, &left.step)
        };
        self.again.retry_failed && self.state.left().iter().any(retried)
    }

    /// Its items, as they were fixed when it was opened.
    pub(crate) fn items(&self, at: &Place, step: &Step, hosts: &[String]) -> Option<Vec<Items>> {
        listed_in(at, self.opening(&step.path, &at.pass, hosts)?, step)
    }

    /// Who left it in this pass. Who failed is asked anew, when that is wanted.
    pub(crate) fn left(&self, at: &Place, step: &Step) -> Vec<Stop> {
        let left = self.state.left().iter().filter(|_| !self.again.retry_failed);
        left.filter(|left| left.step == step.path && left.pass == at.pass).map(again).collect()
    }

    /// Whether something of a batch was begun: in a batch of these hosts, or by its number.
    pub(crate) fn has_begun(&self, at: &Place, step: &Step, batch: &[String], number: usize) -> bool {
        let around = [&at.pass[..], &[u32::try_from(number).unwrap_or(u32::MAX)]].concat();
        let inside = |path: &str| path != step.path && is_within(path, &step.path);
        let opened = self.state.steps().filter(|known| inside(&known.step));
        let mut opened = opened.flat_map(|known| &known.openings);
        opened.any(|opening| opening.pass.starts_with(&around))
            || !batch.is_empty() && !last_units(&self.state, at, step, batch).is_empty()
    }

    /// What a person answered to a question of it in this pass, which went on; of each item of a `for_each` it is asked
    /// anew.
    pub(crate) fn answered(&self, at: &Place, step: &Step, due: &Question) -> Option<&str> {
        self.said(at, due).filter(|_| step.flow.for_each.is_none()).map(|(_, text)| text)
    }

    /// The same of a question that names the item, and who answered.
    pub(crate) fn said(&self, at: &Place, due: &Question) -> Option<(&str, &str)> {
        let openings = &self.state.step(&due.step, Phase::Apply)?.openings;
        let here = openings.iter().filter(|opening| at.pass.starts_with(&opening.pass) && opening.outcome.is_none());
        here.flat_map(|opening| &opening.answers).rev().filter(|asked| asked.is_same(due)).find_map(Question::accepted)
    }

    /// The hosts that were picked in its opening, which was interrupted.
    pub(crate) fn picked(&self, at: &Place, step: &Step, name: &str) -> Option<Vec<String>> {
        let openings = &self.state.step(&step.path, Phase::Apply)?.openings;
        let opening = openings.iter().rev().find(|opening| at.pass.starts_with(&opening.pass))?;
        // one that failed is looked at anew
        let open = opening.outcome.is_none() && step.flow.for_each.is_none();
        let name = at.scope.qualified(name);
        opening.picked.iter().filter(|_| open).find(|(of, _)| *of == name).map(|(_, hosts)| hosts.clone())
    }

    /// Whether a line of its log was written down.
    pub(crate) fn has_matched(&self, step: &Step, entry: &Redacted, line: &Redacted, found: &Match) -> bool {
        let same = |before: &Matched| {
            before.step == step.path
                && before.host == found.host
                && before.offset == found.offset
                && before.entry == *entry
                && before.line == *line
        };
        self.state.matched().iter().any(same)
    }

    /// Whether the runbook made this note in it, in this pass.
    pub(crate) fn has_noted(&self, at: &Place, step: &Step, text: &Redacted) -> bool {
        let known = self.state.step(&step.path, Phase::Apply);
        let mut openings = known.into_iter().flat_map(|known| &known.openings);
        openings
            .any(|opening| at.pass.starts_with(&opening.pass) && opening.notes.iter().any(|(_, noted)| noted == text))
    }
}

#[cfg(test)]
mod tests {
    use secrecy::SecretString;

    use super::*;
    use crate::base::secret::Redactor;

    #[test]
    fn an_item_that_looks_like_the_mask_stays_itself() {
        let redactor = Redactor::default();
        redactor.learn(&SecretString::from("hunter2"));
        let of = |item: &str| Value::map([("a", Value::str(item))]);
        let opening = |items: [&str; 2]| {
            let (list, unknown) = outputs::kept(&items.map(of).into_iter().collect(), &redactor);
            Opening { list: Some(list), unknown: Some(unknown), ..Opening::default() }
        };
        let items = |opening: &Opening| {
            let (items, whole) = items_of(opening).expect("a list");
            (items.into_iter().map(|items| items.of["a"].clone()).collect::<Vec<_>>(), whole)
        };
        let plain = opening([MASK, "b"]);
        assert_eq!(items(&plain), (vec![Value::str(MASK), Value::str("b")], true));
        let secret = opening(["hunter2", "b"]);
        assert_eq!(items(&secret), (vec![Value::unasked(HIDDEN), Value::str("b")], false));
        // an earlier version wrote the same for both
        let earlier = Opening { unknown: None, ..plain };
        assert_eq!(items(&earlier), items(&secret));
    }
}

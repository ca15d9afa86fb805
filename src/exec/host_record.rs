//! The record of an unfinished run on one of its hosts, for people and runs without its journal. Pure.
//!
//! Earlier versions read it too, so a new field is optional. Nothing in it becomes a path or a command.

use std::collections::{HashMap, HashSet};

use indexmap::IndexSet;
use serde::{Deserialize, Serialize};

use crate::decide::holds;
use refloat_base::hooks::{self, HookMoment, is_hook};
use refloat_event::{RunState, UnitPhase};
use refloat_inventory::HostName;
use refloat_runbook::{Runbook, StepBody};
use refloat_transport::RunRecord;

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default)]
pub struct UnfinishedRun {
    pub runbook: String,
    /// The user and machine of the run; `None` in the record of an earlier version.
    pub owner: Option<String>,
    /// The stage of its latest change.
    pub stage: Option<String>,
    /// The hosts that it could not reach, and owes a duty.
    pub owed: IndexSet<String>,
    /// The hosts whose writes a person has agreed to lose.
    pub given_up: Vec<String>,
    /// The hosts on which it has kept a copy of the data.
    pub backed_up: Vec<String>,
    /// The paths to which it has moved data of this host.
    pub set_aside: IndexSet<String>,
    /// Its pauses of this host, and those of hooks without hosts.
    pub paused: Vec<RecordedPause>,
    /// Why the run is over, and who says so. Its pauses may be left.
    pub closed: Option<String>,
    /// Whether it has ended with a hand-over, and so cannot be resumed.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub handed_over: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default)]
pub struct RecordedPause {
    pub hook: String,
    /// The runbook that ends it.
    pub lift: String,
    /// Whether its hook has no hosts, and runs once.
    pub once: bool,
    /// Whether the run has stopped or fenced the host.
    pub stopped: bool,
}

impl RecordedPause {
    /// The host of its duty, if this is the record on `host`.
    pub fn host<'a>(&self, host: &'a str) -> &'a str {
        if self.once { HostName::CONTROLLER } else { host }
    }
}

impl UnfinishedRun {
    /// The record for each of these hosts, without a stage. A unit counts from its start, so the record comes before its change.
    pub(crate) fn of_each<'a>(
        book: &Runbook,
        state: &RunState,
        owner: &str,
        hosts: impl Iterator<Item = &'a String> + Clone,
    ) -> HashMap<&'a str, Self> {
        let common = Self {
            runbook: state.header().runbook.clone(),
            owner: Some(owner.to_owned()),
            owed: state.open_duties().filter(|duty| !is_hook(&duty.step)).map(|duty| duty.host.clone()).collect(),
            given_up: hosts.clone().filter(|host| state.accepts_loss(host)).cloned().collect(),
            backed_up: hosts.clone().filter(|host| state.has_backup(host)).cloned().collect(),
            ..Self::default()
        };
        let mut all: HashMap<&str, Self> = hosts.map(|host| (host.as_str(), common.clone())).collect();
        for (host, path) in set_aside(state) {
            all.get_mut(host).into_iter().for_each(|record| record.set_aside.extend([path.to_owned()]));
        }
        for (host, pause) in pauses(book, state) {
            if pause.once {
                for record in all.values_mut() {
                    record.paused.push(pause.clone());
                }
            } else if let Some(record) = all.get_mut(host) {
                record.paused.push(pause);
            }
        }
        all
    }

    pub(crate) fn text(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }

    /// Reads a record. Of a damaged one, all that is known is that its run is open.
    pub fn parse(kept: &RunRecord) -> Self {
        let record: Self = serde_json::from_str(&kept.text).unwrap_or_default();
        // an earlier version has nothing to inherit, and closes no record when it takes over
        let taken = if record.owner.is_none() { kept.successor.as_ref() } else { None };
        Self { closed: record.closed.or(taken.map(|run| format!("run {run} has taken over"))), ..record }
    }

    /// Whether the run has left something that a person must know of.
    pub fn is_open(&self) -> bool {
        self.closed.is_none() || !self.paused.is_empty()
    }
}

/// The data that a run has moved out of the way: the host, and where it is now.
fn set_aside(state: &RunState) -> Vec<(&str, &str)> {
    let run = state.header().run.as_str();
    let steps = state.steps().filter(|step| step.phase == UnitPhase::Apply && step.action == "move");
    let units = steps.flat_map(|step| &step.units).filter_map(|key| state.unit(key));
    let moved = units.filter(|unit| unit.is_change() && !state.is_undone(&unit.start.unit)).filter_map(|unit| {
        let (from, to) = refloat_action::moved(unit.start.summary.as_str())?;
        // other moves put something in place
        (to.contains(run) || to.starts_with(from)).then_some((unit.start.unit.on.as_deref()?, to))
    });
    moved.chain(state.set_aside().into_iter().map(|[host, _, aside]| (host, aside))).collect()
}

/// The pauses that a run may have in effect, each with its host.
fn pauses<'a>(book: &Runbook, state: &'a RunState) -> Vec<(&'a str, RecordedPause)> {
    let mut stopped = None;
    let each = state.open_duties().filter_map(|duty| {
        let (hook, _) = hooks::of(&duty.step)?;
        let pause = book.hook_step(hook, HookMoment::Pause)?;
        let lift = book.hook_step(hook, HookMoment::Lift)?;
        let StepBody::Use(lift) = &lift.body else { return None };
        let own = RecordedPause {
            hook: hook.to_owned(),
            lift: lift.book.as_ref()?.name.value.clone(),
            once: pause.hosts.is_none(),
            stopped: stopped.get_or_insert_with(|| holds::stopped(book, state, false)).contains(&duty.host),
        };
        holds::was_paused(state, pause, &duty.host).then_some((duty.host.as_str(), own))
    });
    each.collect()
}

/// The open records on a host in whose place a run has finished: those that it has taken over, those of its own runbook, and
/// those that these have taken over.
pub(crate) fn predecessors<'a>(
    records: &'a [RunRecord],
    run: &str,
    runbook: &str,
) -> Vec<(&'a RunRecord, UnfinishedRun)> {
    let mut others: Vec<_> =
        records.iter().filter(|kept| kept.run != run).map(|kept| (kept, UnfinishedRun::parse(kept))).collect();
    let mut heirs = HashSet::from([run]);
    let mut found = Vec::new();
    while let Some(at) = others.iter().position(|(kept, record)| {
        record.runbook == runbook || kept.successor.as_deref().is_some_and(|successor| heirs.contains(successor))
    }) {
        let (kept, record) = others.remove(at);
        heirs.insert(&kept.run);
        found.extend(record.is_open().then_some((kept, record)));
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    fn kept(run: &str, successor: Option<&str>, text: &str) -> RunRecord {
        RunRecord { run: run.into(), successor: successor.map(Into::into), text: text.into(), ..RunRecord::default() }
    }

    #[test]
    fn heritage_follows_takeovers() {
        let of = |runbook: &str| format!(r#"{{ "runbook": "{runbook}", "owner": "ana" }}"#);
        let records = [
            kept("a", Some("b"), &of("x")),
            kept("b", Some("own"), &of("y")),
            kept("other", None, &of("x")),
            kept("same", None, &of("z")),
            kept("over", None, r#"{ "runbook": "z", "closed": "by ana" }"#),
            kept("own", None, &of("z")),
        ];
        let runs: Vec<&str> =
            predecessors(&records, "own", "z").iter().map(|(record, _)| record.run.as_str()).collect();
        assert_eq!(runs, ["b", "a", "same"]);
    }

    #[test]
    fn old_and_damaged_records_are_open() {
        let old = r#"{"runbook":"consul/quorum-loss","stage":null,"owed":["b"],"given_up":[],"backed_up":[]}"#;
        let all = [kept("a", None, old), kept("a", None, "{ \"run"), kept("a", Some("b"), old)];
        assert_eq!(all.map(|record| UnfinishedRun::parse(&record).is_open()), [true, true, false]);
    }
}

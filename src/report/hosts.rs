//! The state of each step on each host: done, may have run, never started, and so on.
//!
//! A row is one (step, phase, item, host); only the last attempt counts. Groups have no rows. A step whose hosts are not known
//! yet is one row. A duty is one row; its steps are listed too only if they were started.

use std::collections::{HashMap, HashSet};

use indexmap::IndexMap;

use super::events::unit_step;
use super::style::time_of_day;
use refloat_event::{Duty, LeftHost, Outcome, RunState, StepOutcome, StepStage, StepState, UnitPhase, UnitState};
use refloat_view::{HostState, HostView};

/// The host name for work without a host.
pub(super) const CONTROLLER: &str = "controller";

/// Identifies a unit across its attempts.
type UnitSlot<'a> = (&'a str, UnitPhase, Option<u32>, Option<u32>, Option<&'a str>, Option<&'a str>);

/// The rows of a run, by state and then in the order in which the steps began. Steps that never began follow the plan.
pub(super) fn hosts(state: &RunState) -> Vec<HostView> {
    let mut last: IndexMap<UnitSlot, &UnitState> = IndexMap::new();
    for unit in state.units() {
        let of = &unit.start.unit;
        last.insert((&of.step, of.phase, of.item, of.entry, of.about.as_deref(), of.on.as_deref()), unit);
    }
    // a failed unit stays listed as the cause, even if it was undone
    let failed =
        |unit: &UnitState| unit.end.as_ref().is_some_and(|end| !end.outcome.is_good()) && !unit.is_unresolved();
    let counts = |unit: &&UnitState| failed(unit) || !state.is_undone(&unit.start.unit);
    let mut rows: Vec<HostView> = last.into_values().filter(counts).map(of_unit).collect();
    rows.extend(without_units(state));
    let planned = order(state.header().outline.iter().map(|planned| planned.step.as_str()));
    let began = order(state.steps().map(|step| step.step.as_str()));
    rows.sort_by_cached_key(|row| {
        let order = match row.state {
            HostState::Undone | HostState::Duty => return (row.state, 0),
            HostState::NotStarted => &planned,
            _ => &began,
        };
        (row.state, order.get(path(row)).copied().unwrap_or(usize::MAX))
    });
    rows
}

/// The step of a row, without item and phase.
pub(super) fn path(row: &HostView) -> &str {
    row.step.split(['[', ' ']).next().unwrap_or_default()
}

/// The rows that have neither a unit nor a forecast: duties, guards, gates, and steps that never started.
pub(super) fn without_units(state: &RunState) -> Vec<HostView> {
    let groups = groups(state);
    let index = Index::of(state);
    // every paused host has a duty for a while
    let counts = |duty: &&Duty| !(duty.is_pause() && duty.state() == "done");
    let mut rows: Vec<HostView> = state.duties().iter().filter(counts).map(of_duty).collect();
    for step in state.steps().filter(|step| !groups.contains(step.step.as_str())) {
        of_step(step, state, &index, &mut rows);
    }
    for planned in state.header().outline.iter().filter(|planned| !groups.contains(planned.step.as_str())) {
        let opened = state.step(&planned.step, UnitPhase::Apply);
        let never = |host: &str| row(&planned.step, host, HostState::NotStarted, planned.title.as_str());
        if planned.hosts.is_empty() && opened.is_none() {
            rows.push(never(CONTROLLER));
        }
        let known = |host: &String| {
            index.is_owed(&planned.step, host)
                || opened.is_some_and(|step| step.hosts.is_empty() || step.is_about(host))
        };
        rows.extend(planned.hosts.iter().filter(|host| !known(host)).map(|host| never(host)));
    }
    rows
}

/// Lookup tables by step and host.
struct Index<'a> {
    foreseen: HashSet<(&'a str, UnitPhase, &'a str)>,
    duties: HashSet<(&'a str, &'a str)>,
    left: HashMap<(&'a str, &'a str), &'a LeftHost>,
}

impl<'a> Index<'a> {
    fn of(state: &'a RunState) -> Self {
        let foreseen = state.forecasts().iter().map(|foreseen| &foreseen.unit);
        Self {
            foreseen: foreseen.map(|unit| (&*unit.step, unit.phase, unit.host())).collect(),
            duties: state.duties().iter().map(|duty| (&*duty.step, &*duty.host)).collect(),
            // reversed, so that the first time counts
            left: state.left().iter().rev().map(|left| ((&*left.step, &*left.host), left)).collect(),
        }
    }

    /// Whether the step, or a group around it, is a duty on this host.
    fn is_owed(&self, step: &str, host: &str) -> bool {
        around(step).chain([step]).any(|step| self.duties.contains(&(step, host)))
    }
}

/// The groups around a step.
fn around(step: &str) -> impl Iterator<Item = &str> {
    step.match_indices('/').map(|(at, _)| &step[..at])
}

/// The first place of each step.
fn order<'a>(steps: impl Iterator<Item = &'a str>) -> HashMap<&'a str, usize> {
    let mut order = HashMap::new();
    for (n, step) in steps.enumerate() {
        order.entry(step).or_insert(n);
    }
    order
}

fn row(step: &str, host: &str, state: HostState, what: &str) -> HostView {
    let step = step.to_owned();
    let host = Some(host.to_owned());
    let what = what.to_owned();
    HostView { step, host, state, mark: state.mark(), what, ..HostView::default() }
}

/// A unit's whole command, with its executing host and attempt where they matter.
pub(super) fn work(unit: &UnitState) -> String {
    let of = &unit.start.unit;
    let mut what = unit.start.command.as_ref().unwrap_or(&unit.start.summary).to_string();
    // what follows is no part of a script's last line
    what.extend(
        (what.contains('\n') && (of.attempt > 1 || of.on.as_deref().is_some_and(|on| on != of.host()))).then_some('\n'),
    );
    if let Some(on) = of.on.as_ref().filter(|on| *on != of.host()) {
        what = format!("{what} (on {on})");
    }
    if of.attempt > 1 {
        what = format!("{what} (attempt {})", of.attempt);
    }
    what
}

pub(super) fn of_unit(unit: &UnitState) -> HostView {
    let of = &unit.start.unit;
    let mut what = work(unit);
    let Some(end) = &unit.end else {
        let what = format!("{what} (started {})", time_of_day(unit.started));
        return row(&unit_step(of), of.host(), HostState::MayHaveRun, &what);
    };
    if let Some(by) = &end.marked_by {
        what = format!("{what} (set by {by})");
    }
    if let Some(reason) = end.outcome.reason() {
        what = format!("{what}{}{reason}", if what.contains('\n') { "\n" } else { ": " });
    }
    let state = match &end.outcome {
        outcome if of.phase == UnitPhase::Undo && outcome.is_good() => HostState::Undone,
        Outcome::Ok | Outcome::Changed => HostState::Done,
        Outcome::Skipped { .. } => HostState::Skipped,
        Outcome::Failed { .. } | Outcome::TimedOut { .. } | Outcome::Unreachable { .. } | Outcome::Cancelled { .. } => {
            HostState::Failed
        }
        Outcome::Unknown { .. } => HostState::MayHaveRun,
    };
    let step = if state == HostState::Undone { of.step.clone() } else { unit_step(of) };
    let outcome = end.outcome.name().to_owned();
    let code = end.outcome.failure().and_then(|reason| reason.code);
    HostView { outcome, code, millis: Some(end.millis), ..row(&step, of.host(), state, &what) }
}

fn of_duty(duty: &Duty) -> HostView {
    let what = match &duty.end {
        None => duty.reason.to_string(),
        Some(end) => format!("{} by {}: {}", duty.state(), end.by, end.reason),
    };
    HostView { outcome: duty.state().to_owned(), ..row(&duty.step, &duty.host, HostState::Duty, &what) }
}

/// The hosts of a step on which no unit was started.
fn of_step(step: &StepState, state: &RunState, index: &Index<'_>, rows: &mut Vec<HostView>) {
    let units = step.units.iter().filter_map(|key| state.unit(key)).map(|unit| &unit.start.unit);
    let seen: HashSet<(&str, Option<u32>)> = units.map(|unit| (unit.host(), unit.item)).collect();
    let ran_on: HashSet<&str> = seen.iter().map(|(host, _)| *host).collect();
    let undo = if step.phase == UnitPhase::Undo { " (undo)" } else { "" };
    let controller = [CONTROLLER.to_owned()];
    let hosts = if step.hosts.is_empty() && seen.is_empty() { &controller[..] } else { &step.hosts[..] };
    let items: Vec<Option<u32>> = step.items.map_or_else(|| vec![None], |items| (0..items).map(Some).collect());
    let foreseen = |host: &str| index.foreseen.contains(&(&*step.step, step.phase, host));
    for host in hosts.iter().filter(|host| !foreseen(host) && !index.is_owed(&step.step, host)) {
        let left = if step.phase == UnitPhase::Apply { index.left.get(&(&*step.step, host.as_str())) } else { None };
        let (became, outcome, reason) = match (left, &step.stage) {
            (Some(left), _) => (HostState::Failed, "failed", Some(&left.reason.text)),
            (None, StepStage::Open | StepStage::Interrupted) => (HostState::NotStarted, "", None),
            // the step went on or stopped without this host
            (None, StepStage::Closed { outcome, .. }) if !seen.is_empty() => {
                (if outcome.is_good() { HostState::Skipped } else { HostState::NotStarted }, "", None)
            }
            // a guard or a gate has no units: the outcome is the step's
            (None, StepStage::Closed { outcome, .. }) => {
                let became = match outcome {
                    StepOutcome::Skipped { .. } => HostState::Skipped,
                    outcome if outcome.is_good() => HostState::Done,
                    _ => HostState::Failed,
                };
                (became, outcome.name(), outcome.reason())
            }
        };
        let what = reason.map_or_else(|| step.title.to_string(), |reason| format!("{}: {reason}", step.title));
        // in a round, or in the loop of a group, units have items although the step has none
        let ran = |item: Option<u32>| match item {
            Some(_) => seen.contains(&(host.as_str(), item)),
            None => ran_on.contains(host.as_str()),
        };
        for item in items.iter().filter(|item| !ran(**item)) {
            let item = item.map_or_else(String::new, |item| format!("[{item}]"));
            let row = row(&format!("{}{item}{undo}", step.step), host, became, &what);
            rows.push(HostView { outcome: outcome.to_owned(), ..row });
        }
    }
}

/// The steps that only hold other steps: those on the way to another one.
fn groups(state: &RunState) -> HashSet<&str> {
    let outline = state.header().outline.iter().map(|planned| planned.step.as_str());
    let steps = outline.chain(state.steps().map(|step| step.step.as_str()));
    steps.flat_map(around).collect()
}

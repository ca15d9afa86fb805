//! The view of a run step by step. Hosts with the same result are grouped, so that a host that differs stands out.

use std::collections::{HashMap, HashSet};

use indexmap::IndexMap;

use super::events::{phase_words, unit_step};
use super::evidence::Evidence;
use super::hosts::{CONTROLLER, of_unit, path, without_units, work};
use super::pending::PendingDuties;
use super::routine::stage;
use super::run_view::foreseen;
use refloat_event::{Event, EventKind, RunMode, RunState, StepStage, StepState, UnitOutput, UnitPhase};
use refloat_view::{
    HostColumn, HostState, HostView, OutcomeCell, ResultView, RunPeriod, StatusMark, StepRun, TextKind,
};

/// Up to so many hosts each have a column of their own.
const UNGROUPED: usize = 6;

/// Output in the journal, and the places of the step and the result that it belongs to.
pub(super) struct Printed<'a> {
    pub step: usize,
    pub result: usize,
    pub outputs: &'a [UnitOutput],
}

/// One attempt on one host.
struct Row<'a> {
    view: HostView,
    retried: bool,
    outputs: &'a [UnitOutput],
}

/// The steps in the order of the plan, then their undos. `alive`: a process executes the run.
pub(super) fn steps<'a>(
    state: &'a RunState,
    events: &[Event],
    evidence: &Evidence,
    alive: bool,
) -> (Vec<StepRun>, Vec<Printed<'a>>) {
    let outline = &state.header().outline;
    let titles: HashMap<_, _> = outline.iter().map(|planned| (&*planned.step, planned.title.as_str())).collect();
    let planned = outline.iter().map(|planned| (planned.step.clone(), UnitPhase::Apply));
    let opened = state.steps().map(|step| (step.step.clone(), step.phase));
    let mut by_step: IndexMap<_, Vec<Row<'a>>> = planned.chain(opened).map(|key| (key, Vec::new())).collect();
    // unless a step names it, the controller stands for no host
    let named = outline.iter().flat_map(|planned| &planned.hosts).any(|host| host == CONTROLLER);
    for mut row in attempts(state, alive).chain(other_rows(state, evidence)) {
        row.view.host.take_if(|host| host == CONTROLLER && !named);
        let phase =
            if row.view.step.contains(phase_words(UnitPhase::Undo)) { UnitPhase::Undo } else { UnitPhase::Apply };
        by_step.entry((path(&row.view).to_owned(), phase)).or_default().push(row);
    }
    let mut periods = periods(events);
    let mut steps = Vec::new();
    let mut printed = Vec::new();
    for (key, rows) in by_step.into_iter().filter(|(_, rows)| !rows.is_empty()) {
        let path = key.0.as_str();
        let opened = state.step(&key.0, key.1);
        let title = opened.map(|step| step.title.as_str()).or(titles.get(path).copied()).unwrap_or_default();
        let (mut results, outputs): (Vec<_>, Vec<_>) = grouped(rows).into_iter().unzip();
        for result in results.iter_mut().filter(|result| result.text == TextKind::Words) {
            // the title is above it
            let rest = result.what.strip_prefix(title).filter(|rest| rest.is_empty() || rest.starts_with(": "));
            if let Some(rest) = rest {
                result.what = rest.trim_start_matches(": ").to_owned();
            }
        }
        printed.extend(outputs.into_iter().enumerate().map(|(result, outputs)| Printed {
            step: steps.len(),
            result,
            outputs,
        }));
        let (mark, outcome, reason) =
            verdict(&results, if state.header().mode == RunMode::Run { opened } else { None }, alive);
        steps.push(StepRun {
            step: format!("{path}{}", phase_words(key.1)),
            title: if path.rsplit('/').next() == Some(title) { String::new() } else { title.to_owned() },
            stage: stage(path, key.1, state).map(str::to_owned),
            why: opened.and_then(|step| step.why.as_ref()).map(ToString::to_string),
            mark,
            outcome,
            reason,
            periods: periods.remove(&key).unwrap_or_default(),
            results,
        });
    }
    (steps, printed)
}

/// Every unit, also those that were retried or undone.
fn attempts(state: &RunState, alive: bool) -> impl Iterator<Item = Row<'_>> {
    let retried: HashSet<_> = state.units().filter_map(|unit| unit.start.unit.previous_attempt()).collect();
    state.units().map(move |unit| {
        let of = &unit.start.unit;
        let view = of_unit(unit);
        let retried = retried.contains(of);
        let outcome = view.outcome.replace('_', " ");
        let (mark, outcome) = match view.state {
            _ if retried => (StatusMark::Skip, format!("{outcome}, retried")),
            HostState::MayHaveRun if alive && unit.end.is_none() => (StatusMark::Start, "running".to_owned()),
            HostState::MayHaveRun | HostState::Done if state.is_undone(of) => {
                (StatusMark::Skip, format!("{outcome}, undone"))
            }
            HostState::MayHaveRun => (view.mark, "may have run".to_owned()),
            HostState::Undone => (view.mark, "undone".to_owned()),
            _ => (view.mark, outcome),
        };
        let what = if mark == StatusMark::Start { work(unit) } else { view.what };
        let view = HostView { step: unit_step(of), mark, outcome, what, text: TextKind::Command, ..view };
        Row { view, retried, outputs: &unit.output }
    })
}

/// Forecasts, duties, guards, gates, and steps that never started.
fn other_rows<'a>(state: &RunState, evidence: &Evidence) -> Vec<Row<'a>> {
    let blameless = evidence.blameless();
    let forecast: HashSet<&str> = state.forecasts().iter().map(|foreseen| &*foreseen.unit.step).collect();
    let rows = without_units(state).into_iter().filter(|row| !forecast.contains(path(row))).map(|mut row| {
        let held = blameless.contains(&(path(&row), row.host.as_deref().unwrap_or_default()));
        match row.state {
            HostState::Failed if held => {
                (row.state, row.mark, row.outcome) = (HostState::Skipped, StatusMark::Fact, "guards held".to_owned());
                row.what.clear();
            }
            HostState::Duty => {
                row.mark = match row.outcome.as_str() {
                    "open" => StatusMark::Doubt,
                    "done" => StatusMark::Good,
                    _ => StatusMark::Skip,
                };
                let noun = PendingDuties::of([&row.step]).noun();
                row.outcome = if row.outcome == "open" { noun.to_owned() } else { format!("{noun} {}", row.outcome) };
            }
            HostState::NotStarted => {
                // a guard or a gate has no result before its step ends
                let open = state
                    .step(path(&row), UnitPhase::Apply)
                    .is_some_and(|step| !step.stage.is_closed() && step.units.is_empty());
                row.outcome.push_str(if open { "no result" } else { "not started" });
            }
            HostState::Skipped => "skipped".clone_into(&mut row.outcome),
            _ => {}
        }
        row
    });
    state.forecasts().iter().map(foreseen).chain(rows).map(|view| Row { view, retried: false, outputs: &[] }).collect()
}

/// Lower is more urgent to read.
pub(super) fn urgency(mark: StatusMark) -> u8 {
    match mark {
        StatusMark::Bad => 0,
        StatusMark::Doubt => 1,
        StatusMark::Ask | StatusMark::Start => 2,
        StatusMark::Good => 3,
        StatusMark::Fact | StatusMark::Skip => 4,
    }
}

/// One result for the hosts that did and printed the same; failures first.
fn grouped(rows: Vec<Row<'_>>) -> Vec<(ResultView, &[UnitOutput])> {
    let mut groups = IndexMap::new();
    for Row { view, retried, outputs } in rows {
        let HostView { step, host, state, mark, outcome, millis, what, text, .. } = view;
        let printed: Vec<_> =
            outputs.iter().map(|output| (output.stream as u8, &output.blob.file, output.blob.digest)).collect();
        let key = (step.clone(), outcome.clone(), what.clone(), host.is_some(), printed);
        let first = ResultView {
            step,
            hosts: Vec::new(),
            state,
            mark,
            outcome,
            retried,
            millis,
            what,
            text,
            outputs: Vec::new(),
        };
        let (result, _) = groups.entry(key).or_insert((first, outputs));
        result.hosts.extend(host);
        result.millis = result.millis.max(millis);
    }
    let mut results: Vec<_> = groups.into_values().collect();
    results.sort_by_key(|(result, _)| urgency(result.mark));
    results
}

/// The overall mark and outcome of a step, and its reason if no result has it.
fn verdict(results: &[ResultView], opened: Option<&StepState>, alive: bool) -> (StatusMark, String, Option<String>) {
    let mut counts: IndexMap<&str, usize> = IndexMap::new();
    for result in results {
        *counts.entry(if result.retried { "retried" } else { &result.outcome }).or_default() +=
            result.hosts.len().max(1);
    }
    let words =
        counts.iter().map(|(words, n)| if counts.len() == 1 { (*words).to_owned() } else { format!("{n} {words}") });
    let mark = results.first().map(|result| result.mark).unwrap_or_default();
    let troubled = matches!(mark, StatusMark::Bad | StatusMark::Doubt);
    let stage = if troubled { None } else { opened.map(|step| &step.stage) };
    match stage {
        Some(StepStage::Open) if alive => (StatusMark::Start, "running".to_owned(), None),
        Some(StepStage::Open | StepStage::Interrupted) => (StatusMark::Doubt, "interrupted".to_owned(), None),
        // its commands succeeded, but a wait failed
        Some(StepStage::Closed { outcome, .. }) if !outcome.is_good() => {
            (StatusMark::from(outcome), outcome.name().to_owned(), outcome.reason().map(ToString::to_string))
        }
        _ => (mark, words.collect::<Vec<_>>().join(", "), None),
    }
}

/// When each step ran. The clock stands still while no process executes the run, and never goes back.
fn periods(events: &[Event]) -> HashMap<(String, UnitPhase), Vec<RunPeriod>> {
    let mut periods = HashMap::<_, Vec<RunPeriod>>::new();
    let mut open = HashMap::new();
    let mut end = |(key, from), to| periods.entry(key).or_default().push(RunPeriod { from, to });
    let mut now = 0;
    let mut last = events.first().map(|event| event.at).unwrap_or_default();
    for event in events.iter().filter(|event| !matches!(event.kind, EventKind::Noted { by: Some(_), .. })) {
        if matches!(event.kind, EventKind::RunResumed(_)) {
            for step in open.drain() {
                end(step, now);
            }
        } else {
            now += u64::try_from(event.at.0 - last.0).unwrap_or(0);
        }
        last = event.at;
        if let EventKind::StepOpened { step, phase, .. } = &event.kind {
            open.insert((step.clone(), *phase), now);
        } else if let EventKind::StepClosed { step, phase, .. } = &event.kind
            && let Some(step) = open.remove_entry(&(step.clone(), *phase))
        {
            end(step, now);
        }
    }
    for step in open {
        end(step, now);
    }
    periods
}

/// The outcome of each step on each host.
pub(super) fn matrix(steps: &[StepRun], state: &RunState) -> Vec<HostColumn> {
    let mut hosts: IndexMap<&String, Vec<Option<OutcomeCell>>> = IndexMap::new();
    for host in state.header().outline.iter().flat_map(|planned| &planned.hosts) {
        hosts.entry(host).or_default();
    }
    for (n, step) in steps.iter().enumerate() {
        for result in step.results.iter().filter(|result| !result.retried) {
            for host in &result.hosts {
                let cells = hosts.entry(host).or_default();
                cells.resize(steps.len(), None);
                cells[n].get_or_insert_with(|| OutcomeCell { mark: result.mark, outcome: result.outcome.clone() });
            }
        }
    }
    hosts.retain(|_, cells| !cells.is_empty());
    let few = hosts.len() <= UNGROUPED;
    let mut columns: IndexMap<_, Vec<String>> = IndexMap::new();
    for (host, cells) in hosts {
        columns.entry((few.then_some(host), cells)).or_default().push(host.clone());
    }
    columns.into_iter().map(|((_, cells), hosts)| HostColumn { hosts, cells }).collect()
}

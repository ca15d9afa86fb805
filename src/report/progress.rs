//! Makes the view of a run's progress from its state. Pure.

use std::collections::HashSet;

use indexmap::{IndexMap, IndexSet};

use super::escape::without_colours;
use super::style::outcome_words;
use refloat_base::clock::Timestamp;
use refloat_base::secret::Redacted;
use refloat_event::{
    HostStatus, PlannedStep, RunActivity, RunState, StepOutcome, StepStage, StepState, UnitPhase, UnitState,
};
use refloat_view::{HostGroup, HostLine, RunProgress, RunningStep, StatusMark, is_group};

/// The progress of a run at `now`.
pub fn progress(state: &RunState, activity: &RunActivity, now: Timestamp) -> RunProgress {
    let planned: Vec<&PlannedStep> = state.header().outline.iter().filter(|step| !is_group(&step.action)).collect();
    let started = |step: &PlannedStep| state.step(&step.step, UnitPhase::Apply);
    let open: Vec<&StepState> = state.steps().filter(|step| step.stage.is_open() && !is_group(&step.action)).collect();
    let latest = || planned.iter().filter_map(|step| started(step)).max_by_key(|step| step.opened);
    let current = open.last().copied().or_else(latest);
    let step = current.and_then(|current| planned.iter().position(|step| step.step == current.step));
    let step = step.map_or(0, |index| index + 1);
    let is_done = |step: &&StepState| {
        matches!(step.stage, StepStage::Closed { outcome: StepOutcome::Ok | StepOutcome::Changed, .. })
    };
    let done = planned[..step].iter().filter_map(|step| started(step)).filter(is_done);
    let resumed = state.sessions().last().map(|(at, _)| *at);
    let goes_on = !activity.cancelling && current.is_none_or(leads_on) && !state.was_undone();
    let stage = current.and_then(|current| state.header().stage_of(&current.step));
    // a procedure names the stages around it, and not their inner steps
    let others = |steps: &[&PlannedStep]| -> IndexSet<String> {
        let stages = steps.iter().filter_map(|step| step.stage.as_ref());
        stages.filter(|other| Some(other.as_str()) != stage).map(ToString::to_string).collect()
    };
    let (done, next) = match stage {
        Some(_) => (others(&planned[..step]).into_iter().collect(), others(&planned[step..]).into_iter().next()),
        None => {
            (done.map(|step| step.title.to_string()).collect(), planned.get(step).map(|next| next_words(current, next)))
        }
    };
    RunProgress {
        step,
        steps: planned.len(),
        stage: stage.map(str::to_owned),
        millis: millis(resumed.unwrap_or(state.opened()), now),
        // the rest of a run does not compare with whole runs
        usual_millis: if resumed.is_none() { activity.usual_millis } else { None },
        drill_millis: if resumed.is_none() { activity.drill_millis } else { None },
        cancelling: activity.cancelling,
        connections: connections(state, activity),
        done,
        running: open.iter().map(|step| running(step, state, activity, now)).collect(),
        next: if goes_on { next } else { None },
    }
}

/// Whether the next step of the plan is expected after this one.
fn leads_on(step: &StepState) -> bool {
    match &step.stage {
        _ if step.phase == UnitPhase::Undo => false,
        StepStage::Open => true,
        StepStage::Interrupted => false,
        StepStage::Closed { outcome, .. } => outcome.is_good(),
    }
}

fn next_words(current: Option<&StepState>, next: &PlannedStep) -> String {
    let ends_a_round = current.is_some_and(|step| {
        let repeats = step.openings.get(step.current).is_some_and(|opening| !opening.pass.is_empty());
        repeats && step.step.split('/').next() != next.step.split('/').next()
    });
    if ends_a_round { format!("{}, after the last batch or item", next.title) } else { next.title.to_string() }
}

fn millis(from: Timestamp, to: Timestamp) -> u64 {
    u64::try_from(to.max(from).since(from).as_millis()).unwrap_or(u64::MAX)
}

/// A host's mark, state and line of detail.
type Doing<'a> = (StatusMark, String, Option<&'a str>);

fn connections(state: &RunState, activity: &RunActivity) -> Vec<HostGroup> {
    if activity.connecting.is_empty() {
        return Vec::new();
    }
    let answered = state.hosts().iter().map(|(host, status)| match status {
        HostStatus::Reached(_) => (host.as_str(), (StatusMark::Good, "connected".to_owned(), None)),
        HostStatus::Unreachable(why) => {
            (host.as_str(), (StatusMark::Bad, "unreachable".to_owned(), Some(why.as_str())))
        }
    });
    let awaited =
        activity.connecting.iter().map(|host| (host.as_str(), (StatusMark::Start, "connecting".to_owned(), None)));
    grouped(answered.chain(awaited).collect())
}

fn running(step: &StepState, state: &RunState, activity: &RunActivity, now: Timestamp) -> RunningStep {
    let opening = step.openings.get(step.current);
    let units: Vec<&UnitState> =
        opening.iter().flat_map(|opening| &opening.units).filter_map(|key| state.unit(key)).collect();
    let word = match step.action.as_str() {
        _ if step.phase == UnitPhase::Undo => "undoing",
        "wait" | "watch" | "pause" | "confirm" | "ask" | "manual" => "waiting",
        _ if units.iter().any(|unit| unit.end.is_none()) => "running",
        _ => "checking",
    };
    let (mark, idle) = if units.is_empty() { (StatusMark::Start, word) } else { (StatusMark::Fact, "not started") };
    let hosts = opening.iter().flat_map(|opening| &opening.hosts);
    let mut hosts: IndexMap<&str, Doing> = hosts.map(|host| (host.as_str(), (mark, idle.to_owned(), None))).collect();
    // of several units about a host, a running one counts, or else the last one
    let mut busy = HashSet::new();
    for unit in units {
        let host = unit.start.unit.host();
        if !busy.contains(host) {
            hosts.insert(host, doing(unit, activity));
        }
        busy.extend(unit.end.is_none().then_some(host));
    }
    for host in &activity.reconnecting {
        if let Some(doing @ (StatusMark::Start | StatusMark::Fact, ..)) = hosts.get_mut(host.as_str()) {
            *doing = (StatusMark::Doubt, "reconnecting".to_owned(), None);
        }
    }
    let title = step.title.to_string();
    let millis = millis(step.opened, now);
    RunningStep { step: step.step.clone(), title, state: word, millis, hosts: grouped(hosts) }
}

fn doing<'a>(unit: &'a UnitState, activity: &'a RunActivity) -> Doing<'a> {
    let Some(end) = &unit.end else {
        let line = activity.progress.get(&unit.start.key).or_else(|| activity.last_lines.get(&unit.start.key));
        return (StatusMark::Start, "running".to_owned(), line.map(Redacted::as_str));
    };
    let why = if end.outcome.is_good() { None } else { end.outcome.reason() };
    (StatusMark::from(&end.outcome), outcome_words(&end.outcome), why.map(Redacted::as_str))
}

fn grouped(hosts: IndexMap<&str, Doing>) -> Vec<HostGroup> {
    let mut groups: IndexMap<String, HostGroup> = IndexMap::new();
    for (host, (mark, state, line)) in hosts {
        let group = groups.entry(state.clone()).or_insert_with(|| HostGroup { state, mark, ..HostGroup::default() });
        group.hosts.push(host.to_owned());
        let line = line.and_then(|text| without_colours(text.lines().next()?).lines().last().map(str::to_owned));
        group.lines.extend(line.map(|line| HostLine { host: host.to_owned(), line }));
    }
    let order =
        [StatusMark::Bad, StatusMark::Doubt, StatusMark::Start, StatusMark::Good, StatusMark::Skip, StatusMark::Fact];
    let mut groups: Vec<HostGroup> = groups.into_values().collect();
    groups.sort_by_key(|group| order.iter().position(|mark| *mark == group.mark));
    groups
}

//! Builds the view of a run from its events, for the final summary, the report and pages.

use indexmap::{IndexMap, IndexSet};
use serde_json::Value;

use super::events::{end_exit, end_mark, end_words, forecast_words, unit_step};
use super::evidence::Evidence;
use super::fold::LIST;
use super::hosts::hosts;
use super::leftovers::end_reason;
use super::masked::masked_outputs;
use super::style::{between, time_of_day};
use refloat_base::health::Health;
use refloat_base::hooks::is_hook;
use refloat_base::ids::RunId;
use refloat_base::reason::ReasonCode;
use refloat_event::{
    Duty, Forecast, ForeseenUnit, HostStatus, RunEnd, RunHeader, RunMode, RunState, Symptom, UncheckedStep, Verdict,
};
use refloat_journal::RunStatus;
use refloat_view::{CheckAnswer, HostView, NamedText, RunKind, RunView, StatusMark, TextKind, host_list};

/// The view of a run, without its list of events.
pub(super) fn run_view(state: &RunState, status: RunStatus, evidence: &Evidence) -> RunView {
    let header = state.header();
    let ended = state.closed();
    let closed = ended.map(|(_, closed)| closed);
    let mut view = RunView {
        run: header.run.to_string(),
        runbook: header.runbook.clone(),
        title: header.title.to_string(),
        facts: facts(state),
        state: "running",
        mark: StatusMark::Start,
        millis: ended.map(|(at, _)| u64::try_from(at.since(state.opened()).as_millis()).unwrap_or(u64::MAX)),
        step: closed.and_then(|closed| closed.step.clone()),
        exit: closed.map(|closed| end_exit(state, closed.verdict)),
        why: closed.map(|closed| end_reason(closed, state)).unwrap_or_default(),
        code: closed.and_then(|closed| closed.reason.code),
        answers: match closed {
            Some(closed) if header.mode == RunMode::Check => answers(state, closed),
            _ => Vec::new(),
        },
        kept: Vec::new(),
        outputs: Vec::new(),
        next: Vec::new(),
        hosts: state.forecasts().iter().map(foreseen).chain(hosts(state)).collect(),
        evidence: evidence.lines().into_iter().map(|(_, line)| line).collect(),
        kind: kind(header),
        started: state.opened(),
        owes: state.owed_duties().next().is_some(),
        ..RunView::default()
    };
    if let Some(closed) = closed {
        (view.state, view.mark) = (end_words(state, closed.verdict), end_mark(state, closed.verdict));
        let outputs = masked_outputs(&closed.outputs, &[]);
        let outputs = outputs.as_value().as_object().into_iter().flatten();
        view.outputs = outputs.map(|(name, value)| NamedText::new(name, shown(value))).collect();
        view.next.extend(closed.next.iter().map(ToString::to_string));
        let refuses = state.was_undone() || state.doubtful_undos().next().is_some();
        let goes_on = header.mode == RunMode::Run && !refuses && state.unproved().is_none();
        if goes_on {
            view.next.extend(way_on(&header.run, closed));
        }
    } else if status != RunStatus::Alive {
        (view.state, view.mark) = ("interrupted: the process that ran it has died", StatusMark::Doubt);
        view.next = after_a_cut(state);
    }
    if status != RunStatus::Alive && closed.is_none_or(|closed| !closed.verdict.is_good()) {
        view.kept = kept(state);
    }
    view.next.extend(state.keep_away());
    view.next.extend(duty_words(state));
    if status != RunStatus::Alive {
        view.next.extend(pause_words(state));
    }
    view
}

pub(super) fn kind(header: &RunHeader) -> RunKind {
    match header.mode {
        RunMode::Check => RunKind::Check,
        RunMode::Run if header.drill => RunKind::Drill,
        RunMode::Run => RunKind::Run,
    }
}

/// The status of a run that no process executes any more.
pub(super) fn status(state: &RunState) -> RunStatus {
    state.closed().map_or(RunStatus::CutOff, |(_, closed)| RunStatus::Closed(closed.verdict))
}

/// Facts about the whole run.
fn facts(state: &RunState) -> Vec<NamedText> {
    let header = state.header();
    let dry = if header.mode == RunMode::Check { ", dry run" } else { "" };
    let mut facts = vec![
        NamedText::new("risk", format!("{}{dry}", header.risk)),
        NamedText::new("plan", header.plan.to_string()),
        NamedText::new("by", format!("{}@{}, refloat {}", header.operator, header.controller, header.version)),
    ];
    facts.extend(header.reason.iter().map(|reason| NamedText::new("reason", reason.as_str())));
    facts.extend(header.commit.iter().map(|commit| NamedText::new("commit", commit.words())));
    facts.extend(header.origin.iter().flat_map(|origin| &origin.limit).map(|limit| NamedText::new("limit", limit)));
    facts.extend(header.from.iter().map(|from| NamedText::new("from step", from)));
    facts.extend(header.overrule.iter().map(|step| NamedText::new("obstacles overruled", step)));
    facts.push(NamedText::new("started", state.opened().rfc3339()));
    let time = between(state.opened(), state.last_at());
    facts.push(NamedText::new("took", format!("{time}, {} events", state.last_seq())));
    facts.extend(state.sessions().iter().map(|(at, resumed)| {
        let who = format!("{} by {}@{}", resumed.verb, resumed.operator, resumed.controller);
        NamedText::new("then", format!("{} {who}", time_of_day(*at)))
    }));
    facts.extend(state.votes().iter().map(|(at, vote)| {
        NamedText::new("vote", format!("{} {} {}: {}", time_of_day(*at), vote.step, vote.words(), vote.reason))
    }));
    facts
}

/// The answers of a dry run.
fn answers(state: &RunState, closed: &RunEnd) -> Vec<CheckAnswer> {
    let obstacles = state.obstacles();
    let (mark, words) = match closed.verdict {
        Verdict::Ready => (StatusMark::Good, "yes"),
        // with --now: only the outage is missing for a run
        Verdict::Refused if obstacles.is_empty() => (StatusMark::Good, "yes"),
        Verdict::NotReady | Verdict::Refused => (StatusMark::Bad, "no"),
        _ => (StatusMark::Doubt, "unknown: the check did not finish"),
    };
    let mut why: Vec<String> = obstacles
        .iter()
        .map(|obstacle| {
            let host = obstacle.host.map_or_else(String::new, |host| format!(", {host}"));
            format!("{}{host}: {}", obstacle.step, obstacle.reason)
        })
        .collect();
    if state.ready().is_none() {
        why.push(closed.reason.to_string());
    }
    let ready = CheckAnswer { name: "ready", mark, words: words.to_owned(), why };
    let symptom = state.symptom().map(|symptom| {
        let (mark, words) = match symptom {
            Symptom::Present => (StatusMark::Doubt, "present"),
            Symptom::Absent if state.diagnosis().is_some_and(|found| found.state != Health::Healthy) => {
                (StatusMark::Good, "absent")
            }
            Symptom::Absent => (StatusMark::Good, "absent: nothing to recover"),
            Symptom::Unknown => (StatusMark::Doubt, "unknown"),
        };
        let sick = state.symptom_hosts();
        let words = if sick.is_empty() {
            words.to_owned()
        } else {
            format!("{words} on {}", host_list(sick.iter().map(String::as_str), LIST))
        };
        let why = match state.symptom_advice() {
            Some(advice) => vec!["A run on all hosts would be refused.".to_owned(), advice.to_string()],
            None if closed.verdict == Verdict::Refused => {
                vec!["A run now would be refused: there is no outage.".to_owned()]
            }
            None => Vec::new(),
        };
        CheckAnswer { name: "symptom", mark, words, why }
    });
    std::iter::once(ready).chain(symptom).chain(unchecked(state)).collect()
}

/// The changing steps that a dry run could not look at, by their reasons.
fn unchecked(state: &RunState) -> Option<CheckAnswer> {
    let (steps, changing) = state.unchecked();
    let mut reasons: IndexMap<&str, Vec<String>> = IndexMap::new();
    for one in steps {
        let on = if one.hosts.is_empty() {
            String::new()
        } else {
            format!(" ({})", host_list(one.hosts.iter().map(String::as_str), LIST))
        };
        reasons.entry(one.reason.as_str()).or_default().push(format!("{}{on}", one.step));
    }
    let why = reasons.into_iter().map(|(reason, steps)| format!("{reason}:\n{}", steps.join("\n"))).collect();
    (!steps.is_empty()).then(|| CheckAnswer {
        name: "unchecked",
        mark: StatusMark::Doubt,
        words: UncheckedStep::words(steps, changing),
        why,
    })
}

/// A forecast as a row.
pub(super) fn foreseen(foreseen: &ForeseenUnit) -> HostView {
    let (outcome, what) = forecast_words(&foreseen.forecast, foreseen.perhaps.as_deref());
    let unit = &foreseen.unit;
    HostView {
        step: unit_step(unit),
        host: unit.about.clone(),
        on: unit.on.clone().filter(|on| unit.about.as_ref() != Some(on)),
        mark: StatusMark::from(&foreseen.forecast),
        outcome,
        code: match &foreseen.forecast {
            Forecast::Blocked { reason } | Forecast::Absent { reason } => reason.code,
            _ => None,
        },
        what,
        text: match foreseen.forecast {
            Forecast::WouldChange { .. } | Forecast::UnknownUntil { .. } => TextKind::Diff,
            Forecast::WouldRun { .. } => TextKind::Command,
            _ => TextKind::Words,
        },
        sends: foreseen.sends.as_ref().map(ToString::to_string),
        ..HostView::default()
    }
}

/// A value in one line.
pub(super) fn shown(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// The next actions for a run that was cut off.
fn after_a_cut(state: &RunState) -> Vec<String> {
    let run = &state.header().run;
    if state.was_undone() {
        return vec![format!("to continue its undo: refloat undo {run}")];
    }
    if state.header().mode == RunMode::Check {
        return vec!["nothing was changed: check again".to_owned()];
    }
    if state.is_in_duty() {
        return vec![format!("to continue its pending work: refloat duty {run}")];
    }
    let how = "(finished steps are kept, unfinished ones are checked on their hosts)";
    let mut next = vec![format!("to resume: refloat resume {run}   {how}")];
    if state.standing().next().is_some() && state.no_return().is_empty() {
        next.push(format!("or undo the changes: refloat undo {run}"));
    }
    next
}

/// The command that continues an ended run. None if it cannot continue, or its end already names the command.
fn way_on(run: &RunId, closed: &RunEnd) -> Option<String> {
    let resume = format!("refloat resume {run}");
    let duty = format!("refloat duty {run}");
    if closed.next.iter().any(|next| next.as_str().contains(&resume) || next.as_str().contains(&duty)) {
        return None;
    }
    match closed.verdict {
        _ if closed.reason.code == Some(ReasonCode::ServiceStarted) => None,
        Verdict::Recovered
        | Verdict::Ready
        | Verdict::NotReady
        | Verdict::Refused
        | Verdict::HandedOver
        | Verdict::SymptomRemains
        | Verdict::Bug => None,
        Verdict::Failed | Verdict::NeedsAttention => Some(format!("fix the cause, then: {resume} --retry-failed")),
        Verdict::Unreachable | Verdict::Detached | Verdict::Cancelled => Some(format!("to resume: {resume}")),
    }
}

/// The changes that were not undone, in order: one line for the hosts of a step.
pub(super) fn kept(state: &RunState) -> Vec<String> {
    kept_on(state, |hosts| hosts.join(", "))
}

/// The same, with the hosts as `list` names them.
pub(super) fn kept_on(state: &RunState, list: impl Fn(&[String]) -> String) -> Vec<String> {
    let mut lines: IndexMap<(String, &str, bool), Vec<String>> = IndexMap::new();
    for unit in state.standing() {
        let part = state.is_half_undone(&unit.start.unit);
        let of = (unit_step(&unit.start.unit), unit.start.summary.as_str(), part);
        lines.entry(of).or_default().push(unit.start.unit.host().to_owned());
    }
    let line = |((step, what, part), hosts): ((String, &str, bool), Vec<String>)| {
        let part = if part { "; its undo did not finish" } else { "" };
        format!("{what} on {} ({step}{part})", list(&hosts))
    };
    lines.into_iter().map(line).collect()
}

/// How the pauses of hooks end.
fn pause_words(state: &RunState) -> Vec<String> {
    let (stay, due): (Vec<&Duty>, Vec<&Duty>) =
        state.owed_duties().filter(|duty| is_hook(&duty.step)).partition(|duty| duty.is_pause());
    let hosts = |duties: &[&Duty]| Vec::from_iter(duties.iter().map(|duty| duty.host.clone()).collect::<IndexSet<_>>());
    let run = &state.header().run;
    let stay = stay.first().map(|first| {
        let hosts = hosts(&stay).join(", ");
        let name = first.name();
        format!("paused until back in service: {hosts}; to lift a pause now: refloat duty {run} {name}")
    });
    let due = due.first().map(|_| format!("to lift the pause on {}: refloat duty {run}", hosts(&due).join(", ")));
    due.into_iter().chain(stay).collect()
}

/// The command for the other open duties.
pub(super) fn duty_words(state: &RunState) -> Option<String> {
    let owed = state.owed_duties().filter(|duty| !is_hook(&duty.step));
    let hosts: IndexSet<&str> = owed.map(|duty| duty.host.as_str()).collect();
    let run = &state.header().run;
    let is_back = |host: &&str| matches!(state.hosts().get(*host), Some(HostStatus::Reached(_)));
    match hosts.len() {
        0 => None,
        _ if state.is_in_duty() && hosts.iter().any(is_back) => {
            Some(format!("to try its pending work again: refloat duty {run}"))
        }
        1 => Some(format!("when {} is back: refloat duty {run}", hosts[0])),
        _ => Some(format!("when one of these hosts is back: refloat duty {run}")),
    }
}

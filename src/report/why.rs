//! Explains why a unit or step of a run ran or did not, as a chain of causes from the journal. Each value is traced back to the
//! request that found it.
//!
//! Events of older versions have no values: their chain is shorter, and nothing is guessed.

use std::fmt::Write as _;

use indexmap::IndexSet;
use serde_json::Value;

use refloat_base::clock::Timestamp;
use refloat_base::nearest::nearest;
use refloat_base::secret::{Redacted, RedactedJson};
use refloat_base::words::last_segment;
use refloat_event::{
    Event, EventKind, GateAnswer, GuardVerdict, RunState, StepStage, StepState, Unit, UnitPhase, UnitState,
};

use super::escape::escape_lines;
use super::events::awaited;
use super::run_view::shown;
use super::style::{time_of_day, took};
use refloat_view::CauseChain;

/// The depth to which values are traced: each level is another step of the run.
const DEEPEST: usize = 4;

/// The actions that ask people, or that can refuse a run.
const DECIDE: [&str; 6] = ["symptom", "require", "confirm", "ask", "manual", "end"];

/// A chain as a document.
pub fn why_json(chain: &CauseChain) -> Value {
    let because: Vec<_> = chain.because.iter().map(why_json).collect();
    serde_json::json!({ "at": chain.at.map(Timestamp::rfc3339), "what": chain.what, "because": because })
}

/// A chain as text, with causes below each fact. Untrusted text is escaped.
pub fn why_text(chain: &CauseChain) -> String {
    let mut out = String::new();
    lines(chain, "", &mut out);
    out
}

fn lines(chain: &CauseChain, indent: &str, out: &mut String) {
    let at = chain.at.map(|at| format!("{}  ", time_of_day(at))).unwrap_or_default();
    let mut text = escape_lines(&chain.what).into_iter();
    // writing into a String cannot fail
    let _ = writeln!(out, "{indent}{at}{}", text.next().unwrap_or_default());
    for line in text {
        let _ = writeln!(out, "{indent}    {line}");
    }
    chain.because.iter().for_each(|one| lines(one, &format!("{indent}  "), out));
}

/// There is no such unit or step in the run, or none was named.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", missing(wanted, near.as_deref(), all))]
pub struct NoUnit {
    /// The requested name; may be empty.
    pub wanted: String,
    /// The most similar name.
    pub near: Option<String>,
    /// All valid names.
    pub all: Vec<String>,
}

fn missing(wanted: &str, near: Option<&str>, all: &[String]) -> String {
    let missing = match wanted {
        "" => "a step is missing".to_owned(),
        wanted => format!("there is no `{wanted}` in this run"),
    };
    match near {
        Some(near) => format!("{missing}; did you mean `{near}`?"),
        None if all.is_empty() => format!("{missing}; nothing was started in it"),
        None => format!("{missing}; there are: {}", all.join(", ")),
    }
}

/// A unit, as reports and `--mark` call it: `recover/stop@consul-1`, `copy[2]@web-1`, `fence@web-3:web-1`.
fn name(unit: &Unit) -> String {
    let item = unit.item.map(|item| format!("[{item}]")).unwrap_or_default();
    let host = unit.about.as_ref().map(|about| format!("@{about}")).unwrap_or_default();
    let on = unit.on.as_ref().filter(|on| unit.about.as_ref().is_some_and(|about| about != *on));
    format!("{}{item}{host}{}", unit.step, on.map(|on| format!(":{on}")).unwrap_or_default())
}

fn reason(reason: Option<&Redacted>) -> String {
    reason.map(|reason| format!(": {reason}")).unwrap_or_default()
}

/// The chains for the named unit, or for the named step and all its units. An empty name is an error that lists the steps.
pub fn why(wanted: &str, events: &[Event], state: &RunState) -> Result<Vec<CauseChain>, NoUnit> {
    let steps: IndexSet<&str> = state.steps().map(|step| step.step.as_str()).collect();
    if wanted.is_empty() {
        let all = steps.into_iter().map(str::to_owned).collect();
        return Err(NoUnit { wanted: String::new(), near: None, all });
    }
    let chain = Chain { events, state };
    let is_called = |name: &str| name == wanted || last_segment(name) == wanted;
    let units: Vec<&UnitState> = state.units().filter(|unit| is_called(&name(&unit.start.unit))).collect();
    if !units.is_empty() {
        return Ok(units.into_iter().map(|unit| chain.unit(unit)).collect());
    }
    let found: Vec<CauseChain> = steps.iter().filter(|path| is_called(path)).map(|path| chain.step(path)).collect();
    if !found.is_empty() {
        return Ok(found);
    }
    if let Some(never) = state.header().outline.iter().find(|step| is_called(&step.step)) {
        let ended = state.closed().map(|(at, closed)| {
            let step = closed.step.as_ref().map(|step| format!(" at {step}")).unwrap_or_default();
            CauseChain::new(at, format!("the run ended{step}: {}", closed.reason))
        });
        return Ok(vec![CauseChain::new(None, format!("{} was never started", never.step)).on(ended)]);
    }
    let units = state.units().map(|unit| name(&unit.start.unit));
    let all: IndexSet<String> = steps.into_iter().map(str::to_owned).chain(units).collect();
    let near = nearest(wanted, all.iter().flat_map(|name| [name.as_str(), last_segment(name)])).map(str::to_owned);
    Err(NoUnit { wanted: wanted.to_owned(), near, all: all.into_iter().collect() })
}

/// Follows decisions back through the events of a run.
struct Chain<'a> {
    events: &'a [Event],
    state: &'a RunState,
}

impl Chain<'_> {
    /// The chain behind a unit.
    fn unit(&self, unit: &UnitState) -> CauseChain {
        let start = &unit.start;
        let of = &unit.start.unit;
        let step = of.step.as_str();
        let host = of.about.as_deref();
        let outcome = unit.end.as_ref().map_or_else(
            || "outcome unknown".to_owned(),
            |end| {
                let by = end.marked_by.as_ref().map(|by| format!(", set by {by}")).unwrap_or_default();
                let word = end.outcome.name().replace('_', " ");
                let time = took(end.millis);
                format!("{word} after {time}{by}{}", reason(end.outcome.reason()))
            },
        );
        let attempt = if of.attempt > 1 { format!(", attempt {}", of.attempt) } else { String::new() };
        let undo = if of.phase == UnitPhase::Undo { " (undo)" } else { "" };
        let because = [
            vec![CauseChain::new(None, format!("what was done: {}", start.summary))],
            self.titled(step),
            self.chosen(step, host, unit.started),
            self.before(step, unit.started),
            self.said_of(step, host),
            self.values(start.reads.as_value(), host, 0),
            found(unit),
        ];
        CauseChain::new(unit.started, format!("{}{undo}{attempt}: {outcome}", name(of))).on(because.concat())
    }

    /// The chain behind a step as a whole.
    fn step(&self, path: &str) -> CauseChain {
        let steps: Vec<&StepState> =
            [UnitPhase::Apply, UnitPhase::Undo].iter().filter_map(|phase| self.state.step(path, *phase)).collect();
        let ended = steps.iter().map(|step| match &step.stage {
            StepStage::Open => "running".to_owned(),
            StepStage::Interrupted => "interrupted".to_owned(),
            StepStage::Closed { outcome, .. } => format!("{}{}", outcome.name(), reason(outcome.reason())),
        });
        let at = steps.first().map(|step| step.opened);
        let units = steps.iter().flat_map(|step| &step.units).filter_map(|key| self.state.unit(key));
        let units = units.map(|unit| {
            let end = unit.end.as_ref().map_or("unknown", |end| end.outcome.name());
            let values = self.values(unit.start.reads.as_value(), unit.start.unit.about.as_deref(), 0);
            let what = format!("{}: {end}", name(&unit.start.unit));
            CauseChain::new(unit.started, what).on(values.into_iter().chain(found(unit)))
        });
        let because = [
            self.titled(path),
            self.unwanted(path),
            at.map(|at| self.before(path, at)).unwrap_or_default(),
            self.said_of(path, None),
            self.questions(path),
            self.answers(path),
            self.approvals(path),
            self.picked_in(path),
            units.collect(),
        ];
        CauseChain::new(at, format!("{path}: {}", ended.collect::<Vec<_>>().join("; undo: "))).on(because.concat())
    }

    fn titled(&self, path: &str) -> Vec<CauseChain> {
        let Some(step) = self.state.step(path, UnitPhase::Apply) else { return Vec::new() };
        let title = Some(step.title.to_string()).filter(|title| title != last_segment(path));
        let words: Vec<String> = title.into_iter().chain(step.why.as_ref().map(|why| format!("why: {why}"))).collect();
        if words.is_empty() { Vec::new() } else { vec![CauseChain::new(None, words.join("\n"))] }
    }

    /// The decisions that had to be passed before: guards and people.
    fn before(&self, path: &str, began: Timestamp) -> Vec<CauseChain> {
        let decided = |step: &&StepState| DECIDE.contains(&step.action.as_str()) && step.step != path;
        let passed = self.state.steps().filter(decided).filter_map(|step| match &step.stage {
            StepStage::Closed { outcome, at } if *at <= began => {
                let who = self.answers(&step.step).pop().map(|said| format!(", {}", said.what)).unwrap_or_default();
                let what = format!("before it, {} was {}{who}", step.step, outcome.name());
                Some(CauseChain::new(*at, what).on(self.approvals(&step.step)))
            }
            _ => None,
        });
        passed.collect()
    }

    /// A link for each event for which `say` returns a text.
    fn each(&self, say: impl Fn(&EventKind) -> Option<String>) -> Vec<CauseChain> {
        self.events.iter().filter_map(|event| Some(CauseChain::new(event.at, say(&event.kind)?))).collect()
    }

    fn questions(&self, path: &str) -> Vec<CauseChain> {
        self.each(|event| match event {
            EventKind::Asked { step, message, expects, .. } if step == path => {
                Some(format!("asked: {message}\nexpected answer: {expects}"))
            }
            _ => None,
        })
    }

    fn answers(&self, path: &str) -> Vec<CauseChain> {
        self.each(|event| match event {
            EventKind::Answered { step, by, answer, text } if step == path => {
                let word = match answer {
                    GateAnswer::Accepted => "accepted by",
                    GateAnswer::Refused => "refused by",
                    GateAnswer::Expired => "not answered in time:",
                };
                Some(format!("{word} {by}: {text}"))
            }
            _ => None,
        })
    }

    fn approvals(&self, path: &str) -> Vec<CauseChain> {
        self.each(|event| match event {
            EventKind::ApprovalAsked { step, missing, from, except, .. } if step == path => {
                Some(awaited(*missing, from, except))
            }
            EventKind::Voted(vote) if vote.step == path => Some(format!("{}: {}", vote.words(), vote.reason)),
            _ => None,
        })
    }

    /// The guard results, log matches and notes of a step, for one host or for all.
    fn said_of(&self, path: &str, host: Option<&str>) -> Vec<CauseChain> {
        let wanted = |of: &str| host.is_none_or(|host| host == of);
        let said = self.events.iter().filter_map(|event| {
            let what = match &event.kind {
                EventKind::GuardJudged { step, host: of, verdict, .. }
                    if step == path && (of.as_deref().is_none_or(wanted) || *verdict != GuardVerdict::Holds) =>
                {
                    return self.judged(event);
                }
                EventKind::LogMatched { step, host: of, log, entry, line, offset, no_return }
                    if step == path && wanted(of) =>
                {
                    let at = offset.map(|offset| format!(", byte {offset}")).unwrap_or_default();
                    let past = if *no_return { "; point of no return" } else { "" };
                    let line = super::masked::masked_line(line);
                    format!("the log {log} of {of}{at} shows \"{entry}\"{past}\n{line}")
                }
                EventKind::NoReturn { step, host: of, seen } if step == path && wanted(of) => {
                    format!("{of} is past the point of no return: {seen}")
                }
                EventKind::Noted { step: Some(step), by: None, text, .. } if step == path => text.to_string(),
                EventKind::HostLeft { step, host: of, reason, .. } if step == path && wanted(of) => {
                    format!("{of} was left behind: {reason}")
                }
                _ => return None,
            };
            Some(CauseChain::new(event.at, what))
        });
        said.collect()
    }

    fn judged(&self, event: &Event) -> Option<CauseChain> {
        let EventKind::GuardJudged { guard, host, verdict, seen, message, reads, asked, .. } = &event.kind else {
            return None;
        };
        let word = match verdict {
            GuardVerdict::Holds => "held",
            GuardVerdict::Fails => "did not hold",
            GuardVerdict::Unknown => "could not tell",
        };
        let (of, place) = host.as_ref().map(|of| (format!(" ({of})"), format!(" on {of}"))).unwrap_or_default();
        let message = message.as_ref().map(|message| format!("\n{message}")).unwrap_or_default();
        let request = asked.as_ref().map(|asked| format!(", by {asked}")).unwrap_or_default();
        let seen = CauseChain::new(None, format!("seen{place}{request}: {seen}"));
        let values = self.values(reads.as_value(), host.as_deref(), 0);
        let what = format!("{word}{of}: {guard}{message}");
        Some(CauseChain::new(event.at, what).on(std::iter::once(seen).chain(values)))
    }

    /// Why it was this host, where the hosts of the step were not known before the run.
    fn chosen(&self, path: &str, host: Option<&str>, began: Timestamp) -> Vec<CauseChain> {
        let planned = self.state.header().outline.iter().find(|step| step.step == path);
        let (Some(host), true) = (host, planned.is_some_and(|step| step.hosts.is_empty())) else { return Vec::new() };
        let before = self.events.iter().filter(|event| event.at <= began);
        before.filter_map(|event| self.picked(event, 0, |_, hosts| hosts.iter().any(|one| one == host))).collect()
    }

    /// The targets that were picked in a step.
    fn picked_in(&self, path: &str) -> Vec<CauseChain> {
        let openings = self.state.step(path, UnitPhase::Apply).into_iter().flat_map(|step| &step.openings);
        let names: Vec<&String> = openings.flat_map(|opening| opening.picked.iter().map(|(name, _)| name)).collect();
        self.events.iter().filter_map(|event| self.picked(event, 0, |name, _| names.contains(&name))).collect()
    }

    /// A pick, if it is one that is wanted.
    fn picked(&self, event: &Event, depth: usize, wanted: impl Fn(&String, &[String]) -> bool) -> Option<CauseChain> {
        let EventKind::TargetPicked { name, hosts, why, reads } = &event.kind else { return None };
        let values = || if depth < DEEPEST { self.values_by_host(reads, depth + 1) } else { Vec::new() };
        let whom = if hosts.is_empty() { "no host".to_owned() } else { hosts.join(", ") };
        wanted(name, hosts)
            .then(|| CauseChain::new(event.at, format!("{name} was picked: {whom} ({why})")).on(values()))
    }

    /// The values by which the `when` of a step was false, each time.
    fn unwanted(&self, path: &str) -> Vec<CauseChain> {
        let closed = self.events.iter().filter_map(|event| match &event.kind {
            EventKind::StepClosed { step, reads, .. } if step == path => Some(reads),
            _ => None,
        });
        closed.flat_map(|reads| self.values_by_host(reads, 0)).collect()
    }

    fn values_by_host(&self, reads: &RedactedJson, depth: usize) -> Vec<CauseChain> {
        let by_host = reads.as_value().as_object().into_iter().flatten();
        let values = by_host
            .flat_map(|(host, values)| self.values(values, Some(host.as_str()).filter(|host| !host.is_empty()), depth));
        values.collect()
    }

    /// Values that were read, each with where it came from.
    fn values(&self, reads: &Value, host: Option<&str>, depth: usize) -> Vec<CauseChain> {
        let of = host.map(|host| format!(" of {host}")).unwrap_or_default();
        let all = reads.as_object().into_iter().flatten().map(|(path, value)| {
            CauseChain::new(None, format!("{path}{of} was {}", shown(value))).on(self.origin(path, host, depth))
        });
        all.collect()
    }

    /// The origin of the value at a path.
    fn origin(&self, path: &str, host: Option<&str>, depth: usize) -> Vec<CauseChain> {
        // earlier versions wrote `pluck targets.web "vars.x"` for `targets.web.map(h => h.vars.x)`
        let path = path.strip_prefix("pluck ").and_then(|rest| rest.split(' ').next()).unwrap_or(path);
        let what = match path.split('.').collect::<Vec<_>>().as_slice() {
            ["params", name, ..] => format!("{name} is a param, set for the run or by default"),
            ["vars", name, ..] => {
                let of = host.map(|host| format!(" of {host}")).unwrap_or_default();
                format!("{name}{of} is a var, from the inventory or by default")
            }
            ["outputs" | "outcomes", id, rest @ ..] => return self.made(id, rest.first().copied(), host, depth),
            ["targets", name, ..] => {
                let is_it = |picked: &String, _: &[String]| last_segment(picked) == *name;
                if let Some(picked) = self.events.iter().rev().find_map(|event| self.picked(event, depth, is_it)) {
                    return vec![picked];
                }
                format!("{name} was fixed before the run started")
            }
            _ => return Vec::new(),
        };
        vec![CauseChain::new(None, what)]
    }

    /// The unit or person that gave an output.
    fn made(&self, id: &str, output: Option<&str>, host: Option<&str>, depth: usize) -> Vec<CauseChain> {
        let of_step = || self.state.units().filter(|unit| last_segment(&unit.start.unit.step) == id);
        let here = |unit: &&UnitState| host.is_some() && unit.start.unit.about.as_deref() == host;
        let Some(unit) = of_step().filter(here).last().or_else(|| of_step().last()) else {
            let asked = self.state.steps().find(|step| last_segment(&step.step) == id);
            return asked.map(|step| self.answers(&step.step)).unwrap_or_default();
        };
        let start = &unit.start;
        let asked = output.and_then(|output| start.asks.get(output));
        let by = asked.map_or_else(|| format!(": {}", start.summary), |asked| format!(", by {asked}"));
        let values = || self.values(start.reads.as_value(), start.unit.about.as_deref(), depth + 1);
        let values = if depth < DEEPEST { values() } else { Vec::new() };
        let ended = unit.end.as_ref().map(|end| end.at);
        vec![CauseChain::new(ended, format!("found by {}{by}", name(&start.unit))).on(values)]
    }
}

/// A unit's outputs, each with its query.
fn found(unit: &UnitState) -> Vec<CauseChain> {
    let Some(end) = &unit.end else { return Vec::new() };
    let outputs = super::masked::masked_outputs(&end.outputs, &end.private);
    let given = outputs.as_value().as_object().into_iter().flatten().map(|(name, value)| {
        let by = unit.start.asks.get(name).map(|asked| format!(", by {asked}")).unwrap_or_default();
        CauseChain::new(end.at, format!("output {name} = {}{by}", shown(value)))
    });
    given.collect()
}

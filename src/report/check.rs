//! Prints a dry run step by step, with one line for hosts that share a forecast, and then its readiness and symptom.

use std::collections::HashSet;
use std::io::Write;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use indexmap::IndexMap;

use super::Reporter;
use super::escape::{escape, escape_lines};
use super::evidence::Evidence;
use super::run_view::{foreseen, run_view, status};
use super::shown::{shown, shown_in, shown_lines};
use super::style::{BOLD, DIM, TerminalStyle, between, columns, cut};
use super::titles::titled;
use super::wrapping::wrap_lines;
use refloat_base::words::last_segment;
use refloat_event::{Event, EventKind, NoteCode, RunState, UncheckedStep, UnitPhase};
use refloat_journal::ChainHead;
use refloat_view::{CheckAnswer, HostView, StatusMark, TextKind};

/// The most lines shown of a command.
const LINES: usize = 8;

/// The words before and after a step in the sentences of a check, which has only IDs.
const UNTIL: &str = "unknown until ";
const REMEDY: &str = "` may change that";

/// Options for details besides the verdicts.
#[derive(Clone, Debug, Default)]
pub struct CheckDetail {
    /// The differences of files.
    pub diff: bool,
    /// Show the values read, the queries, and whole commands.
    pub explain: bool,
    /// The params that the runbook's `rehearse` gave.
    pub rehearsed: Vec<String>,
    /// The number of probe commands that ran on hosts; reset at the end of a report.
    pub commands: Arc<AtomicU32>,
}

/// Shows nothing.
pub struct SilentReporter;

impl Reporter for SilentReporter {
    fn event(&mut self, _event: &Event, _state: &RunState) {}
}

/// Writes a dry run.
pub struct CheckReporter<W> {
    out: W,
    look: TerminalStyle,
    detail: CheckDetail,
    /// Forecasts that are shown already.
    shown: usize,
    /// The request texts that were already shown.
    sent: HashSet<String>,
    /// The shown output of steps, held until their forecasts are written.
    output: Vec<Event>,
}

impl<W: Write + Send> CheckReporter<W> {
    pub fn new(out: W, look: TerminalStyle, detail: CheckDetail) -> Self {
        Self { out, look, detail, shown: 0, sent: HashSet::new(), output: Vec::new() }
    }

    fn line(&mut self, text: &str) {
        // a reader that went away wanted no more
        let _ = writeln!(self.out, "{text}").and_then(|()| self.out.flush());
    }

    /// Writes words that may be wrapped, unlike a command or the lines of a file.
    fn prose(&mut self, text: &str) {
        self.line(&wrap_lines(text, self.look.width));
    }

    /// A text that starts with a step. A terminal shows the title in its place, unless every detail is wanted.
    fn named(&self, text: &str, state: &RunState) -> String {
        if self.look.width == usize::MAX || self.detail.explain { text.to_owned() } else { titled(text, state) }
    }

    /// The same for the outcome "unknown until STEP", which has only the last part of the step's path.
    fn with_awaited_named(&self, outcome: &str, state: &RunState) -> String {
        let named = |rest: &str| {
            let (id, after) = rest.split_at(rest.find([',', ')']).unwrap_or(rest.len()));
            let step = state.steps().rfind(|step| last_segment(&step.step) == id);
            let title = step.map(|step| self.named(&step.step, state)).filter(|name| !name.ends_with(id));
            title.map_or_else(|| rest.to_owned(), |title| format!("\"{title}\"{after}"))
        };
        outcome.split(UNTIL).map(named).collect::<Vec<_>>().join(UNTIL)
    }

    fn opened(&mut self, state: &RunState) {
        let header = state.header();
        let title = [header.runbook.as_str(), header.title.as_str()].map(escape).join(" · ");
        let title = title.trim_end_matches(" · ");
        self.prose(&self.look.paint(BOLD, title));
        if let Some(found) = header.diagnosis.as_ref().filter(|found| found.proposed) {
            self.line(&format!("  params: as found by {}", escape(&found.survey)));
        }
        if !self.detail.rehearsed.is_empty() {
            let names = escape(&self.detail.rehearsed.join(", "));
            self.line(&format!("  rehearsed: {names} from the runbook's `rehearse`"));
        }
    }

    /// Writes the new forecasts, grouping hosts with the same one.
    fn foreseen(&mut self, state: &RunState) {
        let new = &state.forecasts()[self.shown..];
        self.shown = state.forecasts().len();
        let mut groups: IndexMap<[String; 4], Vec<HostView>> = IndexMap::new();
        for (view, unit) in new.iter().map(|one| (foreseen(one), &one.unit)) {
            // hosts that are sent different texts are not grouped
            let sends = if self.detail.explain { view.sends.clone() } else { None };
            let sends = sends.unwrap_or_default();
            // an author's message is always shown in full
            let told =
                state.step(&unit.step, UnitPhase::Apply).is_some_and(|step| matches!(&*step.action, "note" | "end"));
            let text = if told { view.what.clone() } else { self.wanted(&view) };
            groups.entry([view.step.clone(), view.outcome.clone(), text, sends]).or_default().push(view);
        }
        for ([step, outcome, text, sends], all) in groups {
            let on = places(&all);
            let on = if on.is_empty() { on } else { format!(" ({})", escape(&on)) };
            let title = self.look.marked(all[0].mark, &escape(&self.named(&step, state)));
            let outcome = escape(&self.with_awaited_named(&outcome, state));
            self.prose(&format!("  {title}{}  {outcome}", self.look.paint(DIM, &on)));
            for (n, line) in escape_lines(&text).into_iter().enumerate() {
                let line = format!("      {}", self.coloured(all[0].text, &line));
                match all[0].text {
                    TextKind::Words => self.prose(&line),
                    TextKind::Diff if n == 0 => self.prose(&line),
                    TextKind::Diff | TextKind::Command => self.line(&line),
                }
            }
            if !sends.is_empty() {
                let sends = self.once(&sends);
                self.line(&format!("      sends: {}", escape_lines(&sends).join("\n        ")));
            }
        }
        for one in shown(&std::mem::take(&mut self.output)) {
            self.line(&format!("      {}", self.look.paint(DIM, &escape(&one.heading()))));
            for line in shown_lines(&one.text) {
                self.line(format!("        {line}").trim_end());
            }
        }
    }

    /// A request whose long text stands there once.
    fn once(&mut self, sends: &str) -> String {
        let (text, with) = sends.split_once("\n  … with ").unwrap_or((sends, ""));
        if text.lines().count() < LINES || self.sent.insert(text.to_owned()) {
            return sends.to_owned();
        }
        format!("the same as above\n  … with {with}")
    }

    /// The part of a text that is wanted.
    fn wanted(&self, view: &HostView) -> String {
        let lines = view.what.lines().count();
        let short = |line: &str| cut(line, self.look.width.saturating_sub(8));
        match view.text {
            _ if self.detail.explain => view.what.clone(),
            _ if view.mark == StatusMark::Fact => String::new(),
            TextKind::Diff if !self.detail.diff => view.what.lines().next().unwrap_or_default().to_owned(),
            TextKind::Command => {
                let mut shown: Vec<String> = view.what.lines().take(LINES).map(short).collect();
                shown.extend((lines > LINES).then(|| format!("… and {} lines more", lines - LINES)));
                shown.join("\n")
            }
            TextKind::Diff | TextKind::Words => view.what.clone(),
        }
    }

    fn coloured(&self, text: TextKind, line: &str) -> String {
        match (text, line.chars().next()) {
            (TextKind::Diff, Some('+')) => self.look.mark(StatusMark::Good, line),
            (TextKind::Diff, Some('-')) => self.look.mark(StatusMark::Bad, line),
            _ => line.to_owned(),
        }
    }

    /// A line of a list of steps, such as `recover/stop (c-1)`, or the reason above it.
    fn listed(&self, line: &str, state: &RunState) -> String {
        if let Some((before, after)) = line.split_once(REMEDY)
            && let Some((why, step)) = before.rsplit_once('`')
            && let title = self.named(step, state)
            && title != step
        {
            return format!("{why}\"{}\"{}{after}", escape(&title), &REMEDY[1..]);
        }
        let is_item = line.split_once(' ').is_some_and(|(_, hosts)| hosts.starts_with('('));
        if is_item { escape(&self.named(line, state)) } else { line.to_owned() }
    }

    fn answers(&mut self, state: &RunState) {
        for CheckAnswer { name, mark, words, why } in run_view(state, status(state), &Evidence::default()).answers {
            self.prose(&format!("  {name}: {}", self.look.mark(mark, &escape(&words))));
            for why in why {
                let lines: Vec<String> = escape_lines(&why).iter().map(|line| self.listed(line, state)).collect();
                self.prose(&format!("      {}", lines.join("\n        ")));
            }
        }
    }
}

impl<W: Write + Send> Reporter for CheckReporter<W> {
    fn event(&mut self, event: &Event, state: &RunState) {
        match &event.kind {
            EventKind::RunOpened(_) => self.opened(state),
            EventKind::HostUnreachable { host, reason, help } => {
                let help = help.as_ref().map(|help| format!("\n{help}")).unwrap_or_default();
                let text = escape_lines(&format!("{host}: {reason}{help}")).join("\n      ");
                self.prose(&format!("  {}", self.look.marked(StatusMark::Bad, &text)));
            }
            EventKind::Noted { note: Some(NoteCode::Unchecked { .. }), .. } => {}
            EventKind::Noted { step: None, by: None, text, .. } => {
                self.prose(&format!("  {}", self.look.marked(StatusMark::Doubt, &escape(text.as_str()))));
            }
            kind if kind.shown().is_some() => self.output.push(event.clone()),
            EventKind::StepClosed { .. } => self.foreseen(state),
            EventKind::RunClosed(_) => {
                self.foreseen(state);
                self.answers(state);
            }
            _ => {}
        }
    }

    fn finish(&mut self, state: &RunState, _head: Option<ChainHead>) {
        let took = state.closed().map_or_else(String::new, |(at, _)| format!(" · {}", between(state.opened(), at)));
        let header = state.header();
        let did = did(self.detail.commands.swap(0, Ordering::Relaxed));
        let facts = format!("  plan {} · {did}{took}", header.plan.short());
        let report = format!("refloat report {}", header.run);
        let gap = if columns(&facts) + columns(&report) + 3 <= self.look.width { " · " } else { "\n  " };
        self.line(&self.look.paint(DIM, &format!("{facts}{gap}{report}")));
    }
}

/// Summarises a check's effects. It cannot promise that the commands of probes only read.
fn did(commands: u32) -> String {
    let ran = match commands {
        0 => return "refloat changed nothing".to_owned(),
        1 => "1 command of a probe".to_owned(),
        many => format!("{many} commands of probes"),
    };
    format!("refloat changed nothing; it ran {ran}")
}

/// The hosts of forecasts, each with the host that would run the step if that differs.
fn places(all: &[HostView]) -> String {
    let mut hosts: IndexMap<&str, Vec<&str>> = IndexMap::new();
    for view in all {
        let Some(host) = view.host.as_deref() else { continue };
        hosts.entry(host).or_default().extend(view.on.as_deref());
    }
    let words = hosts.into_iter().map(|(host, on)| match on.as_slice() {
        [] => host.to_owned(),
        on => format!("{host} on {}", on.join(" and ")),
    });
    words.collect::<Vec<_>>().join(", ")
}

/// A dry run for programs.
pub fn check_json(state: &RunState) -> serde_json::Value {
    let header = state.header();
    let closed = state.closed().map(|(_, closed)| closed);

    let foreseen = state.forecasts().iter().map(|foreseen| {
        let unit = &foreseen.unit;
        serde_json::json!({
            "step": unit.step,
            "item": unit.item,
            "host": unit.about,
            "on": unit.on,
            "if_wanted": foreseen.perhaps,
            "foreseen": foreseen.forecast,
            "sends": foreseen.sends,
        })
    });
    serde_json::json!({
        "run": header.run,
        "runbook": header.runbook,
        "plan": header.plan.to_string(),
        "verdict": closed.map(|closed| closed.verdict),
        "code": closed.and_then(|closed| closed.reason.code),
        "ready": state.ready(),
        "reasons": state.obstacles(),
        "symptom": state.symptom(),
        "symptom_hosts": state.symptom_hosts(),
        "unchecked_steps": UncheckedStep::count(state.unchecked().0),
        "unchecked": state.unchecked().0,
        "millis": closed.map(|_| millis(state)),
        "foreseen": foreseen.collect::<Vec<_>>(),
        "shown": shown_in(state),
    })
}

/// The duration of the dry run.
fn millis(state: &RunState) -> u64 {
    let took = state.closed().map(|(at, _)| at.since(state.opened()));
    u64::try_from(took.unwrap_or_default().as_millis()).unwrap_or(u64::MAX)
}

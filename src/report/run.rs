//! The report of a run, built from its events, as text and as one JSON document.

use std::fmt::Write as _;

use serde_json::{Value, json};

use super::columns::columns;
use super::escape::{escape, escape_lines};
use super::events::end_exit;
use super::evidence::Evidence;
use super::fold::LIST;
use super::hosts::{CONTROLLER, hosts};
use super::leftovers::past_views;
use super::masked::masked_outputs;
use super::milestones::{milestones, people};
use super::run_view::{kept, kept_on, kind, run_view, status};
use super::shown::{shown, shown_lines};
use super::steps::{Printed, matrix, steps};
use super::style::{between, pad, time_of_day, took};
use super::titles::titled;
use super::wrapping::wrap_lines;
use refloat_base::clock::Timestamp;
use refloat_event::{Event, EventKind, HostStatus, NoteCode, RunMode, RunState, RunTakeover, UnitPhase, Verdict};
use refloat_journal::{ChainHead, RunStatus};
use refloat_view::{EventView, HostState, HostView, NamedText, RunKind, RunView, StageRun, host_list, is_group, only};

/// The indent of lines that are not wrapped.
const VERBATIM: &str = "      ";

/// A run, read back.
#[derive(Clone, Copy, Debug)]
pub struct RunReport<'a> {
    /// Its events, in order.
    pub events: &'a [Event],
    /// The fold over them.
    pub state: &'a RunState,
    /// Whether a process executes it.
    pub status: RunStatus,
    /// The end of its chain.
    pub head: Option<ChainHead>,
}

/// The text of a run that no process executes any more.
pub fn timeline(events: &[Event], state: &RunState) -> String {
    RunReport { events, state, status: status(state), head: None }.text()
}

impl<'a> RunReport<'a> {
    /// The view from the events alone. [`super::load_view`] adds output, params and inventory.
    pub fn view(&self) -> RunView {
        self.view_and_outputs().0
    }

    /// The view, and the output that belongs to its results.
    pub(super) fn view_and_outputs(&self) -> (RunView, Vec<Printed<'a>>) {
        let (mut view, evidence) = self.flat_view();
        let (steps, printed) = steps(self.state, self.events, &evidence, self.status == RunStatus::Alive);
        view.matrix = matrix(&steps, self.state);
        view.steps = steps;
        view.step_evidence = evidence.by_step();
        if !view.kept.is_empty() {
            view.kept = kept_on(self.state, |hosts| host_list(hosts, 2 * LIST));
        }
        view.timeline = milestones(self.events, self.state);
        view.people = people(self.events, self.state);
        view.figures = self.figures(&view);
        (view, printed)
    }

    /// The part of the view in which no hosts are grouped.
    fn flat_view(&self) -> (RunView, Evidence) {
        let mut evidence = Evidence::default();
        self.events.iter().for_each(|event| evidence.event(event));
        let mut view = run_view(self.state, self.status, &evidence);
        view.events = past_views(self.events, self.state, |event| event.kind.shown().is_none());
        view.shown = shown(self.events);
        view.recovery_millis = self.recovery_millis();
        view.facts.extend(view.recovery_millis.map(|millis| NamedText::new("recovery", took(millis))));
        view.journal = self.head.map(|head| format!("{} after {} events", head.digest, head.seq));
        for event in self.events {
            if let EventKind::Noted { note: Some(NoteCode::DrillFailed), text, .. } = &event.kind {
                view.warnings.push(text.to_string());
            }
        }
        (view, evidence)
    }

    /// When it ended itself. Duties and undos close it again, perhaps days later.
    fn own_end(&self) -> Option<Timestamp> {
        let mut own = true;
        let mut end = None;
        for event in self.events {
            if let EventKind::RunResumed(resumed) = &event.kind {
                own = resumed.verb == RunTakeover::RESUME;
                end = if own { None } else { end };
            } else if own && matches!(event.kind, EventKind::RunClosed(_)) {
                end = Some(event.at);
            }
        }
        end
    }

    fn recovery_millis(&self) -> Option<u64> {
        self.state.closed().filter(|(_, closed)| closed.verdict == Verdict::Recovered)?;
        let recovered = kind(self.state.header()) == RunKind::Drill || self.state.has_repaired();
        if !recovered {
            return None;
        }
        self.own_end()?.since(self.state.opened()).as_millis().try_into().ok()
    }

    fn figures(&self, view: &RunView) -> Vec<NamedText> {
        let time = match (view.recovery_millis, self.own_end()) {
            (Some(millis), _) => NamedText::new("Recovery time", took(millis)),
            (None, Some(end)) => NamedText::new("Duration", between(view.started, end)),
            (None, None) => NamedText::new("Until the last event", between(view.started, self.state.last_at())),
        };
        let planned = || self.state.header().outline.iter().filter(|step| !is_group(&step.action));
        let started = planned().filter(|step| self.state.step(&step.step, UnitPhase::Apply).is_some()).count();
        let hosts: Vec<_> = self.state.hosts().iter().filter(|(name, _)| name.as_str() != CONTROLLER).collect();
        let reached = hosts.iter().filter(|(_, host)| matches!(host, HostStatus::Reached(_))).count();
        let steps = if view.kind == RunKind::Check { "Steps checked" } else { "Steps reached" };
        // the steps of a skipped group are never reached
        let reach = if view.kind != RunKind::Check && self.is_good() && self.state.header().has_stages() {
            NamedText::new(
                "Stages done",
                view.stages().iter().filter(|stage| !stage.title.is_empty()).count().to_string(),
            )
        } else {
            NamedText::new(steps, format!("{started} of {}", planned().count()))
        };
        vec![
            time,
            reach,
            NamedText::new("Hosts reached", format!("{reached} of {}", hosts.len())),
            NamedText::new("Started by", &self.state.header().operator),
        ]
    }

    fn is_good(&self) -> bool {
        self.state.closed().is_some_and(|(_, closed)| closed.verdict.is_good())
    }

    /// The rows grouped by state. After a bad end, the three lists that decide the next action appear even if they are empty.
    fn sections<'v>(&self, view: &'v RunView) -> Vec<(&'static str, Vec<&'v HostView>)> {
        let well = self.is_good();
        let check = self.state.header().mode == RunMode::Check;
        let always = !well && !check;
        let open = if self.status == RunStatus::Alive { "running" } else { "may have run" };
        let sections = [
            (HostState::Planned, "forecast", check),
            (HostState::Done, "done", always),
            (HostState::MayHaveRun, open, always),
            (HostState::Failed, "failed", false),
            (HostState::Skipped, "skipped", false),
            (HostState::Undone, "undone", false),
            (HostState::NotStarted, "not started", always),
            (HostState::Duty, "left for later", false),
        ];
        let sections = sections.into_iter().filter(|(state, ..)| !well || *state != HostState::NotStarted);
        let rows = |state| view.hosts.iter().filter(|host| host.state == state).collect::<Vec<_>>();
        let sections = sections.map(|(state, title, always)| (title, rows(state), always));
        sections.filter(|(_, rows, always)| *always || !rows.is_empty()).map(|(title, rows, _)| (title, rows)).collect()
    }

    /// As text.
    pub fn text(&self) -> String {
        self.screen(usize::MAX)
    }

    /// As text for a screen of this width. A terminal gets the titles of steps, and a pipe their IDs.
    pub fn screen(&self, width: usize) -> String {
        let is_terminal = width < usize::MAX;
        let (mut view, _) = self.flat_view();
        if is_terminal {
            for event in &mut view.events {
                event.step = titled(&event.step, self.state);
            }
        }
        let mut out = String::new();
        let mut line = |text: &str| {
            // the lines of a command, a diff or an output stay as they are
            let text = if text.starts_with(VERBATIM) { text.to_owned() } else { wrap_lines(text, width) };
            let _ = writeln!(out, "{}", text.trim_end());
        };
        line(&format!("run {}  {}  {}", view.run, escape(&view.runbook), escape(&view.title)));
        for NamedText { name, words } in &view.facts {
            line(&format!("  {name:<9} {}", escape(words)));
        }
        line("");
        for (n, text) in ended(&view).iter().enumerate() {
            line(&format!("{}{text}", if n == 0 { "" } else { "  " }));
        }
        if self.state.header().has_stages() {
            line("\nprocedure");
            for row in procedure(&self.view()) {
                line(&row);
            }
        }
        for (title, rows) in self.sections(&view) {
            line(&format!("\n{title}"));
            if rows.is_empty() {
                line("  none");
            }
            for row in if is_terminal { titled_table(&rows, self.state) } else { table(&rows) } {
                line(&row);
            }
        }
        if !view.shown.is_empty() {
            line("\noutput");
        }
        for one in &view.shown {
            line(&format!("  {}", escape(&one.heading())));
            for text in shown_lines(&one.text) {
                line(&format!("{VERBATIM}{text}"));
            }
        }
        if !view.evidence.is_empty() {
            line("\nevidence");
            view.evidence.iter().for_each(|text| line(&format!("  {}", escape(text))));
        }
        line("\ntimeline");
        view.events.iter().for_each(|event| line(&format!("  {} {}", when(event), event_words(event))));
        if let Some(journal) = &view.journal {
            line(&format!("\njournal {journal}"));
        }
        out
    }

    /// As one JSON document.
    pub fn json(&self) -> Value {
        let header = self.state.header();
        let hosts = hosts(self.state);
        let closed = self.state.closed().map(|(_, closed)| closed);
        let rows = |state| {
            let rows = hosts.iter().filter(|host| host.state == state).map(|host| {
                let mut row = only(host, &["step", "host", "outcome", "millis"]);
                row.as_object_mut().into_iter().for_each(|row| row.retain(|_, value| !value.is_null()));
                row["note"] = json!(host.what);
                row
            });
            rows.collect::<Vec<_>>()
        };
        let duties = self.state.duties().iter().map(|duty| {
            let end = duty.end.as_ref().map(|end| json!({ "by": end.by, "reason": end.reason }));
            json!({
                "step": duty.step, "host": duty.host, "state": duty.state(), "reason": duty.reason, "end": end,
            })
        });
        json!({
            "run": header.run,
            "runbook": header.runbook,
            "status": match self.status {
                RunStatus::Alive => "alive",
                RunStatus::CutOff => "cut_off",
                RunStatus::Closed(_) => "closed",
            },
            "verdict": closed.map(|closed| closed.verdict),
            "exit": closed.map(|closed| end_exit(self.state, closed.verdict)),
            "reason": closed.map(|closed| closed.reason.as_str()),
            "code": closed.and_then(|closed| closed.reason.code),
            "outputs": closed.map(|closed| masked_outputs(&closed.outputs, &[])),
            "opened": self.state.opened().rfc3339(),
            "last": self.state.last_at().rfc3339(),
            "recovery_millis": self.recovery_millis(),
            "head": self.head.map(|head| json!({ "seq": head.seq, "digest": head.digest })),
            "stands": kept(self.state).iter().map(|text| escape(text)).collect::<Vec<_>>(),
            "done": rows(HostState::Done),
            "may_have_run": rows(HostState::MayHaveRun),
            "failed": rows(HostState::Failed),
            "skipped": rows(HostState::Skipped),
            "undone": rows(HostState::Undone),
            "not_started": rows(HostState::NotStarted),
            "duties": duties.collect::<Vec<_>>(),
            "shown": shown(self.events),
            "events": self.events.iter().map(super::masked_event).collect::<Vec<_>>(),
        })
    }
}

/// The verdict, followed by its reason, warnings, kept changes and next actions.
fn ended(view: &RunView) -> Vec<String> {
    let exit = view.exit.map(|exit| format!(" (exit {exit})")).unwrap_or_default();
    let mut lines = vec![format!("{}{exit}", escape(&view.ending()))];
    lines.extend(escape_lines(&view.why));
    lines.extend(view.warnings.iter().map(|text| format!("warning: {}", escape(text))));
    lines.extend(view.kept.iter().map(|text| format!("kept: {}", escape(text))));
    lines.extend(view.next.iter().map(|text| format!("next: {}", escape(text))));
    lines
}

/// A line for each stage.
fn procedure(view: &RunView) -> Vec<String> {
    let stages: Vec<_> = view.stages().into_iter().filter(|stage| !stage.title.is_empty()).collect();
    let width = stages.iter().map(|stage| escape(stage.title).chars().count()).max().unwrap_or_default();
    let line = |stage: &StageRun<'_>| {
        let (mark, outcome) = stage.outcome();
        let time = stage.millis().map(|millis| format!(" ({})", took(millis)));
        format!(
            "  {} {}  {}{}",
            mark.symbol(),
            pad(&escape(stage.title), width),
            escape(&outcome),
            time.unwrap_or_default()
        )
    };
    stages.iter().map(line).collect()
}

/// The time of an event, and its mark.
pub(super) fn when(event: &EventView) -> String {
    format!("{} {}", time_of_day(event.at), event.mark.symbol())
}

/// An event in one line, escaped.
pub(super) fn event_words(event: &EventView) -> String {
    let parts = [&event.step, &event.host, &event.what].map(|part| escape(part));
    let mut line = parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join("  ");
    for more in event.more.iter().map(|more| escape(more)).filter(|more| !more.trim().is_empty()) {
        line.push_str(" | ");
        line.push_str(more.trim_end());
    }
    line
}

/// The short cells of a row: step, host, outcome, time.
fn cells(row: &HostView) -> [String; 4] {
    let time = row.millis.map_or_else(String::new, took);
    [row.step.clone(), row.host.clone().unwrap_or_default(), row.outcome.replace('_', " "), time]
}

/// Rows that end with the title of their step. What it did stands below.
fn titled_table(rows: &[&HostView], state: &RunState) -> Vec<String> {
    let aligned = |row: &&HostView| {
        let [step, host, outcome, time] = cells(row);
        [host, outcome, time, titled(&step, state)].map(|cell| escape(&cell))
    };
    let lines = |(line, row): (String, &&HostView)| {
        let title = titled(&row.step, state);
        let what = row.what.strip_prefix(&format!("{title}: ")).unwrap_or(&row.what);
        let note = if what.is_empty() || what == title { Vec::new() } else { escape_lines(what) };
        let indent = if note.len() == 1 { "    " } else { VERBATIM };
        std::iter::once(format!("  {line}")).chain(note.into_iter().map(move |note| format!("{indent}{note}")))
    };
    columns(&rows.iter().map(aligned).collect::<Vec<_>>()).into_iter().zip(rows).flat_map(lines).collect()
}

/// Rows in aligned columns.
fn table(rows: &[&HostView]) -> Vec<String> {
    let cells: Vec<[String; 4]> = rows.iter().map(|row| cells(row).map(|cell| escape(&cell))).collect();
    let width = |n: usize| cells.iter().map(|cell| cell[n].chars().count()).max().unwrap_or(0);
    let widths = [0, 1, 2, 3].map(width);
    let lines = |(cell, row): (&[String; 4], &&HostView)| {
        let mut line = String::new();
        for (text, width) in cell.iter().zip(widths).filter(|(_, width)| *width > 0) {
            let _ = write!(line, "  {}", pad(text, width));
        }
        // a note of several lines, such as a diff, stands below its row
        match escape_lines(&row.what).as_slice() {
            [only] => vec![format!("{line}  {only}")],
            note => std::iter::once(line).chain(note.iter().map(|note| format!("{VERBATIM}{note}"))).collect(),
        }
    };
    cells.iter().zip(rows).flat_map(lines).collect()
}

//! One line an event, for pipes, logs and continuous integration: in words with the time, or as the journal holds it.

use std::collections::HashSet;
use std::io::Write;

use super::escape::inert;
use super::events::event_views;
use super::reporter::Reporter;
use super::run::{event_words, when};
use super::style::Look;
use super::summary::Summary;
use crate::event::{Event, EventKind, Phase, RunState};
use crate::journal::Head;
use crate::view::{EventView, Mark};

/// Writes plain lines. A pipe that nobody reads any more does not stop a run.
pub struct Plain<W> {
    out: W,
    summary: Summary,
    terminal: Option<Look>,
}

impl<W: Write + Send> Plain<W> {
    /// Writes to `out`.
    pub fn new(out: W) -> Self {
        Self { out, summary: Summary::default(), terminal: None }
    }

    /// Fits the summary on the screen of a terminal.
    #[must_use]
    pub fn on(self, terminal: Option<Look>) -> Self {
        Self { terminal, ..self }
    }
}

impl<W: Write + Send> Reporter for Plain<W> {
    fn event(&mut self, event: &Event, state: &RunState) {
        self.summary.event(event, state);
        if matches!(event.kind, EventKind::RunClosed(_)) && state.undo_was_refused() {
            // how it ended before is no news
            return;
        }
        for view in event_views(event, state).map(|view| with_leftovers(view, event, state)) {
            let _ = writeln!(self.out, "{} {}", when(&view), event_words(&view));
        }
        let _ = self.out.flush();
    }

    fn finish(&mut self, state: &RunState, head: Option<Head>) {
        for line in self.summary.lines(state, head, self.terminal) {
            let _ = writeln!(self.out, "{line}");
        }
        let _ = self.out.flush();
    }
}

/// A step or a run that leaves failed hosts or duties behind may end well, but gets no tick.
fn with_leftovers(view: EventView, event: &Event, state: &RunState) -> EventView {
    let ends_well = matches!(&event.kind, EventKind::RunClosed(closed) if closed.verdict.is_good());
    if ends_well && (state.open_duties().next().is_some() || !state.left().is_empty()) {
        return EventView { mark: Mark::Doubt, ..view };
    }
    let EventKind::StepClosed { step, phase: Phase::Apply, .. } = &event.kind else { return view };
    let opening = state.step(step, Phase::Apply).and_then(|step| step.openings.get(step.current));
    let Some(opening) = opening.filter(|_| view.mark == Mark::Good) else { return view };
    let inside = format!("{step}/");
    let left = state.left().iter().filter(|left| left.step == *step || left.step.starts_with(&inside));
    let left: HashSet<&String> =
        left.filter(|left| left.pass.starts_with(&opening.pass)).map(|left| &left.host).collect();
    let failed: Vec<&str> = opening.hosts.iter().filter(|host| left.contains(host)).map(String::as_str).collect();
    let hosts = failed.join(", ");
    match failed.len() {
        0 => view,
        all if all == opening.hosts.len() => EventView { mark: Mark::Bad, what: format!("failed on {hosts}"), ..view },
        _ => EventView { mark: Mark::Doubt, what: format!("{}, but failed on {hosts}", view.what), ..view },
    }
}

/// Writes JSON lines. A pipe that nobody reads any more does not stop a run.
pub struct JsonLines<W> {
    out: W,
}

impl<W: Write + Send> JsonLines<W> {
    /// Writes to `out`.
    pub fn new(out: W) -> Self {
        Self { out }
    }
}

impl<W: Write + Send> Reporter for JsonLines<W> {
    fn event(&mut self, event: &Event, _state: &RunState) {
        if let Ok(line) = serde_json::to_string(event) {
            let _ = writeln!(self.out, "{}", inert(&line)).and_then(|()| self.out.flush());
        }
    }
}

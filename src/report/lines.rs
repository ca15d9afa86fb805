//! One line an event, for pipes, logs and continuous integration: in words with the time, or as the journal holds it.

use std::io::Write;

use super::escape::inert;
use super::events::event_views;
use super::leftovers::with_leftovers;
use super::reporter::Reporter;
use super::run::{event_words, when};
use super::style::Look;
use super::summary::Summary;
use crate::event::{Event, EventKind, RunState};
use crate::journal::Head;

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

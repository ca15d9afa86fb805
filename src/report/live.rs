//! The live display of a run on a terminal: past events scroll up and stay ([`history`]), and below it the progress is redrawn in
//! place ([`panel`]).
//!
//! Between two frames the cursor rests on an empty line *above* the panel, so [`CLEAR`] removes the panel without counting its
//! lines. That stays right after the terminal has rewrapped them, or has echoed `^C` or Enter.
//!
//! No library fits. indicatif pads each line to the full width and moves up by the number of lines that it wrote, so a narrower
//! window or an echo leaves old lines behind. ratatui's inline viewport has a fixed height, and reads the cursor's position from
//! the input that our prompts read.

mod history;
mod panel;
mod stage;

use std::fmt::Write as _;
use std::io::Write;

use tokio::sync::watch;

use super::progress::progress;
use super::reporter::Reporter;
use super::routine::Verbosity;
use super::style::TerminalStyle;
use super::summary::Summary;
use refloat_base::clock::Timestamp;
use refloat_event::{Event, EventKind, RunActivity, RunState};
use refloat_journal::ChainHead;

use history::History;

/// Removes the panel. Any line printed beside a live display must start with it.
pub const CLEAR: &str = "\r\x1b[J";
const NO_WRAP: &str = "\x1b[?7l";
const WRAP: &str = "\x1b[?7h";

/// The live display.
pub struct LiveReporter<W: Write> {
    out: W,
    look: Box<dyn Fn() -> TerminalStyle + Send>,
    activity: watch::Receiver<RunActivity>,
    history: History,
    summary: Summary,
    /// The lines of the panel on the screen.
    panel: Vec<String>,
    /// A prompt has the cursor.
    asking: bool,
}

impl<W: Write> LiveReporter<W> {
    /// Writes to a terminal, which `look` measures for each frame.
    pub fn new(
        out: W,
        look: impl Fn() -> TerminalStyle + Send + 'static,
        verbosity: Verbosity,
        activity: watch::Receiver<RunActivity>,
    ) -> Self {
        let history = History::new(verbosity);
        let summary = Summary::new(verbosity);
        Self { out, look: Box::new(look), activity, history, summary, panel: Vec::new(), asking: false }
    }

    /// Writes lines that stay, and the panel below them.
    fn draw(&mut self, lines: &[String]) {
        let mut frame = CLEAR.to_owned();
        frame.extend(lines.iter().flat_map(|line| [line, "\n"]));
        self.panel.truncate(panel::room((self.look)()));
        if !self.panel.is_empty() {
            // ends with a newline, so that a line buffer passes the frame on in one write
            let _ = writeln!(frame, "{NO_WRAP}\n{}{WRAP}\x1b[{}A", self.panel.join("\n"), self.panel.len() + 1);
        }
        // A terminal that is gone does not stop a run.
        let _ = self.out.write_all(frame.as_bytes()).and_then(|()| self.out.flush());
    }

    /// Writes the held lines, and removes the panel.
    fn close(&mut self) {
        let lines = self.history.take((self.look)());
        if !std::mem::take(&mut self.panel).is_empty() || !lines.is_empty() {
            self.draw(&lines);
        }
    }
}

impl<W: Write> Drop for LiveReporter<W> {
    fn drop(&mut self) {
        self.close();
    }
}

impl<W: Write + Send> Reporter for LiveReporter<W> {
    fn pause(&mut self) {
        self.close();
    }

    fn event(&mut self, event: &Event, state: &RunState) {
        self.summary.event(event);
        let is_due = self.history.add(event, state);
        if matches!(event.kind, EventKind::Noted { .. }) {
            if self.asking {
                // below the prompt, which is then repeated
                let _ = writeln!(self.out);
            }
        } else {
            self.asking = matches!(event.kind, EventKind::Asked { .. });
        }
        if self.asking || state.closed().is_some() {
            self.close();
        } else if is_due {
            let lines = self.history.take((self.look)());
            if !lines.is_empty() {
                self.draw(&lines);
            }
        }
    }

    fn tick(&mut self, now: Timestamp, state: &RunState) {
        if self.asking || state.closed().is_some() {
            return;
        }
        let look = (self.look)();
        let activity = self.activity.borrow().clone();
        self.panel = panel::lines(&progress(state, &activity, now), self.history.waiting(), look);
        let lines = if self.history.is_urgent(now, state) { self.history.take(look) } else { Vec::new() };
        self.draw(&lines);
    }

    fn finish(&mut self, state: &RunState, head: Option<ChainHead>) {
        self.close();
        let lines = self.summary.lines(state, head, Some((self.look)()));
        self.draw(&lines);
    }
}

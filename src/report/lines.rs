//! Line-based reporters for pipes, logs and CI: timestamped text, or each event as JSON.

use std::io::Write;

use tokio::sync::watch;

use super::escape::{escape, inert};
use super::events::event_views;
use super::leftovers::with_leftovers;
use super::progress_lines::ProgressLines;
use super::reporter::Reporter;
use super::routine::Verbosity;
use super::run::{event_words, when};
use super::shown::Blocks;
use super::step_lines::StepLines;
use super::style::TerminalStyle;
use super::summary::Summary;
use refloat_base::clock::Timestamp;
use refloat_event::{Event, EventKind, NoteCode, RunActivity, RunState};
use refloat_journal::ChainHead;
use refloat_view::EventView;

/// Writes plain lines. A closed pipe does not stop a run.
pub struct PlainReporter<W> {
    out: W,
    /// None: every event has its line.
    steps: Option<StepLines>,
    progress: Option<(ProgressLines, watch::Receiver<RunActivity>)>,
    blocks: Blocks,
    summary: Summary,
    terminal: Option<TerminalStyle>,
}

impl<W: Write + Send> PlainReporter<W> {
    pub fn new(out: W, verbosity: Verbosity) -> Self {
        let steps = (verbosity != Verbosity::Events).then(StepLines::default);
        Self { out, steps, progress: None, blocks: Blocks::default(), summary: Summary::default(), terminal: None }
    }

    /// Fits the summary on the screen of a terminal.
    pub fn on(self, terminal: Option<TerminalStyle>) -> Self {
        Self { terminal, ..self }
    }

    /// Also reports the progress of long-running work.
    pub fn with_progress(self, activity: watch::Receiver<RunActivity>) -> Self {
        Self { progress: Some((ProgressLines::default(), activity)), ..self }
    }

    /// `apart`: details keep their own lines, as a question or a table needs.
    fn write(&mut self, views: Vec<EventView>, apart: bool) {
        for mut view in views {
            let below = if apart && view.more.len() > 1 { std::mem::take(&mut view.more) } else { Vec::new() };
            let _ = writeln!(self.out, "{} {}", when(&view), event_words(&view));
            for line in below.iter().filter(|line| !line.trim().is_empty()) {
                let _ = writeln!(self.out, "    {}", escape(line.trim_end()));
            }
        }
        let _ = self.out.flush();
    }

    fn write_blocks(&mut self) {
        for mut view in self.blocks.take() {
            let below = std::mem::take(&mut view.more);
            let _ = writeln!(self.out, "{} {}", when(&view), event_words(&view));
            for line in below {
                let _ = writeln!(self.out, "{}", format!("    {}", escape(&line)).trim_end());
            }
        }
    }
}

impl<W: Write + Send> Reporter for PlainReporter<W> {
    fn event(&mut self, event: &Event, state: &RunState) {
        self.summary.event(event);
        if self.blocks.hold(event, state) {
            return;
        }
        self.write_blocks();
        if matches!(event.kind, EventKind::RunClosed(_)) && state.undo_was_refused() {
            // do not repeat an earlier end
            return;
        }
        let views = match &mut self.steps {
            Some(steps) => steps.event(event, state),
            None => event_views(event, state).map(|view| with_leftovers(view, event, state)).collect(),
        };
        let is_prose =
            matches!(event.kind, EventKind::Asked { .. } | EventKind::Noted { note: Some(NoteCode::Plain), .. });
        self.write(views, (is_prose && self.steps.is_some()) || event.kind.shown().is_some());
    }

    fn tick(&mut self, now: Timestamp, state: &RunState) {
        if self.blocks.are_due(now) {
            self.write_blocks();
        }
        let progress = self.progress.as_mut().and_then(|(lines, activity)| lines.tick(now, state, &activity.borrow()));
        if let Some(views) = progress.or_else(|| self.steps.as_mut().map(|steps| steps.tick(now, state))) {
            self.write(views, false);
        }
    }

    fn finish(&mut self, state: &RunState, head: Option<ChainHead>) {
        for line in self.summary.lines(state, head, self.terminal) {
            let _ = writeln!(self.out, "{line}");
        }
        let _ = self.out.flush();
    }
}

/// Writes JSON lines. A closed pipe does not stop a run.
pub struct JsonLines<W> {
    out: W,
}

impl<W: Write + Send> JsonLines<W> {
    pub fn new(out: W) -> Self {
        Self { out }
    }
}

impl<W: Write + Send> Reporter for JsonLines<W> {
    fn event(&mut self, event: &Event, _state: &RunState) {
        if let Ok(line) = serde_json::to_string(&*super::masked_event(event)) {
            let _ = writeln!(self.out, "{}", inert(&line)).and_then(|()| self.out.flush());
        }
    }
}

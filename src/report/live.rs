//! A terminal: what happened scrolls up and stays, what runs now is in the last lines and is rewritten in place.
//!
//! ```text
//! ▸ Stop the survivors                                    recover/stop
//!   nobody may write while the peers are changed
//!   ✓ consul-1   changed     1.2 s   systemctl stop consul
//!   ✗ consul-2   failed      0.9 s   systemctl stop consul
//!       exit 1
//!       stderr: Failed to stop consul.service
//!   ⋯ consul-3               3 s     systemctl stop consul
//! ```
//!
//! The live part is never higher than the terminal less two lines, so that moving up over it cannot miss.

use std::fmt::Write as _;
use std::io::Write;

use super::Reporter;
use super::escape::{escape, escape_lines};
use super::events::event_views;
use super::evidence::Evidence;
use super::style::{BOLD, DIM, Look, between, cut, outcome_words, pad, time_of_day, took};
use super::summary::summary;
use crate::base::clock::Timestamp;
use crate::base::ids::UnitKey;
use crate::event::{Event, EventKind, Outcome, Phase, RunState, StepState, Stream, UnitState, Vote};
use crate::journal::Head;
use crate::view::{EventView, Mark};

/// The last lines of output that a failure shows.
const TAIL: usize = 12;
const OUTCOME: usize = 11;
const TIME: usize = 11;

/// The live display.
pub struct Live<W> {
    out: W,
    look: Look,
    evidence: Evidence,
    /// How many lines of the live part are on the screen.
    drawn: usize,
    /// The step whose heading was written last.
    heading: Option<String>,
    now: Timestamp,
    /// Events up to this one are history of a run that is resumed: counted, not shown.
    quiet_until: u64,
}

impl<W: Write + Send> Live<W> {
    /// Writes to a terminal.
    pub fn new(out: W, look: Look) -> Self {
        let evidence = Evidence::default();
        Self { out, look, evidence, drawn: 0, heading: None, now: Timestamp::default(), quiet_until: 0 }
    }

    /// Shows nothing of the events up to this one, which happened before this process took the run over.
    #[must_use]
    pub fn quiet_until(mut self, seq: u64) -> Self {
        self.quiet_until = seq;
        self
    }

    /// Writes lines that stay, above the live part.
    fn write(&mut self, lines: &[String], state: &RunState) {
        let mut text = self.clear();
        for line in lines {
            let _ = writeln!(text, "{line}");
        }
        self.draw(&mut text, state);
    }

    fn clear(&mut self) -> String {
        let up = std::mem::take(&mut self.drawn);
        if up == 0 { String::new() } else { format!("\x1b[{up}A\r\x1b[J") }
    }

    fn draw(&mut self, text: &mut String, state: &RunState) {
        let room = self.look.height.saturating_sub(2);
        let running = if state.closed().is_some() { Vec::new() } else { self.running(state) };
        let shown = if running.len() > room { room.saturating_sub(1) } else { running.len() };
        for line in &running[..shown] {
            let _ = writeln!(text, "{line}");
        }
        self.drawn = shown;
        if shown < running.len() && room > 0 {
            let _ = writeln!(text, "{}", self.look.paint(DIM, &format!("  ⋯ and {} more", running.len() - shown)));
            self.drawn += 1;
        }
        // A terminal that is gone does not stop a run.
        let _ = self.out.write_all(text.as_bytes()).and_then(|()| self.out.flush());
    }

    fn running(&self, state: &RunState) -> Vec<String> {
        let width = state.open_units().map(|unit| unit.start.unit.host().chars().count()).max().unwrap_or(0);
        let open: Vec<&StepState> = state.steps().filter(|step| is_at_work(step)).collect();
        // with `parallel_steps` the last heading does not say whose line it is
        let named = |step: &str| {
            open.len() > 1 || self.heading.as_deref().is_some_and(|heading| heading.split(' ').next() != Some(step))
        };
        let line = |unit: &UnitState| {
            let step = &unit.start.unit.step;
            let name = if named(step) { format!("{}: ", escape(step)) } else { String::new() };
            let host = pad(&cut(&escape(unit.start.unit.host()), 32), host_width(width));
            let time = pad(&between(unit.started, self.now.max(unit.started)), TIME);
            let text = format!("  ⋯ {host}  {:OUTCOME$}  {time}  {name}{}", "", escape(unit.start.summary.as_str()));
            self.look.paint(DIM, &cut(&text, self.look.width.saturating_sub(1)))
        };
        let mut units: Vec<String> = state.open_units().map(line).collect();
        let idle = |step: &str| state.open_units().all(|unit| unit.start.unit.step != step);
        for step in open.iter().filter(|step| named(&step.step) && idle(&step.step)) {
            let time = pad(&between(step.opened, self.now.max(step.opened)), TIME);
            let text = format!("  ⋯ {time}  {}: {}", escape(&step.step), activity(step));
            units.push(self.look.paint(DIM, &cut(&text, self.look.width.saturating_sub(1))));
        }
        if units.is_empty() { self.waiting(state).into_iter().collect() } else { units }
    }

    /// What goes on where no unit does: hosts are being connected to, or a step waits.
    fn waiting(&self, state: &RunState) -> Option<String> {
        let open = state.steps().filter(|step| step.stage.is_open() && step.action != "steps").last();
        let (began, what) = match open {
            Some(step) if state.questions().iter().any(|asked| asked.step == step.step && asked.answer.is_none()) => {
                return None;
            }
            Some(step) => (step.opened, activity(step)),
            None if state.steps().next().is_none() => (state.opened(), "connecting"),
            None => return None,
        };
        let time = pad(&between(began, self.now.max(began)), TIME);
        Some(self.look.paint(DIM, &format!("  ⋯ {time}  {what}")))
    }

    fn heading(&mut self, step: &str, phase: Phase, state: &RunState) -> Vec<String> {
        let name = match phase {
            Phase::Apply => step.to_owned(),
            Phase::Undo => format!("{step} (undo)"),
        };
        if self.heading.as_ref() == Some(&name) {
            return Vec::new();
        }
        let again = state.step(step, phase);
        let title = again.map_or_else(String::new, |step| escape(step.title.as_str()));
        let mark = self.look.symbol(Mark::Start);
        let (title, path) = (cut(&title, self.look.width.saturating_sub(4)), escape(&name));
        let gap = self.look.width.saturating_sub(4 + title.chars().count() + path.chars().count());
        // a step without a title has its id as one
        let path = if gap >= 2 && path != title {
            format!("{:gap$}{}", "", self.look.paint(DIM, &path))
        } else {
            String::new()
        };
        self.heading = Some(name);
        vec![format!("{mark} {}{path}", self.look.paint(BOLD, &title))]
    }

    fn lines(&mut self, event: &Event, state: &RunState) -> Vec<String> {
        match &event.kind {
            EventKind::RunOpened(opened) => {
                let title = escape(opened.title.as_str());
                let who = format!("{}@{}", opened.operator, opened.controller);
                let about = format!(
                    "{} · {} · plan {} · {} · run {}",
                    escape(&opened.runbook),
                    escape(&opened.risk),
                    opened.plan.short(),
                    escape(&who),
                    opened.run
                );
                vec![self.look.paint(BOLD, &title), self.look.paint(DIM, &about), String::new()]
            }
            EventKind::StepOpened { step, phase, why, .. } => {
                self.heading = None;
                let mut lines = self.heading(step, *phase, state);
                let why = why.as_ref().map_or_else(Vec::new, |why| escape_lines(why.as_str()));
                lines.extend(why.iter().map(|why| self.look.paint(DIM, &format!("  {why}"))));
                lines
            }
            EventKind::UnitEnded { key, outcome, millis, .. } => self.ended(key, outcome, *millis, state),
            EventKind::StepClosed { outcome, .. } if outcome.is_good() && outcome.reason().is_none() => Vec::new(),
            EventKind::StepClosed { step, phase, .. } => self.said(event, Some((step, *phase)), state),
            EventKind::UnitForeseen { unit, .. } => self.said(event, Some((&unit.step, unit.phase)), state),
            EventKind::GuardJudged { step, .. }
            | EventKind::Asked { step, .. }
            | EventKind::Answered { step, .. }
            | EventKind::ApprovalAsked { step, .. }
            | EventKind::Voted(Vote { step, .. })
            | EventKind::LogMatched { step, .. }
            | EventKind::NoReturn { step, .. }
            | EventKind::HostLeft { step, .. }
            | EventKind::DutyOpened { step, .. }
            | EventKind::DutyClosed { step, .. } => self.said(event, Some((step, phase_of(step, state))), state),
            EventKind::Noted { step: Some(step), .. } if state.step(step, Phase::Apply).is_some_and(is_at_work) => {
                self.said(event, Some((step, Phase::Apply)), state)
            }
            EventKind::HostUnreachable { .. }
            | EventKind::RunResumed(_)
            | EventKind::UnitMarked { .. }
            | EventKind::TargetPicked { .. }
            | EventKind::Noted { .. } => self.said(event, None, state),
            // Shown by the live part, with the unit's end, or by the summary.
            EventKind::HostReached { .. }
            | EventKind::UnitsStarted { .. }
            | EventKind::CursorTaken { .. }
            | EventKind::LogNoted { .. }
            | EventKind::UnitOutput { .. }
            | EventKind::RunClosed(_) => Vec::new(),
        }
    }

    /// An event under the heading of its step: a line of its own, and what was seen under that.
    fn said(&mut self, event: &Event, under: Option<(&str, Phase)>, state: &RunState) -> Vec<String> {
        let mut lines = under.map_or_else(Vec::new, |(step, phase)| self.heading(step, phase, state));
        for EventView { mark, host, what, more, .. } in event_views(event, state) {
            let host = if host.is_empty() { host } else { format!("{}  ", escape(&host)) };
            lines.push(format!("  {} {host}{}", self.look.symbol(mark), escape(&what)));
            let quiet = matches!(mark, Mark::Good | Mark::Fact | Mark::Skip);
            let more = more.iter().map(|more| escape(more)).filter(|more| !more.is_empty());
            lines.extend(more.map(|more| format!("      {}", if quiet { self.look.paint(DIM, &more) } else { more })));
        }
        lines
    }

    fn ended(&mut self, key: &UnitKey, outcome: &Outcome, millis: u64, state: &RunState) -> Vec<String> {
        let Some(unit) = state.unit(key) else { return Vec::new() };
        let of = &unit.start.unit;
        let mut lines = self.heading(&of.step, of.phase, state);
        let hosts = state.step(&of.step, of.phase).map_or(&[][..], |step| &step.hosts[..]);
        let width = hosts.iter().map(|host| host.chars().count()).max().unwrap_or(0);
        let mark = Mark::from(outcome);
        let symbol = self.look.symbol(mark);
        let host = pad(&cut(&escape(of.host()), 32), host_width(width));
        let word = self.look.mark(mark, &pad(&outcome_words(outcome), OUTCOME));
        let item = of.item.map_or_else(String::new, |item| format!("[{item}] "));
        let room = self.look.width.saturating_sub(8 + host.chars().count() + OUTCOME + TIME);
        let what = cut(&format!("{item}{}", escape(unit.start.summary.as_str())), room);
        lines.push(format!("  {symbol} {host}  {word}  {}  {}", pad(&took(millis), TIME), self.look.paint(DIM, &what)));
        let reason = outcome.reason().map_or_else(Vec::new, |reason| escape_lines(reason.as_str()));
        for (n, reason) in reason.iter().enumerate() {
            // When it was seen matters only where somebody will look for it in other logs.
            let time = unit.end.as_ref().filter(|_| n == 0 && !outcome.is_good());
            let time = time.map_or_else(String::new, |end| format!("  (at {})", time_of_day(end.at)));
            lines.push(format!("      {reason}{}", self.look.paint(DIM, &time)));
        }
        if !outcome.is_good() {
            for output in &unit.output {
                let name = match output.stream {
                    Stream::Stdout => "stdout",
                    Stream::Stderr => "stderr",
                };
                let tail = escape_lines(output.tail.as_str());
                let tail = &tail[tail.len().saturating_sub(TAIL)..];
                lines.extend(
                    tail.iter().map(|line| format!("      {}{line}", self.look.paint(DIM, &format!("{name}: ")))),
                );
            }
        }
        lines
    }
}

/// Whether a step is open, and does not only hold others.
fn is_at_work(step: &StepState) -> bool {
    step.stage.is_open() && !matches!(step.action.as_str(), "steps" | "use")
}

/// What an open step does while none of its units runs.
fn activity(step: &StepState) -> &'static str {
    if matches!(step.action.as_str(), "wait" | "watch" | "confirm" | "ask" | "manual") { "waiting" } else { "checking" }
}

/// The phase in which a step is now: its undo, once that began.
fn phase_of(step: &str, state: &RunState) -> Phase {
    if state.step(step, Phase::Undo).is_some() { Phase::Undo } else { Phase::Apply }
}

/// The column of hosts: wide enough, within reason.
fn host_width(longest: usize) -> usize {
    longest.clamp(8, 32)
}

impl<W: Write + Send> Reporter for Live<W> {
    fn pause(&mut self) {
        let text = self.clear();
        let _ = self.out.write_all(text.as_bytes()).and_then(|()| self.out.flush());
    }

    fn event(&mut self, event: &Event, state: &RunState) {
        self.evidence.event(event);
        self.now = self.now.max(event.at);
        if event.seq <= self.quiet_until {
            return;
        }
        let lines = self.lines(event, state);
        self.write(&lines, state);
    }

    fn tick(&mut self, now: Timestamp, state: &RunState) {
        self.now = now;
        let mut text = self.clear();
        self.draw(&mut text, state);
    }

    fn finish(&mut self, state: &RunState, head: Option<Head>) {
        let text = self.clear();
        let summary = summary(state, &self.evidence, head, self.look);
        let _ = write!(self.out, "{text}{summary}").and_then(|()| self.out.flush());
    }
}

//! The permanent lines of a live display. With many hosts, their lines are held until the step ends, and equal lines are merged.
//! Guards that hold share a line. A part hides its routine events, and a stage that goes well is one line.

use std::collections::HashSet;

use indexmap::{IndexMap, IndexSet};

use super::stage::OpenStage;
use crate::escape::{escape, escape_lines};
use crate::events::{NO_RETURN, event_views};
use crate::fold::{FEW, LIST, about, causes, with_ranges, without_host};
use crate::routine::{Verbosity, is_attempt, is_inner, is_routine, is_waiting, shown_as, stage};
use crate::shown::Blocks;
use crate::style::{BOLD, DIM, TerminalStyle, columns, cut, outcome_words, time_of_day, took, wrap};
use crate::summary::output_lines;
use crate::wrapping::wrap_lines;
use refloat_base::clock::Timestamp;
use refloat_base::hooks::is_pause;
use refloat_base::ids::UnitKey;
use refloat_event::{Event, EventKind, GateAnswer, GuardVerdict, HostStatus, Outcome, RunState, Unit, UnitPhase, Vote};
use refloat_view::{EventView, StatusMark, host_list};

/// The lines that are not written yet.
#[derive(Default)]
pub(super) struct History {
    /// Whether routine events are folded.
    folds: bool,
    /// Whether a diagnosis has offered the run.
    in_sitting: bool,
    stage: Option<OpenStage<Entry>>,
    /// The reason why a step of that stage waits.
    waiting: Option<String>,
    /// The open steps with guards that hold.
    guarded: HashSet<String>,
    /// The run's title, and the other details that identify it.
    banner: Option<(String, Option<String>)>,
    held: IndexMap<Option<Heading>, Vec<Entry>>,
    /// What looks have shown under each of those headings. It is never folded away.
    shown: IndexMap<Option<Heading>, Vec<EventView>>,
    blocks: Blocks,
    /// Something is held that must not wait for the end of its step.
    urgent: bool,
    /// The heading that was written last.
    heading: Option<Heading>,
    /// Why the step is there whose heading comes last.
    why: Vec<String>,
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct Heading {
    title: String,
    path: String,
    /// The result of a stage that has gone well.
    result: Option<String>,
}

/// Something that happened.
struct Entry {
    view: EventView,
    /// A unit's duration and summary.
    work: Option<(u64, String)>,
}

impl History {
    pub(super) fn new(verbosity: Verbosity) -> Self {
        Self { folds: verbosity != Verbosity::Events, in_sitting: verbosity == Verbosity::Sitting, ..Self::default() }
    }

    pub(super) fn waiting(&self) -> Option<&str> {
        self.waiting.as_deref()
    }

    /// Adds an event. Returns whether the lines so far are to be written now.
    pub(super) fn add(&mut self, event: &Event, state: &RunState) -> bool {
        if self.blocks.hold(event, state) {
            return false;
        }
        let has_blocks = self.add_blocks(state);
        let ends_stage = self.folds && self.follow_stage(event, state);
        self.add_line(event, state) || has_blocks || ends_stage
    }

    /// Begins, unfolds and ends stages. Returns whether one has ended.
    fn follow_stage(&mut self, event: &Event, state: &RunState) -> bool {
        match &event.kind {
            // a pause runs within the stage of the first change
            EventKind::StepOpened { step, phase, .. } if !is_pause(step) => {
                let next = stage(step, *phase, state);
                if next == self.stage.as_ref().map(|stage| stage.title.as_str()) {
                    return false;
                }
                self.end_stage();
                self.stage = next.map(OpenStage::new);
                return true;
            }
            EventKind::StepClosed { outcome, .. } => {
                self.waiting = None;
                match StatusMark::from(outcome) {
                    StatusMark::Good => self.stage.iter_mut().for_each(OpenStage::step_has_run),
                    StatusMark::Skip => {}
                    _ => self.unfold_stage(),
                }
            }
            EventKind::UnitEnded { key, outcome: Outcome::Changed, .. } => {
                let unit = state.unit(key).map(|unit| &unit.start.unit).filter(|unit| !is_pause(&unit.step));
                if let Some((stage, unit)) = self.stage.as_mut().zip(unit) {
                    stage.has_changed(unit.host());
                }
            }
            EventKind::UnitEnded { outcome, .. } if !outcome.is_good() && !is_attempt(&event.kind, state) => {
                self.unfold_stage();
            }
            EventKind::HostLeft { .. } => self.unfold_stage(),
            EventKind::RunClosed(closed) => {
                if !closed.verdict.is_good() {
                    self.unfold_stage();
                }
                self.end_stage();
            }
            _ => {}
        }
        false
    }

    /// Shows what the stage has done so far.
    fn unfold_stage(&mut self) {
        let Some(stage) = &mut self.stage else { return };
        for entry in stage.unfold() {
            self.held.entry(Some(Heading::of_stage(&stage.title))).or_default().push(entry);
        }
    }

    /// Gives a stage that went well its line. Without a change, it needs none in a sitting or below its own heading.
    fn end_stage(&mut self) {
        let Some(stage) = self.stage.take() else { return };
        let own = Some(Heading::of_stage(&stage.title));
        let needs_change = self.in_sitting || self.heading == own || self.held.contains_key(&own);
        if let Some(result) = stage.result().filter(|result| !(needs_change && result.is_empty())) {
            self.held.entry(own.map(|own| Heading { result: Some(result), ..own })).or_default();
        }
    }

    /// Holds a line until it is written. The open stage hides its own routine ones.
    fn hold(&mut self, under: Option<Heading>, entry: Entry, is_routine: bool) {
        let hides = |stage: &&mut OpenStage<Entry>| is_routine && under == Some(Heading::of_stage(&stage.title));
        let shown = match self.stage.as_mut().filter(hides) {
            Some(stage) => stage.hide(entry),
            None => Some(entry),
        };
        if let Some(entry) = shown {
            self.held.entry(under).or_default().push(entry);
        }
    }

    /// Returns whether there were any.
    fn add_blocks(&mut self, state: &RunState) -> bool {
        let views = self.blocks.take();
        let Some(first) = views.first() else { return false };
        let under = Some(heading(&first.step, UnitPhase::Apply, self.folds, state));
        self.held.entry(under.clone()).or_default();
        self.shown.entry(under).or_default().extend(views);
        true
    }

    fn add_line(&mut self, event: &Event, state: &RunState) -> bool {
        if self.folds && self.fold(event, state) {
            return matches!(event.kind, EventKind::StepClosed { .. });
        }
        let folds = self.folds;
        let heading = |step: &str, phase, state: &RunState| heading(step, phase, folds, state);
        let under = match &event.kind {
            EventKind::RunOpened(opened) if self.in_sitting => {
                self.banner = Some((format!("Run {} of {}", opened.run, opened.runbook), None));
                return true;
            }
            EventKind::RunOpened(_) => {
                self.banner = Some(banner(state));
                return true;
            }
            // the person has just agreed to it, and the answer is on the screen
            EventKind::RunResumed(_) | EventKind::Answered { answer: GateAnswer::Accepted, .. } if self.in_sitting => {
                return false;
            }
            EventKind::RunResumed(_) => {
                self.banner = Some(banner(state));
                None
            }
            EventKind::StepOpened { step, phase, why, .. } => {
                self.heading.take_if(|last| *last == heading(step, *phase, state));
                self.held.entry(Some(heading(step, *phase, state))).or_default();
                self.why = why.iter().flat_map(|why| escape_lines(why.as_str())).collect();
                return true;
            }
            EventKind::UnitEnded { key, outcome, millis, .. } => {
                self.unit(event, key, outcome, *millis, state);
                return state.hosts().len() <= FEW;
            }
            EventKind::StepClosed { outcome, .. } if outcome.reason().is_none() => return true,
            EventKind::StepClosed { step, phase, .. } => Some(heading(step, *phase, state)),
            EventKind::UnitForeseen { unit, .. } => Some(heading(&unit.step, unit.phase, state)),
            EventKind::GuardJudged { step, .. }
            | EventKind::Asked { step, .. }
            | EventKind::Answered { step, .. }
            | EventKind::ApprovalAsked { step, .. }
            | EventKind::Voted(Vote { step, .. })
            | EventKind::LogMatched { step, .. }
            | EventKind::NoReturn { step, .. }
            | EventKind::HostLeft { step, .. }
            | EventKind::DutyOpened { step, .. }
            | EventKind::DutyClosed { step, .. } => Some(heading(step, open_phase(step, state), state)),
            EventKind::Noted { step: Some(step), .. } if is_open(step, UnitPhase::Apply, state) => {
                Some(heading(step, UnitPhase::Apply, state))
            }
            EventKind::HostUnreachable { .. }
            | EventKind::UnitMarked { .. }
            | EventKind::TargetPicked { .. }
            | EventKind::Noted { .. } => None,
            // Shown by the panel, with the unit's end, or by the summary.
            EventKind::HostReached { .. }
            | EventKind::UnitsStarted { .. }
            | EventKind::CursorTaken { .. }
            | EventKind::LogNoted { .. }
            | EventKind::UnitOutput { .. }
            | EventKind::RunClosed(_) => return false,
        };
        let Some(mut view) = event_views(event, state).next().map(|view| shortened(view, event, state)) else {
            return false;
        };
        if self.folds {
            self.abridge(&mut view, event, state);
        }
        // the hosts of these come together, and may share a line
        let is_one_of_several = matches!(event.kind, EventKind::HostUnreachable { .. } | EventKind::DutyOpened { .. });
        let few = state.hosts().len() <= FEW && !is_one_of_several;
        let is_due = few || view.host.is_empty();
        let is_note = matches!(event.kind, EventKind::Noted { .. }) && event.kind.shown().is_none();
        self.urgent |= view.mark == StatusMark::Doubt || is_note;
        self.hold(under, Entry { view, work: None }, is_routine(&event.kind) || is_waiting(&event.kind, state));
        is_due
    }

    /// Leaves out what the screen says anyway.
    fn abridge(&self, view: &mut EventView, event: &Event, state: &RunState) {
        match &event.kind {
            EventKind::LogMatched { no_return: false, log, .. } => view.what = format!("{log} shows:"),
            EventKind::LogMatched { .. } | EventKind::NoReturn { .. } => {
                NO_RETURN.clone_into(&mut view.what);
                view.more.retain(|_| self.stage.is_none());
            }
            EventKind::DutyOpened { host, .. }
                if matches!(state.hosts().get(host), Some(HostStatus::Unreachable(..))) =>
            {
                view.more.clear();
            }
            EventKind::DutyClosed { done: true, .. } => view.more.clear(),
            EventKind::Noted { by: None, .. } if view.host.is_empty() && view.more.len() == 1 => {
                view.what = view.more.remove(0);
            }
            EventKind::HostUnreachable { help: Some(help), .. } if self.in_sitting => {
                view.more.truncate(view.more.len().saturating_sub(help.as_str().lines().count()));
            }
            EventKind::Asked { .. } if self.in_sitting => {
                view.more.retain(|line| !line.starts_with("expected answer: "));
            }
            _ => {}
        }
    }

    /// Gives the guards that hold one line when their step ends well. Returns whether the event needs no line.
    fn fold(&mut self, event: &Event, state: &RunState) -> bool {
        let is_staged = |step: &str, phase| stage(step, phase, state).is_some();
        let in_part = |step: &str, phase| shown_as(step, phase, state) != step || is_staged(step, phase);
        let folded = match &event.kind {
            kind if is_inner(kind, state) || is_attempt(kind, state) => return true,
            EventKind::Noted { text, .. } if self.stage.is_some() && is_waiting(&event.kind, state) => {
                self.waiting = Some(text.to_string());
                return false;
            }
            EventKind::GuardJudged { step, verdict: GuardVerdict::Holds, .. } => {
                self.guarded.insert(shown_as(step, open_phase(step, state), state).to_owned());
                true
            }
            EventKind::StepClosed { step, phase, outcome, .. } => {
                if self.guarded.remove(step) && outcome.reason().is_none() {
                    let host = String::new();
                    let what = "guards hold".to_owned();
                    let more = Vec::new();
                    let view = EventView {
                        at: event.at,
                        mark: StatusMark::Good,
                        step: step.clone(),
                        host,
                        what,
                        more,
                        markdown: Vec::new(),
                    };
                    self.hold(Some(heading(step, *phase, true, state)), Entry { view, work: None }, true);
                }
                in_part(step, *phase)
            }
            EventKind::StepOpened { step, phase, .. } => in_part(step, *phase),
            EventKind::UnitEnded { key, outcome, .. } if *outcome != Outcome::Changed => {
                // the blocks of a look name its hosts
                let is_look = |of: &Unit| state.step(&of.step, of.phase).is_some_and(|step| step.action == "look");
                state
                    .unit(key)
                    .map(|unit| &unit.start.unit)
                    .is_some_and(|of| in_part(&of.step, of.phase) || is_look(of))
            }
            EventKind::TargetPicked { name, hosts, .. } => {
                hosts.is_empty() || state.header().has_stages() || in_part(name, UnitPhase::Apply)
            }
            kind => kind.shown().is_some(),
        };
        folded && is_routine(&event.kind)
    }

    fn unit(&mut self, event: &Event, key: &UnitKey, outcome: &Outcome, millis: u64, state: &RunState) {
        let (Some(unit), Some(mut view)) = (state.unit(key), event_views(event, state).next()) else { return };
        let of = &unit.start.unit;
        view.what = outcome_words(outcome);
        if !outcome.is_good() {
            view.more.extend(output_lines(unit));
        }
        let item = of.item.map_or_else(String::new, |item| format!("[{item}] "));
        // under a stage, no heading has the title of the step
        let title = state.step(&of.step, of.phase).map(|step| step.title.as_str());
        let title =
            title.filter(|title| self.folds && stage(&of.step, of.phase, state).is_some() && !of.step.ends_with(title));
        let work = Some((millis, title.map_or_else(|| format!("{item}{}", unit.start.summary), str::to_owned)));
        self.hold(Some(heading(&of.step, of.phase, self.folds, state)), Entry { view, work }, outcome.is_good());
    }

    pub(super) fn is_urgent(&mut self, now: Timestamp, state: &RunState) -> bool {
        self.blocks.are_due(now) && self.add_blocks(state) || self.urgent
    }

    /// The lines of everything that was added since the last time.
    pub(super) fn take(&mut self, look: TerminalStyle) -> Vec<String> {
        self.urgent = false;
        let mut lines = Vec::new();
        if let Some((title, facts)) = self.banner.take() {
            lines.extend(wrap(&escape(&title), look.width).iter().map(|line| look.paint(BOLD, line)));
            let facts = facts.iter().flat_map(|facts| escape_lines(facts)).map(|line| look.paint(DIM, &line));
            let facts: Vec<String> = facts.collect();
            let gap = (!facts.is_empty()).then(String::new);
            lines.extend(facts.into_iter().chain(gap));
        }
        for (heading, entries) in std::mem::take(&mut self.held) {
            let shown = self.shown.swap_remove(&heading).unwrap_or_default();
            if let Some(heading) = heading.filter(|heading| self.heading.as_ref() != Some(heading)) {
                lines.push(heading.line(!self.folds, look));
                self.heading = Some(heading);
            }
            lines.extend(shown.iter().flat_map(|view| block_lines(view, look)));
            lines.extend(folded(entries, look));
        }
        let why = self.why.drain(..).flat_map(|why| wrap(&why, look.width.saturating_sub(3)));
        lines.extend(why.map(|line| look.paint(DIM, &format!("  {line}"))));
        lines
    }
}

fn banner(state: &RunState) -> (String, Option<String>) {
    let run = state.header();
    let what = format!("{} · {} · plan {}", run.runbook, run.risk, run.plan.short());
    (run.title.to_string(), Some(format!("{what}\nrun {} · {}@{}", run.run, run.operator, run.controller)))
}

fn is_open(step: &str, phase: UnitPhase, state: &RunState) -> bool {
    state.step(step, phase).is_some_and(|step| step.stage.is_open())
}

fn open_phase(step: &str, state: &RunState) -> UnitPhase {
    if is_open(step, UnitPhase::Undo, state) { UnitPhase::Undo } else { UnitPhase::Apply }
}

/// `folds`: a stage stands for its steps.
fn heading(step: &str, phase: UnitPhase, folds: bool, state: &RunState) -> Heading {
    if let Some(stage) = stage(step, phase, state)
        && folds
    {
        return Heading::of_stage(stage);
    }
    let title = escape(state.step(step, phase).map_or(step, |step| step.title.as_str()));
    Heading {
        title: if phase == UnitPhase::Undo { format!("{title} (undo)") } else { title },
        path: escape(step),
        result: None,
    }
}

impl Heading {
    fn of_stage(stage: &str) -> Self {
        Self { title: escape(stage), path: escape(stage), result: None }
    }

    fn line(&self, wants_path: bool, look: TerminalStyle) -> String {
        let title = cut(&self.title, look.width.saturating_sub(4));
        if let Some(result) = &self.result {
            let line = format!("{} {title}  {}", look.symbol(StatusMark::Good), look.paint(DIM, &escape(result)));
            return wrap_lines(line.trim_end(), look.width);
        }
        // a step without a title has its id as one
        let with_path = wants_path && self.path != title && columns(&title) + columns(&self.path) + 6 <= look.width;
        let path = if with_path { format!("  ({})", self.path) } else { String::new() };
        format!("{} {}{}", look.symbol(StatusMark::Start), look.paint(BOLD, &title), look.paint(DIM, &path))
    }
}

/// Makes a note about a host a line of that host, and folds texts that name many.
fn shortened(mut view: EventView, event: &Event, state: &RunState) -> EventView {
    if let EventKind::Noted { by: None, text, .. } = &event.kind
        && event.kind.shown().is_none()
        && let Some((host, text)) = about(text.as_str(), state)
    {
        let mut lines = escape_lines(text).into_iter();
        (view.host, view.what, view.more) = (host.to_owned(), lines.next().unwrap_or_default(), lines.collect());
    } else if matches!(event.kind, EventKind::Asked { .. }) {
        // hundreds of names would push the question off the screen
        for line in view.more.iter_mut().filter(|line| line.starts_with("May change ")) {
            *line = with_ranges(line, state, usize::MAX);
        }
    } else if matches!(event.kind, EventKind::StepClosed { .. } | EventKind::HostLeft { .. }) {
        view.more = causes(&view.more.join("\n"), state).iter().flat_map(|cause| escape_lines(cause)).collect();
    }
    view
}

/// The hosts and the name of a shown text, and its lines as they are.
fn block_lines(view: &EventView, look: TerminalStyle) -> Vec<String> {
    let head =
        format!("  {} {}  {}", look.symbol(view.mark), escape(&view.host), look.paint(BOLD, &escape(&view.what)));
    let below = view.more.iter().map(|line| format!("      {}", escape(line)).trim_end().to_owned());
    std::iter::once(head).chain(below).collect()
}

/// Merges equal entries, problems last.
fn folded(mut entries: Vec<Entry>, look: TerminalStyle) -> Vec<String> {
    entries.sort_by_key(|Entry { view, .. }| {
        (view.host.is_empty(), matches!(view.mark, StatusMark::Bad | StatusMark::Doubt))
    });
    let mut kinds: IndexMap<_, IndexMap<String, Vec<&Entry>>> = IndexMap::new();
    for entry in &entries {
        let EventView { mark, host, what, more, .. } = &entry.view;
        let more = if *mark == StatusMark::Good { String::new() } else { more.join("\n") };
        let step = entry.view.step.split('[').next();
        let kind = kinds.entry((step, mark.symbol(), host.is_empty(), entry.work.is_some())).or_default();
        kind.entry(without_host(&format!("{what}\n{more}"), host)).or_default().push(entry);
    }
    let mut lines = Vec::new();
    for groups in kinds.values() {
        lines.extend(groups.values().take(FEW).flat_map(|same| entry_lines(same, look)));
        let rest: Vec<&EventView> = groups.values().skip(FEW).flatten().map(|entry| &entry.view).collect();
        if let Some(first) = rest.first() {
            let hosts = escape(&host_list(rest.iter().map(|view| &view.host), LIST));
            lines.push(format!("  {} {hosts}  see the report", look.symbol(first.mark)));
        }
    }
    lines
}

/// The lines of entries that say the same.
fn entry_lines(same: &[&Entry], look: TerminalStyle) -> Vec<String> {
    let Entry { view, work } = same[0];
    if let Some(parts) = refloat_view::QuestionParts::asked(&view.markdown)
        && view.mark == StatusMark::Ask
    {
        return crate::question_lead(&parts, look);
    }
    // a text is shown only if it holds for all of them
    let common = |text: &dyn Fn(&Entry) -> String| match same {
        [one] => text(one),
        all => {
            let mut texts: IndexSet<String> =
                all.iter().map(|unit| without_host(&text(unit), &unit.view.host)).collect();
            if texts.len() == 1 { texts.pop().unwrap_or_default() } else { String::new() }
        }
    };
    let hosts = escape(&host_list(same.iter().map(|entry| &entry.view.host), LIST.min(look.width / 2)));
    let gap = if hosts.is_empty() { "" } else { "  " };
    let what = escape(&common(&|entry| entry.view.what.clone()));
    let symbol = look.symbol(view.mark);
    let room = look.width.saturating_sub(7);
    let mut more = escape_lines(&common(&|entry| entry.view.more.join("\n")));
    let mut lines = Vec::new();
    if work.is_some() {
        let longest = same.iter().filter_map(|entry| Some(entry.work.as_ref()?.0)).max().unwrap_or_default();
        let did = common(&|entry| entry.work.iter().map(|(_, did)| did.as_str()).collect());
        let did = cut(&escape(&did), room.saturating_sub(columns(&hosts) + what.len() + 15));
        let after = format!("{}  {did}", took(longest));
        lines.push(format!(
            "  {symbol} {hosts}  {}  {}",
            look.mark(view.mark, &what),
            look.paint(DIM, after.trim_end())
        ));
        // the time helps to find it in other logs
        more.extend(
            matches!(view.mark, StatusMark::Bad | StatusMark::Doubt).then(|| format!("at {}", time_of_day(view.at))),
        );
    } else {
        let first = format!("{hosts}{gap}{what}");
        let mut rows = if hosts.is_empty() { wrap_prose(first, room) } else { wrap(&first, room) }.into_iter();
        lines.push(format!("  {symbol} {}", rows.next().unwrap_or_default()));
        more.splice(..0, rows);
    }
    let quiet = matches!(view.mark, StatusMark::Good | StatusMark::Fact | StatusMark::Skip);
    let more = more.into_iter().filter(|line| !line.is_empty()).flat_map(|line| {
        // only an author's note or question may have a table, or a command of its own
        if matches!(view.mark, StatusMark::Ask | StatusMark::Fact | StatusMark::Start) {
            wrap_prose(line, room)
        } else {
            wrap(&line, room)
        }
    });
    lines.extend(more.map(|line| format!("      {}", if quiet { look.paint(DIM, &line) } else { line })));
    lines
}

/// Wraps a sentence. Other lines may be rows of a table or commands to copy, so only the terminal wraps those.
fn wrap_prose(line: String, width: usize) -> Vec<String> {
    let is_sentence = line.ends_with(['.', '?']) && !line.ends_with(" .") || line.ends_with(" UTC]");
    if is_sentence && !line.contains("  ") { wrap(&line, width) } else { vec![line] }
}

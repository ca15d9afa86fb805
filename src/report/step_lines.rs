//! Folds the routine events of a step into one line, and names a step that stays silent for long.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use super::events::{event_views, phase_words};
use super::fold::LIST;
use super::leftovers::with_leftovers;
use super::routine::{is_attempt, is_inner, is_routine, shown_as, stage};
use super::style::between;
use refloat_base::clock::Timestamp;
use refloat_event::{Event, EventKind, Outcome, RunState, StepState, UnitPhase};
use refloat_view::{EventView, StatusMark, host_list};

/// A step is named again after half of its age in silence, within these limits.
const LEAST_SILENCE: Duration = Duration::from_secs(5);
const MOST_SILENCE: Duration = Duration::from_mins(5);

/// Makes about a line a step. In a stage, only steps that change a host have one.
#[derive(Default)]
pub(super) struct StepLines {
    /// The hosts that each open step has changed.
    changed: HashMap<(String, UnitPhase), BTreeSet<String>>,
    /// The first tick after the last line.
    silent_since: Option<Timestamp>,
    /// The stage that was named last.
    stage: Option<String>,
    /// A prompt has the cursor.
    asking: bool,
}

impl StepLines {
    /// The lines of an event: none for a routine one, unless it ends a step.
    pub(super) fn event(&mut self, event: &Event, state: &RunState) -> Vec<EventView> {
        if !matches!(event.kind, EventKind::Noted { .. }) {
            self.asking = matches!(event.kind, EventKind::Asked { .. });
        }
        let mut views = event_views(event, state).map(|view| with_leftovers(view, event, state));
        let lines: Vec<EventView> = match &event.kind {
            kind if is_inner(kind, state) || is_attempt(kind, state) => Vec::new(),
            EventKind::StepOpened { step, phase, .. } => {
                let now = stage(step, *phase, state).map(str::to_owned);
                let new = if now == self.stage { None } else { now.clone() };
                self.stage = now;
                let step = String::new();
                let host = String::new();
                let more = Vec::new();
                new.map(|what| EventView {
                    at: event.at,
                    mark: StatusMark::Start,
                    step,
                    host,
                    what,
                    more,
                    markdown: Vec::new(),
                })
                .into_iter()
                .collect()
            }
            EventKind::StepClosed { step, phase, .. } => {
                let changed = self.changed.remove(&(step.clone(), *phase)).unwrap_or_default();
                let view = views.next().zip(state.step(step, *phase));
                view.and_then(|(view, step)| closed(view, is_routine(&event.kind), step, &changed, state))
                    .into_iter()
                    .collect()
            }
            EventKind::UnitEnded { key, outcome: Outcome::Changed, .. } => {
                if let Some(unit) = state.unit(key).map(|unit| &unit.start.unit) {
                    let step = shown_as(&unit.step, unit.phase, state).to_owned();
                    self.changed.entry((step, unit.phase)).or_default().insert(unit.host().to_owned());
                }
                Vec::new()
            }
            kind if is_routine(kind) => Vec::new(),
            _ => views.collect(),
        };
        self.silent_since.take_if(|_| !lines.is_empty());
        lines
    }

    /// The steps that still run, if nothing was printed for a while.
    pub(super) fn tick(&mut self, now: Timestamp, state: &RunState) -> Vec<EventView> {
        let silence = now.since(*self.silent_since.get_or_insert(now));
        if self.asking || silence < LEAST_SILENCE {
            return Vec::new();
        }
        let running = state.steps().filter(|step| step.stage.is_open() && has_line(step, state));
        let due = running.filter(|step| silence >= (now.since(step.opened) / 2).min(MOST_SILENCE));
        let line = |step: &StepState| EventView {
            at: now,
            mark: StatusMark::Start,
            step: format!("{}{}", step.step, phase_words(step.phase)),
            host: String::new(),
            what: format!("still running ({})", between(step.opened, now)),
            more: title(step).into_iter().collect(),
            markdown: Vec::new(),
        };
        // a run reads its hosts while it connects, before its first step
        let age = now.since(state.opened());
        let is_starting = state.steps().next().is_none() && state.closed().is_none();
        let start = (is_starting && silence >= (age / 2).clamp(2 * LEAST_SILENCE, MOST_SILENCE)).then(|| EventView {
            at: now,
            mark: StatusMark::Start,
            step: "hosts".to_owned(),
            host: String::new(),
            what: format!("still connecting and reading ({})", between(state.opened(), now)),
            more: Vec::new(),
            markdown: Vec::new(),
        });
        let lines: Vec<EventView> = due.map(line).chain(start).collect();
        self.silent_since.take_if(|_| !lines.is_empty());
        lines
    }
}

/// Whether a step that goes well has its own line. Those of a group speak for it.
fn has_line(step: &StepState, state: &RunState) -> bool {
    step.action != "steps" && shown_as(&step.step, step.phase, state) == step.step
}

/// The line at the end of a step: the hosts that it changed, its time, its title, and its picks.
fn closed(
    mut view: EventView,
    routine: bool,
    step: &StepState,
    changed: &BTreeSet<String>,
    state: &RunState,
) -> Option<EventView> {
    let is_staged = stage(&step.step, step.phase, state).is_some();
    match view.mark {
        StatusMark::Good | StatusMark::Skip if routine && is_staged && changed.is_empty() => return None,
        StatusMark::Good if has_line(step, state) => {
            let what = if changed.is_empty() { view.what.as_str() } else { "changed" };
            view.what = format!("{what} ({})", between(step.opened, view.at));
            view.host = host_list(changed, LIST);
            let picked = step.openings.get(step.current).into_iter().flat_map(|opening| &opening.picked);
            let picked = picked.filter(|(_, hosts)| !hosts.is_empty());
            view.more.extend(title(step));
            view.more.extend(picked.map(|(name, hosts)| format!("{name} = {}", host_list(hosts, LIST))));
        }
        StatusMark::Good => return None,
        StatusMark::Skip if routine && shown_as(&step.step, step.phase, state) != step.step => return None,
        _ if !changed.is_empty() => view.more.push(format!("changed {}", host_list(changed, LIST))),
        _ => {}
    }
    Some(view)
}

/// The title of a step, unless it only repeats the ID.
fn title(step: &StepState) -> Option<String> {
    Some(step.title.to_string()).filter(|title| step.step.rsplit('/').next() != Some(title.as_str()))
}

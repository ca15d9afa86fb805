//! Collects the texts that a run's steps show, grouping hosts with the same text.

use std::time::Duration;

use indexmap::IndexMap;

use super::escape::{escape_lines, without_colours};
use super::events::lines;
use refloat_base::clock::Timestamp;
use refloat_base::secret::Redacted;
use refloat_event::{Event, NoteCode, RunState, ShownOrigin, StepState, UnitPhase};
use refloat_view::{EventView, ShownView, StatusMark, host_list};

/// The most columns of the hosts of a block.
const HOSTS: usize = 400;

const PATIENCE: Duration = Duration::from_secs(1);

/// In the order of the events.
pub(super) fn shown(events: &[Event]) -> Vec<ShownView> {
    grouped(events.iter().filter_map(|event| event.kind.shown()))
}

/// In the order of the steps.
pub(super) fn shown_in(state: &RunState) -> Vec<ShownView> {
    grouped(state.steps().flat_map(|step| {
        let notes = step.openings.iter().flat_map(|opening| &opening.notes);
        notes.filter_map(
            |(note, text)| if let NoteCode::Shown(shown) = note { Some((&*step.step, shown, text)) } else { None },
        )
    }))
}

/// The same for a run that no journal keeps, so without the lines that say where the whole of a text is.
pub fn shown_unkept(state: &RunState) -> Vec<ShownView> {
    let mut all = shown_in(state);
    for one in &mut all {
        let cut = one.text.rsplit_once('\n').filter(|(_, last)| last.contains(state.header().run.as_str()));
        one.text.truncate(cut.map_or(one.text.len(), |(text, _)| text.len()));
    }
    all
}

fn grouped<'a>(all: impl Iterator<Item = (&'a str, &'a ShownOrigin, &'a Redacted)>) -> Vec<ShownView> {
    let mut same: IndexMap<_, ShownView> = IndexMap::new();
    for (step, shown, text) in all {
        // two long texts may differ only in the part that is cut
        let whole = shown.whole.as_ref().map(|whole| whole.digest.to_string());
        let key =
            (step, shown.name.as_str(), shown.diff, shown.ending.as_ref().map(Redacted::as_str), text.as_str(), whole);
        let hosts = &mut same.entry(key).or_insert_with(|| shown_view(step, shown, text)).hosts;
        // a resumed run may read it again
        if !hosts.contains(&shown.host) {
            hosts.push(shown.host.clone());
        }
    }
    same.into_values().collect()
}

/// The view of one note.
pub fn shown_view(step: &str, shown: &ShownOrigin, text: &Redacted) -> ShownView {
    ShownView {
        step: step.to_owned(),
        hosts: vec![shown.host.clone()],
        name: shown.name.to_string(),
        diff: shown.diff,
        ending: shown.ending.as_ref().map(ToString::to_string),
        failed: shown.failed,
        text: text.to_string(),
    }
}

/// A shown text as an event, with its hosts as ranges.
pub(super) fn block(one: &ShownView, at: Timestamp) -> EventView {
    EventView {
        at,
        mark: if one.failed { StatusMark::Doubt } else { StatusMark::Fact },
        step: one.step.clone(),
        host: host_list(&one.hosts, HOSTS),
        what: one.label(),
        more: lines(&without_colours(&one.text)).collect(),
        markdown: Vec::new(),
    }
}

/// Holds what a `look` or `gather` shows until all hosts' notes are there. They are recorded together.
#[derive(Default)]
pub(super) struct Blocks(Vec<Event>);

impl Blocks {
    /// Keeps the event if it is such a note.
    pub(super) fn hold(&mut self, event: &Event, state: &RunState) -> bool {
        let step = event.kind.shown().and_then(|(step, ..)| state.step(step, UnitPhase::Apply));
        let is_held = step.is_some_and(StepState::gathers);
        self.0.extend(is_held.then(|| event.clone()));
        is_held
    }

    /// Whether the notes have waited for a further event long enough, as in the pause between two batches.
    pub(super) fn are_due(&self, now: Timestamp) -> bool {
        self.0.last().is_some_and(|last| now.since(last.at) >= PATIENCE)
    }

    /// One view for each text, with all hosts that have it.
    pub(super) fn take(&mut self) -> Vec<EventView> {
        let events = std::mem::take(&mut self.0);
        let Some(last) = events.last() else { return Vec::new() };
        shown(&events).iter().map(|one| block(one, last.at)).collect()
    }
}

/// The lines of a text that is shown: they steer no terminal, and tabs are blanks.
pub fn shown_lines(text: &str) -> Vec<String> {
    lines(&without_colours(text))
        .flat_map(|line| if line.is_empty() { vec![line] } else { escape_lines(&line) })
        .collect()
}

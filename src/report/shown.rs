//! Collects the texts that a run's steps show, grouping hosts with the same text.

use indexmap::IndexMap;

use super::escape::{escape_lines, without_colours};
use super::events::lines;
use refloat_base::secret::Redacted;
use refloat_event::{Event, Note, RunState, Shown};
use refloat_view::ShownView;

/// In the order of the events.
pub(super) fn shown(events: &[Event]) -> Vec<ShownView> {
    grouped(events.iter().filter_map(|event| event.kind.shown()))
}

/// In the order of the steps.
pub(super) fn shown_in(state: &RunState) -> Vec<ShownView> {
    grouped(state.steps().flat_map(|step| {
        let notes = step.openings.iter().flat_map(|opening| &opening.notes);
        notes.filter_map(
            |(note, text)| if let Note::Shown(shown) = note { Some((&*step.step, shown, text)) } else { None },
        )
    }))
}

fn grouped<'a>(all: impl Iterator<Item = (&'a str, &'a Shown, &'a Redacted)>) -> Vec<ShownView> {
    let mut same: IndexMap<_, Vec<String>> = IndexMap::new();
    for (step, shown, text) in all {
        let hosts = same.entry((step, shown.name.as_str(), shown.diff, text.as_str())).or_default();
        // a resumed run may read it again
        if !hosts.contains(&shown.host) {
            hosts.push(shown.host.clone());
        }
    }
    let view = |((step, name, diff, text), hosts): ((&str, &str, bool, &str), Vec<String>)| ShownView {
        step: step.to_owned(),
        hosts,
        name: name.to_owned(),
        diff,
        text: text.to_owned(),
    };
    same.into_iter().map(view).collect()
}

/// The lines of a text that is shown: they steer no terminal, and tabs are blanks.
pub fn shown_lines(text: &str) -> Vec<String> {
    lines(&without_colours(text))
        .flat_map(|line| if line.is_empty() { vec![line] } else { escape_lines(&line) })
        .collect()
}

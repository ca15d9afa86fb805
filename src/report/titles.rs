//! Names steps by their titles, for a person at a terminal.

use refloat_base::words::last_segment;
use refloat_event::{RunState, UnitPhase};

/// The title of a step, unless it only repeats the ID.
pub(super) fn title<'a>(step: &str, state: &'a RunState) -> Option<&'a str> {
    let opened = state.step(step, UnitPhase::Apply).map(|step| step.title.as_str());
    let title = opened.or_else(|| Some(state.header().planned(step)?.title.as_str()))?;
    Some(title).filter(|title| !title.is_empty() && *title != last_segment(step))
}

/// A text that starts with the path of a step, such as `recover/stop[2] (undo)`, with the title in its place.
pub(super) fn titled(text: &str, state: &RunState) -> String {
    let (step, rest) = text.split_at(text.find(['[', ' ']).unwrap_or(text.len()));
    match title(step, state) {
        Some(title) if rest.starts_with('[') => format!("{title} {rest}"),
        Some(title) => format!("{title}{rest}"),
        None => text.to_owned(),
    }
}

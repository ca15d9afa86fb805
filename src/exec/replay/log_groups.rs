//! Restores the outputs of a watch from the lines that it has matched.

use crate::outputs::HIDDEN;
use crate::position::WalkPosition;
use refloat_action::{OutputText, known};
use refloat_base::secret::MASK;
use refloat_event::MatchedLine;
use refloat_plan::HostValues;
use refloat_runbook::{self as runbook, Step};
use refloat_template::Value;

/// Restores the named groups of a step's watch from recorded lines.
pub(crate) fn groups_of<'a>(at: &WalkPosition, step: &Step, lines: impl IntoIterator<Item = &'a MatchedLine>) {
    let Some(watch) = &step.watch else { return };
    for matched in lines {
        let view = HostValues::new(&at.scope, Some(&matched.host), None);
        let of = watch.expect.iter().find(|entry| entry_name(entry) == matched.entry.as_str());
        let Some(runbook::WatchPattern::Matches(text)) = of.map(|entry| &entry.pattern) else { continue };
        let Some(regex) =
            text.render(&view).and_then(known).ok().and_then(|text| refloat_template::pattern(&text).ok())
        else {
            continue;
        };
        let Some(found) = regex.captures(matched.line.as_str()) else { continue };
        for group in regex.capture_names().flatten() {
            let Some(value) = found.name(group) else { continue };
            // a line is redacted as a whole, so only the mask shows where a secret was
            let hidden = value.as_str().contains(MASK);
            let value =
                if hidden { Value::unasked(HIDDEN) } else { OutputText::unless_replaced(value.as_str().into()) };
            at.scope.output(&step.id.value, &matched.host, group, &value);
        }
    }
}

pub(crate) fn entry_name(entry: &runbook::WatchEntry) -> String {
    match &entry.pattern {
        runbook::WatchPattern::Line(text) => text.source().value.clone(),
        runbook::WatchPattern::Matches(text) => format!("/{}/", text.source().value),
    }
}

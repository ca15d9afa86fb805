//! Masks the values that the journal keeps exact, since steps and tests read them again, at the moment when they are shown.

use std::borrow::Cow;

use refloat_base::secret::{MASK, Redacted, RedactedJson, Redactor, masked_lines};
use refloat_event::{Event, EventKind};

/// An event as people and their programs get it.
pub fn masked_event(event: &Event) -> Cow<'_, Event> {
    if !matches!(event.kind, EventKind::UnitEnded { .. } | EventKind::LogMatched { .. } | EventKind::RunClosed(_)) {
        return Cow::Borrowed(event);
    }
    let mut shown = event.clone();
    match &mut shown.kind {
        EventKind::UnitEnded { outputs, spellings, private, .. } => {
            *outputs = masked_outputs(outputs, private);
            spellings.retain(|place, _| outputs.as_value().pointer(place).is_some_and(serde_json::Value::is_number));
        }
        EventKind::LogMatched { line, .. } => *line = masked_line(line),
        EventKind::RunClosed(end) => end.outputs = masked_outputs(&end.outputs, &[]),
        _ => {}
    }
    Cow::Owned(shown)
}

/// `private` names the outputs that come from a private file.
pub(super) fn masked_outputs(outputs: &RedactedJson, private: &[String]) -> RedactedJson {
    let mut values = outputs.as_value().clone();
    for name in private {
        if let Some(value) = values.get_mut(name) {
            *value = MASK.into();
        }
    }
    Redactor::default().redact_json(values)
}

/// A matched line of a log.
pub(super) fn masked_line(line: &Redacted) -> Redacted {
    Redactor::default().redact(masked_lines(line.as_str()))
}

//! The reader of old journals: the only place that parses the sentences of events.
//!
//! Earlier versions wrote a sentence where an event now has a code as well. [`upgrade`] adds that code when the event is
//! read; the stored row stays as it is, so its chain still verifies. The sentences here are copies of what was
//! released. Rewording one elsewhere changes nothing here.

use super::kind::EventKind;
use super::note::NoteCode;
use super::outcome::{Forecast, SkipReason, StepOutcome};
use super::run::RunTakeover;
use refloat_base::reason::Reason;
use refloat_base::secret::Redactor;

/// Fills in the typed fields that an earlier version did not write. An event that has them stays as it is.
pub fn upgrade(event: &mut EventKind) {
    match event {
        EventKind::RunOpened(opened) if opened.origin.is_none() => {
            opened.drill |= opened.reason.as_ref().is_some_and(|reason| reason.as_str().starts_with("drill "));
        }
        EventKind::RunResumed(RunTakeover { reason: Some(reason), job: job @ None, .. }) => {
            let label =
                reason.as_str().trim_start_matches("the server resumed ").trim_end_matches(" after an interruption");
            *job = label.starts_with("job ").then(|| label.to_owned());
        }
        EventKind::Noted { by, text, note: note @ None, .. } => {
            *note = Some(note_code(by.as_deref(), text.as_str()).unwrap_or(NoteCode::Plain));
        }
        EventKind::StepClosed { outcome: StepOutcome::Skipped { code: code @ SkipReason::Other, reason }, .. }
        | EventKind::UnitForeseen { forecast: Forecast::Skipped { code: code @ SkipReason::Other, reason }, .. } => {
            *code = skip_code(reason.as_str());
        }
        _ => {}
    }
}

fn note_code(by: Option<&str>, text: &str) -> Option<NoteCode> {
    let part = |text: &str| Redactor::default().redact(text);
    match by {
        Some("the drill") => return Some(NoteCode::DrillFailed),
        Some(_) => return text.starts_with("another process asked to cancel").then_some(NoteCode::CancelRequested),
        None => {}
    }
    let (head, rest) = text.split_once(": ")?;
    if let Some(run) = head.strip_prefix("taken over from run ") {
        return Some(NoteCode::TakenOver { run: run.to_owned(), pauses: Vec::new() });
    }
    if let Some(host) = head.strip_prefix("left out, ") {
        return Some(NoteCode::HostSkipped { host: host.to_owned(), reason: part(rest) });
    }
    let lines = rest.trim_start_matches("the ").strip_prefix("last lines of the log:\n")?;
    Some(NoteCode::LogTail { host: head.to_owned(), lines: part(lines) })
}

fn skip_code(reason: &str) -> SkipReason {
    const BEGINNINGS: &[(&str, SkipReason)] = &[
        ("`when` is false", SkipReason::WhenFalse),
        ("no such hosts", SkipReason::NoHosts),
        ("no items", SkipReason::NoItems),
        ("unreachable", SkipReason::Unreachable),
        ("the run started at ", SkipReason::BeforeStart),
        ("the run began at ", SkipReason::BeforeStart),
        ("skipped by ", SkipReason::ByOperator),
        ("skipped when asked", SkipReason::ByOperator),
        ("undo: none", SkipReason::NoUndo),
    ];
    BEGINNINGS.iter().find(|(start, _)| reason.starts_with(start)).map_or(SkipReason::Other, |(_, code)| *code)
}

/// The words of a reason without a code, among which are the unreachable hosts that it follows from.
pub(super) fn named_hosts(reason: &Reason) -> impl Iterator<Item = &str> {
    let sentence = if reason.code.is_none() { reason.as_str() } else { "" };
    sentence.split(|c: char| c.is_whitespace() || ",:;()`".contains(c))
}

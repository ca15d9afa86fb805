//! The reader of old journals: the only place that parses the sentences of events.
//!
//! Earlier versions wrote a sentence where an event now has a code as well. [`upgrade`] adds that code when the event is
//! read; the stored row stays as it is, so its chain still verifies. The sentences here are frozen copies of what was
//! released. Rewording one elsewhere changes nothing here.

use std::sync::LazyLock;

use indexmap::IndexMap;
use regex::Regex;

use super::kind::EventKind;
use super::note::NoteCode;
use super::outcome::{Forecast, SkipReason, StepOutcome};
use super::run::RunTakeover;
use refloat_base::digest::Digest;
use refloat_base::reason::Reason;
use refloat_base::secret::{Redacted, Redactor};
use refloat_base::unmet::lasting;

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

/// Whether an earlier version, which may share the store, takes a person's note for a request to cancel.
pub fn reads_as_cancel(text: &str) -> bool {
    text.starts_with("another process asked to cancel")
}

fn note_code(by: Option<&str>, text: &str) -> Option<NoteCode> {
    let part = |text: &str| Redactor::default().redact(text);
    match by {
        Some("the drill") => return Some(NoteCode::DrillFailed),
        Some(_) => return reads_as_cancel(text).then_some(NoteCode::CancelRequested),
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

/// The cause of an alert as releases without codes stored it: the sentence without observed values and numbers.
pub fn gist(sentence: &str) -> String {
    let lasting = lasting(sentence);
    let words = lasting.split_whitespace().map(|word| {
        let word = word.trim_matches(|c: char| c.is_ascii_punctuation());
        if word.starts_with(|c: char| c.is_ascii_digit()) { "#" } else { word }
    });
    words.collect::<Vec<_>>().join(" ")
}

/// The ID under which an earlier version stored the votes on a gate: it has the gate's wording in it.
pub fn approval_id(
    run: &str,
    step: &str,
    pass: &[u32],
    message: &Redacted,
    facts: &IndexMap<String, String>,
) -> Digest {
    Digest::of(serde_json::json!([run, step, pass, message, facts, null]).to_string())
}

/// Two released wordings of questions without a key, the first as a pattern. They are replaced in order, in both questions.
const REWORDED: &[(&str, &str)] = &[
    ("Shall this be done", "Run this step"),
    ("It cannot be left out: ", "It cannot be skipped: "),
    (r" reads what it finds\.", " reads its outputs."),
    (r" batches done\. Go on with ", " batches done. Continue with "),
    // the last lines of a confirmation follow from the stored plan
    (r"(\n(Cannot be undone: |Point of no return|Nothing is undone any more once ).*)+$", ""),
    (r" \((chosen|picked) at `[^`]*`\)", ""),
    (": no /", ": delete /"),
    // guards
    ("nobody of (.+?) gets an answer from (.+?) on port ", "$2 do not answer $1 on port "),
    (" is another on each of ", " is different on each of "),
    (" as far as in ", " that are also in "),
    ("the answer of ", "the response of "),
    (r"the room at ([^:\n]+?) is there", "the free space at $1 can be read"),
    ("the room at ", "the free space at "),
    (" ends well", " succeeds"),
    (" is there", " exists"),
    (" is a good one", " has status 2xx"),
    (" and says `", " and matches `"),
    (" failed and ", " failed, tolerated "),
    (" may: ", ": "),
];

static PATTERNS: LazyLock<Vec<(Regex, &str)>> = LazyLock::new(|| {
    let pattern = |(before, now): &(&str, &'static str)| (Regex::new(before).expect("the tests use it"), *now);
    REWORDED.iter().map(pattern).collect()
});

/// Whether a question without a key is the one that is due. If its wording has changed since, it is asked again.
pub(super) fn same_question(one: &Redacted, other: &Redacted) -> bool {
    one == other || as_now(one) == as_now(other)
}

fn as_now(question: &Redacted) -> String {
    PATTERNS.iter().fold(question.to_string(), |text, (before, now)| before.replace_all(&text, *now).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_is_found_by_the_wording_of_an_earlier_version() {
        let same =
            |one: &'static str, other: &'static str| same_question(&Redacted::fixed(one), &Redacted::fixed(other));
        assert!(same("Shall this be done (item 2)?\na: reload", "Run this step (item 2)?\na: reload"));
        assert!(same("Go on with all?", "Go on with all?"));
        let before = "Sure?\nMay change 1 host: a.\nCannot be undone: wipe.";
        assert!(same(before, "Sure?\nMay change 1 host: a.\nCannot be undone: Wipe the disk."));
        assert!(!same(before, "Sure?\nMay change 1 host: b.\nCannot be undone: wipe."));
        assert!(!same("Shall this be done?\na: reload", "Run this step?\na: restart"));
        for (before, now) in [
            ("the file `/a` can be read and says `x`", "the file `/a` can be read and matches `x`"),
            ("the room at `/srv` is there", "the free space at `/srv` can be read"),
            ("the room at `/srv` is there and says `x`", "the free space at `/srv` can be read and matches `x`"),
            ("the room at `/srv`: `result.free > 5`", "the free space at `/srv`: `result.free > 5`"),
            ("`x` is another on each of a as far as in b", "`x` is different on each of a that are also in b"),
            (
                "nobody of this machine gets an answer from lost and old on port 80 or port 81",
                "lost and old do not answer this machine on port 80 or port 81",
            ),
        ] {
            let asked = |start: &str, guard: &str| Redactor::default().redact(format!("Sure?\n{start} (s): {guard}."));
            let before = asked("Nothing is undone any more once this is so", before);
            assert!(same_question(&before, &asked("Point of no return", now)), "{before}");
        }
    }
}

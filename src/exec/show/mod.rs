//! Records the output that a step shows on screen and in the report.
//!
//! Output is masked first, then truncated. The full text is stored beside the journal.

mod layout;

use futures_util::future::try_join_all;
use indexmap::IndexMap;

use refloat_action::probe::{PRIVATE, Probe, ProbeError, RawProbeAnswer};
use refloat_action::{ActionOutput, private_text};
use refloat_base::secret::Redactor;
use refloat_base::words::{count, shorten};
use refloat_event::{EventKind, NoteCode, ShownOrigin};
use refloat_journal::{JournalError, RunLog};
use refloat_runbook::Step;
use refloat_template::{UnknownReason, Value};

/// Lines shown from each end of a long text.
const LINES: usize = 25;

/// Characters shown of each line.
const WIDTH: usize = 400;

/// Records the diff and the output of an action on a host.
pub(crate) async fn printed(log: &RunLog, step: &Step, host: &str, printed: &ActionOutput) -> Result<(), JournalError> {
    if let Some((path, diff)) = printed.diff.as_ref()
        && !step.sensitive
    {
        log.write([note(log, step, ShownOrigin { diff: true, ..origin(log, host, path) }, diff).await?]).await?;
    }
    for (name, bytes) in [("stdout", &printed.stdout), ("stderr", &printed.stderr)] {
        if step.show && !bytes.is_empty() {
            log.write([note(log, step, origin(log, host, name), bytes).await?]).await?;
        }
    }
    Ok(())
}

/// Records what probes have said on hosts, if the step shows it. The notes come together, so that equal ones can share a block.
pub(crate) async fn readings(
    log: &RunLog,
    step: &Step,
    probes: &IndexMap<String, Probe>,
    all: &[(&str, &str, &ProbeReading)],
) -> Result<(), JournalError> {
    if !step.show || all.is_empty() {
        return Ok(());
    }
    let mut all = all.to_vec();
    all.sort_by_key(|(_, name, _)| probes.get_index_of(*name));
    let notes = all.into_iter().map(async |(host, name, reading)| {
        let probe = &probes[name];
        let ending = ending(reading, probe.in_look).map(|ending| log.redactor().redact(ending));
        let shown = ShownOrigin {
            ending,
            failed: reading.trouble.is_some(),
            ..origin(log, host, reading.title.as_deref().unwrap_or(name))
        };
        note(log, step, shown, text(log.redactor(), reading).as_bytes()).await
    });
    log.write(try_join_all(notes).await?).await
}

/// How a probe has ended. A `gather` mentions only a failure.
fn ending(ProbeReading { heard, trouble, .. }: &ProbeReading, in_look: bool) -> Option<String> {
    match (heard, trouble) {
        (Some(heard), _) if heard.failed => Some(heard.ending.clone()),
        (Some(heard), Some(trouble)) => Some(format!("{}, but {trouble}", heard.ending)),
        (Some(heard), None) => in_look.then(|| heard.ending.clone()),
        (None, trouble) => trouble.clone(),
    }
}

/// The value of a probe, or else what it has printed; and then its standard error.
fn text(redactor: &Redactor, reading: &ProbeReading) -> String {
    let masked = |bytes: &[u8]| String::from_utf8_lossy(&redactor.redact_bytes(bytes)).trim_end().to_owned();
    let laid_out = |value: &Value| {
        value.to_text().unwrap_or_else(|| {
            layout::written(redactor.redact_json(value.with_spellings_as_strings().to_json()).as_value())
        })
    };
    let main = match (&reading.value, &reading.heard) {
        (Ok(value), _) if value.gap().is_none() && (reading.trouble.is_none() || !value.is_null()) => laid_out(value),
        (_, Some(heard)) => masked(&heard.stdout),
        (Ok(Value::Unknown(UnknownReason::Cut { left, .. })), None) => left.to_string(),
        (Ok(Value::Unknown(_) | Value::Null) | Err(_), None) => String::new(),
        (Ok(value), None) => laid_out(value),
    };
    if reading.is_private {
        return format!("{}\nvalues are {PRIVATE}; `command: cat …` shows them", private_text(&main));
    }
    let stderr = reading.heard.as_ref().map(|heard| masked(&heard.stderr)).unwrap_or_default();
    let errors = stderr.lines().map(|line| format!("stderr: {line}"));
    Some(main).filter(|main| !main.is_empty()).into_iter().chain(errors).collect::<Vec<_>>().join("\n")
}

fn origin(log: &RunLog, host: &str, name: &str) -> ShownOrigin {
    let name = log.redactor().redact(name);
    ShownOrigin { host: host.to_owned(), name, diff: false, ending: None, failed: false, whole: None }
}

/// Builds the note of a text, and stores the text if the note has only a part of it.
async fn note(log: &RunLog, step: &Step, shown: ShownOrigin, bytes: &[u8]) -> Result<EventKind, JournalError> {
    let masked = String::from_utf8_lossy(&log.redactor().redact_bytes(bytes)).into_owned();
    let (text, whole) = match cut(&masked) {
        None => (masked.trim_end().to_owned(), None),
        Some(part) => {
            let (whole, _) = log.blob(bytes.to_vec()).await?;
            (format!("{part}\n… to see all of it: refloat report {} --shown", log.run()), Some(whole))
        }
    };
    Ok(NoteCode::Shown(ShownOrigin { whole, ..shown }).in_step(Some(&step.path), log.redactor().redact(text)))
}

/// Shortens a long text to its two ends; `None` if it fits.
fn cut(text: &str) -> Option<String> {
    let lines: Vec<&str> = text.trim_end().lines().collect();
    let more = lines.len().saturating_sub(2 * LINES);
    if more == 0 && lines.iter().all(|line| line.chars().count() <= WIDTH) {
        return None;
    }
    let gap = format!("… {} left out", count(more, "line"));
    let kept = if more == 0 { lines } else { [&lines[..LINES], &[gap.as_str()], &lines[LINES + more..]].concat() };
    Some(kept.iter().map(|line| shorten(line, WIDTH)).collect::<Vec<_>>().join("\n"))
}

/// The answer to one probe on one host.
pub(crate) struct ProbeReading {
    /// In a look, a failure is an unknown value, and no error.
    pub(crate) value: Result<Value, ProbeError>,
    pub(crate) heard: Option<RawProbeAnswer>,
    /// The command, if a look is only that, and so has no name.
    pub(crate) title: Option<String>,
    /// Why the probe did not succeed, also if it has a value.
    pub(crate) trouble: Option<String>,
    /// Whether it is of a file that others may not read.
    pub(crate) is_private: bool,
}

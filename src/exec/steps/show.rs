//! Records the output that a step shows on screen and in the report.
//!
//! Output is masked first, then truncated. The full text is stored beside the journal.

use refloat_action::Printed;
use refloat_base::words::{count, shorten};
use refloat_event::{Note, Shown};
use refloat_journal::{JournalError, RunLog};
use refloat_runbook::Step;
use refloat_template::{UnknownReason, Value};

/// Lines shown from each end of a long text.
const LINES: usize = 25;

/// Characters shown of each line.
const WIDTH: usize = 400;

/// Records the diff and the output of an action on a host.
pub(crate) async fn printed(log: &RunLog, step: &Step, host: &str, printed: &Printed) -> Result<(), JournalError> {
    if let Some((path, diff)) = printed.diff.as_ref().filter(|_| !step.sensitive) {
        record(log, step, host, (path, diff), true).await?;
    }
    for (name, bytes) in [("stdout", &printed.stdout), ("stderr", &printed.stderr)] {
        if step.show && !bytes.is_empty() {
            record(log, step, host, (name, bytes), false).await?;
        }
    }
    Ok(())
}

/// Records the value of a probe, if the step shows it.
pub(crate) async fn value(
    log: &RunLog,
    step: &Step,
    host: &str,
    name: &str,
    value: &Value,
) -> Result<(), JournalError> {
    if !step.show {
        return Ok(());
    }
    let text = match value {
        Value::Unknown(UnknownReason::Cut { left, .. }) => left.to_string(),
        value => value.to_text().unwrap_or_else(|| written(log.redactor().redact_json(value.to_json()).as_value())),
    };
    record(log, step, host, (name, text.as_bytes()), false).await
}

/// Formats a list of single-line strings as lines, and other data as JSON.
fn written(data: &serde_json::Value) -> String {
    let items = data.as_array().filter(|items| !items.is_empty());
    let lines: Option<Vec<&str>> =
        items.and_then(|items| items.iter().map(|item| item.as_str().filter(|line| !line.contains('\n'))).collect());
    lines.map_or_else(|| format!("{data:#}"), |lines| lines.join("\n"))
}

async fn record(
    log: &RunLog,
    step: &Step,
    host: &str,
    (name, bytes): (&str, &[u8]),
    diff: bool,
) -> Result<(), JournalError> {
    let masked = String::from_utf8_lossy(&log.redactor().redact_bytes(bytes)).into_owned();
    let (text, whole) = match cut(&masked) {
        None => (masked.trim_end().to_owned(), None),
        Some(part) => {
            let (whole, _) = log.blob(bytes.to_vec()).await?;
            (format!("{part}\n… to see all of it: refloat report {} --shown", log.run()), Some(whole))
        }
    };
    let shown = Shown { host: host.to_owned(), name: log.redactor().redact(name), diff, whole };
    log.write([Note::Shown(shown).in_step(Some(&step.path), log.redactor().redact(text))]).await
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::written;

    #[test]
    fn a_list_of_strings_is_shown_as_lines() {
        assert_eq!(written(&json!(["a \"b\"", "c"])), "a \"b\"\nc");
        for data in [json!([]), json!(["a", 1]), json!(["a\nb"]), json!({ "a": "b" })] {
            assert_eq!(written(&data), format!("{data:#}"));
        }
    }
}

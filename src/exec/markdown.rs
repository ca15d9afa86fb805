//! Prepares a note or a question for pages, which render the author's Markdown and show each value as text.

use refloat_base::secret::{Redacted, Redactor};
use refloat_runbook::page::is_script;

/// The parts of a rendered text as events keep them. Empty if pages are to show it as it is: it has no Markdown, it is a
/// command to copy, or a secret runs through several parts.
pub(crate) fn stored(parts: &[String], redactor: &Redactor) -> Vec<Redacted> {
    let authored = parts.iter().step_by(2).map(String::as_str).collect::<Vec<_>>().join("X");
    if !has_markdown(&authored) || is_script(&authored) {
        return Vec::new();
    }
    let redacted: Vec<Redacted> = parts.iter().map(|part| redactor.redact(part)).collect();
    let joined: String = redacted.iter().map(Redacted::as_str).collect();
    if joined == redactor.redact(parts.concat()).as_str() { redacted } else { Vec::new() }
}

fn has_markdown(text: &str) -> bool {
    let begins_block = |line: &str| {
        let line = line.trim_start().trim_start_matches(|digit: char| digit.is_ascii_digit());
        ["- ", "+ ", ". ", ") ", "#", ">", "~~~"].iter().any(|start| line.starts_with(start))
    };
    let has_emphasis = text.split_whitespace().any(|word| word.starts_with('_'));
    text.contains(['*', '`', '[', '|', '<']) || text.contains("://") || has_emphasis || text.lines().any(begins_block)
}

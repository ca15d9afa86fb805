//! Lays out a question in parts for a terminal.

use crate::escape::escape_lines;
use crate::style::{BOLD, TerminalStyle, wrap};
use refloat_view::{QUESTION_LABELS, QuestionParts, StatusMark};

/// The act, the loss and what the person must do.
pub fn question_lead(parts: &QuestionParts, look: TerminalStyle) -> Vec<String> {
    let mut rows = rows(&parts.lead(), look);
    if let Some(first) = rows.first_mut() {
        *first = format!("  {} {}", look.symbol(StatusMark::Ask), look.paint(BOLD, first.trim_start()));
    }
    rows
}

/// The rest.
pub fn question_details(parts: &QuestionParts, look: TerminalStyle) -> Vec<String> {
    parts.rest().map(|rest| rows(&rest, look)).unwrap_or_default()
}

/// Only the first row of a part stands out to the left.
fn rows(text: &str, look: TerminalStyle) -> Vec<String> {
    let mut rows = Vec::new();
    for line in escape_lines(text).iter().filter(|line| !line.trim().is_empty()) {
        let begins_part = !line.starts_with(' ');
        let words = line.strip_prefix("  ").unwrap_or(line);
        for (number, row) in wrap(words, look.width.saturating_sub(7)).into_iter().enumerate() {
            rows.push(match QUESTION_LABELS.iter().find(|label| row.starts_with(**label)) {
                _ if number > 0 || !begins_part => format!("      {row}"),
                Some(label) => format!("    {}{}", look.paint(BOLD, label), &row[label.len()..]),
                None => format!("    {row}"),
            });
        }
    }
    rows
}

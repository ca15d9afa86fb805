//! Puts the engine's own sentences into a question that its author has written in parts.

use super::fit::merged;
use crate::markdown;
use refloat_base::secret::{Redacted, Redactor};
use refloat_view::QuestionParts;

/// The lines to add at the end of each part.
#[derive(Default)]
pub(crate) struct AddedLines {
    pub(crate) act: Vec<String>,
    pub(crate) loss: Vec<String>,
    pub(crate) to_do: Vec<String>,
    pub(crate) details: Vec<String>,
}

/// The message, and the same in pieces.
pub(crate) fn composed(
    written: &QuestionParts,
    added: AddedLines,
    redactor: &Redactor,
    is_host: &dyn Fn(&str) -> bool,
) -> (String, Vec<Redacted>) {
    // secrets are masked first, since the layout changes a text of several lines
    let part = |written: &[String], added: Vec<String>| {
        let mut pieces: Vec<String> = markdown::stored(written, redactor).iter().map(ToString::to_string).collect();
        if let Some(last) = pieces.last_mut() {
            last.truncate(last.trim_end().len());
            let blanks = pieces[0].len() - pieces[0].trim_start().len();
            pieces[0].drain(..blanks);
        } else {
            pieces = vec![String::new(), merged(redactor.redact(written.concat()).as_str().trim(), is_host)];
        }
        for line in added {
            let gap = if pieces.concat().is_empty() { "" } else { "\n" };
            let before = if pieces.len().is_multiple_of(2) { None } else { pieces.pop() }.unwrap_or_default();
            pieces.extend([before + gap, redactor.redact(line).to_string()]);
        }
        pieces
    };
    let parts = QuestionParts {
        act: part(&written.act, added.act),
        loss: part(&written.loss, added.loss),
        to_do: part(&written.to_do, added.to_do),
        details: part(&written.details, added.details),
    };
    let pieces = parts.pieces();
    (pieces.concat(), pieces.into_iter().map(|piece| redactor.redact(piece)).collect())
}

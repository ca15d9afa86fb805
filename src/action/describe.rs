//! Descriptions of unrendered actions, for a reader new to refloat.

use refloat_template::{AnyText, Plain, Text};
use refloat_text::FileMode;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ActionDescription {
    /// One sentence without its full stop.
    pub what: String,
    /// Verbatim text to show below the sentence: a command, an argument list or file content.
    pub text: Option<String>,
}

impl ActionDescription {
    pub fn new(what: impl Into<String>) -> Self {
        Self { what: what.into(), text: None }
    }

    pub fn with(what: impl Into<String>, text: &str) -> Self {
        Self { what: what.into(), text: Some(text.trim_end().to_owned()) }
    }
}

/// The source of a template in backticks, on one line with visible line breaks.
pub fn written(text: &dyn AnyText) -> String {
    let lines = text.source().value.trim().lines().map(str::trim);
    format!("`{}`", lines.collect::<Vec<_>>().join(" ⏎ "))
}

/// Joins the present phrases, each after a comma.
pub(super) fn also(words: impl IntoIterator<Item = Option<String>>) -> String {
    let all: Vec<String> = words.into_iter().flatten().collect();
    if all.is_empty() { String::new() } else { format!(", {}", all.join(", ")) }
}

/// Describes owner, group and mode.
pub(super) fn owned(owner: Option<&Text<Plain>>, group: Option<&Text<Plain>>, mode: Option<FileMode>) -> String {
    also([
        owner.map(|owner| format!("owner {}", written(owner))),
        group.map(|group| format!("group {}", written(group))),
        mode.map(|mode| format!("mode {mode}")),
    ])
}

//! The changes that an edit can make, and the reasons to refuse one.

use serde_json::Value as Json;

/// One rendered change of a file. Without a `line` or `value`, it deletes the match.
#[derive(Debug)]
pub enum Change {
    /// A whole line, found by a pattern or else by its text.
    Line { section: Option<String>, line: Option<String>, find: regex::Regex },
    /// A line such as `key = value`.
    Setting { section: Option<String>, key: String, value: Option<String> },
    /// A key of a JSON or YAML document.
    Entry { syntax: Syntax, key: KeyPath, value: Option<NewValue> },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Syntax {
    Json,
    Yaml,
}

/// The keys from the top of a document down.
#[derive(Debug)]
pub struct KeyPath {
    pub parts: Vec<String>,
    /// Whether the path was written with dots, so that adjacent parts may form one key that contains dots.
    pub dotted: bool,
}

#[derive(Clone, Debug)]
pub struct NewValue {
    pub json: Json,
    /// A number as the author wrote it: `1.10` is not `1.1`.
    pub written: Option<String>,
}

/// The reason for refusing an edit. The message follows the file's path.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    #[error("it is not a text file")]
    Binary,
    #[error("{} lines match ({}); narrow the edit to one, with `section` or `matches`", .0.len(), numbers(.0))]
    Several(Vec<usize>),
    #[error("the value in line {0} continues on the next line; write the file with `file`")]
    Continued(usize),
    #[error("the new value would not be read back as it is; put quotes into the value, or write the whole `line`")]
    Unquotable,
    #[error(
        "a shell would expand the `$` or backtick in the new value; put single quotes into the value, or write the whole `line`"
    )]
    Expanded,
    #[error("it cannot be read as {syntax}: {why}")]
    Invalid { syntax: &'static str, why: String },
    #[error("`{key}` is {kind}, so it has no `{wanted}`")]
    NoSuchPlace { key: String, kind: String, wanted: String },
    #[error("`{0}` is defined more than once")]
    Duplicate(String),
    #[error("`{0}` is an item of a list, and a second run would delete the next one; set the whole list")]
    Item(String),
    #[error("`{0}` cannot be changed alone, as when an anchor shares it; use `line` and `matches`")]
    Entangled(String),
}

fn numbers(lines: &[usize]) -> String {
    const MOST: usize = 10;
    let some: Vec<String> = lines.iter().take(MOST).map(ToString::to_string).collect();
    some.join(", ") + if lines.len() > MOST { ", …" } else { "" }
}

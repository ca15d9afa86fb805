//! Parses the YAML of other programs, in which slips are tolerated.

use super::{Node, Scalar, Tree, parse};
use refloat_base::diag::{Diagnostics, Severity};
use refloat_base::span::SourceId;

/// The first error in a text.
#[derive(Debug, thiserror::Error)]
#[error("line {line}: {message}")]
pub struct NotYaml {
    pub line: usize,
    pub message: String,
}

/// The tree of a text; `None` if it has no document.
pub fn foreign(text: &str) -> Result<Option<Tree>, NotYaml> {
    let diags = Diagnostics::new();
    diags.tolerate_slips();
    let tree = parse(SourceId(0), text, &diags);
    let Some(error) = diags.into_sorted().into_iter().find(|found| found.severity == Severity::Error) else {
        return Ok(tree);
    };
    let before = text.bytes().take(error.span.map_or(0, |span| span.start as usize));
    Err(NotYaml { line: before.filter(|byte| *byte == b'\n').count() + 1, message: error.message })
}

/// The same as JSON. A number keeps its spelling, as a string.
pub fn foreign_yaml(text: &str) -> Result<serde_json::Value, NotYaml> {
    Ok(foreign(text)?.as_ref().map(json).into())
}

fn json(tree: &Tree) -> serde_json::Value {
    match &tree.value {
        Node::Null => serde_json::Value::Null,
        Node::Literal(literal) if let Scalar::Bool(is) = literal.scalar() => is.into(),
        Node::Literal(literal) => literal.written().into(),
        Node::Str(text) => text.as_str().into(),
        Node::List(items) => items.iter().map(json).collect(),
        Node::Map(entries) => entries.iter().map(|(key, value)| (key.as_str(), json(value))).collect(),
    }
}

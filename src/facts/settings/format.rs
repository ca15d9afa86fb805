//! The choice of a parser for a file.

use super::hcl;
use super::tree::Node;
use crate::ReadFailure;
use refloat_text as text;

/// Parses a file, by its extension or else by its content.
pub(super) fn parse(path: &str, bytes: &[u8]) -> Result<Node, ReadFailure> {
    let text = text::from_bytes(bytes).map_err(|why| ReadFailure(format!("{path}: {why}")))?;
    let hcl = || hcl::parse(&text).map_err(|mistake| ReadFailure(format!("{path}, {mistake}")));
    match path.rsplit('.').next() {
        Some("hcl" | "json") => hcl(),
        Some("yaml" | "yml") => yaml(path, &text),
        _ => hcl().or_else(|mistake| if looks_like_yaml(&text) { yaml(path, &text) } else { Err(mistake) }),
    }
}

/// Whether the first line with content starts a document, or has a `:` before any `=`.
fn looks_like_yaml(text: &str) -> bool {
    let first = text.lines().map(str::trim).find(|line| !line.is_empty() && !line.starts_with('#')).unwrap_or_default();
    let has_colon = first.split('=').next().is_some_and(|start| start.contains(':'));
    first.starts_with(['-', '%']) || (has_colon && !first.starts_with('/'))
}

fn yaml(path: &str, text: &str) -> Result<Node, ReadFailure> {
    match text::foreign_yaml(text).map(Node::from) {
        Ok(tree @ (Node::Map(_) | Node::Null)) => Ok(tree),
        Ok(_) => Err(ReadFailure(format!("{path}, line 1: expected keys with values"))),
        Err(why) => {
            // The parser's words may quote a value, so only its line is kept.
            let why = why.to_string();
            let after = why.split_once("line ").map_or("", |(_, after)| after);
            let line = after.split(|c: char| !c.is_ascii_digit()).next().and_then(|line| line.parse::<usize>().ok());
            let line = line.filter(|line| *line <= text.lines().count() + 1);
            let place = line.map(|line| format!(", line {line}")).unwrap_or_default();
            Err(ReadFailure(format!("{path}{place}: expected valid YAML")))
        }
    }
}

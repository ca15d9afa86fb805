//! Parses YAML 1.1 and JSON as Ansible does: `yes` is a boolean, `010` is 8, `<<` merges maps, and the last duplicate key wins.
//! `!vault` and `!unsafe` become maps with one key, as in the JSON of `ansible-inventory`.

use std::collections::HashMap;
use std::sync::LazyLock;

use indexmap::IndexMap;
use regex::Regex;
use serde_yaml::granit_parser::{self as yaml, Event, ScalarStyle, Tag};

use super::limits::{MAX_BYTES, MAX_DEPTH};
use super::literal::{Literal, Scalar};
use super::tree::{Node, Sp, Tree};
use super::{pasted, syntax};
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::span::{SourceId, Span};

/// The key of an encrypted value.
pub const VAULT: &str = "__ansible_vault";
/// The key of a string that is not a template.
pub const UNSAFE: &str = "__ansible_unsafe";

/// The tags of YAML and Ansible that only say of which type a value is.
const TYPES: &[&str] = &[
    "bool",
    "float",
    "int",
    "map",
    "merge",
    "null",
    "omap",
    "pairs",
    "python/dict",
    "python/unicode",
    "seq",
    "set",
    "str",
    "timestamp",
    "value",
];

/// Bytes of memory that the aliases of one file may repeat.
const MAX_REPEATED: usize = 16 * MAX_BYTES;

/// Parses one document. An empty text is null.
pub fn parse(source: SourceId, text: &str) -> Result<Tree, Diagnostic> {
    document(source, text).map_err(|error| pasted::cause(source, text, &error).unwrap_or(error))
}

/// The same for a file, with its warnings.
pub fn read(source: SourceId, text: &str, diags: &Diagnostics) -> Result<Tree, Diagnostic> {
    let tree = parse(source, text)?;
    if let Some(warning) = pasted::warning(source, text) {
        diags.push_tolerated(warning);
    }
    Ok(tree)
}

fn document(source: SourceId, text: &str) -> Result<Tree, Diagnostic> {
    let mut reader = Reader {
        source,
        text,
        events: &mut syntax::events(text),
        is_json: serde_json::from_str::<serde::de::IgnoredAny>(text).is_ok(),
        anchors: HashMap::new(),
        repeated: 0,
    };
    let Some(tree) = reader.node(0)? else { return Ok(Tree::new(Node::Null, Span::new(source, 0..0))) };
    match reader.node(0)? {
        Some(second) => Err(invalid(second.span, "a file can have only one document")),
        None => Ok(tree),
    }
}

/// Parses a boolean as Ansible does.
pub fn boolean(text: &str) -> Option<bool> {
    match text.to_ascii_lowercase().as_str() {
        "true" | "t" | "yes" | "y" | "on" | "1" => Some(true),
        "false" | "f" | "no" | "n" | "off" | "0" => Some(false),
        _ => None,
    }
}

struct Reader<'a, 'e> {
    source: SourceId,
    text: &'a str,
    events: &'e mut dyn Iterator<Item = Result<(Event<'a>, yaml::Span), yaml::ScanError>>,
    is_json: bool,
    anchors: HashMap<usize, Tree>,
    repeated: usize,
}

impl Reader<'_, '_> {
    /// The next node; `None` at the end of a list, a map or the text.
    fn node(&mut self, depth: usize) -> Result<Option<Tree>, Diagnostic> {
        while let Some(next) = self.events.next() {
            let (event, at) =
                next.map_err(|error| invalid(self.span(error.marker(), error.marker()), &error.info()))?;
            let span = self.span(&at.start, &at.end);
            if depth > MAX_DEPTH {
                return Err(too_large(span));
            }
            let (node, anchor, tag) = match event {
                Event::Scalar(text, style, anchor, tag) => (self.scalar(&text, style, tag.as_deref()), anchor, tag),
                Event::SequenceStart(_, anchor, tag) => (Node::List(self.items(depth)?), anchor, tag),
                Event::MappingStart(_, anchor, tag) => (map(self.items(depth)?, self.text)?, anchor, tag),
                Event::Alias(anchor) => return self.alias(anchor, span, depth).map(Some),
                Event::SequenceEnd | Event::MappingEnd | Event::StreamEnd => break,
                _ => continue,
            };
            let tree = Tree::new(node, span);
            let written_tag = if tag.is_some() { at.tag_span().and_then(|tag| tag.slice(self.text)) } else { None };
            let tree = match written_tag {
                Some("!vault" | "!vault-encrypted") => marked(VAULT, tree),
                Some("!unsafe") => marked(UNSAFE, tree),
                Some(tag) if !tag.strip_prefix("!!").is_some_and(|name| TYPES.contains(&name)) => {
                    // without the value, which may be a password
                    return Err(invalid(span, "unknown tag; quote a value that starts with `!`"));
                }
                _ => tree,
            };
            if anchor != 0 {
                self.repeated += size(&tree, depth).ok_or_else(|| too_large(span))?;
                if self.repeated > MAX_REPEATED {
                    return Err(too_large(span));
                }
                self.anchors.insert(anchor, tree.clone());
            }
            return Ok(Some(tree));
        }
        Ok(None)
    }

    fn items(&mut self, depth: usize) -> Result<Vec<Tree>, Diagnostic> {
        std::iter::from_fn(|| self.node(depth + 1).transpose()).collect()
    }

    fn alias(&mut self, anchor: usize, span: Span, depth: usize) -> Result<Tree, Diagnostic> {
        let tree = self.anchors.get(&anchor).ok_or_else(|| invalid(span, "a value cannot contain itself"))?;
        self.repeated += size(tree, depth).ok_or_else(|| too_large(span))?;
        if self.repeated > MAX_REPEATED { Err(too_large(span)) } else { Ok(tree.clone()) }
    }

    fn scalar(&self, text: &str, style: ScalarStyle, tag: Option<&Tag>) -> Node {
        let float = || text.parse().ok().map(Scalar::Float);
        let scalar = match (tag.map(Tag::suffix), style) {
            (Some("null"), _) => return Node::Null,
            (None, ScalarStyle::Plain) if matches!(text, "" | "~" | "null" | "Null" | "NULL") => return Node::Null,
            (Some("float"), _) => float(),
            (None, ScalarStyle::Plain) if self.is_json => plain(text).or_else(float),
            (None, ScalarStyle::Plain) | (Some("int" | "bool"), _) => plain(text),
            _ => None,
        };
        let scalar = scalar.filter(|scalar| !matches!(scalar, Scalar::Float(number) if number.is_infinite()));
        scalar.map_or_else(|| Node::Str(text.to_owned()), |scalar| Node::Literal(Literal::new(scalar, text)))
    }

    /// The first line between two marks.
    fn span(&self, start: &yaml::Marker, end: &yaml::Marker) -> Span {
        let byte = |mark: &yaml::Marker| self.text.floor_char_boundary(mark.byte_offset().unwrap_or_default());
        let start = byte(start);
        let line = self.text[start..byte(end).max(start)].lines().next().unwrap_or_default();
        Span::new(self.source, start..start + line.len())
    }
}

/// The memory that a tree takes; `None` if it is nested too deeply.
fn size(tree: &Tree, depth: usize) -> Option<usize> {
    let inside: Option<usize> = match &tree.value {
        _ if depth > MAX_DEPTH => None,
        Node::List(items) => items.iter().map(|item| size(item, depth + 1)).sum(),
        Node::Map(entries) => entries.iter().map(|(key, value)| Some(key.len() + size(value, depth + 1)?)).sum(),
        other => Some(other.text().map_or(0, str::len)),
    };
    Some(size_of::<Tree>() + inside?)
}

/// A map of alternating keys and values.
fn map(items: Vec<Tree>, text: &str) -> Result<Node, Diagnostic> {
    let mut merged = Vec::new();
    let mut own = Vec::new();
    let mut items = items.into_iter();
    while let (Some(key), Some(mut value)) = (items.next(), items.next()) {
        if &text[key.span.range()] == "<<" {
            let maps = if let Node::List(maps) = value.value { maps } else { vec![value] };
            for map in maps.into_iter().rev() {
                let Node::Map(entries) = map.value else { return Err(invalid(key.span, "`<<` takes maps")) };
                merged.extend(entries);
            }
            continue;
        }
        let Some(name) = key.text().or((key.value == Node::Null).then_some("null")) else {
            return Err(invalid(key.span, "a key must be a string; quote a value that starts with `{{`"));
        };
        // people look for a value on the line of its key; that of an alias stays where it is defined
        let between = text.get(key.span.end as usize..value.span.start as usize);
        if between.is_some_and(|between| between.contains('\n')) || value.value == Node::Null {
            value.span = key.span;
        }
        own.push((Sp::new(name.to_owned(), key.span), value));
    }
    let unique: IndexMap<String, _> =
        merged.into_iter().chain(own).map(|entry| (entry.0.value.clone(), entry)).collect();
    Ok(Node::Map(unique.into_values().collect()))
}

/// Marks every string of a tree.
fn marked(mark: &str, tree: Tree) -> Tree {
    let span = tree.span;
    tree.map(|node| match node {
        Node::Str(_) => Node::Map(vec![(Sp::new(mark.to_owned(), span), Tree::new(node, span))]),
        Node::List(items) => Node::List(items.into_iter().map(|item| marked(mark, item)).collect()),
        Node::Map(entries) => Node::Map(entries.into_iter().map(|(key, value)| (key, marked(mark, value))).collect()),
        other => other,
    })
}

/// The boolean or number that a word without quotes stands for.
fn plain(text: &str) -> Option<Scalar> {
    static NUMBER: LazyLock<Regex> = LazyLock::new(|| {
        let int = "[-+]?(0b[01_]+|0x[0-9a-fA-F_]+|0[0-7_]*|[1-9][0-9_]*(:[0-5]?[0-9])*)";
        let float = r"([-+]?[0-9][0-9_]*\.[0-9_]*|\.[0-9][0-9_]*)([eE][-+][0-9]+)?";
        Regex::new(&format!("^({int}|{float})$")).expect("a valid pattern")
    });
    match text {
        "yes" | "Yes" | "YES" | "true" | "True" | "TRUE" | "on" | "On" | "ON" => return Some(Scalar::Bool(true)),
        "no" | "No" | "NO" | "false" | "False" | "FALSE" | "off" | "Off" | "OFF" => return Some(Scalar::Bool(false)),
        _ if !NUMBER.is_match(text) => return None,
        _ => {}
    }
    let number = text.replace('_', "");
    if number.contains('.') {
        return number.parse().ok().map(Scalar::Float);
    }
    let digits = number.trim_start_matches(['-', '+']);
    let value = match digits.as_bytes() {
        [b'0', b'b' | b'x', ..] => super::literal::whole(digits)?,
        [b'0', ..] => i128::from_str_radix(digits, 8).ok()?,
        _ => digits.split(':').try_fold(0_i128, |sum, part| sum.checked_mul(60)?.checked_add(part.parse().ok()?))?,
    };
    Some(Scalar::Int(if number.starts_with('-') { -value } else { value }))
}

fn invalid(span: Span, why: &str) -> Diagnostic {
    Diagnostic::error("yaml-syntax", span, format!("invalid YAML: {why}"))
}

fn too_large(span: Span) -> Diagnostic {
    let message = format!("more than {MAX_DEPTH} levels, or aliases that repeat more than {} MiB", MAX_REPEATED >> 20);
    Diagnostic::error("text-too-large", span, message)
}

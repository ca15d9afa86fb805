//! Parses the YAML of refloat's own files into a tree.
//!
//! A file is one document of at most [`MAX_BYTES`](super::MAX_BYTES). Only `true` and `false` are booleans. Numbers with a
//! leading zero or underscores are strings; other numbers keep their text ([`Literal`]). Tags other than YAML's own (`!!str`)
//! are rejected, duplicate keys are kept, and an aliased node has the span of its definition.

use std::cell::RefCell;
use std::sync::LazyLock;
use std::{fmt, io, thread};

use serde::de::value::SeqAccessDeserializer;
use serde::de::{self, Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_yaml::Spanned;
use serde_yaml::options::DuplicateKeyPolicy;

use super::limits::{MAX_ALIASES, MAX_BYTES, MAX_DEPTH, MAX_MIB, MAX_NODES};
use super::literal::{Literal, Scalar};
use super::tree::{Node, Sp, Tree};
use super::{pasted, syntax};
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::memo::Memo;
use refloat_base::span::{SourceId, Span};

/// Bytes of stack for one parse.
const STACK: usize = 16 * 1024 * 1024;

/// The trees of shared texts; `None` for a text with any finding.
static TREES: LazyLock<Memo<String, Option<Tree>>> = LazyLock::new(|| Memo::new(512));

/// As [`parse`], for a text that is read again and again, such as a part of many runbooks. The process keeps it, so it
/// must have no secrets.
pub fn parse_shared(source: SourceId, text: &str, diags: &Diagnostics) -> Option<Tree> {
    let flawless = || {
        if text.len() > MAX_BYTES || syntax::before(source, text).is_some() {
            return None;
        }
        let (tree, covered, found, dropped) = outcome(source, text).ok()?;
        if covered.is_empty() && found.is_empty() && dropped.is_empty() { tree } else { None }
    };
    let Some(mut tree) = Option::clone(&TREES.get(text, flawless)) else {
        return parse(source, text, diags);
    };
    super::allow::allowances(source, text, diags);
    move_to(source, &mut tree);
    Some(tree)
}

/// Gives a tree the places of an equal text.
fn move_to(source: SourceId, tree: &mut Tree) {
    tree.span.source = source;
    match &mut tree.value {
        Node::List(items) => items.iter_mut().for_each(|item| move_to(source, item)),
        Node::Map(entries) => {
            for (key, value) in entries {
                key.span.source = source;
                move_to(source, value);
            }
        }
        _ => {}
    }
}

/// Parses one YAML document. Returns `None` if there is no tree; `diags` then has the reason.
///
/// A value that is invalid YAML (unquoted `{{`, a leading `@`) is masked by a word of the same length and the text is parsed
/// again, so that it does not hide later errors. A masked span gets no further diagnostics.
pub fn parse(source: SourceId, text: &str, diags: &Diagnostics) -> Option<Tree> {
    if text.len() > MAX_BYTES {
        let at = Span::new(source, text.floor_char_boundary(MAX_BYTES)..text.floor_char_boundary(MAX_BYTES));
        diags.error("text-too-large", at, format!("the file is larger than {MAX_MIB} MiB")).label("the limit is here");
        return None;
    }
    if let Some(found) = syntax::before(source, text) {
        diags.push(found);
        return None;
    }
    super::allow::allowances(source, text, diags);
    match outcome(source, text) {
        Ok(outcome) => report(outcome, diags),
        Err(error) => {
            let message = format!("cannot start a thread to parse the file: {error}");
            diags
                .error("unreadable", Span::new(source, 0..0), message)
                .help("end other programs, or raise the limit of processes (`ulimit -u`)");
            None
        }
    }
}

/// The error: no thread can start.
fn outcome(source: SourceId, text: &str) -> io::Result<Outcome> {
    on_stack(STACK, || {
        let mut tried = text.to_owned();
        let mut covered = Vec::new();
        loop {
            match serde_yaml::from_str_with_options::<Spanned<Raw>>(&tried, options()) {
                Ok(raw) => {
                    let placer = Placer { source, text: &tried, found: RefCell::default() };
                    let tree = placer.tree(raw);
                    let mut found = placer.found.into_inner();
                    found.extend(pasted::warning(source, text));
                    return (Some(tree), covered, found, syntax::dropped(source, &tried));
                }
                Err(error) => {
                    let finding = syntax::finding(source, &tried, &error);
                    if let Some(cause) = pasted::cause(source, text, &finding) {
                        return (None, covered, vec![cause], Vec::new());
                    }
                    let cover = if covered.len() < MAX_COVERED { syntax::cover(&tried, &finding) } else { None };
                    let Some(range) = cover.filter(|range| tried[range.clone()].bytes().any(|b| b != b'x')) else {
                        return (None, covered, vec![finding], Vec::new());
                    };
                    tried.replace_range(range.clone(), &"x".repeat(range.len()));
                    covered.push((finding, Span::new(source, range)));
                }
            }
        }
    })
}

/// Mistakes of syntax that are covered in one text.
const MAX_COVERED: usize = 20;

/// A tree, if there is one; what was covered to get it, each with its finding; further findings; and what YAML drops.
type Outcome = (Option<Tree>, Vec<(Diagnostic, Span)>, Vec<Diagnostic>, Vec<Diagnostic>);

fn report((tree, covered, found, dropped): Outcome, diags: &Diagnostics) -> Option<Tree> {
    for (finding, place) in covered {
        diags.push(finding);
        diags.settle(place);
    }
    for finding in found {
        diags.push(finding);
    }
    for slip in dropped {
        diags.push_slip(slip);
    }
    tree
}

/// Runs a parse on a stack of its own: the library's frames are large, and 64 levels of them do not fit into the small
/// stack of a worker thread in a debug build. The error: no thread can start.
fn on_stack<T: Send>(size: usize, parse: impl FnOnce() -> T + Send) -> io::Result<T> {
    thread::scope(|scope| {
        let thread = thread::Builder::new().name("parse".to_owned()).stack_size(size).spawn_scoped(scope, parse)?;
        Ok(thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
    })
}

fn options() -> serde_yaml::Options {
    serde_yaml::options! {
        budget: serde_yaml::budget! {
            max_aliases: MAX_ALIASES,
            max_anchors: MAX_ALIASES,
            max_depth: MAX_DEPTH,
            flow_nesting_limit: MAX_DEPTH + 1,
            max_nodes: MAX_NODES,
            max_events: 3 * MAX_NODES,
            max_documents: 1,
            enforce_alias_anchor_ratio: false,
        },
        alias_limits: serde_yaml::alias_limits! { max_total_replayed_events: MAX_NODES },
        duplicate_keys: DuplicateKeyPolicy::PassThrough,
        strict_booleans: true,
        leading_zero_numbers_as_strings: true,
        underscored_numbers_as_strings: true,
        reject_unsupported_tags: true,
        non_finite_float_policy: serde_yaml::options::NonFiniteFloatPolicy::AsString,
        with_snippet: false,
    }
}

/// The library's view of a node.
enum Raw {
    Null,
    Bool(bool),
    Int(i128),
    Float(f64),
    Str(String),
    List(Vec<Spanned<Self>>),
    Map(Vec<(Spanned<String>, Spanned<Self>)>),
}

impl<'de> Deserialize<'de> for Raw {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(RawVisitor)
    }
}

struct RawVisitor;

impl<'de> Visitor<'de> for RawVisitor {
    type Value = Raw;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a string, a number, a boolean, a list or a map")
    }

    fn visit_unit<E: de::Error>(self) -> Result<Raw, E> {
        Ok(Raw::Null)
    }

    fn visit_bool<E: de::Error>(self, v: bool) -> Result<Raw, E> {
        Ok(Raw::Bool(v))
    }

    fn visit_i64<E: de::Error>(self, v: i64) -> Result<Raw, E> {
        Ok(Raw::Int(v.into()))
    }

    fn visit_u64<E: de::Error>(self, v: u64) -> Result<Raw, E> {
        Ok(Raw::Int(v.into()))
    }

    fn visit_f64<E: de::Error>(self, v: f64) -> Result<Raw, E> {
        Ok(Raw::Float(v))
    }

    fn visit_str<E: de::Error>(self, v: &str) -> Result<Raw, E> {
        Ok(Raw::Str(v.to_owned()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, seq: A) -> Result<Raw, A::Error> {
        Vec::deserialize(SeqAccessDeserializer::new(seq)).map(Raw::List)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Raw, A::Error> {
        let mut entries = Vec::new();
        while let Some(entry) = map.next_entry()? {
            entries.push(entry);
        }
        Ok(Raw::Map(entries))
    }
}

/// Turns the library's places into spans. A collection reaches from its first to its last byte.
struct Placer<'a> {
    source: SourceId,
    text: &'a str,
    found: RefCell<Vec<Diagnostic>>,
}

impl Placer<'_> {
    fn tree(&self, raw: Spanned<Raw>) -> Tree {
        let at = self.span(&raw);
        match raw.value {
            Raw::Null => {
                if at.start == at.end
                    && let Some(found) = syntax::lost_anchor(self.source, self.text, at)
                {
                    self.found.borrow_mut().push(found);
                }
                Tree::new(Node::Null, at)
            }
            Raw::Bool(v) => self.literal(Scalar::Bool(v), at),
            Raw::Int(v) => self.literal(Scalar::Int(v), at),
            // whole numbers beyond 64 bits are exact as well
            Raw::Float(v) => {
                let whole = self.text[at.range()].trim().parse().map(Scalar::Int);
                self.literal(whole.unwrap_or(Scalar::Float(v)), at)
            }
            // the library names a number that is too large, such as the commit 722e512
            Raw::Str(v)
                if v.trim_start_matches(['-', '+']) == ".inf"
                    && self.text[at.range()].trim().parse::<f64>().is_ok() =>
            {
                Tree::new(Node::Str(self.text[at.range()].trim().to_owned()), self.trimmed(at))
            }
            Raw::Str(v) => Tree::new(Node::Str(v), self.trimmed(at)),
            Raw::List(items) => {
                let items: Vec<Tree> = items.into_iter().map(|item| self.tree(item)).collect();
                let last = items.iter().map(|item| item.span);
                Tree { span: self.around(at, last, b'[', b']'), value: Node::List(items) }
            }
            Raw::Map(entries) => {
                let entries: Vec<_> = entries.into_iter().map(|(key, value)| self.entry(key, value)).collect();
                let last = entries.iter().flat_map(|(key, value)| [key.span, value.span]);
                Tree { span: self.around(at, last, b'{', b'}'), value: Node::Map(entries) }
            }
        }
    }

    fn entry(&self, key: Spanned<String>, value: Spanned<Raw>) -> (Sp<String>, Tree) {
        let at = self.span(&key);
        let mut value = self.tree(value);
        if value.value == Node::Null && value.span.start == value.span.end && value.span.start >= at.end {
            // nothing stands right behind the colon; without a colon it stands right behind the key (see `decode`)
            let rest = self.text[at.end as usize..].trim_start_matches([' ', '\t']);
            let place = if rest.starts_with(':') { self.text.len() - rest.len() + 1 } else { at.end as usize };
            value.span = Span::new(self.source, place..place);
        }
        (Sp::new(key.value, at), value)
    }

    fn span<T>(&self, spanned: &Spanned<T>) -> Span {
        self.location(spanned.defined).unwrap_or_else(|| Span::new(self.source, 0..0))
    }

    fn location(&self, location: serde_yaml::Location) -> Option<Span> {
        syntax::span_of(self.source, self.text, location)
    }

    /// Without the line ends that follow a block scalar.
    fn trimmed(&self, at: Span) -> Span {
        let kept = self.text[at.range()].trim_end_matches(['\n', '\r', ' ']).len();
        Span::new(self.source, at.start as usize..at.start as usize + kept)
    }

    fn literal(&self, scalar: Scalar, at: Span) -> Tree {
        Tree::new(Node::Literal(Literal::new(scalar, self.text[at.range()].trim())), at)
    }

    fn around(&self, start: Span, parts: impl Iterator<Item = Span>, open: u8, close: u8) -> Span {
        let begin = start.start as usize;
        // what an alias repeats stands elsewhere
        let inner = parts.filter(|part| part.start >= start.start).map(|part| part.end as usize).max();
        let flow = self.text.as_bytes().get(begin) == Some(&open);
        let end = inner.unwrap_or(begin + usize::from(flow)).max(begin);
        if !flow {
            return Span::new(self.source, begin..end);
        }
        Span::new(self.source, begin..self.closing(end, close))
    }

    /// The end of a flow collection whose last part ends at `from`.
    fn closing(&self, from: usize, close: u8) -> usize {
        let bytes = self.text.as_bytes();
        let mut at = from;
        while let Some(byte) = bytes.get(at) {
            match byte {
                b if *b == close => return at + 1,
                b'#' => at += bytes[at..].iter().position(|b| *b == b'\n').unwrap_or(bytes.len() - at),
                b if b.is_ascii_whitespace() || matches!(b, b',' | b':') => at += 1,
                // an alias or an anchor: the parts we know do not reach the bracket
                _ => return from,
            }
        }
        from
    }
}

#[cfg(test)]
mod tests;

//! Edits JSON and YAML in place, changing only the bytes of one entry. The result is parsed again, and must equal the
//! old document plus that change.

use std::ops::Range;

use serde::Serialize as _;
use serde_json::Value as Json;
use serde_json::ser::{PrettyFormatter, Serializer};

use super::dialect::is_scalar;
use super::model::{EditRefusal, KeyPath, NewValue, ValueSyntax};
use refloat_base::diag::{Diagnostics, Severity};
use refloat_base::span::SourceId;
use refloat_template::Value;
use refloat_text::{self as text, Node, Sp, Tree, yaml};

/// Sets the key to `value`, or deletes it. `end` is the line ending for new lines.
pub fn entry(
    bytes: &[u8],
    end: &str,
    syntax: ValueSyntax,
    key: &KeyPath,
    value: Option<&NewValue>,
) -> Result<Vec<u8>, EditRefusal> {
    let text = readable(bytes);
    let root = parse(&text, syntax)?;
    let found = walk(&root, key)?;
    let before = data(&root);
    let document = Document { text: &text, syntax };
    let mut wanted = before.clone();
    let (range, with) = match (value, found.missing.split_first(), found.steps.last()) {
        (None, Some(_), _) | (_, None, None) => return Ok(bytes.to_vec()),
        (None, None, Some(Step { key: None, .. })) => return Err(EditRefusal::Item(key.parts.join("."))),
        (None, None, Some(Step { parent, key: Some(key), .. })) => {
            let map = found.place(&mut wanted, 1).and_then(Json::as_object_mut);
            map.map(|map| map.shift_remove(&key.value));
            document.delete(parent, key)
        }
        (Some(new), None, Some(step)) => {
            let new = &document.typed_like(step.value, new);
            let written = if matches!(step.value.value, Node::Literal(_)) { step.value.value.text() } else { None };
            let respelled = written.zip(new.written.as_deref()).is_some_and(|(old, new)| old != new);
            if data(step.value) == new.json && !respelled {
                return Ok(bytes.to_vec());
            }
            found.place(&mut wanted, 0).into_iter().for_each(|place| place.clone_from(&new.json));
            document.replace(step, new)
        }
        (Some(_), Some(_), _) if key.dotted && key.has_index() => return Err(EditRefusal::Index(key.parts.join("."))),
        (Some(new), Some((first, rest)), last) => {
            let nested = |keys: &[String]| {
                let json = keys.iter().rfold(new.json.clone(), |inner, key| Json::from_iter([(key.clone(), inner)]));
                NewValue { json, written: if keys.is_empty() { new.written.clone() } else { None }, is_computed: false }
            };
            found.place(&mut wanted, 0).into_iter().for_each(|place| place[first] = nested(rest).json);
            let map = last.map_or(&root, |step| step.value);
            match last {
                Some(step) if step.value.value == Node::Null => {
                    document.respelled(document.replace(step, &nested(found.missing)), new)
                }
                _ if rest.is_empty() => document.insert(map, first, &nested(rest)),
                _ => document.respelled(document.insert(map, first, &nested(rest)), new),
            }
        }
    };
    let entangled = || EditRefusal::Entangled(key.parts.join("."));
    let (head, tail) = bytes.get(..range.start).zip(bytes.get(range.end..)).ok_or_else(entangled)?;
    let after = [head, with.replace('\n', end).as_bytes(), tail].concat();
    let mut got = parse(&readable(&after), syntax).map(|tree| data(&tree)).map_err(|_| entangled())?;
    // a block without entries is null
    if value.is_none()
        && let Some(emptied @ Json::Null) = found.place(&mut got, 1)
    {
        *emptied = Json::Object(serde_json::Map::new());
    }
    if got == wanted { Ok(after) } else { Err(entangled()) }
}

/// The value of a key on one line, if the document has it.
pub fn value(bytes: &[u8], syntax: ValueSyntax, key: &KeyPath) -> Option<String> {
    let root = parse(&readable(bytes), syntax).ok()?;
    let found = walk(&root, key).ok().filter(|found| found.missing.is_empty())?;
    let tree = found.steps.last()?.value;
    let written = if matches!(tree.value, Node::Literal(_)) { tree.value.text() } else { None };
    Some(written.map_or_else(|| data(tree).to_string(), str::to_owned))
}

/// Replaces each byte that is not UTF-8 with a letter, which preserves offsets.
fn readable(bytes: &[u8]) -> String {
    bytes.utf8_chunks().map(|chunk| chunk.valid().to_owned() + &"x".repeat(chunk.invalid().len())).collect()
}

fn data(tree: &Tree) -> Json {
    Value::from_tree(tree).to_json()
}

/// Empty YAML parses as null.
fn parse(text: &str, syntax: ValueSyntax) -> Result<Tree, EditRefusal> {
    let invalid = |why| EditRefusal::Invalid { syntax: if syntax == ValueSyntax::Json { "JSON" } else { "YAML" }, why };
    if syntax == ValueSyntax::Json {
        serde_json::from_str::<serde::de::IgnoredAny>(text).map_err(|error| invalid(error.to_string()))?;
    }
    let diags = Diagnostics::new();
    diags.tolerate_slips();
    let tree = text::parse(SourceId(0), text, &diags);
    match (tree, diags.into_sorted().into_iter().find(|found| found.severity == Severity::Error)) {
        (Some(tree), None) => Ok(tree),
        (_, Some(error)) if error.code != "empty-text" => {
            // omit the parser's message, which may quote the file
            let at = error.span.map_or(0, |span| span.range().start);
            let line = text.bytes().take(at).filter(|byte| *byte == b'\n').count() + 1;
            Err(invalid(format!("line {line} has a mistake, a tag or a second document; use `line` and `matches`")))
        }
        _ => Ok(Tree::new(Node::Null, refloat_base::span::Span::default())),
    }
}

/// One level of the path to a key.
struct Step<'a> {
    parent: &'a Tree,
    /// `None` in a list.
    key: Option<&'a Sp<String>>,
    /// The key, or the position in the list.
    name: String,
    value: &'a Tree,
}

/// The part of a key path that a document has.
struct Found<'a> {
    steps: Vec<Step<'a>>,
    /// The remaining keys, which it lacks.
    missing: &'a [String],
}

impl Found<'_> {
    /// Finds the last matched value in `data`, or its ancestor `above` levels up.
    fn place<'j>(&self, data: &'j mut Json, above: usize) -> Option<&'j mut Json> {
        self.steps[..self.steps.len() - above].iter().try_fold(data, |data, step| match step.key {
            Some(_) => data.get_mut(&step.name),
            None => data.get_mut(step.name.parse::<usize>().ok()?),
        })
    }
}

fn walk<'a>(root: &'a Tree, key: &'a KeyPath) -> Result<Found<'a>, EditRefusal> {
    let mut steps = Vec::new();
    let mut rest = key.parts.as_slice();
    let mut parent = root;
    while let Some(next) = rest.first() {
        let nowhere = |kind: String| {
            let above = key.parts[..key.parts.len() - rest.len()].join(".");
            EditRefusal::NoSuchPlace {
                key: if above.is_empty() { ".".to_owned() } else { above },
                kind,
                wanted: next.clone(),
            }
        };
        let (step, used) = match &parent.value {
            Node::Null => break,
            Node::Map(entries) => {
                let lengths = 1..=if key.dotted { rest.len() } else { 1 };
                let mut names = lengths.rev().map(|length| (rest[..length].join("."), length));
                let Some((name, used)) = names.find(|(name, _)| parent.get(name).is_some()) else { break };
                let named: Vec<_> = entries.iter().filter(|(key, _)| key.value == name).collect();
                let [(key, value)] = named[..] else { return Err(EditRefusal::Duplicate(name)) };
                (Step { parent, key: Some(key), name, value }, used)
            }
            Node::List(items) => {
                let item = next.parse().ok().and_then(|at: usize| items.get(at));
                let value = item.ok_or_else(|| nowhere(format!("a list of {}", items.len())))?;
                (Step { parent, key: None, name: next.clone(), value }, 1)
            }
            other => return Err(nowhere(other.kind().to_owned())),
        };
        (parent, rest) = (step.value, &rest[used..]);
        steps.push(step);
    }
    Ok(Found { steps, missing: rest })
}

/// A byte range and its replacement.
type Splice = (Range<usize>, String);

struct Document<'a> {
    text: &'a str,
    syntax: ValueSyntax,
}

impl Document<'_> {
    /// Gives a new value the type of the old one, if its text can have that type. A string in the runbook stays a string.
    fn typed_like(&self, old: &Tree, new: &NewValue) -> NewValue {
        let text = new.text();
        let written = &self.text[old.span.range()];
        let is_word = |text: &str| ["yes", "no", "on", "off"].contains(&text.to_ascii_lowercase().as_str());
        let is_flag = |text: &str| text.starts_with(char::is_alphabetic);
        let is_padded = |text: &str| text.len() > 1 && text.starts_with('0') && !text.starts_with("0.");
        let is_alike =
            |old: &str| is_scalar(old.as_bytes()) && is_scalar(text.as_bytes()) && is_flag(old) == is_flag(&text);
        match &new.json {
            Json::String(_) if is_alike(written) && (new.is_computed || is_word(&text)) => {
                let typed = if is_padded(written) || !is_padded(&text) { parse(&text, self.syntax).ok() } else { None };
                typed.map_or_else(|| new.clone(), |tree| NewValue { json: data(&tree), written: Some(text), ..*new })
            }
            Json::Number(_) | Json::Bool(_)
                if written.starts_with(['"', '\'']) && old.value.text().is_some_and(is_alike) =>
            {
                NewValue { json: text.into(), written: None, ..*new }
            }
            _ => new.clone(),
        }
    }

    /// Gives a number its spelling where it is the last word of new maps: those are written from JSON, which has none.
    fn respelled(&self, (range, text): Splice, new: &NewValue) -> Splice {
        match text.rsplit_once(&new.json.to_string()) {
            Some((before, after)) if new.json.is_number() => (range, [before, &self.inline(new, ""), after].concat()),
            _ => (range, text),
        }
    }

    fn line_start(&self, at: usize) -> usize {
        self.text[..at].rfind('\n').map_or(0, |end| end + 1)
    }

    /// The offset before the line ending.
    fn line_end(&self, at: usize) -> usize {
        self.text[at..].find(['\r', '\n']).map_or(self.text.len(), |end| at + end)
    }

    fn indent(&self, at: usize) -> &str {
        let line = &self.text[self.line_start(at)..];
        &line[..line.len() - line.trim_start_matches([' ', '\t']).len()]
    }

    fn column(&self, key: &Sp<String>) -> usize {
        key.span.range().start - self.line_start(key.span.range().start)
    }

    /// Whether a map or list is written in brackets.
    fn is_flow(&self, tree: &Tree) -> bool {
        tree.value != Node::Null && self.text[tree.span.range().start..].starts_with(['{', '['])
    }

    /// The end of the last line of an entry in a block.
    fn entry_end(&self, key: &Sp<String>) -> usize {
        let column = self.column(key);
        let mut end = self.line_end(key.span.range().end);
        let mut at = end;
        for line in self.text[end..].split_inclusive('\n') {
            let content = line.trim();
            let indent = line.len() - line.trim_start().len();
            if !content.is_empty() && (indent > column || !content.starts_with('#')) {
                let is_item = indent == column && (content == "-" || content.starts_with("- "));
                if indent <= column && !is_item {
                    break;
                }
                end = self.line_end(at);
            }
            at += line.len();
        }
        end
    }

    /// Formats a value on one line. A string keeps the quote style of `old`.
    fn inline(&self, new: &NewValue, old: &str) -> String {
        let is_number =
            |written: &&String| self.syntax == ValueSyntax::Yaml || written.parse::<serde_json::Number>().is_ok();
        match (&new.json, new.written.as_ref().filter(is_number)) {
            (_, Some(written)) => written.clone(),
            (Json::String(text), _) if self.syntax == ValueSyntax::Yaml && !old.starts_with('"') => {
                if old.starts_with('\'') && !text.contains(char::is_control) {
                    format!("'{}'", text.replace('\'', "''"))
                } else if yaml::is_plain(text) {
                    text.clone()
                } else {
                    yaml::data(&new.json).trim_end().to_owned()
                }
            }
            (json, _) => json.to_string(),
        }
    }

    /// Formats a value inside brackets. In JSON it spans several lines if the `neighbour` is on its own line.
    fn in_flow(&self, parent: &Tree, neighbour: usize, new: &NewValue, old: &str) -> String {
        let indent = self.indent(neighbour);
        let step = indent.strip_prefix(self.indent(parent.span.range().start)).unwrap_or_default();
        if self.syntax == ValueSyntax::Yaml || step.is_empty() || !(new.json.is_object() || new.json.is_array()) {
            return self.inline(new, old);
        }
        let mut text = Vec::new();
        let formatter = PrettyFormatter::with_indent(step.as_bytes());
        // serializing JSON to memory cannot fail
        let _ = new.json.serialize(&mut Serializer::with_formatter(&mut text, formatter));
        String::from_utf8_lossy(&text).replace('\n', &format!("\n{indent}"))
    }

    /// Formats the text after the colon of a key at `column`: on the same line before the `comment`, or below it.
    fn in_block(&self, new: &NewValue, column: usize, comment: &str) -> String {
        match yaml::block(&new.json, column + 2).strip_suffix('\n') {
            Some(lines) => format!("{comment}\n{lines}"),
            None => format!(" {}{comment}", self.inline(new, "")),
        }
    }

    fn replace(&self, Step { parent, key, value, .. }: &Step<'_>, new: &NewValue) -> Splice {
        let span = value.span.range();
        let start = value.span.range().start;
        let old = &self.text[span.clone()];
        let key = if self.is_flow(parent) { None } else { *key };
        let Some(key) = key else {
            let gap = if old.is_empty() { " " } else { "" };
            return (span, format!("{gap}{}", self.in_flow(parent, start, new, old)));
        };
        let after_key = key.span.range().end;
        let colon = self.text[after_key..].find(':').map_or(after_key, |at| after_key + at + 1);
        let line = &self.text[colon..self.line_end(colon)];
        let is_beside = !old.is_empty() && colon <= start && span.end <= colon + line.len();
        if (is_beside && !old.starts_with(['|', '>'])) || (colon <= start && self.is_flow(value)) {
            return (span, self.inline(new, old));
        }
        let comment = line.find(" #").map_or("", |at| &line[line[..at].trim_end().len()..]);
        (colon..self.entry_end(key), self.in_block(new, self.column(key), comment))
    }

    /// Adds an entry after the last one of a map.
    fn insert(&self, map: &Tree, name: &str, new: &NewValue) -> Splice {
        let key = |like: &str| self.inline(&NewValue { json: name.into(), written: None, is_computed: false }, like);
        let last = map.entries().iter().max_by_key(|(key, _)| key.span.start);
        match (last, self.is_flow(map)) {
            (Some((last, value)), true) => {
                let start = last.span.range().start;
                let end = value.span.range().end;
                let between = self.text.get(last.span.range().end..value.span.range().start).unwrap_or_default();
                let blank = if between == ":" { "" } else { " " };
                let indent = self.indent(start);
                let lead = if self.column(last) == indent.len() { format!("\n{indent}") } else { blank.to_owned() };
                let value = self.in_flow(map, start, new, "");
                (end..end, format!(",{lead}{}:{blank}{value}", key(&self.text[start..])))
            }
            (None, true) => {
                let at = map.span.range().start + 1;
                (at..at, format!("{}: {}", key(""), self.inline(new, "")))
            }
            (Some((last, _)), false) => {
                let column = self.column(last);
                let end = self.entry_end(last);
                (end..end, format!("\n{}{}:{}", " ".repeat(column), key(""), self.in_block(new, column, "")))
            }
            (None, false) => {
                let end = self.text.len();
                let entry = format!("{}:{}", key(""), self.in_block(new, 0, ""));
                (end..end, if self.line_start(end) == end { format!("{entry}\n") } else { format!("\n{entry}") })
            }
        }
    }

    fn delete(&self, map: &Tree, key: &Sp<String>) -> Splice {
        let entries = map.entries();
        let start = key.span.range().start;
        let at = entries.iter().position(|(other, _)| other.span == key.span).unwrap_or_default();
        let before = at.checked_sub(1).map(|at| &entries[at].1);
        let next = entries.get(at + 1).map(|(key, _)| key);
        let is_first_of_item = self.column(key) > self.indent(start).len();
        let range = match (self.is_flow(map), before, next) {
            (is_flow, _, Some(next)) if is_flow || is_first_of_item => start..next.span.range().start,
            (true, Some(before), None) => before.span.range().end..entries[at].1.span.range().end,
            (true, ..) => map.span.range().start + 1..map.span.range().end - 1,
            (false, ..) => {
                let start = self.line_start(start);
                let end = self.entry_end(key);
                match self.text[end..].find('\n') {
                    Some(length) => start..end + length + 1,
                    None => self.line_end(self.line_start(start.saturating_sub(1))).min(start)..end,
                }
            }
        };
        (range, String::new())
    }
}

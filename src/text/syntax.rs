//! Turns syntax errors of the YAML library into diagnostics, with a span and help for the usual causes.

use std::ops::Range;

use serde_yaml::budget::BudgetBreach;
use serde_yaml::granit_parser::{self as yaml, Event, Parser};
use serde_yaml::{Error, Location};

use super::limits::{MAX_ALIASES, MAX_DEPTH, MAX_FINDINGS, MAX_NODES};
use refloat_base::diag::Diagnostic;
use refloat_base::span::{SourceId, Span};

/// Signs that cannot begin a plain text.
const SIGNS: [char; 8] = ['!', '&', '*', '[', '@', '%', '`', '{'];

/// Errors that are found before the library parses the file.
pub(super) fn before(source: SourceId, text: &str) -> Option<Diagnostic> {
    let empty = text.lines().all(|line| {
        let line = line.trim().trim_start_matches('\u{feff}');
        line.is_empty() || line.starts_with('#') || line == "---"
    });
    empty.then(|| Diagnostic::error("empty-text", Span::new(source, 0..0), "the file is empty"))
}

/// A value that begins with `&` is an anchor to YAML, and a value that is only that is nothing.
pub(super) fn lost_anchor(source: SourceId, text: &str, at: Span) -> Option<Diagnostic> {
    let line = text[..at.start as usize].rfind('\n').map_or(0, |n| n + 1);
    let before = text[line..at.start as usize].trim_end();
    let word = before.rfind([' ', '[', ',']).map_or(before, |n| &before[n + 1..]);
    if !word.starts_with('&') {
        return None;
    }
    let end = line + before.len();
    Some(quote(Span::new(source, end - word.len()..end), '&', word))
}

/// The events of a text, with anchors and without comments.
pub(super) fn events(text: &str) -> impl Iterator<Item = Result<(Event<'_>, yaml::Span), yaml::ScanError>> {
    let mut options = yaml::Options::default();
    options.strict_indentation = false;
    options.emit_comments = false;
    options.emit_anchor_events = true;
    options.block_scalar_eof_without_line_feed = true;
    Parser::new_from_str_with_options(text, options)
}

/// Reports prefixes that YAML silently strips from a value: the `!` of `! test -e x`, the `&>` of `&>log true`.
pub(super) fn dropped(source: SourceId, text: &str) -> Vec<Diagnostic> {
    if !text.contains(['!', '&']) {
        return Vec::new();
    }
    let dropped = |(event, at): (Event<'_>, yaml::Span)| match event {
        Event::Anchor(_, name) if name.starts_with(['&', '>']) => {
            let start = at.start.byte_offset()?;
            Some(quote(Span::new(source, at.byte_range()?), '&', Line::around(text, start).from(start)))
        }
        _ => at.tag_span()?.slice(text).filter(|tag| !tag.starts_with("!!")).and_then(|_| tag(source, text, &at)),
    };
    let mut found: Vec<_> = events(text).map_while(Result::ok).filter_map(dropped).take(MAX_FINDINGS).collect();
    // a value that is only an anchor is reported as null
    found.retain(|slip| slip.span.is_some_and(|at| text[at.range()].starts_with('!') || !ends_line(text, at)));
    found
}

fn ends_line(text: &str, at: Span) -> bool {
    Line::around(text, at.end as usize).from(at.end as usize).is_empty()
}

/// The error for the tag of a node.
fn tag(source: SourceId, text: &str, node: &yaml::Span) -> Option<Diagnostic> {
    let tag = node.tag_span()?.byte_range()?;
    let end = node.end.byte_offset()?.max(tag.end);
    let value = text.get(tag.start..end)?.lines().next()?.trim_end();
    Some(negation(text, Span::new(source, tag), value))
}

/// A value that starts with `!`. Its author means "not".
fn negation(text: &str, at: Span, value: &str) -> Diagnostic {
    let before = text[..at.start as usize].trim_end_matches([' ', '[', '-', '\n']);
    let mut finding = quote(at, '!', value);
    if !["when:", "that:", "where:"].iter().any(|key| before.ends_with(key)) {
        return finding;
    }
    // where nothing else is on the line, the rest of it belongs to the expression
    let start = at.start as usize;
    let line = Line::around(text, at.start as usize);
    let rest = line.from(start).split(" #").next().unwrap_or(value).trim_end();
    let is_joined = line.value_at() == start && (rest.contains("&&") || rest.contains("||"));
    let help = match value.trim_start_matches(['!', ' ']).trim_start_matches(['|', '>']) {
        _ if is_joined => {
            finding = quote(Span::new(at.source, start..start + rest.len()), '!', rest);
            "write `not`, `and` and `or` for `!`, `&&` and `||`".to_owned()
        }
        "" => "write `not (…)`".to_owned(),
        rest if rest.starts_with(['"', '\'']) => "write `not (…)`".to_owned(),
        rest if rest.contains(' ') && !rest.starts_with('(') => format!("write `not ({rest})`"),
        rest => format!("write `not {rest}`"),
    };
    finding.label("does not negate").help(help)
}

/// The library's place as a span.
pub(super) fn span_of(source: SourceId, text: &str, location: Location) -> Option<Span> {
    let range = if let (Some(start), Some(len)) = (location.span().byte_offset(), location.span().byte_len()) {
        let start = usize::try_from(start).ok()?;
        start..start.saturating_add(usize::try_from(len).ok()?)
    } else {
        let start = offset(text, location.line(), location.column())?;
        start..start
    };
    let start = text.floor_char_boundary(range.start);
    let end = text.ceil_char_boundary(range.end.min(text.len())).max(start);
    Some(Span::new(source, start..end))
}

/// The byte of a one-based line and column.
fn offset(text: &str, line: u64, column: u64) -> Option<usize> {
    let nth = usize::try_from(line).ok()?.checked_sub(1)?;
    let skip = usize::try_from(column).ok()?.checked_sub(1)?;
    let start: usize = text.split_inclusive('\n').take(nth).map(str::len).sum();
    let line = text[start..].split('\n').next().unwrap_or_default();
    Some(start + line.char_indices().nth(skip).map_or(line.len(), |(n, _)| n))
}

/// The part of the text that can be taken for a word, so that what follows is understood.
pub(super) fn cover(text: &str, finding: &Diagnostic) -> Option<Range<usize>> {
    let at = finding.span?;
    match finding.code {
        "unquoted-template" | "yaml-sign" => (at.start < at.end).then(|| at.range()),
        "yaml-syntax" => {
            let line = Line::around(text, at.start as usize);
            let value = line.value();
            let start = line.value_at();
            // a value that contains `: `, goes on behind its quotes, or has an escape that is none
            let whole = ["mapping values", "trailing content", "unknown escape"];
            let fits =
                whole.iter().any(|cause| finding.message.contains(cause)) && !value.starts_with(['{', '[', '|', '>']);
            (fits && start <= at.start as usize && !value.is_empty()).then(|| start..start + value.len())
        }
        _ => None,
    }
}

/// The diagnostic for an error of the library.
pub(super) fn finding(source: SourceId, text: &str, error: &Error) -> Diagnostic {
    let error = innermost(error);
    let at = error.location().and_then(|l| span_of(source, text, l));
    let at = at.unwrap_or_else(|| Span::new(source, text.len()..text.len()));
    let line = Line::around(text, at.start as usize);
    match error {
        Error::Budget { breach, .. } => budget(at, breach),
        Error::AliasReplayLimitExceeded { .. } | Error::AliasExpansionLimitExceeded { .. } => {
            Diagnostic::error("text-too-large", at, format!("aliases expand to more than {MAX_NODES} values"))
        }
        Error::UnsupportedTag { tag, .. } => {
            let start = text[..at.start as usize].rfind('!').map_or(at.start as usize, |n| bang(text, n));
            negation(text, Span::new(source, start..start + word_len(&text[start..])), tag)
        }
        Error::NullIntoString { .. } => Diagnostic::error("yaml-syntax", at, "a key cannot be null").help("quote it"),
        Error::Unexpected { .. } if line.is_template(at) => template(source, text, at),
        Error::Unexpected { .. } => Diagnostic::error("yaml-syntax", at, "expected a string as key"),
        Error::RecursiveReferencesRequireWeakTypes { .. } => {
            Diagnostic::error("yaml-syntax", at, "an alias cannot be inside its own anchor")
        }
        Error::UnknownAnchor { .. } => {
            let start = at.start as usize;
            let word = &text[start..start + word_len(&text[start..])];
            quote(Span::new(source, start..start + word.len()), '*', word)
        }
        other => scanner(source, text, at, &message(other)),
    }
}

fn innermost(mut error: &Error) -> &Error {
    while let Error::AliasError { error: inner, .. } | Error::WithSnippet { error: inner, .. } = error {
        error = inner;
    }
    error
}

/// The library's words without the position that it appends.
fn message(error: &Error) -> String {
    let text = error.to_string();
    let text = text.rfind(" at line ").map_or(text.as_str(), |n| &text[..n]);
    text.lines().next().unwrap_or_default().to_owned()
}

fn budget(at: Span, breach: &BudgetBreach) -> Diagnostic {
    match breach {
        BudgetBreach::Documents { .. } => {
            Diagnostic::error("yaml-syntax", at, "expected one YAML document, found a second")
                .help("remove the line `---`, or use a second file")
        }
        BudgetBreach::Depth { .. } => too_deep(at),
        BudgetBreach::Aliases { .. } | BudgetBreach::Anchors { .. } => {
            Diagnostic::error("text-too-large", at, format!("more than {MAX_ALIASES} aliases"))
        }
        _ => Diagnostic::error("text-too-large", at, format!("more than {MAX_NODES} values")),
    }
}

fn too_deep(at: Span) -> Diagnostic {
    Diagnostic::error("text-too-large", at, format!("maps and lists are nested more than {MAX_DEPTH} levels deep"))
}

/// Errors of the scanner, which come as words with a place.
fn scanner(source: SourceId, text: &str, at: Span, message: &str) -> Diagnostic {
    let line = Line::around(text, at.start as usize);
    let value = line.value();
    if message.contains("recursion limit") {
        return too_deep(at);
    }
    if message.contains("tabs") || (message.contains("tab") && line.text.trim_start_matches(' ').starts_with('\t')) {
        return Diagnostic::error("yaml-tab", at, "expected spaces, found a tab").help("indent with spaces");
    }
    if value.starts_with("{{") && !message.contains("quote") {
        return template(source, text, Span::new(source, line.value_at()..line.value_at()));
    }
    let first = value.chars().next().unwrap_or(' ');
    let finding = Diagnostic::error("yaml-syntax", at, message);
    if matches!(first, '@' | '%' | '`' | '!' | '&' | '*') {
        let start = line.value_at();
        return quote(Span::new(source, start..start + value.len()), first, value);
    }
    if message.starts_with("unexpected character") && text[at.start as usize..].starts_with(['@', '%', '`']) {
        let rest = &line.text[at.start as usize - line.start..];
        let end = rest.find([',', '}', ']']).unwrap_or(rest.len());
        let word = rest[..end].trim_end();
        let at = Span::new(source, at.start as usize..at.start as usize + word.len());
        return quote(at, word.chars().next().unwrap_or(' '), word);
    }
    let has = |words: &str| message.contains(words);
    let help = match first {
        _ if has("unknown escape") => "use single quotes, where a backslash is a backslash: '\\d+'",
        _ if has("unclosed quote") => "close the quote; inside single quotes, write a quote twice",
        _ if has("trailing content") => "quote the whole value, not only its start",
        _ if has("unclosed bracket") || has("',' or") => {
            "inside [ ] and { }, quote a string that contains a comma, a bracket or `: `"
        }
        '[' => &format!("YAML reads a value that starts with `[` as a list; quote it: {}", quoted(value)),
        _ if has("mapping values are not allowed") && is_condition(line.text, value) => "write `b if a else c`",
        _ if has("mapping values are not allowed") && (value.contains(": ") || value.ends_with(':')) => {
            &format!("quote a value that contains `: `: {}", quoted(value))
        }
        _ if has("mapping values are not allowed") => "indent this line like the lines around it",
        _ if has("block sequence entries") => "put the list on lines of its own, below the key",
        _ if has("simple key expected") => "write `key: value`, or indent the line to continue the value above",
        _ if has("did not find expected") => "indent this line like one of the lines above",
        _ if has("comment intercepting") => "` #` starts a comment; quote the value, or write it with `|`",
        _ => return finding,
    };
    finding.help(help)
}

/// Whether the value of a line is `a ? b : c` where an expression stands.
fn is_condition(line: &str, value: &str) -> bool {
    let is_expression = ["when:", "that:", "where:", "value:", "for_each:"].iter().any(|key| line.contains(key));
    is_expression && value.split_once(" ? ").is_some_and(|(_, cases)| cases.contains(": "))
}

fn template(source: SourceId, text: &str, at: Span) -> Diagnostic {
    let mut start = at.start as usize;
    while start > 0 && text.as_bytes()[start - 1] == b'{' {
        start -= 1;
    }
    let rest = text[start..].split('\n').next().unwrap_or_default().trim_end();
    // inside a flow map or list the value ends before the comma or bracket that follows the last braces
    let end = if Line::around(text, start).value_at() == start {
        rest.len()
    } else {
        rest.find("}}").map_or(rest.len(), |n| n + 2)
    };
    let value = &rest[..end];
    Diagnostic::error("unquoted-template", Span::new(source, start..start + value.len()), "`{{` starts a map in YAML")
        .label("needs quotes")
        .help(format!("quote the value: {}", quoted(value)))
}

fn quote(at: Span, sign: char, value: &str) -> Diagnostic {
    let meaning = match sign {
        '!' => "starts a YAML tag, and tags are not supported",
        '&' => "starts a YAML anchor",
        '*' => "starts a YAML alias, and there is no such anchor",
        _ => "cannot start a value",
    };
    let help = if value.len() > 1 { format!("quote it: {}", quoted(value)) } else { "quote it".to_owned() };
    Diagnostic::error("yaml-sign", at, format!("`{sign}` {meaning}")).label("needs quotes").help(help)
}

/// The value as one would write it in quotes.
fn quoted(value: &str) -> String {
    if value.contains(['"', '\\']) { format!("'{}'", value.replace('\'', "''")) } else { format!("\"{value}\"") }
}

/// The first of the exclamation marks of a tag such as `!!x`.
fn bang(text: &str, at: usize) -> usize {
    at - text[..at].bytes().rev().take_while(|b| *b == b'!').count()
}

fn word_len(text: &str) -> usize {
    text.find(|c: char| c.is_whitespace() || c == ',').unwrap_or(text.len())
}

/// The line around a place.
struct Line<'a> {
    start: usize,
    text: &'a str,
}

impl<'a> Line<'a> {
    fn around(text: &'a str, at: usize) -> Self {
        let start = text[..at].rfind('\n').map_or(0, |n| n + 1);
        let line = text[start..].split('\n').next().unwrap_or_default();
        Self { start, text: line }
    }

    /// Offset of the line's value, after dashes and the first `key: `.
    fn value_at(&self) -> usize {
        let mut at = self.text.len() - self.text.trim_start().len();
        while self.text[at..].starts_with("- ") {
            at += 2;
            at += self.text[at..].len() - self.text[at..].trim_start().len();
        }
        let rest = &self.text[at..];
        if !rest.starts_with(SIGNS)
            && !rest.starts_with(['"', '\''])
            && let Some(colon) = rest.find(": ")
        {
            at += colon + 2;
            at += self.text[at..].len() - self.text[at..].trim_start().len();
        }
        self.start + at
    }

    fn value(&self) -> &'a str {
        self.from(self.value_at())
    }

    /// The rest of the line from a place on.
    fn from(&self, at: usize) -> &'a str {
        self.text[at - self.start..].trim_end()
    }

    /// Whether two braces stand at a place.
    fn is_template(&self, at: Span) -> bool {
        let at = at.start as usize - self.start;
        self.text.get(..=at).is_some_and(|t| t.ends_with("{{"))
            || self.text.get(at..).is_some_and(|t| t.starts_with("{{"))
    }
}

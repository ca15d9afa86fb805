//! Detects artifacts in YAML copied from a web page: Markdown fences, and spaces that YAML does not treat as whitespace. They
//! are easy to overlook, and cause misleading errors.

use std::borrow::Cow;
use std::ops::Range;
use std::sync::LazyLock;

use regex::Regex;

use refloat_base::diag::Diagnostic;
use refloat_base::span::{SourceId, Span};

/// The name of a character that looks like a space or like nothing, and what it stands for.
pub fn invisible(c: char) -> Option<(&'static str, &'static str)> {
    Some(match c {
        '\u{a0}' | '\u{2007}' | '\u{202f}' => ("a no-break space", " "),
        '\u{2000}'..='\u{200a}' | '\u{3000}' => ("a typographic space", " "),
        '\u{200b}' | '\u{2060}' | '\u{feff}' => ("a zero-width space", ""),
        '\u{ad}' | '\u{200c}'..='\u{200f}' | '\u{202a}'..='\u{202e}' => ("an invisible character", ""),
        _ => return None,
    })
}

/// Whether a line opens or closes a code block of Markdown.
pub fn fence(line: &str) -> bool {
    let line = line.trim_start();
    line.starts_with("```") || line.starts_with("~~~")
}

/// The text as it was meant, to tell its format by.
pub fn as_meant(text: &str) -> Cow<'_, str> {
    let is_fenced = fence(text);
    if !is_fenced && (text.is_ascii() || !text.contains(|c| invisible(c).is_some())) {
        return text.into();
    }
    let mut meant = String::new();
    for c in text.split_inclusive('\n').filter(|line| !(is_fenced && fence(line))).flat_map(str::chars) {
        match invisible(c) {
            Some((_, instead)) => meant.push_str(instead),
            None => meant.push(c),
        }
    }
    meant.into()
}

/// The cause of a syntax error, if it is a fence, or a false space up to its line.
pub(super) fn cause(source: SourceId, text: &str, error: &Diagnostic) -> Option<Diagnostic> {
    if error.code == "text-too-large" {
        return None;
    }
    let at = error.span?.start as usize;
    let fenced = lines(text).find_map(|(start, line)| {
        let value = line.split_once(": ").map(|(_, value)| value).filter(|value| value.trim_start().starts_with("```"));
        let rest = Some(line).filter(|line| fence(line)).or(value)?.trim_start();
        Some(start + line.len() - rest.len())
    });
    if let Some(start) = fenced {
        let error = Diagnostic::error(
            "yaml-syntax",
            Span::new(source, start..start + 3),
            "expected YAML, found a Markdown fence",
        );
        return Some(error.help("remove the fences; they mark code on a page, and are no part of it"));
    }
    let (range, what, help) = false_space(text, at)?;
    Some(Diagnostic::error("yaml-syntax", Span::new(source, range), format!("expected YAML, found {what}")).help(help))
}

/// Warns of the first false space in a text that is YAML all the same: it has become a part of a key or value.
pub fn warning(source: SourceId, text: &str) -> Option<Diagnostic> {
    let (range, what, help) = false_space(text, text.len())?;
    let message = format!("{what} is read as a part of a key or value");
    Some(Diagnostic::warning("no-break-space", Span::new(source, range), message).help(help))
}

/// The first invisible character where YAML wants a space or nothing, in the lines that begin up to a place: where it is, its
/// name, and the help.
fn false_space(text: &str, until: usize) -> Option<(Range<usize>, String, String)> {
    if text.is_ascii() {
        return None;
    }
    let found = |(start, line): (usize, &str)| in_structure(line).map(|(at, c)| (start + at, c));
    let (at, c) = lines(text).take_while(|(start, _)| *start <= until).find_map(found)?;
    let (what, instead) = invisible(c)?;
    let mend = if instead.is_empty() { "remove it" } else { "replace it with a space" };
    let help = match text.matches(c).count() {
        1 => format!("{mend}; text copied from a web page often has such characters"),
        all => format!("{mend}; the file has {all} of them, as text copied from a web page often has"),
    };
    Some((at..at + c.len_utf8(), format!("{what} (U+{:04X})", u32::from(c)), help))
}

/// Keys whose values only people read.
const PROSE: [&str; 7] = ["description: ", "message: ", "note: ", "owner: ", "stage: ", "title: ", "why: "];

/// An invisible character in the indent of a line, in its key, or at either end of a value without quotes.
fn in_structure(line: &str) -> Option<(usize, char)> {
    let line = line.find(" #").map_or(line, |comment| &line[..comment]);
    let is_prose = |key: &&str| line.trim_start_matches([' ', '-']).starts_with(key);
    if line.starts_with('#') || PROSE.iter().any(is_prose) {
        return None;
    }
    let mut quote = None;
    let mut flow = false;
    let mut words = false;
    let mut in_value = false;
    let mut last = None;
    let mut chars = line.char_indices().peekable();
    while let Some((at, c)) = chars.next() {
        let next = chars.peek().map(|(_, next)| *next);
        let is_false = |c: char| invisible(c).is_some();
        let ends = |c: Option<char>| c.is_none_or(|c| c == ' ' || is_false(c));
        match c {
            _ if quote.is_some() => quote = quote.filter(|quote| *quote != c || last == Some('\\')),
            _ if is_false(c) => {
                let at_end = next.is_none_or(|next| flow && ",]}".contains(next) || !in_value && next == ':');
                let joins = matches!(c, '\u{200c}' | '\u{200d}');
                if !joins && (!words || at_end) {
                    return Some((at, c));
                }
            }
            '"' | '\'' if !words => quote = Some(c),
            '[' | '{' if !words => (flow, in_value) = (true, false),
            ',' | ']' | '}' if flow => (words, in_value) = (false, false),
            ':' if !in_value && ends(next) => (words, in_value) = (false, true),
            '-' if !words && !in_value && ends(next) => {}
            ' ' => {}
            _ => words = true,
        }
        last = Some(c);
    }
    None
}

/// The lines with their places, without those of block scalars, which may have any text.
fn lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    static OPENS: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"[:-] +[|>][0-9+-]* *(?: #.*)?$").expect("a valid pattern"));
    let mut next = 0;
    let mut block = None;
    text.split('\n').filter_map(move |line| {
        let start = next;
        next += line.len() + 1;
        let indent = line.len() - line.trim_start_matches(' ').len();
        if block.is_some_and(|outer| indent > outer || indent == line.len()) {
            return None;
        }
        block = OPENS.is_match(line).then_some(indent);
        Some((start, line))
    })
}

#[cfg(test)]
mod tests {
    use crate::{parse, yaml11};
    use refloat_base::diag::Diagnostics;

    use super::*;

    /// The messages for a text in which `·` is a no-break space.
    fn said(text: &str) -> String {
        let text = text.replace('·', "\u{a0}");
        let diags = Diagnostics::new();
        parse(SourceId(0), &text, &diags);
        diags.into_sorted().into_iter().map(|found| found.message).collect()
    }

    #[test]
    fn a_no_break_space_is_named_wherever_it_matters() {
        for text in [
            "a:·b\nc: d",
            "a: b\nc:·d",
            "a:\n··b: c",
            "a:\n  -·b",
            "a: ·b",
            "a: b·\nc: d",
            "a:·\n  b: c",
            "a·: b",
            "a: {·b: c }",
            "a: [ b,·c ]",
            "a: |·\n  b",
        ] {
            assert!(said(text).contains("a no-break space (U+00A0)"), "{text}: {}", said(text));
        }
        assert!(said("a: b\n\u{200b}c: d").contains("a zero-width space"));
    }

    #[test]
    fn text_may_have_them() {
        for text in
            ["a: 10·km", "a: Note:·b", "a: '·b·'", "a: |\n  ·b:·c\n  ```\nd: e", "#·a\nb: c #·d", "a: [ \"b,·c\" ]"]
        {
            assert_eq!(said(text), "", "{text}");
        }
    }

    #[test]
    fn a_fence_is_named() {
        for text in ["```yaml\na: b\n```", "a: b\n```", "Here it is\n\n~~~\na: b\n~~~", "a: |\n  b\n```", "a: ```b```"]
        {
            assert_eq!(said(text), "expected YAML, found a Markdown fence", "{text}");
            let error = yaml11::parse(SourceId(0), text).expect_err("no YAML");
            assert!(error.message.ends_with("a Markdown fence"), "{text}: {error}");
        }
    }
}

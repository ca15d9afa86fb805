//! Builds the excerpt for a diagnostic: the lines around its labels, without control characters, and with long lines cut to the
//! labelled parts.

use std::ops::Range;

use miette::{LabeledSpan, MietteError, MietteSpanContents, SourceCode, SourceSpan, SpanContents};

use refloat_base::span::{SourceText, Span};

/// The longest line that is shown whole, in bytes.
const LONG: usize = 400;
/// For a longer line, the bytes shown before a label, after it, and of the label itself.
const BESIDE: usize = 30;
/// The lines kept around a label: miette shows one, and those between two nearby labels.
const AROUND: usize = 3;
/// The most characters of a message, a label or a help.
const WORDS: usize = 2_000;

/// A place with its words, and whether it is the main one.
pub(super) type Label<'a> = (Span, &'a str, bool);

/// Lines of a text, and labels in them.
#[derive(Debug)]
pub(super) struct Excerpt {
    name: String,
    text: String,
    /// The number of its first line in the whole text, from 0.
    first: usize,
    pub(super) labels: Vec<LabeledSpan>,
    /// For each label its column in the whole text, in characters; miette's own are bytes.
    columns: Vec<usize>,
}

impl Excerpt {
    pub(super) fn new(source: &SourceText, labels: &[Label<'_>]) -> Self {
        let whole = &*source.text;
        let ranges: Vec<Range<usize>> = labels.iter().map(|(span, ..)| underlined(whole, *span)).collect();
        let lines: Vec<usize> = ranges.iter().map(|range| source.line(range.start)).collect();
        let first = lines.iter().min().map_or(0, |line| line.saturating_sub(AROUND));
        let last = lines.iter().max().map_or(0, |line| line + AROUND).min(source.line(whole.len()));
        let mut text = String::new();
        let mut places = vec![(0, 0); labels.len()];
        for line in first..=last {
            if lines.iter().all(|other| other.abs_diff(line) > AROUND) {
                text.push('\n');
                continue;
            }
            let all = source.line_start(line)..source.line_start(line + 1);
            let own = || (0..labels.len()).filter(|n| lines[*n] == line);
            let mut end = all.start;
            for part in parts(whole, all.clone(), own().map(|n| ranges[n].clone()).collect()) {
                text.push_str(if part.start > end { "…" } else { "" });
                for n in own().filter(|n| (part.start..=part.end).contains(&ranges[*n].start)) {
                    places[n] =
                        (text.len() + ranges[n].start - part.start, ranges[n].end.min(part.end) - ranges[n].start);
                }
                text.push_str(&harmless(&whole[part.clone()]));
                end = part.end;
            }
            text.push_str(if end < all.end { "…\n" } else { "" });
        }
        // a place behind the last line needs a line to stand in
        if places.iter().any(|(at, _)| *at == text.len()) {
            text.push('\n');
        }
        let label = |((_, words, primary), at): (&Label<'_>, (usize, usize))| {
            let words = Some(sentence(words)).filter(|words| !words.is_empty());
            if *primary { LabeledSpan::new_primary_with_span(words, at) } else { LabeledSpan::new_with_span(words, at) }
        };
        let column =
            |(range, line): (&Range<usize>, &usize)| whole[source.line_start(*line)..range.start].chars().count();
        let columns = ranges.iter().zip(&lines).map(column).collect();
        let labels = labels.iter().zip(places).map(label).collect();
        Self { name: harmless(&source.name), text, first, labels, columns }
    }
}

/// The parts of a line that are shown, in order.
fn parts(text: &str, line: Range<usize>, mut labels: Vec<Range<usize>>) -> Vec<Range<usize>> {
    if line.len() <= LONG {
        return vec![line];
    }
    if labels.is_empty() {
        labels.push(line.start..line.start + BESIDE);
    }
    labels.sort_by_key(|label| label.start);
    let mut parts: Vec<Range<usize>> = Vec::new();
    for label in labels {
        let start = text.floor_char_boundary(label.start.saturating_sub(BESIDE).max(line.start));
        let end = text.ceil_char_boundary((label.end.min(label.start + BESIDE) + BESIDE).min(line.end));
        match parts.last_mut() {
            Some(last) if start <= last.end => last.end = last.end.max(end),
            _ => parts.push(start..end),
        }
    }
    parts
}

impl SourceCode for Excerpt {
    fn read_span<'a>(
        &'a self,
        span: &SourceSpan,
        before: usize,
        after: usize,
    ) -> Result<Box<dyn SpanContents<'a> + 'a>, MietteError> {
        let inner = self.text.read_span(span, before, after)?;
        let label = self.labels.iter().position(|label| label.offset() == inner.span().offset());
        let column = label.map_or(0, |n| self.columns[n]);
        let data = inner.data();
        let line = self.first + inner.line();
        let count = inner.line_count();
        Ok(Box::new(MietteSpanContents::new_named(self.name.clone(), data, *inner.span(), line, column, count)))
    }
}

/// The first line of a span; a place without length gets one character where there is one.
fn underlined(text: &str, span: Span) -> Range<usize> {
    let start = text.floor_char_boundary((span.start as usize).min(text.len()));
    let end = text.ceil_char_boundary((span.end as usize).min(text.len())).max(start);
    let len = match text[start..end].split(['\n', '\r']).next().unwrap_or_default().len() {
        0 => text[start..].chars().next().filter(|c| *c != '\n').map_or(0, char::len_utf8),
        len => len,
    };
    start..start + len
}

/// Words of a finding, harmless. They may quote a value of any length: then their middle is left out.
pub(super) fn sentence(words: &str) -> String {
    if words.chars().count() <= WORDS {
        return harmless(words);
    }
    let head = words.floor_char_boundary(LONG);
    let tail = words.ceil_char_boundary(words.len() - LONG);
    harmless(&format!("{}…{}", &words[..head], &words[tail..]))
}

/// Without control characters and directions; each is replaced by one of the same number of bytes, so that places stay.
pub(super) fn harmless(text: &str) -> String {
    text.chars()
        .map(|c| match c {
            '\n' | '\t' => c,
            '\r' => ' ',
            c if c.is_control() => {
                if c.len_utf8() == 1 {
                    '?'
                } else {
                    '¤'
                }
            }
            '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{2028}' | '\u{2029}' | '\u{200e}' | '\u{200f}' => {
                '\u{fffd}'
            }
            c => c,
        })
        .collect()
}

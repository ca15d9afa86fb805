//! Positions in source files. A span is a byte range of one source; lines and columns are computed only when a diagnostic is
//! shown.

use std::ops::Range;
use std::sync::Arc;

/// The source of a span: its index in [`Sources`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct SourceId(pub u32);

/// A byte range in one source. Always on character borders.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Span {
    /// The text.
    pub source: SourceId,
    /// First byte.
    pub start: u32,
    /// One past the last byte.
    pub end: u32,
}

impl Span {
    /// The place of what is in no text: a required value that is missing, whose absence was reported already.
    pub const NOWHERE: Self = Self { source: SourceId(u32::MAX), start: 0, end: 0 };

    pub fn is_nowhere(self) -> bool {
        self == Self::NOWHERE
    }

    /// A span over `range` of `source`. Texts are a few MiB at most (see `text::limits`), so `u32` is enough.
    pub fn new(source: SourceId, range: Range<usize>) -> Self {
        Self { source, start: clamp(range.start), end: clamp(range.end) }
    }

    /// The bytes, as a range to index the text with.
    pub fn range(self) -> Range<usize> {
        self.start as usize..self.end as usize
    }

    pub fn contains(self, other: Self) -> bool {
        self.source == other.source && self.start <= other.start && other.end <= self.end
    }
}

fn clamp(n: usize) -> u32 {
    u32::try_from(n).unwrap_or(u32::MAX)
}

/// One text with the name to show for it.
#[derive(Clone, Debug)]
pub struct SourceText {
    /// As the user would type it: a relative path, `-p lost`, ….
    pub name: Arc<str>,
    pub text: Arc<str>,
    /// The start of each line, found once, not for each finding.
    lines: Arc<[usize]>,
}

impl SourceText {
    fn new(name: Arc<str>, text: Arc<str>) -> Self {
        let starts = text.bytes().enumerate().filter(|(_, byte)| *byte == b'\n').map(|(at, _)| at + 1);
        let lines = std::iter::once(0).chain(starts).collect();
        Self { name, text, lines }
    }

    /// The line of a byte, from zero on.
    pub fn line(&self, at: usize) -> usize {
        self.lines.partition_point(|start| *start <= at).saturating_sub(1)
    }

    /// The first byte of a line; behind the last line it is the end of the text.
    pub fn line_start(&self, line: usize) -> usize {
        self.lines.get(line).copied().unwrap_or(self.text.len())
    }
}

/// All sources of one command: runbooks, inventories, templates, parameters of the command line.
#[derive(Clone, Debug, Default)]
pub struct Sources(Vec<SourceText>);

impl Sources {
    /// Adds a text and gives it its id. One that was read before, as a drill's runbook, keeps its id, so that what is
    /// wrong with it is wrong once.
    pub fn add(&mut self, name: impl Into<Arc<str>>, text: impl Into<Arc<str>>) -> SourceId {
        let name = name.into();
        let text = text.into();
        let same = |source: &SourceText| source.name == name && source.text == text;
        let place = self.0.iter().position(same).unwrap_or(self.0.len());
        if place == self.0.len() {
            self.0.push(SourceText::new(name, text));
        }
        SourceId(clamp(place))
    }

    /// Replaces a text by one in which secrets are masked. It must have the same length and the same lines.
    pub fn mask(&mut self, id: SourceId, masked: Arc<str>) {
        debug_assert_eq!(masked.len(), self.get(id).text.len());
        self.0[id.0 as usize].text = masked;
    }

    /// The text of an id that [`Sources::add`] gave.
    ///
    /// # Panics
    /// When the id is another collection's: a bug.
    pub fn get(&self, id: SourceId) -> &SourceText {
        &self.0[id.0 as usize]
    }

    /// The text under a span.
    pub fn slice(&self, span: Span) -> &str {
        self.get(span.source).text.get(span.range()).unwrap_or_default()
    }

    /// One-based line and column (in characters) of the start of a span.
    pub fn position(&self, span: Span) -> (usize, usize) {
        let source = self.get(span.source);
        let at = source.text.floor_char_boundary((span.start as usize).min(source.text.len()));
        let line = source.line(at);
        let column = source.text[source.line_start(line)..at].chars().count() + 1;
        (line + 1, column)
    }
}

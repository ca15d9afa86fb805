//! The YAML context: in value position, a value becomes a one-line quoted scalar or a flow collection. It is escaped inside
//! quotes, must be one line in a block scalar, and is rejected next to unquoted text.

use std::ops::Range;

use super::Escape;
use super::machine::{Machine, Refusal, refused};
use crate::problem::TemplateProblem;

/// Lexer state of a YAML text.
#[derive(Clone, Debug)]
pub(super) struct Yaml {
    mode: YamlState,
    /// Column of the next character.
    column: i64,
    /// Number of open `[` and `{`.
    flow: u32,
    /// Column of the innermost key or dash: what a block scalar must be indented beyond.
    parent: i64,
    /// Column where the scalar began that may turn out to be a key.
    token: i64,
    /// The text before the next character is a blank or nothing.
    blank: bool,
    /// The scalar so far is an anchor or a tag.
    property: bool,
    /// Number of dashes at the start of the line.
    dashes: i64,
    inserted: Option<Range<usize>>,
    /// A value has just been inserted inside of '…'.
    quoted: Option<Range<usize>>,
    /// Number of line breaks inside '…'.
    lines: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum YamlState {
    /// A value may begin here.
    Gap,
    /// A line begins, and a scalar of the line before may go on: only a key may begin.
    AfterScalar,
    /// Inside of a scalar without quotes.
    Bare,
    /// In a further line of one: nothing in it is a key, or a value of its own.
    Rest,
    /// A `:` behind a key: one, if a blank follows.
    Colon,
    /// A `-` where a value may begin: a list's, if a blank follows.
    Dash,
    /// A value has ended on this line.
    Ended,
    Double,
    DoubleBackslash,
    Single,
    Comment,
    /// Behind `|` or `>`, up to the end of the line.
    Header,
    /// In a block scalar, before the first character of a line.
    BlockIndent,
    /// In a line of a block scalar.
    Block,
}

impl Default for Yaml {
    fn default() -> Self {
        Self {
            mode: YamlState::Gap,
            column: 0,
            flow: 0,
            parent: -1,
            token: 0,
            blank: true,
            property: false,
            dashes: 0,
            inserted: None,
            quoted: None,
            lines: 0,
        }
    }
}

impl Yaml {
    fn step(&mut self, c: char) {
        self.mode = match (self.mode, c) {
            (YamlState::Header | YamlState::Block, '\n') | (YamlState::BlockIndent, '\n' | ' ') => {
                YamlState::BlockIndent
            }
            (YamlState::BlockIndent, _) if self.column > self.parent => YamlState::Block,
            (YamlState::BlockIndent, _) => self.outside(YamlState::Gap, c),
            (YamlState::Double, '\\') => YamlState::DoubleBackslash,
            (YamlState::Double, '"') | (YamlState::Single, '\'') => YamlState::Ended,
            // A doubled quote: the scalar goes on.
            (YamlState::Ended, '\'') if !self.blank => YamlState::Single,
            (YamlState::DoubleBackslash, _) => YamlState::Double,
            (mode @ (YamlState::Double | YamlState::Single | YamlState::Header | YamlState::Block), _) => mode,
            (YamlState::Comment, '\n') => YamlState::Gap,
            (YamlState::Comment, _) => YamlState::Comment,
            (mode, c) => self.outside(mode, c),
        };
        self.blank = c.is_whitespace();
        self.property &= !matches!(c, ' ' | '\t');
        self.dashes = match c {
            '\n' => 0,
            '-' if self.column == self.dashes => self.dashes + 1,
            _ => self.dashes,
        };
        self.column = if c == '\n' { 0 } else { self.column + 1 };
    }

    /// Advances by one character outside of quotes.
    fn outside(&mut self, mode: YamlState, c: char) -> YamlState {
        let may_begin = matches!(mode, YamlState::Gap | YamlState::AfterScalar);
        match (mode, c) {
            (YamlState::Colon, ' ' | '\t' | '\n') => {
                self.parent = self.token;
                YamlState::Gap
            }
            (YamlState::Dash, ' ' | '\t' | '\n') => {
                self.parent = self.column - 1;
                YamlState::Gap
            }
            // An anchor or tag alone on its line, or the begin of a document: what it is about is still to come.
            (YamlState::Bare, '\n') if self.property => YamlState::Gap,
            (YamlState::Bare | YamlState::Rest, '\n') if self.dashes == 3 && self.column == 3 => {
                self.parent = -1;
                YamlState::Gap
            }
            (YamlState::Bare | YamlState::Rest | YamlState::Ended, '\n') if self.flow == 0 => YamlState::AfterScalar,
            (_, '\n' | '\t' | ' ') => mode,
            (_, '#') if self.blank => YamlState::Comment,
            // Deeper than its key: the scalar of the line before goes on.
            (YamlState::Rest, _) => YamlState::Rest,
            (YamlState::AfterScalar, _) if self.flow == 0 && self.column > self.parent => YamlState::Rest,
            (_, '[' | '{') if may_begin => {
                self.flow += 1;
                YamlState::Gap
            }
            (_, ']' | '}') if self.flow > 0 => {
                self.flow -= 1;
                YamlState::Ended
            }
            (_, ',') | (YamlState::Ended, ':') if self.flow > 0 => YamlState::Gap,
            (YamlState::Bare | YamlState::Ended, ':') => YamlState::Colon,
            (_, '-') if may_begin && self.flow == 0 => {
                self.token = self.column;
                YamlState::Dash
            }
            (_, '|' | '>') if mode == YamlState::Gap && self.flow == 0 => YamlState::Header,
            (_, '"') if may_begin => self.begin(YamlState::Double),
            (_, '\'') if may_begin => self.begin(YamlState::Single),
            _ if may_begin => {
                self.property = matches!(c, '&' | '!');
                self.begin(YamlState::Bare)
            }
            _ => YamlState::Bare,
        }
    }

    fn begin(&mut self, mode: YamlState) -> YamlState {
        self.token = self.column;
        mode
    }
}

impl Machine for Yaml {
    fn text(&mut self, text: &str, _at: usize, problems: &mut Vec<TemplateProblem>) {
        for c in text.chars() {
            if let Some(range) = self.inserted.take() {
                let as_key = c == ':';
                let ends = c.is_whitespace() || as_key || self.flow > 0 && ",]}".contains(c);
                if !ends {
                    problems.push(refused(range, GLUED));
                }
            }
            if let Some(range) = self.quoted.take()
                && self.mode == YamlState::Single
                && c == '\n'
            {
                problems.push(refused(range, ("a value at the end of a line of '…'", "put it inside \"…\"")));
            }
            self.lines = if self.mode == YamlState::Single { self.lines + u32::from(c == '\n') } else { 0 };
            self.step(c);
        }
    }

    fn insert(&mut self, range: &Range<usize>, _helper: Option<&'static str>) -> Result<Escape, Refusal> {
        let blank = std::mem::replace(&mut self.blank, false);
        let mode = match self.mode {
            // A value may begin after the end of a block scalar.
            YamlState::BlockIndent if self.column <= self.parent => YamlState::Gap,
            mode => mode,
        };
        match mode {
            YamlState::Gap => {
                self.token = self.column;
                self.mode = YamlState::Ended;
                self.inserted = Some(range.clone());
                Ok(Escape::JsonValue)
            }
            YamlState::Double => Ok(Escape::YamlDouble),
            // Blanks at the edges of a line inside of quotes do not count, and '…' has no escapes to keep them.
            YamlState::Single if self.lines > 0 => Err(("a value in a further line of '…'", "put it inside \"…\"")),
            YamlState::Single => {
                self.quoted = Some(range.clone());
                Ok(Escape::YamlSingle)
            }
            YamlState::BlockIndent => {
                self.mode = YamlState::Block;
                Ok(Escape::YamlBlock { line_start: true })
            }
            YamlState::Block => Ok(Escape::YamlBlock { line_start: false }),
            YamlState::AfterScalar => Err((
                "a value at the start of a line, after a complete value",
                "put it after its key: `key: {{x}}`; quote it to use it as a key",
            )),
            YamlState::Comment => Err(("a value in a comment", "remove it, or make it a key of its own")),
            YamlState::Header => Err(("a value after `|` or `>`", "put it on a line of its own")),
            YamlState::DoubleBackslash => Err(("a value directly after a backslash", "write `\\\\` for a backslash")),
            YamlState::Ended if blank => {
                Err(("two values in one place", "put a comma between them, or both inside \"…\""))
            }
            YamlState::Bare | YamlState::Rest | YamlState::Ended | YamlState::Colon | YamlState::Dash => Err(GLUED),
        }
    }

    fn join(&mut self, other: &Self) -> bool {
        self.blank &= other.blank;
        self.inserted = self.inserted.take().or_else(|| other.inserted.clone());
        self.quoted = self.quoted.take().or_else(|| other.quoted.clone());
        self.lines = self.lines.max(other.lines);
        self.column = self.column.min(other.column);
        self.property &= other.property;
        self.dashes = self.dashes.max(other.dashes);
        let value = |mode| matches!(mode, YamlState::Bare | YamlState::Ended);
        let inside = |mode| value(mode) || mode == YamlState::Rest;
        let line = |mode| matches!(mode, YamlState::Gap | YamlState::AfterScalar);
        self.mode = match (self.mode, other.mode) {
            (a, b) if a == b => a,
            (a, b) if value(a) && value(b) => YamlState::Bare,
            (a, b) if inside(a) && inside(b) => YamlState::Rest,
            (a, b) if line(a) && line(b) => YamlState::AfterScalar,
            _ => return false,
        };
        // The stricter: less text counts as a block scalar's, and more as the rest of a scalar of the line before.
        self.parent = match self.mode {
            YamlState::Header | YamlState::BlockIndent | YamlState::Block => self.parent.max(other.parent),
            _ => self.parent.min(other.parent),
        };
        self.flow == other.flow
    }

    fn place(&self) -> &'static str {
        match self.mode {
            YamlState::Double | YamlState::DoubleBackslash => "inside \"…\"",
            YamlState::Single => "inside '…'",
            YamlState::Header | YamlState::BlockIndent | YamlState::Block => "inside a block scalar",
            YamlState::Comment => "in a comment",
            YamlState::Gap | YamlState::AfterScalar if self.flow > 0 => "inside [ ] or { }",
            YamlState::Gap | YamlState::AfterScalar => "where a key or value starts",
            _ => "inside or after a value",
        }
    }
}

const GLUED: Refusal =
    ("a value joined to unquoted text", "put both inside \"…\": `\"a{{x}}b\"`; a value alone needs no quotes");

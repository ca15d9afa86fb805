//! The JSON context: a value is encoded in value position, and escaped inside a string.

use std::ops::Range;

use super::Escape;
use super::machine::{Machine, Refusal, refused};
use crate::problem::TemplateProblem;

/// Lexer state of a JSON text.
#[derive(Clone, Debug, Default)]
pub(super) struct Json {
    mode: JsonState,
    /// A value would be glued to what stands before it.
    glued: bool,
    /// A value has just been inserted here.
    inserted: Option<Range<usize>>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum JsonState {
    #[default]
    Outside,
    String,
    Backslash,
}

impl Machine for Json {
    fn text(&mut self, text: &str, _at: usize, problems: &mut Vec<TemplateProblem>) {
        for c in text.chars() {
            if let Some(range) = self.inserted.take()
                && !(c.is_whitespace() || ",]}:".contains(c))
            {
                problems.push(refused(range, GLUED));
            }
            self.mode = match (self.mode, c) {
                (JsonState::Outside, '"') | (JsonState::Backslash, _) => JsonState::String,
                (JsonState::String, '"') => JsonState::Outside,
                (JsonState::String, '\\') => JsonState::Backslash,
                (mode, _) => mode,
            };
            self.glued = self.mode == JsonState::Outside && !(c.is_whitespace() || "[{,:".contains(c));
        }
    }

    fn insert(&mut self, range: &Range<usize>, _helper: Option<&'static str>) -> Result<Escape, Refusal> {
        match self.mode {
            JsonState::String => Ok(Escape::JsonString),
            JsonState::Outside if self.glued || self.inserted.is_some() => Err(GLUED),
            JsonState::Outside => {
                self.glued = true;
                self.inserted = Some(range.clone());
                Ok(Escape::JsonValue)
            }
            JsonState::Backslash => Err(("a value directly after a backslash", "write `\\\\` for a backslash")),
        }
    }

    fn join(&mut self, other: &Self) -> bool {
        self.glued |= other.glued;
        self.inserted = self.inserted.take().or_else(|| other.inserted.clone());
        self.mode == other.mode
    }

    fn place(&self) -> &'static str {
        match self.mode {
            JsonState::Outside => "outside of strings",
            JsonState::String => "inside a string",
            JsonState::Backslash => "after a backslash",
        }
    }
}

const GLUED: Refusal = (
    "a value joined to text outside a string",
    "put both inside one string: `\"a{{x}}b\"`; a value alone needs no quotes",
);

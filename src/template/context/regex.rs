//! The regex context: a value matches literally, also inside `[…]`.

use std::ops::Range;

use super::Escape;
use super::machine::{Machine, Refusal};
use crate::problem::TemplateProblem;

/// Lexer state of a regular expression.
#[derive(Clone, Debug, Default)]
pub(super) struct Regex {
    backslash: bool,
}

impl Machine for Regex {
    fn text(&mut self, text: &str, _at: usize, _problems: &mut Vec<TemplateProblem>) {
        for c in text.chars() {
            self.backslash = c == '\\' && !self.backslash;
        }
    }

    fn insert(&mut self, _range: &Range<usize>, _helper: Option<&'static str>) -> Result<Escape, Refusal> {
        if self.backslash {
            return Err(("a value directly after a backslash", "write `\\\\\\\\` to match a backslash"));
        }
        Ok(Escape::Regex)
    }

    fn join(&mut self, other: &Self) -> bool {
        self.backslash == other.backslash
    }

    fn place(&self) -> &'static str {
        if self.backslash { "after a backslash" } else { "in the pattern" }
    }
}

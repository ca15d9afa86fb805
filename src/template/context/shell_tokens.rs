//! The words and operators that the lexer has found, with their places.

use std::ops::Range;

use super::word::ShellWord;

#[derive(Debug)]
pub(super) enum Token {
    Word(WordToken),
    /// `>`, `<<` and their kin.
    Redirect {
        range: Range<usize>,
        is_output: bool,
    },
    /// One of `; & | ( )`, or the end of a line. `&&` comes as two.
    Sign(char, usize),
}

#[derive(Debug)]
pub(super) struct WordToken {
    pub word: ShellWord,
    pub end: usize,
    pub substitutions: Vec<Substitution>,
}

/// `$(…)`, or commands in backticks.
#[derive(Debug)]
pub(super) struct Substitution {
    pub range: Range<usize>,
    /// Where its commands begin.
    pub body: usize,
    pub tokens: Vec<Token>,
    /// Whether it stands inside `${…}`, as a default.
    pub may_not_run: bool,
}

impl Token {
    pub(super) fn range(&self) -> Range<usize> {
        match self {
            Self::Word(token) => token.word.at..token.end,
            Self::Redirect { range, .. } => range.clone(),
            Self::Sign(_, at) => *at..at + 1,
        }
    }

    /// Its text, if the shell could take it for a word of its grammar.
    pub(super) fn keyword(&self) -> Option<&str> {
        match self {
            Self::Word(WordToken { word, .. }) if !word.quoted => Some(&word.text),
            _ => None,
        }
    }
}

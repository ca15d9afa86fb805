//! The places at which a template inserts values.

use std::ops::Range;

use super::context::Escape;

/// A place in the source of a template.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Insertion {
    pub range: Range<usize>,
    pub kind: InsertionKind,
}

/// The part that a value plays at its place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InsertionKind {
    /// It is not escaped.
    Raw,
    /// It is a whole URL, its host, or a part of that.
    UrlHost,
    /// It is a word of a command, outside of quotes.
    ShellWord,
    Other,
}

impl From<&Escape> for InsertionKind {
    fn from(escape: &Escape) -> Self {
        match escape {
            Escape::Raw | Escape::RawShell => Self::Raw,
            Escape::UrlBase { .. } | Escape::UrlHost | Escape::UrlHostPart => Self::UrlHost,
            Escape::ShellWord { .. } | Escape::ShellWords => Self::ShellWord,
            _ => Self::Other,
        }
    }
}

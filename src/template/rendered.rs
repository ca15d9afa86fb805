//! The result of rendering a template.

use std::ops::Range;

use super::unknown_reason::UnknownReason;
use crate::base::secret::MASK;

/// A place in a rendered text whose value is not known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hole {
    pub gap: UnknownReason,
    /// Bytes in the rendered text.
    pub range: Range<usize>,
}

#[derive(Clone, Default, PartialEq, Eq)]
pub struct Rendered {
    /// The text. With holes in it, it is for showing, never for use.
    pub text: String,
    pub unknown: Vec<Hole>,
    /// Whether a secret is in the text: then it may go to env, stdin or a file, never to a command line.
    pub secret: bool,
}

impl Rendered {
    /// The same for people: why something could not be asked is what they read there.
    pub fn told(self) -> Self {
        let unknown = self.unknown.into_iter().filter(|hole| hole.gap.reason().is_none()).collect();
        Self { unknown, ..self }
    }

    /// The same with its holes as ordinary text, for a dry run that shows it.
    pub fn shown(self) -> Self {
        Self { unknown: Vec::new(), ..self }
    }
}

impl std::fmt::Debug for Rendered {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let text = if self.secret { MASK } else { &self.text };
        f.debug_struct("Rendered").field("text", &text).field("unknown", &self.unknown).finish_non_exhaustive()
    }
}

//! A word of a command, with its inserted values.

/// Stands for a value in the text of a word. A private character: texts do not have it.
pub(crate) const HOLE: char = '\u{f8ff}';

#[derive(Clone, Debug, Default)]
pub(crate) struct Word {
    /// Its text, values as [`HOLE`].
    pub text: String,
    pub holes: Vec<usize>,
    pub quoted: bool,
    /// Byte offset in the source.
    pub at: usize,
}

impl Word {
    /// Whether it sets a variable for the command: `X=1`.
    pub(crate) fn is_assignment(&self) -> bool {
        self.text.split_once('=').is_some_and(|(name, _)| {
            name.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
                && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
        })
    }

    pub(crate) fn program(&self) -> &str {
        self.text.rsplit('/').next().unwrap_or(&self.text)
    }
}

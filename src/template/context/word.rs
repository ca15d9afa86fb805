//! A word of a command, with its inserted values.

/// Stands for a value in the text of a word. A private character: texts do not have it.
pub(crate) const HOLE: char = '\u{f8ff}';

#[derive(Clone, Debug, Default)]
pub(crate) struct ShellWord {
    /// Its text, values as [`HOLE`].
    pub text: String,
    pub holes: Vec<usize>,
    pub quoted: bool,
    /// Byte offset in the source.
    pub at: usize,
}

impl ShellWord {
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

/// The text of a word up to one of its values. A value from another command, or inside `$( )`, may follow anything.
pub(crate) fn before(words: &[ShellWord], hole: usize) -> &str {
    let own = |word: &'_ ShellWord| word.holes.iter().position(|own| *own == hole);
    let found = words.iter().filter(|word| word.text.matches(HOLE).count() == word.holes.len()).find_map(|word| {
        let (at, _) = word.text.match_indices(HOLE).nth(own(word)?)?;
        Some(&word.text[..at])
    });
    found.unwrap_or("-")
}

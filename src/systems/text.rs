//! Helpers for the texts that hosts send.

use indexmap::IndexSet;

pub fn mentions(text: &str, any: &[&str]) -> bool {
    any.iter().any(|words| text.contains(words))
}

/// The numbers of a version, for a comparison.
pub fn version_numbers(version: &str) -> Vec<u32> {
    version.split(|c: char| !c.is_ascii_digit()).take(3).flat_map(str::parse).collect()
}

/// The texts in their order, each once.
pub fn distinct(texts: impl IntoIterator<Item = impl Into<String>>) -> Vec<String> {
    texts.into_iter().map(Into::into).collect::<IndexSet<_>>().into_iter().collect()
}

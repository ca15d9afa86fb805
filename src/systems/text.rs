//! Helpers for the texts that hosts send.

use indexmap::IndexSet;

pub fn mentions(text: &str, any: &[&str]) -> bool {
    any.iter().any(|words| text.contains(words))
}

/// The texts in their order, each once.
pub fn distinct(texts: impl IntoIterator<Item = impl Into<String>>) -> Vec<String> {
    texts.into_iter().map(Into::into).collect::<IndexSet<_>>().into_iter().collect()
}

//! The keys of nested outputs, so that `validate` can name one that does not exist.

use indexmap::IndexMap;
use serde_json::Value as Json;

/// The keys of a record, each with its own shape. A list, a map and a plain value have none, and are not checked.
#[derive(Clone, Debug, Default)]
pub struct RecordShape(IndexMap<String, RecordShape>);

impl RecordShape {
    /// Adds the keys of an example.
    pub fn learn(&mut self, example: &Json) {
        for (key, value) in example.as_object().into_iter().flatten() {
            self.0.entry(key.clone()).or_default().learn(value);
        }
    }

    pub fn keys(&self) -> Vec<&str> {
        self.0.keys().map(String::as_str).collect()
    }

    /// The position of the first key of a path that does not exist, and the keys that do exist there.
    pub fn first_unknown(&self, path: &[&str]) -> Option<(usize, Vec<&str>)> {
        if self.0.is_empty() {
            return None;
        }
        let (key, rest) = path.split_first()?;
        match self.0.get(*key) {
            Some(inner) => inner.first_unknown(rest).map(|(at, known)| (at + 1, known)),
            None => Some((0, self.keys())),
        }
    }
}

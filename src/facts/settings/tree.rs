//! One tree for HCL, JSON and YAML, and the search in it.

use serde_json::Value;

/// A value in a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Node {
    Null,
    /// A string, a number or a boolean.
    Text(String),
    List(Vec<Node>),
    /// Entries in file order. A key may repeat, and each label of a block is one more level.
    Map(Vec<(String, Node)>),
}

impl From<Value> for Node {
    fn from(value: Value) -> Self {
        match value {
            Value::Null => Self::Null,
            Value::String(text) => Self::Text(text),
            Value::Bool(_) | Value::Number(_) => Self::Text(value.to_string()),
            Value::Array(items) => Self::List(items.into_iter().map(Self::from).collect()),
            Value::Object(entries) => Self::Map(entries.into_iter().map(|(key, value)| (key, value.into())).collect()),
        }
    }
}

impl Node {
    /// The node itself, or the items of a list at any depth.
    pub fn items(&self) -> Vec<&Self> {
        match self {
            Self::List(items) => items.iter().flat_map(Self::items).collect(),
            _ => vec![self],
        }
    }

    /// The values at any of these dotted paths, in file order. A last part `*` also gives the key.
    pub fn find(&self, paths: &[&str]) -> Vec<(Option<&str>, &Self)> {
        let mut found = Vec::new();
        self.search(paths, &mut found);
        found
    }

    fn search<'a>(&'a self, paths: &[&str], found: &mut Vec<(Option<&'a str>, &'a Self)>) {
        for item in self.items() {
            let Self::Map(entries) = item else { continue };
            for (key, value) in entries {
                let mut deeper = Vec::new();
                for path in paths {
                    match path.split_once('.') {
                        Some((first, rest)) if first.eq_ignore_ascii_case(key) => deeper.push(rest),
                        None if *path == "*" => found.push((Some(key), value)),
                        None if path.eq_ignore_ascii_case(key) => found.push((None, value)),
                        _ => {}
                    }
                }
                if !deeper.is_empty() {
                    value.search(&deeper, found);
                }
            }
        }
    }
}

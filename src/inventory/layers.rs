//! Layers of settings: inventory, then groups (a child over its parents), then the host. Two groups of which neither
//! holds the other must not disagree.

use std::collections::HashSet;
use std::sync::Arc;

use indexmap::IndexMap;

use refloat_base::span::Span;
use refloat_text::{Node, Sp, Tree};

/// One group's settings, with the groups that it is in.
pub(super) struct Layer<'a, T> {
    pub(super) ancestors: &'a HashSet<String>,
    pub(super) name: &'a str,
    pub(super) settings: &'a IndexMap<String, T>,
}

/// Merges the settings of groups and reports conflicts, except for the keys that `settled` accepts.
pub(super) fn merge<'a, T: Setting>(
    layers: &[Layer<'a, T>],
    settled: impl Fn(&str) -> bool,
    mut conflict: impl FnMut(&str, [Span; 2], [&str; 2]),
) -> IndexMap<&'a String, &'a T> {
    let mut merged = IndexMap::new();
    for key in layers.iter().flat_map(|layer| layer.settings.keys()) {
        if merged.contains_key(key) {
            continue;
        }
        let givers: Vec<_> = layers.iter().filter(|layer| layer.settings.contains_key(key)).collect();
        // a group that holds another giver is overridden by it
        let heard: Vec<_> =
            givers.iter().filter(|layer| !givers.iter().any(|other| other.ancestors.contains(layer.name))).collect();
        let Some((first, rest)) = heard.split_first() else { continue };
        let value = &first.settings[key];
        if let Some(other) = rest.iter().find(|other| !value.same(&other.settings[key]))
            && !settled(key)
        {
            conflict(key, [value.place(), other.settings[key].place()], [first.name, other.name]);
        }
        merged.insert(key, value);
    }
    merged
}

/// A value that layers give.
pub(super) trait Setting {
    fn place(&self) -> Span;
    /// Whether it is the same value, wherever it stands.
    fn same(&self, other: &Self) -> bool;
}

impl Setting for Tree {
    fn place(&self) -> Span {
        self.span
    }

    fn same(&self, other: &Self) -> bool {
        match (&self.value, &other.value) {
            (Node::List(a), Node::List(b)) => a.len() == b.len() && a.iter().zip(b).all(|(a, b)| a.same(b)),
            (Node::Map(a), Node::Map(b)) => {
                a.len() == b.len()
                    && a.iter().all(|(key, value)| other.get(key).is_some_and(|found| value.same(found)))
                    && b.iter().all(|(key, _)| self.get(key).is_some())
            }
            (a, b) => a == b,
        }
    }
}

impl<T: Setting> Setting for Arc<T> {
    fn place(&self) -> Span {
        T::place(self)
    }

    fn same(&self, other: &Self) -> bool {
        T::same(self, other)
    }
}

/// A setting of the engine, as words.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Words(pub(super) Sp<Vec<String>>);

impl Setting for Words {
    fn place(&self) -> Span {
        self.0.span
    }

    fn same(&self, other: &Self) -> bool {
        self.0.value == other.0.value
    }
}

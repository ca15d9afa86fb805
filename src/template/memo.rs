//! Remembers what was compiled: runbooks share parts, and one is decoded again when its params have values.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// With more entries it starts again, so that a server does not grow.
const MOST: usize = 8192;

/// The results of a pure function.
pub(super) struct Memo<K, V>(Mutex<HashMap<K, Arc<V>>>);

impl<K: Eq + Hash, V> Memo<K, V> {
    pub(super) fn new() -> Self {
        Self(Mutex::default())
    }

    pub(super) fn get(&self, key: K, make: impl FnOnce() -> V) -> Arc<V> {
        if let Some(known) = self.entries().get(&key) {
            return Arc::clone(known);
        }
        let made = Arc::new(make());
        let mut entries = self.entries();
        if entries.len() >= MOST {
            entries.clear();
        }
        entries.insert(key, Arc::clone(&made));
        made
    }

    fn entries(&self) -> MutexGuard<'_, HashMap<K, Arc<V>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_result_is_made_once_until_the_memo_is_full() {
        let memo = Memo::new();
        assert_eq!((*memo.get(0, || "first"), *memo.get(0, || "second")), ("first", "first"));
        for key in 1..=MOST {
            memo.get(key, || "other");
        }
        assert_eq!(*memo.get(0, || "second"), "second");
    }
}

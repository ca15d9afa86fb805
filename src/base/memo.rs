//! Caches parsed and compiled texts: runbooks share parts, and one is decoded again when its params have values.

use std::borrow::Borrow;
use std::collections::HashMap;
use std::hash::Hash;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The results of a pure function.
pub struct Memo<K, V> {
    entries: Mutex<HashMap<K, Arc<V>>>,
    most: usize,
}

impl<K: Eq + Hash, V> Memo<K, V> {
    /// With more than `most` entries it starts again, so that a server does not grow.
    pub fn new(most: usize) -> Self {
        Self { entries: Mutex::default(), most }
    }

    /// The result for a key, which is made unless it is known.
    pub fn get<Q>(&self, key: &Q, make: impl FnOnce() -> V) -> Arc<V>
    where
        K: Borrow<Q>,
        Q: Eq + Hash + ToOwned<Owned = K> + ?Sized,
    {
        if let Some(known) = self.entries().get(key) {
            return Arc::clone(known);
        }
        let made = Arc::new(make());
        let mut entries = self.entries();
        if entries.len() >= self.most {
            entries.clear();
        }
        entries.insert(key.to_owned(), Arc::clone(&made));
        made
    }

    fn entries(&self) -> MutexGuard<'_, HashMap<K, Arc<V>>> {
        self.entries.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_result_is_made_once_until_the_memo_is_full() {
        let memo = Memo::new(3);
        assert_eq!((*memo.get(&0, || "first"), *memo.get(&0, || "second")), ("first", "first"));
        for key in 1..=3 {
            memo.get(&key, || "other");
        }
        assert_eq!(*memo.get(&0, || "second"), "second");
    }
}

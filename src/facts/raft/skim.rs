//! The entries that a decision needs from the middle of a long `raft.db`: the first of each term, and the configuration.
//!
//! The host searches the file for them. It also finds dead entries in free pages, so each is then looked up by its index.

use std::collections::BTreeMap;

use super::entry::{Entry, NO_OP};
use super::walk::{Walk, gap};
use crate::FormatFault;
use crate::bolt::{BoltBucket, BoltTransaction};
use crate::disk::{ByteSearch, FileReader};

/// The types of entries but commands and barriers. Each leader begins its term with a no-op.
pub(super) const SEARCH: ByteSearch = ByteSearch { pattern: r"\244Type[\001-\003\005-\011]", before: 29, length: 35 };
/// The most terms whose first entries are looked up.
const MAX_TERMS: usize = 16;

/// The indexes that may have such an entry, each with whether all that were found there are no-ops.
pub(super) struct Landmarks(BTreeMap<u64, bool>);

impl Landmarks {
    /// `None` if the host cannot search. The whole log must be read then.
    pub async fn find(disk: &dyn FileReader, path: &str) -> Option<Self> {
        let mut found = BTreeMap::new();
        for (index, kind) in
            disk.search(path, SEARCH).await.ok()?.iter().filter_map(|found| index_and_type(&found.bytes))
        {
            *found.entry(index).or_insert(true) &= kind == NO_OP;
        }
        // each log has had a leader, so the entries are in a form that the search misses
        (!found.is_empty()).then_some(Self(found))
    }

    /// Ends the walk. It leaves the other entries unread, except the first one after the snapshot.
    pub async fn visit(
        mut self,
        bolt: &mut BoltTransaction<'_>,
        logs: &BoltBucket,
        path: &str,
        walk: &mut Walk,
    ) -> Result<(), FormatFault> {
        bolt.stop_reading_ahead();
        let unread = walk.unread();
        self.0.insert(*unread.start(), false);
        for (count, (&index, &is_no_op)) in self.0.range(unread.clone()).rev().enumerate() {
            if count == MAX_TERMS {
                walk.close_terms();
            }
            if count < MAX_TERMS || index == *unread.start() || !is_no_op && !walk.has_config() {
                let value = bolt.get(logs, &index.to_be_bytes()).await?.ok_or_else(|| gap(path, index))?;
                walk.leap(path, index, Entry::from_msgpack(&value))?;
            }
        }
        Ok(())
    }
}

/// Decodes the keys `Index`, `Term` and `Type` with which these bytes end.
pub(super) fn index_and_type(bytes: &[u8]) -> Option<(u64, u64)> {
    let key = bytes.windows(6).rposition(|window| window == b"\xa5Index")?;
    let index = rmpv::decode::read_value_ref_with_max_depth(&mut &bytes[key + 6..], 2).ok()?.as_u64()?;
    Some((index, u64::from(*bytes.last()?)))
}

//! The walk from the last entry back to a snapshot. A server reads the same entries when it starts.

use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

use super::entry::{Applied, Config, Entry, Kind};
use crate::etcd::WalPosition;
use crate::{FormatFault, ReadFailure};

/// The most terms whose first entries are kept.
const MAX_TERMS: usize = 64;
/// The most bytes of entries that are read below the snapshot, for their terms.
const MAX_BELOW: usize = 1 << 20;
/// The most entries whose checksums are kept.
const MAX_CHECKSUMS: usize = 2048;
/// The most bytes of entries in a tail.
pub(super) const MAX_TAIL: usize = 2 << 20;
/// The bytes of entries since the snapshot from which a log is skimmed.
pub(super) const LONG: u64 = 8 << 20;

/// How much of a log is read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LogExtent {
    /// All entries since the snapshot. Of a long log, the last ones and those that begin a term or list servers.
    #[default]
    Whole,
    /// Only the last ones. They may not show the configuration.
    Tail,
}

/// The checksums of the entries of one term, from `index` on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct EntryChecksums {
    pub term: u64,
    pub index: u64,
    pub crc: Vec<u32>,
}

/// The findings from the entries so far. They outlast a fault.
#[derive(Debug, Default)]
pub(super) struct Walk {
    /// The index of the snapshot.
    floor: u64,
    /// The term and index of the last entry; zeros if there is none.
    last: Option<(u64, u64)>,
    /// The highest index that was not seen.
    next: u64,
    config: Option<Config>,
    /// The lowest entry that was seen of each term, from the last term on.
    terms: Vec<WalPosition>,
    /// The position and checksum of the last entries, from the last one on.
    checksums: Vec<(WalPosition, u32)>,
    /// The bytes that were read below the snapshot.
    below: usize,
    /// The bytes that were read above it.
    above: usize,
    extent: LogExtent,
    /// Whether entries above the snapshot were left out.
    pub has_leapt: bool,
    are_terms_closed: bool,
}

impl Walk {
    pub fn down_to(floor: u64, extent: LogExtent) -> Self {
        Self { floor, extent, ..Self::default() }
    }

    pub fn is_done(&self) -> bool {
        self.last.is_some() && (self.next <= self.floor || self.extent == LogExtent::Tail && self.has_tail())
    }

    /// The entries above the snapshot that were not seen.
    pub fn unread(&self) -> RangeInclusive<u64> {
        self.floor + 1..=self.next
    }

    /// Whether it has a tail, and the entries so far suggest a long log.
    pub fn is_long(&self) -> bool {
        if !self.has_tail() {
            return false;
        }
        let Some((_, last)) = self.last else { return false };
        (self.above as u64 / (last - self.next)).saturating_mul(last - self.floor) > LONG
    }

    pub fn has_tail(&self) -> bool {
        self.above >= MAX_TAIL
    }

    /// The term of the lowest entry that was seen.
    pub fn term(&self) -> Option<u64> {
        self.terms.last().map(|lowest| lowest.term)
    }

    pub fn has_config(&self) -> bool {
        self.config.is_some()
    }

    /// Takes what `file` holds as entry `index`, and leaves out the entries above it.
    pub fn leap(&mut self, file: &str, index: u64, entry: Option<Entry>) -> Result<(), FormatFault> {
        (self.has_leapt, self.next) = (true, index);
        self.take(file, index, entry, 0)
    }

    /// Notes no more terms, since one may be left out from here on.
    pub fn close_terms(&mut self) {
        self.are_terms_closed = true;
    }

    /// Takes what `file` holds as entry `index`; `None` if that cannot be decoded.
    pub fn take(&mut self, file: &str, index: u64, entry: Option<Entry>, size: usize) -> Result<(), FormatFault> {
        self.above += size;
        let entry = entry.filter(|entry| entry.index == index);
        let entry = entry.ok_or_else(|| FormatFault::Damaged(format!("{file} is corrupt in entry {index}")))?;
        if self.last.is_some() && index != self.next {
            return Err(gap(file, self.next));
        }
        self.last.get_or_insert((entry.term, index));
        self.next = index;
        self.note(&entry);
        match entry.kind {
            Kind::Unknown(kind) => {
                return Err(ReadFailure(format!("{file} has an entry of the unknown type {kind}")).into());
            }
            Kind::Servers(servers) if self.config.is_none() => self.config = Some(Config { servers, since: index }),
            _ => {}
        }
        self.next = index - 1;
        Ok(())
    }

    /// Takes an entry of `size` bytes after the walk is done, and returns whether to go on. No server needs it, so it is
    /// never a fault.
    pub fn glance(&mut self, entry: Option<Entry>, size: usize) -> bool {
        let follows =
            |entry: &Entry| self.terms.last().is_some_and(|lowest| Some(entry.index) == lowest.index.checked_sub(1));
        let Some(entry) = entry.filter(follows) else { return false };
        self.note(&entry);
        self.below += size;
        self.below < MAX_BELOW
    }

    fn note(&mut self, &Entry { term, index, checksum, .. }: &Entry) {
        if self.checksums.len() < MAX_CHECKSUMS && !self.has_leapt {
            self.checksums.push((WalPosition { term, index }, checksum));
        }
        if self.are_terms_closed {
            return;
        }
        self.terms.pop_if(|first| first.term == term);
        if self.terms.len() < MAX_TERMS {
            self.terms.push(WalPosition { term, index });
        }
    }

    /// Notes that the store at `path` has no further entry.
    pub fn finish(&mut self, path: &str) -> Result<(), FormatFault> {
        self.last.get_or_insert((0, 0));
        if self.is_done() { Ok(()) } else { Err(gap(path, self.next)) }
    }

    /// The term and index of the last entry.
    pub fn last(&self) -> Option<(u64, u64)> {
        self.last
    }

    /// The lowest known entry of each of the last terms, in order. That of a snapshot counts if the entries end at it.
    pub fn terms(&self, applied: Option<&Applied>) -> Vec<WalPosition> {
        let base =
            applied.filter(|point| point.index > 0).map(|point| WalPosition { term: point.term, index: point.index });
        if base.is_some_and(|base| self.last.is_none_or(|(_, index)| index < base.index)) {
            return base.into_iter().collect();
        }
        let base =
            base.filter(|base| self.terms.last().is_some_and(|lowest| lowest.index.checked_sub(1) == Some(base.index)));
        let mut terms: Vec<WalPosition> = base.into_iter().chain(self.terms.iter().rev().copied()).collect();
        terms.dedup_by_key(|first| first.term);
        terms
    }

    /// The checksums of the last entries, in order.
    pub fn checksums(&self) -> Vec<EntryChecksums> {
        let of_term = |entries: &[(WalPosition, u32)]| {
            let WalPosition { term, index } = entries.last()?.0;
            Some(EntryChecksums { term, index, crc: entries.iter().rev().map(|entry| entry.1).collect() })
        };
        self.checksums.chunk_by(|one, other| one.0.term == other.0.term).rev().filter_map(of_term).collect()
    }

    /// The latest configuration, if the entries show it or lead back to `applied`.
    pub fn config(&self, applied: Option<&Applied>) -> Option<Config> {
        let logged = self.config.as_ref().filter(|config| applied.is_none_or(|applied| config.since > applied.index));
        let reached = applied.filter(|applied| self.last.is_some() && self.next <= applied.index);
        logged.or(reached.map(|applied| &applied.config)).cloned()
    }
}

pub(super) fn gap(path: &str, index: u64) -> FormatFault {
    FormatFault::Damaged(format!("{path} lacks entry {index}, and no snapshot has it"))
}

//! The Raft log that the records of a WAL add up to.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::members::{ADD_LEARNER, Attributes, Change, REMOVE};
use super::record::{self, CHAIN, ENTRY, METADATA, Record, SNAPSHOT, STATE};
use crate::bisect::Placed;
use crate::{FormatFault, ReadFailure};

/// The kinds of entries.
pub(super) const NORMAL: u64 = 0;
pub(super) const CHANGE: u64 = 1;

/// The most bytes of changes to the members that are kept.
const MAX_CHANGES: usize = 1 << 20;

/// The most terms whose first entries are kept.
const MAX_TERMS: usize = 64;

/// A place in the log. Raft compares the term first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct WalPosition {
    pub term: u64,
    pub index: u64,
}

#[derive(Debug, Default)]
pub(super) struct Log {
    /// The snapshot from which the log is read.
    base: WalPosition,
    saw_base: bool,
    /// The IDs of the member and its cluster.
    pub ids: Option<[u64; 2]>,
    entry: WalPosition,
    /// The first entry that was read of each of the last terms.
    pub terms: Vec<WalPosition>,
    /// The term that the member is in.
    pub term: u64,
    pub commit: u64,
    /// The newest snapshot that is committed.
    pub snapshot: WalPosition,
    /// A snapshot that does not count before it is committed.
    pending: WalPosition,
    /// The index of the first snapshot after the base that came from a leader, in place of entries.
    leap: Option<u64>,
    /// Whether entries were left unread, since the database has them.
    pub has_skipped: bool,
    /// Whether the next record follows unread ones.
    is_unchained: bool,
    /// The index and the first bytes of the first entry with data.
    pub mark: Option<(u64, String)>,
    /// The same for each of the last terms.
    pub marks: Vec<(WalPosition, String)>,
    changes: Vec<Change>,
    changes_size: usize,
    /// The checksum of the last record, and its end in its segment.
    pub crc: u32,
    pub end: u64,
}

impl Log {
    pub fn after(base: WalPosition) -> Self {
        Self { base, ..Self::default() }
    }

    /// The last entry, which may be that of a snapshot.
    pub fn last(&self) -> WalPosition {
        self.entry.max(self.snapshot)
    }

    /// Whether the log knows its base as a committed snapshot.
    pub fn confirms_base(&self) -> bool {
        self.saw_base && self.base.index <= self.commit
    }

    /// Whether the log lacks entries after its base, since a leader sent a snapshot instead.
    pub fn leaps(&self) -> bool {
        self.leap.is_some_and(|index| index <= self.snapshot.index)
    }

    /// Whether the start of the log has told all that only it can tell.
    pub fn knows_start(&self) -> bool {
        self.mark.as_ref().is_some_and(|(index, _)| *index <= self.commit)
            && (self.base.term == 0 || self.confirms_base())
    }

    /// Goes on with the segment that begins at `index`. A term may begin in between, so the earlier ones are dropped.
    pub fn skip_to(&mut self, index: u64) {
        (self.has_skipped, self.is_unchained) = (true, true);
        self.entry.index = index.saturating_sub(1);
        self.terms.clear();
        // a new leader may have replaced these
        self.marks.retain(|(at, _)| at.index <= self.commit);
        self.changes.retain(|change| change.index <= self.commit);
    }

    /// The term and the indexes of the entries that need no reading, if the database has those up to `applied`.
    /// By Raft's rules, no other term lies between two entries of one term.
    pub fn passable(&self, applied: u64) -> Option<(u64, Range<u64>)> {
        let is_marked = self.marks.last().is_some_and(|(at, _)| at.term == self.entry.term);
        let knows_mark = self.mark.as_ref().is_some_and(|(index, _)| *index <= self.commit);
        // the record of a snapshot follows its last entry
        let end = if self.knows_start() { applied } else { applied.min(self.base.index) };
        (is_marked && knows_mark && self.entry.index < end).then_some((self.entry.term, self.entry.index..end))
    }

    /// Goes on behind the record of a later entry in the same term and segment.
    pub fn pass_to(&mut self, &Placed { end, header: (crc, entry), .. }: &Placed<(u32, WalPosition)>) {
        (self.has_skipped, self.entry, self.crc, self.end) = (true, entry, crc, end);
    }

    pub fn changes_after(&self, index: u64) -> impl Iterator<Item = &Change> {
        self.changes.iter().filter(move |change| index < change.index && change.index <= self.last().index)
    }

    /// The committed entries that remove a member, by its ID.
    pub fn removed(&self) -> BTreeMap<String, WalPosition> {
        let all = self.changes.iter().filter(|change| change.kind == REMOVE && change.index <= self.commit);
        all.map(|change| (format!("{:x}", change.id), WalPosition { term: change.term, index: change.index })).collect()
    }

    /// Adds the next record. A fault says what the segment has, as in "a gap".
    pub fn add(&mut self, record: &Record) -> Result<(), FormatFault> {
        let damaged = |how: &str| Err(FormatFault::Damaged(how.into()));
        if (record.kind == CHAIN) != (self.end == 0) {
            return damaged("a record out of place");
        }
        match record.kind {
            CHAIN if self.ids.is_some() && !self.is_unchained && record.crc != self.crc => {
                return damaged("a wrong checksum");
            }
            CHAIN => self.is_unchained = false,
            METADATA => {
                let (ids, _) = record::parse(record.data).ok_or_else(foreign)?;
                if *self.ids.get_or_insert(ids) != ids {
                    return damaged("the ID of another member");
                }
            }
            ENTRY => self.add_entry(record.data)?,
            STATE => {
                let ([term, _, commit], data) = record::parse(record.data).ok_or_else(foreign)?;
                if !data.is_empty() || term < self.term {
                    return Err(foreign());
                }
                (self.term, self.commit) = (term, commit);
            }
            SNAPSHOT => {
                let ([index, term], _) = record::parse(record.data).ok_or_else(foreign)?;
                self.add_snapshot(WalPosition { term, index });
            }
            _ => return Err(foreign()),
        }
        if self.pending.index <= self.commit {
            self.snapshot = self.snapshot.max(self.pending);
        }
        self.crc = record.crc;
        Ok(())
    }

    fn add_snapshot(&mut self, at: WalPosition) {
        self.saw_base |= at == self.base;
        if at.index > self.base.index && (at.index > self.entry.index || at.term > self.entry.term) {
            self.leap.get_or_insert(at.index);
        }
        if at.index <= self.commit {
            self.snapshot = self.snapshot.max(at);
        } else {
            self.pending = at;
        }
    }

    fn add_entry(&mut self, entry: &[u8]) -> Result<(), FormatFault> {
        let ([kind, term, index], data) = record::parse(entry).ok_or_else(foreign)?;
        let before = index.checked_sub(1).ok_or_else(foreign)?;
        if [self.entry, self.base, self.snapshot, self.pending].iter().all(|known| known.index < before) {
            return Err(FormatFault::Damaged(format!("a gap before entry {index}")));
        }
        // A new leader replaces entries, and all that follow them.
        self.changes.truncate(self.changes.partition_point(|change| change.index < index));
        self.mark.take_if(|(at, _)| *at >= index);
        self.pending = if self.pending.index >= index { WalPosition::default() } else { self.pending };
        self.entry = WalPosition { term, index };
        self.terms.truncate(self.terms.partition_point(|first| first.index < index));
        if self.terms.last().is_none_or(|first| first.term != term) {
            self.terms.push(self.entry);
            self.terms.drain(..self.terms.len().saturating_sub(MAX_TERMS));
        }
        self.marks.truncate(self.marks.partition_point(|(at, _)| at.index < index));
        if kind == NORMAL && !data.is_empty() && self.marks.last().is_none_or(|(at, _)| at.term != term) {
            self.marks.push((self.entry, hex(data)));
            self.marks.drain(..self.marks.len().saturating_sub(MAX_TERMS));
        }
        match kind {
            NORMAL if self.mark.is_none() && !data.is_empty() => self.mark = Some((index, hex(data))),
            NORMAL => {}
            CHANGE => {
                self.changes_size += entry.len();
                if self.changes_size > MAX_CHANGES {
                    return Err(ReadFailure("more changes of members than refloat takes".into()).into());
                }
                self.changes.push(change(self.entry, data).ok_or_else(foreign)?);
            }
            _ => return Err(foreign()),
        }
        Ok(())
    }
}

fn change(WalPosition { term, index }: WalPosition, data: &[u8]) -> Option<Change> {
    let ([_, kind, id], json) = record::parse(data)?;
    let to = if kind == REMOVE { Attributes::default() } else { serde_json::from_slice(json).ok()? };
    (kind <= ADD_LEARNER).then_some(Change { term, index, kind, id, to })
}

fn hex(data: &[u8]) -> String {
    data.iter().take(16).fold(String::new(), |mut text, byte| {
        let _ = write!(text, "{byte:02x}");
        text
    })
}

/// The fault of a record that has the right checksum.
fn foreign() -> FormatFault {
    ReadFailure("a record in a format that refloat does not know".into()).into()
}

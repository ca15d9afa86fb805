//! A long segment of raft-wal. Its tail is fetched, the host searches it for configurations, and the first entry of each
//! term is found by bisection.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::entry::{Entry, Kind, MAX_RECORD};
use super::frames::{self, HEADER};
use super::walk::{LONG, MAX_TAIL};
use crate::ReadFailure;
use crate::bisect::{Placed, RecordFile};
use crate::disk::{ByteSearch, FileReader};
use crate::etcd::WalPosition;

/// The start of a configuration, behind the headers of its frame and its entry.
pub(super) const SEARCH: ByteSearch = ByteSearch { pattern: r"\201\247Servers", before: 32, length: 32 };

type Decode = fn(&[u8]) -> Option<(usize, WalPosition)>;

pub(super) struct LongSegment<'a> {
    disk: &'a dyn FileReader,
    path: &'a str,
    size: u64,
    file: RecordFile<'a, Decode>,
}

impl<'a> LongSegment<'a> {
    /// `None` if the segment is short, and is read whole.
    pub async fn open(disk: &'a dyn FileReader, path: &'a str, size: u64) -> Result<Option<Self>, ReadFailure> {
        let mut file = RecordFile::new(disk, path, frames::entry_at as Decode);
        Ok(file.first(LONG..size).await?.map(|_| Self { disk, path, size, file }))
    }

    /// The entry with which the tail begins, if the entries count up to `highest`.
    pub async fn tail(&mut self, highest: u64) -> Result<Option<Placed<WalPosition>>, ReadFailure> {
        let Some(last) = self.last(|entry| entry.index <= highest).await? else { return Ok(None) };
        self.file.first(last.start.saturating_sub(MAX_TAIL as u64 * 3 / 2)..last.end).await
    }

    /// The first entry of the range, and those on both sides of each change of term. `term` is that of the entry after it.
    /// The count is that of the changes that may still be sought. `None` if one of the entries is not found.
    pub async fn terms(
        &mut self,
        range: &RangeInclusive<u64>,
        mut term: u64,
        count: &mut usize,
    ) -> Result<Option<BTreeMap<u64, Entry>>, ReadFailure> {
        let lowest = *range.start();
        let highest = *range.end();
        let first = match self.file.first(HEADER as u64..self.size).await? {
            Some(first) if first.header.index < lowest => self.last(|entry| entry.index <= lowest).await?,
            first => first,
        };
        let Some(first) = first.filter(|first| first.header.index == lowest) else { return Ok(None) };
        let mut found = vec![first.header];
        while first.header.term < term && *count > 0 {
            let Some(before) = self.last(|entry| entry.term < term && entry.index <= highest).await? else {
                return Ok(None);
            };
            if before.header.index < highest {
                let after = self.file.first(before.end..self.size).await?.map(|after| after.header);
                let Some(after) = after.filter(|after| *after == WalPosition { term, index: before.header.index + 1 })
                else {
                    return Ok(None);
                };
                found.push(after);
            }
            found.push(before.header);
            (term, *count) = (before.header.term, *count - 1);
        }
        let plain = |WalPosition { term, index }| (index, Entry { index, term, kind: Kind::Plain, checksum: 0 });
        Ok(Some(found.into_iter().filter(|entry| range.contains(&entry.index)).map(plain).collect()))
    }

    /// The last configuration in the range. Fails if the host cannot search.
    pub async fn config(&self, range: &RangeInclusive<u64>) -> Result<Option<Entry>, ReadFailure> {
        for found in self.disk.search(self.path, SEARCH).await?.iter().rev() {
            let Some((start, size, position)) = frame_before(found.offset, &found.bytes) else { continue };
            if range.contains(&position.index) {
                let frame = self.disk.read(self.path, start, size.min(MAX_RECORD)).await?;
                let entry = frame.get(frames::WORD..).and_then(Entry::from_binary);
                let entry = entry.ok_or_else(|| ReadFailure(format!("{} has a bad entry at {start}", self.path)))?;
                if matches!(entry.kind, Kind::Servers(_)) {
                    return Ok(Some(entry));
                }
            }
        }
        Ok(None)
    }

    async fn last(&mut self, holds: impl Fn(&WalPosition) -> bool) -> Result<Option<Placed<WalPosition>>, ReadFailure> {
        self.file.last(HEADER as u64..self.size, holds).await
    }
}

/// The start, the size and the position of the last frame that begins in these bytes, which lie at `offset`.
pub(super) fn frame_before(offset: u64, bytes: &[u8]) -> Option<(u64, usize, WalPosition)> {
    let mut starts = (0..bytes.len()).rev().filter(|at| (offset + *at as u64).is_multiple_of(frames::WORD as u64));
    starts.find_map(|at| frames::entry_at(&bytes[at..]).map(|(size, entry)| (offset + at as u64, size, entry)))
}

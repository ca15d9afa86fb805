//! Finds records in the middle of a log file by their headers, and reads little else.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::ops::Range;

use crate::ReadFailure;
use crate::disk::FileReader;

const BLOCK: usize = 64 << 10;
/// The bytes of a record that tell it from other data.
const HEADER: usize = 64;
/// The alignment of records.
const WORD: usize = 8;

/// A record, as its header describes it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Placed<T> {
    pub start: u64,
    pub end: u64,
    pub header: T,
}

/// A file of records. `decode` gives the size and the header of a record with which some bytes begin.
pub(crate) struct RecordFile<'a, D> {
    disk: &'a dyn FileReader,
    path: &'a str,
    decode: D,
    blocks: HashMap<u64, Vec<u8>>,
}

impl<'a, T, D: Fn(&[u8]) -> Option<(usize, T)>> RecordFile<'a, D> {
    pub fn new(disk: &'a dyn FileReader, path: &'a str, decode: D) -> Self {
        Self { disk, path, decode, blocks: HashMap::new() }
    }

    /// The first record that starts in this range. A block of zeros ends the search, since files are made with those.
    pub async fn first(&mut self, within: Range<u64>) -> Result<Option<Placed<T>>, ReadFailure> {
        let mut start = within.start.next_multiple_of(WORD as u64);
        let mut bytes = Vec::new();
        while start < within.end {
            let next = start + bytes.len() as u64;
            let block = self.block(next / BLOCK as u64).await?;
            let is_last = block.len() < BLOCK || block.iter().all(|byte| *byte == 0);
            bytes.extend(block.get(usize::try_from(next % BLOCK as u64).unwrap_or(0)..).unwrap_or_default());
            let mut rest = &bytes[..];
            while start < within.end && rest.len() >= if is_last { WORD } else { HEADER } {
                if let Some((size, header)) = (self.decode)(&rest[..HEADER.min(rest.len())]) {
                    return Ok(Some(Placed { start, end: start + size as u64, header }));
                }
                (start, rest) = (start + WORD as u64, &rest[WORD..]);
            }
            if is_last {
                break;
            }
            bytes = rest.to_vec();
        }
        Ok(None)
    }

    /// The last record in this range of which something holds. Such records must come before the others.
    /// It may be an earlier one if a record has a block of zeros.
    pub async fn last(
        &mut self,
        mut within: Range<u64>,
        holds: impl Fn(&T) -> bool,
    ) -> Result<Option<Placed<T>>, ReadFailure> {
        let mut last = None;
        while !within.is_empty() {
            let middle = within.start.midpoint(within.end) / WORD as u64 * WORD as u64;
            match self.first(middle..within.end).await?.filter(|found| holds(&found.header)) {
                Some(found) => (within.start, last) = (found.end, Some(found)),
                None => within.end = middle,
            }
        }
        Ok(last)
    }

    async fn block(&mut self, number: u64) -> Result<&[u8], ReadFailure> {
        Ok(match self.blocks.entry(number) {
            Entry::Occupied(held) => held.into_mut(),
            Entry::Vacant(place) => place.insert(self.disk.read(self.path, number * BLOCK as u64, BLOCK).await?),
        })
    }
}

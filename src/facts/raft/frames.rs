//! The frames of a raft-wal segment. Entries come in batches, and each batch ends in a commit frame with its CRC.

use std::ops::Range;

use crate::bolt::little;
use crate::etcd::WalPosition;
use crate::protobuf::varint;

/// The size of a segment's header. The CRC of the first batch includes it.
pub(super) const HEADER: usize = 32;
/// The size of a frame's header, and the alignment of frames.
pub(super) const WORD: usize = 8;
const ENTRY: u8 = 1;
const INDEX: u8 = 2;
const COMMIT: u8 = 3;
const MAX_ENTRY: usize = 64 << 20;
/// The least bytes of an entry: five numbers, and some of a time.
const MIN_ENTRY: usize = 6;
/// The most bytes of an entry behind its command: the extensions, and the time.
const MAX_TRAILER: u64 = 1 << 10;
pub(super) static CRC: crc::Crc<u32, crc::Table<16>> = crc::Crc::<u32, crc::Table<16>>::new(&crc::CRC_32_ISCSI);

/// A scan of a segment, which goes on as more of it is fetched.
#[derive(Debug, Default)]
pub(super) struct Frames {
    /// The place of the next frame.
    pub at: usize,
    /// The data of each entry; empty if its batch has a wrong CRC.
    entries: Vec<Range<usize>>,
    /// The start of the open batch, and the number of entries before it.
    batch: (usize, usize),
    /// The number of entries before the last closed batch, if its CRC is wrong.
    torn: Option<usize>,
    /// The end of the last batch with a right CRC.
    pub sound: usize,
}

impl Frames {
    /// A scan from a frame in the middle. Its first batch counts as one with a wrong CRC, unless it begins there.
    pub fn starting_at(at: usize) -> Self {
        Self { at, batch: (at, 0), ..Self::default() }
    }

    /// Goes on through the start of a segment. Returns whether the frames end within it.
    pub fn scan(&mut self, bytes: &[u8]) -> bool {
        self.at = self.at.max(HEADER);
        while let Some(header) = bytes.get(self.at..self.at + WORD) {
            let data = self.at + WORD;
            let length = usize::try_from(little(header, 4, 4)).unwrap_or(usize::MAX);
            match header[0] {
                COMMIT => {
                    let (start, before) = self.batch;
                    self.torn = (!is_batch(bytes, start, self.at)).then_some(before);
                    match self.torn {
                        Some(_) => self.entries[before..].fill(0..0),
                        None => self.sound = data,
                    }
                    (self.batch, self.at) = ((data, self.entries.len()), data);
                }
                ENTRY if (MIN_ENTRY..=MAX_ENTRY).contains(&length) => {
                    self.entries.push(data..data + length);
                    self.at = data + length.next_multiple_of(WORD);
                }
                INDEX if length <= MAX_ENTRY => self.at = data + length.next_multiple_of(WORD),
                _ => return true,
            }
        }
        false
    }

    /// The entries that count: none after the last commit, and not a last batch that was torn by a crash.
    pub fn committed(&self) -> &[Range<usize>] {
        let torn = if self.entries.len() == self.batch.1 { self.torn } else { None };
        &self.entries[..torn.unwrap_or(self.batch.1)]
    }

    /// Whether a sound batch lies beyond the end of the frames. Then no crash has ended them, but damage.
    pub fn resume(&self, bytes: &[u8]) -> bool {
        // A batch begins after a commit. The frame that ended the scan may have been one.
        let mut starts = Vec::new();
        for at in (self.sound..bytes.len().saturating_sub(WORD - 1)).step_by(WORD) {
            let is_commit = bytes[at..at + 4] == [COMMIT, 0, 0, 0];
            if is_commit && starts.drain(..).any(|start| start < at && is_batch(bytes, start, at)) {
                return true;
            }
            if is_commit || at == self.at {
                starts.push(at + WORD);
            }
        }
        false
    }
}

/// The size of the frame of an entry with which these bytes begin, and the position of that entry.
pub(super) fn entry_at(bytes: &[u8]) -> Option<(usize, WalPosition)> {
    let (length, mut rest) = bytes.strip_prefix(&[ENTRY, 0, 0, 0])?.split_first_chunk()?;
    let length = usize::try_from(u32::from_le_bytes(*length)).ok()?;
    let before = rest.len();
    let (index, term, _, command) = (varint(&mut rest)?, varint(&mut rest)?, varint(&mut rest)?, varint(&mut rest)?);
    let trailer = (length.checked_sub(before - rest.len())? as u64).checked_sub(command)?;
    let is_entry = index > 0 && term > 0 && length <= MAX_ENTRY && (1..=MAX_TRAILER).contains(&trailer);
    is_entry.then_some((WORD + length.next_multiple_of(WORD), WalPosition { term, index }))
}

fn is_batch(bytes: &[u8], start: usize, commit: usize) -> bool {
    u64::from(CRC.checksum(&bytes[start..commit])) == little(bytes, commit + 4, 4)
}

//! The records of the WAL: their frames, and their chain of checksums.

use crc::{CRC_32_ISCSI, Crc, Table};

use super::log::WalPosition;
use crate::protobuf::{self, Field, push_varint};

pub(super) const METADATA: u64 = 1;
pub(super) const ENTRY: u64 = 2;
pub(super) const STATE: u64 = 3;
/// The first record of a segment. It has the checksum with which the segment before ends.
pub(super) const CHAIN: u64 = 4;
pub(super) const SNAPSHOT: u64 = 5;

/// The unit that a disk writes whole or not at all.
const SECTOR: usize = 512;
/// The most bytes between the frame and the data of a record.
const HEAD: usize = 16;

static CASTAGNOLI: Crc<u32, Table<16>> = Crc::<u32, Table<16>>::new(&CRC_32_ISCSI);

#[derive(Debug)]
pub(super) struct Record<'a> {
    pub kind: u64,
    pub crc: u32,
    pub data: &'a [u8],
}

/// The content at an offset in a segment.
#[derive(Debug)]
pub(super) enum Frame<'a> {
    /// A record, and its size with frame and padding.
    Whole(Record<'a>, usize),
    /// This many bytes are needed to tell.
    Short(usize),
    /// Nothing was written here.
    End,
    /// A part was never written.
    Torn,
    Bad(&'static str),
}

/// Carries a CRC-32C on over `data`.
pub(super) fn checksum(before: u32, data: &[u8]) -> u32 {
    let mut digest = CASTAGNOLI.digest_with_initial((!before).reverse_bits());
    digest.update(data);
    digest.finalize()
}

/// Decodes the front of `bytes`, which lie at `offset`. `crc` is that of the record before.
///
/// etcd takes a record for torn if it has a sector of zeros or passes the end of the file, even if only its length is
/// wrong, and drops all that follows. Here the frame must agree with the record first.
pub(super) fn decode(bytes: &[u8], offset: u64, crc: u32) -> Frame<'_> {
    let Some((frame, rest)) = bytes.split_first_chunk::<8>() else { return Frame::Short(8) };
    let in_sector = SECTOR - usize::try_from(offset % SECTOR as u64).unwrap_or(0);
    if is_zero(frame) {
        let unwritten = is_zero(&bytes[..in_sector.min(bytes.len())]);
        return if unwritten { Frame::End } else { Frame::Bad("a record without a length") };
    }
    let length = usize::try_from(u64::from_le_bytes(*frame) << 8 >> 8).unwrap_or(usize::MAX);
    if length > 1 << 31 || *frame != frame_of(length) {
        return Frame::Bad("no valid record");
    }
    let padded = length.next_multiple_of(8);
    let torn_or = |seen: &[u8], how| {
        let (first, others) = seen.split_at((in_sector.saturating_sub(8)).min(seen.len()));
        let torn = (!first.is_empty() && is_zero(first)) || others.chunks(SECTOR).any(is_zero);
        if torn { Frame::Torn } else { Frame::Bad(how) }
    };
    let Some(front) = rest.get(..padded.min(HEAD)) else { return Frame::Short(8 + padded.min(HEAD)) };
    let Some((kind, own, start)) = head(front, length) else { return torn_or(front, "no valid record") };
    let Some(body) = rest.get(..padded) else { return Frame::Short(8 + padded) };
    let record = Record { kind, crc: own, data: &body[start..length] };
    if (kind == CHAIN && offset == 0) || own == checksum(crc, record.data) {
        Frame::Whole(record, 8 + padded)
    } else {
        torn_or(body, "a wrong checksum")
    }
}

/// The size of an entry's record with which these bytes begin, with its checksum, term and index. None of them is checked.
pub(super) fn entry_at(bytes: &[u8]) -> Option<(usize, (u32, WalPosition))> {
    let (frame, rest) = bytes.split_first_chunk::<8>()?;
    let length = usize::try_from(u64::from_le_bytes(*frame) << 8 >> 8).ok().filter(|length| *length <= 1 << 31)?;
    if *frame != frame_of(length) {
        return None;
    }
    let (kind, crc, start) = head(rest, length)?;
    let mut entry = &rest[start..];
    tagged(&mut entry, 0x08);
    let at = WalPosition { term: tagged(&mut entry, 0x10)?, index: tagged(&mut entry, 0x18)? };
    (kind == ENTRY).then_some((8 + length.next_multiple_of(8), (crc, at)))
}

/// The kind and checksum of a record of `length` bytes, and the start of its data.
fn head(front: &[u8], length: usize) -> Option<(u64, u32, usize)> {
    let front = &front[..length.min(front.len())];
    let mut rest = front;
    let kind = tagged(&mut rest, 0x08)?;
    let crc = u32::try_from(tagged(&mut rest, 0x10).unwrap_or(0)).ok()?;
    let data = usize::try_from(tagged(&mut rest, 0x1a).unwrap_or(0)).ok()?;
    let start = front.len() - rest.len();
    (start.checked_add(data)? == length).then_some((kind, crc, start))
}

/// Takes a varint off the front of `bytes`, if it has this tag.
pub(super) fn tagged(bytes: &mut &[u8], tag: u8) -> Option<u64> {
    let mut rest = bytes.strip_prefix(&[tag])?;
    let number = protobuf::varint(&mut rest)?;
    *bytes = rest;
    Some(number)
}

/// A length, with the padding to a multiple of 8 in its highest byte.
fn frame_of(length: usize) -> [u8; 8] {
    let padding = (length as u64).wrapping_neg() % 8;
    (length as u64 | if padding == 0 { 0 } else { (0x80 | padding) << 56 }).to_le_bytes()
}

fn is_zero(bytes: &[u8]) -> bool {
    bytes.iter().all(|byte| *byte == 0)
}

/// The numbers in the first `N` fields of a message, and the bytes in the next; `None` if these have other types.
/// Since 3.7, etcd leaves out fields that are not set.
pub(super) fn parse<const N: usize>(message: &[u8]) -> Option<([u64; N], &[u8])> {
    let mut numbers = [0; N];
    let mut data = &[][..];
    for (key, field) in protobuf::fields(message)? {
        let place = usize::try_from(key).ok()?.checked_sub(1)?;
        match field {
            Field::Number(number) if place < N => numbers[place] = number,
            Field::Bytes(bytes) if place == N => data = bytes,
            _ if place > N => {}
            _ => return None,
        }
    }
    Some((numbers, data))
}

/// The opposite of [`parse`], with all numbers set.
pub(super) fn message(numbers: &[u64], data: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for (key, number) in (1..).zip(numbers) {
        push_varint(&mut bytes, key << 3);
        push_varint(&mut bytes, *number);
    }
    if !data.is_empty() {
        push_varint(&mut bytes, (numbers.len() as u64 + 1) << 3 | 2);
        push_varint(&mut bytes, data.len() as u64);
        bytes.extend_from_slice(data);
    }
    bytes
}

/// A record in its frame. Carries the checksum on in `crc`.
pub(super) fn encode(kind: u64, data: &[u8], crc: &mut u32) -> Vec<u8> {
    *crc = checksum(*crc, data);
    let record = message(&[kind, u64::from(*crc)], data);
    let mut bytes = [&frame_of(record.len())[..], &record].concat();
    bytes.resize(bytes.len().next_multiple_of(8), 0);
    bytes
}

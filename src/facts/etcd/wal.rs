//! The segments of a WAL, streamed by ranges.

use super::log::{Log, WalPosition};
use super::record::{self, Frame};
use crate::bisect::RecordFile;
use crate::disk::{FileReader, FolderEntry, MAX_RANGE};
use crate::{FormatFault, ReadFailure};

/// The first range of a segment. The next ones grow, so that few of its unused zeros are read.
const FIRST_RANGE: usize = 256 << 10;
const MAX_RECORD: usize = 64 << 20;
/// The size from which a segment is not read if the database has its entries. etcd cuts them at 64 MB.
const LARGE: u64 = 32 << 20;
/// The fewest bytes that are left unread within a segment.
const LONG: u64 = 4 << 20;

#[derive(Debug)]
pub(super) struct Segment {
    pub name: String,
    sequence: u64,
    /// The index of its first entry.
    pub index: u64,
    size: u64,
}

/// The two numbers in a name such as `0000000000000002-000000000000002a.snap`.
pub(super) fn numbers(name: &str, suffix: &str) -> Option<(u64, u64)> {
    let number = |hex: &str| if hex.len() == 16 { u64::from_str_radix(hex, 16).ok() } else { None };
    let (first, second) = name.strip_suffix(suffix)?.split_once('-')?;
    Some((number(first)?, number(second)?))
}

/// The segments among the files of a folder.
pub(super) fn segments(files: &[FolderEntry]) -> Vec<Segment> {
    let segment = |file: &FolderEntry| {
        let (sequence, index) = numbers(&file.name, ".wal")?;
        Some(Segment { name: file.name.clone(), sequence, index, size: file.size })
    };
    files.iter().filter_map(segment).collect()
}

/// The segments from the one that has `index`.
pub(super) fn since(segments: &[Segment], index: u64) -> Option<&[Segment]> {
    Some(&segments[segments.iter().rposition(|segment| segment.index <= index)?..])
}

/// Adds the records of the segments to `log`, up to the first fault. The database has the entries up to `applied`.
pub(super) async fn scan(
    disk: &dyn FileReader,
    folder: &str,
    segments: &[Segment],
    applied: u64,
    log: &mut Log,
) -> Result<(), FormatFault> {
    for (place, segment) in segments.iter().enumerate() {
        let path = format!("{folder}/{}", segment.name);
        let next = segments.get(place + 1);
        let skip_to = next.map(|next| next.index).filter(|index| *index <= applied && segment.size >= LARGE);
        scan_segment(disk, &path, segment.size, next.is_none(), skip_to, applied, log).await?;
        if log.end == 0 || log.ids.is_none() {
            return Err(damaged(&format!("{path} has lost its first records")));
        }
        if next.is_some_and(|next| segment.sequence.checked_add(1) != Some(next.sequence)) {
            return Err(damaged(&format!("the segment after {path} is missing")));
        }
    }
    Ok(())
}

async fn scan_segment(
    disk: &dyn FileReader,
    path: &str,
    size: u64,
    is_last: bool,
    skip_to: Option<u64>,
    applied: u64,
    log: &mut Log,
) -> Result<(), FormatFault> {
    let mut range = FIRST_RANGE;
    let mut needed = 0;
    log.end = 0;
    // The listed size ends the chase of a member that writes.
    while log.end < size {
        if let Some(index) = skip_to
            && log.end > 0
            && log.knows_start()
        {
            log.skip_to(index);
            break;
        }
        if log.end > 0 && pass(disk, path, size, applied, log).await? {
            (range, needed) = (FIRST_RANGE, 0);
        }
        // A range starts with a record, so that no record is pieced together from an old and a new reading.
        let length = range.max(needed);
        let bytes = read(disk, path, log.end, length).await?;
        let stop = consume(&bytes, log);
        let place = |what: &str| format!("{path} has {what} at byte {}", log.end);
        match stop {
            Ok(Frame::Short(more)) if more > MAX_RECORD => {
                return Err(ReadFailure(place("a larger record than refloat takes")).into());
            }
            Ok(Frame::Short(more)) if bytes.len() == length => needed = more,
            Ok(Frame::Short(_) | Frame::Torn) if !is_last && log.end < size => {
                return Err(damaged(&place("half a record")));
            }
            Ok(Frame::Bad(what)) => return Err(damaged(&place(what))),
            Err(FormatFault::Damaged(what)) => return Err(damaged(&place(&what))),
            Err(FormatFault::Unread(what)) => return Err(ReadFailure(place(&what.0)).into()),
            Ok(_) => break,
        }
        range = (range * 4).min(MAX_RANGE);
    }
    Ok(())
}

/// Moves on to the last entry of the current term that the database has, if that is far away.
async fn pass(disk: &dyn FileReader, path: &str, size: u64, applied: u64, log: &mut Log) -> Result<bool, ReadFailure> {
    let Some((term, indexes)) = log.passable(applied) else { return Ok(false) };
    let is_passable = |(_, entry): &(u32, WalPosition)| entry.term == term && indexes.contains(&entry.index);
    let mut file = RecordFile::new(disk, path, record::entry_at);
    let near = file.first(log.end + LONG..size).await?;
    let Some(near) = near.filter(|near| is_passable(&near.header) && near.end <= size) else { return Ok(false) };
    let far = file.last(near.end..size, is_passable).await?;
    log.pass_to(&far.filter(|far| far.end <= size).unwrap_or(near));
    Ok(true)
}

/// Adds the whole records at the front of `bytes` to `log`, and returns what follows them.
fn consume<'a>(mut bytes: &'a [u8], log: &mut Log) -> Result<Frame<'a>, FormatFault> {
    loop {
        let frame = record::decode(bytes, log.end, log.crc);
        let Frame::Whole(record, size) = frame else { return Ok(frame) };
        log.add(&record)?;
        log.end += size as u64;
        bytes = &bytes[size..];
    }
}

/// A range of any length.
pub(super) async fn read(
    disk: &dyn FileReader,
    path: &str,
    offset: u64,
    length: usize,
) -> Result<Vec<u8>, ReadFailure> {
    let mut bytes = disk.read(path, offset, length).await?;
    for start in (MAX_RANGE..length).step_by(MAX_RANGE) {
        if bytes.len() == start {
            bytes.extend(disk.read(path, offset + start as u64, length - start).await?);
        }
    }
    Ok(bytes)
}

fn damaged(how: &str) -> FormatFault {
    FormatFault::Damaged(format!("its WAL cannot be read: {how}"))
}

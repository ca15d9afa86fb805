//! The log in the folder `wal`: the segments of raft-wal, which `wal-meta.db` lists.

use std::ops::RangeInclusive;

use serde::Deserialize;

use super::db::main_bucket;
use super::entry::Entry;
use super::frames::{Frames, HEADER, WORD};
use super::long_segment::LongSegment;
use super::walk::Walk;
use crate::bolt::{BoltTransaction, little};
use crate::disk::{self, FileReader, MAX_RANGE};
use crate::{FormatFault, ReadFailure, ReadLimit};
use refloat_base::words;

pub(super) const META: &str = "wal-meta.db";
const MAGIC: u64 = 0x58eb_6b0d;
const CODEC: u64 = 1;
const SECTOR: usize = 512;
/// The bytes that are searched for further batches, after the frames have ended.
const BEYOND: usize = 256 << 10;
/// The most bytes of one segment, and of all. A segment has 64 MiB by default.
const MAX_SEGMENT: usize = 256 << 20;
const MAX_FETCHED: usize = 512 << 20;
/// The most changes of term that are sought in long segments.
const MAX_CHANGES: usize = 8;

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Meta {
    // The function makes the key required, though it may be null.
    #[serde(deserialize_with = "Option::deserialize")]
    segments: Option<Vec<Segment>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Segment {
    #[serde(rename = "ID")]
    id: u64,
    base_index: u64,
    min_index: u64,
    max_index: u64,
    codec: u64,
    size_limit: u64,
    seal_time: String,
}

impl Segment {
    fn name(&self) -> String {
        format!("{:020}-{:016x}.wal", self.base_index, self.id)
    }

    fn is_sealed(&self) -> bool {
        !self.seal_time.starts_with("0001-01-01")
    }

    /// The entries that count. A truncation leaves dead ones in the file.
    fn live(&self) -> RangeInclusive<u64> {
        self.min_index..=if self.is_sealed() { self.max_index } else { u64::MAX }
    }
}

/// The bytes of a segment, and their frames. Those between the header and a tail are zeros.
struct Fetched {
    bytes: Vec<u8>,
    frames: Frames,
    /// The index of the first frame.
    index: u64,
}

/// The limits that all segments share.
struct Allowance {
    bytes: usize,
    changes: usize,
}

/// Judges a folder that has no list of segments.
pub(super) fn without_meta(folder: &str, files: &[disk::FolderEntry]) -> Result<(), FormatFault> {
    match files.iter().find(|file| !file.name.starts_with(META) && file.name != "lost+found") {
        None => Ok(()),
        Some(file) if file.name.rsplit('.').next() == Some("wal") => {
            Err(FormatFault::Damaged(format!("{folder} has segments, and no {META} that lists them")))
        }
        Some(file) => Err(ReadFailure(format!("{folder}/{} may be a log of an unknown kind", file.name)).into()),
    }
}

/// Walks the entries of the segments. `bolt` is their list.
pub(super) async fn walk(
    disk: &dyn FileReader,
    bolt: &mut BoltTransaction<'_>,
    folder: &str,
    walk: &mut Walk,
) -> Result<(), FormatFault> {
    let list = format!("{folder}/{META}");
    let json = match main_bucket(bolt, &list, "wal-meta").await? {
        Some(bucket) => bolt.get(&bucket, b"m").await?,
        None => None,
    };
    // List the files after the segments, so that a new one is among them.
    let files = disk.list(folder).await?.unwrap_or_default();
    let segments = match json {
        Some(json) => segments(&list, &json)?,
        None => without_meta(folder, &files).map(|()| Vec::new())?,
    };
    let mut left = Allowance { bytes: MAX_FETCHED, changes: MAX_CHANGES };
    for segment in segments.iter().rev() {
        let name = segment.name();
        let path = format!("{folder}/{name}");
        let size = files.binary_search_by(|file| file.name.cmp(&name)).map_or(0, |place| files[place].size);
        if size == 0 {
            // A crash may come between the listing of a new segment and its file.
            if segment.is_sealed() || segment.min_index > segment.base_index {
                return Err(FormatFault::Damaged(format!("{path} is missing or empty")));
            }
        } else if !walk.is_done() {
            let before = walk.last().map(|_| *walk.unread().end());
            let long = LongSegment::open(disk, &path, size).await?;
            if let Some(long) = long
                && skim(disk, &path, segment, long, walk, &mut left).await?
            {
                continue;
            }
            let whole = Fetched { bytes: Vec::new(), frames: Frames::default(), index: segment.base_index };
            let whole = fetch(disk, &path, whole, &mut left).await?;
            check(&path, segment, &whole)?;
            // its tail may have been taken
            let next = walk.last().map(|_| *walk.unread().end()).filter(|next| Some(*next) != before);
            take(&path, segment.min_index..=next.unwrap_or(*segment.live().end()), &whole, walk)?;
        }
    }
    walk.finish(folder)?;
    bolt.check_freelist().await
}

/// Walks the tail of a long segment, and leaps through the rest. Returns false if the rest must be read.
async fn skim(
    disk: &dyn FileReader,
    path: &str,
    segment: &Segment,
    mut long: LongSegment<'_>,
    walk: &mut Walk,
    left: &mut Allowance,
) -> Result<bool, FormatFault> {
    if !walk.has_tail() {
        let Some(first) = long.tail(*segment.live().end()).await? else { return Ok(false) };
        let start = usize::try_from(first.start).ok().filter(|start| *start < MAX_SEGMENT);
        let Some(start) = start else { return Ok(false) };
        let mut bytes = disk.read(path, 0, HEADER).await?;
        bytes.resize(start, 0);
        let tail = Fetched { bytes, frames: Frames::starting_at(start), index: first.header.index };
        let tail = fetch(disk, path, tail, left).await?;
        let Some(unchecked) = tail.frames.committed().iter().position(|data| !data.is_empty()) else {
            return Ok(false);
        };
        check(path, segment, &tail)?;
        take(path, segment.min_index.max(tail.index + unchecked as u64)..=*segment.live().end(), &tail, walk)?;
    } else if *walk.unread().end() != segment.max_index {
        return Ok(false);
    }
    let unread = segment.min_index.max(*walk.unread().start())..=*walk.unread().end();
    let Some(term) = walk.term() else { return Ok(false) };
    if walk.is_done() || unread.is_empty() {
        return Ok(true);
    }
    let Some(terms) = long.terms(&unread, term, &mut left.changes).await? else { return Ok(false) };
    // below the last change that was sought, a term may be left out
    let known = terms.keys().nth(1).map_or(u64::MAX, |index| *index);
    let mut landmarks = terms;
    if !walk.has_config() {
        let Ok(config) = long.config(&unread).await else { return Ok(false) };
        landmarks.extend(config.map(|entry| (entry.index, entry)));
    }
    for (index, entry) in landmarks.into_iter().rev() {
        if left.changes == 0 && index < known && walk.term() != Some(entry.term) {
            walk.close_terms();
        }
        walk.leap(path, index, Some(entry))?;
    }
    Ok(true)
}

fn segments(path: &str, json: &[u8]) -> Result<Vec<Segment>, FormatFault> {
    let segments = match serde_json::from_slice::<Meta>(json) {
        Ok(meta) => meta.segments.unwrap_or_default(),
        Err(error) if error.is_data() => {
            return Err(ReadFailure(format!("{path} lists segments in an unknown form")).into());
        }
        Err(_) => return Err(FormatFault::Damaged(format!("{path} is corrupt in its list of segments"))),
    };
    match segments.iter().find(|segment| segment.codec != CODEC) {
        Some(segment) => Err(ReadFailure(format!("{path} names the unknown codec {}", segment.codec)).into()),
        None => Ok(segments),
    }
}

/// Fetches more of a segment, until a little after its frames. The rest is zeros.
async fn fetch(
    disk: &dyn FileReader,
    path: &str,
    mut fetched: Fetched,
    left: &mut Allowance,
) -> Result<Fetched, ReadFailure> {
    let Fetched { bytes, frames, .. } = &mut fetched;
    let start = bytes.len();
    while bytes.len() - start < left.bytes.min(MAX_SEGMENT) {
        let length = (bytes.len() - start).clamp(2 * BEYOND, MAX_RANGE);
        let more = disk.read(path, bytes.len() as u64, length).await?;
        bytes.extend_from_slice(&more);
        if (frames.scan(bytes) && frames.at + BEYOND <= bytes.len()) || more.len() < length {
            left.bytes = left.bytes.saturating_sub((bytes.len() - start).max(BEYOND));
            return Ok(fetched);
        }
    }
    Err(ReadLimit::Size.failure(&format!("refloat gave up after {} of {path}", words::bytes(bytes.len() as u64))))
}

/// Checks that the frames are all that was written to a segment.
fn check(path: &str, segment: &Segment, Fetched { bytes, frames, index }: &Fetched) -> Result<(), FormatFault> {
    let end = index.saturating_add(frames.committed().len() as u64);
    let damaged = |how: &str| Err(FormatFault::Damaged(format!("{path} {how}")));
    let header = bytes.get(..HEADER).unwrap_or(bytes);
    if little(header, 0, 4) == MAGIC && little(header, 7, 1) != 0 {
        return Err(ReadFailure(format!("{path} has the unknown version {}", little(header, 7, 1))).into());
    }
    // The header is written with the first batch.
    let is_new = header.iter().all(|byte| *byte == 0) && frames.committed().is_empty();
    if !is_new && [0, 8, 16, 24].map(|at| little(header, at, 8)) != [MAGIC, segment.base_index, segment.id, CODEC] {
        return damaged("is corrupt in its header");
    }
    if frames.resume(bytes) {
        return damaged(&format!("is corrupt after {} entries", end.saturating_sub(segment.base_index)));
    }
    // A segment gets its whole size when it is made. One that was made on a full disk grows batch by batch instead, while a
    // crash or a broken copy cuts a file at a sector.
    let has_grown = frames.sound == bytes.len() && !bytes.len().is_multiple_of(SECTOR);
    let ends_early = frames.at + WORD > bytes.len() && (bytes.len() as u64) < segment.size_limit && !has_grown;
    let lacks_entries = end < segment.min_index || (segment.is_sealed() && end <= segment.max_index);
    if lacks_entries || (ends_early && !segment.is_sealed()) {
        return damaged("is cut short");
    }
    Ok(())
}

/// Hands over these entries.
fn take(path: &str, live: RangeInclusive<u64>, fetched: &Fetched, walk: &mut Walk) -> Result<(), FormatFault> {
    let Fetched { bytes, frames, index: first } = fetched;
    for (place, data) in frames.committed().iter().enumerate().rev() {
        let index = first.saturating_add(place as u64);
        if !live.contains(&index) {
            continue;
        }
        let entry = bytes.get(data.clone()).and_then(Entry::from_binary);
        if !walk.is_done() {
            walk.take(path, index, entry, data.len())?;
        } else if !walk.glance(entry, data.len()) {
            break;
        }
    }
    Ok(())
}

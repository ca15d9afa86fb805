//! Files that no real program is asked to write: long, odd or broken ones.

use std::ops::RangeInclusive;
use std::sync::Mutex;

use rmpv::Value;

use crate::ReadFailure;
use crate::bolt::fnv;
use crate::disk::{FileReader, FolderEntry};
use crate::protobuf::push_varint;
use crate::raft::frames::CRC;
use crate::testing::Memory;
use refloat_base::BoxFuture;

pub type BoltPairs = Vec<(Vec<u8>, Vec<u8>)>;

fn pack(value: &Value) -> Vec<u8> {
    let mut bytes = Vec::new();
    rmpv::encode::write_value(&mut bytes, value).unwrap();
    bytes
}

fn map<const N: usize>(pairs: [(&str, Value); N]) -> Value {
    Value::Map(pairs.into_iter().map(|(key, value)| (key.into(), value)).collect())
}

/// A configuration of a voter `id` at `a:1`, and a server without a vote.
pub fn config(id: &str) -> Vec<u8> {
    let server =
        |suffrage: u8, id: &str| map([("Suffrage", suffrage.into()), ("ID", id.into()), ("Address", "a:1".into())]);
    pack(&map([("Servers", vec![server(0, id), server(1, "reader")].into())]))
}

/// An entry of term 2 in `raft.db`.
pub fn entry(index: u64, kind: u8, data: &[u8]) -> (Vec<u8>, Vec<u8>) {
    entry_of_term(2, index, kind, data)
}

pub fn entry_of_term(term: u64, index: u64, kind: u8, data: &[u8]) -> (Vec<u8>, Vec<u8>) {
    let entry = map([("Index", index.into()), ("Term", term.into()), ("Type", kind.into()), ("Data", data.into())]);
    (index.to_be_bytes().into(), pack(&entry))
}

/// Entries of `size` bytes. Entry 1 is the only configuration.
pub fn entries(range: RangeInclusive<u64>, size: usize) -> BoltPairs {
    range
        .map(|index| if index == 1 { entry(1, 5, &config("one")) } else { entry(index, 0, &vec![0xff; size]) })
        .collect()
}

fn words(words: &[usize], width: usize) -> Vec<u8> {
    words.iter().flat_map(|word| (*word as u64).to_le_bytes().into_iter().take(width)).collect()
}

/// Appends a page, and returns its ID. The values of a branch are IDs.
fn page(file: &mut Vec<u8>, size: usize, kind: usize, flags: usize, pairs: &[(Vec<u8>, Vec<u8>)]) -> Vec<u8> {
    let id = words(&[file.len() / size], 8);
    let mut elements = Vec::new();
    let mut data = Vec::new();
    for (place, (key, value)) in pairs.iter().enumerate() {
        let at = 16 * (pairs.len() - place) + data.len();
        elements.extend(match kind {
            1 => [words(&[at, key.len()], 4), value.clone()].concat(),
            _ => words(&[flags, at, key.len(), value.len()], 4),
        });
        data.extend_from_slice(key);
        data.extend_from_slice(value);
    }
    let overflow = (15 + elements.len() + data.len()) / size;
    file.extend([id.clone(), words(&[kind, pairs.len()], 2), words(&[overflow], 4), elements, data].concat());
    file.extend_from_slice(&vec![0; file.len().next_multiple_of(size) - file.len()]);
    id
}

/// A database with pages of `size` and one bucket. Its leaves begin at page 2, and its last pages are the bucket's
/// branch, the root and the freelist.
pub fn bolt(size: usize, bucket: &str, pairs: &BoltPairs) -> Vec<u8> {
    let mut file = vec![0; 2 * size];
    let leaves: BoltPairs =
        pairs.chunks(2).map(|leaf| (leaf[0].0.clone(), page(&mut file, size, 2, 0, leaf))).collect();
    let top = page(&mut file, size, if leaves.is_empty() { 2 } else { 1 }, 0, &leaves);
    let root = page(&mut file, size, 2, 1, &[(bucket.into(), [top, vec![0; 8]].concat())]);
    let freelist = page(&mut file, size, 0x10, 0, &[]);
    for transaction in [0, 1] {
        let head = words(&[0xed0c_daed, 2, size, 0], 4);
        let tail = words(&[file.len() / size, transaction], 8);
        let meta = [head, root.clone(), vec![0; 8], freelist.clone(), tail].concat();
        set_meta(&mut file[transaction * size..], 0, &meta);
    }
    file
}

/// Changes a meta page from its magic number on, and keeps its checksum right.
pub fn set_meta(page: &mut [u8], at: usize, bytes: &[u8]) {
    page[16 + at..][..bytes.len()].copy_from_slice(bytes);
    let sum = fnv(&page[16..72]);
    page[72..80].copy_from_slice(&sum.to_le_bytes());
}

/// The size of a forged segment, and of each of its batches but the first.
pub const SEGMENT: usize = 4096;
pub const BATCH: usize = 24;

/// A segment with a batch for each entry.
pub fn segment(range: RangeInclusive<u8>, term: u8) -> Vec<u8> {
    let entry = |index| if index == 1 { (term.into(), 5, config("one")) } else { (term.into(), 0, vec![7; 3]) };
    segment_of(u64::from(*range.start()), range.map(entry), 1, SEGMENT)
}

/// A segment of entries with their term, type and data, with so many in a batch. Its ID is its first index.
pub fn segment_of(base: u64, entries: impl Iterator<Item = (u64, u64, Vec<u8>)>, batch: u64, size: usize) -> Vec<u8> {
    let id = usize::try_from(base).unwrap();
    let mut file = words(&[0x58eb_6b0d, id, id, 1], 8);
    let mut start = 0;
    for (index, (term, kind, data)) in (base..).zip(entries) {
        let mut entry = Vec::new();
        for number in [index, term, kind, data.len() as u64] {
            push_varint(&mut entry, number);
        }
        let entry = [entry, data, vec![0]].concat();
        file.extend([words(&[1, entry.len()], 4), entry].concat());
        file.resize(file.len().next_multiple_of(8), 0);
        if (index + 1 - base).is_multiple_of(batch) {
            file.extend(words(&[3, CRC.checksum(&file[start..]) as usize], 4));
            start = file.len();
        }
    }
    file.resize(size, 0);
    file
}

/// A folder `wal` of segments, each with its first index and, if it is sealed, its last.
pub fn wal(codec: u8, segments: Vec<(u64, Option<u64>, Vec<u8>)>) -> Memory {
    let mut disk = Memory::default();
    let mut list = Vec::new();
    for (base, max, bytes) in segments {
        list.push(serde_json::json!({
            "ID": base, "BaseIndex": base, "MinIndex": base, "MaxIndex": max.unwrap_or(0), "Codec": codec,
            "SizeLimit": SEGMENT, "SealTime": max.map_or("0001-01-01T00:00:00Z", |_| "2026-01-01T00:00:00Z"),
        }));
        disk.files.insert(format!("/data/raft/wal/{base:020}-{base:016x}.wal"), bytes);
    }
    let list = serde_json::json!({ "Segments": list }).to_string();
    disk.files.insert("/data/raft/wal/wal-meta.db".into(), bolt(4096, "wal-meta", &vec![("m".into(), list.into())]));
    disk
}

/// Files that change before each read, by the number of that read.
pub struct ChangingFiles<F>(pub Mutex<(Memory, usize)>, pub F);

impl<F: Fn(&mut Memory, usize) + Sync> FileReader for ChangingFiles<F> {
    fn list<'a>(&'a self, folder: &'a str) -> BoxFuture<'a, Result<Option<Vec<FolderEntry>>, ReadFailure>> {
        Box::pin(std::future::ready(super::finish(self.0.lock().unwrap().0.list(folder))))
    }

    fn read<'a>(&'a self, file: &'a str, offset: u64, length: usize) -> BoxFuture<'a, Result<Vec<u8>, ReadFailure>> {
        let (disk, reads) = &mut *self.0.lock().unwrap();
        *reads += 1;
        self.1(disk, *reads);
        Box::pin(std::future::ready(super::finish(disk.read(file, offset, length))))
    }
}

/// Files that go on with zeros until 1 GiB.
pub struct SparseFiles(pub Memory);

impl FileReader for SparseFiles {
    fn list<'a>(&'a self, folder: &'a str) -> BoxFuture<'a, Result<Option<Vec<FolderEntry>>, ReadFailure>> {
        let grow = |entries: Vec<FolderEntry>| {
            entries.into_iter().map(|entry| FolderEntry { size: 1 << 30, ..entry }).collect()
        };
        Box::pin(async move { Ok(self.0.list(folder).await?.map(grow)) })
    }

    fn read<'a>(&'a self, file: &'a str, offset: u64, length: usize) -> BoxFuture<'a, Result<Vec<u8>, ReadFailure>> {
        Box::pin(async move {
            let bytes = self.0.read(file, offset, length).await?;
            self.0.bytes.fetch_add(length - bytes.len(), std::sync::atomic::Ordering::Relaxed);
            Ok([vec![0; length - bytes.len()], bytes].into_iter().rev().flatten().collect())
        })
    }
}

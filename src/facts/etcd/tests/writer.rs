//! Data folders for tests.

use std::sync::LazyLock;

use crate::etcd::record::{self, CHAIN, ENTRY, METADATA, SNAPSHOT, STATE, encode, message};
use crate::etcd::{EtcdLog, read};
use crate::protobuf::push_varint;
use crate::testing::{Memory, finish};

pub const DB: &str = "/one/member/snap/db";
pub const FIRST: &str = "/one/member/wal/0000000000000000-0000000000000000.wal";

static REAL: LazyLock<Memory> = LazyLock::new(|| Memory::fixture("etcd-3.5"));

/// The folders that etcd 3.5 wrote.
pub fn real() -> Memory {
    Memory { files: REAL.files.clone(), ..Memory::default() }
}

pub fn look(disk: &Memory) -> EtcdLog {
    finish(read(disk, "/one", None))
}

/// Replaces each `old` in a file by as many other bytes.
pub fn patch(bytes: &mut [u8], old: &[u8], new: &[u8]) {
    let places: Vec<usize> = (0..bytes.len()).filter(|at| bytes[*at..].starts_with(old)).collect();
    assert!(!places.is_empty());
    for at in places {
        bytes[at..at + new.len()].copy_from_slice(new);
    }
}

/// A message as etcd 3.7 writes it, without the numbers that are 0.
fn sparse(numbers: &[u64], data: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for (key, number) in (1..).zip(numbers).filter(|(_, number)| **number != 0) {
        push_varint(&mut bytes, key << 3);
        push_varint(&mut bytes, *number);
    }
    bytes.extend(&message(&vec![0; numbers.len()], data)[2 * numbers.len()..]);
    bytes
}

fn nested(key: u8, data: &[u8]) -> Vec<u8> {
    let mut bytes = vec![key << 3 | 2];
    push_varint(&mut bytes, data.len() as u64);
    [&bytes, data].concat()
}

/// Writes the folder `/one` in the style of etcd 3.7.
pub struct WalWriter {
    pub disk: Memory,
    pub id: u64,
    pub term: u64,
    pub index: u64,
    /// The path of the last segment.
    pub path: String,
    segments: u64,
    commit: u64,
    crc: u32,
}

impl WalWriter {
    /// A member after its first start, at index 1, with a real database that has applied nothing.
    pub fn new() -> Self {
        let id = u64::from_str_radix(&finish(read(&*REAL, "/young", None)).member.unwrap(), 16).unwrap();
        let disk = Memory::default();
        let mut writer = Self { disk, id, term: 1, index: 0, path: FIRST.into(), segments: 1, commit: 0, crc: 0 };
        writer.disk.files.insert(DB.into(), REAL.files["/young/member/snap/db"].clone());
        writer.applied(0).record(CHAIN, &[]).record(METADATA, &sparse(&[id, 0xc1], &[])).record(SNAPSHOT, &[]);
        writer.change(0, id, r#"{"name":"one","peerURLs":["http://one"]}"#).commit(1);
        writer.term = 2;
        writer
    }

    pub fn file(&mut self, path: &str) -> &mut Vec<u8> {
        self.disk.files.entry(path.into()).or_default()
    }

    pub fn tail(&mut self) -> &mut Vec<u8> {
        self.file(&self.path.clone())
    }

    pub fn applied(&mut self, index: u64) -> &mut Self {
        patch(self.file(DB), b"consistent_index", &[&b"consistent_index"[..], &index.to_be_bytes()].concat());
        self
    }

    pub fn version(&mut self, version: &str) -> &mut Self {
        patch(self.file(DB), b"clusterVersion", format!("clusterVersion{version}").as_bytes());
        self
    }

    pub fn record(&mut self, kind: u64, data: &[u8]) -> &mut Self {
        let bytes = encode(kind, data, &mut self.crc);
        self.tail().extend(bytes);
        self
    }

    pub fn entry(&mut self, kind: u64, data: &[u8]) -> &mut Self {
        self.index += 1;
        self.record(ENTRY, &sparse(&[kind, self.term, self.index], data))
    }

    pub fn put(&mut self, count: usize, size: usize) -> &mut Self {
        (0..count).fold(self, |writer, _| writer.entry(0, &vec![b'x'; size]))
    }

    pub fn change(&mut self, kind: u64, id: u64, json: &str) -> &mut Self {
        self.entry(1, &sparse(&[0, kind, id], json.as_bytes()))
    }

    pub fn commit(&mut self, index: u64) -> &mut Self {
        self.commit = index;
        self.record(STATE, &sparse(&[self.term, 0, index], &[]))
    }

    /// Starts the next segment.
    pub fn cut(&mut self) -> &mut Self {
        self.path = format!("/one/member/wal/{:016x}-{:016x}.wal", self.segments, self.index + 1);
        self.segments += 1;
        let id = self.id;
        let commit = self.commit;
        self.record(CHAIN, &[]).record(METADATA, &sparse(&[id, 0xc1], &[])).commit(commit)
    }

    /// Records a snapshot, without its file.
    pub fn snapshot(&mut self, index: u64) -> &mut Self {
        self.index = self.index.max(index);
        self.record(SNAPSHOT, &sparse(&[index, self.term], &[]))
    }

    /// Writes a snapshot file, in which this member is alone and has `name`.
    pub fn snapshot_file(&mut self, index: u64, name: &str) -> &mut Self {
        let folder = |key: &str, inner| serde_json::json!({ "Children": { key: inner } });
        let keys = serde_json::json!({ "Children": {
            "raftAttributes": { "Value": r#"{"peerURLs":["http://one"]}"# },
            "attributes": { "Value": format!(r#"{{"name":"{name}"}}"#) },
        } });
        let root = folder("0", folder("members", folder(&format!("{:x}", self.id), keys)));
        let store = serde_json::json!({ "Root": root }).to_string();
        let data = [nested(1, store.as_bytes()), nested(2, &sparse(&[0, index, self.term], &[]))].concat();
        let path = format!("/one/member/snap/{:016x}-{index:016x}.snap", self.term);
        *self.file(&path) = message(&[record::checksum(0, &data).into()], &data);
        self
    }

    pub fn look(&self) -> EtcdLog {
        look(&self.disk)
    }
}

//! The files `TERM-INDEX.snap`, which hold the members in etcd's old store of version 2.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::log::WalPosition;
use super::members::{Attributes, Members};
use super::{record, wal};
use crate::ReadFailure;
use crate::disk::{FileReader, FolderEntry};
use crate::protobuf::{self, Field};

const MAX_SIZE: usize = 64 << 20;

#[derive(Debug)]
pub(super) struct Snapshot {
    pub at: WalPosition,
    /// `None` if the file does not have them.
    pub members: Option<Members>,
}

/// The snapshot files in a folder, newest first.
pub(super) fn newest(files: &[FolderEntry]) -> impl Iterator<Item = &FolderEntry> {
    files.iter().rev().filter(|file| wal::numbers(&file.name, ".snap").is_some())
}

/// Reads a file; `None` if it is corrupt or half written. etcd passes over such a file too.
pub(super) async fn read(
    disk: &dyn FileReader,
    folder: &str,
    file: &FolderEntry,
) -> Result<Option<Snapshot>, ReadFailure> {
    let path = format!("{folder}/{}", file.name);
    let size = usize::try_from(file.size).ok().filter(|size| *size <= MAX_SIZE);
    let size = size.ok_or_else(|| ReadFailure(format!("{path} is larger than refloat takes")))?;
    let bytes = wal::read(disk, &path, 0, size).await?;
    let Some(checked) = checked(&bytes) else { return Ok(None) };
    parse(checked).map(Some).ok_or_else(|| ReadFailure(format!("{path} has a format that refloat does not know")))
}

fn checked(mut bytes: &[u8]) -> Option<&[u8]> {
    let crc = record::tagged(&mut bytes, 0x08)?;
    let length = record::tagged(&mut bytes, 0x12)?;
    (length == bytes.len() as u64 && crc == u64::from(record::checksum(0, bytes))).then_some(bytes)
}

fn parse(snapshot: &[u8]) -> Option<Snapshot> {
    let mut store = &[][..];
    let mut at = WalPosition::default();
    for field in protobuf::fields(snapshot)? {
        match field {
            (1, Field::Bytes(bytes)) => store = bytes,
            (2, Field::Bytes(metadata)) => {
                for field in protobuf::fields(metadata)? {
                    match field {
                        (2, Field::Number(index)) => at.index = index,
                        (3, Field::Number(term)) => at.term = term,
                        _ => {}
                    }
                }
            }
            _ => {}
        }
    }
    (at.index > 0).then(|| Snapshot { at, members: members(store).filter(|members| !members.is_empty()) })
}

/// The way to `/0/members/ID/attributes`. The keys of users are skipped, and take no memory.
#[derive(Deserialize)]
struct Store {
    #[serde(rename = "Root")]
    root: Folder<Root>,
}

#[derive(Deserialize)]
struct Folder<T> {
    #[serde(rename = "Children")]
    children: T,
}

#[derive(Deserialize)]
struct Root {
    #[serde(rename = "0")]
    cluster: Folder<Cluster>,
}

#[derive(Deserialize)]
struct Cluster {
    members: Folder<BTreeMap<String, Folder<Keys>>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Keys {
    raft_attributes: Key,
    attributes: Option<Key>,
}

#[derive(Deserialize)]
struct Key {
    #[serde(rename = "Value")]
    json: String,
}

fn members(store: &[u8]) -> Option<Members> {
    let store: Store = serde_json::from_slice(store).ok()?;
    let member = |(id, Folder { children: keys }): (String, Folder<Keys>)| {
        let mut member: Attributes = serde_json::from_str(&keys.raft_attributes.json).ok()?;
        if let Some(key) = keys.attributes {
            member.name = serde_json::from_str::<Attributes>(&key.json).ok()?.name;
        }
        Some((u64::from_str_radix(&id, 16).ok()?, member))
    };
    store.root.children.cluster.children.members.children.into_iter().map(member).collect()
}

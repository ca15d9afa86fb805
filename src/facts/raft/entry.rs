//! Entries of the log and configurations, in their encodings.

use rmpv::ValueRef;
use rmpv::decode::read_value_ref_with_max_depth;
use serde::{Deserialize, Serialize};

use super::frames::CRC;
use crate::protobuf::varint;

/// The most bytes of a configuration, or of another record about the log.
pub(super) const MAX_RECORD: usize = 1 << 20;
/// The type of the entry with which a leader begins its term.
pub(super) const NO_OP: u64 = 1;

/// A server in a Raft configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RaftPeer {
    pub id: String,
    pub address: String,
    pub voter: bool,
}

/// The servers since an index.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Config {
    pub servers: Vec<RaftPeer>,
    pub since: u64,
}

/// The position and configuration of a snapshot or state file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Applied {
    pub term: u64,
    pub index: u64,
    pub config: Config,
}

/// An entry, without its command.
#[derive(Debug)]
pub(super) struct Entry {
    pub index: u64,
    pub term: u64,
    pub kind: Kind,
    /// The CRC-32C of its command; 0 without one. Servers that bootstrap together log different configurations.
    pub checksum: u32,
}

#[derive(Debug)]
pub(super) enum Kind {
    Plain,
    Servers(Vec<RaftPeer>),
    /// A type of a later version, which may change the servers.
    Unknown(u64),
}

impl Entry {
    /// Decodes the map that `raft.db` holds. It is flat, so its size bounds the memory.
    pub fn from_msgpack(mut bytes: &[u8]) -> Option<Self> {
        let count = bytes.split_off_first()?.checked_sub(0x80).filter(|count| *count < 16)?;
        let pairs = (0..count).map(|_| Some((scalar(&mut bytes)?, scalar(&mut bytes)?)));
        let map = ValueRef::Map(pairs.collect::<Option<_>>()?);
        let number = |name| field(&map, name)?.as_u64();
        Self::new(number("Index")?, number("Term")?, number("Type")?, raw(field(&map, "Data")?)?)
    }

    /// Decodes the first binary codec of raft-wal.
    pub fn from_binary(mut bytes: &[u8]) -> Option<Self> {
        let index = varint(&mut bytes)?;
        let term = varint(&mut bytes)?;
        let kind = varint(&mut bytes)?;
        let length = usize::try_from(varint(&mut bytes)?).ok()?;
        Self::new(index, term, kind, bytes.get(..length)?)
    }

    fn new(index: u64, term: u64, kind: u64, data: &[u8]) -> Option<Self> {
        let checksum = if kind == 0 { CRC.checksum(data) } else { 0 };
        let kind = match kind {
            0 | NO_OP | 4 => Kind::Plain,
            // Raft protocol 2 logs addresses without IDs.
            2 | 3 => Kind::Servers(Vec::new()),
            5 => Kind::Servers(servers(data)?),
            _ => Kind::Unknown(kind),
        };
        (index > 0).then_some(Self { index, term, kind, checksum })
    }
}

fn servers(data: &[u8]) -> Option<Vec<RaftPeer>> {
    let config = read_value_ref_with_max_depth(&mut data.get(..MAX_RECORD).unwrap_or(data), 16).ok()?;
    let server = |server| {
        let text = |name| String::from_utf8(raw(field(server, name)?)?.to_vec()).ok();
        Some(RaftPeer { id: text("ID")?, address: text("Address")?, voter: field(server, "Suffrage")?.as_u64()? == 0 })
    };
    match field(&config, "Servers")? {
        ValueRef::Nil => Some(Vec::new()),
        list => list.as_array()?.iter().map(server).collect(),
    }
}

/// Takes a value that is no list or map.
fn scalar<'a>(bytes: &mut &'a [u8]) -> Option<ValueRef<'a>> {
    match bytes.first()? {
        0x80..=0x9f | 0xdc..=0xdf => None,
        _ => read_value_ref_with_max_depth(bytes, 8).ok(),
    }
}

fn field<'a>(map: &'a ValueRef<'a>, name: &str) -> Option<&'a ValueRef<'a>> {
    let ValueRef::Map(pairs) = map else { return None };
    pairs.iter().find(|(key, _)| raw(key) == Some(name.as_bytes())).map(|(_, value)| value)
}

/// The bytes of a value. Go writes them as a string, as binary or as nil.
fn raw<'a>(value: &'a ValueRef<'a>) -> Option<&'a [u8]> {
    match value {
        ValueRef::String(text) => Some(text.as_bytes()),
        ValueRef::Binary(bytes) => Some(bytes),
        ValueRef::Nil => Some(&[]),
        _ => None,
    }
}

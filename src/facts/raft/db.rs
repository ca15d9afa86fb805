//! The log in `raft.db`, and the state file. Both are Bolt databases.

use super::entry::{Applied, Config, Entry, MAX_RECORD, RaftPeer};
use super::skim::Landmarks;
use super::walk::Walk;
use crate::bolt::{BoltBucket, BoltTransaction};
use crate::disk::FileReader;
use crate::protobuf::{Field, fields};
use crate::{FormatFault, ReadFailure};

/// The bucket that makes a file what it is; `None` if the file is new and has no bucket yet.
pub(super) async fn main_bucket(
    bolt: &mut BoltTransaction<'_>,
    path: &str,
    name: &str,
) -> Result<Option<BoltBucket>, FormatFault> {
    match bolt.bucket(name.as_bytes()).await? {
        None if !bolt.is_blank().await? => {
            Err(ReadFailure(format!("{path} has an unknown layout: no bucket {name}")).into())
        }
        bucket => Ok(bucket),
    }
}

/// Walks the entries of `raft.db`.
pub(super) async fn walk(
    disk: &dyn FileReader,
    bolt: &mut BoltTransaction<'_>,
    path: &str,
    walk: &mut Walk,
) -> Result<(), FormatFault> {
    // first, since each election moves it
    let freelist = bolt.check_freelist().await;
    if let Some(logs) = main_bucket(bolt, path, "logs").await? {
        let mut cursor = logs.backwards();
        let mut has_searched = false;
        while !walk.is_done() {
            if walk.is_long()
                && !std::mem::replace(&mut has_searched, true)
                && let Some(landmarks) = Landmarks::find(disk, path).await
            {
                return landmarks.visit(bolt, &logs, path, walk).await.and(freelist);
            }
            if walk.has_tail() {
                bolt.read_ahead();
            }
            let Some((key, value)) = bolt.previous(&mut cursor).await? else { break };
            let key = key.try_into().map_err(|_| FormatFault::Damaged(format!("{path} has a key that is no index")))?;
            walk.take(path, u64::from_be_bytes(key), Entry::from_msgpack(&value), value.len())?;
        }
        while walk.is_done()
            && let Ok(Some((_, value))) = bolt.previous(&mut cursor).await
            && walk.glance(Entry::from_msgpack(&value), value.len())
        {}
    }
    walk.finish(path)?;
    freelist
}

/// The term and index of the last entry in `raft.db`, if that can be read.
pub(super) async fn last(disk: &dyn FileReader, path: &str, size: u64) -> Option<(u64, u64)> {
    let mut bolt = BoltTransaction::open(disk, path, size).await.ok()?;
    let logs = bolt.bucket(b"logs").await.ok()??;
    let (_, value) = bolt.previous(&mut logs.backwards()).await.ok()??;
    Entry::from_msgpack(&value).map(|entry| (entry.term, entry.index))
}

/// The last entry that a state file has applied, if a server can start from that file.
pub(super) async fn state(bolt: &mut BoltTransaction<'_>, path: &str) -> Result<Applied, FormatFault> {
    let applied = applied(bolt, path).await?;
    bolt.check_freelist().await?;
    Ok(applied)
}

/// The last entry that a state file has applied.
pub(super) async fn applied(bolt: &mut BoltTransaction<'_>, path: &str) -> Result<Applied, FormatFault> {
    let Some(bucket) = main_bucket(bolt, path, "config").await? else { return Ok(Applied::default()) };
    let indexes = bolt.get(&bucket, b"latest_indexes").await?.unwrap_or_default();
    let config = bolt.get(&bucket, b"latest_config").await?.unwrap_or_default();
    decode(&indexes, &config)
        .ok_or_else(|| FormatFault::Damaged(format!("{path} is corrupt in its last index or its servers")))
}

/// Decodes two messages of Protocol Buffers, which leave out a 0.
fn decode(indexes: &[u8], config: &[u8]) -> Option<Applied> {
    if indexes.len() + config.len() > MAX_RECORD {
        return None;
    }
    let indexes = fields(indexes)?;
    let config = fields(config)?;
    let servers = all_bytes(&config, 2).map(|server| {
        let server = fields(server)?;
        let text = |key| String::from_utf8(all_bytes(&server, key).last()?.to_vec()).ok();
        Some(RaftPeer { id: text(2)?, address: text(3)?, voter: number(&server, 1)? == 0 })
    });
    let config = Config { servers: servers.collect::<Option<_>>()?, since: number(&config, 1)? };
    Some(Applied { term: number(&indexes, 1)?, index: number(&indexes, 2)?, config })
}

fn number(message: &[(u64, Field<'_>)], key: u64) -> Option<u64> {
    match message.iter().rfind(|field| field.0 == key) {
        None => Some(0),
        Some((_, Field::Number(number))) => Some(*number),
        Some(_) => None,
    }
}

fn all_bytes<'a>(message: &'a [(u64, Field<'a>)], key: u64) -> impl Iterator<Item = &'a [u8]> {
    message.iter().filter_map(move |field| match field {
        (own, Field::Bytes(bytes)) if *own == key => Some(*bytes),
        _ => None,
    })
}

//! The database `snap/db`. Only its bookkeeping and the way to its newest key are read.

use super::members::Members;
use crate::bolt::BoltTransaction;
use crate::disk::FileReader;
use crate::{FormatFault, ReadFailure};
use refloat_base::words::version_numbers;

/// The most bytes in the bucket of members.
const MAX_MEMBERS: usize = 1 << 20;

#[derive(Debug, Default)]
pub(super) struct Database {
    /// Whether a cluster has ever worked with it.
    pub used: bool,
    /// Whether authentication is on.
    pub auth: bool,
    /// Whether etcd wrote meanwhile. Then it works, and the other fields prove no damage.
    pub busy: bool,
    /// The major and minor version of the cluster.
    pub version: Option<(u64, u64)>,
    /// The index of the last entry that it holds.
    pub applied: u64,
    pub members: Members,
}

pub(super) async fn read(disk: &dyn FileReader, path: &str, size: u64) -> Result<Database, FormatFault> {
    if size == 0 {
        return Ok(Database::default());
    }
    let mut bolt = BoltTransaction::open(disk, path, size).await?;
    let found = inspect(&mut bolt, path).await;
    if !bolt.changed().await? {
        return found;
    }
    Ok(Database { busy: true, ..found.unwrap_or_else(|_| Database { used: true, ..Database::default() }) })
}

async fn inspect(bolt: &mut BoltTransaction<'_>, path: &str) -> Result<Database, FormatFault> {
    let foreign = |what: &str| ReadFailure(format!("{path} has {what} in a format that refloat does not know"));
    let mut found = Database::default();
    if let Some(version) = value(bolt, b"cluster", b"clusterVersion").await? {
        let numbers = version_numbers(&String::from_utf8_lossy(&version));
        found.used = true;
        found.version = numbers.get(..2).map(|two| (two[0].into(), two[1].into()));
    }
    found.auth = value(bolt, b"auth", b"authEnabled").await?.is_some_and(|on| on == [1]);
    if let Some(index) = value(bolt, b"meta", b"consistent_index").await? {
        found.applied = u64::from_be_bytes(index.try_into().map_err(|_| foreign("its index"))?);
    }
    if let Some(bucket) = bolt.bucket(b"members").await? {
        let mut cursor = bucket.backwards();
        let mut size = 0;
        while let Some((id, json)) = bolt.previous(&mut cursor).await? {
            size += json.len();
            let id =
                if size <= MAX_MEMBERS { u64::from_str_radix(&String::from_utf8_lossy(&id), 16).ok() } else { None };
            let (id, member) = id.zip(serde_json::from_slice(&json).ok()).ok_or_else(|| foreign("its members"))?;
            found.members.insert(id, member);
        }
    }
    if let Some(bucket) = bolt.bucket(b"key").await? {
        found.used |= bolt.previous(&mut bucket.backwards()).await?.is_some();
    }
    bolt.check_freelist().await?;
    Ok(found)
}

async fn value(bolt: &mut BoltTransaction<'_>, bucket: &[u8], key: &[u8]) -> Result<Option<Vec<u8>>, FormatFault> {
    let Some(bucket) = bolt.bucket(bucket).await? else { return Ok(None) };
    bolt.get(&bucket, key).await
}

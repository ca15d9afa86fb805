//! The data folder of an etcd member: its write-ahead log, its snapshots and its database.

mod database;
mod folder;
mod log;
mod members;
mod record;
mod snapshot;
mod takeover;
#[cfg(test)]
mod tests;
mod verdict;
mod wal;

use serde::{Deserialize, Serialize};

use super::disk::FileReader;
use super::{FormatFault, LogState};
use folder::Folder;
pub use log::WalPosition;
pub use members::WalMember;
pub use takeover::WalTakeover;

/// The most readings that are made to get the same fault twice.
const READINGS: usize = 4;

/// One member's copy of the log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct EtcdLog {
    /// The state of the log.
    pub state: LogState,
    /// The reason why the state is unknown.
    pub error: Option<String>,
    /// The reason why the log is damaged.
    pub damage: Option<String>,
    /// Whether `member` is a file, with which etcd cannot start. The state is then empty.
    pub fenced: Option<bool>,
    /// The cluster's ID, in hex.
    pub cluster: Option<String>,
    /// The member's ID, in hex.
    pub member: Option<String>,
    /// The term of the last entry.
    pub term: Option<u64>,
    /// The index of the last entry.
    pub index: Option<u64>,
    /// The start of each of the last 64 terms, as `{ term, index }`.
    pub terms: Vec<WalPosition>,
    /// The last index that is known to be committed.
    pub commit: Option<u64>,
    /// The index of its newest snapshot, or 0.
    pub snapshot: Option<u64>,
    /// The first bytes of an early entry, in hex. They tell two histories with one cluster ID apart.
    pub mark: Option<String>,
    /// The index of that entry, if it is committed.
    pub mark_at: Option<u64>,
    /// The first bytes of the first entry with data of each of the last terms, by `TERM@INDEX`. They differ if disks went
    /// back in time, and a term was elected twice.
    pub marks: std::collections::BTreeMap<String, String>,
    /// The `{ term, index }` of each committed entry that removes a member, by the member's ID.
    pub removed: std::collections::BTreeMap<String, WalPosition>,
    /// The latest configuration, as a list of `{ id, name, urls, learner }`.
    pub members: Option<Vec<WalMember>>,
    /// Whether the database has data and is intact.
    pub db: Option<bool>,
    /// The index of the last entry in the database, if that has data and is intact.
    pub applied: Option<u64>,
    /// Whether the database has authentication turned on.
    pub auth: Option<bool>,
    /// Whether etcd has ever run on this data.
    pub started: Option<bool>,
    /// The bytes of the WAL, the snapshots and the database.
    pub size: Option<u64>,
    /// The bytes of the database.
    pub db_size: Option<u64>,
    /// Records that promote the member and commit its whole log, with their place: `{ file, offset, base64 }`.
    pub takeover: Option<WalTakeover>,
    /// Whether entries that the database has were left unread, so that damage there is not seen.
    pub skimmed: bool,
}

/// Reads the member in the data folder. `wal` is the folder of its WAL, if that lies elsewhere.
pub async fn read(disk: &dyn FileReader, data: &str, wal: Option<&str>) -> EtcdLog {
    // A member that runs can be caught in the middle of a write. So a fault counts only if all stays as it is.
    let mut before = None;
    for _ in 0..READINGS {
        let (now, end) = match folder::read(disk, data, wal).await {
            Ok(Some(folder)) => (describe(&folder), folder.log.end),
            Ok(None) => return fenced(),
            Err(unread) => (unknown(unread.0), 0),
        };
        if matches!(now.state, LogState::Read | LogState::Empty) {
            return now;
        }
        let seen = Some((now.error.clone(), now.damage.clone(), end));
        if seen == before {
            return now;
        }
        before = seen;
    }
    let last = before.and_then(|(error, damage, _)| error.or(damage)).unwrap_or_default();
    unknown(format!("{data} kept changing while it was read; at last it seemed that {last}"))
}

fn unknown(error: String) -> EtcdLog {
    EtcdLog { error: Some(error), ..EtcdLog::default() }
}

fn fenced() -> EtcdLog {
    EtcdLog {
        state: LogState::Empty,
        fenced: Some(true),
        term: Some(0),
        index: Some(0),
        commit: Some(0),
        snapshot: Some(0),
        members: Some(Vec::new()),
        db: Some(false),
        auth: Some(false),
        started: Some(false),
        size: Some(0),
        db_size: Some(0),
        ..EtcdLog::default()
    }
}

fn describe(folder: &Folder) -> EtcdLog {
    let log = &folder.log;
    let members = verdict::members(folder);
    let (state, error, damage) = match verdict::state(folder, members.as_deref()) {
        Ok(state) => (state, None, None),
        Err(FormatFault::Unread(unread)) => (LogState::Unknown, Some(unread.0), None),
        Err(FormatFault::Damaged(how)) => (LogState::Damaged, None, Some(how)),
    };
    let last = match state {
        LogState::Empty => Some(WalPosition::default()),
        _ => (verdict::whole_log(folder).is_ok() && verdict::has_entries(folder)).then(|| log.last()),
    };
    // With an error, a part of the log must not pass for all of it.
    let known = error.is_none() || last.is_some();
    let files = folder.snap_files.iter().chain(&folder.wal_files);
    EtcdLog {
        fenced: Some(false),
        cluster: log.ids.map(|[_, cluster]| format!("{cluster:x}")),
        member: log.ids.map(|[member, _]| format!("{member:x}")),
        term: last.map(|last| last.term),
        index: last.map(|last| last.index),
        terms: if state == LogState::Read { log.terms.clone() } else { Vec::new() },
        commit: known.then_some(log.commit),
        snapshot: known.then_some(log.snapshot.index),
        mark: log.mark.clone().map(|(_, mark)| mark),
        mark_at: log.mark.as_ref().map(|(index, _)| *index).filter(|index| *index <= log.commit),
        marks: log.marks.iter().map(|(at, mark)| (format!("{}@{}", at.term, at.index), mark.clone())).collect(),
        removed: log.removed(),
        members: match members {
            Some(members) if known => Some(members),
            _ => error.is_none().then(Vec::new),
        },
        db: match &folder.db {
            Ok(db) => Some(db.used),
            Err(FormatFault::Damaged(_)) => Some(false),
            Err(FormatFault::Unread(_)) => None,
        },
        applied: folder.db.as_ref().ok().filter(|db| db.used).map(|db| db.applied),
        auth: match &folder.db {
            Ok(db) => Some(db.auth),
            Err(FormatFault::Damaged(_)) => Some(false),
            Err(FormatFault::Unread(_)) => None,
        },
        started: known.then_some(log.mark.is_some()),
        size: Some(files.fold(0, |sum: u64, file| sum.saturating_add(file.size))),
        db_size: Some(folder.db_size),
        takeover: match folder.segments.last() {
            Some(segment) if state == LogState::Read => takeover::of(log, &segment.name),
            _ => None,
        },
        skimmed: log.has_skipped,
        state,
        error,
        damage,
    }
}

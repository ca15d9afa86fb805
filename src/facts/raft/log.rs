//! The fact, and the verdict that leads to it.

use serde::{Deserialize, Serialize};

use super::entry::{Applied, RaftPeer};
use super::snapshots::Base;
use super::walk::{EntryChecksums, LogExtent, Walk};
use crate::etcd::WalPosition;
use crate::{FormatFault, LogState};

/// One server's copy of the log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RaftLog {
    /// The state of the log.
    pub state: LogState,
    /// The reason why the state is unknown.
    pub error: Option<String>,
    /// The reason why the log is damaged.
    pub damage: Option<String>,
    /// `raft.db` or `wal`.
    pub store: Option<String>,
    /// The term of the last entry or snapshot; 0 if it is empty.
    pub term: Option<u64>,
    /// The index of the last entry. A damaged log has its term and index if they could still be read.
    pub index: Option<u64>,
    /// The start of each of the last 64 terms, as `{ term, index }`; empty unless the state is read. Only 1 MiB of entries
    /// before the snapshot is read.
    pub terms: Vec<WalPosition>,
    /// On request, the CRC-32C of each command in the last 2,048 entries that were read, as `{ term, index, crc }`.
    pub checksums: Vec<EntryChecksums>,
    /// The latest configuration, as a list of `{ id, address, voter }`; empty under Raft protocol 2.
    pub servers: Option<Vec<RaftPeer>>,
    /// The index of that configuration.
    pub since: Option<u64>,
    /// The index of the newest snapshot, or the last one that the state file has applied.
    pub applied: Option<u64>,
    /// The `term`, `index`, `servers` and `since` of that snapshot or state, if it is sound.
    pub floor: Option<SnapshotBase>,
    /// Whether a `peers.json` waits for the next start.
    pub pending: Option<bool>,
    /// Whether the middle of a long log was left unread, so that damage there is not seen.
    pub skimmed: bool,
}

/// The part of a copy that a server can start from without its log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SnapshotBase {
    pub term: u64,
    pub index: u64,
    pub servers: Vec<RaftPeer>,
    pub since: u64,
}

impl From<Applied> for SnapshotBase {
    fn from(Applied { term, index, config }: Applied) -> Self {
        Self { term, index, servers: config.servers, since: config.since }
    }
}

impl RaftLog {
    /// Joins the snapshots with the entries above them. `fault` is what ended the walk.
    pub(super) fn judge(base: &Base, walk: &Walk, fault: Option<FormatFault>) -> Self {
        let newest = base.newest.as_ref();
        let logged = walk.last();
        let is_covered = logged.is_some_and(|(_, index)| index >= base.index);
        let damage = match fault {
            Some(FormatFault::Unread(error)) => return Self::unknown(error.0),
            Some(FormatFault::Damaged(damage)) if logged.is_none() => Some(damage),
            Some(FormatFault::Damaged(damage)) => base.flaw.clone().or(Some(damage)),
            None => {
                if base.fatal || !is_covered {
                    base.flaw.clone()
                } else {
                    None
                }
            }
        };
        let last = if is_covered { logged } else { logged.and(newest).map(|newest| (newest.term, newest.index)) };
        // An older snapshot takes the place of one that does not tell.
        let config = last.and_then(|_| walk.config(newest.or(base.sound.as_ref())));
        let state = match last {
            _ if damage.is_some() => LogState::Damaged,
            Some((_, 0)) => LogState::Empty,
            _ => LogState::Read,
        };
        Self {
            state,
            damage,
            term: last.map(|last| last.0),
            index: last.map(|last| last.1),
            terms: if state == LogState::Read { walk.terms(base.sound.as_ref()) } else { Vec::new() },
            checksums: walk.checksums(),
            skimmed: walk.has_leapt,
            since: config.as_ref().map(|config| config.since),
            servers: config.map(|config| config.servers),
            applied: newest
                .or(if state == LogState::Read { base.sound.as_ref() } else { None })
                .map(|point| point.index),
            // an older snapshot will not do, since a leader sends its newest to each new server
            floor: base
                .sound
                .clone()
                .filter(|snapshot| snapshot.index > 0 && base.flaw.is_none())
                .map(SnapshotBase::from),
            ..Self::default()
        }
    }

    /// The log of a server that has applied all of it.
    pub(super) fn of(applied: Applied) -> Self {
        let mut walk = Walk::down_to(applied.index, LogExtent::Whole);
        let fault = walk.finish("").err();
        Self::judge(&Base::sound(applied), &walk, fault)
    }

    pub(super) fn unknown(error: String) -> Self {
        Self { error: Some(error), ..Self::default() }
    }
}

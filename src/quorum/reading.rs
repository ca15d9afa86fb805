//! The input of the reasoning: a reading of each server, and the choices of a person.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::advice::CauseCode;
use super::host_set::HostSet;

/// All that is known of a cluster.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields, expecting = "struct Cluster")]
#[expect(clippy::struct_excessive_bools, reason = "they are keys of the language")]
pub struct ClusterReading {
    pub servers: Vec<ServerReading>,
    /// The name of the product, for the summary.
    pub product: Option<String>,
    pub moved_votes: MovedVotes,
    /// Whether a running server tells its last entry.
    pub can_ask: bool,
    /// Whether a forced quorum can replace a corrupt log, and start from the snapshot beside it.
    pub starts_from_snapshot: bool,
    /// The only stopped servers that may be started.
    pub only: Option<HostSet>,
    /// The servers that a person gives up.
    pub lost: Option<HostSet>,
    /// The server whose history stays, if there are two.
    pub history: Option<String>,
    /// The last entry of the copy that a recovery kept.
    pub recovered_at: Option<RaftPosition>,
    /// The checksums of that copy.
    pub recovered_checksums: Vec<TermChecksums>,
    /// Marks of that copy. A log that lacks one has begun anew, and may have other writes however short it is.
    pub recovered_marks: BTreeMap<String, serde_json::Value>,
    /// The summary of an alarm with which the product refuses all writes.
    pub alarm: Option<String>,
    /// Whether disks of members that are no host of the readings are known to exist.
    pub scaled_down: bool,
    /// Whether an outsider has no leader, and may be of the cluster that a person means.
    pub other_is_down: bool,
    /// The servers of further causes, by code. These keep the cluster from being healthy, and block no way.
    pub concerns: BTreeMap<String, HostSet>,
    /// Whether no recovery but a restore would run until a person has acted.
    pub halted: bool,
    /// Whether the readings do not fit this setup, so that they tell no state.
    pub opaque: bool,
    /// Whether another service keeps the data. Then there are no copies, and one server is enough.
    pub stores_elsewhere: bool,
    /// Whether each start gives a server a new address, as in pods. A lone server has not moved then: no peer dials it.
    #[serde(skip)]
    pub addresses_change: bool,
}

/// Whether a server takes part in elections from a new address.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "snake_case")]
pub enum MovedVotes {
    /// The others look its address up by its ID.
    Always,
    /// It dials the others. So two servers that have both moved cannot talk, and no leader can send it a snapshot.
    WithUnmoved,
    /// It has no vote at a new address; the default.
    #[default]
    Never,
}

/// The reading of one host.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields, expecting = "struct Reading")]
#[expect(clippy::struct_excessive_bools, reason = "they are keys of the language")]
pub struct ServerReading {
    /// The name of the host.
    pub name: String,
    /// The state of the server.
    pub state: ProcessState,
    /// Its ID in Raft.
    pub id: Option<String>,
    /// The address at which it listens for Raft now; for an unreachable host, the best guess.
    pub address: Option<String>,
    /// Its role; `server` by default.
    #[serde(default)]
    pub role: ServerRole,
    /// The address or ID of the leader that it knows.
    pub leader: Option<String>,
    /// Its log, as the fact `raft_log` gives it; unknown by default.
    #[serde(default)]
    pub log: LogReading,
    /// The index of its latest configuration. It shows which servers the cluster has dropped.
    pub since: Option<u64>,
    /// The checksums of its last entries, for a duty. If one differs from the kept copy's at the same term and index, its
    /// fence loses writes.
    #[serde(default)]
    pub checksums: Vec<TermChecksums>,
    /// The `term` and `index` that `raft/note-last-entry` has left. No quorum is forced if no copy reaches that entry, or
    /// if the note is unreadable.
    pub noted: Option<RecoveryNote>,
    /// Digests by name. Two copies with different digests under one name have different histories.
    #[serde(default)]
    pub marks: BTreeMap<String, serde_json::Value>,
    /// The cause code of something that a person must mend before it can start or work.
    pub obstacle: Option<String>,
    /// The evidence, for the table.
    pub why: Option<String>,
    /// A part of it that could not be compared with the other servers, and why. It changes no advice.
    #[serde(skip)]
    pub uncompared: Option<String>,
    /// A copy that an earlier run has left. It changes no advice.
    #[serde(skip)]
    pub fenced: Option<SetAsideLog>,
    /// Whether its copy counts as corrupt only because the server fails on it. It changes no advice.
    #[serde(skip)]
    pub fails_on_data: bool,
    /// Whether its disk has no room for an entry.
    #[serde(default)]
    pub full: bool,
    /// Whether the product keeps it from joining a working cluster with this data.
    #[serde(default)]
    pub too_old: bool,
    /// The Raft addresses that it has tried, as the lists `open`, `silent`, `refused`, `not_down` and `untried`.
    #[serde(default)]
    pub ports: TriedPorts,
    /// The result of a consistent read through it: `ok`, `hung` or `refused`. The state `healthy` requires it.
    pub serves: Option<ServingState>,
    /// Whether `address` is only a guess. If such a server has the newest copy and seems to have moved, no quorum is
    /// forced.
    #[serde(default)]
    pub address_guessed: bool,
    /// Whether its data cannot be moved aside, as on a read-only disk. No quorum is forced that would have to fence it.
    #[serde(default)]
    pub unfenceable: bool,
    /// Whether it is unreachable though its disk is known to exist, as with a stopped pod. No quorum is forced until a person
    /// names `lost`.
    #[serde(default)]
    pub parked: bool,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, Serialize, PartialEq, Eq)]
#[serde(rename_all = "snake_case")]
pub enum ProcessState {
    /// It answers.
    Running,
    /// It takes no part in Raft until somebody starts or unseals it.
    Stopped,
    /// Its process runs and does not answer, so it may still vote.
    Hung,
    /// Its host cannot be reached.
    #[default]
    Silent,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, Serialize, PartialEq, Eq)]
#[serde(rename_all = "snake_case")]
pub enum ServerRole {
    /// It is meant to vote.
    #[default]
    Server,
    /// It has a copy, and is meant not to vote.
    Observer,
    /// It is no server of this cluster: a client agent, or a server of another datacenter.
    Outsider,
}

#[derive(Clone, Copy, Debug, Deserialize, Serialize, PartialEq, Eq)]
#[serde(rename_all = "snake_case")]
pub enum ServingState {
    Ok,
    Hung,
    /// It has refused the connection or the request.
    Refused,
}

/// A server's Raft log. It takes the result of the probe `raft_log`, and ignores other keys.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default, expecting = "struct Log")]
pub struct LogReading {
    /// Without it, a log with an index was read.
    pub state: Option<LogKind>,
    pub term: Option<u64>,
    pub index: Option<u64>,
    /// An index that is known to be committed.
    pub applied: Option<u64>,
    /// The index of its newest snapshot. A server with a shorter log needs that snapshot from it.
    pub snapshot: Option<u64>,
    /// The first entries of its last terms, as far as they are known.
    pub terms: Vec<RaftPosition>,
    /// Its latest configuration.
    pub servers: Vec<RaftMember>,
    /// Its sound snapshot. It counts only if the log is corrupt.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub floor: Option<SnapshotFloor>,
}

/// The last entry of a snapshot, and its configuration with the index of that.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default, expecting = "struct Floor")]
pub struct SnapshotFloor {
    pub term: u64,
    pub index: u64,
    pub servers: Vec<RaftMember>,
    pub since: u64,
}

#[derive(Clone, Copy, Debug, Deserialize, Serialize, PartialEq, Eq)]
#[serde(rename_all = "snake_case")]
pub enum LogKind {
    Read,
    Empty,
    Damaged,
    Unknown,
}

/// The last entry of a log. Raft compares logs in this order.
#[derive(Clone, Copy, Debug, Deserialize, Serialize, PartialEq, Eq, PartialOrd, Ord)]
#[serde(expecting = "struct Position")]
pub struct RaftPosition {
    pub term: u64,
    pub index: u64,
}

/// The checksums of the entries of one term, from `index` on.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(expecting = "struct Checksums")]
pub struct TermChecksums {
    pub term: u64,
    pub index: u64,
    pub crc: Vec<u32>,
}

/// The note that a recovery has left on a server.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
#[serde(untagged, expecting = "data did not match any variant of untagged enum Note")]
pub enum RecoveryNote {
    Entry(RaftPosition),
    /// There is a note, and it tells no entry.
    Unread(#[serde(serialize_with = "unread")] serde::de::IgnoredAny),
}

fn unread<S: serde::Serializer>(_: &impl Sized, to: S) -> Result<S::Ok, S::Error> {
    to.serialize_str("unread")
}

/// An entry of a Raft configuration.
#[derive(Clone, Debug, Deserialize, Serialize, PartialEq, Eq)]
#[serde(expecting = "struct Member")]
pub struct RaftMember {
    #[serde(default)]
    pub id: String,
    #[serde(default)]
    pub address: String,
    pub voter: bool,
}

/// A log that was moved aside, or a backup of the data folder.
#[derive(Clone, Debug)]
pub struct SetAsideLog {
    pub file: String,
    /// The last entry of a log. A backup is not read.
    pub last: Option<RaftPosition>,
}

/// The Raft addresses that a host has tried, by their answer.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields, expecting = "struct Ports")]
pub struct TriedPorts {
    pub open: Vec<String>,
    pub silent: Vec<String>,
    pub refused: Vec<String>,
    /// The open ones, and those that could not be tried.
    pub not_down: Vec<String>,
    /// Each that could not be tried, followed by a space and the reason.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub untried: Vec<String>,
}

/// The least number of voters that elect a leader and commit an entry.
pub(super) fn majority(voters: usize) -> usize {
    voters / 2 + 1
}

impl RaftMember {
    /// Whether two configurations may mean the same server. A wiped server has a new ID, and a moved one a new address.
    pub(super) fn resembles(&self, other: &Self) -> bool {
        self.id == other.id || self.address == other.address
    }
}

impl PartialEq for ServerReading {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl ServerReading {
    pub fn has_obstacle(&self, cause: impl CauseCode) -> bool {
        self.obstacle.as_deref() == Some(cause.code())
    }

    /// The kind of its copy. One that lacks its last entry or its configuration is unknown.
    pub(super) fn kind(&self) -> LogKind {
        match (self.log.state, self.position()) {
            _ if self.state == ProcessState::Silent => LogKind::Unknown,
            (Some(kind), _) if kind != LogKind::Read => kind,
            (_, Some(RaftPosition { index: 0, .. })) => LogKind::Empty,
            (_, Some(_)) if !self.log.servers.is_empty() => LogKind::Read,
            _ => LogKind::Unknown,
        }
    }

    pub(super) fn is_read(&self) -> bool {
        self.kind() == LogKind::Read
    }

    /// Whether its copy is corrupt, and does not even show its last entry.
    pub(super) fn is_blind(&self) -> bool {
        self.kind() == LogKind::Damaged && self.position().is_none()
    }

    pub(super) fn position(&self) -> Option<RaftPosition> {
        let is_told = self.state != ProcessState::Silent && self.log.state != Some(LogKind::Unknown);
        is_told.then_some(RaftPosition { term: self.log.term?, index: self.log.index? })
    }

    pub(super) fn is_reachable(&self) -> bool {
        self.state != ProcessState::Silent
    }

    pub(super) fn runs(&self) -> bool {
        matches!(self.state, ProcessState::Running | ProcessState::Hung)
    }

    /// Whether it works, or would once it is started.
    pub(super) fn is_able(&self) -> bool {
        matches!(self.state, ProcessState::Running | ProcessState::Stopped) && self.obstacle.is_none() && !self.full
    }

    /// The voters of its own configuration.
    pub(super) fn voters(&self) -> impl Iterator<Item = &RaftMember> {
        self.log.servers.iter().filter(|member| member.voter)
    }

    /// Whether both have the same configuration. Servers that bootstrap together list it in different orders.
    pub(super) fn has_members_of(&self, other: &Self) -> bool {
        let own = &self.log.servers;
        let theirs = &other.log.servers;
        own.len() == theirs.len() && own.iter().all(|member| theirs.contains(member))
    }

    pub(super) fn has_id(&self, id: &str) -> bool {
        self.id.as_deref() == Some(id)
    }

    pub(super) fn is_at(&self, address: &str) -> bool {
        self.address.as_deref() == Some(address)
    }

    /// Whether it is this member. Raft knows a server by its ID.
    pub(super) fn is(&self, member: &RaftMember) -> bool {
        if self.id.is_some() { self.has_id(&member.id) } else { self.is_at(&member.address) }
    }

    /// Whether requests for this member may get to it.
    pub(super) fn may_answer_for(&self, member: &RaftMember) -> bool {
        self.has_id(&member.id) || self.is_at(&member.address)
    }

    /// Whether it has tried another server in vain. The port of a stopped one refuses, and that is no fault.
    pub fn misses(&self, other: &Self) -> bool {
        let has_it = |tried: &[String]| tried.iter().any(|address| other.is_at(address));
        self != other
            && (has_it(&self.ports.silent) || (other.state == ProcessState::Running && has_it(&self.ports.refused)))
    }

    pub(super) fn is_linked_to(&self, other: &Self) -> bool {
        !self.misses(other) && !other.misses(self)
    }
}

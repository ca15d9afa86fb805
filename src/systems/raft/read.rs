//! Reads what a server knows of Raft: its figures, its log, the note of a recovery, and the ports of the others.

use serde::Deserialize;

use crate::host::{HostAnswer, InspectedHost, NoAnswer, ReadOnlyScript};
use crate::text::mentions;
use refloat_facts::LogState;
use refloat_facts::last_exit::Leaderless;
use refloat_facts::raft::RaftLog;
use refloat_quorum::{self as quorum, LogKind, LogReading, RaftMember, RaftPosition, RecoveryNote, TriedPorts};

/// The remark on a log whose middle was left unread.
pub const SKIMMED: &str = "its long log was read in part; a start checks the rest";

const REACH: ReadOnlyScript = ReadOnlyScript { name: "reach.sh", text: include_str!("reach.sh") };
const AGENTS: ReadOnlyScript = ReadOnlyScript { name: "agents.sh", text: include_str!("agents.sh") };

/// The figures of the Raft library of Consul and Nomad in a running server.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct RaftStats {
    pub term: u64,
    pub index: u64,
    pub applied: Option<u64>,
    #[serde(default)]
    pub leader: String,
    #[serde(default)]
    pub servers: Vec<RaftMember>,
    /// The members of its gossip that are alive, and those that have failed.
    #[serde(default)]
    pub alive: usize,
    #[serde(default)]
    pub failed: usize,
    /// The time since its last contact with a leader, or with a candidate that got its vote.
    pub leaderless: Option<Leaderless>,
}

/// Reads `never`, or a duration of Go such as `1m3.5s`.
fn last_contact(text: &str) -> Option<Leaderless> {
    if text == "never" {
        return Some(Leaderless { seconds: 0, since_start: true });
    }
    let seconds = text.parse::<jiff::SignedDuration>().ok()?.as_secs().try_into().ok()?;
    Some(Leaderless { seconds, since_start: false })
}

impl RaftStats {
    /// Runs shell text that prints them, such as `consul info`. A test describes it as `raft.sh`.
    pub async fn ask(host: &InspectedHost<'_>, command: &'static str) -> HostAnswer<Self> {
        let text = host.script(ReadOnlyScript { name: "raft.sh", text: command }, &[]).await?.text()?;
        Self::parse(&text).ok_or_else(|| NoAnswer::Unknown("it does not tell its Raft state".to_owned()))
    }

    /// Reads `name = value` lines, or the JSON of a test.
    pub fn parse(text: &str) -> Option<Self> {
        if text.starts_with('{') {
            return serde_json::from_str(text).ok();
        }
        let pairs = text.lines().filter_map(|line| line.split_once('='));
        let value = |name: &str| pairs.clone().find(|(key, _)| key.trim() == name).map(|(_, value)| value.trim());
        let number = |name: &str| value(name)?.parse::<u64>().ok();
        // after a recovery, the whole log is in the snapshot
        let last = if number("last_snapshot_index")? > number("last_log_index")? { "snapshot" } else { "log" };
        let member = |text: &str| {
            let (suffrage, rest) = text.split_once('}')?.0.split_once(" ID:")?;
            let (id, address) = rest.split_once(" Address:")?;
            Some(RaftMember { id: id.to_owned(), address: address.to_owned(), voter: suffrage == "Voter" })
        };
        let members = value("latest_configuration").unwrap_or_default().split("{Suffrage:").skip(1);
        // the gossip of the datacenter comes before that between datacenters
        let [all, failed, left] = ["members", "failed", "left"]
            .map(|name| value(name).and_then(|text| text.parse::<usize>().ok()).unwrap_or(0));
        Some(Self {
            term: number(&format!("last_{last}_term"))?,
            index: number(&format!("last_{last}_index"))?,
            applied: number("applied_index"),
            leader: value("leader_addr").unwrap_or_default().to_owned(),
            servers: members.map(member).collect::<Option<_>>()?,
            alive: all.saturating_sub(failed + left),
            failed,
            leaderless: value("last_contact").and_then(last_contact),
        })
    }

    pub fn state(&self) -> LogState {
        if self.index == 0 { LogState::Empty } else { LogState::Read }
    }

    /// Its log, as far as these figures describe it.
    pub fn told_log(&self) -> RaftLog {
        let server = |RaftMember { id, address, voter }| refloat_facts::raft::RaftPeer { id, address, voter };
        RaftLog {
            state: self.state(),
            term: Some(self.term),
            index: Some(self.index),
            servers: Some(self.servers.iter().cloned().map(server).collect()),
            ..RaftLog::default()
        }
    }
}

/// The log of a reading. A running server's figures count more than its files, which alone tell the earlier terms.
pub fn log(state: LogState, stats: Option<&RaftStats>, disk: &RaftLog) -> LogReading {
    let floor = disk.floor.as_ref().map(|floor| quorum::SnapshotFloor {
        term: floor.term,
        index: floor.index,
        servers: members(&floor.servers),
        since: floor.since,
    });
    let on_disk = LogReading {
        term: disk.term,
        index: disk.index,
        applied: disk.applied,
        terms: terms(&disk.terms),
        servers: members(disk.servers.iter().flatten()),
        floor,
        ..LogReading::default()
    };
    let log = match stats.cloned() {
        Some(RaftStats { term, index, applied, servers, .. }) => {
            LogReading { term: Some(term), index: Some(index), applied, servers, ..on_disk }
        }
        None => on_disk,
    };
    let servers = if state == LogState::Read { log.servers } else { Vec::new() };
    LogReading {
        state: Some(kind(state)),
        servers,
        floor: if state == LogState::Damaged { log.floor } else { None },
        ..log
    }
}

pub fn members<'a>(servers: impl IntoIterator<Item = &'a refloat_facts::raft::RaftPeer>) -> Vec<RaftMember> {
    servers
        .into_iter()
        .map(|peer| RaftMember { id: peer.id.clone(), address: peer.address.clone(), voter: peer.voter })
        .collect()
}

pub fn terms(starts: &[refloat_facts::etcd::WalPosition]) -> Vec<RaftPosition> {
    starts.iter().map(|start| RaftPosition { term: start.term, index: start.index }).collect()
}

pub fn checksums(log: &RaftLog) -> Vec<quorum::TermChecksums> {
    log.checksums
        .iter()
        .map(|term| quorum::TermChecksums { term: term.term, index: term.index, crc: term.crc.clone() })
        .collect()
}

/// Whether an error is a panic on a page of raft.db.
fn is_bad_page(error: &str) -> bool {
    error.split_once("panic: ").is_some_and(|(_, rest)| rest.contains("page"))
}

/// Whether a server has ended because it cannot read an entry of its own log, with or without a peers.json.
pub fn is_bad_entry(error: &str) -> bool {
    is_bad_page(error) || mentions(error, &["failed to get log at index", "panic: log not found", "panic: msgpack"])
}

pub fn kind(state: LogState) -> LogKind {
    match state {
        LogState::Read => LogKind::Read,
        LogState::Empty => LogKind::Empty,
        LogState::Damaged => LogKind::Damaged,
        LogState::Unknown => LogKind::Unknown,
    }
}

/// The last entry that an earlier recovery has noted.
pub async fn note(host: &InspectedHost<'_>, copies_at: &str) -> Option<RecoveryNote> {
    let text = match host.read(&format!("{copies_at}.last-entry.json")).await {
        Err(NoAnswer::Absent(_)) => return None,
        text => text.unwrap_or_default(),
    };
    let entry = serde_json::from_str::<RaftPosition>(&text);
    host.is_up().then(|| entry.map_or(RecoveryNote::Unread(serde::de::IgnoredAny), RecoveryNote::Entry))
}

/// Tries ports from a host, each for so many seconds. Those that could not be tried are not down.
pub async fn ports(host: &InspectedHost<'_>, seconds: &str, places: &[String]) -> TriedPorts {
    try_ports(host, seconds, places).await.unwrap_or_else(|why| TriedPorts {
        not_down: places.to_vec(),
        untried: places.iter().map(|place| format!("{place} {why}")).collect(),
        ..TriedPorts::default()
    })
}

/// The same for a guard that needs an answer.
pub async fn try_ports(host: &InspectedHost<'_>, seconds: &str, places: &[String]) -> HostAnswer<TriedPorts> {
    if places.is_empty() || !host.is_up() {
        return Ok(TriedPorts::default());
    }
    host.script(REACH, &[seconds, &places.join(" ")]).await?.json()
}

/// Lets a host wait only briefly for these places, whose hosts SSH does not reach. An answer takes milliseconds, and
/// a recovery does not rely on this silence: its guard `down` waits the full time.
pub fn expecting_silence<'a>(host: &InspectedHost<'a>, away: impl IntoIterator<Item = String>) -> InspectedHost<'a> {
    host.with_env(&[("AWAY", Some(&away.into_iter().collect::<Vec<_>>().join(" ")))])
}

/// The processes of a program and subcommand. With `holds`, only those that have a file open in that folder.
pub async fn processes(host: &InspectedHost<'_>, program: &str, holds: Option<&str>) -> HostAnswer<Vec<u32>> {
    host.with_env(&[("RAFT_PROCESS", Some(program)), ("RAFT_HOLDS", holds)]).script(AGENTS, &[]).await?.json()
}

//! The end of the advice to wait: how long an election or a vote may take, and how long it has taken. Pure.

use indexmap::IndexMap;

use super::RaftServer;
use crate::raft::evidence::WaitEvidence;
use refloat_facts::last_exit::Leaderless;

/// The least time that a wait gets.
const LEAST_SECONDS: u64 = 60;
/// The election timeouts that it gets. Each candidate waits one or two, and a split vote needs another round.
const TIMEOUTS: u64 = 12;
/// The settings that multiply the timeout of one second in Consul and Nomad, and in Vault.
const MULTIPLIERS: [&str; 2] = ["raft_multiplier", "performance_multiplier"];

/// The election timeout that these settings give, in seconds.
pub(super) fn timeout(settings: &IndexMap<String, String>) -> Option<u64> {
    let is_multiplier = |key: &str| MULTIPLIERS.iter().any(|name| key.ends_with(name));
    settings.iter().find(|(key, _)| is_multiplier(key))?.1.parse().ok()
}

/// The seconds within which these servers elect a leader, or give a vote.
pub(super) fn limit<D>(servers: &[RaftServer<D>]) -> u64 {
    let timeouts = servers.iter().filter_map(|server| server.profile.election_timeout_seconds);
    timeouts.fold(LEAST_SECONDS, |limit, timeout| limit.max(timeout.saturating_mul(TIMEOUTS)))
}

/// The seconds for which a server has run without a leader, by its own figures or its log.
fn leaderless<D>(server: &RaftServer<D>) -> Option<u64> {
    let told = server.status.stats.as_ref().and_then(|stats| stats.leaderless);
    let seconds =
        |sign: Leaderless| if sign.since_start { server.age_seconds.unwrap_or(sign.seconds) } else { sign.seconds };
    let longest = told.into_iter().chain(server.profile.trouble.leaderless).map(seconds).max()?;
    Some(longest.min(server.age_seconds.unwrap_or(u64::MAX)))
}

/// The state of an election.
#[derive(Clone, Copy, Debug)]
pub(super) enum ElectionClock {
    Running { seconds_left: u64 },
    Overdue { seconds: u64 },
    Unknown,
}

impl ElectionClock {
    /// An election needs all of its electors, so the one that has waited least counts.
    pub fn of<D>(servers: &[RaftServer<D>], electors: &[String]) -> Self {
        let limit = limit(servers);
        let waited = |server: &RaftServer<D>| {
            let seconds = if server.leader.is_none() { leaderless(server) } else { None };
            seconds.or(server.age_seconds.filter(|age| *age < limit))
        };
        let all: Vec<_> = servers.iter().filter(|server| server.is_in(electors)).map(waited).collect();
        match all.iter().flatten().min() {
            Some(&seconds) if seconds < limit => Self::Running { seconds_left: limit - seconds },
            Some(&seconds) if !all.contains(&None) => Self::Overdue { seconds },
            _ => Self::Unknown,
        }
    }
}

/// The sign that a follower gets its vote by itself, or the lack of one.
pub(super) fn vote<D>(server: &RaftServer<D>, leader: &RaftServer<D>, limit: u64) -> WaitEvidence {
    let host = server.name.clone();
    let behind = leader.log.index.zip(server.log.index).map(|(last, own)| last.saturating_sub(own));
    match (behind, server.age_seconds) {
        (Some(entries @ 1..), _) => WaitEvidence::Behind { host, entries },
        (_, Some(age)) if age < limit => WaitEvidence::JustStarted { host, age, seconds_left: limit - age },
        (Some(0), _) => WaitEvidence::CaughtUp { host, limit },
        (None, _) => WaitEvidence::NoSign { host, limit },
    }
}

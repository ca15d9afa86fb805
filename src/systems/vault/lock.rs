//! The wait for Vault's lock in Consul: who had it, and how long Consul may take to free it. Pure.

use jiff::SignedDuration;

use super::causes::VaultEvidence;
use super::server::{VaultDetails, VaultServer};
use crate::cause::Cause;
use crate::raft::causes::RaftFindings;
use crate::raft::evidence::WaitEvidence;
use crate::raft::those;
use crate::text::mentions;

/// The default of `session_ttl`.
const SESSION_SECONDS: u64 = 15;
/// Consul's lock delay, and Vault's own wait before it tries again.
const DELAY_SECONDS: u64 = 15 + 15;

/// The seconds within which a standby gets the lock of a lost server. Consul keeps a session for twice its TTL.
fn limit(servers: &[VaultServer]) -> u64 {
    let settings = servers.iter().flat_map(|server| &server.own.settings.outline);
    let ttls = settings.filter(|(key, _)| key.ends_with("session_ttl")).map(|(_, ttl)| ttl.parse::<SignedDuration>());
    let seconds = ttls.flatten().map(|ttl| ttl.as_secs().unsigned_abs());
    seconds.fold(SESSION_SECONDS, u64::max).saturating_mul(2).saturating_add(DELAY_SECONDS)
}

/// The seconds since the process that had the lock has ended.
fn since_lost(holder: &VaultServer) -> Option<u64> {
    let exit = holder.signs.exit.as_ref()?;
    if holder.running { exit.restarts.first().copied() } else { exit.age_seconds }
}

/// The seconds for which Consul has served a standby, as far as its log goes back. A new leader of Consul gives each
/// session its full time again.
fn since_consul_works(standby: &VaultServer) -> Option<u64> {
    if !standby.signs.shows_log() {
        return None;
    }
    let groups = &standby.signs.exit.as_ref()?.groups;
    let outages = groups.iter().filter(|group| {
        group.text.contains("acquire lock") && mentions(&group.text, &["No cluster leader", "connection refused"])
    });
    Some(outages.map(|group| group.last_seconds).min().unwrap_or(u64::MAX))
}

/// Names the standbys that wait for the lock, and says until when that is usual.
pub(super) fn add(causes: &mut RaftFindings<'_, VaultDetails>) {
    let RaftFindings { servers, advice, .. } = *causes;
    let waiting = those(servers, VaultServer::wants_lock).only_if(advice.leader.is_none());
    if waiting.is_empty() {
        return;
    }
    let is_followed =
        |server: &&VaultServer| servers.iter().any(|other| other.own.follows.as_ref() == Some(&server.rpc_address));
    let holder = servers.iter().filter(|server| !server.own.unsealed).find(is_followed);
    let standbys = servers.iter().filter(|server| server.is_in(&waiting));
    let clocks: Vec<_> = standbys.map(since_consul_works).chain([holder.and_then(since_lost)]).collect();
    let limit = limit(servers);
    let holder = holder.map(|server| server.name.clone());
    let end = match clocks.iter().flatten().min() {
        Some(&seconds) if seconds < limit => WaitEvidence::ElectionEnds { seconds_left: limit - seconds },
        Some(&seconds) if !clocks.contains(&None) => {
            causes.explain(Cause::ELECTION, &waiting);
            return causes.add(waiting, VaultEvidence::LockStays { seconds, limit });
        }
        _ => WaitEvidence::Untimed { limit },
    };
    causes.add(waiting, VaultEvidence::WaitsForLock { holder });
    causes.add_detail(end);
}

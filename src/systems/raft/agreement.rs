//! Checks that the servers agree: they are one cluster, with one configuration, and no follower is ahead of its leader.
//!
//! Logs grow while they are read. So a difference counts only if it holds against a later reading of the leader.

use std::collections::BTreeSet;

use super::sequence::RaftProduct;
use super::{RaftServer, read};
use crate::host::InspectedHost;
use crate::words::uncompared;
use refloat_base::task::join_all;
use refloat_quorum::{HostSet, LogKind, LogReading, ORIGIN, RaftMember, ServerReading, ServerRole};

/// The way in which a follower contradicts its leader.
#[derive(Clone, Debug)]
pub enum Disagreement {
    /// It has applied more than the leader's log has.
    Ahead { applied: u64, leader: String, last: u64 },
    /// It has the leader's entries, and other members.
    Members { own: String, leader: String, usual: String },
}

/// The members of a log, in a form that each version of Raft has alike.
fn members(log: &LogReading) -> BTreeSet<(&str, bool)> {
    log.servers.iter().map(|member| (member.address.as_str(), member.voter)).collect()
}

fn listed(log: &LogReading) -> String {
    let entry = |(address, votes)| format!("{address}{}", if votes { "" } else { " (no vote)" });
    members(log).into_iter().map(entry).collect::<Vec<_>>().join(", ")
}

fn is_ahead(follower: &LogReading, leader: &LogReading) -> bool {
    leader.index.is_some() && follower.applied > leader.index.max(leader.applied)
}

/// Whether a follower has as many entries as the leader had, and still other members.
fn has_other_members(follower: &LogReading, leader: &LogReading) -> bool {
    let are_told = !follower.servers.is_empty() && !leader.servers.is_empty();
    are_told && follower.index >= leader.index && members(follower) != members(leader)
}

/// The log of a running server: by its own figures, or else by the end of its files.
async fn reread<P: RaftProduct>(host: &InspectedHost<'_>, server: &RaftServer<P::Details>) -> Option<LogReading> {
    let stats = P::status(host, &mut server.clone()).await.stats;
    let log = match stats {
        Some(stats) => stats.told_log(),
        None if server.status.stats.is_some() => return None,
        None => host.within(10).fact(server.log_at().tail()).await.log,
    };
    Some(read::log(log.state, None, &log)).filter(|log| log.state == Some(LogKind::Read))
}

/// Notes on each follower how it contradicts the leader. If the first readings agree, it asks nothing.
pub(super) async fn check<P: RaftProduct>(hosts: &[InspectedHost<'_>], servers: &mut [RaftServer<P::Details>]) {
    let is_led = |server: &RaftServer<_>| server.role != ServerRole::Outsider && server.leader.is_some();
    let Some(at) = servers.iter().position(|server| is_led(server) && server.leader == server.address) else { return };
    let leader = servers[at].clone();
    let follows = |n: &usize| *n != at && is_led(&servers[*n]) && servers[*n].leader == leader.leader;
    let differs =
        |n: &usize| is_ahead(&servers[*n].log, &leader.log) || has_other_members(&servers[*n].log, &leader.log);
    let suspects: Vec<usize> = (0..servers.len()).filter(follows).filter(differs).collect();
    if suspects.is_empty() {
        return;
    }
    let again = join_all(suspects.iter().map(|n| reread::<P>(&hosts[*n], &servers[*n])).collect::<Vec<_>>()).await;
    let latest = reread::<P>(&hosts[at], &leader).await;
    for (n, own) in suspects.into_iter().zip(again) {
        let server = &mut servers[n];
        match own.zip(latest.as_ref()) {
            Some((own, latest)) => server.profile.disagreement = disagreement(&server.log, &own, &leader, latest),
            None => server.reading.uncompared = Some(uncompared("log", "a second reading has failed")),
        }
    }
}

/// The readings were made in this order: `first` with `leader`, then `again` of the follower, and `latest` of the leader.
fn disagreement(
    first: &LogReading,
    again: &LogReading,
    leader: &ServerReading,
    latest: &LogReading,
) -> Option<Disagreement> {
    let name = leader.name.clone();
    if is_ahead(first, latest) {
        return Some(Disagreement::Ahead { applied: first.applied?, leader: name, last: latest.index? });
    }
    let is_settled = members(latest) == members(&leader.log);
    (is_settled && has_other_members(again, &leader.log)).then(|| Disagreement::Members {
        own: listed(again),
        leader: name,
        usual: listed(latest),
    })
}

/// The hosts of each leader's cluster, if there are several, and nothing shows that they ever were one.
pub(super) fn unrelated<D>(servers: &[RaftServer<D>], leaders: &HostSet) -> Option<Vec<HostSet>> {
    let known: Vec<_> =
        servers.iter().filter(|server| server.is_in(leaders) && !server.log.servers.is_empty()).collect();
    let are_kin = |one: &ServerReading, other: &ServerReading| {
        let is_shared = |member: &RaftMember| {
            other.log.servers.iter().any(|theirs| theirs.id == member.id || theirs.address == member.address)
        };
        let origin = |server: &ServerReading| server.marks.get(&format!("{ORIGIN}cluster")).cloned();
        one.log.servers.iter().any(is_shared) || origin(one).is_some() && origin(one) == origin(other)
    };
    let own = || servers.iter().filter(|server| server.role != ServerRole::Outsider);
    let has_one_side = |server: &RaftServer<D>| known.iter().filter(|leader| are_kin(server, leader)).count() <= 1;
    let side = |leader: &&RaftServer<D>| {
        own().filter(|server| are_kin(server, leader)).map(|server| &server.name).collect::<HostSet>()
    };
    (leaders.len() > 1 && known.len() == leaders.len() && own().all(has_one_side))
        .then(|| known.iter().map(side).collect())
}

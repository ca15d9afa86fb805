//! The findings on copies that are damaged or cannot be compared. Each shows both ways on.

use super::causes::RaftFindings;
use super::{RaftServer, entries, read, those};
use crate::cause::Cause;
use crate::raft::evidence::{RaftEvidence, WayOn};
use refloat_quorum::{Advice, FromSnapshot, HostSet};

/// The servers that a forced quorum gives up to keep this one.
fn all_but(server: &String, advice: &Advice) -> HostSet {
    advice.survivors.union(&advice.lost).without(std::slice::from_ref(server))
}

pub(super) fn add<D>(causes: &mut RaftFindings<'_, D>) {
    let RaftFindings { product, servers, advice, .. } = *causes;
    causes.add_detail(WayOn::KeepOverruled { cause: Cause::NEWER_DATA, product, led: advice.are.with_leader.clone() });
    match entries::difference(servers) {
        Some(difference) => causes.add_for_rest(RaftEvidence::EntriesDiffer { difference }),
        None => offer_each_history(causes),
    }
    let damaged = servers.iter().filter(|server| server.is_in(advice.cause(Cause::DAMAGED)));
    let floors = damaged.filter_map(|server| Some((server.log.floor.as_ref()?.index, &server.name)));
    if let Some(FromSnapshot { server, index, .. }) = advice.force.from_snapshot.clone() {
        causes.add(&advice.are.damaged, RaftEvidence::SoundSnapshot { product, server, index });
    } else if let Some((index, server)) = floors.max()
        && servers.named(advice.newest.as_ref()).and_then(|server| server.log.index) < Some(index)
    {
        causes.add_detail(WayOn::FromSnapshot {
            product,
            server: server.clone(),
            index,
            lost: all_but(server, advice),
        });
    } else if let Some(next) = servers.named(advice.newest.as_ref()).filter(|next| next.profile.raft_log().is_some())
        && let Some(index) = next.log.index
        && advice.force.hosts.is_empty()
        && !advice.leads
    {
        let server = next.name.clone();
        let lost = all_but(&next.name, advice);
        causes.add_detail(WayOn::NextCopy { product, server, index, lost });
    }
    // the waiting file makes its copy unknown, so the advice does not call it damaged
    let has_failed = |server: &RaftServer<D>| {
        server.has_peers_json == Some(true) && server.signs.failure().is_some_and(read::is_bad_entry)
    };
    causes.add(those(servers, has_failed), RaftEvidence::FailsWithPeers { product });
}

fn offer_each_history<D>(causes: &mut RaftFindings<'_, D>) {
    let RaftFindings { servers, advice, .. } = *causes;
    let is_listed = |server: &RaftServer<D>| {
        server.log.servers.iter().any(|member| server.id.as_ref().is_none_or(|id| *id == member.id))
    };
    // only peers.json takes these params, and a lone voter needs none
    let is_alone = |server: &RaftServer<D>| {
        is_listed(server) && server.log.servers.iter().filter(|member| member.voter).count() < 2
    };
    for side in [advice.cause(Cause::TWO_HISTORIES), &HostSet::of(&advice.newest)] {
        let copies = servers.iter().filter(|server| server.is_in(side) && server.is_in(&advice.are.read));
        let newest = copies
            .filter(|server| server.profile.raft_log().is_some() && !is_alone(server))
            .max_by_key(|server| (server.log.term, server.log.index));
        if let Some((server, index)) = newest.and_then(|server| Some((server, server.log.index?))) {
            causes.add_detail(WayOn::KeepHistory {
                server: server.name.clone(),
                index,
                lost: all_but(&server.name, advice),
                has_left: !is_listed(server),
            });
        }
    }
}

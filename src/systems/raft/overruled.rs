//! Says why a proposed recovery needs a param that overrules one of its guards.

use super::causes::RaftFindings;
use super::evidence::OverruledEvidence;
use super::force::is_outsider;
use super::those;
use crate::cause::Cause;
use refloat_quorum::RaftMember;

/// Explains `allow_outsider` and `discard_data`. `replaced` has the servers whose rejoin needs the latter.
pub fn add<D>(causes: &mut RaftFindings<'_, D>, replaced: &[String]) {
    let RaftFindings { product, servers, advice, .. } = *causes;
    let forces = !advice.force.hosts.is_empty();
    if forces && is_outsider(servers, advice) {
        let is_free = |member: &&RaftMember| servers.iter().all(|server| server.id.as_ref() != Some(&member.id));
        let renamed = servers.iter().filter(|server| server.is_in(&advice.are.read)).filter_map(|server| {
            let entry =
                server.log.servers.iter().filter(is_free).find(|member| member.address == server.rpc_address)?;
            Some((server.name.clone(), server.id.clone()?, entry.id.clone()))
        });
        let ids: Vec<_> = renamed.collect();
        let hosts = those(servers, |server| ids.iter().any(|(host, ..)| *host == server.name));
        let left = advice.newest.clone().filter(|newest| !hosts.contains(newest));
        causes.add(left.as_slice(), OverruledEvidence::NoMember { product });
        causes.add(hosts, OverruledEvidence::OtherId { product, ids });
    }
    let rebuilds = forces || !advice.restore.hosts.is_empty();
    let discarded = those(servers, |server| rebuilds && server.is_in(&advice.are.damaged) || server.is_in(replaced));
    let named = [Cause::DAMAGED, Cause::DIVERGED, Cause::NEWER_DATA].map(|cause| advice.cause(cause));
    let open = named.into_iter().fold(discarded, |open, hosts| open.without(hosts));
    causes.add(open.intersection(&advice.are.damaged), OverruledEvidence::Corrupt);
    causes.add(open.intersection(&those(servers, |server| server.log.servers.len() == 1)), OverruledEvidence::Alone);
}

//! The refusals that follow from how Consul is set up, and not from the rules of Raft.

use futures_util::future::join_all;

use super::model::{
    ConsulDetails, ConsulParams, ConsulServer, ConsulServers, ConsulTargets, ConsulTokenKind, ConsulWay, KeyPresence,
};
use crate::cause::Cause;
use crate::consul::outputs::ConsulOutputs;
use crate::consul::refusals::{
    CannotAddConsul, CannotChangeConsul, CannotForceConsul, CannotJoinAgents, CannotRemoveConsul, ConsulWouldLead,
    GossipUnread, MuteConsul, NoDatacenter, UnfitConsulToken, WrongDatacenter,
};
use crate::host::InspectedHost;
use crate::raft::earlier::EarlierInspection;
use crate::raft::refusals::NeedsItsVote;
use crate::raft::{fence, read, seed, those};
use crate::refusal::Refusals;
use crate::text::distinct;
use refloat_quorum::{Advice, HostSet, ProcessState};

/// Refuses hosts of another datacenter, a key or token that no server has, and a change of a host that is no server.
pub(super) fn settings(
    servers: &[ConsulServer],
    params: &ConsulParams,
    way: Option<ConsulWay>,
    refusals: &mut Refusals,
) {
    if matches!(way, Some(ConsulWay::Answer | ConsulWay::Start | ConsulWay::Fence)) {
        return;
    }
    let sites = distinct(servers.iter().filter_map(|it| it.own.datacenter.as_ref()));
    refusals.when(sites.len() > 1 && !params.mixed && way.is_some(), WrongDatacenter::Mixed { sites: sites.clone() });
    refusals.on(
        those(servers, |it| it.own.told_datacenter.is_some() && it.own.told_datacenter != it.own.datacenter),
        WrongDatacenter::NotAsInInventory,
    );
    if let Some(named) = params.datacenter.clone().filter(|it| !sites.is_empty() && !sites.contains(&it.to_lowercase()))
    {
        refusals.add(WrongDatacenter::NotAsNamed { named, sites });
    }
    let with_data = those(servers, |it| it.has_data == Some(true));
    let lacks_key = !with_data.is_empty()
        && servers.iter().all(|it| !it.is_in(&with_data) || it.own.canary == Some(KeyPresence::No));
    refusals.extend(params.canary_key.clone().filter(|_| lacks_key).map(|key| WrongDatacenter::NoCanary { key }));

    let with_acls: Vec<&ConsulServer> =
        servers.iter().filter(|it| params.will_write(way) && it.own.acls == Some(true)).collect();
    refusals.when(
        with_acls.iter().any(|it| it.own.acls_deny && it.own.token == Some(ConsulTokenKind::None)),
        UnfitConsulToken::Missing,
    );
    refusals.when(
        with_acls.iter().any(|it| it.own.token == Some(ConsulTokenKind::Recovery)),
        UnfitConsulToken::CannotWrite,
    );
    refusals.when(!with_acls.is_empty() && with_acls.iter().all(|it| it.own.lacks_token), UnfitConsulToken::Unknown);
    let denied = with_acls.iter().find(|it| !it.own.denied.is_empty());
    refusals.extend(denied.map(|it| UnfitConsulToken::Denied { rights: it.own.denied.clone() }));

    let changed = params
        .changed
        .union(&params.new)
        .union(&params.left)
        .union(&params.failed.only_if(way == Some(ConsulWay::Rejoin)));
    for it in servers.iter().filter(|it| it.is_in(&changed)) {
        refusals.of_host(&it.name, it.own.outsider.clone().map(|what| CannotChangeConsul::Outsider { what }));
        refusals.of_host(&it.name, it.own.unmounted.as_ref().map(|_| CannotChangeConsul::NotMounted));
    }
}

/// The numbers of a version.
fn version(server: &ConsulServer) -> Vec<u32> {
    server
        .own
        .version
        .iter()
        .flat_map(|it| it.split(|c: char| !c.is_ascii_digit()))
        .take(3)
        .flat_map(str::parse)
        .collect()
}

pub(super) fn add(servers: &[ConsulServer], params: &ConsulParams, targets: &ConsulTargets, refusals: &mut Refusals) {
    if params.new.len() == servers.len() {
        return;
    }
    let guide = servers.iter().find(|it| it.is_in(targets.guide.as_slice()));
    refusals.when(guide.is_none(), CannotAddConsul::NoLeader);
    refusals
        .on(those(servers, |it| it.is_in(&targets.following) && it.own.datacenter.is_none()), NoDatacenter::NotTold);
    refusals.on(those(servers, |it| it.is_in(&params.new) && it.own.bootstraps), ConsulWouldLead::Bootstraps);
    refusals.on(
        those(servers, |it| it.is_in(&params.new) && Some(version(it)) < guide.map(version)),
        CannotAddConsul::OldVersion,
    );
}

pub(super) fn join(servers: &[ConsulServer], params: &ConsulParams, targets: &ConsulTargets, refusals: &mut Refusals) {
    let agents =
        |holds: fn(&ConsulServer) -> bool| those(servers, |it| it.is_in(&params.agents) && it.is_up && holds(it));
    refusals.when(targets.guide.is_none(), CannotJoinAgents::NoLeader);
    refusals.on(agents(|it| !it.running), CannotJoinAgents::Stopped);
    // a server may have data of another history
    refusals.on(agents(|it| it.running && !it.own.is_client), CannotJoinAgents::NoClient);
    // a join would make one pool of gossip out of two
    let is_stranger = |at: &String| !at.is_empty() && servers.iter().all(|it| it.rpc_address != *at);
    let elsewhere =
        those(servers, |it| it.is_in(&params.agents) && it.own.told_leader.as_ref().is_some_and(is_stranger));
    refusals.on(elsewhere, CannotJoinAgents::OtherCluster);
}

pub(super) fn remove(
    servers: &[ConsulServer],
    params: &ConsulParams,
    targets: &ConsulTargets,
    found: &mut ConsulOutputs,
    refusals: &mut Refusals,
) {
    found.remaining = 1;
    let Some(guide) = servers.iter().find(|it| it.is_in(targets.guide.as_slice())) else {
        return refusals.when(params.failed.len() < servers.len(), CannotRemoveConsul::NoLeader);
    };
    refusals
        .on(those(servers, |it| it.is_in(&targets.following) && it.own.datacenter.is_none()), NoDatacenter::NotTold);
    let Some(roster) = &guide.own.roster else { return };
    let (Some([_, ..]), Some(peers)) = (roster.members.as_deref(), &roster.peers) else {
        return refusals.add(GossipUnread::NotListed);
    };
    let others = |known: &dyn Fn(&ConsulServer) -> bool| {
        let known: HostSet = servers.iter().filter(|it| known(it)).map(|it| it.rpc_address.clone()).collect();
        peers.without(&known.union(&params.force.unlisted))
    };
    // one that Raft has dropped already is fine, unless a server that nobody knows could be it
    let strangers = others(&|_| true);
    refusals.on(
        those(servers, |it| it.is_in(&params.failed) && !peers.contains(&it.rpc_address) && !strangers.is_empty()),
        CannotRemoveConsul::OtherAddress { strangers },
    );

    found.still_alive = those(servers, |it| it.is_in(&params.failed) && roster.is_alive(it));
    found.remaining = others(&|it| it.is_in(&params.failed)).len();
}

/// Whether its service starts it again and again, so that its process comes and goes.
fn crashes(server: &ConsulServer) -> bool {
    server.reading.state == ProcessState::Stopped && server.cause.is_some()
}

/// Refuses unless each server can be stopped, and each survivor would read peers.json.
pub(super) async fn can_restart(
    hosts: &[InspectedHost<'_>],
    servers: &[ConsulServer],
    params: &ConsulParams,
) -> Refusals {
    let all = hosts.iter().zip(servers).filter(|(host, _)| host.is_up()).map(|(host, server)| async move {
        let mut against = Refusals::default();
        let survives = !server.is_in(&params.force.lost);
        let mut refuse = |why| against.of_host(host.name, Some(why));
        let named = host.pids("consul").await.unwrap_or_default();
        let is_managed = |pid: u32| match server.own.service_pid {
            _ if server.service.contains(':') => server.running,
            own => own.is_some_and(|own| own == pid || named.contains(&own)),
        };
        match read::processes(host, "consul agent", None).await.as_deref() {
            _ if crashes(server) => {}
            Ok(pids) if pids.len() <= 1 && pids.iter().copied().all(is_managed) => {}
            Ok(_) => refuse(CannotForceConsul::Unmanaged),
            Err(why) => {
                refuse(CannotForceConsul::Unknown {
                    what: "a Consul runs outside the service manager",
                    why: why.clone(),
                });
            }
        }
        match host.path(&format!("{}/peers.info", server.raft_dir)).await {
            Ok(file) if survives && !file.exists => {
                refuse(CannotForceConsul::NoPeersInfo);
            }
            Err(why) if survives => refuse(CannotForceConsul::Unknown { what: "peers.info is there", why }),
            _ => {}
        }
        against
    });
    let mut refusals = Refusals::default();
    join_all(all.collect::<Vec<_>>()).await.iter().for_each(|own| refusals.append(own));
    refusals
}

/// Refuses unless peers.json can name each survivor. Returns the Raft protocol, which decides its format.
pub(super) fn reads_peers(
    servers: &[ConsulServer],
    params: &ConsulParams,
    advice: &Advice,
    refusals: &mut Refusals,
) -> u8 {
    let survives = |it: &ConsulServer| !it.is_in(&params.force.lost);
    let survivors = |holds: &dyn Fn(&ConsulServer) -> bool| those(servers, |it| survives(it) && holds(it));
    let newest = servers.iter().filter(|it| survives(it)).min_by_key(|it| !it.is_in(advice.newest.as_slice()));
    let protocol = params.raft_protocol.or(newest.map(|it| it.own.protocol)).unwrap_or(3);
    let needs_log = advice.force.from_snapshot.is_none();
    refusals.on(survivors(&|it| needs_log && it.own.store.is_none()), CannotForceConsul::NoStore);
    refusals.on(survivors(&|it| it.own.datacenter.is_none()), NoDatacenter::NotTold);
    refusals.on(survivors(&|it| it.own.protocol != protocol), CannotForceConsul::OtherProtocol { protocol });
    refusals.on(those(servers, |it| it.rpc_address.ends_with(":8301")), CannotForceConsul::GossipPort);
    refusals.on(those(servers, |it| it.running && !crashes(it) && it.own.told_leader.is_none()), MuteConsul::NoAnswer);
    refusals.on(survivors(&|it| !it.node_id.as_deref().is_some_and(seed::is_node_id)), CannotForceConsul::NoId);
    refusals.on(
        survivors(&|it| it.own_rpc_address.as_ref().is_some_and(|own| *own != it.rpc_address)),
        CannotForceConsul::OtherAddress,
    );
    refusals.on(survivors(&|it| needs_log && it.cause == Some(Cause::DAMAGED)), CannotForceConsul::Damaged);
    protocol
}

/// Refuses a fence unless the healthy voters that stay outnumber the unhealthy ones. Protocol 2 has no such health.
pub(super) async fn unhealthy(
    hosts: &[InspectedHost<'_>],
    servers: &ConsulServers,
    params: &ConsulParams,
    earlier: &EarlierInspection<ConsulDetails>,
) -> Option<NeedsItsVote> {
    servers.named(earlier.newest()).filter(|it| it.own.protocol == 3)?;
    fence::unhealthy(hosts, "consul", |at| earlier.was_at(&params.force.lost, at), earlier.newest()).await
}

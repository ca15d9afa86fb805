//! Reads gossip in a survey: why a server that runs has no place in the cluster, and whose a silent host is.

use super::causes::ConsulEvidence;
use super::model::{ConsulServer, datacenter};
use super::settings::peers;
use crate::cause::Cause;
use crate::findings::Findings;
use crate::host::{InspectedHost, ReadOnlyScript, ScriptOutput};
use crate::raft::{read, those};
use refloat_base::task::join_all;
use refloat_quorum::{HostSet, ProcessState, ServerRole, ServingState};

/// Prints the servers of all datacenters, as `NODE.DATACENTER`. The file needs no token.
const WAN: ReadOnlyScript = ReadOnlyScript {
    name: "wan.sh",
    text: r#"grep -s '^alive: ' "$1/serf/remote.snapshot" || :; timeout 5 consul members -wan || :"#,
};

fn leader(servers: &[ConsulServer]) -> Option<&ConsulServer> {
    servers.iter().find(|server| server.own.outsider.is_none() && server.leads())
}

/// The servers that run beside a leader, and lack their vote or do not serve.
pub(super) fn left_out(servers: &[ConsulServer]) -> HostSet {
    let Some(leader) = leader(servers) else { return HostSet::new() };
    those(servers, |server| {
        let mut members = leader.log.servers.iter();
        let lacks_vote = server.role == ServerRole::Server
            && !leader.log.servers.is_empty()
            && !members.any(|member| member.voter && member.address == server.rpc_address);
        let is_peer = server.own.outsider.is_none() && server.name != leader.name;
        is_peer && server.state == ProcessState::Running && (lacks_vote || server.serves != Some(ServingState::Ok))
    })
}

/// Tries the gossip port between the leader and each server that is left out, in both directions.
pub(super) async fn try_ports(hosts: &[InspectedHost<'_>], servers: &mut [ConsulServer]) {
    let Some(leader) = leader(servers).cloned() else { return };
    let left_out = left_out(servers);
    let theirs: Vec<_> =
        servers.iter().filter(|server| server.is_in(&left_out)).map(|server| server.own.serf_address.clone()).collect();
    let each = hosts.iter().zip(servers).map(async |(host, server)| {
        let places = if server.is_in(&left_out) {
            std::slice::from_ref(&leader.own.serf_address)
        } else if server.name == leader.name {
            &theirs
        } else {
            return;
        };
        let ports = read::ports(host, "3", places).await;
        server.own.closed_gossip = [ports.silent, ports.refused].concat();
    });
    join_all(each.collect::<Vec<_>>()).await;
}

fn is_blocked(from: &ConsulServer, to: &ConsulServer) -> bool {
    from.ports.open.contains(&to.rpc_address) && from.own.closed_gossip.contains(&to.own.serf_address)
}

/// The servers whose link with the leader works for Raft, and not for gossip.
fn blocked(servers: &[ConsulServer]) -> HostSet {
    let Some(leader) = leader(servers) else { return HostSet::new() };
    those(servers, |server| is_blocked(server, leader) || is_blocked(leader, server))
}

/// The servers that are left out, and whose ID the leader's gossip has under another name, each with that name.
fn misnamed(servers: &[ConsulServer]) -> impl Iterator<Item = (&ConsulServer, &String)> {
    let roster = leader(servers).and_then(|leader| leader.own.roster.as_ref());
    let left_out = left_out(servers);
    let running = servers.iter().filter(move |server| server.is_in(&left_out) && !server.own.node_name.is_empty());
    running.filter_map(move |server| Some((server, roster?.other_name(server)?)))
}

/// The servers that gossip keeps out, so that neither a join nor a wait helps.
pub(super) fn kept_out(servers: &[ConsulServer]) -> HostSet {
    blocked(servers).union(&misnamed(servers).map(|(server, _)| &server.name).collect::<HostSet>())
}

pub(super) fn findings(servers: &[ConsulServer], found: &mut Findings) {
    let Some(leader) = leader(servers) else { return };
    for (server, other) in misnamed(servers) {
        let evidence = ConsulEvidence::IdIsTaken { own: server.own.node_name.clone(), other: other.clone() };
        found.add([server.name.clone()], evidence);
    }
    let blocked = blocked(servers);
    let left_out = left_out(servers);
    let ends = servers
        .iter()
        .filter(|server| server.is_in(&blocked))
        .flat_map(|server| [(leader, server), (server, leader)].into_iter().filter(|(from, to)| is_blocked(from, to)));
    let closed = ends.map(|(_, to)| &to.own.serf_address).collect();
    found.add(&blocked, ConsulEvidence::GossipBlocked { leader: leader.name.clone(), closed });
    let has_failed = |server: &ConsulServer| leader.own.roster.as_ref().is_some_and(|all| all.has_failed(server));
    let failed = those(servers, has_failed).intersection(&left_out).without(&blocked);
    if !failed.is_empty() {
        for cause in [Cause::CATCHING_UP, Cause::NOT_SERVING] {
            found.add_detail(ConsulEvidence::FailedInGossip { cause, failed: failed.clone() });
        }
    }
}

/// Makes an outsider of each silent host that no Raft log here has, and that gossip knows in one other datacenter.
pub(super) async fn place_silent(hosts: &[InspectedHost<'_>], servers: &mut [ConsulServer]) {
    let own = || hosts.iter().zip(&*servers).filter(|(_, server)| server.own.outsider.is_none());
    let members: Vec<_> = own().flat_map(|(_, server)| &server.log.servers).map(|member| &member.address).collect();
    let unplaced = those(servers, |server| !server.is_up && !members.contains(&&server.rpc_address));
    let teller = own().find(|(_, server)| server.serves == Some(ServingState::Ok));
    let (Some((teller, server)), Some(here)) = (teller, datacenter(servers).map(str::to_owned)) else { return };
    if unplaced.is_empty() || members.is_empty() {
        return;
    }
    let listed = teller.script(WAN, &[&server.data_dir]).await.and_then(ScriptOutput::text).unwrap_or_default();
    let wan = peers(&listed);
    for (host, server) in hosts.iter().zip(servers).filter(|(_, server)| server.is_in(&unplaced)) {
        let there = wan.iter().filter(|peer| host.is_called(&peer.ip));
        let sites: HostSet = there.filter_map(|peer| Some(peer.name.rsplit_once('.')?.1.to_owned())).collect();
        if let [site] = &sites[..]
            && *site != here
        {
            server.own.outsider = Some(format!("of datacenter {site}"));
            server.own.datacenter = Some(site.clone());
            server.reading.role = ServerRole::Outsider;
        }
    }
}

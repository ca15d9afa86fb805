//! Plans a restore: through the leader if there is one that accepts the token, and otherwise on emptied servers.

use futures_util::future::join_all;
use refloat_quorum::HostSet;

use super::model::{ConsulParams, ConsulServer, ConsulServers, ConsulTargets};
use super::plan::Answers;
use super::token;
use crate::address::split_place;
use crate::consul::refusals::{CannotRestoreConsul, ConsulWouldLead, MuteConsul, NoDatacenter};
use crate::examine::ExaminedServer;
use crate::fact::LastExitOf;
use crate::host::InspectedHost;
use crate::raft::seed::{self, JoinLists, RestoreSeed};
use crate::raft::those;
use crate::refusal::Refusals;
use crate::system::InspectionContext;
use crate::text::distinct;

fn leader_of(it: &ConsulServer) -> Option<&String> {
    it.own.told_leader.as_ref().filter(|at| !at.is_empty())
}

fn is_mute(it: &ConsulServer) -> bool {
    it.running && it.own.told_leader.is_none()
}

/// The leader, or else a server that follows it.
fn leading<'a>(servers: &'a [ConsulServer], params: &ConsulParams) -> Option<&'a ConsulServer> {
    let led = servers.iter().filter(|it| params.beside_leader && leader_of(it).is_some());
    led.min_by_key(|it| leader_of(it) != Some(&it.rpc_address))
}

pub(super) async fn is_barred(hosts: &[InspectedHost<'_>], servers: &[ConsulServer], params: &ConsulParams) -> bool {
    let leading = leading(servers, params).filter(|it| it.own.acls == Some(true));
    match hosts.iter().find(|host| leading.is_some_and(|it| it.name == host.name)) {
        Some(host) => !token::may_restore(host).await,
        None => false,
    }
}

/// The servers that run and do not tell their leader, since their service restarts them after each crash.
pub(super) async fn crashing(hosts: &[InspectedHost<'_>], servers: &[ConsulServer]) -> HostSet {
    let mute = hosts.iter().zip(servers).filter(|(_, it)| is_mute(it)).map(|(host, it)| async move {
        let ExaminedServer { service, log, .. } = it.subject();
        let exit = host.fact(LastExitOf { service: &service, log: log.as_deref() }).await;
        (exit.failed == Some(true)).then_some(&it.name)
    });
    join_all(mute.collect::<Vec<_>>()).await.into_iter().flatten().collect()
}

pub(super) fn plan(
    servers: &ConsulServers,
    Answers { joins, is_barred, crashing, .. }: &Answers,
    params: &ConsulParams,
    context: &InspectionContext,
    targets: &mut ConsulTargets,
    refusals: &mut Refusals,
) -> RestoreSeed {
    let leading = leading(servers, params);
    let are_two = distinct(servers.iter().filter_map(leader_of)).len() > 1;
    match leading {
        Some(it) if !is_barred && !are_two => {
            refusals.on(
                those(servers, |it| leader_of(it).is_some() && it.own.version.is_none()),
                CannotRestoreConsul::NotInstalled,
            );
            targets.restore = seed::RestoreTargets::through(&it.name, targets.following.clone());
            return RestoreSeed::default();
        }
        Some(_) if !params.data_is_useless => {
            refusals.add(if are_two { CannotRestoreConsul::TwoLeaders } else { CannotRestoreConsul::Barred });
        }
        None if !params.data_is_useless && servers.iter().any(|it| leader_of(it).is_some()) => {
            refusals.add(CannotRestoreConsul::HasLeader);
        }
        _ => can_empty(servers, crashing, params, refusals),
    }
    refusals.append(&joins.refusals);
    targets.restore = seed::RestoreTargets::emptying(servers.names(), leading.is_some());
    found(servers, joins, context, targets)
}

/// Refuses unless all servers can be stopped, and can start without their data.
fn can_empty(servers: &[ConsulServer], crashing: &HostSet, params: &ConsulParams, refusals: &mut Refusals) {
    let read = |is: &dyn Fn(&ConsulServer) -> bool| those(servers, |it| it.is_up && is(it));
    refusals.on(those(servers, |it| !it.is_up), CannotRestoreConsul::Unreachable);
    refusals.on(those(servers, |it| it.running && !it.own.has_folder), CannotRestoreConsul::NoFolder);
    refusals.on(those(servers, is_mute).without(crashing), MuteConsul::NoAnswer);
    refusals.on(read(&|it| it.own.datacenter.is_none()), NoDatacenter::NotTold);
    refusals.on(read(&|it| it.own.version.is_none()), CannotRestoreConsul::NotInstalled);
    refusals.on(read(&|it| !params.data_is_useless && it.has_data != Some(false)), CannotRestoreConsul::HasData);
    let bootstrapping = those(servers, |it| it.own.bootstraps);
    refusals.on(bootstrapping.get(1..).unwrap_or_default(), ConsulWouldLead::Bootstraps);
    let needed = |it: &ConsulServer| it.own.bootstrap_expect.unwrap_or(0).max(if it.own.bootstraps { 1 } else { 2 });
    refusals.on(those(servers, |it| needed(it) > servers.len()), CannotRestoreConsul::ExpectsMore);
}

/// Chooses the founder and the scout of a restore. A server that bootstraps must not start empty.
fn found(
    servers: &ConsulServers,
    joins: &JoinLists,
    context: &InspectionContext,
    targets: &mut ConsulTargets,
) -> RestoreSeed {
    let Some(it) = servers.iter().min_by_key(|it| (!it.own.bootstraps, it.own.observer)) else {
        return RestoreSeed::default();
    };
    targets.founder = Some(it.name.clone());
    targets.scout = servers.iter().map(|it| &it.name).find(|name| *name != &it.name).cloned();
    // without an address in its settings, Consul takes a private one of its host. The last place is only a guess then
    let address = it.own.rpc_places.iter().rev().skip(1).max_by_key(|at| {
        let host = split_place(at).0;
        let ip = host.parse::<std::net::Ipv4Addr>().ok().filter(|ip| !ip.is_loopback());
        (joins.addresses.iter().any(|it| it == host), ip.map(|ip| ip.is_private()), **at == it.rpc_address)
    });
    RestoreSeed::of(it.node_id.as_deref(), address.unwrap_or(&it.rpc_address), it.own.protocol, joins, context)
}

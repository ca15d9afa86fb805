//! The guards that several recoveries share.

use super::{has_copy, in_region, in_state};
use crate::cause::Cause;
use crate::nomad::Nomad;
use crate::nomad::model::NomadServer;
use crate::nomad::refusals::{
    CannotChangeNomad, CannotJoinNomad, CannotRestartNomad, CannotRunNomad, NoNomadLeader, NomadPartition,
    UnfitNomadToken, UnplacedNomad, UnsupportedNomad,
};
use crate::raft::those;
use crate::recovery::Case;
use crate::refusal::{ListedReason, RefusalReason, Refusals};
use refloat_facts::volume::Volume;
use refloat_quorum::{Advice, HostSet, ProcessState};

/// The reasons of [`check`].
pub(super) fn reasons() -> Vec<ListedReason> {
    [&change_reasons(), UnfitNomadToken::ALL].concat()
}

/// The first guard of most recoveries: refloat can stop each server of the region, and the token will work.
pub(super) fn check(case: &Case<'_, Nomad>, advice: &Advice, refusals: &mut Refusals) {
    can_change(case.servers, &in_region(case.servers, advice), refusals);
    let has_data = |server: &NomadServer| has_copy(server) || server.is_in(advice.newest.as_slice());
    if !case.servers.iter().any(|server| has_data(server) && server.own.acls) {
        return;
    }
    let knowing = those(case.servers, |server| has_data(server) && server.own.knows_token == Some(true));
    let is_led = !advice.are.with_leader.is_empty();
    match case.params.token {
        // without a leader nobody can log in, so such a recovery may begin without a token
        None => refusals.when(is_led, UnfitNomadToken::Missing),
        Some(_) if is_led => refusals.on(HostSet::of(&advice.newest).without(&knowing), UnfitNomadToken::NoManagement),
        Some(_) => refusals.when(knowing.is_empty(), UnfitNomadToken::Unknown),
    }
}

/// The reasons of [`can_change`].
pub(super) fn change_reasons() -> Vec<ListedReason> {
    [CannotChangeNomad::ALL, UnsupportedNomad::ALL].concat()
}

/// Refuses a change of servers that no service runs, or whose ID is unknown.
pub(super) fn can_change(servers: &[NomadServer], hosts: &[String], refusals: &mut Refusals) {
    for server in servers.iter().filter(|server| server.is_in(hosts)) {
        let host = &server.name;
        let own = &server.own;
        if own.launch.container.is_some() {
            refusals.of_host(host, Some(UnsupportedNomad::Container));
        } else {
            refusals.of_host(host, own.in_charge.clone().map(|other| CannotChangeNomad::NoService { other }));
        }
        refusals.of_host(
            host,
            if server.running { own.id_error.clone().map(|why| CannotChangeNomad::IdUnknown { why }) } else { None },
        );
    }
}

pub(super) fn has_one_leader(advice: &Advice, refusals: &mut Refusals) {
    let has_none = advice.are.with_leader.is_empty() || advice.newest.is_none();
    refusals.when(has_none || !advice.cause(Cause::TWO_LEADERS).is_empty(), NoNomadLeader::NotOne);
}

/// The reasons of [`can_join`].
pub(super) fn join_reasons() -> Vec<ListedReason> {
    [CannotRunNomad::ALL, CannotJoinNomad::ALL, NomadPartition::ALL].concat()
}

/// Refuses unless these servers can start, reach the others, and found no cluster of their own.
pub(super) fn can_join(servers: &[NomadServer], hosts: &HostSet, advice: &Advice, refusals: &mut Refusals) {
    can_run(servers, hosts, refusals, |server| {
        (server.has_peers_json != Some(false)).then_some(CannotJoinNomad::PeersFile)
    });
    let may_be_empty = |server: &NomadServer| !has_copy(server) || server.has_data.is_none() && servers.len() > 1;
    let founding = those(servers, |server| server.is_in(hosts) && server.own.bootstraps && may_be_empty(server));
    refusals.on(founding, CannotJoinNomad::Bootstraps);
    refusals.on(hosts.intersection(&advice.are.partitioned), NomadPartition::Cut);
}

/// Refuses unless Nomad can be stopped on `to_stop`, and the survivors will read peers.json.
pub(super) fn can_read_peers(
    servers: &[NomadServer],
    survivors: &[String],
    to_stop: &HostSet,
    refusals: &mut Refusals,
) {
    can_run(servers, survivors, refusals, cannot_read_peers);
    refusals.on(to_stop.intersection(&in_state(servers, ProcessState::Hung)), CannotRestartNomad::NoAnswer);
}

/// The first reason why a survivor would not start with peers.json.
fn cannot_read_peers(server: &NomadServer) -> Option<CannotRestartNomad> {
    let faults = [
        // a stopped one may only have a flag that is worked out when it starts
        (server.running && server.settings_error.is_some(), CannotRestartNomad::SettingsUnread),
        (!has_copy(server) && server.log.floor.is_none() || server.id.is_none(), CannotRestartNomad::NoData),
        (server.own.lacks_peers_info, CannotRestartNomad::NoPeersInfo),
    ];
    faults.into_iter().find_map(|(holds, reason)| holds.then_some(reason))
}

/// Refuses those of these servers that could run, and whose settings do not give their address.
pub(super) fn have_address(servers: &[NomadServer], hosts: &[String], refusals: &mut Refusals) {
    let unplaced = those(servers, |server| server.own_rpc_address.is_none() && cannot_run(server).is_none());
    refusals.on(unplaced.intersection(hosts), UnplacedNomad::NoAddress);
}

/// Refuses each of these servers that could not run, or else has this fault.
pub(super) fn can_run<R: RefusalReason>(
    servers: &[NomadServer],
    hosts: &[String],
    refusals: &mut Refusals,
    fault: impl Fn(&NomadServer) -> Option<R>,
) {
    for server in servers.iter().filter(|server| server.is_in(hosts)) {
        match cannot_run(server) {
            None => refusals.of_host(&server.name, fault(server)),
            first => refusals.of_host(&server.name, first),
        }
    }
}

/// The first reason why a server could not run.
fn cannot_run(server: &NomadServer) -> Option<CannotRunNomad> {
    let Volume { unmounted, denied, broken_link, writable, .. } = &server.volume;
    let faults = [
        (server.state == ProcessState::Silent, CannotRunNomad::Silent),
        (server.own.other_region.is_some(), CannotRunNomad::OtherRegion),
        (!server.own.is_server && server.settings_error.is_some(), CannotRunNomad::SettingsUnread),
        (!server.own.is_server || !server.has_service, CannotRunNomad::NoService),
        (unmounted.is_some(), CannotRunNomad::NotMounted),
        (server.full, CannotRunNomad::DiskFull),
        (denied.is_some() || broken_link.is_some() || *writable == Some(false), CannotRunNomad::FileAccess),
    ];
    faults.into_iter().find_map(|(holds, reason)| holds.then_some(reason))
}

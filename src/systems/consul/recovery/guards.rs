//! The guards that come before those of a recovery: the right datacenter, a token that works, and hosts that may change.

use super::following;
use crate::consul::Consul;
use crate::consul::model::{ConsulServer, ConsulTokenKind, KeyPresence};
use crate::consul::refusals::{
    CannotChangeConsul, NoDatacenter, OtherDatacenter, UnfitConsulToken, WeakConsulToken, WrongData, WrongDatacenter,
};
use crate::consul::settings::ConsulChecks;
use crate::raft::those;
use crate::recovery::{Case, only_with};
use crate::refusal::{ListedReason, Refusals};
use crate::text::distinct;
use refloat_quorum::HostSet;

/// The reasons of [`check`].
pub(super) fn reasons(checks: ConsulChecks) -> Vec<ListedReason> {
    let of_token = [UnfitConsulToken::ALL, WeakConsulToken::ALL].concat();
    [
        WrongDatacenter::ALL.to_vec(),
        only_with("datacenter", OtherDatacenter::ALL),
        if checks.canary { only_with("canary_key", WrongData::ALL) } else { Vec::new() },
        if checks.token { of_token } else { only_with("will_write", &of_token) },
        ["changed", "new", "left"].map(|param| only_with(param, CannotChangeConsul::ALL)).concat(),
    ]
    .concat()
}

pub(super) fn check(case: &Case<'_, Consul>, checks: ConsulChecks, refusals: &mut Refusals) {
    check_for_change_of(&HostSet::new(), case, checks, refusals);
}

/// Also refuses a change of these hosts, beside those that the shared params name.
pub(super) fn check_for_change_of(
    changed: &HostSet,
    case: &Case<'_, Consul>,
    checks: ConsulChecks,
    refusals: &mut Refusals,
) {
    let sites = datacenters(case.servers);
    refusals.when(sites.len() > 1 && !case.params.mixed, WrongDatacenter::Mixed { sites });
    check_each_datacenter(changed, case, checks, refusals);
}

/// The guards that also hold for servers of several datacenters, as in a survey.
pub(in crate::consul) fn check_each_datacenter(
    changed: &HostSet,
    case: &Case<'_, Consul>,
    checks: ConsulChecks,
    refusals: &mut Refusals,
) {
    identity(case, refusals);
    if checks.token || case.params.will_write {
        token(case.servers, refusals);
    }
    let changed = case.params.changed_hosts().union(changed);
    for server in case.servers.iter().filter(|server| server.is_in(&changed)) {
        refusals.of_host(&server.name, server.own.outsider.clone().map(|what| CannotChangeConsul::Outsider { what }));
        refusals.of_host(&server.name, server.own.unmounted.as_ref().map(|_| CannotChangeConsul::NotMounted));
    }
}

/// Refuses unless the servers that know a leader tell their datacenter.
pub(super) fn followers_tell_datacenter(case: &Case<'_, Consul>, refusals: &mut Refusals) {
    let following = following(case.servers, case.params);
    let untold = those(case.servers, |server| server.is_in(&following) && server.own.datacenter.is_none());
    refusals.on(untold, NoDatacenter::NotTold);
}

fn datacenters(servers: &[ConsulServer]) -> Vec<String> {
    distinct(servers.iter().filter_map(|server| server.own.datacenter.as_ref()))
}

/// Refuses servers of another datacenter than the inventory or the person says, and data without the canary key.
fn identity(Case { servers, params, .. }: &Case<'_, Consul>, refusals: &mut Refusals) {
    let differs = |server: &ConsulServer| {
        server.own.told_datacenter.is_some() && server.own.told_datacenter != server.own.datacenter
    };
    refusals.on(those(servers, differs), WrongDatacenter::NotAsInInventory);
    let sites = datacenters(servers);
    let is_other = |named: &String| !sites.is_empty() && !sites.contains(&named.to_lowercase());
    if let Some(named) = params.datacenter.clone().filter(is_other) {
        refusals.add(OtherDatacenter::NotAsNamed { named, sites });
    }
    let with_data: Vec<_> = servers.iter().filter(|server| server.has_data == Some(true)).collect();
    let lacks_key = !with_data.is_empty() && with_data.iter().all(|server| server.own.canary == Some(KeyPresence::No));
    if lacks_key {
        refusals.extend(params.canary_key.clone().map(|key| WrongData::NoCanary { key }));
    }
}

/// Refuses a token that could not write afterwards.
fn token(servers: &[ConsulServer], refusals: &mut Refusals) {
    let with_acls: Vec<_> = servers.iter().map(|server| &server.own).filter(|own| own.acls == Some(true)).collect();
    let is_missing = with_acls.iter().any(|own| own.acls_deny && own.token == Some(ConsulTokenKind::None));
    refusals.when(is_missing, UnfitConsulToken::Missing);
    let is_for_recovery = with_acls.iter().any(|own| own.token == Some(ConsulTokenKind::Recovery));
    refusals.when(is_for_recovery, UnfitConsulToken::CannotWrite);
    refusals.when(!with_acls.is_empty() && with_acls.iter().all(|own| own.lacks_token), UnfitConsulToken::Unknown);
    rights(servers, refusals);
}

/// Refuses a token that is shown to lack a right which the way uses.
pub(super) fn rights(servers: &[ConsulServer], refusals: &mut Refusals) {
    let denied = servers.iter().map(|server| &server.own.denied).find(|denied| !denied.is_empty());
    refusals.extend(denied.map(|rights| WeakConsulToken::Denied { rights: rights.clone() }));
}

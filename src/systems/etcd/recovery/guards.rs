//! The guards that overrule those of a recovery: hosts that refloat can read and change, and a login that works.

use crate::etcd::cluster::EtcdCluster;
use crate::etcd::model::{EtcdServer, those};
use crate::etcd::refusals::{
    CannotChangeEtcd, CannotOverwriteEtcd, EtcdProblem, NoEtcdLogin, UnmanagedEtcd, UnsupportedEtcd,
};
use crate::proposal;
use crate::raft::compare;
use crate::raft::refusals::CannotEnter;
use crate::recovery::only_with;
use crate::refusal::{ListedReason, Refusals};
use refloat_facts::LogState;
use refloat_quorum::HostSet;

/// The reasons of [`against_overwriting`].
pub(super) fn overwriting_reasons() -> Vec<ListedReason> {
    [&of_any_host().concat(), CannotOverwriteEtcd::ALL, CannotEnter::ALL].concat()
}

/// The reasons of [`against_change`].
pub(super) fn change_reasons() -> Vec<ListedReason> {
    [of_any_host().concat(), only_with("member", &[CannotOverwriteEtcd::ALL, CannotEnter::ALL].concat())].concat()
}

fn of_any_host() -> [&'static [ListedReason]; 4] {
    [NoEtcdLogin::ALL, CannotChangeEtcd::ALL, EtcdProblem::ALL, UnsupportedEtcd::ALL]
}

/// Checks the hosts for a way that keeps all data. A runbook may still name a `member` whose data it replaces.
pub(super) fn against_change(cluster: &EtcdCluster<'_>) -> Refusals {
    against_overwriting(&cluster.params.member, cluster)
}

/// Checks the hosts for a way that may replace the data of `overwritten`.
pub(super) fn against_overwriting(overwritten: &HostSet, cluster: &EtcdCluster<'_>) -> Refusals {
    let all = &cluster.servers.all;
    let mut refusals = Refusals::default();
    refusals.when(cluster.advice.are.silent.len() == all.len(), CannotChangeEtcd::AllSilent);
    let mut reachable = all.iter().filter(|server| server.signs.reachable).peekable();
    if reachable.peek().is_some() && reachable.all(|server| server.own.problem == Some(EtcdProblem::Container)) {
        refusals.add(UnsupportedEtcd::Containers { all: those(all, EtcdServer::is_unmanaged) });
        return refusals;
    }
    for server in all {
        let host = || server.reading.name.clone();
        let why = || server.reading.why.clone().unwrap_or_default();
        let problem = if server.is_unmanaged() { server.own.problem.clone() } else { None };
        refusals.extend(problem.map(|why| UnmanagedEtcd { host: host(), why }));
        refusals.when(
            server.is_in(overwritten) && has_unread_data(server),
            CannotOverwriteEtcd::Unread { host: host(), why: why() },
        );
        refusals.when(server.is_barred(), CannotChangeEtcd::Certificate { host: host(), why: why() });
    }
    let entering = overwritten.without(&cluster.params.lost);
    refusals.append(&compare::refusals(all.iter().map(|server| &server.reading), &entering));
    refusals.on(cluster.locked(), NoEtcdLogin::Password { user: cluster.params.user.clone() });
    refusals
}

fn has_unread_data(server: &EtcdServer) -> bool {
    server.is_known() && server.own.disk.state == LogState::Unknown && server.condition.copy != LogState::Damaged
}

/// Puts the reasons `against_hosts`, if any, in place of a recovery's own: such a host makes all of those doubtful.
pub(super) fn overrule(
    against_hosts: Refusals,
    cluster: &EtcdCluster<'_>,
    refusals: &mut Refusals,
    needless: &mut Refusals,
) {
    if !against_hosts.is_empty() {
        *needless = proposal::unjudged(cluster.advice.state, &against_hosts);
        *refusals = against_hosts;
    }
}

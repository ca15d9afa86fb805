//! Chooses the hosts of a new cluster, for [`super::force_quorum`] and [`super::restore`]. All get their data from one
//! snapshot, and the cluster has a new ID.

use super::{guards, initial_cluster, misses};
use crate::cause::Cause;
use crate::etcd::cluster::EtcdCluster;
use crate::etcd::given_up::{self, EtcdNote};
use crate::etcd::model::{EtcdServer, EtcdServers};
use crate::etcd::state::{self, EtcdChecks};
use crate::etcd::{Etcd, risks};
use crate::raft::refusals::{IncompleteInventory, WouldNotStart};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::HostSet;

pub struct NewEtcdCluster {
    pub hosts: HostSet,
    /// The one of them through which refloat works.
    pub guide: Option<String>,
    /// Their names and URLs, for offline.sh.
    pub members: String,
    /// Whether the program of each can raise the revision.
    pub bumps: bool,
    /// Whether some hosts of the old cluster are left out.
    pub is_partial: bool,
    /// The note for a fence by another run.
    pub note: EtcdNote,
    /// The sentence on how to keep the silent members away.
    pub keep_away: Option<String>,
}

/// The reasons of all functions of this module.
pub(super) fn reasons() -> Vec<ListedReason> {
    [CannotFormEtcd::ALL, IncompleteInventory::ALL, WouldNotStart::ALL, &guards::overwriting_reasons()].concat()
}

/// Reads the members and their programs for a restore. Also returns why one would not start again.
pub(super) async fn read(request: &InspectionRequest<'_, Etcd>, checks: EtcdChecks) -> (EtcdServers, Refusals) {
    let servers = state::read(request, EtcdChecks { restore_program: true, ..checks }).await;
    let against_start = risks::can_stop(request, &servers.all, None).await;
    (servers, against_start)
}

/// Checks that the run sees all members, and may replace the data of each.
pub(super) fn against_hosts(cluster: &EtcdCluster<'_>) -> Refusals {
    let mut refusals = Refusals::default();
    refusals.extend(cluster.servers.gaps.refusal());
    refusals.append(&guards::against_overwriting(&cluster.known, cluster));
    refusals
}

/// Takes all hosts but the `lost`, and refuses unless they can form a cluster.
pub(super) fn form(cluster: &EtcdCluster<'_>, lost: &HostSet, run: &str, refusals: &mut Refusals) -> NewEtcdCluster {
    let are = &cluster.advice.are;
    let hosts = cluster.known.without(lost);
    let fresh = cluster.named(&hosts);
    refusals.when(hosts.is_empty(), CannotFormEtcd::NoHost);
    // etcdctl 3.6 cannot restore, but shows some help all the same
    let unable = cluster.among(&hosts, |server| restores_with("--data-dir", server) == Some(false));
    refusals.when(!unable.is_empty(), CannotFormEtcd::NoProgram { unable });
    refusals.when(misses(&fresh, &fresh), CannotFormEtcd::Cut { names: hosts.clone() });
    refusals.on(cluster.among(&hosts, |server| has_twin(server, &fresh)), CannotFormEtcd::Twins);
    refusals.on(&are.alive, CannotFormEtcd::Alive);
    refusals.on(cluster.advice.cause(Cause::UNLISTED), CannotFormEtcd::Unlisted);
    NewEtcdCluster {
        guide: cluster.guide_among(&hosts),
        members: initial_cluster(&fresh, &[]),
        bumps: fresh.iter().all(|server| restores_with("--bump-revision", server) == Some(true)),
        is_partial: hosts.len() + are.outsiders.len() < cluster.servers.all.len(),
        note: EtcdNote::of(run, &cluster.named(&cluster.known), None),
        keep_away: given_up::keep_away(&are.silent, &fresh),
        hosts,
    }
}

/// Whether its program for a restore has this flag. `None` in a survey, which does not ask.
fn restores_with(flag: &str, server: &EtcdServer) -> Option<bool> {
    server.restore_help.as_ref().map(|help| help.contains(flag))
}

fn has_twin(EtcdServer { own, .. }: &EtcdServer, all: &[&EtcdServer]) -> bool {
    all.iter().filter(|server| server.own.name == own.name || server.own.address == own.address).count() > 1
}

reasons! {
    /// The hosts cannot form a new cluster.
    pub enum CannotFormEtcd {
        /// All hosts are named as lost.
        NoHost as WrongTarget => "no host is left for a new cluster";
        /// Members have the same name or peer URL.
        Twins as Failure =>
            "members have the same name or peer URL; correct their settings, or set `peer_url` in the inventory";
        /// etcd may run on a host that SSH does not reach.
        Alive as SplitBrain => "etcd may run: repair SSH there, or stop the machine";
        /// A member that the inventory lacks may run.
        Unlisted as SplitBrain => "this member may run, and the inventory lacks it; add it";
        /// A host has no program that restores a snapshot.
        NoProgram { unable: HostSet } as Failure =>
            "no program can restore a snapshot on {unable}: install `etcdutl` beside `etcd`. It comes with each \
             release of etcd";
        /// The hosts do not reach each other.
        Cut { names: HostSet } as Failure =>
            "not all of {names} reach each other: repair the network, or leave some out with `-p lost=…`";
    }
}

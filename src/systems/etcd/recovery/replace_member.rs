//! Takes members out of a cluster that has a leader, and lets a host join without data, for `etcd/replace-member`.

use super::{check_room, guards, initial_cluster, misses};
use crate::cause::Cause;
use crate::etcd::Etcd;
use crate::etcd::cluster::EtcdCluster;
use crate::etcd::model::{EtcdServer, EtcdServers, address, those};
use crate::etcd::refusals::{DISCARD, EtcdDiskFull};
use crate::etcd::roles::{self, EtcdRights, WeakEtcdUser};
use crate::etcd::state::{self, EtcdChecks, WAL_BYTES};
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_facts::etcd::WalMember;
use refloat_quorum::{Advice, HostSet, ServerRole};

pub struct EtcdReplace {
    /// The host that joins.
    pub member: HostSet,
    /// The names or IDs of members that are gone for good.
    pub remove: HostSet,
    /// Whether the host may give up usable data.
    pub discard_data: bool,
}

pub struct EtcdReplacePlan {
    /// The member that stays, and through which refloat works.
    pub guide: Option<String>,
    /// The host that joins.
    pub fresh: HostSet,
    /// That host, and each broken member, which would keep etcd from adding one.
    pub to_stop: HostSet,
    /// That host, if its writes may be lost.
    pub given_up: HostSet,
    /// The members that must take a write at the end.
    pub serving: HostSet,
    /// The members that leave the cluster.
    pub removed: Vec<WalMember>,
    /// The members afterwards, for offline.sh.
    pub members: String,
    pub needless: Refusals,
}

impl Recovery for EtcdReplace {
    type Product = Etcd;
    type Answers = Option<EtcdRights>;
    type Plan = EtcdReplacePlan;

    fn reasons() -> Vec<ListedReason> {
        [CannotReplaceEtcd::ALL, WeakEtcdUser::ALL, EtcdDiskFull::ALL, &guards::overwriting_reasons()].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Etcd>) -> (EtcdServers, Option<EtcdRights>) {
        let servers = state::read(request, EtcdChecks::WITH_LOGS).await;
        let rights = roles::read(request, &servers.all).await;
        (servers, rights)
    }

    fn plan(&self, case: &Case<'_, Etcd>, rights: &Option<EtcdRights>, refusals: &mut Refusals) -> EtcdReplacePlan {
        let cluster = EtcdCluster::of(case);
        let fresh = self.member.intersection(&cluster.known);
        let staying = cluster.led.intersection(&cluster.holders).without(&self.member);
        let to_stop = fresh.union(&cluster.copies.broken);
        let leaving = ids(&to_stop, &cluster).union(&self.remove);
        let members = cluster.newest().into_iter().flat_map(EtcdServer::members);
        let (removed, kept): (Vec<_>, Vec<_>) =
            members.partition(|member| leaving.contains(&member.id) || self.remove.contains(&member.name));

        refusals.on(self.member.without(&fresh), CannotReplaceEtcd::Silent);
        refusals.when(staying.is_empty(), CannotReplaceEtcd::NoLeader);
        self.check_members(&removed, &kept, &staying, &cluster, refusals);
        check_joining(&fresh, &staying, &cluster, refusals);
        let mut needless = Refusals::default();
        needless.extend(self.needless(&fresh, &cluster));
        roles::check(*rights, EtcdRights::Root, &cluster, refusals);
        guards::overrule(guards::against_overwriting(&self.member, &cluster), &cluster, refusals, &mut needless);

        let guide = cluster.guide_among(&staying);
        let voters = those(&case.servers.all, |server| server.reading.role == ServerRole::Server);
        EtcdReplacePlan {
            given_up: fresh.intersection(&with_own_writes(&cluster)),
            serving: voters.intersection(&fresh.union(guide.as_slice())),
            members: initial_cluster(&cluster.named(&fresh), &kept),
            removed: removed.into_iter().cloned().collect(),
            guide,
            fresh,
            to_stop,
            needless,
        }
    }
}

impl EtcdReplace {
    /// Refuses unless the `removed` members are down, and etcd would add one beside the `kept`.
    fn check_members(
        &self,
        removed: &[&WalMember],
        kept: &[&WalMember],
        staying: &HostSet,
        cluster: &EtcdCluster<'_>,
        refusals: &mut Refusals,
    ) {
        let is_misspelt = |word: &String| !removed.iter().any(|member| [&member.id, &member.name].contains(&word));
        refusals.when(self.remove.iter().any(is_misspelt), CannotReplaceEtcd::NoMember);
        let running = ids(&staying.union(&cluster.advice.are.alive), cluster);
        let answers =
            |member: &WalMember| cluster.advice.cause(Cause::UNLISTED).contains(&address(&member.urls.join(",")));
        let runs = removed.iter().any(|member| running.contains(&member.id) || answers(member));
        refusals.when(runs, CannotReplaceEtcd::StillRuns);
        if !self.member.is_empty() {
            let stays = |server: &EtcdServer| !removed.iter().any(|member| server.own.entry.as_ref() == Some(member));
            refusals.on(cluster.among(&cluster.learners, stays), CannotReplaceEtcd::HasLearner);
            refusals.when(kept.iter().any(|member| !running.contains(&member.id)), CannotReplaceEtcd::AnotherIsAway);
        }
    }

    fn needless(&self, fresh: &HostSet, cluster: &EtcdCluster<'_>) -> Option<CannotReplaceEtcd> {
        if self.member.is_empty() && self.remove.is_empty() {
            return Some(CannotReplaceEtcd::Unnamed);
        }
        let Advice { leads, are, .. } = &cluster.advice;
        let has_data =
            |server: &EtcdServer| !server.is_in(&cluster.copies.broken) || *leads && server.is_in(&are.ahead);
        if self.discard_data {
            return None;
        }
        let name = cluster.among(fresh, has_data).first()?.clone();
        Some(CannotReplaceEtcd::HasData { name })
    }
}

/// Refuses unless the `fresh` hosts reach the others, and have room for the database.
fn check_joining(fresh: &HostSet, staying: &HostSet, cluster: &EtcdCluster<'_>, refusals: &mut Refusals) {
    let fresh = cluster.named(fresh);
    let staying = cluster.named(staying);
    refusals.when(misses(&fresh, &staying) || misses(&staying, &fresh), CannotReplaceEtcd::Cut);
    let db_size = cluster.named(&cluster.known).iter().map(|server| server.live.db_size).max().unwrap_or(0);
    check_room(&fresh, WAL_BYTES + 2 * db_size, false, refusals);
}

/// The IDs under which the cluster lists these hosts.
fn ids(hosts: &HostSet, cluster: &EtcdCluster<'_>) -> HostSet {
    cluster.named(hosts).iter().filter_map(|server| Some(server.own.entry.clone()?.id)).collect()
}

/// The copies that may have writes which the cluster lacks.
fn with_own_writes(cluster: &EtcdCluster<'_>) -> HostSet {
    let Advice { force, join, replace, .. } = &cluster.advice;
    cluster.copies.foreign.union(&force.gives_up).union(&join.loses).union(&replace.loses).union(&cluster.dropped())
}

reasons! {
    /// A member cannot be replaced.
    pub enum CannotReplaceEtcd {
        /// No member is named.
        Unnamed as WrongTarget => "name the host that joins with `-p member=…`";
        /// The member has usable or newer data (overrule: discard_data).
        HasData { name: String } as DataLoss =>
            "{name} has usable or newer data: see etcd/start-members and `refloat diagnose`. {DISCARD}";
        /// The host cannot be reached, or is of another cluster.
        Silent as WrongTarget => "it cannot be reached, is none of `servers`, or belongs to another cluster";
        /// No other member has a leader.
        NoLeader as DataLoss => "no other member has a leader: see etcd/start-members, then etcd/quorum-loss-restore";
        /// `remove` names no member.
        NoMember as WrongTarget => "`remove` names no member: see `etcdctl member list`";
        /// A member in `remove` still runs.
        StillRuns as Outage => "a member in `remove` still runs: stop it first";
        /// The cluster already has a learner.
        HasLearner as Failure =>
            "etcd takes one learner at a time: give this one its vote with etcd/start-members first";
        /// Another member is away.
        AnotherIsAway as Failure =>
            "etcd adds no member while another is away: bring it back, or name it with `-p remove=…` if it is gone \
             for good";
        /// The host does not reach the other members.
        Cut as Failure => "it misses other members: repair the network";
    }
}

//! Starts the members that are stopped or have moved, and gives learners their vote, for `etcd/start-members`.
//!
//! The members must have one history, and be enough to elect a leader. A copy that the election may overrule is
//! backed up.

use super::{guards, missing_room};
use crate::etcd::Etcd;
use crate::etcd::cluster::EtcdCluster;
use crate::etcd::model::{EtcdServer, EtcdServers, EtcdSetup};
use crate::etcd::roles::{self, EtcdRights, WeakEtcdUser};
use crate::etcd::state::{self, EtcdChecks};
use crate::raft::refusals::NoRoom;
use crate::raft::safety_copy::MissingRoom;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::{Advice, HostSet, ProcessState};

pub struct EtcdStart {
    /// Whether the learners get their vote.
    pub promote: bool,
    /// Whether the run backs up the copies that it may overrule.
    pub safety_copy: bool,
    /// The folder for those backups; default: with the data.
    pub copy_to: Option<String>,
}

pub struct EtcdStartPlan {
    /// The members to stop first.
    pub to_stop: HostSet,
    /// The copies that the start may overrule.
    pub to_back_up: HostSet,
    /// Those of them whose writes may be lost.
    pub given_up: HostSet,
    /// The members that start together.
    pub first: HostSet,
    /// The returning members that have a new address.
    pub moved: HostSet,
    /// The learners that get their vote.
    pub promoted: HostSet,
    /// The members that must take a write at the end.
    pub serving: HostSet,
    pub needless: Refusals,
}

impl Recovery for EtcdStart {
    type Product = Etcd;
    type Answers = Option<EtcdRights>;
    type Plan = EtcdStartPlan;

    fn reasons() -> Vec<ListedReason> {
        [CannotStartEtcd::ALL, WeakEtcdUser::ALL, &guards::change_reasons()].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Etcd>) -> (EtcdServers, Option<EtcdRights>) {
        let servers = state::read(request, EtcdChecks { forgives_old_errors: true, ..EtcdChecks::WITH_LOGS }).await;
        let rights = roles::read(request, &servers.all).await;
        (servers, rights)
    }

    fn plan(&self, case: &Case<'_, Etcd>, rights: &Option<EtcdRights>, refusals: &mut Refusals) -> EtcdStartPlan {
        let cluster = EtcdCluster::of(case);
        let mut plan = self.choose(&cluster);
        let is_idle = cluster.returning.is_empty() && plan.promoted.is_empty();
        let stopped = cluster.among(&cluster.copies.intact, |server| !server.subject.running);
        plan.needless.when(is_idle && stopped.is_empty(), CannotStartEtcd::NotNeeded);
        refusals.on(&cluster.copies.rivals, CannotStartEtcd::TwoHistories);
        refusals.when(!cluster.elects(), CannotStartEtcd::TooFew);
        refusals.when(is_idle && cluster.elects() && !stopped.is_empty(), CannotStartEtcd::NeedsRepair);
        refusals.on(cluster.among(&plan.moved, |server| is_astray(server, &cluster)), CannotStartEtcd::NotAtItsUrl);
        if self.safety_copy {
            for server in cluster.named(&plan.to_back_up) {
                refusals.of_host(&server.reading.name, self.against_backup(server));
            }
        }
        let keeps_members = plan.promoted.is_empty() && plan.moved.is_empty();
        let needed = if keeps_members { EtcdRights::Write } else { EtcdRights::Root };
        roles::check(*rights, needed, &cluster, refusals);
        guards::overrule(guards::against_change(&cluster), &cluster, refusals, &mut plan.needless);
        plan
    }
}

impl EtcdStart {
    fn choose(&self, cluster: &EtcdCluster<'_>) -> EtcdStartPlan {
        let EtcdCluster { advice: Advice { start, join, readdress, .. }, returning, learners, able, .. } = cluster;
        let promoted = cluster.among(&learners.intersection(able), |_| self.promote);
        let awake =
            cluster.among(&cluster.holders.intersection(able), |server| server.reading.state == ProcessState::Running);
        let moved = cluster.moved.intersection(returning);
        let at_stake = start.backup.union(&readdress.backup).union(&join.backup.intersection(returning));
        let to_back_up = cluster.known.intersection(&at_stake);
        EtcdStartPlan {
            to_stop: cluster.copies.broken.union(&start.stop),
            given_up: to_back_up.intersection(&join.loses.union(&readdress.loses)),
            to_back_up,
            first: start.first.union(&cluster.moved.intersection(&readdress.hosts)),
            moved,
            serving: returning.without(learners).union(&promoted).union(&awake),
            promoted,
            needless: Refusals::default(),
        }
    }

    fn against_backup(&self, server: &EtcdServer) -> Option<CannotStartEtcd> {
        let (folder, free) = match &self.copy_to {
            Some(folder) => (folder, server.spare_bytes.unwrap_or(0)),
            None => (&server.own.data_dir, server.own.free_bytes),
        };
        let lack = missing_room(server.own.disk.size.unwrap_or(0), free)?;
        Some(CannotStartEtcd::NoRoom { folder: folder.clone(), lack })
    }
}

/// Whether the peers of a member that has moved would not find it at its new URL.
fn is_astray(server: &EtcdServer, cluster: &EtcdCluster<'_>) -> bool {
    let EtcdSetup { listens, urls, address, .. } = &server.own;
    let has_scheme = listens.contains(urls[0].split_inclusive("//").next().unwrap_or_default());
    let is_local = address.starts_with("localhost") || address.starts_with("127.");
    let is_reached =
        cluster.named(cluster.guide.as_slice()).iter().any(|guide| guide.reading.ports.open.contains(address));
    !has_scheme || is_local && cluster.servers.all.len() > 1 || server.live.works && !is_reached
}

reasons! {
    /// A start would give no leader, or the wrong one.
    pub enum CannotStartEtcd {
        /// No member is stopped or has moved.
        NotNeeded as WrongTarget => "no member that could serve is stopped or has moved; see `refloat diagnose`";
        /// The members have different histories.
        TwoHistories as DataLoss => "these and the others have different histories: see `refloat diagnose`";
        /// Too few members would run to elect a leader.
        TooFew as Failure =>
            "too few members have their data and reach each other to elect a leader: see `refloat diagnose`, and \
             etcd/quorum-loss-restore";
        /// The stopped members need a repair.
        NeedsRepair as Failure => "the members that are stopped must be repaired first: see `refloat diagnose`";
        /// A member that has moved is not at its new URL.
        NotAtItsUrl as Failure =>
            "it is neither at the URL that the cluster has, nor at its `initial-advertise-peer-urls`: correct that \
             setting, or set `peer_url` in the inventory";
        /// A disk lacks room for the backup (see copy_to, safety_copy).
        NoRoom { folder: String, lack: MissingRoom } as DataLoss =>
            "{}", NoRoom::ForBackup { folder: folder.clone(), lack: Some(*lack) };
    }
}

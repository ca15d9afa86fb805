//! Makes a new cluster from the newest copy, for `etcd/quorum-loss-restore`, if no start would give a leader.
//!
//! [`new_cluster`] chooses its hosts. [`super::fence`] deals with the old members that come back.

use super::new_cluster::{self, NewEtcdCluster};
use super::{check_room, guards, missing_room};
use crate::etcd::Etcd;
use crate::etcd::cluster::EtcdCluster;
use crate::etcd::given_up::KeptEtcdCopy;
use crate::etcd::model::{EtcdServer, EtcdServers, SPARE_FOLDER};
use crate::etcd::refusals::{DISCARD, EtcdDiskFull};
use crate::etcd::state::{EtcdChecks, WAL_BYTES};
use crate::raft::safety_copy::MissingRoom;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::{HostSet, RankedCopies};

pub struct EtcdForce {
    /// The hosts that the new cluster leaves out.
    pub lost: HostSet,
    /// The member whose data stays, if some serve as another cluster.
    pub history: HostSet,
    /// Whether it may give up damaged or foreign data that may be newer.
    pub discard_data: bool,
    /// The folder in which it works on the newest copy; default: with the data if that has room.
    pub copy_to: Option<String>,
}

pub struct EtcdForcePlan {
    /// Its note has the end of the newest copy.
    pub new: NewEtcdCluster,
    /// The folder in which a snapshot is made of that copy.
    pub work: Option<String>,
    /// The members whose writes may be lost.
    pub given_up: HostSet,
    /// Those of them whose data is gone or corrupt.
    pub spent: HostSet,
    /// The hosts that must be reachable. A check of a working cluster needs all, since any may be the one that is left.
    pub needs: HostSet,
    pub needless: Refusals,
}

impl Recovery for EtcdForce {
    type Product = Etcd;
    /// The reasons why a member would not start again.
    type Answers = Refusals;
    type Plan = EtcdForcePlan;

    fn reasons() -> Vec<ListedReason> {
        [CannotForceEtcd::ALL, EtcdDiskFull::ALL, &new_cluster::reasons()].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Etcd>) -> (EtcdServers, Refusals) {
        new_cluster::read(request, EtcdChecks { spare_room: true, ..EtcdChecks::WITH_LOGS }).await
    }

    fn plan(&self, case: &Case<'_, Etcd>, against_start: &Refusals, refusals: &mut Refusals) -> EtcdForcePlan {
        let cluster = EtcdCluster::of(case);
        let are = &cluster.advice.are;
        let mut plan = EtcdForcePlan {
            new: new_cluster::form(&cluster, &self.lost, &case.context.run, refusals),
            work: None,
            given_up: HostSet::new(),
            spent: HostSet::new(),
            needs: are.silent.only_if(case.context.is_check && !are.with_leader.is_empty()),
            needless: Refusals::default(),
        };
        if let Some(newest) = cluster.newest() {
            let disk = &newest.own.disk;
            let newer = cluster.copies.doubtful.union(&cluster.copies.foreign);
            self.check_loss(newest, &newer, &cluster, refusals);
            check_room(&cluster.named(&plan.new.hosts), WAL_BYTES + 2 * disk.db_size.unwrap_or(0), true, refusals);
            plan.work = Some(format!("{}/salvage-{}", self.work_folder(newest, refusals), case.context.run));
            plan.new.note.kept = Some(KeptEtcdCopy { term: disk.term, index: disk.index, mark: disk.mark.clone() });
            plan.spent = cluster
                .among(&cluster.copies.broken, |server| !server.is_copy() && server.own.disk.fenced != Some(true));
            plan.given_up = cluster.advice.force.loses.union(&newer).union(&plan.spent);
        } else {
            refusals.add(CannotForceEtcd::NoData);
        }
        guards::overrule(new_cluster::against_hosts(&cluster), &cluster, refusals, &mut plan.needless);
        refusals.append(against_start);
        plan
    }
}

impl EtcdForce {
    /// Refuses if a start would lose nothing, or if others may have writes that the `newest` copy lacks.
    fn check_loss(&self, newest: &EtcdServer, newer: &HostSet, cluster: &EtcdCluster<'_>, refusals: &mut Refusals) {
        let RankedCopies { foreign, suffice, .. } = &cluster.copies;
        refusals.when(*suffice && cluster.holders.intersection(&cluster.led).is_empty(), CannotForceEtcd::Majority);
        let serving_apart = cluster.among(foreign, |server| server.live.works);
        refusals.on(serving_apart.only_if(self.history.is_empty()), CannotForceEtcd::TwoClusters);
        refusals.when(
            !self.discard_data && !newer.is_empty(),
            CannotForceEtcd::NewerData { newer: newer.clone(), name: newest.reading.name.clone() },
        );
    }

    /// Chooses the folder for a working copy of the `newest`, and refuses if that lacks room.
    fn work_folder<'a>(&'a self, newest: &'a EtcdServer, refusals: &mut Refusals) -> &'a str {
        let bytes = WAL_BYTES + newest.own.disk.size.unwrap_or(0);
        let (folder, free) = match &self.copy_to {
            None if newest.own.free_bytes > bytes => (&*newest.own.data_dir, Some(newest.own.free_bytes)),
            named => (named.as_deref().unwrap_or(SPARE_FOLDER), newest.spare_bytes),
        };
        if let Some(lack) = free.and_then(|free| missing_room(bytes, free)) {
            refusals.add(CannotForceEtcd::NoRoom { name: newest.reading.name.clone(), folder: folder.into(), lack });
        }
        folder
    }
}

reasons! {
    /// A new cluster of the newest copy would fail, or lose more than it must.
    pub enum CannotForceEtcd {
        /// No reachable member has usable data.
        NoData as WrongTarget => "no member that can be reached has usable data: see etcd/backup-restore";
        /// A majority has its data, and needs only a start.
        Majority as WrongTarget =>
            "a majority has its data, so nothing need be lost: see etcd/start-members, and `refloat diagnose`";
        /// Some members serve as another cluster (overrule: history).
        TwoClusters as DataLoss => "they serve as another cluster: say whose data stays, with `-p history=…`";
        /// Damaged or foreign data may be newer (overrule: discard_data).
        NewerData { newer: HostSet, name: String } as DataLoss =>
            "{newer} may have writes that {name} lacks, in corrupt or foreign data. {DISCARD}";
        /// No disk has room for a copy of the data (see copy_to).
        NoRoom { name: String, folder: String, lack: MissingRoom } as Failure =>
            "free some space on {name} for a copy of etcd's data, beside it or in {folder}: {lack}. Or name another \
             folder with `-p copy_to=FOLDER`";
    }
}

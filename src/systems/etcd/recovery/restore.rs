//! Makes a new cluster from a backup, for `etcd/backup-restore`. [`new_cluster`] chooses its hosts.

use super::guards;
use super::new_cluster::{self, NewEtcdCluster};
use crate::etcd::Etcd;
use crate::etcd::cluster::EtcdCluster;
use crate::etcd::model::{EtcdServer, EtcdServers, those};
use crate::etcd::refusals::DISCARD;
use crate::etcd::state::EtcdChecks;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::HostSet;

pub struct EtcdRestore {
    /// The hosts that the new cluster leaves out.
    pub lost: HostSet,
    /// Whether it may give up data that may be newer than the backup.
    pub discard_data: bool,
}

pub struct EtcdRestorePlan {
    pub new: NewEtcdCluster,
    /// The members whose writes may be lost.
    pub given_up: HostSet,
    pub needless: Refusals,
}

impl Recovery for EtcdRestore {
    type Product = Etcd;
    /// The reasons why a member would not start again.
    type Answers = Refusals;
    type Plan = EtcdRestorePlan;

    fn reasons() -> Vec<ListedReason> {
        [CannotRestoreEtcd::ALL, &new_cluster::reasons()].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Etcd>) -> (EtcdServers, Refusals) {
        new_cluster::read(request, EtcdChecks::WITH_LOGS).await
    }

    fn plan(&self, case: &Case<'_, Etcd>, against_start: &Refusals, refusals: &mut Refusals) -> EtcdRestorePlan {
        let cluster = EtcdCluster::of(case);
        let new = new_cluster::form(&cluster, &self.lost, &case.context.run, refusals);
        let given_up = those(&case.servers.all, EtcdServer::is_copy).union(&cluster.copies.doubtful);
        let mut needless = Refusals::default();
        needless
            .when(!given_up.is_empty() && !self.discard_data, CannotRestoreEtcd::HasData { newer: given_up.clone() });
        guards::overrule(new_cluster::against_hosts(&cluster), &cluster, refusals, &mut needless);
        refusals.append(against_start);
        EtcdRestorePlan { new, given_up, needless }
    }
}

reasons! {
    /// A restore would lose more than it must.
    pub enum CannotRestoreEtcd {
        /// A member may have newer data (overrule: discard_data).
        HasData { newer: HostSet } as DataLoss =>
            "{newer} may have newer data than any backup: see `refloat diagnose`. {DISCARD}";
    }
}

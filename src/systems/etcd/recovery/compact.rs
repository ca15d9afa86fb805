//! Frees space in a database that has reached its quota, for `etcd/nospace`: it compacts, defragments each member, and
//! lifts the alarm.

use super::guards;
use crate::etcd::Etcd;
use crate::etcd::cluster::EtcdCluster;
use crate::etcd::model::{EtcdServer, EtcdServers};
use crate::etcd::roles::{self, EtcdRights, WeakEtcdUser};
use crate::etcd::state::{self, EtcdChecks};
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::HostSet;

pub struct EtcdCompact;

pub struct EtcdCompactPlan {
    /// The members to defragment.
    pub working: HostSet,
    /// The members that must take a write at the end.
    pub serving: HostSet,
    pub needless: Refusals,
}

impl Recovery for EtcdCompact {
    type Product = Etcd;
    type Answers = Option<EtcdRights>;
    type Plan = EtcdCompactPlan;

    fn reasons() -> Vec<ListedReason> {
        [CannotCompactEtcd::ALL, WeakEtcdUser::ALL, &guards::change_reasons()].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Etcd>) -> (EtcdServers, Option<EtcdRights>) {
        let servers = state::read(request, EtcdChecks::WITH_LOGS).await;
        let rights = roles::read(request, &servers.all).await;
        (servers, rights)
    }

    fn plan(&self, case: &Case<'_, Etcd>, rights: &Option<EtcdRights>, refusals: &mut Refusals) -> EtcdCompactPlan {
        let cluster = EtcdCluster::of(case);
        let working = cluster.led.intersection(&cluster.copies.intact);
        refusals.when(!cluster.advice.leads || !cluster.copies.foreign.is_empty(), CannotCompactEtcd::NoLeader);
        refusals.on(cluster.among(&working, |server| server.has_alarm("CORRUPT")), CannotCompactEtcd::Corrupt);
        refusals.on(cluster.among(&working, lacks_room), CannotCompactEtcd::NoRoom);
        let mut needless = Refusals::default();
        needless.when(!case.servers.all.iter().any(EtcdServer::is_over_quota), CannotCompactEtcd::NotNeeded);
        roles::check(*rights, EtcdRights::Root, &cluster, refusals);
        guards::overrule(guards::against_change(&cluster), &cluster, refusals, &mut needless);
        EtcdCompactPlan { serving: working.intersection(&cluster.holders).without(&cluster.moved), working, needless }
    }
}

/// Whether it cannot be defragmented, which writes a new file with the pages that are in use.
fn lacks_room(EtcdServer { own, live, .. }: &EtcdServer) -> bool {
    own.free_bytes <= if live.db_used > 0 { live.db_used } else { live.db_size }
}

reasons! {
    /// Space cannot be freed.
    pub enum CannotCompactEtcd {
        /// No member has reached its quota.
        NotNeeded as WrongTarget => "no member with a leader has reached its quota";
        /// There is no leader, or several clusters.
        NoLeader as Failure => "there is no leader, or more than one cluster: see `refloat diagnose`";
        /// etcd also has the alarm CORRUPT.
        Corrupt as DataLoss =>
            "etcd has also raised the alarm CORRUPT, which would be lifted too: replace that member first";
        /// A disk lacks room for a second copy of the database.
        NoRoom as Failure => "a member writes a second copy of its database: free some space on its disk";
    }
}

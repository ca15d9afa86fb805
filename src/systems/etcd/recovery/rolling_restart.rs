//! Restarts running members one by one, for `etcd/rolling-restart`. [`restart`] has the order and the rules.

use super::guards;
use crate::etcd::cluster::EtcdCluster;
use crate::etcd::model::{EtcdServers, PRODUCT};
use crate::etcd::roles::{self, EtcdRights, WeakEtcdUser};
use crate::etcd::state::{self, EtcdChecks};
use crate::etcd::{Etcd, risks};
use crate::raft::refusals::{CannotRoll, NeverRolls};
use crate::raft::restart::{self, RestartTargets};
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, RefusalReason as _, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::HostSet;

pub struct EtcdRestart {
    /// The members to restart; default: all.
    pub only: HostSet,
}

#[derive(Default)]
pub struct EtcdRestartAnswers {
    /// The reasons why a member would not start again.
    against_start: Refusals,
    rights: Option<EtcdRights>,
}

pub struct EtcdRestartPlan {
    /// The members that the person has named.
    pub named: HostSet,
    pub targets: RestartTargets,
    /// The members that must take a write at the end.
    pub serving: HostSet,
    pub needless: Refusals,
}

impl Recovery for EtcdRestart {
    type Product = Etcd;
    type Answers = EtcdRestartAnswers;
    type Plan = EtcdRestartPlan;

    fn reasons() -> Vec<ListedReason> {
        // etcd has no peers.json, and the guards refuse its pods
        let of_others = [CannotRoll::PeersFile.listed(), NeverRolls::InPods.listed()];
        let own = restart::REASONS.concat().into_iter().filter(|reason| !of_others.contains(reason));
        own.chain(WeakEtcdUser::ALL.to_vec()).chain(guards::change_reasons()).collect()
    }

    async fn read(&self, request: &InspectionRequest<'_, Etcd>) -> (EtcdServers, EtcdRestartAnswers) {
        let servers = state::read(request, EtcdChecks::NONE).await;
        let against_start = risks::can_stop(request, &servers.all, Some(&self.only)).await;
        let rights = roles::read(request, &servers.all).await;
        (servers, EtcdRestartAnswers { against_start, rights })
    }

    fn plan(&self, case: &Case<'_, Etcd>, answers: &EtcdRestartAnswers, refusals: &mut Refusals) -> EtcdRestartPlan {
        let cluster = EtcdCluster::of(case);
        let chosen = restart::chosen(&self.only, case.context);
        let targets = restart::plan(&PRODUCT, &case.servers.shared(), &cluster.advice, &chosen, refusals);
        let mut needless = Refusals::default();
        roles::check(answers.rights, EtcdRights::Write, &cluster, refusals);
        guards::overrule(guards::against_change(&cluster), &cluster, refusals, &mut needless);
        refusals.append(&answers.against_start);
        EtcdRestartPlan {
            named: self.only.clone(),
            serving: targets.all().without(&cluster.learners),
            targets,
            needless,
        }
    }
}

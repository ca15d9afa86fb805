//! Restarts running servers one by one, for `consul/rolling-restart`. [`restart`] has the order and the guards.

use super::{guards, read_settings};
use crate::consul::Consul;
use crate::consul::model::{ConsulServers, PRODUCT, cluster};
use crate::consul::risks;
use crate::consul::settings::ConsulChecks;
use crate::consul::state::Relations;
use crate::raft::{restart, sequence};
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::{self as quorum, Advice, HostSet};

const CHECKS: ConsulChecks = ConsulChecks::FOR_WRITES;

pub struct ConsulRestart {
    /// The servers to restart; all if it is empty.
    pub only: HostSet,
}

pub struct ConsulRestartPlan {
    pub named: HostSet,
    pub advice: Advice,
    pub targets: restart::RestartTargets,
}

impl Recovery for ConsulRestart {
    type Product = Consul;
    /// The reasons why a server would not start again.
    type Answers = Refusals;
    type Plan = ConsulRestartPlan;

    fn reasons() -> Vec<ListedReason> {
        [restart::REASONS.concat(), guards::reasons(CHECKS)].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Consul>) -> (ConsulServers, Refusals) {
        let (hosts, mut servers) = read_settings(request, CHECKS).await;
        sequence::read(request, &hosts, &mut servers, Relations::Requests).await;
        let against_start = risks::would_not_start(request, &servers, Some(&self.only)).await;
        (servers, against_start)
    }

    fn plan(&self, case: &Case<'_, Consul>, against_start: &Refusals, refusals: &mut Refusals) -> ConsulRestartPlan {
        guards::check(case, CHECKS, refusals);
        let advice = quorum::advise(&cluster(case.servers));
        let targets =
            restart::plan(&PRODUCT, case.servers, &advice, &restart::chosen(&self.only, case.context), refusals);
        refusals.append(against_start);
        ConsulRestartPlan { named: self.only.clone(), advice, targets }
    }
}

//! Restarts and unseals running servers one by one, for `vault/rolling-restart`. [`restart`] has the order and the
//! guards of the quorum.

use super::guards::{self, NeededStorage};
use super::{VaultLogs, read_servers};
use crate::proposal;
use crate::raft::restart::{self, RestartTargets};
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use crate::vault::server::{PRODUCT, VaultServers, cluster};
use crate::vault::{Vault, risks};
use refloat_quorum::{self as quorum, Advice, HostSet};

pub struct VaultRestart {
    /// The servers to restart; all if it is empty.
    pub only: HostSet,
}

pub struct VaultRestartPlan {
    pub named: HostSet,
    pub advice: Advice,
    pub needless: Refusals,
    pub targets: RestartTargets,
}

impl Recovery for VaultRestart {
    type Product = Vault;
    /// The reasons why a server would not start again.
    type Answers = Refusals;
    type Plan = VaultRestartPlan;

    fn reasons() -> Vec<ListedReason> {
        [restart::REASONS.concat(), guards::restart_reasons(), guards::setup_reasons(NeededStorage::Raft)].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Vault>) -> (VaultServers, Refusals) {
        let servers = read_servers(request, VaultLogs::UnlessAllWork).await;
        let against_start = risks::can_stop(request, &servers, Some(&self.only)).await;
        (servers, against_start)
    }

    fn plan(&self, case: &Case<'_, Vault>, against_start: &Refusals, refusals: &mut Refusals) -> VaultRestartPlan {
        let servers = case.servers;
        let named = self.only.clone();
        let advice = quorum::advise(&cluster(servers));
        guards::setup(servers, NeededStorage::Raft, refusals);
        if !refusals.is_empty() {
            let needless = proposal::unjudged(advice.state, refusals);
            return VaultRestartPlan { named, advice, needless, targets: RestartTargets::default() };
        }
        let targets = restart::plan(&PRODUCT, servers, &advice, &restart::chosen(&named, case.context), refusals);
        guards::restart(servers, &targets.all(), refusals);
        refusals.append(&against_start.among(&targets.all()));
        VaultRestartPlan { named, advice, needless: Refusals::default(), targets }
    }
}

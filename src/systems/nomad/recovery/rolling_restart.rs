//! Restarts running servers one by one, for `nomad/rolling-restart`. [`restart`] has the order and the guards.

use super::{guards, read_for_change};
use crate::nomad::Nomad;
use crate::nomad::model::{NomadRegion, PRODUCT, cluster};
use crate::nomad::risks;
use crate::nomad::settings::LogsToRead;
use crate::raft::restart;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::{self as quorum, Advice, HostSet};

pub struct NomadRestart {
    /// The servers to restart; all if it is empty.
    pub only: HostSet,
}

pub struct NomadRestartPlan {
    pub named: HostSet,
    pub advice: Advice,
    pub targets: restart::RestartTargets,
}

impl Recovery for NomadRestart {
    type Product = Nomad;
    /// The reasons why a server would not start again.
    type Answers = Refusals;
    type Plan = NomadRestartPlan;

    fn reasons() -> Vec<ListedReason> {
        [restart::REASONS.concat(), guards::reasons()].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Nomad>) -> (NomadRegion, Refusals) {
        let (_, region) = read_for_change(request, LogsToRead::OfStopped).await;
        let against_start = risks::can_stop(request, &region, Some(&self.only)).await;
        (region, against_start)
    }

    fn plan(&self, case: &Case<'_, Nomad>, against_start: &Refusals, refusals: &mut Refusals) -> NomadRestartPlan {
        let advice = quorum::advise(&cluster(case.servers));
        guards::check(case, &advice, refusals);
        let chosen = restart::chosen(&self.only, case.context);
        let targets = restart::plan(&PRODUCT, case.servers, &advice, &chosen, refusals);
        refusals.append(&against_start.among(&targets.all()));
        NomadRestartPlan { named: self.only.clone(), advice, targets }
    }
}

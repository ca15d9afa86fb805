//! The ways that recover nothing: the settings for `nomad/server`, and the leader for `nomad/proof` and
//! `nomad/try-write`.

use super::{guards, read_for_change, read_settings};
use crate::nomad::Nomad;
use crate::nomad::model::{NomadRegion, cluster};
use crate::nomad::refusals::NoNomadLeader;
use crate::nomad::settings::LogsToRead;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::{self as quorum, Advice, HostSet};

/// Reads only the settings.
pub struct NomadSettings {
    /// Whether the servers may be of several regions.
    pub mixed: bool,
}

impl Recovery for NomadSettings {
    type Product = Nomad;
    type Answers = ();
    type Plan = ();

    fn reasons() -> Vec<ListedReason> {
        WrongRegion::ALL.into()
    }

    async fn read(&self, request: &InspectionRequest<'_, Nomad>) -> (NomadRegion, ()) {
        (read_settings(request, LogsToRead::All).await, ())
    }

    fn plan(&self, case: &Case<'_, Nomad>, (): &(), refusals: &mut Refusals) {
        let has_others = case.servers.iter().any(|server| server.own.other_region.is_some());
        refusals.when(has_others && !self.mixed, WrongRegion::Mixed);
    }
}

/// Requires one leader, through which a runbook can write.
pub struct NomadProof;

pub struct NomadProofPlan {
    pub advice: Advice,
    /// The servers that must vote.
    pub awaited: HostSet,
}

impl Recovery for NomadProof {
    type Product = Nomad;
    type Answers = ();
    type Plan = NomadProofPlan;

    fn reasons() -> Vec<ListedReason> {
        [NoNomadLeader::ALL, &guards::reasons()].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Nomad>) -> (NomadRegion, ()) {
        (read_for_change(request, LogsToRead::OfStopped).await.1, ())
    }

    fn plan(&self, case: &Case<'_, Nomad>, (): &(), refusals: &mut Refusals) -> NomadProofPlan {
        let advice = quorum::advise(&cluster(case.servers));
        guards::check(case, &advice, refusals);
        guards::has_one_leader(&advice, refusals);
        NomadProofPlan { awaited: advice.are.with_leader.clone(), advice }
    }
}

reasons! {
    /// The servers are not one cluster.
    pub enum WrongRegion {
        /// The servers are of several regions.
        Mixed as WrongTarget => "these servers are in several regions; name those of one: `-p servers=GROUP`";
    }
}

//! Adds empty servers to a region that has a leader, for `nomad/add-servers`.

use super::{guards, read_for_change};
use crate::nomad::Nomad;
use crate::nomad::model::{NomadRegion, cluster};
use crate::nomad::refusals::NoNomadLeader;
use crate::nomad::settings::LogsToRead;
use crate::raft::compare;
use crate::raft::refusals::CannotEnter;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::{self as quorum, Advice, HostSet};

pub struct NomadAdd {
    pub new: HostSet,
}

pub struct NomadAddPlan {
    pub advice: Advice,
}

impl Recovery for NomadAdd {
    type Product = Nomad;
    type Answers = ();
    type Plan = NomadAddPlan;

    fn reasons() -> Vec<ListedReason> {
        [CannotAddNomad::ALL, NoNomadLeader::ALL, CannotEnter::ALL, &guards::join_reasons(), &guards::reasons()]
            .concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Nomad>) -> (NomadRegion, ()) {
        (read_for_change(request, LogsToRead::All).await.1, ())
    }

    fn plan(&self, case: &Case<'_, Nomad>, (): &(), refusals: &mut Refusals) -> NomadAddPlan {
        let servers = case.servers;
        let advice = quorum::advise(&cluster(servers));
        guards::check(case, &advice, refusals);
        refusals.append(&compare::refusals(servers.iter().map(|server| &server.reading), &self.new));
        guards::has_one_leader(&advice, refusals);
        guards::can_join(servers, &self.new, &advice, refusals);
        let unknown = advice.are.empty.without(&advice.are.members);
        refusals.on(self.new.without(&advice.are.with_leader).without(&unknown), CannotAddNomad::IsKnown);
        NomadAddPlan { advice }
    }
}

reasons! {
    /// A server is not new.
    pub enum CannotAddNomad {
        /// A new server has data, or Raft still counts it.
        IsKnown as WrongTarget => "it has data, or Raft still counts it; use nomad/rejoin";
    }
}

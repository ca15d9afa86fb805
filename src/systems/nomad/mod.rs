//! Nomad. `settings` reads how each server is set up, and `state` how it is doing. `survey` finds the `causes` and
//! proposes recoveries, each of which is a module of `recovery`. `inputs` and `outputs` have the promised names.

mod api;
pub mod causes;
mod clients;
mod data;
mod inputs;
mod members;
mod model;
mod outputs;
mod recovery;
pub mod refusals;
mod risks;
mod scheduler;
mod settings;
mod state;
mod survey;
mod words;
mod workload;

use super::raft::earlier::EarlierInspection;
use super::raft::kept;
use super::recovery::{Answered, Case, Recoverable};
use super::refusal::ListedReason;
use super::system::{Inspection, InspectionRequest, RiskOutlook, System, UntestedVersion};
use super::tested;
use inputs::{NomadParams, NomadVars, NomadWay};
use model::NomadRegion;
use outputs::{NomadOutputs, NomadServerOutputs, NomadTargets};
use refloat_quorum::WorkingQuorum;

pub struct Nomad;

impl Recoverable for Nomad {
    type Servers = NomadRegion;
}

impl System for Nomad {
    const NAME: &'static str = "nomad";
    const VARIABLES: &'static [&'static str] = &["NOMAD_"];
    const WAYS: &'static [(&'static str, NomadWay)] = inputs::WAYS;

    type Way = NomadWay;
    type Params = NomadParams;
    type Vars = NomadVars;
    type Earlier = EarlierInspection;
    /// A survey has no recovery.
    type Read = (NomadRegion, Option<Answered<Self>>);
    type Server = NomadServerOutputs;
    type Cluster = NomadOutputs;
    type Targets = NomadTargets;

    async fn read(request: &InspectionRequest<'_, Self>) -> Self::Read {
        let Some(way) = request.way else { return (survey::read(request).await, None) };
        let (mut region, recovery) = inputs::recovery(way, &request.params).read(request).await;
        if request.context.risks || request.context.copies {
            kept::read(&recovery::clients(request, &region), &mut region.servers, &request.context).await;
        }
        (region, Some(recovery))
    }

    fn judge(request: &InspectionRequest<'_, Self>, (region, recovery): Self::Read) -> Inspection<Self> {
        let none = EarlierInspection::default();
        let earlier = request.earlier.as_ref().unwrap_or(&none);
        let case = Case { servers: &region, params: &request.params, earlier, context: &request.context };
        let common = outputs::common(request, &region);
        let planned = match recovery {
            Some(recovery) => recovery.plan(&case, common),
            None => survey::judge(&case, common),
        };
        outputs::with_servers(planned, region.servers)
    }

    async fn risks(request: &InspectionRequest<'_, Self>, (region, _): &Self::Read) -> RiskOutlook {
        crate::risks::outputs::output(&risks::read(request, region).await)
    }

    async fn untested(request: &InspectionRequest<'_, Self>, (region, _): &Self::Read) -> Vec<UntestedVersion> {
        let all = request.hosts.iter().zip(region.iter());
        tested::ask(all.filter_map(|((host, _), server)| Some((host, server.own.settings.launch.program.as_deref()?))))
            .await
    }

    fn reasons(way: NomadWay) -> Vec<ListedReason> {
        inputs::recovery(way, &NomadParams::default()).reasons()
    }

    fn working_quorum(cluster: &NomadOutputs) -> Option<WorkingQuorum> {
        cluster.advice.working_quorum()
    }

    fn examples() -> (Vec<NomadServerOutputs>, Vec<NomadOutputs>) {
        outputs::examples()
    }
}

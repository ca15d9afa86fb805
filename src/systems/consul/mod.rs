//! Consul. `settings` reads how each server is set up, and `state` how it is doing. `survey` finds the `causes` and
//! proposes recoveries, each of which is a module of `recovery`. `inputs` and `outputs` have the promised names.

mod authority;
pub mod causes;
mod clients;
mod config;
mod data;
mod dependencies;
mod gossip;
mod inputs;
mod members;
mod model;
mod outputs;
mod own_service;
mod recovery;
mod refusals;
mod risks;
mod settings;
mod state;
mod survey;
mod token;
mod words;

pub use config::ConsulConfig;
pub use own_service::DnsFault;
pub use state::ending;

use super::raft::earlier::EarlierInspection;
use super::raft::kept;
use super::recovery::{Answered, Case, Recoverable};
use super::refusal::ListedReason;
use super::system::{Inspection, InspectionRequest, RiskOutlook, System, UntestedVersion};
use super::tested;
use inputs::{ConsulParams, ConsulVars, ConsulWay};
use model::{ConsulDetails, ConsulServers};
use outputs::{ConsulOutputs, ConsulServerOutputs, ConsulTargets};
use refloat_quorum::WorkingQuorum;

pub struct Consul;

impl Recoverable for Consul {
    type Servers = ConsulServers;
}

impl System for Consul {
    const NAME: &'static str = "consul";
    const VARIABLES: &'static [&'static str] = &["CONSUL_"];
    const WAYS: &'static [(&'static str, ConsulWay)] = inputs::WAYS;

    type Way = ConsulWay;
    type Params = ConsulParams;
    type Vars = ConsulVars;
    type Earlier = EarlierInspection<ConsulDetails>;
    /// A survey has no recovery.
    type Read = (ConsulServers, Option<Answered<Self>>);
    type Server = ConsulServerOutputs;
    type Cluster = ConsulOutputs;
    type Targets = ConsulTargets;

    async fn read(request: &InspectionRequest<'_, Self>) -> Self::Read {
        let Some(way) = request.way else { return (survey::read(request).await, None) };
        let (mut servers, recovery) = inputs::recovery(way, &request.params).read(request).await;
        if request.context.risks || request.context.copies {
            kept::read(&recovery::clients(request, &servers), &mut servers, &request.context).await;
        }
        (servers, Some(recovery))
    }

    fn judge(request: &InspectionRequest<'_, Self>, (servers, recovery): Self::Read) -> Inspection<Self> {
        let none = EarlierInspection::default();
        let earlier = request.earlier.as_ref().unwrap_or(&none);
        let case = Case { servers: &servers, params: &request.params, earlier, context: &request.context };
        let outputs = match recovery {
            Some(recovery) => recovery.plan(&case, outputs::common(&case)),
            None => survey::judge(&case, outputs::common(&case)),
        };
        Inspection { servers: servers.all.into_iter().map(ConsulServerOutputs).collect(), ..outputs }
    }

    async fn risks(request: &InspectionRequest<'_, Self>, (servers, _): &Self::Read) -> RiskOutlook {
        crate::risks::outputs::output(&risks::read(request, servers).await)
    }

    async fn untested(_: &InspectionRequest<'_, Self>, (servers, _): &Self::Read) -> Vec<UntestedVersion> {
        Vec::from_iter(tested::CONSUL.untested(servers.iter().filter_map(|server| server.own.version.as_ref())))
    }

    fn reasons(way: ConsulWay) -> Vec<ListedReason> {
        inputs::recovery(way, &ConsulParams::default()).reasons()
    }

    fn working_quorum(cluster: &ConsulOutputs) -> Option<WorkingQuorum> {
        cluster.advice.working_quorum()
    }

    fn examples() -> (Vec<ConsulServerOutputs>, Vec<ConsulOutputs>) {
        outputs::examples()
    }
}

//! etcd. `settings` reads how each member is set up, `state` how it is doing, and `cluster` gets the advice. `survey`
//! finds the `causes` and proposes recoveries, each of which is a module of `recovery`. `inputs` and `outputs` have
//! the promised names.

pub mod causes;
mod cluster;
mod config;
mod earlier;
mod gateway;
mod given_up;
mod inputs;
mod members;
mod model;
mod outputs;
mod recovery;
mod refusals;
mod risks;
mod roles;
mod settings;
mod state;
mod survey;
mod words;

use super::recovery::{Answered, Case, Recoverable};
use super::refusal::ListedReason;
use super::system::{Inspection, InspectionRequest, RiskOutlook, System, UntestedVersion};
use super::tested;
use cluster::EtcdCluster;
use earlier::EarlierEtcd;
use inputs::{EtcdParams, EtcdVars, EtcdWay};
use model::{EtcdServers, EtcdSetup};
use outputs::{EtcdOutputs, EtcdTargets};
use refloat_quorum::WorkingQuorum;
use state::EtcdChecks;

pub struct Etcd;

impl Recoverable for Etcd {
    type Servers = EtcdServers;
}

impl System for Etcd {
    const NAME: &'static str = "etcd";
    const VARIABLES: &'static [&'static str] = &["ETCD"];
    const WAYS: &'static [(&'static str, EtcdWay)] = inputs::WAYS;

    type Way = EtcdWay;
    type Params = EtcdParams;
    type Vars = EtcdVars;
    type Earlier = EarlierEtcd;
    /// A survey has no recovery.
    type Read = (EtcdServers, Option<Answered<Self>>);
    type Server = EtcdSetup;
    type Cluster = EtcdOutputs;
    type Targets = EtcdTargets;

    async fn read(request: &InspectionRequest<'_, Self>) -> Self::Read {
        let Some(way) = request.way else { return (state::read(request, EtcdChecks::FOR_SURVEY).await, None) };
        let (servers, recovery) = inputs::recovery(way, &request.params).read(request).await;
        (servers, Some(recovery))
    }

    fn judge(request: &InspectionRequest<'_, Self>, (servers, recovery): Self::Read) -> Inspection<Self> {
        let none = EarlierEtcd::default();
        let earlier = request.earlier.as_ref().unwrap_or(&none);
        let case = Case { servers: &servers, params: &request.params, earlier, context: &request.context };
        let cluster = EtcdCluster::of(&case);
        let common = outputs::common(&cluster);
        let mut outputs = match recovery {
            Some(recovery) => outputs::with_messages(cluster, recovery.plan(&case, common)),
            None => survey::judge(&case, &cluster, common),
        };
        outputs.cluster.advice.summary = outputs.cluster.advice.summary.replace("server", "member");
        Inspection { servers: servers.all.into_iter().map(|server| server.own).collect(), ..outputs }
    }

    async fn risks(request: &InspectionRequest<'_, Self>, (servers, _): &Self::Read) -> RiskOutlook {
        crate::risks::outputs::output(&risks::read(request, &servers.all).await)
    }

    async fn untested(_: &InspectionRequest<'_, Self>, (servers, _): &Self::Read) -> Vec<UntestedVersion> {
        let versions = servers.all.iter().filter_map(|server| server.own.settings.version.as_ref());
        Vec::from_iter(tested::ETCD.untested(versions))
    }

    fn reasons(way: EtcdWay) -> Vec<ListedReason> {
        inputs::recovery(way, &EtcdParams::default()).reasons()
    }

    fn working_quorum(cluster: &EtcdOutputs) -> Option<WorkingQuorum> {
        cluster.advice.working_quorum()
    }

    fn examples() -> (Vec<EtcdSetup>, Vec<EtcdOutputs>) {
        (Vec::new(), outputs::examples())
    }
}

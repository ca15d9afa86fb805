//! PostgreSQL with streaming replication. `read` asks the hosts, and `advice` compares the copies. `survey` finds the
//! `causes` and proposes recoveries, each a module of `recovery`. `inputs` and `outputs` have the promised names.

pub mod advice;
pub mod causes;
mod election;
mod given_up;
mod inputs;
mod members;
pub mod model;
mod outputs;
mod patroni;
mod pause;
mod read;
pub mod recovery;
mod refusals;
mod repmgr;
mod risks;
mod survey;
mod words;

use super::recovery::{Answered, Case, Recoverable};
use super::refusal::ListedReason;
use super::system::{Inspection, InspectionRequest, RiskOutlook, System, UntestedVersion};
use super::tested;
use inputs::{PostgresParams, PostgresVars, PostgresWay};
use model::{EarlierFailover, PostgresServer};
use outputs::{PostgresOutputs, PostgresTargets};
use refloat_quorum::{HostSet, WorkingQuorum};

pub struct Postgres;

impl Recoverable for Postgres {
    type Servers = Vec<PostgresServer>;
}

impl System for Postgres {
    const NAME: &'static str = "postgres";
    const VARIABLES: &'static [&'static str] = &["PG", "PATRONI", "DCS_URL"];
    const WAYS: &'static [(&'static str, PostgresWay)] = inputs::WAYS;

    type Way = PostgresWay;
    type Params = PostgresParams;
    type Vars = PostgresVars;
    type Earlier = EarlierFailover;
    /// A survey has no recovery.
    type Read = (Vec<PostgresServer>, Option<Answered<Self>>);
    type Server = PostgresServer;
    type Cluster = PostgresOutputs;
    type Targets = PostgresTargets;

    async fn read(request: &InspectionRequest<'_, Self>) -> Self::Read {
        let Some(way) = request.way else { return (survey::read(request).await, None) };
        let (mut servers, recovery) = inputs::recovery(way, &request.params).read(request).await;
        if request.context.risks || request.context.copies {
            read::copies::read(&request.hosts, &mut servers, &request.context).await;
        }
        (servers, Some(recovery))
    }

    fn judge(request: &InspectionRequest<'_, Self>, (servers, recovery): Self::Read) -> Inspection<Self> {
        let none = EarlierFailover::default();
        let earlier = request.earlier.as_ref().unwrap_or(&none);
        let case = Case { servers: &servers, params: &request.params, earlier, context: &request.context };
        let outputs = match recovery {
            Some(recovery) => recovery.plan(&case, outputs::common(&case)),
            None => survey::judge(&case, outputs::common(&case)),
        };
        Inspection { servers, deferred: outputs.cluster.needless.clone(), ..outputs }
    }

    async fn risks(request: &InspectionRequest<'_, Self>, (servers, _): &Self::Read) -> RiskOutlook {
        crate::risks::outputs::output(&risks::read(request, servers).await)
    }

    async fn untested(_: &InspectionRequest<'_, Self>, (servers, _): &Self::Read) -> Vec<UntestedVersion> {
        let own = servers.iter().map(|server| server.version.to_string());
        let patroni = servers.iter().filter_map(|server| server.patroni.as_ref()?.rules.version.as_ref());
        tested::POSTGRES.untested(own).into_iter().chain(tested::PATRONI.untested(patroni)).collect()
    }

    fn reasons(way: PostgresWay) -> Vec<ListedReason> {
        inputs::recovery(way, &PostgresParams::default()).reasons()
    }

    fn working_quorum(cluster: &PostgresOutputs) -> Option<WorkingQuorum> {
        let primary = cluster.survey.as_ref().filter(|survey| survey.serves)?.primary.as_ref()?;
        Some(WorkingQuorum { servers: HostSet::of([primary]), needed: 1 })
    }

    fn examples() -> (Vec<PostgresServer>, Vec<PostgresOutputs>) {
        (Vec::new(), outputs::examples())
    }
}

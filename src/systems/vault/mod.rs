//! Vault. `settings` reads how each server is set up, and `state` how it is doing. `survey` finds the `causes` and
//! proposes recoveries, each of which is a module of `recovery`. `inputs` and `outputs` have the promised names.

pub mod causes;
mod config;
mod inputs;
mod lock;
mod members;
mod outputs;
mod recovery;
mod refusals;
mod risks;
mod seal;
mod server;
mod settings;
mod state;
mod survey;
mod words;

pub use state::ending;

use super::raft::earlier::EarlierInspection;
use super::raft::kept;
use super::recovery::{Answered, Case, Recoverable};
use super::refusal::ListedReason;
use super::system::{Inspection, InspectionRequest, RiskOutlook, System, UntestedVersion};
use super::tested;
use inputs::{VaultParams, VaultVars, VaultWay};
use outputs::{VaultOutputs, VaultServerOutputs, VaultTargets};
use refloat_quorum::WorkingQuorum;
use server::{VaultServer, VaultServers};

pub struct Vault;

impl Recoverable for Vault {
    type Servers = VaultServers;
}

impl System for Vault {
    const NAME: &'static str = "vault";
    const VARIABLES: &'static [&'static str] = &["VAULT_", "BAO_"];
    const WAYS: &'static [(&'static str, VaultWay)] = inputs::WAYS;

    type Way = VaultWay;
    type Params = VaultParams;
    type Vars = VaultVars;
    type Earlier = EarlierInspection;
    /// A survey has no recovery.
    type Read = (VaultServers, Option<Answered<Self>>);
    type Server = VaultServerOutputs;
    type Cluster = VaultOutputs;
    type Targets = VaultTargets;

    async fn read(request: &InspectionRequest<'_, Self>) -> Self::Read {
        let (mut servers, recovery) = match request.way {
            Some(way) => {
                let (servers, recovery) = inputs::recovery(way, &request.params).read(request).await;
                (servers, Some(recovery))
            }
            None => (survey::read(request).await, None),
        };
        let needs_copies = request.way.is_none() || request.context.risks || request.context.copies;
        if needs_copies && !servers.iter().any(VaultServer::stores_elsewhere) {
            kept::read(&recovery::hosts(request), &mut servers, &request.context).await;
        }
        (servers, recovery)
    }

    fn judge(request: &InspectionRequest<'_, Self>, (servers, recovery): Self::Read) -> Inspection<Self> {
        let none = EarlierInspection::default();
        let earlier = request.earlier.as_ref().unwrap_or(&none);
        let case = Case { servers: &servers, params: &request.params, earlier, context: &request.context };
        let mut outputs = outputs::common(&servers);
        if let Some(recovery) = recovery {
            outputs = recovery.plan(&case, outputs);
        } else {
            let found = survey::judge(&servers, case.context, &mut outputs.cluster);
            let logs = servers.iter().map(|server| server.testimony(&server.own.settings));
            outputs.remarks = super::witness::remarks(logs, &found);
            outputs.may_pass = crate::raft::summaries::may_pass(&outputs.cluster.advice, &found);
        }
        Inspection { servers: servers.all.into_iter().map(VaultServerOutputs).collect(), ..outputs }
    }

    async fn risks(request: &InspectionRequest<'_, Self>, (servers, _): &Self::Read) -> RiskOutlook {
        crate::risks::outputs::output(&risks::read(request, servers).await)
    }

    async fn untested(request: &InspectionRequest<'_, Self>, (servers, _): &Self::Read) -> Vec<UntestedVersion> {
        tested::ask(request.hosts.iter().zip(servers.iter()).map(|((host, _), server)| (host, &*server.own.program)))
            .await
    }

    fn reasons(way: VaultWay) -> Vec<ListedReason> {
        inputs::recovery(way, &VaultParams::default()).reasons()
    }

    fn working_quorum(cluster: &VaultOutputs) -> Option<WorkingQuorum> {
        cluster.advice.working_quorum()
    }

    fn examples() -> (Vec<VaultServerOutputs>, Vec<VaultOutputs>) {
        outputs::examples()
    }
}

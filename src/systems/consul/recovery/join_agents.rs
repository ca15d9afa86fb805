//! Joins client agents that know no server, for `consul/join-agents`.

use super::{guards, guide, read_settings};
use crate::consul::Consul;
use crate::consul::model::{ConsulServer, ConsulServers};
use crate::consul::settings::ConsulChecks;
use crate::raft::those;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::HostSet;

const CHECKS: ConsulChecks = ConsulChecks::FOR_READS;

pub struct ConsulJoin {
    pub agents: HostSet,
}

pub struct ConsulJoinPlan {
    pub agents: HostSet,
}

impl Recovery for ConsulJoin {
    type Product = Consul;
    type Answers = ();
    type Plan = ConsulJoinPlan;

    fn reasons() -> Vec<ListedReason> {
        [CannotJoinAgents::ALL, &guards::reasons(CHECKS)].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Consul>) -> (ConsulServers, ()) {
        (read_settings(request, CHECKS).await.1, ())
    }

    fn plan(&self, case: &Case<'_, Consul>, (): &(), refusals: &mut Refusals) -> ConsulJoinPlan {
        let servers = case.servers;
        guards::check(case, CHECKS, refusals);
        let agents =
            |holds: &dyn Fn(&ConsulServer) -> bool| those(servers, |agent| agent.is_in(&self.agents) && holds(agent));
        refusals.when(guide(servers, case.params).is_none(), CannotJoinAgents::NoLeader);
        refusals.on(agents(&|agent| agent.is_up && !agent.running), CannotJoinAgents::Stopped);
        // a server may have data of another history
        refusals.on(agents(&|agent| agent.is_up && agent.running && !agent.own.is_client), CannotJoinAgents::NoClient);
        // a join would make one pool of gossip out of two
        let is_stranger = |leader: &String| servers.iter().all(|server| server.rpc_address != *leader);
        refusals.on(agents(&|agent| agent.told_leader().is_some_and(is_stranger)), CannotJoinAgents::OtherCluster);
        ConsulJoinPlan { agents: self.agents.clone() }
    }
}

reasons! {
    /// An agent cannot be joined.
    pub enum CannotJoinAgents {
        /// No server knows a leader.
        NoLeader as Failure => "no server knows a leader. Recover the servers first: see `refloat diagnose`";
        /// An agent does not run.
        Stopped as Failure => "Consul does not run there. Start it";
        /// A host is no client agent of this datacenter.
        NoClient as WrongTarget =>
            "it is no client agent of this datacenter. For a server, run consul/rejoin-after-leave";
        /// An agent follows a leader that is none of the servers.
        OtherCluster as SplitBrain =>
            "its leader is none of these servers, and a join would merge two clusters. Leave it out";
    }
}

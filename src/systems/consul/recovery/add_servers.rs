//! Adds new, empty servers, for `consul/add-servers`.

use super::{guards, guide, read_settings};
use crate::consul::Consul;
use crate::consul::model::{ConsulServer, ConsulServers};
use crate::consul::refusals::{ConsulWouldLead, NO_LEADER, NoDatacenter};
use crate::consul::settings::ConsulChecks;
use crate::consul::state;
use crate::raft::those;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_base::words::version_numbers;
use refloat_quorum::HostSet;

const CHECKS: ConsulChecks = ConsulChecks::FOR_WRITES;

pub struct ConsulAdd {
    pub new: HostSet,
}

impl Recovery for ConsulAdd {
    type Product = Consul;
    type Answers = ();
    type Plan = ();

    fn reasons() -> Vec<ListedReason> {
        [CannotAddConsul::ALL, ConsulWouldLead::ALL, NoDatacenter::ALL, &guards::reasons(CHECKS)].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Consul>) -> (ConsulServers, ()) {
        let (hosts, mut servers) = read_settings(request, CHECKS).await;
        state::read_gossip(&hosts, &mut servers).await;
        (servers, ())
    }

    fn plan(&self, case: &Case<'_, Consul>, (): &(), refusals: &mut Refusals) {
        let servers = case.servers;
        guards::check(case, CHECKS, refusals);
        if self.new.len() == servers.len() {
            return;
        }
        let guide = guide(servers, case.params);
        let new_that =
            |holds: &dyn Fn(&ConsulServer) -> bool| those(servers, |server| server.is_in(&self.new) && holds(server));
        refusals.when(guide.is_none(), CannotAddConsul::NoLeader);
        guards::followers_tell_datacenter(case, refusals);
        refusals.on(new_that(&|server| server.own.bootstraps), ConsulWouldLead::Bootstraps);
        refusals.on(new_that(&|server| Some(version(server)) < guide.map(version)), CannotAddConsul::OldVersion);
    }
}

/// The numbers of its version.
fn version(server: &ConsulServer) -> Vec<u32> {
    version_numbers(server.own.version.as_deref().unwrap_or_default())
}

reasons! {
    /// New servers cannot join.
    pub enum CannotAddConsul {
        /// The other servers have no leader.
        NoLeader as SplitBrain => "new servers could form a cluster of their own, since {NO_LEADER}";
        /// A new server has no Consul, or an older one.
        OldVersion as Failure =>
            "a new server has no Consul, or an older version of Consul than the cluster, whose data it may not read";
    }
}

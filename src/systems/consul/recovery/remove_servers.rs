//! Takes failed servers out of Raft while there is a leader, for `consul/failed-server-remove`.

use super::{guards, guide, read_settings};
use crate::consul::Consul;
use crate::consul::model::{ConsulServer, ConsulServers};
use crate::consul::refusals::{NO_LEADER, NoDatacenter};
use crate::consul::settings::ConsulChecks;
use crate::consul::state;
use crate::consul::token::TokenUse;
use crate::raft::those;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::HostSet;

const CHECKS: ConsulChecks = ConsulChecks::for_uses(&[TokenUse::Raft, TokenUse::Proof]);

pub struct ConsulRemove {
    pub failed: HostSet,
    /// The Raft addresses of further failed servers, which the inventory lacks.
    pub unlisted: HostSet,
}

pub struct ConsulRemovePlan {
    /// The number of servers in Raft afterwards; 1 if that is unknown.
    pub remaining: usize,
    /// The failed servers that gossip still calls alive.
    pub still_alive: HostSet,
}

impl Recovery for ConsulRemove {
    type Product = Consul;
    type Answers = ();
    type Plan = ConsulRemovePlan;

    fn reasons() -> Vec<ListedReason> {
        [CannotRemoveConsul::ALL, GossipUnread::ALL, NoDatacenter::ALL, &guards::reasons(CHECKS)].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Consul>) -> (ConsulServers, ()) {
        let (hosts, mut servers) = read_settings(request, CHECKS).await;
        state::read_gossip(&hosts, &mut servers).await;
        (servers, ())
    }

    fn plan(&self, case: &Case<'_, Consul>, (): &(), refusals: &mut Refusals) -> ConsulRemovePlan {
        let servers = case.servers;
        let unknown = ConsulRemovePlan { remaining: 1, still_alive: HostSet::new() };
        guards::check(case, CHECKS, refusals);
        let Some(guide) = guide(servers, case.params) else {
            refusals.when(self.failed.len() < servers.len(), CannotRemoveConsul::NoLeader);
            return unknown;
        };
        guards::followers_tell_datacenter(case, refusals);
        let Some(roster) = &guide.own.roster else { return unknown };
        let (Some([_, ..]), Some(peers)) = (roster.members.as_deref(), &roster.peers) else {
            refusals.add(GossipUnread::NotListed);
            return unknown;
        };
        let has_failed = |server: &ConsulServer| server.is_in(&self.failed);
        let peers_without = |holds: &dyn Fn(&ConsulServer) -> bool| {
            let known: HostSet =
                servers.iter().filter(|server| holds(server)).map(|server| &server.rpc_address).collect();
            peers.without(&known.union(&self.unlisted))
        };
        // one that Raft has dropped already is fine, unless a server that nobody knows could be it
        let strangers = peers_without(&|_| true);
        let dropped = those(servers, |server| has_failed(server) && !peers.contains(&server.rpc_address));
        refusals.on(dropped.only_if(!strangers.is_empty()), CannotRemoveConsul::OtherAddress { strangers });
        ConsulRemovePlan {
            remaining: peers_without(&has_failed).len(),
            still_alive: those(servers, |server| has_failed(server) && roster.is_alive(server)),
        }
    }
}

reasons! {
    /// A server cannot be taken out of Raft.
    pub enum CannotRemoveConsul {
        /// The other servers have no leader.
        NoLeader as Failure => "only a leader can remove a server, and {NO_LEADER}";
        /// Raft may have the server at another address.
        OtherAddress { strangers: HostSet } as WrongTarget =>
            "Raft has no server at this address, but has {strangers}, which the inventory lacks: if that is the \
             failed one, set its `rpc_address` in the inventory, or name it in `unlisted`";
    }
}

reasons! {
    /// Gossip cannot be read.
    pub enum GossipUnread: lacks_login {
        /// Consul lists no members.
        NotListed as NoEvidence => "Consul lists no members, not even itself: `token` may not read nodes";
    }
}

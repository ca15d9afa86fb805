//! Takes servers that are gone out of Raft, for `vault/remove-peer`.

use super::guards::{self, NeededStorage};
use super::{VaultLogs, advise, read_servers};
use crate::proposal;
use crate::raft::those;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use crate::vault::Vault;
use crate::vault::server::{VaultServer, VaultServers};
use refloat_quorum::{Advice, HostSet};

pub struct VaultRemove {
    /// Their node IDs.
    pub ids: Vec<String>,
}

pub struct VaultRemovePlan {
    pub advice: Advice,
    pub needless: Refusals,
    /// The server that removes them, if exactly one is active.
    pub active: HostSet,
}

impl Recovery for VaultRemove {
    type Product = Vault;
    type Answers = ();
    type Plan = VaultRemovePlan;

    fn reasons() -> Vec<ListedReason> {
        [CannotRemoveVault::ALL, &guards::setup_reasons(NeededStorage::Raft)].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Vault>) -> (VaultServers, ()) {
        (read_servers(request, VaultLogs::Always).await, ())
    }

    fn plan(&self, case: &Case<'_, Vault>, (): &(), refusals: &mut Refusals) -> VaultRemovePlan {
        let advice = advise(case);
        guards::setup(case.servers, NeededStorage::Raft, refusals);
        if !refusals.is_empty() {
            let needless = proposal::unjudged(advice.state, refusals);
            return VaultRemovePlan { advice, needless, active: HostSet::new() };
        }
        let active = advice.are.leaders.intersection(advice.leader.as_slice()).without(&advice.are.stale);
        refusals.when(active.is_empty(), CannotRemoveVault::NoLeader);
        VaultRemovePlan { needless: self.not_gone(case.servers, &advice), advice, active }
    }
}

impl VaultRemove {
    /// The reasons why the IDs are not those of members that are gone.
    fn not_gone(&self, servers: &[VaultServer], Advice { are, members, .. }: &Advice) -> Refusals {
        let ids = &self.ids;
        let known: Vec<String> = members.iter().map(|member| member.id.clone()).collect();
        let places: HostSet =
            members.iter().filter(|member| ids.contains(&member.id)).map(|member| &member.address).collect();
        let gone = are.empty.union(&are.damaged).union(&are.silent.without(&are.alive));
        let is_meant = |server: &VaultServer| {
            server.node_id.as_ref().is_some_and(|id| ids.contains(id))
                || server.own.copy.servers.is_empty() && places.contains(&server.rpc_address)
        };
        let answers = servers.iter().any(|server| !places.intersection(&server.own.tried.not_down).is_empty());
        let mut reasons = Refusals::default();
        reasons
            .when(ids.is_empty() || ids.iter().any(|id| !known.contains(id)), CannotRemoveVault::UnknownId { known });
        reasons.on(those(servers, is_meant).without(&gone), CannotRemoveVault::HasData);
        reasons.when(answers, CannotRemoveVault::Answers);
        reasons
    }
}

reasons! {
    /// A server must stay in Raft.
    pub enum CannotRemoveVault {
        /// Raft has no such ID.
        UnknownId { known: Vec<String> } as WrongTarget => "the node IDs in Raft are {}", known.join(", ");
        /// The server is there with its data.
        HasData as WrongTarget => "it is there with its data; `refloat diagnose` says how to bring it back";
        /// The server still answers.
        Answers as WrongTarget => "one of them still answers; add it to the inventory, or stop it";
        /// There is no active server, or several.
        NoLeader as Failure => "this needs exactly one active server; see `refloat diagnose`";
    }
}

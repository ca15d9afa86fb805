//! Takes servers out of Raft through the leader, for `nomad/remove-servers`. Those that can be reached are stopped.

use super::{entries, guards, in_state, read_for_change};
use crate::nomad::Nomad;
use crate::nomad::model::{NomadRegion, cluster};
use crate::nomad::refusals::NoNomadLeader;
use crate::nomad::settings::LogsToRead;
use crate::nomad::workload;
use crate::raft::those;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::{self as quorum, Advice, HostSet, ProcessState, RaftMember};

pub struct NomadRemove {
    pub failed: HostSet,
    /// The Raft addresses of servers that the inventory lacks.
    pub unlisted: HostSet,
}

pub struct NomadRemovePlan {
    pub advice: Advice,
    /// The entries that leave Raft.
    pub entries: Vec<RaftMember>,
    /// The number of voters that stay.
    pub voters: usize,
    pub to_stop: HostSet,
    /// Those of them that still run.
    pub not_down: HostSet,
    /// The server that must vote in the end.
    pub awaited: HostSet,
}

impl Recovery for NomadRemove {
    type Product = Nomad;
    type Answers = ();
    type Plan = NomadRemovePlan;

    fn reasons() -> Vec<ListedReason> {
        [CannotRemoveNomad::ALL, NoNomadLeader::ALL, &guards::reasons()].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Nomad>) -> (NomadRegion, ()) {
        let (hosts, mut region) = read_for_change(request, LogsToRead::All).await;
        workload::read_work(&hosts, &mut region.servers).await;
        (region, ())
    }

    fn plan(&self, case: &Case<'_, Nomad>, (): &(), refusals: &mut Refusals) -> NomadRemovePlan {
        let servers = case.servers;
        let advice = quorum::advise(&cluster(servers));
        guards::check(case, &advice, refusals);
        guards::has_one_leader(&advice, refusals);
        refusals.when(self.failed.is_empty() && self.unlisted.is_empty(), CannotRemoveNomad::Unnamed);
        let listed = those(servers, |server| self.unlisted.contains(&server.rpc_address));
        refusals.on(listed.without(&advice.are.silent), CannotRemoveNomad::IsListed);

        let failed = entries(servers, &advice, &self.failed);
        let leaves = |member: &RaftMember| self.unlisted.contains(&member.address) || failed.contains(member);
        let (entries, staying): (Vec<_>, Vec<_>) = advice.members.iter().cloned().partition(leaves);
        let to_stop = self.failed.without(&advice.are.silent);
        NomadRemovePlan {
            entries,
            voters: staying.iter().filter(|member| member.voter).count(),
            not_down: to_stop.without(&in_state(servers, ProcessState::Stopped)),
            to_stop,
            awaited: HostSet::of(&advice.newest),
            advice,
        }
    }
}

reasons! {
    /// The servers to remove are not clear.
    pub enum CannotRemoveNomad {
        /// No server is named.
        Unnamed as WrongTarget => "name the servers in `failed`, or their addresses in `unlisted`";
        /// An address in `unlisted` is that of a known server.
        IsListed as WrongTarget =>
            "an address in `unlisted` belongs to this server of the inventory; name it in `failed`";
    }
}

//! Lets servers come back to a region that has a leader, for `nomad/rejoin`. Data that is of no use is moved aside.

use super::{entries, guards, has_copy, in_state, read_for_change, safety_copies};
use crate::cause::Cause;
use crate::nomad::Nomad;
use crate::nomad::model::{NomadRegion, NomadServer, cluster};
use crate::nomad::refusals::NoNomadLeader;
use crate::nomad::settings::LogsToRead;
use crate::raft::refusals::{CannotEnter, NoRoom};
use crate::raft::safety_copy::{self, DataSizes, SafetyCopies, SafetyCopyParams};
use crate::raft::{compare, those};
use crate::recovery::{Case, Recovery, only_with};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::{self as quorum, Advice, HostSet, ProcessState, RaftMember, ServingState};

pub struct NomadRejoin {
    pub returning: HostSet,
    /// Whether their data may be moved aside.
    pub discard_data: bool,
    pub copy: SafetyCopyParams,
}

pub struct NomadRejoinPlan {
    pub advice: Advice,
    /// The servers that must join.
    pub outside: HostSet,
    /// The servers that are stopped, and whose data is moved aside.
    pub to_stop: HostSet,
    /// The entries of the servers that come back without data. They leave Raft first.
    pub emptied: Vec<RaftMember>,
    /// The IDs of voters that are down, and must leave too.
    pub in_the_way: Vec<String>,
    /// The servers whose writes may be lost.
    pub given_up: HostSet,
    pub to_back_up: HostSet,
    pub safety_copies: SafetyCopies,
}

impl Recovery for NomadRejoin {
    type Product = Nomad;
    type Answers = DataSizes;
    type Plan = NomadRejoinPlan;

    fn reasons() -> Vec<ListedReason> {
        [
            CannotRejoinNomad::ALL,
            NoNomadLeader::ALL,
            CannotEnter::ALL,
            &only_with("safety_copy", NoRoom::ALL),
            &guards::join_reasons(),
            &guards::reasons(),
        ]
        .concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Nomad>) -> (NomadRegion, DataSizes) {
        let (hosts, region) = read_for_change(request, LogsToRead::All).await;
        let sizes = safety_copy::read(&hosts, &region, &self.copy, false).await;
        (region, sizes)
    }

    fn plan(&self, case: &Case<'_, Nomad>, sizes: &DataSizes, refusals: &mut Refusals) -> NomadRejoinPlan {
        let servers = case.servers;
        let returning = &self.returning;
        let advice = quorum::advise(&cluster(servers));
        guards::check(case, &advice, refusals);
        refusals.append(&compare::refusals(servers.iter().map(|server| &server.reading), returning));
        guards::has_one_leader(&advice, refusals);
        guards::can_join(servers, returning, &advice, refusals);
        let useless = self.with_useless_data(servers, &advice);
        refusals.on(servers.names().intersection(&useless).only_if(!self.discard_data), CannotRejoinNomad::UselessData);

        let Advice { are, start, join, .. } = &advice;
        let wiped = are.empty.intersection(&in_state(servers, ProcessState::Stopped));
        // an unknown copy may also overrule the leader
        let leader = if returning.overlaps(&are.unknown) { advice.leader.clone() } else { None };
        let to_back_up = start.backup.union(&join.backup).intersection(&returning.union(leader.as_slice()));
        NomadRejoinPlan {
            outside: returning.without(&in_place(servers, &advice)),
            emptied: entries(servers, &advice, &returning.intersection(&useless.union(&wiped))),
            in_the_way: in_the_way(servers, &advice),
            given_up: returning.intersection(&useless.union(&start.loses).union(&join.loses)),
            to_stop: useless,
            safety_copies: safety_copies(case, sizes, &self.copy, &to_back_up, &[], refusals),
            to_back_up,
            advice,
        }
    }
}

impl NomadRejoin {
    /// The returning servers whose data is damaged, or may have writes that the cluster lacks.
    fn with_useless_data(&self, servers: &[NomadServer], advice: &Advice) -> HostSet {
        let Advice { are, replace, .. } = advice;
        // only Nomad itself finds some damage
        let crashing = those(servers, has_copy).intersection(advice.cause(Cause::CRASH)).only_if(self.discard_data);
        self.returning.intersection(&are.damaged.union(&are.ahead).union(&crashing).union(&replace.hosts))
    }
}

/// The IDs of the voters that are down, unless the live ones outnumber them.
fn in_the_way(servers: &[NomadServer], Advice { are, members, .. }: &Advice) -> Vec<String> {
    let running = in_state(servers, ProcessState::Running).union(&in_state(servers, ProcessState::Hung));
    let moved_leaders = are.leaders.intersection(&are.moved);
    let mut live = 0;
    let mut down = Vec::new();
    for RaftMember { id, address, .. } in members.iter().filter(|member| member.voter) {
        let own = those(servers, |server| server.id.as_ref() == Some(id));
        let there = those(servers, |server| server.rpc_address == *address);
        // Nomad soon removes the entry of a server with a new ID, and that of a leader with a new address
        if there.without(&own).overlaps(&running) || own.overlaps(&moved_leaders) {
            continue;
        }
        if own.overlaps(&are.with_leader) || there.overlaps(&are.alive) {
            live += 1;
        } else {
            down.push(id.clone());
        }
    }
    if live > down.len() { Vec::new() } else { down }
}

/// The servers that need no join. One can follow the leader in Raft and not know it by gossip.
pub(in crate::nomad) fn in_place(servers: &[NomadServer], Advice { are, .. }: &Advice) -> HostSet {
    let forwards = |server: &NomadServer| server.reading.serves != Some(ServingState::Refused) || server.own.lacks_keys;
    those(servers, |server| server.is_in(&are.working) && (server.is_in(&are.leaders) || forwards(server)))
}

reasons! {
    /// A server cannot come back as it is.
    pub enum CannotRejoinNomad {
        /// Its data is damaged, or may be newer (overrule: discard_data).
        UselessData as DataLoss =>
            "its data is corrupt, or may have writes that the cluster lacks. To move it aside, add `-p \
             discard_data=true`";
    }
}

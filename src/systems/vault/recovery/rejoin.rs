//! Lets servers join the active one, for `vault/rejoin`. Vault adds only empty ones, so their data is moved aside.

use super::guards::{self, NeededStorage};
use super::{VaultLogs, advise, among, read_servers};
use crate::proposal;
use crate::raft::those;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use crate::vault::Vault;
use crate::vault::server::{VaultServer, VaultServers};
use crate::vault::state::is_open;
use refloat_quorum::{Advice, HostSet};

pub struct VaultRejoin {
    pub joining: HostSet,
    /// Whether their data is moved aside, whatever it holds.
    pub discard_data: bool,
}

#[derive(Default)]
pub struct VaultRejoinPlan {
    pub advice: Advice,
    pub needless: Refusals,
    pub joining: HostSet,
    /// The server to join.
    pub contact: Option<String>,
    /// The servers of which one will be active.
    pub may_lead: HostSet,
    /// The servers whose writes are given up.
    pub loses: HostSet,
}

impl Recovery for VaultRejoin {
    type Product = Vault;
    type Answers = ();
    type Plan = VaultRejoinPlan;

    fn reasons() -> Vec<ListedReason> {
        [
            VaultNeedsNoJoin::ALL,
            CannotRejoinVault::ALL,
            &guards::restart_reasons(),
            &guards::start_empty_reasons(),
            &guards::setup_reasons(NeededStorage::Raft),
        ]
        .concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Vault>) -> (VaultServers, ()) {
        (read_servers(request, VaultLogs::Always).await, ())
    }

    fn plan(&self, case: &Case<'_, Vault>, (): &(), refusals: &mut Refusals) -> VaultRejoinPlan {
        let servers = case.servers;
        let joining = &self.joining;
        let advice = advise(case);
        guards::setup(servers, NeededStorage::Raft, refusals);
        if !refusals.is_empty() {
            let needless = proposal::unjudged(advice.state, refusals);
            return VaultRejoinPlan { advice, needless, ..VaultRejoinPlan::default() };
        }
        let Advice { are, join, replace, .. } = &advice;
        let sound = among(servers, joining, |server| !self.discard_data && is_in_place(server, &advice));
        let staying = among(servers, &are.working, |server| !server.reading.full).without(joining);
        let contact = are.leaders.without(joining).union(&staying).first().cloned();
        let stops_worker = joining.overlaps(&are.leaders.union(&are.working)) && sound.len() < joining.len();
        if !is_led(&advice) {
            refusals.add(CannotRejoinVault::NoLeader);
        } else if contact.is_none() || stops_worker && !has_quorum(servers, &advice, &staying) {
            refusals.add(CannotRejoinVault::Quorum);
        }
        self.check_joining(servers, &advice, refusals);

        let mut needless = Refusals::default();
        needless.when(!sound.is_empty(), VaultNeedsNoJoin::InPlace { sound });
        let strangers = joining.without(&are.members.union(&are.empty));
        VaultRejoinPlan {
            needless,
            joining: joining.clone(),
            contact,
            may_lead: those(servers, |server| server.own.unsealed).without(&are.stale).without(joining),
            loses: joining.intersection(&join.loses.union(&replace.loses).union(&strangers)),
            advice,
        }
    }
}

impl VaultRejoin {
    /// Refuses unless each server can do without its data, and can start again empty.
    fn check_joining(&self, servers: &VaultServers, Advice { are, .. }: &Advice, refusals: &mut Refusals) {
        let joining = |holds: &dyn Fn(&VaultServer) -> bool| among(servers, &self.joining, holds);
        let cut_or_full = joining(&|server| server.is_in(&are.partitioned) || server.reading.full);
        refusals.on(cut_or_full, CannotRejoinVault::CutOrFull);
        refusals.on(joining(&|server| !server.is_up), CannotRejoinVault::Silent);
        let doubted = are.ahead.union(&are.unknown).union(&are.outsiders);
        refusals.on(joining(&|server| !self.discard_data && server.is_in(&doubted)), CannotRejoinVault::MayBeNewer);
        let has_twin = |server: &VaultServer| those(servers, |other| other.node_id == server.node_id).len() > 1;
        refusals.on(joining(&|server| server.node_id.is_some() && has_twin(server)), CannotRejoinVault::SameId);
        guards::restart(servers, &self.joining, refusals);
        guards::start_empty(servers, &self.joining, refusals);
    }
}

/// Whether it is a member with its data, at its address.
pub(in crate::vault) fn is_in_place(server: &VaultServer, Advice { are, members, .. }: &Advice) -> bool {
    let is_listed = members
        .iter()
        .any(|member| server.node_id.as_ref() == Some(&member.id) && server.rpc_address == member.address);
    is_listed && server.is_in(&are.read) && !server.is_in(&are.stale) && !server.reading.too_old
}

/// Whether one server is active, with current data and a known Raft configuration.
fn is_led(Advice { leader, are, members, .. }: &Advice) -> bool {
    leader.is_some() && !are.leaders.overlaps(&are.stale) && !members.is_empty()
}

/// Whether the `staying` servers are a majority, together with those that only SSH does not reach.
fn has_quorum(servers: &[VaultServer], Advice { are, majority, .. }: &Advice, staying: &HostSet) -> bool {
    // a sealed server answers on its API, but not on its Raft port
    let running =
        those(servers, |server| server.is_in(staying) || !server.is_up && is_open(&server.rpc_address, servers));
    running.intersection(&are.voters).without(&are.partitioned).len() >= *majority
}

reasons! {
    /// A milder way would do.
    pub enum VaultNeedsNoJoin {
        /// The server is a member with its data (overrule: discard_data).
        InPlace { sound: HostSet } as WrongTarget =>
            "{sound} is a member and has its data, so vault/unseal is enough if it is stopped or sealed. To give up \
             that data, add `-p discard_data=true`";
    }
}

reasons! {
    /// A server cannot join.
    pub enum CannotRejoinVault {
        /// There is no active server, or several.
        NoLeader as DataLoss =>
            "they need exactly one active server, whose Raft data can be read; see `refloat diagnose`";
        /// The cluster needs these servers for its quorum.
        Quorum as Outage =>
            "without them the cluster would lose its quorum; repair the other servers first, or name fewer";
        /// A server is cut off, or its disk is full.
        CutOrFull as Failure => "it does not reach the active server, or its disk is full; repair that first";
        /// A server in `joining` cannot be reached.
        Silent as Failure => "a server in `joining` cannot be reached";
        /// Its data may be newer (overrule: discard_data).
        MayBeNewer as DataLoss =>
            "its data cannot be read, or may be newer than the cluster's, or is of another cluster. Find out which \
             one is right. To give it up, add `-p discard_data=true`";
        /// Another server has its node ID.
        SameId as Outage => "another server has the same node ID, and would be replaced; give this one its own";
    }
}

//! Lets failed servers come back beside a leader, if need be without their data, for `consul/failed-server-rejoin`.

use super::{at_stake, guards, guide, read_settings, safety_copies};
use crate::cause::Cause;
use crate::consul::Consul;
use crate::consul::model::{ConsulServer, ConsulServers, cluster};
use crate::consul::refusals::{CannotChangeConsul, ConsulWouldLead, NO_LEADER, NoDatacenter};
use crate::consul::settings::ConsulChecks;
use crate::consul::state::Relations;
use crate::raft::refusals::{CannotEnter, NoRoom};
use crate::raft::safety_copy::{self, SafetyCopies};
use crate::raft::{compare, sequence, those};
use crate::recovery::only_with;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_base::address::HostPort;
use refloat_quorum::{self as quorum, Advice, HostSet, ProcessState};

const CHECKS: ConsulChecks = ConsulChecks::FOR_WRITES;

pub struct ConsulRejoin {
    pub failed: HostSet,
    /// Whether their data is moved aside, whatever it holds.
    pub discard_data: bool,
    pub copy: safety_copy::SafetyCopyParams,
}

pub struct ConsulRejoinPlan {
    pub failed: HostSet,
    pub advice: Advice,
    pub targets: ConsulRejoinTargets,
    pub safety_copies: SafetyCopies,
}

pub struct ConsulRejoinTargets {
    pub to_back_up: HostSet,
    /// The copies whose writes may be lost.
    pub given_up: HostSet,
    /// The copies that cannot be read, and are moved aside.
    pub unreadable: HostSet,
    pub to_stop: HostSet,
    /// The servers that start without data.
    pub to_empty: HostSet,
}

impl Recovery for ConsulRejoin {
    type Product = Consul;
    type Answers = safety_copy::DataSizes;
    type Plan = ConsulRejoinPlan;

    fn reasons() -> Vec<ListedReason> {
        [
            CannotRejoinConsul::ALL,
            ConsulWouldLead::ALL,
            CannotEnter::ALL,
            CannotChangeConsul::ALL,
            AddressNotCompared::ALL,
            NoDatacenter::ALL,
            &only_with("safety_copy", NoRoom::ALL),
            &guards::reasons(CHECKS),
        ]
        .concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Consul>) -> (ConsulServers, safety_copy::DataSizes) {
        let (hosts, mut servers) = read_settings(request, CHECKS).await;
        sequence::read(request, &hosts, &mut servers, Relations::Gossip).await;
        let sizes = safety_copy::read(&hosts, &servers, &self.copy, false).await;
        (servers, sizes)
    }

    fn plan(
        &self,
        case: &Case<'_, Consul>,
        sizes: &safety_copy::DataSizes,
        refusals: &mut Refusals,
    ) -> ConsulRejoinPlan {
        let servers = case.servers;
        guards::check_for_change_of(&self.failed, case, CHECKS, refusals);
        let advice = quorum::advise(&quorum::ClusterReading { only: Some(self.failed.clone()), ..cluster(servers) });
        let targets = self.targets(servers, &advice);
        if self.failed.len() != servers.len() {
            self.check(case, &advice, &targets, refusals);
        }
        let safety_copies = safety_copies(case, sizes, &self.copy, &targets.to_back_up, &[], refusals);
        ConsulRejoinPlan { failed: self.failed.clone(), advice, targets, safety_copies }
    }
}

impl ConsulRejoin {
    fn failed_that(&self, servers: &[ConsulServer], holds: impl Fn(&ConsulServer) -> bool) -> HostSet {
        those(servers, |server| server.is_in(&self.failed) && holds(server))
    }

    fn targets(&self, servers: &ConsulServers, advice: &Advice) -> ConsulRejoinTargets {
        let Advice { are, start, join, replace, .. } = advice;
        let is_unplaced = |server: &ConsulServer| {
            server.reading.state == ProcessState::Stopped && server.own.store.is_some() && !server.is_in(&start.hosts)
        };
        // such a copy may lead a second cluster, or overrule this one
        let is_unreadable = |server: &ConsulServer| {
            server.disk.error.is_some() && server.is_in(&are.operable) && advice.newest.is_some()
        };
        let unreadable =
            self.failed_that(servers, |server| !self.discard_data && is_unplaced(server) && is_unreadable(server));
        let mut given_up = self.failed.intersection(&join.loses.union(&replace.loses));
        let mut to_back_up = HostSet::new();
        if !self.discard_data {
            let is_doubted =
                |server: &ConsulServer| server.is_in(&join.backup) || is_unplaced(server) && !server.is_in(&join.hosts);
            to_back_up = start.backup.union(&self.failed_that(servers, is_doubted)).without(&unreadable);
            given_up = given_up.union(&start.loses).union(&self.failed.intersection(&are.read));
        }
        let to_stop = self.failed_that(servers, |server| self.discard_data || server.is_in(&unreadable));
        let is_bare = |server: &ConsulServer| server.has_data == Some(false) && !server.running;
        ConsulRejoinTargets {
            given_up: at_stake(servers, advice).intersection(&given_up),
            to_empty: self.failed_that(servers, |server| server.is_in(&to_stop) || is_bare(server)),
            to_back_up,
            unreadable,
            to_stop,
        }
    }

    fn check(&self, case: &Case<'_, Consul>, advice: &Advice, targets: &ConsulRejoinTargets, refusals: &mut Refusals) {
        let servers = case.servers;
        let guide = guide(servers, case.params);
        refusals.when(guide.is_none(), CannotRejoinConsul::NoLeader);
        refusals.append(&compare::refusals(servers.iter().map(|server| &server.reading), &self.failed));
        guards::followers_tell_datacenter(case, refusals);
        if let Some(guide) = guide {
            self.check_addresses(servers, guide, refusals);
        }
        let newer = self.failed_that(servers, |server| server.is_in(advice.cause(Cause::NEWER_DATA)));
        refusals.on(newer.only_if(!self.discard_data), CannotRejoinConsul::NewerData);
        let starts_empty = |server: &ConsulServer| server.has_data != Some(true) || server.is_in(&targets.to_stop);
        refusals.on(
            self.failed_that(servers, |server| server.own.bootstraps && starts_empty(server)),
            ConsulWouldLead::Bootstraps,
        );
    }

    /// Refuses a server whose address is in doubt, unless gossip has it there.
    fn check_addresses(&self, servers: &[ConsulServer], guide: &ConsulServer, refusals: &mut Refusals) {
        let Some(roster) = &guide.own.roster else { return };
        // Consul follows a server that has really moved, a minute after it has failed
        let is_in_doubt = |server: &ConsulServer| {
            server.node_id.is_some() && server.own_rpc_address.as_ref() != Some(&server.rpc_address)
        };
        let Some(members) = &roster.members else {
            let reason = AddressNotCompared::NotCompared { guide: guide.name.clone() };
            return refusals.on(self.failed_that(servers, is_in_doubt), reason);
        };
        let is_elsewhere = |server: &ConsulServer| {
            let known = members.iter().find(|member| member.tags.get("id") == server.node_id.as_ref());
            known.is_some_and(|member| member.addr.as_deref() != Some(HostPort::split(&server.rpc_address).host))
        };
        refusals.on(
            self.failed_that(servers, |server| is_in_doubt(server) && is_elsewhere(server)),
            CannotRejoinConsul::OtherAddress,
        );
    }
}

reasons! {
    /// A server cannot come back.
    pub enum CannotRejoinConsul {
        /// The other servers have no leader.
        NoLeader as DataLoss => "{NO_LEADER}";
        /// The others know the server at another address.
        OtherAddress as Failure =>
            "the other servers know this server under another address: give it that address back, or first remove \
             it with consul/failed-server-remove";
        /// It may have writes that the cluster lacks (overrule: discard_data).
        NewerData as DataLoss =>
            "a server may have writes that the cluster lacks: to give them up, add `-p discard_data=true`";
    }
}

reasons! {
    /// The address of a server cannot be compared with that in gossip.
    pub enum AddressNotCompared: lacks_login {
        /// Consul lists no members.
        NotCompared { guide: String } as NoEvidence =>
            "its address cannot be compared, since {} lists no members: check `token`",
            guide;
    }
}

//! Forces a quorum, for `consul/quorum-loss`: the survivors restart with a peers.json that lists only them.
//!
//! Writes that only the lost servers have are lost. Those in reach are stopped, and their data is moved aside.
//!
//! [`force`] has the rules that hold for every product with this Raft library. This module adds what Consul needs to
//! stop, and to read that file. [`super::fence`] deals with the lost servers that come back.

use super::{guards, read_settings, safety_copies};
use crate::cause::Cause;
use crate::consul::Consul;
use crate::consul::model::{ConsulServer, ConsulServers, PRODUCT, cluster, datacenter};
use crate::consul::refusals::{MuteConsul, NoDatacenter};
use crate::consul::settings::ConsulChecks;
use crate::consul::state::Relations;
use crate::consul::token::TokenUse;
use crate::consul::{clients, risks};
use crate::host::{InspectedHost, NoAnswer};
use crate::raft::force::{self, ForcedOutput, ForcedQuorum};
use crate::raft::safety_copy::{self, SafetyCopies};
use crate::raft::{given_up, read, seed, sequence, those};
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_base::task::join_all;
use refloat_quorum::{self as quorum, Advice, HostSet, ProcessState};

const CHECKS: ConsulChecks = ConsulChecks::for_uses(&[TokenUse::Raft, TokenUse::Key("refloat/canary"), TokenUse::Join]);

pub struct ConsulForce {
    /// The lost servers, the place of the backup, and the params that overrule a refusal.
    pub params: force::ForceParams,
    /// The Raft protocol that the survivors must use; default: that of the newest.
    pub raft_protocol: Option<u8>,
}

#[derive(Default)]
pub struct ConsulForceAnswers {
    raft: force::ForceAnswers,
    sizes: safety_copy::DataSizes,
    /// The reasons why a server would not stop, or would ignore peers.json.
    against_stop: Refusals,
    /// The reasons why a survivor would not start again.
    against_start: Refusals,
}

pub struct ConsulForcePlan {
    pub survivors: HostSet,
    pub advice: Advice,
    /// The entries of peers.json, the question, and the note for a late fence.
    pub forced: ForcedOutput,
    pub targets: force::ForceTargets,
    pub safety_copies: SafetyCopies,
}

impl Recovery for ConsulForce {
    type Product = Consul;
    type Answers = ConsulForceAnswers;
    type Plan = ConsulForcePlan;

    fn reasons() -> Vec<ListedReason> {
        [&force::REASONS.concat(), CannotForceConsul::ALL, MuteConsul::ALL, NoDatacenter::ALL, &guards::reasons(CHECKS)]
            .concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Consul>) -> (ConsulServers, ConsulForceAnswers) {
        let (hosts, mut servers) = read_settings(request, CHECKS).await;
        sequence::read(request, &hosts, &mut servers, Relations::None).await;
        given_up::read(&hosts, &mut servers).await;
        let (sizes, against_start) = tokio::join!(
            safety_copy::read(&hosts, &servers, &self.params.copy, true),
            risks::would_not_start(request, &servers, None)
        );
        let advice = self.advise(&servers);
        let (raft, against_stop) = tokio::join!(
            force::read(&hosts, &servers, &advice, &self.params),
            self.would_not_take_peers_file(&hosts, &servers)
        );
        clients::read_services(&hosts, &mut servers, &self.params.lost).await;
        (servers, ConsulForceAnswers { raft, sizes, against_stop, against_start })
    }

    fn plan(&self, case: &Case<'_, Consul>, answers: &ConsulForceAnswers, refusals: &mut Refusals) -> ConsulForcePlan {
        let servers = case.servers;
        guards::check(case, CHECKS, refusals);
        let advice = self.advise(servers);
        let protocol = self.protocol(servers, &advice);
        self.check_servers(servers, &advice, protocol, refusals);
        let asked = ForcedQuorum {
            product: &PRODUCT,
            servers,
            advice: &advice,
            params: &self.params,
            cluster: datacenter(servers),
            run: &case.context.run,
        };
        let (mut forced, targets) = asked.judge(&answers.raft, refusals);
        if protocol == 2 {
            forced.peers = forced.addresses.iter().cloned().map(force::PeersEntry::Address).collect();
        }
        forced.kib = answers.sizes.kib(targets.newest.as_ref());
        refusals.append(&answers.against_stop);
        refusals.append(&answers.against_start);
        let survivors = servers.names().without(&self.params.lost);
        let safety_copies =
            safety_copies(case, &answers.sizes, &self.params.copy, &targets.to_back_up, &survivors, refusals);
        ConsulForcePlan { survivors, advice, forced, targets, safety_copies }
    }
}

impl ConsulForce {
    fn survives(&self, server: &ConsulServer) -> bool {
        !server.is_in(&self.params.lost)
    }

    fn advise(&self, servers: &ConsulServers) -> Advice {
        // a survivor whose peers.json still waits cannot be compared, and need not be: of two, the newer one wins
        let has_two_survivors = servers.len() == self.params.lost.len() + 2;
        let not_compared =
            those(servers, |server| !self.survives(server) || has_two_survivors && server.has_peers_json == Some(true));
        quorum::advise(&quorum::ClusterReading { lost: Some(not_compared), ..cluster(servers) })
    }

    /// The Raft protocol, which decides the format of peers.json.
    fn protocol(&self, servers: &[ConsulServer], advice: &Advice) -> u8 {
        let survivors = || servers.iter().filter(|server| self.survives(server));
        let newest = survivors().find(|server| server.is_in(advice.newest.as_slice())).or_else(|| survivors().next());
        self.raft_protocol.or(newest.map(|server| server.own.protocol)).unwrap_or(3)
    }

    /// Refuses unless peers.json can name each survivor, each can start with its data, and no server is mute.
    fn check_servers(&self, servers: &[ConsulServer], advice: &Advice, protocol: u8, refusals: &mut Refusals) {
        let survivors =
            |holds: &dyn Fn(&ConsulServer) -> bool| those(servers, |server| self.survives(server) && holds(server));
        let needs_log = advice.force.from_snapshot.is_none();
        refusals.on(survivors(&|server| needs_log && server.own.store.is_none()), CannotForceConsul::NoStore);
        refusals.on(survivors(&|server| server.own.datacenter.is_none()), NoDatacenter::NotTold);
        refusals
            .on(survivors(&|server| server.own.protocol != protocol), CannotForceConsul::OtherProtocol { protocol });
        refusals.on(those(servers, |server| server.rpc_address.ends_with(":8301")), CannotForceConsul::GossipPort);
        refusals.on(those(servers, |server| server.is_mute() && !crashes(server)), MuteConsul::NoAnswer);
        refusals
            .on(survivors(&|server| !server.node_id.as_deref().is_some_and(seed::is_node_id)), CannotForceConsul::NoId);
        refusals.on(
            survivors(&|server| server.own_rpc_address.as_ref().is_some_and(|own| *own != server.rpc_address)),
            CannotForceConsul::OtherAddress,
        );
        refusals.on(survivors(&|server| needs_log && server.cause == Some(Cause::DAMAGED)), CannotForceConsul::Damaged);
    }

    /// Refuses unless each server can be stopped, and each survivor would read peers.json.
    async fn would_not_take_peers_file(&self, hosts: &[InspectedHost<'_>], servers: &[ConsulServer]) -> Refusals {
        let reachable = hosts.iter().zip(servers).filter(|(host, _)| host.is_up());
        let each = reachable.map(|(host, server)| async move {
            let against_stop = would_not_stop(host, server).await;
            let against_read = would_ignore_peers_file(host, server).await;
            let against_read = if self.survives(server) { against_read } else { None };
            (host.name, [against_stop, against_read])
        });
        let mut refusals = Refusals::default();
        for (host, reasons) in join_all(each.collect::<Vec<_>>()).await {
            for reason in reasons {
                refusals.of_host(host, reason);
            }
        }
        refusals
    }
}

/// Whether its service starts it again and again, so that its process comes and goes.
fn crashes(server: &ConsulServer) -> bool {
    server.reading.state == ProcessState::Stopped && server.cause.is_some()
}

async fn would_not_stop(host: &InspectedHost<'_>, server: &ConsulServer) -> Option<CannotForceConsul> {
    let named = host.pids("consul").await.unwrap_or_default();
    let is_managed = |pid: u32| match server.own.service_pid {
        _ if server.service.contains(':') => server.running,
        own => own.is_some_and(|own| own == pid || named.contains(&own)),
    };
    match read::processes(host, "consul agent", None).await {
        _ if crashes(server) => None,
        Ok(pids) if pids.len() <= 1 && pids.iter().copied().all(is_managed) => None,
        Ok(_) => Some(CannotForceConsul::Unmanaged),
        Err(why) => Some(CannotForceConsul::Unknown { what: "a Consul runs outside the service manager", why }),
    }
}

async fn would_ignore_peers_file(host: &InspectedHost<'_>, server: &ConsulServer) -> Option<CannotForceConsul> {
    match host.path(&format!("{}/peers.info", server.raft_dir)).await {
        Ok(file) => (!file.exists).then_some(CannotForceConsul::NoPeersInfo),
        Err(why) => Some(CannotForceConsul::Unknown { what: "peers.info is there", why }),
    }
}

reasons! {
    /// A server would not stop, or not start with peers.json.
    pub enum CannotForceConsul {
        /// A Consul runs outside its service.
        Unmanaged as SplitBrain => "a Consul runs outside the service manager, so `stop` would not stop it";
        /// A survivor lacks peers.info, and would ignore peers.json.
        NoPeersInfo as Failure => "peers.info is missing, so Consul would delete peers.json without reading it";
        /// The processes or the peers.info of a server cannot be checked.
        Unknown { what: &'static str, why: NoAnswer } as NoEvidence => "cannot tell whether {what}: {why}";
        /// A survivor has no Raft log.
        NoStore as Failure => "a survivor has neither raft.db nor raft/wal";
        /// The survivors use different Raft protocols.
        OtherProtocol { protocol: u8 } as Failure =>
            "a survivor does not use Raft protocol {protocol}, which decides the format of peers.json";
        /// A Raft address has the gossip port.
        GossipPort as Failure => "peers.json needs the port of server RPC, found the gossip port 8301";
        /// A survivor has no valid node-id.
        NoId as Failure =>
            "a survivor has no valid node-id, so Raft would not know it; write the ID that Raft has for it into that \
             file, or name it in `lost`";
        /// A survivor has another address than the inventory says.
        OtherAddress as Failure =>
            "Consul has another address than the inventory says; remove `rpc_address` and `consul_address` there";
        /// Consul cannot start with the data of a survivor.
        Damaged as Failure =>
            "Consul cannot start with the data of a survivor; name it in `lost`, and add `-p discard_data=true`";
    }
}

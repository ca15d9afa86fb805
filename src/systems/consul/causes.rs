//! The causes that only Consul has: their evidence and sentences, and the readings that show them.

use super::clients::{self, DnsFault};
use super::model::{ConsulServer, ConsulServers, PRODUCT};
use crate::cause::Cause;
use crate::findings::Findings;
use crate::raft::causes::RaftFindings;
use crate::raft::evidence::RaftEvidence;
use crate::raft::given_up::FencesOutput;
use crate::raft::{kept, those};
use crate::text::distinct;
use crate::words::some_of;
use refloat_base::words::shorten;
use refloat_quorum::{Advice, HostSet};

/// The causes that this file declares.
pub const DECLARED: &[&[Cause]] = &[ConsulEvidence::DECLARED, ConsulClientEvidence::DECLARED];

evidence! {
    /// A finding or a detail.
    pub enum ConsulEvidence(hosts) {
        /// Consul: a follower does not pass requests on to the leader.
        #[cause(NO_FORWARDING = "no_forwarding", Serving)]
        NoForwarding { leader: Option<String> } =>
            "Requests to {hosts} do not reach the leader. If this lasts, run `consul join {}` there.",
            leader.as_deref().unwrap_or("LEADER");
        NotMounted { points: Vec<String> } as Cause::NOT_MOUNTED =>
            "The volume for Consul's data is not mounted on {hosts}, and may have the newest data. Stop Consul \
             there if it runs, and mount {}.",
            points.join(", ");
        EmptyId { host: String, data_dir: String, id: String } as Cause::CRASH =>
            "On {host}, {data_dir}/node-id is empty. Write its ID in Raft, {id}, into that file.";
        /// Consul: `raft_logstore` says `boltdb`, but the log is in `raft/wal`.
        #[cause(LOG_STORE = "log_store", Start)]
        IgnoresWal =>
            "Consul would ignore the log in raft/wal on {hosts}, and start without its last writes. Set \
             `raft_logstore.backend` to \"wal\" there.";
        AddressUnread as Cause::ADDRESS =>
            "The address of {hosts} cannot be read while Consul is stopped. Start it there, or set `consul_address` \
             in the inventory.";
        LogStalls as Cause::REQUESTS_HANG =>
            "The Raft log of {hosts} is behind, and has not grown for 8 seconds. Check the disk there.";
        OldProtocol as Cause::SETTINGS =>
            "{hosts} uses Raft protocol 3 on data of protocol 2, so it elects itself and steps down at once.";
        DiskHangs as Cause::REQUESTS_HANG =>
            "Consul has waited for its disk for 5 seconds on {hosts}. Check that disk. If the other servers are a \
             majority, stop Consul there.";
        OtherDatacenter { site: String } as Cause::OTHER_CLUSTER =>
            "{hosts} knows no leader, and is of another datacenter. To look at that one, add `-p \
             datacenter={site}`.";
    }
}

evidence! {
    /// A fault that clients see.
    pub enum ConsulClientEvidence(hosts) {
        KnowsNoServer as Cause::CLIENTS =>
            "The client agent on {hosts} knows no server, so its DNS and its API fail. Give it a `retry_join`, and \
             join it.";
        ReadFails { error: String } as Cause::CLIENTS =>
            "A read through the client agent on {hosts} fails: “{}”.",
            shorten(error, 240);
        Stopped as Cause::CLIENTS =>
            "The client agent on {hosts} does not run, so its services are not found. That is no trouble of the \
             cluster.";
        AllLost { count: usize } as Cause::CLIENTS =>
            "All {count} client agents have failed in the gossip of {hosts}. Check that they run, and reach the \
             servers on the gossip port with TCP and UDP. `consul force-leave NAME` forgets one that is gone.";
        /// Consul: an agent's DNS port is closed, does not answer, or answers SERVFAIL.
        #[cause(DNS = "dns", Clients)]
        DnsFails { fault: DnsFault } =>
            "DNS fails on {hosts}: {}.",
            match fault {
                DnsFault::Closed => "nothing listens on its port. Check `ports.dns`, and the firewall",
                DnsFault::Silent => "a query gets no answer. Check the firewall, and the load of the agent",
                DnsFault::ServerFailure => "a query gets SERVFAIL. Read the agent's log, and check its default token",
            };
        /// Consul: the catalog lacks a service of an agent, or shows its failed check as passing.
        #[cause(CATALOG = "catalog", Clients)]
        NotInCatalog { names: Vec<String> } =>
            "The catalog lacks services of {hosts}, or shows their failed checks as passing: {}.",
            some_of(names);
        NameIsTaken { node: String, id: String } as Cause::CATALOG =>
            "It keeps the name {node} for an earlier node, {id}.";
        CheckAgentToken as Cause::CATALOG =>
            "After a recovery, that mends itself within minutes. Otherwise check the agent's token and its log.";
    }
}

/// The findings that make a cluster with a leader `degraded`. The advice takes them into account.
pub(super) fn concerns(servers: &ConsulServers, fences: &FencesOutput) -> Findings {
    let mut found = servers.stability();
    clients::findings(servers, &mut found);
    found.add(those(servers, |server| awaits_upgrade(server, servers)), ConsulEvidence::OldProtocol);
    fences.findings(&PRODUCT, servers, &mut found);
    kept::findings(&PRODUCT, servers, &mut found);
    found
}

/// Adds the findings that explain the advice. They change no state. `down` are leaderless servers of other datacenters.
pub(super) fn findings(servers: &ConsulServers, advice: &Advice, down: &HostSet, so_far: Findings) -> Findings {
    let mut causes = RaftFindings::new(&PRODUCT, servers, advice, so_far);
    causes.keep_away(&FencesOutput::of(servers));
    let are = &advice.are;
    let best = servers.named(advice.newest.as_ref());
    causes.explain(Cause::REQUESTS_FAIL, &are.partitioned.without(advice.leader.as_slice()));
    let followers = causes.unexplained(Cause::REQUESTS_FAIL).without(advice.leader.as_slice());
    causes.add(followers, ConsulEvidence::NoForwarding { leader: best.map(|server| server.own.serf_address.clone()) });
    causes.add_for_rest(ConsulEvidence::NotMounted {
        points: distinct(servers.iter().filter_map(|server| server.own.unmounted.as_ref())),
    });
    causes.add_for_rest(RaftEvidence::DataDiffers { snapshot: "consul snapshot" });
    causes.add_for_rest(ConsulEvidence::IgnoresWal);
    for server in servers.iter() {
        if let Some(id) = server.own.lost_id.clone() {
            causes.add_detail(ConsulEvidence::EmptyId {
                host: server.name.clone(),
                data_dir: server.data_dir.clone(),
                id,
            });
        }
    }
    let unplaced =
        those(servers, |server| are.with_leader.is_empty() && server.is_in(&are.moved) && server.address_guessed);
    causes.add(unplaced.intersection(advice.newest.as_slice()), ConsulEvidence::AddressUnread);

    let blocked = those(servers, |server| server.cause == Some(Cause::REQUESTS_HANG));
    let stalled = those(servers, |server| server.log_stalls && server.obstacle.is_none());
    if !blocked.union(&stalled).is_empty() {
        causes.explain(Cause::REQUESTS_HANG, &servers.names());
    }
    causes.add(blocked, ConsulEvidence::DiskHangs);
    causes.add(stalled, ConsulEvidence::LogStalls);

    let site = servers
        .iter()
        .filter(|server| server.is_in(down))
        .find_map(|server| server.own.datacenter.clone())
        .unwrap_or_default();
    causes.add(down, ConsulEvidence::OtherDatacenter { site });
    causes.finish()
}

/// Whether it is the only server, and Raft knows it by its address where Consul looks for an ID.
pub(super) fn awaits_upgrade(server: &ConsulServer, all: &[ConsulServer]) -> bool {
    let is_alone = those(all, |server| server.own.outsider.is_none()).len() == 1 && server.own.outsider.is_none();
    is_alone && server.own.protocol == 3 && matches!(&server.log.servers[..], [only] if only.id == server.rpc_address)
}

//! The causes that only Consul has: their evidence and sentences, and the readings that show them.

use super::model::{ConsulDetails, ConsulServer, ConsulServers, PRODUCT};
use super::own_service::DnsFault;
use super::{clients, dependencies, gossip};
use crate::cause::Cause;
use crate::findings::Findings;
use crate::raft::causes::RaftFindings;
use crate::raft::evidence::RaftEvidence;
use crate::raft::given_up::FencesOutput;
use crate::raft::{kept, overruled, those};
use crate::text::{distinct, mentions};
use crate::words::some_of;
use refloat_base::words::shorten;
use refloat_quorum::{Advice, HostSet, ServingState};

/// The most characters of a quote.
const WIDTH: usize = 400;

/// The causes that this file declares.
pub const DECLARED: &[&[Cause]] = &[ConsulEvidence::DECLARED, ConsulClientEvidence::DECLARED];

evidence! {
    /// A finding or a detail.
    pub enum ConsulEvidence(hosts) {
        /// Consul: a follower does not pass requests on to the leader.
        #[cause(NO_FORWARDING = "no_forwarding", Serving)]
        NoForwarding => "Requests to {hosts} fail, and the leader serves its own.";
        MissesLeader { apart: HostSet, address: String } as Cause::NO_FORWARDING =>
            "The gossip of {apart} lacks the leader: run `consul join {address}` there.";
        CannotLead { cause: Cause, host: String, line: String } as *cause =>
            "The elected leader cannot take up its work. Mend what the log of {host} names: “{}”.",
            shorten(line, WIDTH);
        GossipBlocked { leader: String, closed: HostSet } as Cause::PARTITION =>
            "{hosts} and the leader, {leader}, reach each other on the Raft port, but not on the gossip port: \
             {closed}. Consul takes such a server for failed. Open that port for TCP and UDP, in both directions.";
        IdIsTaken { own: String, other: String } as Cause::SETTINGS =>
            "{hosts} is called {own}, and gossip has its node ID under the name {other}. So Consul keeps it out, and \
             a join fails. If {other} is an earlier name of it, run `consul force-leave -prune {}` on the leader, \
             and restart it. Otherwise give one of the two a new ID.",
            shlex::try_quote(other).unwrap_or_default();
        FailedInGossip { cause: Cause, failed: HostSet } as *cause =>
            "The leader's gossip has {failed} as failed. Check that the gossip port is open for UDP too, in both \
             directions.";
        OwnTlsFault { error: String } as Cause::NOT_ASKED =>
            "refloat's own request to {hosts} fails in TLS, so it cannot tell whether clients are served there: \
             “{}”. The inventory can set `ca`, `cert`, `key` and `tls_server_name`.",
            shorten(error, WIDTH);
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
        FailsVerification { first: String, line: String } as Cause::DAMAGED =>
            "The Raft log of {hosts} has failed Consul's own verification: “{}”. Check its disk and memory. While the \
             other servers are a sound majority, stop Consul on {first}, and run consul/failed-server-rejoin with \
             `-p failed={first} -p discard_data=true`.",
            shorten(line, WIDTH);
        AddressUnread as Cause::ADDRESS =>
            "The address of {hosts} cannot be read while Consul is stopped. Start it there, or set `consul_address` \
             in the inventory.";
        LogStalls as Cause::REQUESTS_HANG =>
            "The Raft log of {hosts} is behind, and has not grown for 8 seconds. Either the leader's entries do \
             not arrive there, or they cannot be stored.";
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
        Stopped as Cause::CLIENTS =>
            "The client agent on {hosts} does not run, so its services are not found. That is no trouble of the \
             cluster.";
        AllLost { count: usize } as Cause::CLIENTS =>
            "All {count} client agents have failed in the gossip of {hosts}. Check that they run, and reach the \
             servers on the gossip port with TCP and UDP. `consul force-leave NAME` forgets one that is gone.";
        /// Consul: an agent's DNS port is closed or does not answer, or a query for the service `consul` fails.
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

evidence! {
    /// A fault of something that the datacenter depends on.
    pub enum ConsulDependencyEvidence(hosts) {
        Primary { site: String, error: String } as Cause::WAITS_FOR =>
            "Requests from {hosts} to the primary datacenter, {site}, fail: “{}”. Tokens, intentions and the CA \
             depend on it. Diagnose {site}, and check the WAN links to it.",
            shorten(error, WIDTH);
        Replication { error: String } as Cause::WAITS_FOR =>
            "ACL replication from the primary datacenter fails: “{}”. Changes of ACLs do not arrive here. The log \
             of {hosts} says why.",
            shorten(error, WIDTH);
        Datacenter { site: String, error: String } as Cause::OTHER_CLUSTER =>
            "Requests from {hosts} to the datacenter {site} fail: “{}”. Diagnose {site}, and check the WAN links to \
             it.",
            shorten(error, WIDTH);
        Authority { error: String } as Cause::WAITS_FOR =>
            "The CA of the service mesh is not ready: “{}”. Check its provider, and the log of {hosts}.",
            shorten(error, WIDTH);
    }
}

/// The error with which elected servers keep giving up. One that has only lost its majority says nothing of its own.
fn leader_error(servers: &[ConsulServer], cause: Cause) -> Option<ConsulEvidence> {
    let own = servers.iter().filter(|server| server.own.outsider.is_none());
    let logs = own.filter_map(|server| Some((&server.name, server.signs.exit.as_ref()?)));
    let groups = logs.flat_map(|(host, log)| log.groups.iter().map(move |group| (host, group)));
    let telling = groups.filter(|(_, group)| {
        let is_own = !mentions(&group.text, &["leadership lost", "not the leader", "leadership transfer"]);
        group.text.contains("failed to establish leadership") && is_own && group.count > 1 && group.last_seconds < 60
    });
    let (host, group) = telling.min_by_key(|(_, group)| group.last_seconds)?;
    Some(ConsulEvidence::CannotLead { cause, host: host.clone(), line: group.text.clone() })
}

/// Names the servers that have just found a wrong checksum in their log. They go on serving.
fn of_verification(servers: &[ConsulServer], found: &mut Findings) {
    let failure = |server: &ConsulServer| {
        let errors = &server.signs.exit.as_ref()?.errors;
        errors.iter().find(|error| error.contains("verification checksum FAILED")).cloned()
    };
    let failing = those(servers, |server| server.own.outsider.is_none() && failure(server).is_some());
    let first = servers.iter().filter(|server| server.is_in(&failing)).min_by_key(|server| server.leads());
    if let Some((first, line)) = first.and_then(|server| Some((server.name.clone(), failure(server)?))) {
        found.add(failing, ConsulEvidence::FailsVerification { first, line });
    }
}

/// Says why leaders keep changing, if they do.
fn stability(servers: &ConsulServers) -> Findings {
    let usual = servers.stability();
    let Some(error) = leader_error(servers, Cause::FLAPPING) else { return usual };
    let mut found = Findings::default();
    found.add(usual.hosts(Cause::FLAPPING), error);
    found
}

/// Tells a follower's failed request from the leader's. A join helps only one whose gossip lacks the leader.
fn of_failed_requests(causes: &mut RaftFindings<'_, ConsulDetails>, is_flapping: bool) {
    let servers = causes.servers;
    let advice = causes.advice;
    causes.explain(Cause::REQUESTS_FAIL, &advice.are.partitioned.without(advice.leader.as_slice()));
    causes.explain(Cause::REQUESTS_FAIL, &gossip::kept_out(servers));
    let Some(leader) = servers.named(advice.leader.as_ref()) else { return };
    if leader.serves != Some(ServingState::Ok) {
        let error = if is_flapping { None } else { leader_error(servers, Cause::REQUESTS_FAIL) };
        return error.into_iter().for_each(|error| causes.add_for_rest(error));
    }
    let says = |server: &ConsulServer, words: &[&str]| {
        server.profile.trouble.request.as_ref().is_some_and(|error| mentions(error, words))
    };
    let relays = those(servers, |server| says(server, &["rpc error making call"]));
    let followers = causes.unexplained(Cause::REQUESTS_FAIL).without(&relays);
    let misses_leader = |server: &ConsulServer| {
        // ACLs may hide all members
        let roster = server.own.roster.as_ref().filter(|roster| roster.is_alive(server));
        roster.map_or(says(server, &["No cluster leader", "server lookup"]), |roster| !roster.is_alive(leader))
    };
    let apart = those(servers, misses_leader).intersection(&followers);
    causes.add(followers, ConsulEvidence::NoForwarding);
    if !apart.is_empty() {
        causes.add_detail(ConsulEvidence::MissesLeader { apart, address: leader.own.serf_address.clone() });
    }
}

/// The servers that refloat cannot ask for its own TLS settings. One with changed files may serve an old certificate.
pub(super) fn unasked(servers: &[ConsulServer], advice: &Advice) -> HostSet {
    let is_unasked =
        |server: &ConsulServer| server.own.tls_fault.is_some() && server.profile.traits.unread_files().next().is_none();
    those(servers, is_unasked).intersection(advice.cause(Cause::NO_ANSWER))
}

/// The findings that make a cluster with a leader `degraded`. The advice takes them into account.
pub(super) fn concerns(servers: &ConsulServers, fences: &FencesOutput) -> Findings {
    let mut found = stability(servers);
    clients::findings(servers, &mut found);
    dependencies::findings(servers, &mut found);
    gossip::findings(servers, &mut found);
    of_verification(servers, &mut found);
    found.add(those(servers, |server| awaits_upgrade(server, servers)), ConsulEvidence::OldProtocol);
    fences.findings(&PRODUCT, servers, &mut found);
    kept::findings(&PRODUCT, servers, &mut found);
    found
}

/// Adds the findings that explain the advice. They change no state. `down` are leaderless servers of other datacenters.
pub(super) fn findings(servers: &ConsulServers, advice: &Advice, down: &HostSet, so_far: Findings) -> Findings {
    let is_flapping = so_far.has(Cause::FLAPPING);
    let mut causes = RaftFindings::new(&PRODUCT, servers, advice, so_far);
    causes.keep_away(&FencesOutput::of(servers));
    let are = &advice.are;
    of_failed_requests(&mut causes, is_flapping);
    let apart = gossip::kept_out(servers);
    causes.explain(Cause::CATCHING_UP, &apart);
    let unasked = unasked(servers, advice);
    causes.explain(Cause::NO_ANSWER, &unasked);
    causes.explain(Cause::UNREAD, &unasked.only_if(advice.leads));
    if let Some(error) = servers.named(unasked.first()).and_then(|server| server.own.tls_fault.clone()) {
        causes.add(unasked, ConsulEvidence::OwnTlsFault { error });
    }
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
    // the leader sends nothing to a server that it has removed
    causes.add(stalled.intersection(&are.members).without(&apart), ConsulEvidence::LogStalls);

    let site = servers
        .iter()
        .filter(|server| server.is_in(down))
        .find_map(|server| server.own.datacenter.clone())
        .unwrap_or_default();
    causes.add(down, ConsulEvidence::OtherDatacenter { site });
    overruled::add(&mut causes, &advice.replace.hosts);
    causes.finish()
}

/// Whether it is the only server, and Raft knows it by its address where Consul looks for an ID.
pub(super) fn awaits_upgrade(server: &ConsulServer, all: &[ConsulServer]) -> bool {
    let is_alone = those(all, |server| server.own.outsider.is_none()).len() == 1 && server.own.outsider.is_none();
    is_alone && server.own.protocol == 3 && matches!(&server.log.servers[..], [only] if only.id == server.rpc_address)
}

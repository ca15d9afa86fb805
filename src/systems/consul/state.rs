//! Reads how each server is doing: from its API where Consul answers, and else from its disk.

use super::inputs::ConsulParams;
use super::model::{ConsulDetails, ConsulLogStore, ConsulRoster, ConsulServer};
use super::{Consul, gossip, own_service};
use crate::address::place;
use crate::cause::Cause;
use crate::examine::{ApiState, ExaminedServer, ExitMeaning, ProductObservations, SEGMENT_BYTES};
use crate::host::{HttpAnswer, InspectedHost, ReadOnlyScript, ScriptOutput, ask_if};
use crate::raft::ApiStatus;
use crate::raft::read::{self, RaftStats};
use crate::raft::sequence::RaftProduct;
use crate::system::InspectionContext;
use crate::text::mentions;
use crate::trouble;
use refloat_base::address::HostPort;
use refloat_base::task::join_all;
use refloat_facts::LogState;
use refloat_facts::raft::RaftLog;
use refloat_facts::settings::FoundSettings;
use refloat_quorum::{HostSet, ServerReading, ServerRole, ServingState};

/// A server without a leader may know no other token than that for recovery. Just after an outage, this can take over 10 s.
pub(super) const INFO: &str = r#"[ -n "${CONSUL_RECOVERY_TOKEN-}" ] && CONSUL_HTTP_TOKEN=$CONSUL_RECOVERY_TOKEN timeout 12 consul info || timeout 12 consul info"#;
/// Succeeds if the last index stays the same for 8 seconds.
const LAG: ReadOnlyScript = ReadOnlyScript {
    name: "lag.sh",
    text: r#"for _ in 1 2 3 4 5 6 7 8; do sleep 1 && eval "$INFO" | grep -q "last_log_index = $1\$" || exit 1; done"#,
};
/// Prints the seconds since Consul has last noted that it runs. A loss of power may have left only the time of that file.
const OFF: ReadOnlyScript = ReadOnlyScript {
    name: "off.sh",
    text: r#"file=$1/server_metadata.json && seen=$(tr -cd 0-9 <"$file") && echo $(($(date +%s) - ${seen:-$(stat -c %Y "$file")}))"#,
};
/// The errors with which Consul 1.15 and later run for a minute without Raft or an API, and then end.
const DOOMED: [&str; 2] = ["rejoin_age_max", "error reading server metadata"];

/// The meaning of an error with which Consul ends.
pub fn ending(error: &str) -> ExitMeaning {
    if mentions(error, &["rejoin_age_max", "peers.json", "invalid database"]) {
        ExitMeaning::ReadAnew
    } else if error.contains("failed to decode request") || read::is_bad_entry(error) {
        // raft.db has no checksums
        ExitMeaning::Damage
    } else if mentions(&error.to_lowercase(), &["raft", "bolt"]) {
        ExitMeaning::Storage
    } else {
        ExitMeaning::Other
    }
}

/// The files that its error is about, that are empty, and that Consul makes anew.
async fn broken_files(host: &InspectedHost<'_>, server: &ConsulServer) -> Vec<String> {
    let error = server.signs.failure().unwrap_or_default();
    let names: &[&str] = if error.contains("server metadata") {
        &["server_metadata.json"]
    } else if error.contains("keyring") && server.own.config.encrypt.is_some() {
        &["serf/local.keyring", "serf/remote.keyring"]
    } else {
        &[]
    };
    let mut empty = Vec::new();
    for file in names.iter().map(|name| format!("{}/{name}", server.data_dir)) {
        if host.path(&file).await.is_ok_and(|found| found.exists && found.size_bytes == 0) {
            empty.push(file);
        }
    }
    empty
}

/// The questions on how the servers stand to each other.
#[derive(Clone, Copy)]
pub enum Relations {
    None,
    /// The members of gossip and of Raft.
    Gossip,
    /// The Raft ports of the others.
    Ports,
    /// Those ports, and a consistent read.
    Requests,
    /// The ports and the read, and gossip if a server is away, empty, left out or too busy to be read.
    All,
}

impl RaftProduct for Consul {
    type Details = ConsulDetails;
    type Depth = Relations;

    async fn status(host: &InspectedHost<'_>, server: &mut ConsulServer) -> ApiStatus {
        let stats = ask_if(!server.own.mute, RaftStats::ask(host, INFO)).await.and_then(Result::ok);
        let told = if server.running { server.own.told_leader.clone() } else { None };
        ApiStatus {
            api: if stats.is_some() || told.is_some() { ApiState::Answers } else { ApiState::Silent },
            leader: stats.as_ref().map(|stats| stats.leader.clone()).filter(|at| !at.is_empty()).or(told),
            stats,
        }
    }

    fn subject(server: &ConsulServer) -> ExaminedServer {
        ExaminedServer {
            installed: server.own.installed || server.own.may_be_installed,
            running: server.running || server.own.may_run,
            pid: if server.own.outsider.is_none() { server.pid } else { None },
            needs_bytes: if server.own.store == Some(ConsulLogStore::Wal) {
                server.own.segment_bytes.unwrap_or(SEGMENT_BYTES)
            } else {
                0
            },
            ..server.subject()
        }
    }

    fn settings(server: &ConsulServer) -> &FoundSettings {
        &server.own.settings
    }

    async fn ask_more(host: &InspectedHost<'_>, server: &mut ConsulServer, _: &[ConsulServer], _: Relations) {
        if let Some(exit) = server.signs.exit.as_mut()
            && server.status.api == ApiState::Silent
            && let Some(error) = exit.errors.iter().find(|error| mentions(error, &DOOMED))
        {
            exit.failed = Some(true);
            exit.reason = Some(error.clone());
            server.running = false;
        }
        server.broken_files = broken_files(host, server).await;
        if server.status.stats.is_none() {
            let off = host.script(OFF, &[&server.data_dir]).await.and_then(ScriptOutput::json::<u64>);
            server.own.is_overdue = off.is_ok_and(|seconds| seconds >= server.own.rejoin_seconds);
        }
    }

    fn observe(server: &ConsulServer, all: &[ConsulServer], usual: ProductObservations) -> ProductObservations {
        let error = server.signs.failure().unwrap_or_default();
        let mut observed = ProductObservations { ending: ending(error), ..usual };
        if server.own.is_overdue && (!server.running || error.contains("rejoin_age_max")) {
            observed.too_old = Some("it has been off for longer than server_rejoin_age_max".to_owned());
        }
        if server.own.wants_bolt && server.disk.store.as_deref() == Some("wal") && server.disk.state != LogState::Empty
        {
            observed.setup = Some((Cause::LOG_STORE, "its log is in raft/wal, and its backend is boltdb".to_owned()));
        }
        // Consul does not sync a new node-id. With a leader, the simplest repair is a new copy.
        let is_torn = error.contains("setup node ID") && !error.contains("failed to write");
        let others_lead = all.iter().flat_map(|other| &other.status.stats).any(|stats| !stats.leader.is_empty());
        if is_torn && server.node_id.as_deref() == Some("") && others_lead {
            observed.copy = LogState::Damaged;
            observed.copy_why = Some(error.to_owned());
        }
        observed
    }

    fn complete(server: &mut ConsulServer, _: &[ConsulServer]) {
        let entry = server.log.servers.iter().find(|entry| Some(&entry.id) == server.node_id.as_ref()).cloned();
        // a server has not moved while its host has the address from its log
        if let Some(at) = entry
            .as_ref()
            .map(|entry| &entry.address)
            .filter(|at| **at != server.rpc_address && server.own.rpc_places.contains(at))
        {
            server.own.serf_address = place(HostPort::split(at).host, HostPort::split(&server.own.serf_address).port);
            server.rpc_address.clone_from(at);
            server.reading.address = Some(at.clone());
        }
        server.profile.gossip = Some(server.own.serf_address.clone());
        if server.node_id.as_deref() == Some("") && server.has_obstacle(Cause::CRASH) {
            let own = server
                .log
                .servers
                .iter()
                .find(|entry| entry.address == server.rpc_address && entry.id != entry.address);
            server.own.lost_id = own.map(|entry| entry.id.clone());
        }
        if server.own.protocol == 2 {
            server.reading.id = Some(server.rpc_address.clone());
        }
        if let Some(what) = server.own.outsider.clone() {
            server.reading.role = ServerRole::Outsider;
            server.reading.why = Some(what);
        } else if server.own.observer || server.own.shares_zone && entry.is_some_and(|entry| !entry.voter) {
            server.reading.role = ServerRole::Observer;
        }
    }

    async fn relate(hosts: &[InspectedHost<'_>], servers: &mut [ConsulServer], relations: Relations) {
        match relations {
            Relations::None => {}
            Relations::Gossip => read_gossip(hosts, servers).await,
            Relations::Ports => read_all_links(hosts, servers, false).await,
            Relations::Requests => read_all_links(hosts, servers, true).await,
            Relations::All => {
                read_all_links(hosts, servers, true).await;
                gossip::place_silent(hosts, servers).await;
                let is_away =
                    |server: &ConsulServer| !server.is_up || server.has_data == Some(false) && !server.running;
                let has_gap = servers.iter().any(|server| is_away(server) || server.is_too_busy());
                if has_gap || !gossip::left_out(servers).is_empty() {
                    read_gossip(hosts, servers).await;
                    gossip::try_ports(hosts, servers).await;
                }
                // that is no fault of its files
                for server in servers.iter_mut().filter(|server| server.is_too_busy()) {
                    server.reading.why = None;
                }
            }
        }
    }

    async fn compare_data(hosts: &[InspectedHost<'_>], all: &mut [ConsulServer], params: &ConsulParams) {
        super::data::compare(hosts, all, params).await;
    }
}

async fn read_all_links(hosts: &[InspectedHost<'_>], servers: &mut [ConsulServer], as_client: bool) {
    let all = servers.to_vec();
    let own = hosts.iter().zip(servers).filter(|(_, server)| server.own.outsider.is_none());
    join_all(own.map(|(host, server)| read_links(host, server, &all, as_client)).collect::<Vec<_>>()).await;
}

/// Tries the Raft ports of the others, and a consistent read. That needs a leader which confirms its quorum, and no token.
async fn read_links(host: &InspectedHost<'_>, server: &mut ConsulServer, all: &[ConsulServer], as_client: bool) {
    let ServerReading { log, leader, ports, serves, .. } = &mut server.reading;
    let members: Vec<String> = log.servers.iter().map(|member| member.address.clone()).collect();
    let places = all.iter().map(|other| other.rpc_address.clone()).collect::<HostSet>().union(&members);
    let away = all.iter().filter(|other| !other.is_up).map(|other| other.rpc_address.clone());
    let caller = read::expecting_silence(host, away);
    let client = own_service::anonymous(host);
    let request = ask_if(as_client && leader.is_some(), client.get("consul", "/v1/catalog/node/refloat?consistent"));
    let (tried, request) = tokio::join!(read::ports(&caller, "3", &places), request);
    *ports = tried;
    if let Some(answer) = &request {
        server.profile.trouble.request = trouble::error(answer);
    }
    *serves = request.and_then(|answer| match answer.map(|response| response.status) {
        Ok(200) => Some(ServingState::Ok),
        Ok(403) => None,
        Ok(_) => Some(ServingState::Refused),
        Err(_) => Some(ServingState::Hung),
    });
    // a follower whose disk hangs still confirms the leader
    let is_behind = all.iter().any(|other| other.reading.address == *leader && other.reading.log.index > log.index);
    if let Some(index) = log.index
        && as_client
        && is_behind
    {
        let stays = host.with_env(&[("INFO", Some(INFO))]).within(120).script(LAG, &[&index.to_string()]).await;
        *serves = serves.filter(|serves| stays.is_ok() || *serves != ServingState::Ok);
        server.log_stalls = stays.is_ok_and(|printed| printed.exit == 0);
    }
}

/// Asks the servers that know a leader for the members of gossip and of Raft.
pub(super) async fn read_gossip(hosts: &[InspectedHost<'_>], servers: &mut [ConsulServer]) {
    let is_led = |server: &ConsulServer| {
        server.reading.leader.is_some() || server.own.told_leader.as_ref().is_some_and(|at| !at.is_empty())
    };
    let all = hosts.iter().zip(servers).filter(|(_, server)| is_led(server)).map(|(host, server)| async move {
        let members = host.get("consul", "/v1/agent/members").await.and_then(HttpAnswer::json).ok();
        let peers = host.get("consul", "/v1/status/peers").await.and_then(HttpAnswer::json).ok();
        server.own.roster = Some(ConsulRoster { members, peers });
    });
    join_all(all.collect::<Vec<_>>()).await;
}

/// Reads the last entry of each server, which a change must keep.
pub(super) async fn read_last_entries(hosts: &[InspectedHost<'_>], servers: &mut [ConsulServer]) {
    let own = hosts.iter().zip(servers).filter(|(_, server)| server.is_up && server.own.outsider.is_none());
    let each = own.map(|(host, server)| async move {
        let log = host.within(120).fact(server.log_at().tail()).await.log;
        server.reading.log = read::log(log.state, None, &log);
    });
    join_all(each.collect::<Vec<_>>()).await;
}

/// Asks the host of the step for its last entry. Without an answer, its copy stays unknown.
pub(super) async fn read_answer(
    hosts: &[InspectedHost<'_>],
    servers: &mut [ConsulServer],
    context: &InspectionContext,
) {
    for (host, server) in hosts.iter().zip(servers) {
        if context.subject.as_ref() == Some(&server.name)
            && let Ok(stats) = RaftStats::ask(host, INFO).await
        {
            server.reading.log = read::log(stats.state(), Some(&stats), &RaftLog::default());
        }
    }
}

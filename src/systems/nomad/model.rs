//! The readings of Nomad's servers, and the input that they give to the advice.

use std::ops::Deref;

use serde::{Deserialize, Serialize};

use crate::raft::{ProductNames, RaftServer, RaftServers};
use refloat_facts::launch::Launch;
use refloat_facts::settings::FoundSettings;
use refloat_quorum::{self as quorum, ServerRole, ServingState};

pub static PRODUCT: ProductNames = ProductNames {
    name: "Nomad",
    start: ("nomad/start", "stopped"),
    rejoin: "nomad/rejoin",
    force: "nomad/quorum-loss",
    restore: "nomad/snapshot-restore",
    backup: "snapshot",
    restores_online: true,
    to_compare: "",
};

#[derive(Clone, Deserialize)]
pub struct NomadKeyring {
    pub label: Option<String>,
}

crate::settings! {
    pub struct NomadConfig {
        server: Option<bool> = switches ["-server", "server.enabled"],
        client: Option<bool> = switches ["-client", "client.enabled"],
        observer: bool = switches "server.non_voting_server",
        acls: bool = switches "-acl-enabled",
        server_on: Vec<String> = lists "server.enabled",
        acls_on: Vec<String> = lists "acl.enabled",
        https_on: Vec<String> = lists "tls.http",
        tls_rpc_on: Vec<String> = lists "tls.rpc",
        verify_name_on: Vec<String> = lists "tls.verify_server_hostname",
        name: Option<String> = keys ["-node", "name"],
        region: Option<String> = keys ["-region", "region"],
        expect: Option<String> = keys ["-bootstrap-expect", "server.bootstrap_expect"],
        gossip: Option<String> = keys ["advertise.serf", "addresses.serf", "-bind", "bind_addr"],
        api: Option<String> = keys ["addresses.http", "-bind", "bind_addr"],
        advertised_rpc: String = keys "advertise.rpc",
        advertised_serf: String = keys "advertise.serf",
        http_port: Option<String> = keys "ports.http",
        rpc_port: Option<String> = keys "ports.rpc",
        serf_port: Option<String> = keys "ports.serf",
        rpc: Option<String> = keys ["addresses.rpc", "-bind", "bind_addr"],
        encrypt: Option<String> = secrets ["-encrypt", "server.encrypt"],
        keyrings: Vec<NomadKeyring> = blocks { "at": "keyring.*" },
        license: Option<String> = paths ["$NOMAD_LICENSE_PATH", "server.license_path"],
        server_dir: Option<String> = paths "server.data_dir",
        data_dir: Option<String> = paths ["-data-dir", "data_dir"],
        client_dir: Option<String> = paths "client.state_dir",
        ca: Option<String> = paths "tls.ca_file",
        cert: Option<String> = paths "tls.cert_file",
        key: Option<String> = paths "tls.key_file",
    }
}

impl NomadConfig {
    /// The folder of the state of its client.
    pub fn client_folder(&self) -> Option<String> {
        self.client_dir.clone().or(self.data_dir.as_ref().map(|top| format!("{top}/client")))
    }
}

pub type NomadServer = RaftServer<NomadDetails>;
pub type NomadServers = RaftServers<NomadDetails>;

/// The servers of an inspection. Those of another region are outsiders.
pub struct NomadRegion {
    pub name: Option<String>,
    pub servers: NomadServers,
}

impl Deref for NomadRegion {
    type Target = NomadServers;

    fn deref(&self) -> &NomadServers {
        &self.servers
    }
}

/// The answers that only this product has. Those that are not skipped are outputs.
#[derive(Clone, Default, Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent answers")]
pub struct NomadDetails {
    pub is_server: bool,
    pub is_client: bool,
    pub other_region: Option<String>,
    /// Its container or supervisor, if refloat cannot stop it.
    pub in_charge: Option<String>,
    /// The files that a loss of power has left empty. Nomad does not start with them.
    pub torn: Vec<&'static str>,
    pub serf_address: String,
    /// Its API, if that listens for the other servers too.
    pub api_place: Option<String>,
    /// The variables with which `nomad` reaches it, without the token.
    pub env: indexmap::IndexMap<&'static str, Option<String>>,
    pub uses_vault: bool,
    pub acls: bool,
    pub bootstraps: bool,

    #[serde(skip)]
    pub settings: FoundSettings,
    #[serde(skip)]
    pub config: NomadConfig,
    #[serde(skip)]
    pub region: Option<String>,
    #[serde(skip)]
    pub node_name: String,
    #[serde(skip)]
    pub ip: Option<String>,
    /// The names and addresses that gossip has noted in its region, latest first.
    #[serde(skip)]
    pub gossip: Vec<(String, String)>,
    /// Why its node ID could not be read.
    #[serde(skip)]
    pub id_error: Option<String>,
    /// `None` unless a survey has asked this server.
    #[serde(skip)]
    pub workload: Option<super::workload::NomadWorkload>,
    /// The status of a named client, as the leader tells it.
    #[serde(skip)]
    pub node_status: Option<String>,
    /// Whether its log is left unread if it has a leader, though its API keeps its Raft state to itself.
    #[serde(skip)]
    pub spares_log: bool,
    #[serde(skip)]
    pub lacks_keys: bool,
    /// Whether a run has looked for peers.info, and not found it.
    #[serde(skip)]
    pub lacks_peers_info: bool,
    #[serde(skip)]
    pub knows_token: Option<bool>,
    /// Its process or service, unless that is shown to be no server.
    #[serde(skip)]
    pub launch: Launch,
}

/// The input of the advice for a recovery, which needs the Raft state of a leader.
pub(super) fn cluster(all: &NomadServers) -> quorum::ClusterReading {
    let input = cluster_without_token(all);
    quorum::ClusterReading { opaque: input.opaque || refuses_token(all), ..input }
}

/// The input of the advice for a survey that has no token.
pub(super) fn cluster_without_token(all: &NomadServers) -> quorum::ClusterReading {
    let any = |holds: fn(&NomadServer) -> bool| {
        all.iter().any(|server| server.reading.role != ServerRole::Outsider && holds(server))
    };
    let is_unseen =
        any(|server| server.running && !server.own.is_server) && !any(|server| server.reading.leader.is_some());
    // the readings of a server in a container or under another supervisor do not explain a fault
    let is_foreign =
        any(|server| server.own.in_charge.is_some()) && any(|server| server.reading.serves != Some(ServingState::Ok));
    let opaque = is_unseen || is_foreign;
    // without a leader, a server may know no token
    let can_ask = all.iter().all(|server| !server.own.acls);
    quorum::ClusterReading {
        can_ask,
        opaque,
        // all servers serve, and no copy was read
        stores_elsewhere: all.iter().any(is_glanced),
        other_is_down: all.iter().any(is_down_elsewhere),
        ..all.cluster(&PRODUCT)
    }
}

/// Whether neither its API nor its log has told its Raft state.
pub(super) fn is_glanced(server: &NomadServer) -> bool {
    server.own.spares_log
        && server.status.stats.is_none()
        && server.status.leader.as_ref().is_some_and(|at| !at.is_empty())
}

pub(super) fn is_down_elsewhere(server: &NomadServer) -> bool {
    server.own.other_region.is_some() && server.reading.leader.is_none()
}

/// Whether the leader, or else each of its followers, keeps its Raft state to itself.
pub(super) fn refuses_token(all: &[NomadServer]) -> bool {
    let led = all.iter().filter(|server| server.own.other_region.is_none() && server.reading.leader.is_some());
    let best =
        led.max_by_key(|server| (server.reading.leader == server.reading.address, server.status.stats.is_some()));
    best.is_some_and(|server| server.own.acls && server.status.stats.is_none())
}

//! The names that Nomad has in the language: its ways, params, vars, outputs and targets.

use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use crate::raft::safety_copy::SafetyCopies;
use crate::raft::{Gaps, Node, Pod, Product, compare, fence, force};
use crate::words::Messages;
use refloat_facts::{settings::Settings, volume::Volume};
use refloat_quorum::{Advice, Log, Reading};

pub(super) const PRODUCT: Product = Product {
    name: "Nomad",
    start: ("nomad/start", "stopped"),
    rejoin: "nomad/rejoin",
    force: "nomad/quorum-loss",
    restore: "nomad/snapshot-restore",
    to_compare: "",
};

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Way {
    /// Reads only the settings. All servers must be of one region, unless `mixed` is set.
    Settings,
    /// Requires one leader.
    Proof,
    /// Chooses the `named` servers whose logs only a start can show.
    Ask,
    /// With `again` after `ask`: orders a start, if that is enough.
    Start,
    /// Adds the `named` servers, which must be new. It needs a leader.
    Add,
    /// Lets the `named` servers come back, with or without their data. It needs a leader.
    Rejoin,
    /// Takes the `named` servers out of Raft. It needs a leader.
    Remove,
    /// Gives the only voter its new address.
    Readdress,
    /// Forces a quorum.
    Force,
    /// Judges a lost server that is back.
    Fence,
    /// Restores a snapshot.
    Restore,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Params {
    pub mixed: bool,
    pub token: Option<String>,
    /// The servers to start, add, rejoin or remove.
    pub named: Vec<String>,
    /// The name and the log of each server that was started alone.
    pub answers: Vec<(String, Log)>,
    pub snapshot: String,
    /// The output of snapshot.sh for that file.
    pub saved: Json,
    pub without_keys: bool,
    #[serde(flatten)]
    pub force: force::Params,
}

#[derive(Default, Serialize, Deserialize)]
pub struct Vars {
    pub nomad_service: Option<String>,
    pub nomad_expected_servers: Option<usize>,
    pub nomad_addr: Option<String>,
    pub nomad_address: Option<String>,
    #[serde(flatten)]
    pub pod: Pod,
}

crate::settings! {
    pub(super) struct Config {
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
        keyrings: Vec<Json> = blocks { "at": "keyring.*" },
        server_dir: Option<String> = paths "server.data_dir",
        data_dir: Option<String> = paths ["-data-dir", "data_dir"],
        ca: Option<String> = paths "tls.ca_file",
        cert: Option<String> = paths "tls.cert_file",
        key: Option<String> = paths "tls.key_file",
    }
}

#[derive(Clone, Default, Serialize)]
#[expect(clippy::struct_excessive_bools, clippy::struct_field_names, reason = "they are outputs")]
pub struct Server {
    pub is_server: bool,
    pub is_client: bool,
    pub other_region: Option<String>,
    /// Its container or supervisor, if refloat cannot stop it.
    pub in_charge: Option<String>,
    pub running: bool,
    pub service: String,
    pub has_service: bool,
    pub user: String,
    /// The server's part of Nomad's data folder.
    pub data_dir: String,
    pub raft_dir: String,
    pub raft_files: Vec<String>,
    pub raft_log: Json,
    pub has_data: Option<bool>,
    pub volume: Volume,
    /// The files that a loss of power has left empty. Nomad does not start with them.
    pub torn: Vec<&'static str>,
    pub rpc_address: String,
    pub own_rpc_address: Option<String>,
    pub serf_address: String,
    /// Its API, if that listens for the other servers too.
    pub api_place: Option<String>,
    /// The variables with which `nomad` reaches it, without the token.
    pub env: indexmap::IndexMap<&'static str, Option<String>>,
    pub expired: Option<String>,
    pub uses_vault: bool,
    pub acls: bool,
    pub bootstraps: bool,
    /// The other outputs of `nomad/server`.
    pub more: Json,
    pub reading: Reading,
    pub unknowns: Vec<String>,
    #[serde(skip)]
    pub(super) seen: Seen,
}

/// The answers that are no outputs. `None` is unknown.
#[derive(Clone, Default)]
pub(super) struct Seen {
    pub gaps: Gaps,
    pub settings: Settings,
    pub config: Config,
    pub profile: compare::Profile,
    pub pod: Pod,
    pub region: Option<String>,
    pub node_name: String,
    pub ip: Option<String>,
    /// The names and addresses that gossip has noted in its region, latest first.
    pub gossip: Vec<(String, String)>,
    /// Why its node ID could not be read.
    pub id_error: Option<String>,
    pub tells_raft: bool,
    pub lacks_keys: bool,
    pub has_peers_json: Option<bool>,
    pub has_peers_info: Option<bool>,
    pub knows_token: Option<bool>,
}

impl Server {
    pub(super) fn is_in(&self, names: &[String]) -> bool {
        names.contains(&self.reading.name)
    }

    pub(super) fn client(&self) -> Vec<String> {
        let env = self.env.iter().map(|(name, value)| format!("{name}={}", value.as_deref().unwrap_or_default()));
        env.chain(self.env.get("PROGRAM").cloned().flatten()).collect()
    }

    pub(super) fn node(&self) -> Node {
        let (reading, raft_log) = (self.reading.clone(), json!({ "path": self.raft_dir }));
        Node {
            gaps: self.seen.gaps.clone(),
            reading,
            pod: self.seen.pod.clone(),
            data_dir: self.data_dir.clone(),
            raft_log,
        }
    }
}

/// The names of the servers of which something holds.
pub(super) fn those(servers: &[Server], holds: impl Fn(&Server) -> bool) -> Vec<String> {
    servers.iter().filter(|it| holds(it)).map(|it| it.reading.name.clone()).collect()
}

#[derive(Default, Serialize)]
pub struct Cluster {
    #[serde(flatten)]
    pub advice: Advice,
    pub messages: Messages,
    pub region: Option<String>,
    pub overview: String,
    /// The program on the `guide`, as `env` takes it.
    pub client: Vec<String>,
    /// The values that only the survey or the required way has.
    pub more: Json,
    pub forced: force::Forced,
    /// The `folder`, `archive` and contents (`holds`) of each safety copy, by host.
    pub safety_copies: SafetyCopies,
    pub late: fence::Late,
}

#[derive(Default, Serialize)]
pub struct Targets {
    /// The server that the others join.
    pub guide: Option<String>,
    /// The server that starts before a restore, empty, to show that no cluster is in reach.
    pub scout: Option<String>,
    /// The servers that must vote in the end.
    pub awaited: Vec<String>,
    /// The servers that already know the leader.
    pub following: Vec<String>,
    /// The servers that must know no leader.
    pub leaderless: Vec<String>,
    /// The servers that stop while the unknown copies are asked.
    pub paused: Vec<String>,
    /// The servers that start alone, to tell their last entry.
    pub to_ask: Vec<String>,
    /// The servers to stop. A rejoin moves their data aside.
    pub to_stop: Vec<String>,
    /// The servers that start together.
    pub first: Vec<String>,
    /// The servers that start once there is a leader.
    pub later: Vec<String>,
    /// The servers to start that Raft no longer has.
    pub removed: Vec<String>,
    /// The servers whose writes a rejoin may lose.
    pub given_up: Vec<String>,
    #[serde(flatten)]
    pub force: force::Targets,
}

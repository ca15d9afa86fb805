//! The names that Nomad has in the language: its ways, params, vars and targets.

use serde::{Deserialize, Serialize};

use crate::raft::{PodVars, ProductNames, RaftServer, RaftServers, force, restart, seed};
use refloat_facts::launch::Launch;
use refloat_facts::settings::FoundSettings;
use refloat_quorum::{HostSet, LogReading};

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

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum NomadWay {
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
    /// Restarts the servers `only`, or all. In a step on a server, it is about that one.
    Restart,
    /// Takes the `named` servers out of Raft. It needs a leader.
    Remove,
    /// Gives the only voter its new address.
    Readdress,
    /// Forces a quorum.
    Force,
    /// Judges a lost server that is back.
    Fence,
    /// Finds the servers `lost` in the note of the last forced quorum, for a fence by another run.
    Returned,
    /// Restores a snapshot or a kept copy.
    Restore,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
#[expect(clippy::struct_excessive_bools, reason = "the params of the runbooks")]
pub struct NomadParams {
    pub mixed: bool,
    pub token: Option<String>,
    /// The servers to start, add, rejoin or remove.
    pub named: HostSet,
    pub only: HostSet,
    /// The name and the log of each server that was started alone.
    pub answers: Vec<(String, LogReading)>,
    pub snapshot: String,
    /// The output of snapshot.sh for that file.
    pub saved: super::snapshot::NomadBackup,
    pub without_keys: bool,
    /// Whether to stop a server although it seems unable to start again.
    pub skip_settings_check: bool,
    /// Whether a restore may replace the data of a cluster that has a leader.
    pub beside_leader: bool,
    #[serde(flatten)]
    pub force: force::ForceParams,
}

#[derive(Default, Serialize, Deserialize)]
pub struct NomadVars {
    pub nomad_service: Option<String>,
    pub nomad_expected_servers: Option<usize>,
    pub nomad_addr: Option<String>,
    pub nomad_address: Option<String>,
    #[serde(flatten)]
    pub pod: PodVars,
}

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

#[derive(Default, Serialize)]
pub struct NomadTargets {
    /// The server that the others join.
    pub guide: Option<String>,
    /// The server that starts with the backup of a restore.
    pub founder: Option<String>,
    /// The server that starts before a restore, empty, to show that no cluster is in reach.
    pub scout: Option<String>,
    /// The servers that must vote in the end.
    pub awaited: HostSet,
    /// The servers that already know the leader.
    pub following: HostSet,
    /// The servers that stop while the unknown copies are asked.
    pub paused: HostSet,
    /// The servers that start alone, to tell their last entry.
    pub to_ask: HostSet,
    /// The servers to stop. A rejoin moves their data aside.
    pub to_stop: HostSet,
    /// The servers that start together.
    pub first: HostSet,
    /// The servers that start once there is a leader.
    pub later: HostSet,
    /// The servers to start that Raft no longer has.
    pub removed: HostSet,
    /// The servers whose writes a rejoin may lose.
    pub given_up: HostSet,
    #[serde(flatten)]
    pub restore: seed::RestoreTargets,
    #[serde(flatten)]
    pub force: force::ForceTargets,
    #[serde(flatten)]
    pub restart: restart::RestartTargets,
}

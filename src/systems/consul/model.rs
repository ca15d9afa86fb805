//! A Consul server, as it was read.

use serde::{Deserialize, Serialize};

use super::config::ConsulConfig;
use super::inputs::ConsulParams;
use crate::host::InspectedHost;
use crate::raft::{ProductNames, RaftServer, RaftServers};
use crate::snapshot_limits::SnapshotLimits;
use refloat_facts::settings::FoundSettings;
use refloat_quorum::{self as quorum, HostSet, MovedVotes, ServingState};

pub static PRODUCT: ProductNames = ProductNames {
    name: "Consul",
    start: ("consul/rejoin-after-leave", "left"),
    rejoin: "consul/failed-server-rejoin",
    force: "consul/quorum-loss",
    restore: "consul/snapshot-restore",
    backup: "snapshot",
    restores_online: true,
    to_compare: " With ACLs, export CONSUL_RECOVERY_TOKEN so that running servers can be compared.",
};

/// A member of gossip.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct SerfMember {
    pub name: Option<String>,
    pub addr: Option<String>,
    pub status: u8,
    pub tags: std::collections::HashMap<String, String>,
}

impl SerfMember {
    pub const ALIVE: u8 = 1;
    pub const FAILED: u8 = 4;
}

/// The members of gossip and of Raft, as one server lists them. `None` is unknown.
#[derive(Clone)]
pub struct ConsulRoster {
    pub members: Option<Vec<SerfMember>>,
    pub peers: Option<HostSet>,
}

impl ConsulRoster {
    fn lists(&self, server: &ConsulServer, status: u8) -> bool {
        let mut members = self.members.iter().flatten();
        members.any(|member| member.status == status && member.name.as_ref() == Some(&server.own.node_name))
    }

    pub fn is_alive(&self, server: &ConsulServer) -> bool {
        self.lists(server, SerfMember::ALIVE)
    }

    pub fn has_failed(&self, server: &ConsulServer) -> bool {
        self.lists(server, SerfMember::FAILED)
    }

    /// The name under which gossip knows the ID of this server, if that is not its own.
    pub fn other_name(&self, server: &ConsulServer) -> Option<&String> {
        let has_id =
            |member: &&SerfMember| server.node_id.is_some() && member.tags.get("id") == server.node_id.as_ref();
        let mut names = self.members.iter().flatten().filter(has_id).filter_map(|member| member.name.as_ref());
        names.find(|name| **name != server.own.node_name)
    }

    /// Whether two living members have this ID.
    pub fn has_twice(&self, id: &str) -> bool {
        let has_it = |member: &&SerfMember| {
            member.status == SerfMember::ALIVE && member.tags.get("id").is_some_and(|own| own == id)
        };
        self.members.iter().flatten().filter(has_it).count() > 1
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ConsulLogStore {
    #[serde(rename = "raft.db")]
    Bolt,
    #[serde(rename = "wal")]
    Wal,
}

/// The role of the run's token in a server's settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ConsulTokenKind {
    None,
    Initial,
    Recovery,
    Default,
    Other,
}

/// Whether the data of a server has a key or a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum KeyPresence {
    Yes,
    Maybe,
    No,
}

pub type ConsulServer = RaftServer<ConsulDetails>;
pub type ConsulServers = RaftServers<ConsulDetails>;

/// The answers that only this product has. Those that are not skipped are outputs.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent answers")]
pub struct ConsulDetails {
    pub unit_type: Option<String>,
    /// Whether its API takes requests, and does not answer.
    pub mute: bool,
    pub in_pod: bool,
    pub config_dir: String,
    pub settings_files: Vec<String>,
    pub program: Option<String>,
    /// The data folder, or `raft_dir` if that is a mount point and cannot be renamed.
    pub movable_data: String,
    pub unmounted: Option<String>,
    pub has_folder: bool,
    pub read_only: bool,
    pub disk_full: bool,
    pub free_bytes: Option<u64>,
    pub installed: bool,
    pub observer: bool,
    /// Only one server of a redundancy zone votes.
    pub shares_zone: bool,
    /// Why it is no server of this datacenter.
    pub outsider: Option<String>,
    pub rejoin_seconds: u64,
    /// Its ID in Raft, if it fails on an empty `node-id`.
    pub lost_id: Option<String>,
    pub store: Option<ConsulLogStore>,
    pub log_level: Option<String>,
    pub node_name: String,
    pub datacenter: Option<String>,
    pub version: Option<String>,
    /// A `PATH` with its program, where sudo does not find that.
    pub path: Option<String>,
    pub raft_protocol: Option<String>,
    /// Its Raft address. If only a start would tell that, also each other address of its host.
    pub rpc_places: Vec<String>,
    pub serf_address: String,
    pub http_addr: String,
    pub ca: Option<String>,
    pub ca_path: Option<String>,
    pub cert: Option<String>,
    pub key: Option<String>,
    pub tls_server_name: Option<String>,
    pub rpc_cert: Option<String>,
    pub rpc_ca: Option<String>,
    pub acls: Option<bool>,
    pub acls_deny: bool,
    pub secondary: Option<bool>,
    /// The kind of the token, where ACLs are on.
    pub token: Option<ConsulTokenKind>,
    /// Whether it has the canary key.
    pub canary: Option<KeyPresence>,
    pub bootstraps: bool,
    pub stop_leaves: bool,
    pub snapshot_limits: SnapshotLimits,

    /// Whether it is a client agent of this datacenter.
    #[serde(skip)]
    pub is_client: bool,
    #[serde(skip)]
    pub agent: super::clients::AgentChecks,
    #[serde(skip)]
    pub settings: FoundSettings,
    #[serde(skip)]
    pub config: ConsulConfig,
    /// `rpc_ca`, or else the file in `ca_path` that has issued its certificate.
    #[serde(skip)]
    pub authority: Option<String>,
    /// The version that its API tells; `version` is that of its program.
    #[serde(skip)]
    pub running_version: Option<String>,
    /// Whether neither its process nor its service could be read.
    #[serde(skip)]
    pub may_run: bool,
    /// Whether its program could not be tried.
    #[serde(skip)]
    pub may_be_installed: bool,
    #[serde(skip)]
    pub service_pid: Option<u32>,
    /// The datacenter that the server itself names.
    #[serde(skip)]
    pub told_datacenter: Option<String>,
    #[serde(skip)]
    pub zone: Option<String>,
    /// The leader that its API names; empty if it knows none.
    #[serde(skip)]
    pub told_leader: Option<String>,
    #[serde(skip)]
    pub lacks_token: bool,
    /// The rights that a recovery needs, and the token lacks.
    #[serde(skip)]
    pub denied: Vec<String>,
    #[serde(skip)]
    pub protocol: u8,
    #[serde(skip)]
    pub bootstrap_expect: Option<usize>,
    /// Whether its settings make it ignore raft/wal.
    #[serde(skip)]
    pub wants_bolt: bool,
    #[serde(skip)]
    pub segment_bytes: Option<u64>,
    /// Whether it has been off for longer than `rejoin_seconds`.
    #[serde(skip)]
    pub is_overdue: bool,
    /// `None` unless it knows a leader, and was asked.
    #[serde(skip)]
    pub roster: Option<ConsulRoster>,
    /// The gossip ports that it was asked to try, and does not reach.
    #[serde(skip)]
    pub closed_gossip: Vec<String>,
    /// Why refloat's own requests to its API fail in TLS.
    #[serde(skip)]
    pub tls_fault: Option<String>,
    /// `None` on all servers but the one that was asked.
    #[serde(skip)]
    pub dependencies: Option<super::dependencies::ConsulDependencies>,
}

impl ConsulServer {
    /// The Raft address of the leader that its API names.
    pub fn told_leader(&self) -> Option<&String> {
        self.own.told_leader.as_ref().filter(|address| !address.is_empty())
    }

    pub fn leads(&self) -> bool {
        self.leader.is_some() && self.leader == self.address
    }

    /// Whether it serves, and only its files could tell its log, which grew too fast to be read.
    pub fn is_too_busy(&self) -> bool {
        let kept_changing = self.disk.error.as_ref().is_some_and(|error| error.contains("kept changing"));
        kept_changing && self.status.stats.is_none() && self.serves == Some(ServingState::Ok)
    }

    /// Whether it runs, and does not say whether it has a leader.
    pub fn is_mute(&self) -> bool {
        self.running && self.own.told_leader.is_none()
    }

    /// The variables with which `consul` reaches this server, without tokens.
    pub fn env(&self) -> [(&'static str, Option<&str>); 6] {
        [
            ("CONSUL_HTTP_ADDR", Some(&self.own.http_addr)),
            ("CONSUL_CACERT", self.own.ca.as_deref()),
            ("CONSUL_CAPATH", self.own.ca_path.as_deref()),
            ("CONSUL_CLIENT_CERT", self.own.cert.as_deref()),
            ("CONSUL_CLIENT_KEY", self.own.key.as_deref()),
            ("CONSUL_TLS_SERVER_NAME", self.own.tls_server_name.as_deref()),
        ]
    }

    pub(super) fn client<'a>(&self, host: &InspectedHost<'a>, params: &ConsulParams) -> InspectedHost<'a> {
        host.with_env(&self.env()).with_env(&[
            ("PATH", self.own.path.as_deref()),
            ("CONSUL_HTTP_TOKEN", params.token.as_deref()),
            ("CONSUL_RECOVERY_TOKEN", params.recovery_token.as_deref()),
        ])
    }
}

pub(super) fn cluster(servers: &ConsulServers) -> quorum::ClusterReading {
    let addresses_change = servers.iter().any(|server| server.pod.pod_state.is_some());
    quorum::ClusterReading { moved_votes: MovedVotes::Always, addresses_change, ..servers.cluster(&PRODUCT) }
}

/// The datacenter of the servers, without the outsiders.
pub(super) fn datacenter(servers: &[ConsulServer]) -> Option<&str> {
    servers.iter().filter(|server| server.own.outsider.is_none()).find_map(|server| server.own.datacenter.as_deref())
}

//! The names that Consul has in the language: its ways, params, vars, outputs and targets.

use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::host::Host;
use crate::raft::safety_copy::SafetyCopies;
use crate::raft::seed::Seed;
use crate::raft::{Gaps, Node, Pod, Product, compare, fence, force};
use crate::words::{Messages, table};
use refloat_facts::volume::Volume;
use refloat_quorum::{self as quorum, Advice, MovedVotes, Reading};

pub(super) const PRODUCT: Product = Product {
    name: "Consul",
    start: ("consul/rejoin-after-leave", "left"),
    rejoin: "consul/failed-server-rejoin",
    force: "consul/quorum-loss",
    restore: "consul/snapshot-restore",
    to_compare: " With ACLs, export CONSUL_RECOVERY_TOKEN so that running servers can be compared.",
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Way {
    /// Reads only the settings.
    Settings,
    /// The same, before any change of the servers `changed`.
    Change,
    /// Adds the servers `new`.
    Add,
    /// Takes the servers `failed` out of Raft.
    Remove,
    /// Restores a snapshot.
    Restore,
    /// Chooses the servers among `left` whose logs only a start can show.
    Ask,
    /// With `again`: reads such a server while it runs alone.
    Answer,
    /// With `again`: orders the start of `left`, so that the newest copy wins.
    Start,
    /// Lets the servers `failed` come back, if need be without data.
    Rejoin,
    /// Forces a quorum without `lost`. The output `forced` has the `question` and the `peers`.
    Force,
    /// With `again`: judges a lost server that is back. The output `late` says whether a fence is `due`.
    Fence,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Params {
    pub datacenter: Option<String>,
    /// Whether hosts of other datacenters may be among the servers.
    pub mixed: bool,
    pub canary_key: Option<String>,
    pub will_write: bool,
    pub token: Option<String>,
    pub recovery_token: Option<String>,
    pub raft_protocol: Option<u8>,
    pub data_is_useless: bool,
    pub changed: Vec<String>,
    pub new: Vec<String>,
    pub left: Vec<String>,
    pub failed: Vec<String>,
    /// The outputs `answer` of the servers that were asked.
    pub answers: Vec<Reading>,
    #[serde(flatten)]
    pub force: force::Params,
}

impl Params {
    /// Whether the servers must know the token afterwards. A restore replaces all tokens.
    pub(super) fn will_write(&self, way: Option<Way>) -> bool {
        self.will_write
            || matches!(way, Some(Way::Change | Way::Add | Way::Remove | Way::Ask | Way::Rejoin | Way::Force))
    }
}

/// These count more than what a host says, except for the datacenter.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Vars {
    pub consul_service: Option<String>,
    pub consul_expected_servers: Option<usize>,
    pub consul_user: Option<String>,
    pub data_dir: Option<String>,
    pub config_dir: Option<String>,
    pub consul_log: Option<String>,
    pub consul_datacenter: Option<String>,
    pub node_name: Option<String>,
    pub http_addr: Option<String>,
    pub ca: Option<String>,
    pub ca_path: Option<String>,
    pub cert: Option<String>,
    pub key: Option<String>,
    pub tls_server_name: Option<String>,
    pub consul_address: Option<String>,
    pub rpc_address: Option<String>,
    pub serf_address: Option<String>,
    #[serde(flatten)]
    pub pod: Pod,
}

/// A member of gossip.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct Member {
    pub name: Option<String>,
    pub addr: Option<String>,
    /// 1 is alive.
    pub status: u8,
    pub tags: std::collections::HashMap<String, String>,
}

/// The outputs of a server. `consul/server` passes most of them on.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
#[expect(clippy::struct_excessive_bools, reason = "they are outputs")]
pub struct Server {
    pub service: String,
    pub has_service: bool,
    pub unit_type: Option<String>,
    pub running: bool,
    /// Whether its API takes requests, and does not answer.
    pub mute: bool,
    pub pid: Option<u32>,
    pub age_seconds: Option<u64>,
    pub user: String,
    pub data_dir: String,
    pub raft_dir: String,
    /// The files and folders that a fence moves aside. Gossip keys, tokens and services stay.
    pub raft_files: Vec<String>,
    pub in_pod: bool,
    pub config_dir: String,
    pub settings_files: Vec<String>,
    pub program: Option<String>,
    /// The data folder, or `raft_dir` if that is a mount point and cannot be renamed.
    pub movable_data: String,
    /// `None`: none was found, but it may be elsewhere.
    pub has_data: Option<bool>,
    pub unmounted: Option<String>,
    pub has_folder: bool,
    pub read_only: bool,
    pub disk_full: bool,
    pub free_bytes: Option<u64>,
    /// Why some of its settings could not be read.
    pub unread: Option<String>,
    pub installed: bool,
    pub observer: bool,
    /// Only one server of a redundancy zone votes.
    pub shares_zone: bool,
    /// Why it is no server of this datacenter.
    pub outsider: Option<String>,
    pub rejoin_seconds: u64,
    pub store: Option<String>,
    pub log: String,
    pub log_level: Option<String>,
    pub node_name: String,
    pub node_id: Option<String>,
    pub datacenter: Option<String>,
    pub version: Option<String>,
    /// A `PATH` with its program, where sudo does not find that.
    pub path: Option<String>,
    pub raft_protocol: Option<String>,
    pub rpc_address: String,
    pub own_rpc_address: Option<String>,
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
    /// Which of these two has expired, and when.
    pub expired: Option<String>,
    pub acls: Option<bool>,
    pub acls_deny: bool,
    pub secondary: Option<bool>,
    /// The kind of the token, where ACLs are on.
    pub token: Option<String>,
    /// Whether it has the canary key: `yes`, `maybe` or `no`.
    pub canary: Option<String>,
    pub bootstraps: bool,
    pub stop_leaves: bool,
    pub pod: Pod,
    pub reading: Reading,
    pub cause: Option<String>,
    pub unknowns: Vec<String>,
    #[serde(skip)]
    pub(super) seen: Seen,
}

/// The answers that are no outputs.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent findings")]
pub(super) struct Seen {
    pub gaps: Gaps,
    pub is_up: bool,
    /// Whether neither its process nor its service could be read.
    pub may_run: bool,
    /// Whether its program could not be tried.
    pub may_be_installed: bool,
    pub volume: Volume,
    pub profile: compare::Profile,
    pub service_pid: Option<u32>,
    /// The datacenter that the server itself names.
    pub datacenter: Option<String>,
    pub zone: Option<String>,
    /// The leader that its API names; empty if it knows none.
    pub leader: Option<String>,
    pub lacks_token: bool,
    pub protocol: u8,
    pub bootstrap_expect: Option<usize>,
    /// Whether a peers.json waits.
    pub pending: bool,
    /// Whether its settings make it ignore raft/wal.
    pub wants_bolt: bool,
    pub segment_bytes: Option<u64>,
    pub log_is_unread: bool,
    /// Whether its log is behind the leader's, and does not grow.
    pub lags: bool,
    pub members: Option<Vec<Member>>,
    pub peers: Option<Vec<String>>,
}

impl Server {
    pub(super) fn name(&self) -> &String {
        &self.reading.name
    }

    pub(super) fn is_in(&self, names: &[String]) -> bool {
        names.contains(self.name())
    }

    /// The variables with which `consul` reaches this server, without tokens.
    pub(super) fn env(&self) -> [(&'static str, Option<&str>); 6] {
        [
            ("CONSUL_HTTP_ADDR", Some(&self.http_addr)),
            ("CONSUL_CACERT", self.ca.as_deref()),
            ("CONSUL_CAPATH", self.ca_path.as_deref()),
            ("CONSUL_CLIENT_CERT", self.cert.as_deref()),
            ("CONSUL_CLIENT_KEY", self.key.as_deref()),
            ("CONSUL_TLS_SERVER_NAME", self.tls_server_name.as_deref()),
        ]
    }

    pub(super) fn client<'a>(&self, host: &Host<'a>, params: &Params) -> Host<'a> {
        host.with_env(&self.env()).with_env(&[
            ("PATH", self.path.as_deref()),
            ("CONSUL_HTTP_TOKEN", params.token.as_deref()),
            ("CONSUL_RECOVERY_TOKEN", params.recovery_token.as_deref()),
        ])
    }
}

/// The names of the servers of which something holds.
pub(super) fn those(servers: &[Server], holds: impl Fn(&Server) -> bool) -> Vec<String> {
    servers.iter().filter(|server| holds(server)).map(|server| server.name().clone()).collect()
}

pub(super) fn nodes(servers: &[Server]) -> Vec<Node> {
    let node = |it: &Server| Node {
        gaps: it.seen.gaps.clone(),
        reading: it.reading.clone(),
        pod: it.pod.clone(),
        data_dir: it.data_dir.clone(),
        raft_log: json!({ "path": it.raft_dir }),
    };
    servers.iter().map(node).collect()
}

pub(super) fn cluster(servers: &[Server]) -> quorum::Cluster {
    quorum::Cluster { moved_votes: MovedVotes::Always, ..PRODUCT.cluster(&nodes(servers)) }
}

/// The outputs of the cluster.
#[derive(Default, Serialize)]
pub struct Cluster {
    #[serde(flatten)]
    pub advice: Advice,
    pub messages: Messages,
    /// The other outputs of `consul/survey`.
    pub survey: serde_json::Value,
    pub datacenter: Option<String>,
    pub seed: Seed,
    /// The settings of the servers, for people.
    pub overview: String,
    /// Whether a server is shown to have the canary key.
    pub has_canary: bool,
    /// The number of servers that are certain to be meant to vote.
    pub expected_voters: usize,
    pub forced: force::Forced,
    /// The `folder`, `archive` and contents (`holds`) of each safety copy, by host.
    pub safety_copies: SafetyCopies,
    pub late: fence::Late,
    pub answer: Option<Reading>,
    /// Why a start must be refused; otherwise empty.
    pub hopeless: String,
    /// The number of servers in Raft after a removal.
    pub remaining: usize,
    /// The failed servers that gossip still calls alive.
    pub still_alive: Vec<String>,
}

impl Cluster {
    pub(super) fn of(servers: &[Server], params: &Params) -> Self {
        let or = |text: &Option<String>, other: &str| text.clone().unwrap_or_else(|| other.to_owned());
        let files = servers.iter().map(|it| {
            let (store, level) = (or(&it.store, "none").replace("wal", "raft/wal"), or(&it.log_level, "info"));
            [
                it.name(),
                &or(&it.version, "?"),
                &or(&it.datacenter, "?"),
                &it.user,
                &it.data_dir,
                &store,
                &it.log,
                &level,
            ]
            .map(Clone::clone)
        });
        let ports = servers.iter().map(|it| {
            let (acls, leaves) =
                (if it.acls == Some(true) { "on" } else { "off" }, if it.stop_leaves { "yes" } else { "no" });
            [it.name(), &it.http_addr, acls, &it.rpc_address, &it.serf_address, &it.service, leaves].map(str::to_owned)
        });
        let mut parts = vec![
            table(["server", "Consul", "datacenter", "runs as", "data", "Raft log", "its log", "level"], files),
            table(["server", "API", "ACLs", "server RPC", "gossip", "service", "a stop is a leave"], ports),
        ];
        let unread =
            |it: &Server| Some(format!("Not all settings of {} could be read: {}", it.name(), it.unread.as_ref()?));
        parts.extend(servers.iter().filter_map(unread));
        Self {
            datacenter: servers.iter().filter(|it| it.outsider.is_none()).find_map(|it| it.datacenter.clone()),
            has_canary: servers.iter().any(|it| !it.is_in(&params.force.lost) && it.canary.as_deref() == Some("yes")),
            expected_voters: servers.iter().filter(|it| !it.observer && !it.shares_zone).count(),
            overview: parts.join("\n"),
            ..Self::default()
        }
    }
}

#[derive(Default, Serialize)]
pub struct Targets {
    /// The reachable servers.
    pub up: Vec<String>,
    /// The servers that know a leader, without those that the run is about.
    pub following: Vec<String>,
    /// One of them, to be joined.
    pub guide: Option<String>,
    /// The servers that were off for so long that Consul refuses to start.
    pub too_old: Vec<String>,
    /// The servers that stop while the unknown copies are asked.
    pub paused: Vec<String>,
    /// The servers that start alone, to tell their last entry.
    pub to_ask: Vec<String>,
    /// The newest copy, if it can only be read while it runs and no start can elect it.
    pub to_keep_running: Vec<String>,
    /// The servers to stop before a start or a rejoin.
    pub to_stop: Vec<String>,
    /// The servers that start together.
    pub first: Vec<String>,
    /// The servers that elect the leader.
    pub electors: Vec<String>,
    /// The servers that vote in the end.
    pub returning: Vec<String>,
    /// The copies whose writes may be lost, beyond those of the way `start`.
    pub given_up: Vec<String>,
    /// The copies that cannot be read, and are moved aside.
    pub unreadable: Vec<String>,
    /// The servers that start without data.
    pub to_empty: Vec<String>,
    /// The server that starts with the snapshot.
    pub founder: Option<String>,
    /// The server that starts before it, empty, to show that no cluster is in reach.
    pub scout: Option<String>,
    #[serde(flatten)]
    pub force: force::Targets,
}

impl Targets {
    pub(super) fn of(servers: &[Server], params: &Params) -> Self {
        let is_other = |it: &Server| it.outsider.is_none() && !it.is_in(&params.new) && !it.is_in(&params.failed);
        let following = those(servers, |it| is_other(it) && it.seen.leader.as_ref().is_some_and(|at| !at.is_empty()));
        Self {
            up: those(servers, |it| it.seen.is_up),
            guide: following.iter().min().cloned(),
            following,
            ..Self::default()
        }
    }
}

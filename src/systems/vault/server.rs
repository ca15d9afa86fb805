//! A server: its vars, the answers of its host, and its outputs.

use serde::{Deserialize, Serialize, Serializer};
use serde_json::{Value as Json, json};

use super::config::{Advertised, Config, Listener, Storage, is_literal};
use crate::examine::{Signs, Subject};
use crate::host::{Answer, Host, Http, Response};
use crate::raft::{Gaps, Node, Pod};
use crate::tls::{Name, Tls};
use crate::trouble::Trouble;
use crate::words::split_place;
use refloat_facts::raft::RaftLog;
use refloat_facts::settings::Settings;
use refloat_quorum::{self as quorum, Log, Reading, Serves};

/// These count more than what a host says.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Vars {
    pub vault_service: Option<String>,
    pub vault_expected_servers: Option<usize>,
    pub vault_data_dir: Option<String>,
    pub vault_log: Option<String>,
    pub vault_http_addr: Option<String>,
    pub vault_ca: Option<String>,
    pub vault_tls_server_name: Option<String>,
    pub vault_client_cert: Option<String>,
    pub vault_client_key: Option<String>,
    pub vault_rpc_address: Option<String>,
    #[serde(flatten)]
    pub pod: Pod,
}

/// The answer to `sys/seal-status`.
#[derive(Clone, Default, Deserialize)]
pub struct Status {
    pub r#type: Option<String>,
    pub version: Option<String>,
    pub initialized: Option<bool>,
    pub sealed: Option<bool>,
    pub t: Option<u32>,
    pub migration: Option<bool>,
    pub storage_type: Option<String>,
    pub removed_from_cluster: Option<bool>,
    pub errors: Option<Vec<String>>,
}

/// The answer to `sys/leader`.
#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub struct Standing {
    pub ha_enabled: Option<bool>,
    pub is_self: bool,
    pub leader_cluster_address: String,
    pub raft_committed_index: Option<u64>,
}

#[derive(Clone, Default, Serialize)]
#[serde(remote = "Self")]
#[expect(clippy::struct_excessive_bools, reason = "they are outputs")]
pub struct Server {
    pub program: String,
    pub manager: Option<String>,
    /// The words for a container's owner, whom no runbook can ask for a stop.
    pub foreign: Option<&'static str>,
    /// Whether it has an agent or a proxy, and no server.
    pub client: bool,
    pub storage: Option<String>,
    pub consul: Option<Storage>,
    pub in_pod: bool,
    pub settings_trouble: Option<String>,
    pub has_data: Option<bool>,
    /// Why its copy is unknown.
    pub unread: Option<String>,
    /// The error that `vault/keys` has noted, while the log is as it was then.
    pub unseal_failed: Option<String>,
    /// Whether a restore has begun here, and not ended.
    pub restoring: bool,
    /// Why Vault cannot use its files.
    pub unusable: Option<String>,
    pub node_id: Option<String>,
    pub broken_id: bool,
    pub rpc_address: String,
    pub own_rpc_address: Option<String>,
    pub api_places: Vec<String>,
    pub tls_place: String,
    pub http_addr: String,
    pub listens: bool,
    /// Why its API does not take our requests.
    pub refusal: Option<String>,
    pub cert: Option<String>,
    pub key: Option<String>,
    pub certificate: Option<String>,
    pub status: Option<Json>,
    pub unsealed: bool,
    pub active: bool,
    /// The Raft address of the active server that it knows.
    pub follows: Option<String>,
    pub seal: String,
    pub seal_checked: bool,
    pub seal_trouble: Option<String>,
    pub copy: Log,
    pub reading: Reading,
    pub unknowns: Vec<String>,
    #[serde(skip)]
    pub seen: Seen,
}

#[derive(Clone, Default)]
pub struct Seen {
    pub gaps: Gaps,
    pub is_up: bool,
    pub vars: Vars,
    pub settings: Settings,
    pub config: Config,
    pub told: Advertised,
    pub near: Listener,
    pub outer: Listener,
    pub subject: Subject,
    pub status: Status,
    pub committed: Option<u64>,
    pub disk: RaftLog,
    pub copy_error: Option<String>,
    /// The rows of resolve.sh.
    pub names: Vec<[String; 5]>,
    pub signs: Signs,
    pub ports: quorum::Ports,
    /// The result of its own request, whatever the others do.
    pub request: Option<Serves>,
    /// The expiry of its certificate: in the file, and as it is served.
    pub expired: [Option<String>; 2],
    /// Why it has won an election, and failed to become active.
    pub setup_error: Option<String>,
    pub trouble: Trouble,
    /// The certificate that it serves, and the CA by which it joins.
    pub tls: Tls,
    pub lags: bool,
    /// Whether the Consul that keeps its data has no leader.
    pub waits: bool,
}

pub fn those(servers: &[Server], holds: impl Fn(&Server) -> bool) -> Vec<String> {
    servers.iter().filter(|it| holds(it)).map(|it| it.reading.name.clone()).collect()
}

pub fn nodes(servers: &[Server]) -> Vec<Node> {
    servers.iter().map(Server::node).collect()
}

pub fn cluster(servers: &[Server]) -> quorum::Cluster {
    let stores_elsewhere = servers.iter().any(Server::stores_elsewhere);
    quorum::Cluster { stores_elsewhere, ..super::model::PRODUCT.cluster(&nodes(servers)) }
}

impl Server {
    pub fn is_in(&self, names: &[String]) -> bool {
        names.contains(&self.reading.name)
    }

    pub fn is_on_consul(&self) -> bool {
        self.storage.as_deref() == Some("consul")
    }

    pub fn stores_elsewhere(&self) -> bool {
        self.storage.as_ref().is_some_and(|it| it != "raft")
    }

    pub fn finds_no_data(&self) -> bool {
        self.stores_elsewhere() && self.seen.status.initialized == Some(false)
    }

    /// Whether its state cannot be told.
    pub fn is_opaque(&self) -> bool {
        if self.foreign.is_some() { self.status.is_none() } else { self.seen.status.migration == Some(true) }
    }

    pub fn copies_at(&self) -> String {
        self.seen.vars.pod.copies_at(&self.seen.subject.data_dir)
    }

    pub fn is_openbao(&self) -> bool {
        self.program.ends_with("bao")
    }

    /// Why clients or joining servers refuse its certificate.
    pub fn certificate_fault(&self, all: &[Self]) -> Option<String> {
        let all: Vec<Tls> = all.iter().map(|it| it.seen.tls.clone()).collect();
        self.seen.tls.fault(&all).filter(|_| self.seen.expired == [None, None])
    }

    pub fn file(&self, name: &str) -> String {
        format!("{}/{name}", self.seen.subject.data_dir)
    }

    pub fn node(&self) -> Node {
        let (reading, data_dir) = (self.reading.clone(), self.seen.subject.data_dir.clone());
        let raft_log = json!({ "path": self.file("raft"), "state_file": self.file("vault.db") });
        Node { gaps: self.seen.gaps.clone(), reading, pod: self.seen.vars.pod.clone(), data_dir, raft_log }
    }

    /// Its log, unless that is damaged or may not be the one in use.
    pub fn raft(&self) -> Option<&RaftLog> {
        Some(&self.seen.disk).filter(|disk| self.has_data.is_some() && disk.damage.is_none())
    }

    pub fn is_pending(&self) -> bool {
        self.raft().is_some_and(|log| log.pending == Some(true))
    }

    /// Its API for other hosts, if it has one.
    pub fn client_place(&self) -> Option<String> {
        let outer = Some(&self.seen.outer).filter(|it| !it.is_local() && is_literal(it.bound().0));
        outer.map(|it| it.place(split_place(&self.rpc_address).0, ""))
    }

    /// The URL at which others join it. Helm's chart advertises the pod's address, which certificates lack as a rule.
    fn join_addr(&self) -> Option<String> {
        let scheme = if self.certificate.is_some() { "https" } else { "http" };
        let outside = self.api_places.last().map(|place| format!("{scheme}://{place}"));
        let lacks_name = |url: &String| {
            let host = url::Url::parse(url).ok().and_then(|url| Some(url.host()?.to_string()));
            let name = self.seen.vars.vault_tls_server_name.clone().or(host).map_or(Name::Any, Name::Required);
            Tls { name, ..self.seen.tls.clone() }.has_name() == Some(false)
        };
        self.seen.told.api_addr.iter().filter(|it| is_literal(it)).cloned().chain(outside).min_by_key(lacks_name)
    }

    pub fn unsupported(&self) -> Option<String> {
        let other = self.storage.as_ref().filter(|it| *it != "raft" && *it != "consul");
        let migration = (self.seen.status.migration == Some(true)).then(|| "a seal migration is under way".into());
        let foreign = self.foreign.map(|owner| format!("{owner} is in charge of Vault"));
        migration.or(foreign).or(other.map(|kind| format!("Vault's storage is `{kind}`, not Raft or Consul")))
    }

    /// Gets a path below `/v1/sys/`. The request does not leave the host, so only a given CA is checked.
    pub async fn get(&self, host: &Host<'_>, seconds: u64, path: &str) -> Answer<Response> {
        let Vars { vault_ca, vault_tls_server_name, .. } = &self.seen.vars;
        let client = host.within(seconds).with_env(&[
            ("VAULT_ADDR", Some(&self.http_addr)),
            // a standby answers by itself if it knows the token
            ("VAULT_TOKEN", (path == "mounts").then_some("none")),
            ("VAULT_CACERT", vault_ca.as_deref()),
            ("VAULT_SKIP_VERIFY", Some(&vault_ca.is_none().to_string())),
            ("VAULT_TLS_SERVER_NAME", vault_tls_server_name.as_deref()),
            ("VAULT_CLIENT_CERT", self.cert.as_deref()),
            ("VAULT_CLIENT_KEY", self.key.as_deref()),
        ]);
        let headers = self.seen.near.forwarded_for().map(|it| ("X-Forwarded-For".into(), it)).into_iter().collect();
        let keep: &[&str] = if path.ends_with("mounts") { &["errors"] } else { &[] };
        client
            .http(Http { api: Some("vault"), path: &format!("/v1/sys/{path}"), headers, keep, ..Http::default() })
            .await
    }
}

/// Adds the outputs that only runbooks read.
impl Serialize for Server {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let Seen { subject: it, vars, near, config, disk, settings, .. } = &self.seen;
        let (ids, peers): (Vec<_>, Vec<_>) = self.copy.servers.iter().map(|it| (&it.id, &it.address)).unzip();
        let raft = json!({ "from": "disk", "term": disk.term, "index": disk.index, "since": disk.since.unwrap_or(0),
            "servers": disk.servers.clone().unwrap_or_default(),
            "leader": if self.active { &self.rpc_address } else { "" } });
        let more = json!({
            "service": it.service, "user": it.user, "log": it.log, "pid": it.pid, "age": it.age_seconds.unwrap_or(0),
            "running": settings.launch.running.unwrap_or(self.status.is_some()),
            "has_service": it.running || self.manager.is_some() || settings.launch.found != Some(false),
            "data_dir": it.data_dir, "data_dir_given": vars.vault_data_dir.is_some(), "settings_files": it.settings,
            "raft_dir": it.store, "raft_files": [it.store, self.file("vault.db")], "raft": self.raft().map(|_| raft),
            "damage": self.has_data.and(disk.damage.as_ref()), "pending": self.is_pending(), "ids": ids, "peers": peers,
            "unmounted": it.volume.unmounted, "disk_full": it.volume.full == Some(true), "observer": config.observer,
            "unsupported": self.unsupported(), "committed": self.seen.committed, "client_place": self.client_place(),
            "join_addr": self.join_addr(),
            "forwarded_for": near.forwarded_for(), "redacted": near.redact_addresses == Some(true),
            "known_as": [Some(&self.rpc_address), self.own_rpc_address.as_ref().or(self.node_id.as_ref())],
            "is_openbao": self.is_openbao(), "ca": vars.vault_ca, "tls_server_name": vars.vault_tls_server_name,
        });
        let mut own = Self::serialize(self, serde_json::value::Serializer).map_err(serde::ser::Error::custom)?;
        own["copy"]["error"] = json!(self.seen.copy_error);
        own["copy"]["terms"] = json!((!ids.is_empty()).then_some(&self.copy.terms));
        to.collect_map([own, more].iter().filter_map(Json::as_object).flatten())
    }
}

//! A server, with the answers of its host.

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::config::{VaultAddresses, VaultConfig, VaultListener, VaultStorage, is_literal};
use super::inputs::VaultVars;
use crate::host::{HostAnswer, HttpAnswer, HttpQuestion, InspectedHost};
use crate::raft::{ProductNames, RaftServer, RaftServers};
use crate::tls::{CertificateName, ServerTls};
use refloat_base::address::HostPort;
use refloat_facts::raft::RaftLog;
use refloat_facts::settings::FoundSettings;
use refloat_quorum::{self as quorum, LogReading, ServingState};

pub static PRODUCT: ProductNames = ProductNames {
    name: "Vault",
    start: ("vault/unseal", "only"),
    rejoin: "vault/rejoin",
    force: "vault/quorum-loss",
    restore: "vault/snapshot-restore",
    backup: "snapshot",
    restores_online: false,
    to_compare: "",
};

/// The answer to `sys/seal-status`.
#[derive(Clone, Default, Deserialize)]
pub struct VaultSealStatus {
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
pub struct VaultLeaderStatus {
    pub ha_enabled: Option<bool>,
    pub is_self: bool,
    pub leader_cluster_address: String,
    pub raft_committed_index: Option<u64>,
}

pub type VaultServer = RaftServer<VaultDetails>;
pub type VaultServers = RaftServers<VaultDetails>;

/// The answers that only this product has. Those that are not skipped are outputs.
#[derive(Clone, Default, Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent answers")]
pub struct VaultDetails {
    pub program: String,
    pub manager: Option<String>,
    /// The words for a container's owner, whom no runbook can ask for a stop.
    pub foreign: Option<&'static str>,
    /// Whether it has an agent or a proxy, and no server.
    pub client: bool,
    pub storage: Option<String>,
    pub consul: Option<VaultStorage>,
    pub in_pod: bool,
    pub settings_trouble: Option<String>,
    /// Why its copy is unknown.
    pub unread: Option<String>,
    /// The error that `vault/keys` has noted, while the log is as it was then.
    pub unseal_failed: Option<String>,
    /// Whether a restore has begun here, and not ended.
    pub restoring: bool,
    /// Why Vault cannot use its files.
    pub unusable: Option<String>,
    pub broken_id: bool,
    pub api_places: Vec<String>,
    pub tls_place: String,
    pub http_addr: String,
    pub listens: bool,
    /// Why its API does not take our requests.
    pub refusal: Option<String>,
    pub cert: Option<String>,
    pub key: Option<String>,
    pub certificate: Option<String>,
    #[serde(rename = "status")]
    pub raw_status: Option<Json>,
    pub unsealed: bool,
    pub active: bool,
    /// The Raft address of the active server that it knows.
    pub follows: Option<String>,
    pub seal: String,
    pub seal_checked: bool,
    pub seal_trouble: Option<String>,
    #[serde(skip)]
    pub copy: LogReading,

    #[serde(skip)]
    pub vars: VaultVars,
    #[serde(skip)]
    pub settings: FoundSettings,
    #[serde(skip)]
    pub config: VaultConfig,
    #[serde(skip)]
    pub told: VaultAddresses,
    #[serde(skip)]
    pub near: VaultListener,
    #[serde(skip)]
    pub outer: VaultListener,
    #[serde(skip)]
    pub seal_status: VaultSealStatus,
    #[serde(skip)]
    pub committed: Option<u64>,
    #[serde(skip)]
    pub copy_error: Option<String>,
    /// The rows of resolve.sh.
    #[serde(skip)]
    pub names: Vec<[String; 5]>,
    #[serde(skip)]
    pub tried: quorum::TriedPorts,
    /// The result of its own request, whatever the others do.
    #[serde(skip)]
    pub request: Option<ServingState>,
    /// The expiry of its certificate: in the file, and as it is served.
    #[serde(skip)]
    pub expiries: [Option<String>; 2],
    /// Why it has won an election, and failed to become active.
    #[serde(skip)]
    pub setup_error: Option<String>,
    /// The certificate that it serves, and the CA by which it joins.
    #[serde(skip)]
    pub tls: ServerTls,
    /// Whether only its state file was read, and not its log.
    #[serde(skip)]
    pub is_glanced: bool,
    #[serde(skip)]
    pub lags: bool,
    /// Whether the Consul that keeps its data has no leader.
    #[serde(skip)]
    pub waits: bool,
    #[serde(skip)]
    pub knows_consul_leader: bool,
    /// The error with which its start keeps failing to read its storage.
    #[serde(skip)]
    pub storage_error: Option<String>,
    /// Whether nothing listens at the address of that Consul.
    #[serde(skip)]
    pub lacks_agent: bool,
}

pub fn cluster(servers: &VaultServers) -> quorum::ClusterReading {
    let stores_elsewhere = servers.iter().any(VaultServer::stores_elsewhere);
    quorum::ClusterReading { stores_elsewhere, ..servers.cluster(&PRODUCT) }
}

impl VaultServer {
    pub fn is_on_consul(&self) -> bool {
        self.own.storage.as_deref() == Some("consul")
    }

    pub fn stores_elsewhere(&self) -> bool {
        self.own.storage.as_ref().is_some_and(|kind| kind != "raft")
    }

    /// Whether another server may use its storage, and no lock would keep them apart.
    pub fn may_share_without_lock(&self) -> bool {
        let is_safe = |storage: &VaultStorage| {
            storage.ha_enabled || matches!(&*storage.label, "raft" | "consul" | "zookeeper" | "file")
        };
        !self.own.config.storages.iter().any(is_safe) && self.stores_elsewhere()
    }

    /// A client of the Consul that keeps its data. Its requests have no secret, so no certificate is checked.
    pub fn consul<'a>(&self, host: &InspectedHost<'a>) -> Option<InspectedHost<'a>> {
        if !self.is_on_consul() {
            return None;
        }
        let consul = self.own.consul.as_ref()?;
        let address = consul.address.as_deref().or(self.own.config.consul_address.as_deref());
        Some(host.with_env(&[
            ("CONSUL_HTTP_ADDR", address.or(Some("127.0.0.1:8500"))),
            ("CONSUL_HTTP_SSL", Some(&(consul.scheme.as_deref() == Some("https")).to_string())),
            ("CONSUL_HTTP_SSL_VERIFY", Some("false")),
            ("CONSUL_CLIENT_CERT", consul.tls_cert_file.as_deref()),
            ("CONSUL_CLIENT_KEY", consul.tls_key_file.as_deref()),
        ]))
    }

    /// Whether Consul refuses the token with which it reads its data or takes its lock. Vault passes the status on.
    pub fn lacks_token(&self) -> bool {
        let locking =
            self.signs.exit.iter().flat_map(|exit| &exit.errors).filter(|error| error.contains("acquire lock"));
        let mut errors = self.profile.trouble.request.iter().chain(locking);
        let is_failing = self.is_on_consul() && self.own.request != Some(ServingState::Ok) && !self.own.waits;
        is_failing && errors.any(|error| error.contains("Unexpected response code: 403"))
    }

    /// Whether it could become active as soon as Consul gives it the lock.
    pub fn wants_lock(&self) -> bool {
        self.is_on_consul() && self.own.unsealed && !self.own.active && !self.own.waits && !self.lacks_token()
    }

    pub fn finds_no_data(&self) -> bool {
        self.stores_elsewhere() && self.own.seal_status.initialized == Some(false)
    }

    /// Whether its state cannot be told.
    pub fn is_opaque(&self) -> bool {
        self.own.foreign.is_some() && self.own.raw_status.is_none()
    }

    pub fn migrates_seal(&self) -> bool {
        self.own.seal_status.migration == Some(true)
    }

    pub fn is_openbao(&self) -> bool {
        self.own.program.ends_with("bao")
    }

    /// Why clients or joining servers refuse its certificate.
    pub fn certificate_fault(&self, all: &[Self]) -> Option<String> {
        let all: Vec<ServerTls> = all.iter().map(|server| server.own.tls.clone()).collect();
        if self.own.expiries == [None, None] { self.own.tls.fault(&all) } else { None }
    }

    pub fn file(&self, name: &str) -> String {
        format!("{}/{name}", self.data_dir)
    }

    /// Its log, unless that is damaged or may not be the one in use.
    pub fn raft(&self) -> Option<&RaftLog> {
        Some(&self.disk.log).filter(|disk| self.has_data.is_some() && disk.damage.is_none())
    }

    pub fn is_pending(&self) -> bool {
        self.raft().is_some_and(|log| log.pending == Some(true))
    }

    /// Its API for other hosts, if it has one.
    pub fn client_place(&self) -> Option<String> {
        let outer = Some(&self.own.outer).filter(|listener| !listener.is_local() && is_literal(listener.bound().0));
        outer.map(|listener| listener.place(HostPort::split(&self.rpc_address).host, ""))
    }

    /// The URL at which others join it. Helm's chart advertises the pod's address, which certificates lack as a rule.
    pub fn join_addr(&self) -> Option<String> {
        let scheme = if self.own.certificate.is_some() { "https" } else { "http" };
        let outside = self.own.api_places.last().map(|place| format!("{scheme}://{place}"));
        let lacks_name = |url: &String| {
            let host = url::Url::parse(url).ok().and_then(|url| Some(url.host()?.to_string()));
            let name = self
                .own
                .vars
                .vault_tls_server_name
                .clone()
                .or(host)
                .map_or(CertificateName::Any, CertificateName::Required);
            ServerTls { name, ..self.own.tls.clone() }.has_name() == Some(false)
        };
        self.own.told.api_addr.iter().filter(|url| is_literal(url)).cloned().chain(outside).min_by_key(lacks_name)
    }

    pub fn unsupported(&self) -> Option<String> {
        self.own.foreign.map(|owner| format!("{owner} is in charge of Vault"))
    }

    /// Gets a path below `/v1/sys/`. The request does not leave the host, so only a given CA is checked.
    pub async fn get(&self, host: &InspectedHost<'_>, seconds: u64, path: &str) -> HostAnswer<HttpAnswer> {
        let VaultVars { vault_ca, vault_tls_server_name, .. } = &self.own.vars;
        let client = host.within(seconds).with_env(&[
            ("VAULT_ADDR", Some(&self.own.http_addr)),
            // a standby answers by itself if it knows the token
            ("VAULT_TOKEN", (path == "mounts").then_some("none")),
            ("VAULT_CACERT", vault_ca.as_deref()),
            ("VAULT_SKIP_VERIFY", Some(&vault_ca.is_none().to_string())),
            ("VAULT_TLS_SERVER_NAME", vault_tls_server_name.as_deref()),
            ("VAULT_CLIENT_CERT", self.own.cert.as_deref()),
            ("VAULT_CLIENT_KEY", self.own.key.as_deref()),
        ]);
        let headers = self.own.near.forwarded_for().map(|hops| ("X-Forwarded-For".into(), hops)).into_iter().collect();
        let keep: &[&str] = if path.ends_with("mounts") { &["errors"] } else { &[] };
        client
            .http(HttpQuestion {
                api: Some("vault"),
                path: &format!("/v1/sys/{path}"),
                headers,
                keep,
                ..HttpQuestion::default()
            })
            .await
    }
}

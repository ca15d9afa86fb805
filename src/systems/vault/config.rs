//! The settings of Vault, and the addresses that follow from them. `bao` prefers its own variables to Vault's.

use serde::{Deserialize, Serialize};

use crate::address::place;
use crate::settings;
use crate::snapshot_limits::{RequestLimit, SnapshotLimits};
use crate::text::mentions;
use refloat_base::address::HostPort;

settings! {
    pub struct VaultConfig {
        node_id: Option<String> =
            keys ["$BAO_RAFT_NODE_ID", "$VAULT_RAFT_NODE_ID", "storage.raft.node_id", "backend.raft.node_id"],
        seal: Option<String> = keys ["$BAO_SEAL_TYPE", "$VAULT_SEAL_TYPE"],
        consul_address: Option<String> = keys "$CONSUL_HTTP_ADDR",
        dev: bool = switches "-dev",
        observer: bool = switches ["$BAO_RAFT_RETRY_JOIN_AS_NON_VOTER", "$VAULT_RAFT_RETRY_JOIN_AS_NON_VOTER",
            "storage.raft.retry_join_as_non_voter"],
        data_dir: Option<String> =
            paths ["$BAO_RAFT_PATH", "$VAULT_RAFT_PATH", "storage.raft.path", "backend.raft.path"],
        file_dir: Option<String> = paths ["storage.file.path", "backend.file.path"],
        license: Option<String> = paths ["$VAULT_LICENSE_PATH", "license_path"],
        join_cert: Option<String> = paths "storage.raft.retry_join.leader_client_cert_file",
        join_ca: Option<String> = paths "storage.raft.retry_join.leader_ca_cert_file",
        initializers: Vec<serde::de::IgnoredAny> = blocks { "at": "initialize.*" },
        join_key: Option<String> = paths "storage.raft.retry_join.leader_client_key_file",
        storages: Vec<VaultStorage> = blocks { "at": ["storage.*", "backend.*"],
            "keys": ["address", "scheme", "service"], "switches": ["ha_enabled"],
            "paths": ["tls_cert_file", "tls_key_file"] },
        seals: Vec<VaultSeal> = blocks { "at": "seal.*", "switches": ["disabled"] },
        listeners: Vec<VaultListener> = blocks { "at": "listener.tcp",
            "paths": ["tls_cert_file", "tls_key_file", "tls_client_ca_file"],
            "keys": ["address", "role", "proxy_protocol_behavior", "x_forwarded_for_hop_skips", "http_read_timeout",
                "http_write_timeout"],
            "switches": ["tls_disable", "tls_require_and_verify_client_cert", "redact_addresses",
                "x_forwarded_for_reject_not_present"] },
    }
}

settings! {
    /// These are read apart, since a start script often works them out, and Raft has the address too.
    pub struct VaultAddresses {
        api_addr: Option<String> = keys ["$BAO_API_ADDR", "$VAULT_API_ADDR", "$BAO_REDIRECT_ADDR",
            "$VAULT_REDIRECT_ADDR", "api_addr", "storage.raft.api_addr"],
        cluster_addr: String =
            keys ["$BAO_CLUSTER_ADDR", "$VAULT_CLUSTER_ADDR", "cluster_addr", "storage.raft.cluster_addr"],
    }
}

#[derive(Clone, Deserialize, Serialize)]
pub struct VaultStorage {
    pub label: String,
    pub address: Option<String>,
    pub scheme: Option<String>,
    /// Its name in Consul's catalog.
    #[serde(skip_serializing)]
    pub service: Option<String>,
    #[serde(default, skip_serializing)]
    pub ha_enabled: bool,
    pub tls_cert_file: Option<String>,
    pub tls_key_file: Option<String>,
}

#[derive(Clone, Deserialize)]
pub struct VaultSeal {
    pub label: String,
    pub disabled: Option<bool>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub struct VaultListener {
    address: Option<String>,
    role: String,
    proxy_protocol_behavior: String,
    x_forwarded_for_hop_skips: String,
    x_forwarded_for_reject_not_present: bool,
    http_read_timeout: Option<String>,
    http_write_timeout: Option<String>,
    pub tls_disable: bool,
    pub tls_require_and_verify_client_cert: bool,
    pub redact_addresses: Option<bool>,
    pub tls_cert_file: Option<String>,
    #[serde(skip_serializing)]
    pub tls_client_ca_file: Option<String>,
    pub tls_key_file: Option<String>,
}

/// Whether neither Vault nor a script has to work an address out.
pub fn is_literal(address: &str) -> bool {
    !mentions(address, &["{{", "$"])
}

impl VaultListener {
    pub fn bound(&self) -> (&str, &str) {
        HostPort::split(self.address.as_deref().unwrap_or("127.0.0.1:8200")).pair()
    }

    pub fn is_local(&self) -> bool {
        self.bound().0.starts_with("127.") || matches!(self.bound().0, "localhost" | "::1")
    }

    /// Its place, with `any` for a wildcard and `own` for a template.
    pub fn place(&self, any: &str, own: &str) -> String {
        match self.bound() {
            ("" | "0.0.0.0" | "::", port) => place(any, port),
            (host, port) => place(if is_literal(host) { host } else { own }, port),
        }
    }

    /// Vault exempts snapshots from `max_request_duration` and `max_request_size`.
    pub fn snapshot_limits(&self) -> SnapshotLimits {
        SnapshotLimits::of(
            RequestLimit::of("Vault", "http_read_timeout", self.http_read_timeout.as_deref(), Some(30)),
            RequestLimit::of("Vault", "http_write_timeout", self.http_write_timeout.as_deref(), None),
        )
    }

    /// The header X-Forwarded-For, if it needs one.
    pub fn forwarded_for(&self) -> Option<String> {
        let hops = usize::from(self.x_forwarded_for_hop_skips.parse::<u8>().unwrap_or(0)) + 1;
        self.x_forwarded_for_reject_not_present.then(|| vec!["127.0.0.1"; hops].join(","))
    }
}

impl VaultConfig {
    pub fn seal_type(&self) -> String {
        let block = self.seals.iter().rfind(|seal| seal.disabled != Some(true));
        self.seal.clone().or(block.map(|seal| seal.label.clone())).unwrap_or("shamir".into())
    }

    /// The listener that asks least of a client, and the one for other hosts.
    pub fn listeners(&self) -> [VaultListener; 2] {
        let all = || self.listeners.iter();
        let usable = || {
            all().filter(|listener| listener.role != "metrics_only" && listener.proxy_protocol_behavior != "use_always")
        };
        let near = usable()
            .min_by_key(|listener| (listener.forwarded_for().is_some(), listener.tls_require_and_verify_client_cert));
        let outer = all().find(|listener| listener.role != "metrics_only" && !listener.is_local()).or(usable().next());
        let usual = VaultListener { tls_disable: self.dev, ..VaultListener::default() };
        [near, outer].map(|chosen| chosen.or(all().next()).unwrap_or(&usual).clone())
    }
}

impl VaultAddresses {
    pub fn raft_place(&self) -> Option<String> {
        let at = self.cluster_addr.rsplit("://").next().filter(|place| !place.is_empty())?.replace('/', "");
        Some(if HostPort::split(&at).port.parse::<u32>().is_ok() { at } else { format!("{at}:443") })
    }
}

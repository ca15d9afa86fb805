//! The settings of Consul, and what follows from them alone.

use std::net::IpAddr;

use super::model::ConsulTokenKind;
use crate::address::{ip, place};
use crate::raft::compare::{ServerProfile, digest};
use crate::settings::{SettingKind, SettingSources};
use crate::snapshot_limits::{RequestLimit, SnapshotLimits};
use crate::tls::CertificateName;
use refloat_base::words::version_numbers;
use refloat_facts::launch::Launch;

crate::settings! {
    pub struct ConsulConfig {
        datacenter: Option<String> = keys ["-datacenter", "datacenter"],
        primary_datacenter: Option<String> = keys ["primary_datacenter", "acl_datacenter"],
        acl_datacenter: Option<String> = keys "acl_datacenter",
        acl_policy: Option<String> = keys ["acl.default_policy", "acl_default_policy"],
        down_policy: Option<String> = keys ["acl.down_policy", "acl_down_policy"],
        ca_provider: Option<String> = keys "connect.ca_provider",
        domain: Option<String> = keys ["-domain", "domain"],
        node_id: Option<String> = keys ["-node-id", "node_id"],
        node_name: Option<String> = keys ["-node", "node_name"],
        log_level: Option<String> = keys ["-log-level", "log_level"],
        raft_protocol: Option<String> = keys ["-raft-protocol", "raft_protocol"],
        bootstrap_expect: Option<String> = keys ["-bootstrap-expect", "bootstrap_expect"],
        rejoin_age: Option<String> = keys "server_rejoin_age_max",
        log_store: Option<String> = keys "raft_logstore.backend",
        segment_mb: Option<String> = keys "raft_logstore.wal.segment_size_mb",
        read_timeout: Option<String> = keys "http_config.read_timeout",
        write_timeout: Option<String> = keys "http_config.write_timeout",
        zone_tag: Option<String> = keys "autopilot.redundancy_zone_tag",
        // Raft ignores advertise_addr_ipv4 and _ipv6
        address: Option<String> = keys ["-advertise", "advertise_addr", "-bind", "bind_addr"],
        bind: Option<String> = keys ["-bind", "bind_addr"],
        http: Option<String> = keys ["addresses.http", "-client", "client_addr"],
        https: Option<String> = keys ["addresses.https", "-client", "client_addr"],
        http_port: Option<String> = keys ["-http-port", "ports.http"],
        https_port: Option<String> = keys ["-https-port", "ports.https"],
        rpc_port: Option<String> = keys ["-server-port", "ports.server"],
        serf_port: Option<String> = keys ["-serf-lan-port", "ports.serf_lan"],
        dns: Option<String> = keys ["addresses.dns", "-client", "client_addr"],
        dns_port: Option<String> = keys ["-dns-port", "ports.dns"],
        server: Option<bool> = switches ["-server", "server"],
        observer: Option<bool> = switches ["-read-replica", "-non-voting-server", "read_replica", "non_voting_server"],
        bootstrap: Option<bool> = switches ["-bootstrap", "bootstrap"],
        acls: Option<bool> = switches "acl.enabled",
        mesh: Option<bool> = switches "connect.enabled",
        verify_incoming: Option<bool> = switches
            ["tls.https.verify_incoming", "tls.defaults.verify_incoming", "verify_incoming"],
        verify_incoming_https: Option<bool> = switches "verify_incoming_https",
        verify_name: Option<bool> = switches
            ["tls.internal_rpc.verify_server_hostname", "tls.defaults.verify_server_hostname", "verify_server_hostname"],
        verify_outgoing: Option<bool> = switches
            ["tls.internal_rpc.verify_outgoing", "tls.defaults.verify_outgoing", "verify_outgoing"],
        leave_on_terminate: Option<bool> = switches "leave_on_terminate",
        skip_leave_on_interrupt: Option<bool> = switches "skip_leave_on_interrupt",
        data_dir: Option<String> = paths ["-data-dir", "data_dir"],
        ca: Option<String> = paths ["tls.https.ca_file", "tls.defaults.ca_file", "ca_file"],
        ca_path: Option<String> = paths ["tls.https.ca_path", "tls.defaults.ca_path", "ca_path"],
        cert: Option<String> = paths ["tls.https.cert_file", "tls.defaults.cert_file", "cert_file"],
        key: Option<String> = paths ["tls.https.key_file", "tls.defaults.key_file", "key_file"],
        rpc_cert: Option<String> = paths ["tls.internal_rpc.cert_file", "tls.defaults.cert_file", "cert_file"],
        rpc_key: Option<String> = paths ["tls.internal_rpc.key_file", "tls.defaults.key_file", "key_file"],
        rpc_ca: Option<String> = paths ["tls.internal_rpc.ca_file", "tls.defaults.ca_file", "ca_file"],
        rpc_ca_path: Option<String> = paths ["tls.internal_rpc.ca_path", "tls.defaults.ca_path", "ca_path"],
        license: Option<String> = paths ["$CONSUL_LICENSE_PATH", "license_path"],
        grpc_cert: Option<String> = paths "tls.grpc.cert_file",
        grpc_key: Option<String> = paths "tls.grpc.key_file",
        grpc_ca: Option<String> = paths "tls.grpc.ca_file",
        encrypt: Option<String> = secrets ["-encrypt", "encrypt"],
        // tokens; the names before Consul 1.11 count too
        usual: Option<String> = secrets ["acl.tokens.default", "acl_token"],
        initial: Option<String> = secrets ["acl.tokens.initial_management", "acl.tokens.master", "acl_master_token"],
        recovery: Option<String> = secrets
            ["acl.tokens.agent_recovery", "acl.tokens.agent_master", "acl_agent_master_token"],
    }
}

/// The places of a server's configuration.
pub(super) fn sources(service: Option<&str>) -> SettingSources {
    let all = SettingSources {
        service: Some(service.unwrap_or("consul").into()),
        program: &["consul agent"],
        prefer: Some("server"),
        inline: Some("-hcl"),
        files: &["-config-file", "-config-dir"],
        default_files: vec!["/etc/consul.d".into()],
        ..SettingSources::default()
    };
    all.with(SettingKind::Switches, "server", &["-server", "server"])
}

fn is_off(port: Option<&String>) -> Option<bool> {
    port.map(|port| port.starts_with('-') || port == "0")
}

/// The best of the addresses in a setting, for a client on the same host.
fn nearest(addresses: &str) -> Option<IpAddr> {
    let local = |ip: IpAddr| match ip {
        IpAddr::V4(ip) if ip.is_unspecified() => std::net::Ipv4Addr::LOCALHOST.into(),
        ip if ip.is_unspecified() => std::net::Ipv6Addr::LOCALHOST.into(),
        ip => ip,
    };
    addresses.split(' ').filter_map(ip).map(local).min_by_key(|ip| !ip.is_loopback())
}

impl ConsulConfig {
    /// Whether its API has only HTTPS.
    pub fn is_https(&self) -> bool {
        is_off(self.http_port.as_ref()) == Some(true) && is_off(self.https_port.as_ref()) == Some(false)
    }

    /// Whether its settings ask for the service mesh. That a newer Consul has it by default shows no use.
    pub fn has_mesh(&self) -> bool {
        self.mesh.unwrap_or(self.ca_provider.is_some())
    }

    /// The address of its API on the host itself. A template stands for the address of the host.
    pub fn api(&self, host: &str) -> Option<String> {
        let (scheme, given, port) = if self.is_https() {
            ("https", &self.https, &self.https_port)
        } else {
            ("http", &self.http, &self.http_port)
        };
        let given = given.as_deref().unwrap_or("127.0.0.1");
        let best = nearest(given);
        if best.is_none() && given.starts_with("unix:") {
            return given.split(' ').next().map(Into::into);
        }
        let place = place(&best.map_or(host.to_owned(), |ip| ip.to_string()), port.as_deref().unwrap_or("8500"));
        (is_off(port.as_ref()) != Some(true)).then(|| format!("{scheme}://{place}"))
    }

    /// The place of its DNS on the host itself, unless that is off or only Consul can work it out.
    pub fn dns(&self) -> Option<String> {
        let address = nearest(self.dns.as_deref().unwrap_or("127.0.0.1"))?;
        let port = self.dns_port.as_deref().unwrap_or("8600");
        (is_off(self.dns_port.as_ref()) != Some(true)).then(|| place(&address.to_string(), port))
    }

    /// Its address for the other servers, unless Consul works that out.
    pub fn ip(&self) -> Option<String> {
        ip(self.address.as_deref()?).filter(|ip| !ip.is_unspecified()).map(|ip| ip.to_string())
    }

    /// The settings that must fit those of the other servers.
    pub fn profile(&self, data_dir: &str) -> ServerProfile {
        let site = self.datacenter.as_deref().unwrap_or("dc1");
        let domain = self.domain.as_deref().unwrap_or("consul");
        let name = CertificateName::Required(format!("server.{site}.{}", domain.trim_end_matches('.')));
        let verifies = [self.verify_outgoing, self.verify_name].contains(&Some(true));
        ServerProfile {
            listens: self.bind.clone(),
            keyring: Some((format!("{data_dir}/serf/local.keyring"), digest(self.encrypt.as_deref()))),
            cert: self.rpc_cert.clone(),
            ca: if verifies { self.rpc_ca.clone() } else { None },
            name: if self.verify_name == Some(true) { name } else { CertificateName::Any },
            ..ServerProfile::default()
        }
    }

    /// Whether a stop of its service makes it leave the cluster.
    pub fn stop_leaves(&self, launch: &Launch, is_server: Option<bool>) -> bool {
        launch.stop_command.as_ref().is_some_and(|command| command.contains(" leave"))
            || match launch.stop_signal.as_deref() {
                Some("INT") => self.skip_leave_on_interrupt.or(is_server) == Some(false),
                _ => self.leave_on_terminate.unwrap_or(is_server == Some(false)),
            }
    }

    /// Names what a token, or else the default one, is to this configuration.
    pub fn token_kind(&self, given: Option<&str>) -> ConsulTokenKind {
        match given.or(self.usual.as_deref()) {
            None | Some("") => ConsulTokenKind::None,
            used if used == self.initial.as_deref() => ConsulTokenKind::Initial,
            used if used == self.recovery.as_deref() => ConsulTokenKind::Recovery,
            _ => given.map_or(ConsulTokenKind::Default, |_| ConsulTokenKind::Other),
        }
    }

    /// The limits of its API. Their default depends on the version.
    pub fn snapshot_limits(&self, version: Option<&str>) -> SnapshotLimits {
        let version = version_numbers(version.unwrap_or_default());
        let defaults = [(vec![2], 900), (vec![1, 22, 4], 30)];
        let default = defaults.into_iter().find(|(since, _)| version >= *since).map(|(_, seconds)| seconds);
        SnapshotLimits::of(
            RequestLimit::of("Consul", "http_config.read_timeout", self.read_timeout.as_deref(), default),
            RequestLimit::of("Consul", "http_config.write_timeout", self.write_timeout.as_deref(), default),
        )
    }

    /// The longest time without running after which Consul 1.15 and later still start.
    pub fn rejoin_seconds(&self) -> u64 {
        let age = self.rejoin_age.as_ref().and_then(|age| age.parse::<jiff::SignedDuration>().ok());
        age.map_or(168 * 3600, |age| age.as_secs().unsigned_abs())
    }
}

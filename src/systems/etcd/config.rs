//! The settings of etcd.

use serde::Deserialize;

use crate::host::InspectedHost;
use crate::settings::{DeclaredSettings, SettingKind, SettingSources};
use crate::text::mentions;
use refloat_facts::settings::FoundSettings;

/// Words of processes that are no member. offline.sh starts the last.
pub(super) const NO_MEMBERS: [&str; 3] = ["grpc-proxy", "gateway start", "unix://refloat:"];

macro_rules! config {
    ($($name:ident: $type:ty = $kind:ident,)*) => {
        #[derive(Clone, Default, Deserialize)]
        pub(super) struct EtcdConfig {
            $(pub $name: Option<$type>,)*
        }

        impl EtcdConfig {
            /// Each setting with its kind and its value.
            fn all(&self) -> Vec<(SettingKind, &'static str, Option<String>)> {
                vec![$((SettingKind::$kind, stringify!($name), self.$name.as_ref().map(ToString::to_string)),)*]
            }
        }
    };
}

config! {
    name: String = Keys,
    initial_advertise_peer_urls: String = Keys,
    listen_peer_urls: String = Keys,
    advertise_client_urls: String = Keys,
    listen_client_urls: String = Keys,
    quota_backend_bytes: String = Keys,
    max_request_bytes: String = Keys,
    heartbeat_interval: String = Keys,
    election_timeout: String = Keys,
    peer_cert_allowed_cn: String = Keys,
    peer_cert_allowed_hostname: String = Keys,
    force_new_cluster: bool = Switches,
    client_cert_auth: bool = Switches,
    peer_client_cert_auth: bool = Switches,
    peer_auto_tls: bool = Switches,
    peer_skip_client_san_verification: bool = Switches,
    experimental_peer_skip_client_san_verification: bool = Switches,
    data_dir: String = Paths,
    wal_dir: String = Paths,
    cert_file: String = Paths,
    key_file: String = Paths,
    trusted_ca_file: String = Paths,
    peer_cert_file: String = Paths,
    peer_key_file: String = Paths,
    peer_trusted_ca_file: String = Paths,
    peer_client_cert_file: String = Paths,
    peer_client_key_file: String = Paths,
}

impl DeclaredSettings for EtcdConfig {}

#[derive(Default, Deserialize)]
struct NextStart {
    force: Option<bool>,
}

impl DeclaredSettings for NextStart {}

/// The flag, the variable and the key in a file that give a setting.
pub(super) fn places(name: &str) -> [String; 3] {
    let flag = name.replace('_', "-");
    let key = match flag.strip_prefix("peer-") {
        Some(rest) if rest.starts_with("cert-allowed-") => {
            format!("peer-transport-security.{}", &rest["cert-".len()..])
        }
        Some(rest) => format!("peer-transport-security.{rest}"),
        None if mentions(name, &["_file", "_auth"]) => format!("client-transport-security.{flag}"),
        None => flag.clone(),
    };
    [format!("-{flag}"), format!("$ETCD_{}", name.to_uppercase()), key]
}

pub(super) fn sources(service: Option<&str>) -> SettingSources {
    SettingSources {
        service: service.map(Into::into),
        program: &["etcd"],
        files: &["-config-file", "$ETCD_CONFIG_FILE"],
        files_only: true,
        ..SettingSources::default()
    }
}

/// Whether the next start of a service forces a new cluster, if that can be read.
pub(super) async fn will_force(host: &InspectedHost<'_>, service: Option<&str>) -> Option<bool> {
    let next = SettingSources { next_start: true, ..sources(service) }.with(
        SettingKind::Switches,
        "force",
        &places("force_new_cluster"),
    );
    let (found, NextStart { force }) = host.settings(&next).await;
    found.error.is_none().then_some(force == Some(true))
}

impl EtcdConfig {
    pub async fn read(host: &InspectedHost<'_>, service: Option<&str>) -> (FoundSettings, Self) {
        Self::read_from(host, sources(service)).await
    }

    /// The settings that its service would start with now.
    pub async fn read_next(host: &InspectedHost<'_>, service: Option<&str>) -> (FoundSettings, Self) {
        Self::read_from(host, SettingSources { next_start: true, ..sources(service) }).await
    }

    /// Settings that were read only in part count as unknown.
    async fn read_from(host: &InspectedHost<'_>, sources: SettingSources) -> (FoundSettings, Self) {
        let members = SettingSources { except: &NO_MEMBERS, ..sources };
        let all =
            Self::default().all().into_iter().fold(members, |all, (kind, name, _)| all.with(kind, name, &places(name)));
        let (found, mut config) = host.settings::<Self>(&all).await;
        if found.error.is_some() {
            return (found, Self::default());
        }
        for urls in [
            &mut config.initial_advertise_peer_urls,
            &mut config.listen_peer_urls,
            &mut config.advertise_client_urls,
            &mut config.listen_client_urls,
        ]
        .into_iter()
        .flatten()
        {
            urls.retain(|c| !c.is_whitespace());
        }
        (found, config)
    }

    /// The settings with which a member joins its peers, as flags.
    pub fn peer_flags(&self) -> Vec<String> {
        let joins =
            |name: &str| mentions(name, &["peer_", "_bytes", "heartbeat", "election"]) && !name.contains("initial");
        let all = self.all().into_iter().filter(|(_, name, _)| joins(name));
        all.filter_map(|(_, name, value)| Some(format!("--{}={}", name.replace('_', "-"), value?))).collect()
    }
}

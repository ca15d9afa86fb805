//! The names that etcd has in the language: its ways, params, vars, outputs and targets. `docs/inspect.md` explains them.

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::config::EtcdConfig;
use crate::etcd::refusals::EtcdProblem;
use crate::examine::{ExaminedServer, ServerCondition, ServerSigns};
use crate::fact::EtcdLogAt;
use crate::raft::compare::ServerProfile;
use crate::tls::ServerTls;
use refloat_facts::etcd::{EtcdLog, WalMember};
use refloat_facts::settings::FoundSettings;
use refloat_facts::volume::Volume;
use refloat_quorum::{HostSet, ServerReading, ServingState};

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum EtcdWay {
    /// Reads only the settings. The programs of each reachable host must answer.
    Settings,
    /// Starts members, which must form one cluster and be able to elect a leader.
    Start,
    /// Restarts the members `only`, or all. In a step on a member, it is about that one.
    Restart,
    /// Replaces `member`. The cluster must work without it.
    Replace,
    /// Frees space. It needs a leader, room, and no alarm CORRUPT.
    Compact,
    /// Makes a new cluster from the newest copy, if no start would do.
    Force,
    /// Makes a new cluster from a backup.
    Restore,
    /// Fences a former member that the new cluster does not need.
    Fence,
    /// Finds the members `lost` in the note of the last recovery, for a fence by another run.
    Returned,
}

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct EtcdParams {
    pub history: HostSet,
    pub user: String,
    pub password: Option<String>,
    pub promote: bool,
    pub member: HostSet,
    pub only: HostSet,
    pub remove: HostSet,
    pub lost: HostSet,
    pub discard_data: bool,
    /// Whether to stop a server although it seems unable to start again.
    pub skip_settings_check: bool,
    pub safety_copy: Option<bool>,
    pub copy_to: Option<String>,
}

impl EtcdParams {
    /// The folder for a copy that does not lie with the data.
    pub fn spare_folder(&self) -> &str {
        self.copy_to.as_deref().unwrap_or("/var/tmp")
    }
}

#[derive(Default, Serialize, Deserialize)]
pub struct EtcdVars {
    pub etcd_service: Option<String>,
    pub etcd_expected_servers: Option<usize>,
    pub etcd_name: Option<String>,
    pub etcd_data: Option<String>,
    pub client_url: Option<String>,
    pub peer_url: Option<String>,
    pub etcd_ca: Option<String>,
    pub etcd_cert: Option<String>,
    pub etcd_key: Option<String>,
    pub etcd_backup: Option<String>,
}

/// The outputs of a server.
#[derive(Default, Serialize)]
pub struct EtcdSetup {
    /// The reason why refloat must leave it alone.
    pub problem: Option<EtcdProblem>,
    pub service: String,
    pub name: String,
    pub data_dir: String,
    pub wal_dir: String,
    pub free_bytes: u64,
    pub quota: i64,
    pub peer_url: String,
    pub listens: String,
    pub advertised: String,
    pub expired: Option<String>,
    /// The other outputs of `etcd/server`.
    pub settings: EtcdInstallation,
    pub client: EtcdClient,
    /// The member that the cluster lists for this host.
    pub entry: Option<WalMember>,
    /// The URLs at which peers reach it now, and the host and port of the first.
    pub urls: Vec<String>,
    pub address: String,
    pub disk: EtcdLog,
}

/// Its programs, its process and its volume.
#[derive(Default, Serialize)]
pub struct EtcdInstallation {
    pub certificates: [String; 2],
    pub proxy: bool,
    pub running: bool,
    pub user: String,
    pub unknown: Option<EtcdProblem>,
    pub kept: bool,
    pub version: Option<String>,
    pub path: Option<String>,
    pub program: String,
    pub addresses: Vec<String>,
    pub peer_flags: String,
    pub log: String,
    pub volume: Volume,
}

/// The way in for a client on its host.
#[derive(Default, Serialize)]
pub struct EtcdClient {
    #[serde(rename = "client_url")]
    pub url: Option<String>,
    pub ca: Option<String>,
    pub cert: Option<String>,
    pub key: Option<String>,
    pub cert_user: Option<String>,
}

impl EtcdSetup {
    pub fn log_at(&self) -> EtcdLogAt {
        EtcdLogAt { path: self.data_dir.clone(), wal: self.wal_dir.clone() }
    }
}

impl EtcdProblem {
    /// Whether another program runs the member, which may still work well.
    pub fn is_kept(&self) -> bool {
        matches!(self, Self::Container | Self::StaticPod { .. } | Self::OtherSupervisor { .. })
    }
}

/// Decodes a value that a script may leave empty.
fn known<'de, D: serde::Deserializer<'de>, T: serde::de::DeserializeOwned>(from: D) -> Result<Option<T>, D::Error> {
    Ok(serde_json::from_value(Json::deserialize(from)?).ok())
}

/// The answer of state.sh, which explains the fields.
#[derive(Default, Deserialize)]
#[serde(default)]
#[expect(clippy::struct_excessive_bools, reason = "the script prints them")]
pub struct EtcdStatus {
    pub answers: bool,
    pub works: bool,
    pub denied: bool,
    pub barred: bool,
    pub closed: bool,
    pub frozen: bool,
    pub leader: String,
    #[serde(deserialize_with = "known")]
    pub serves: Option<ServingState>,
    pub revision: u64,
    pub db_size: u64,
    /// 0 before etcd 3.4.
    pub db_used: u64,
    pub cluster: u64,
    pub member: u64,
    pub term: u64,
    pub index: u64,
    pub has_files: bool,
    pub members: Vec<WalMember>,
    pub alarms: Vec<String>,
    pub why: String,
}

/// All that is read of a host.
#[derive(Default)]
pub struct EtcdServer {
    pub own: EtcdSetup,
    pub found: FoundSettings,
    pub(super) config: EtcdConfig,
    pub subject: ExaminedServer,
    pub profile: ServerProfile,
    pub live: EtcdStatus,
    pub signs: ServerSigns,
    pub condition: ServerCondition,
    pub reading: ServerReading,
    pub moved: bool,
    pub has_read_log: bool,
    /// The certificate that it serves to clients. Only a survey reads it.
    pub client_tls: ServerTls,
    /// The note of the last recovery, if it has one.
    pub note: Option<Result<super::given_up::EtcdNote, crate::raft::given_up::UnreadNote>>,

    /// The help of its program for a restore, and the room in the spare folder. Only a run asks.
    pub restore_help: Option<String>,
    pub spare_bytes: Option<u64>,
}

#[derive(Clone, Default, Serialize)]
pub struct EtcdTargets {
    /// The member with the newest copy.
    pub best: Option<String>,
    /// The member through which refloat works.
    pub guide: Option<String>,
    /// The unreachable hosts.
    pub silent: HostSet,
    /// The hosts of this cluster that were read.
    pub known: HostSet,
    /// The members that have their data.
    pub intact: HostSet,
    /// The learners; in a start, those to promote.
    pub learners: HostSet,
    /// The members that a start brings back.
    pub returning: HostSet,
    /// The members with a new address.
    pub moved: HostSet,
    /// The members that start together.
    pub first: HostSet,
    /// The members to stop before a start or a replacement.
    pub to_stop: HostSet,
    /// The copies that a start may overrule.
    pub to_back_up: HostSet,
    /// The members whose writes may be lost.
    pub given_up: HostSet,
    /// The host that joins, or the hosts of a new cluster.
    pub fresh: HostSet,
    /// The members to compact, or the hosts of a new cluster.
    pub working: HostSet,
    /// The members that must take a write at the end.
    pub serving: HostSet,
    #[serde(flatten)]
    pub restart: crate::raft::restart::RestartTargets,
}

/// The host and port of a URL, or of the first in a list.
pub(super) fn address(urls: &str) -> String {
    urls.split_once("//").map_or(urls, |(_, rest)| rest).split(['/', ',']).next().unwrap_or_default().to_owned()
}

/// The names of the servers of which something holds.
pub(super) fn those(servers: &[EtcdServer], holds: impl Fn(&EtcdServer) -> bool) -> HostSet {
    servers.iter().filter(|server| holds(server)).map(|it| it.reading.name.clone()).collect()
}

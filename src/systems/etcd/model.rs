//! The readings of the members of etcd. `docs/inspect.md` explains those that are outputs.

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::config::EtcdConfig;
use crate::cause::Cause;
use crate::checks::ReadingResult;
use crate::etcd::refusals::EtcdProblem;
use crate::examine::{ExaminedServer, ServerCondition, ServerSigns};
use crate::fact::{DiskLog, EtcdLogAt};
use crate::raft::census::UnseenServers;
use crate::raft::compare::ServerProfile;
use crate::raft::{ProductNames, RaftServer, RaftServers};
use crate::tls::ServerTls;
use refloat_facts::etcd::{EtcdLog, WalMember};
use refloat_facts::raft::RaftLog;
use refloat_facts::settings::FoundSettings;
use refloat_facts::volume::Volume;
use refloat_quorum::{HostSet, ServerReading, ServerRole, ServingState};

pub(super) static PRODUCT: ProductNames = ProductNames {
    name: "etcd",
    start: ("etcd/start-members", "servers"),
    rejoin: "etcd/replace-member",
    force: "etcd/quorum-loss-restore",
    restore: "etcd/backup-restore",
    backup: "backup",
    restores_online: false,
    to_compare: "",
};

/// The folder for a copy that does not lie with the data, unless `copy_to` names one.
pub(super) const SPARE_FOLDER: &str = "/var/tmp";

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
    pub refusal: String,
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
    /// The result of a consistent read. Without a leader, none is made.
    pub read: ReadingResult,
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

impl EtcdServer {
    /// Whether it is of this cluster, and has a leader.
    pub(super) fn serves(&self) -> bool {
        self.is_known() && self.live.works
    }

    pub(super) fn has_alarm(&self, name: &str) -> bool {
        self.serves() && self.live.alarms.iter().any(|alarm| alarm == name)
    }

    pub(super) fn is_over_quota(&self) -> bool {
        let is_filled = u64::try_from(self.own.quota).is_ok_and(|quota| self.live.db_size >= quota);
        self.has_alarm("NOSPACE") || self.serves() && is_filled
    }

    /// Whether its peers or refloat refuse its certificate.
    pub(super) fn is_barred(&self) -> bool {
        self.reading.role != ServerRole::Outsider && self.reading.has_obstacle(Cause::CERTIFICATE)
    }

    pub(super) fn is_unmanaged(&self) -> bool {
        self.own.problem.is_some() && self.reading.role != ServerRole::Outsider
    }
}

pub struct EtcdServers {
    pub all: Vec<EtcdServer>,
    pub gaps: UnseenServers,
}

impl EtcdServers {
    /// The members, as the shared rules see them.
    pub(super) fn shared(&self) -> RaftServers<()> {
        let shared = |server: &EtcdServer| RaftServer {
            reading: server.reading.clone(),
            profile: server.profile.clone(),
            age_seconds: server.subject.age_seconds,
            disk: DiskLog {
                log: RaftLog { error: server.own.disk.error.clone(), ..RaftLog::default() },
                ..DiskLog::default()
            },
            ..RaftServer::default()
        };
        RaftServers { all: self.all.iter().map(shared).collect(), gaps: self.gaps.clone() }
    }
}

/// The host and port of a URL, or of the first in a list.
pub(super) fn address(urls: &str) -> String {
    urls.split_once("//").map_or(urls, |(_, rest)| rest).split(['/', ',']).next().unwrap_or_default().to_owned()
}

/// The names of the servers of which something holds.
pub(super) fn those(servers: &[EtcdServer], holds: impl Fn(&EtcdServer) -> bool) -> HostSet {
    servers.iter().filter(|server| holds(server)).map(|server| server.reading.name.clone()).collect()
}

//! The names that etcd has in the language: its ways, params, vars, outputs and targets. `docs/inspect.md` explains them.

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use crate::examine::{Condition, Signs, Subject};
use crate::raft::Gaps;
use crate::raft::compare::Profile;
use crate::words::Messages;
use refloat_facts::etcd::{EtcdLog, Member};
use refloat_quorum::{Advice, Reading};

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Way {
    /// Reads only the settings. The programs of each reachable host must answer.
    Settings,
    /// Starts members, which must form one cluster and be able to elect a leader.
    Start,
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
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Params {
    pub history: Vec<String>,
    pub user: String,
    pub password: Option<String>,
    pub promote: bool,
    pub member: Vec<String>,
    pub remove: Vec<String>,
    pub lost: Vec<String>,
    pub discard_data: bool,
    pub safety_copy: Option<bool>,
    pub copy_to: Option<String>,
}

impl Params {
    /// The folder for a copy that does not lie with the data.
    pub fn spare_folder(&self) -> &str {
        self.copy_to.as_deref().unwrap_or("/var/tmp")
    }
}

#[derive(Default, Serialize, Deserialize)]
pub struct Vars {
    pub etcd_service: Option<String>,
    pub etcd_expected_servers: Option<usize>,
    pub etcd_name: Option<String>,
    pub etcd_data: Option<String>,
    pub client_url: Option<String>,
    pub peer_url: Option<String>,
    pub etcd_ca: Option<String>,
    pub etcd_cert: Option<String>,
    pub etcd_key: Option<String>,
}

/// The outputs of a server.
#[derive(Default, Serialize)]
pub struct Setup {
    /// The reason why refloat must leave it alone.
    pub problem: Option<String>,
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
    pub settings: Json,
    pub client: Json,
    /// The member that the cluster lists for this host.
    pub entry: Option<Member>,
    /// The URLs at which peers reach it now, and the host and port of the first.
    pub urls: Vec<String>,
    pub address: String,
    pub disk: EtcdLog,
}

/// The answer of state.sh, which explains the fields.
#[derive(Default, Deserialize)]
#[serde(default)]
#[expect(clippy::struct_excessive_bools, reason = "the script prints them")]
pub struct Live {
    pub answers: bool,
    pub works: bool,
    pub denied: bool,
    pub barred: bool,
    pub closed: bool,
    pub frozen: bool,
    pub leader: String,
    pub serves: Json,
    pub revision: u64,
    pub db_size: u64,
    pub members: Vec<Member>,
    pub alarms: Vec<String>,
    pub why: String,
}

/// All that is read of a host.
#[derive(Default)]
pub struct Server {
    pub own: Setup,
    pub subject: Subject,
    pub profile: Profile,
    pub live: Live,
    pub signs: Signs,
    pub condition: Condition,
    pub reading: Reading,
    pub moved: bool,
    pub gaps: Gaps,
    /// The help of its program for a restore, and the room in the spare folder.
    pub restore_help: String,
    pub spare_bytes: u64,
}

#[derive(Default, Serialize)]
pub struct Cluster {
    #[serde(flatten)]
    pub advice: Advice,
    pub messages: Messages,
    /// The reason why the way does not fit the outage; otherwise empty.
    pub needless: String,
    /// The values that only this way or the survey has.
    pub plan: Json,
}

#[derive(Clone, Default, Serialize)]
pub struct Targets {
    /// The member with the newest copy.
    pub best: Option<String>,
    /// The member through which refloat works.
    pub guide: Option<String>,
    /// The unreachable hosts.
    pub silent: Vec<String>,
    /// The hosts of this cluster that were read.
    pub known: Vec<String>,
    /// The members that have their data.
    pub intact: Vec<String>,
    /// The learners; in a start, those to promote.
    pub learners: Vec<String>,
    /// The members that a start brings back.
    pub returning: Vec<String>,
    /// The members with a new address.
    pub moved: Vec<String>,
    /// The members that start together.
    pub first: Vec<String>,
    /// The members to stop before a start or a replacement.
    pub to_stop: Vec<String>,
    /// The copies that a start may overrule.
    pub to_back_up: Vec<String>,
    /// The members whose writes may be lost.
    pub given_up: Vec<String>,
    /// The host that joins, or the hosts of a new cluster.
    pub fresh: Vec<String>,
    /// The members to compact, or the hosts of a new cluster.
    pub working: Vec<String>,
    /// The members that must take a write at the end.
    pub serving: Vec<String>,
}

/// The host and port of a URL, or of the first in a list.
pub(super) fn address(urls: &str) -> String {
    urls.split_once("//").map_or(urls, |(_, rest)| rest).split(['/', ',']).next().unwrap_or_default().to_owned()
}

/// The names of the servers of which something holds.
pub(super) fn those(servers: &[Server], holds: impl Fn(&Server) -> bool) -> Vec<String> {
    servers.iter().filter(|it| holds(it)).map(|it| it.reading.name.clone()).collect()
}

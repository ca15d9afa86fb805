//! A server of a product with Raft.

use std::ops::{Deref, DerefMut};

use serde::{Deserialize, Serialize};

use super::census::UnseenServers;
use super::compare::{self, ServerProfile};
use super::read::RaftStats;
use super::{PodVars, ProductNames};
use crate::cause::Cause;
use crate::examine::{ApiState, ExaminedServer, ServerSigns};
use crate::fact::{DiskLog, RaftLogAt};
use crate::findings::Findings;
use crate::host::InspectedHost;
use crate::witness::Testimony;
use refloat_base::address::HostPort;
use refloat_facts::ReadLimit;
use refloat_facts::settings::FoundSettings;
use refloat_facts::volume::Volume;
use refloat_quorum::{self as quorum, HostSet, LogKind, ProcessState, ServerReading, ServerRole};

/// The answer of a server's API.
#[derive(Clone, Debug, Default)]
pub struct ApiStatus {
    pub api: ApiState,
    pub stats: Option<RaftStats>,
    /// The Raft address of the leader that it names.
    pub leader: Option<String>,
}

/// All that is known of a server. `D` has the details that only its product knows.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default, bound(deserialize = "D: Default + Deserialize<'de>"))]
#[expect(clippy::struct_excessive_bools, reason = "they are independent answers")]
pub struct RaftServer<D> {
    pub service: String,
    pub has_service: bool,
    pub running: bool,
    pub pid: Option<u32>,
    pub age_seconds: Option<u64>,
    pub user: String,
    #[serde(rename = "log")]
    pub service_log: Option<String>,
    pub data_dir: String,
    pub raft_dir: String,
    /// The database that takes the place of snapshots.
    pub state_file: Option<String>,
    /// `None`: none was found, but it may be elsewhere.
    pub has_data: Option<bool>,
    pub node_id: Option<String>,
    /// Its address for Raft, which may be a guess.
    pub rpc_address: String,
    /// That address, if its own settings give it.
    pub own_rpc_address: Option<String>,
    /// Which of its certificates for Raft has expired, and when.
    pub expired: Option<String>,
    /// The damaged files that keep it from starting, and that it makes anew.
    pub broken_files: Vec<String>,
    /// The work on its host that a stop takes out of service, in words. Only a way that may stop it asks.
    pub work: Option<String>,
    #[serde(skip)]
    pub given_up: super::given_up::GivenUpState,
    pub pod: PodVars,
    pub reading: ServerReading,
    pub cause: Option<Cause>,
    pub unknowns: Vec<String>,
    #[serde(flatten)]
    pub own: D,

    #[serde(skip)]
    pub is_up: bool,
    #[serde(skip)]
    pub inventory_address: String,
    /// The files and folders of its settings.
    #[serde(skip)]
    pub settings_paths: Vec<String>,
    /// Why some of those could not be read.
    #[serde(rename = "unread", skip_serializing)]
    pub settings_error: Option<String>,
    #[serde(skip)]
    pub volume: Volume,
    #[serde(skip)]
    pub profile: ServerProfile,
    #[serde(skip)]
    pub status: ApiStatus,
    #[serde(skip)]
    pub signs: ServerSigns,
    #[serde(skip)]
    pub disk: DiskLog,
    #[serde(skip)]
    pub has_read_disk: bool,
    /// Whether a peers.json waits. `None` is unknown.
    #[serde(skip)]
    pub has_peers_json: Option<bool>,
    /// Whether its log is behind the leader's, and does not grow.
    #[serde(skip)]
    pub log_stalls: bool,
}

impl<D: Default> RaftServer<D> {
    /// A server of which nothing is read yet.
    pub fn on(host: &InspectedHost<'_>, pod: PodVars) -> Self {
        let reading = ServerReading { name: host.name.to_owned(), ..ServerReading::default() };
        Self { is_up: host.is_up(), inventory_address: host.address.to_owned(), pod, reading, ..Self::default() }
    }
}

impl<D> RaftServer<D> {
    pub fn is_in(&self, hosts: &[String]) -> bool {
        hosts.contains(&self.name)
    }

    pub fn log_at(&self) -> RaftLogAt {
        RaftLogAt { path: self.raft_dir.clone(), state_file: self.state_file.clone() }
    }

    /// The start of the names of its backups and notes.
    pub fn copies_at(&self) -> String {
        self.pod.copies_at(&self.data_dir)
    }

    pub fn testimony<'a>(&'a self, settings: &'a FoundSettings) -> Testimony<'a> {
        self.signs.testimony(&self.reading.name, compare::is_peer(self).then_some(settings))
    }

    pub fn subject(&self) -> ExaminedServer {
        ExaminedServer {
            service: self.service.clone(),
            log: self.service_log.clone(),
            user: self.user.clone(),
            data_dir: self.data_dir.clone(),
            store: self.raft_dir.clone(),
            settings: self.settings_paths.clone(),
            installed: true,
            running: self.running,
            pid: self.pid,
            age_seconds: self.age_seconds,
            volume: self.volume.clone(),
            needs_bytes: 0,
        }
    }

    /// Reads its Raft log, unless that is done.
    pub async fn read_disk(&mut self, host: &InspectedHost<'_>) {
        if !self.has_read_disk {
            self.disk = host.within(120).fact(self.log_at()).await;
            self.has_read_disk = true;
        }
    }

    /// The limit at which the reading of its log has ended.
    pub fn read_limit(&self) -> Option<ReadLimit> {
        ReadLimit::of(self.disk.error.as_ref()?)
    }

    /// Why its host could not try a port.
    pub fn untried(&self, place: &str) -> Option<&str> {
        self.ports.untried.iter().find_map(|line| Some(line.strip_prefix(place)?.strip_prefix(' ')?.trim()))
    }
}

impl<D> Deref for RaftServer<D> {
    type Target = ServerReading;

    fn deref(&self) -> &ServerReading {
        &self.reading
    }
}

/// The names of the servers of which something holds.
pub fn those<D>(servers: &[RaftServer<D>], holds: impl Fn(&RaftServer<D>) -> bool) -> HostSet {
    servers.iter().filter(|server| holds(server)).map(|server| &server.name).collect()
}

/// The servers of an inspection, in the order of its hosts.
#[derive(Clone, Default)]
pub struct RaftServers<D> {
    pub all: Vec<RaftServer<D>>,
    pub gaps: UnseenServers,
}

impl<D> RaftServers<D> {
    pub fn new(all: Vec<RaftServer<D>>) -> Self {
        Self { all, gaps: UnseenServers::default() }
    }

    pub fn names(&self) -> HostSet {
        those(self, |_| true)
    }

    pub fn reachable(&self) -> HostSet {
        those(self, |server| server.is_up)
    }

    pub fn named(&self, name: Option<&String>) -> Option<&RaftServer<D>> {
        self.iter().find(|server| Some(&server.name) == name)
    }

    /// The findings of [`super::stability`] for the servers of this cluster.
    pub fn stability(&self) -> Findings {
        super::stability::findings(
            self.iter()
                .filter(|server| server.role != ServerRole::Outsider)
                .map(|server| (&server.name, &server.profile)),
        )
    }

    /// Whether the log of a server was read, which shows its elections.
    pub fn has_logs(&self) -> bool {
        self.iter().any(|server| server.signs.shows_log())
    }

    /// The `bootstrap_expect` of each server, if the values differ among those that run and wait to form a cluster.
    pub fn unequal_expectations(&self) -> Vec<(String, usize)> {
        let is_new =
            |server: &&RaftServer<D>| server.state == ProcessState::Running && server.log.state == Some(LogKind::Empty);
        let own = || self.iter().filter(|server| server.role != ServerRole::Outsider);
        let expects = own().filter(is_new).filter_map(|server| Some((server.name.clone(), server.profile.expects?)));
        let all: Vec<_> = expects.filter(|(_, count)| *count > 1).collect();
        let differ = all.iter().any(|(_, count)| *count != all[0].1) && own().all(|server| server.leader.is_none());
        if differ { all } else { Vec::new() }
    }

    /// The servers of a run that names only these, if it does.
    pub fn limited_to(&self, hosts: Option<&HostSet>) -> Self
    where
        D: Clone,
    {
        let all = self.iter().filter(|server| hosts.is_none_or(|hosts| server.is_in(hosts))).cloned().collect();
        Self { all, gaps: self.gaps.clone() }
    }

    /// Gives each silent host the Raft address of the member that it is shown to be.
    pub fn place_silent<'a>(
        &mut self,
        hosts: impl IntoIterator<Item = &'a InspectedHost<'a>>,
        members: &[quorum::RaftMember],
    ) {
        for (n, host) in hosts.into_iter().enumerate() {
            if host.is_up() || members.iter().any(|member| member.address == self[n].rpc_address) {
                continue;
            }
            let is_free = |member: &&quorum::RaftMember| {
                self.iter()
                    .all(|server| server.node_id.as_ref() != Some(&member.id) && server.rpc_address != member.address)
            };
            let called = |name: &String| {
                members
                    .iter()
                    .filter(is_free)
                    .find(|member| member.id == *name || HostPort::parse(&member.address).host == name)
            };
            if let Some(member) = host.destination.iter().chain(&host.known_as).find_map(called) {
                self[n].rpc_address.clone_from(&member.address);
            }
        }
    }

    /// The input of [`refloat_quorum::advise`], without the choices of a person.
    pub fn cluster(&self, product: &ProductNames) -> quorum::ClusterReading {
        // a pod without a node does not run, also if nobody could try its port
        let unplaced =
            self.iter().filter(|server| server.state == ProcessState::Silent && server.pod.no_node.is_some());
        let reading = |server: &RaftServer<D>| {
            let mut own = ServerReading {
                parked: server.state == ProcessState::Silent && server.pod.is_stopped(),
                ..server.reading.clone()
            };
            let is_down = |at: &String| unplaced.clone().any(|pod| pod.address.as_ref() == Some(at));
            own.ports.not_down.retain(|at| !is_down(at) || server.untried(at).is_none());
            own
        };
        quorum::ClusterReading {
            concerns: self
                .gaps
                .missing
                .iter()
                .map(|missing| (Cause::MISSING.into(), HostSet::of([&missing.host])))
                .collect(),
            halted: self.gaps.halts,
            servers: self.iter().map(reading).collect(),
            product: Some(product.name.to_owned()),
            starts_from_snapshot: true,
            scaled_down: self.iter().any(|server| server.pod.scale_up.is_some()),
            ..quorum::ClusterReading::default()
        }
    }
}

impl<D> Deref for RaftServers<D> {
    type Target = [RaftServer<D>];

    fn deref(&self) -> &Self::Target {
        &self.all
    }
}

impl<D> DerefMut for RaftServers<D> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.all
    }
}

//! The promised inputs of the step `inspect`: Consul's ways, params and vars. [`recovery`] gives each way its own params.

use serde::{Deserialize, Serialize};

use super::Consul;
use super::recovery::add_servers::ConsulAdd;
use super::recovery::change::{ConsulChange, ConsulSettings};
use super::recovery::fence::{ConsulFence, ConsulReturned};
use super::recovery::force_quorum::ConsulForce;
use super::recovery::join_agents::ConsulJoin;
use super::recovery::rejoin::ConsulRejoin;
use super::recovery::remove_servers::ConsulRemove;
use super::recovery::restore::ConsulRestore;
use super::recovery::rolling_restart::ConsulRestart;
use super::recovery::start::{ConsulAnswer, ConsulAsk, ConsulStart};
use crate::raft::{PodVars, force};
use crate::recovery::AnyRecovery;
use refloat_quorum::{HostSet, ServerReading};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConsulWay {
    /// Reads only the settings.
    Settings,
    /// Also checks the next start and the room for a backup, before any change of the servers `changed`.
    Change,
    /// Adds the servers `new`.
    Add,
    /// Joins the client agents `agents` to the servers.
    Join,
    /// Restarts the servers `only`, or all. In a step on a server, it is about that one.
    Restart,
    /// Takes the servers `failed` out of Raft.
    Remove,
    /// Restores a snapshot or a kept copy.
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
    /// Finds the servers `lost` in the note of the last forced quorum, for a fence by another run.
    Returned,
}

pub const WAYS: &[(&str, ConsulWay)] = &[
    ("settings", ConsulWay::Settings),
    ("change", ConsulWay::Change),
    ("add", ConsulWay::Add),
    ("join", ConsulWay::Join),
    ("restart", ConsulWay::Restart),
    ("remove", ConsulWay::Remove),
    ("restore", ConsulWay::Restore),
    ("ask", ConsulWay::Ask),
    ("answer", ConsulWay::Answer),
    ("start", ConsulWay::Start),
    ("rejoin", ConsulWay::Rejoin),
    ("force", ConsulWay::Force),
    ("fence", ConsulWay::Fence),
    ("returned", ConsulWay::Returned),
];

pub(super) fn recovery(way: ConsulWay, params: &ConsulParams) -> Box<dyn AnyRecovery<Consul>> {
    let ConsulParams {
        force,
        new,
        agents,
        only,
        left,
        failed,
        answers,
        raft_protocol,
        beside_leader,
        data_is_useless,
        ..
    } = params.clone();
    match way {
        ConsulWay::Settings => Box::new(ConsulSettings),
        ConsulWay::Change => Box::new(ConsulChange { copy: force.copy }),
        ConsulWay::Add => Box::new(ConsulAdd { new }),
        ConsulWay::Join => Box::new(ConsulJoin { agents }),
        ConsulWay::Restart => Box::new(ConsulRestart { only }),
        ConsulWay::Remove => Box::new(ConsulRemove { failed, unlisted: force.unlisted }),
        ConsulWay::Restore => Box::new(ConsulRestore { beside_leader, data_is_useless }),
        ConsulWay::Ask => Box::new(ConsulAsk { left }),
        ConsulWay::Answer => Box::new(ConsulAnswer),
        ConsulWay::Start => Box::new(ConsulStart { left, answers, copy: force.copy }),
        ConsulWay::Rejoin => Box::new(ConsulRejoin { failed, discard_data: force.discard_data, copy: force.copy }),
        ConsulWay::Force => Box::new(ConsulForce { params: force, raft_protocol }),
        ConsulWay::Fence => Box::new(ConsulFence { lost: force.lost }),
        ConsulWay::Returned => Box::new(ConsulReturned { lost: force.lost }),
    }
}

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
#[expect(clippy::struct_excessive_bools, reason = "they are params of runbooks")]
pub struct ConsulParams {
    pub datacenter: Option<String>,
    /// Whether hosts of other datacenters may be among the servers.
    pub mixed: bool,
    pub canary_key: Option<String>,
    /// Whether the servers must know the token afterwards, also in a way that writes nothing itself.
    pub will_write: bool,
    pub token: Option<String>,
    pub recovery_token: Option<String>,
    pub raft_protocol: Option<u8>,
    pub data_is_useless: bool,
    /// Whether a restore may replace the data of a cluster that has a leader.
    pub beside_leader: bool,
    /// Whether to stop a server although it seems unable to start again.
    pub skip_settings_check: bool,
    pub changed: HostSet,
    pub new: HostSet,
    pub agents: HostSet,
    pub only: HostSet,
    pub left: HostSet,
    pub failed: HostSet,
    /// The outputs `answer` of the servers that were asked.
    pub answers: Vec<ServerReading>,
    #[serde(flatten)]
    pub force: force::ForceParams,
}

impl ConsulParams {
    /// The hosts that the run changes, in any way.
    pub(super) fn changed_hosts(&self) -> HostSet {
        self.changed.union(&self.new).union(&self.left)
    }
}

/// These count more than what a host says, except for the datacenter.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ConsulVars {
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
    pub pod: PodVars,
}

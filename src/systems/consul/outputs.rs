//! The promised outputs and targets of Consul. They are flat, so each plan writes its own part of them.

use serde::{Serialize, Serializer};
use serde_json::json;

use super::model::{ConsulServer, KeyPresence, datacenter};
use super::recovery::change::ConsulChangePlan;
use super::recovery::fence::{ConsulFencePlan, ConsulReturnedPlan};
use super::recovery::force_quorum::ConsulForcePlan;
use super::recovery::join_agents::ConsulJoinPlan;
use super::recovery::rejoin::ConsulRejoinPlan;
use super::recovery::remove_servers::ConsulRemovePlan;
use super::recovery::restore::ConsulRestorePlan;
use super::recovery::rolling_restart::ConsulRestartPlan;
use super::recovery::start::{ConsulAnswerPlan, ConsulAskPlan, ConsulStartPlan};
use super::{Consul, recovery, words};
use crate::cause::Cause;
use crate::findings::Findings;
use crate::outputs::{CauseMessages, merged};
use crate::proposal::JudgedProposals;
use crate::raft::broken::BrokenFileRepair;
use crate::raft::safety_copy::SafetyCopies;
use crate::raft::seed::RestoreSeed;
use crate::raft::{fence, force, restart, seed, those};
use crate::recovery::{Case, Promised};
use crate::refusal::Refusals;
use crate::system::Inspection;
use refloat_quorum::{Advice, HostSet, ServerReading};

/// The order of the causes beside those of Raft. A cause that `causes.rs` declares needs no entry: it comes last.
const CAUSES: &[Cause] = &[
    Cause::NO_FORWARDING,
    Cause::LOG_STORE,
    Cause::OTHER_CLUSTER,
    Cause::CLIENTS,
    Cause::DNS,
    Cause::CATALOG,
    Cause::WAITS_FOR,
    Cause::LOGIN,
];

pub fn messages(found: &Findings) -> CauseMessages {
    CauseMessages::of(found, &[crate::outputs::RAFT_CAUSES, CAUSES], super::causes::DECLARED)
}

/// The outputs of a server.
#[derive(Default)]
pub struct ConsulServerOutputs(pub ConsulServer);

impl Serialize for ConsulServerOutputs {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let Self(server) = self;
        merged(server, json!({ "raft_files": server.log_at().files(), "unread": server.settings_error })).serialize(to)
    }
}

/// The outputs of the cluster.
#[derive(Default, Serialize)]
pub struct ConsulOutputs {
    #[serde(flatten)]
    pub advice: Advice,
    pub messages: CauseMessages,
    /// The other outputs of `consul/survey`.
    pub survey: Option<ConsulSurvey>,
    pub ways: JudgedProposals,
    pub datacenter: Option<String>,
    pub seed: RestoreSeed,
    /// The settings of the servers, for people.
    pub overview: String,
    /// Whether a server is shown to have the canary key.
    pub has_canary: bool,
    /// The number of servers that are certain to be meant to vote.
    pub expected_voters: usize,
    pub forced: force::ForcedOutput,
    /// The `folder`, `archive` and contents (`holds`) of each safety copy, by host.
    pub safety_copies: SafetyCopies,
    pub late: fence::LateFenceOutput,
    pub answer: Option<ServerReading>,
    /// Why a start must be refused; otherwise empty.
    pub hopeless: Refusals,
    /// The number of servers in Raft after a removal.
    pub remaining: usize,
    /// The failed servers that gossip still calls alive.
    pub still_alive: HostSet,
}

/// The params and losses of the proposed runbooks.
#[derive(Default, Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "they are outputs")]
pub struct ConsulSurvey {
    pub servers: Option<HostSet>,
    pub best: HostSet,
    pub raft_protocol: Option<String>,
    pub gone: HostSet,
    pub start_loses: String,
    pub doubted: HostSet,
    pub returning: HostSet,
    pub one_by_one: HostSet,
    pub join_loses: String,
    pub replace_loses: String,
    pub joining: HostSet,
    pub removable: HostSet,
    pub misplaced: bool,
    pub to_start: HostSet,
    pub stopped: bool,
    pub in_pods: bool,
    pub discard: bool,
    pub forced: Option<HostSet>,
    pub unknown_copies: HostSet,
    pub needs_token: bool,
    pub outsider: bool,
    /// The client agents that know no server.
    pub apart: HostSet,
    /// The agents whose name the catalog keeps for an earlier node.
    pub shadowed: HostSet,
    /// The empty servers that the datacenter has never known.
    pub new: HostSet,
    pub to_restart: HostSet,
    pub fences: crate::raft::given_up::FencesOutput,
    pub repair: BrokenFileRepair,
}

#[derive(Default, Serialize)]
pub struct ConsulTargets {
    /// The reachable servers.
    pub up: HostSet,
    /// The servers that know a leader, without those that the run is about.
    pub following: HostSet,
    /// One of them, to be joined.
    pub guide: Option<String>,
    /// The servers that were off for so long that Consul refuses to start.
    pub too_old: HostSet,
    /// The servers that stop while the unknown copies are asked.
    pub paused: HostSet,
    /// The servers that start alone, to tell their last entry.
    pub to_ask: HostSet,
    /// The newest copy, if it can only be read while it runs and no start can elect it.
    pub to_keep_running: HostSet,
    /// The servers that run without a leader, although the leader lists them. Its messages go elsewhere.
    pub to_readmit: HostSet,
    /// The servers to stop before a start or a rejoin.
    pub to_stop: HostSet,
    /// The servers that start together.
    pub first: HostSet,
    /// The servers that elect the leader.
    pub electors: HostSet,
    /// The servers that vote in the end.
    pub returning: HostSet,
    /// The copies whose writes may be lost, beyond those of the way `start`.
    pub given_up: HostSet,
    /// The copies that cannot be read, and are moved aside.
    pub unreadable: HostSet,
    /// The servers that start without data.
    pub to_empty: HostSet,
    /// The server that starts with the snapshot.
    pub founder: Option<String>,
    /// The server that starts before it, empty, to show that no cluster is in reach.
    pub scout: Option<String>,
    #[serde(flatten)]
    pub restore: seed::RestoreTargets,
    #[serde(flatten)]
    pub force: force::ForceTargets,
    #[serde(flatten)]
    pub restart: restart::RestartTargets,
}

/// The outputs that a survey and every way have.
pub(super) fn common(Case { servers, params, .. }: &Case<'_, Consul>) -> Inspection<Consul> {
    let has_canary =
        |server: &ConsulServer| !server.is_in(&params.force.lost) && server.own.canary == Some(KeyPresence::Yes);
    let cluster = ConsulOutputs {
        datacenter: datacenter(servers).map(str::to_owned),
        has_canary: servers.iter().any(has_canary),
        expected_voters: servers.iter().filter(|server| !server.own.observer && !server.own.shares_zone).count(),
        overview: words::overview(servers),
        ..ConsulOutputs::default()
    };
    let targets = ConsulTargets {
        up: those(servers, |server| server.is_up),
        following: recovery::following(servers, params),
        guide: recovery::guide(servers, params).map(|server| server.name.clone()),
        ..ConsulTargets::default()
    };
    Inspection { cluster, targets, needs: params.changed_hosts(), ..Inspection::default() }
}

impl Promised<Consul> for ConsulChangePlan {
    fn write(self, outputs: &mut Inspection<Consul>) {
        outputs.cluster.safety_copies = self.safety_copies;
        outputs.targets.force.to_back_up = self.to_back_up;
    }
}

impl Promised<Consul> for ConsulJoinPlan {
    fn write(self, outputs: &mut Inspection<Consul>) {
        outputs.needs = self.agents;
    }
}

impl Promised<Consul> for ConsulRestartPlan {
    fn write(self, outputs: &mut Inspection<Consul>) {
        outputs.needs = self.named;
        outputs.cluster.advice = self.advice;
        outputs.targets.restart = self.targets;
    }
}

impl Promised<Consul> for ConsulRemovePlan {
    fn write(self, outputs: &mut Inspection<Consul>) {
        outputs.cluster.remaining = self.remaining;
        outputs.cluster.still_alive = self.still_alive;
    }
}

impl Promised<Consul> for ConsulRestorePlan {
    fn write(self, outputs: &mut Inspection<Consul>) {
        outputs.needs.clone_from(&self.targets.restored);
        outputs.cluster.forced.note = self.note;
        outputs.targets.restore = self.targets;
        if let Some(founding) = self.founding {
            outputs.cluster.seed = founding.seed;
            outputs.targets.founder = Some(founding.founder);
            outputs.targets.scout = founding.scout;
        }
    }
}

impl Promised<Consul> for ConsulAskPlan {
    fn write(self, outputs: &mut Inspection<Consul>) {
        outputs.targets.following.clone_from(&self.advice.are.with_leader);
        outputs.targets.paused.clone_from(&self.advice.ask.stop);
        outputs.targets.to_ask.clone_from(&self.advice.ask.hosts);
        outputs.targets.too_old = self.too_old;
        outputs.cluster.advice = self.advice;
    }
}

impl Promised<Consul> for ConsulAnswerPlan {
    fn write(self, outputs: &mut Inspection<Consul>) {
        outputs.cluster.answer = self.answer;
    }
}

impl Promised<Consul> for ConsulStartPlan {
    fn write(self, outputs: &mut Inspection<Consul>) {
        outputs.deferred.append(&self.hopeless);
        outputs.cluster.advice = self.advice;
        outputs.cluster.hopeless = self.hopeless;
        outputs.cluster.safety_copies = self.safety_copies;
        outputs.targets.force.to_back_up = self.targets.to_back_up;
        outputs.targets.to_keep_running = self.targets.to_keep_running;
        outputs.targets.given_up = self.targets.given_up;
        outputs.targets.to_stop = self.targets.to_stop;
        outputs.targets.first = self.targets.first;
        outputs.targets.electors = self.targets.electors;
        outputs.targets.returning = self.targets.returning;
        outputs.targets.to_readmit = self.targets.to_readmit;
    }
}

impl Promised<Consul> for ConsulRejoinPlan {
    fn write(self, outputs: &mut Inspection<Consul>) {
        outputs.needs = self.failed;
        outputs.cluster.advice = self.advice;
        outputs.cluster.safety_copies = self.safety_copies;
        outputs.targets.force.to_back_up = self.targets.to_back_up;
        outputs.targets.given_up = self.targets.given_up;
        outputs.targets.unreadable = self.targets.unreadable;
        outputs.targets.to_stop = self.targets.to_stop;
        outputs.targets.to_empty = self.targets.to_empty;
    }
}

impl Promised<Consul> for ConsulForcePlan {
    fn write(self, outputs: &mut Inspection<Consul>) {
        outputs.needs = self.survivors;
        outputs.deferred.append(&self.forced.needless);
        outputs.cluster.advice = self.advice;
        outputs.cluster.forced = self.forced;
        outputs.cluster.safety_copies = self.safety_copies;
        outputs.targets.force = self.targets;
    }
}

impl Promised<Consul> for ConsulReturnedPlan {
    fn write(self, outputs: &mut Inspection<Consul>) {
        outputs.needs.clone_from(&self.advice.lost);
        outputs.deferred.append(&self.forced.needless);
        outputs.cluster.advice = self.advice;
        outputs.cluster.forced = self.forced;
        outputs.targets.force = self.targets;
    }
}

impl Promised<Consul> for ConsulFencePlan {
    fn write(self, outputs: &mut Inspection<Consul>) {
        outputs.cluster.advice = self.advice;
        outputs.cluster.late = self.late;
    }
}

pub fn examples() -> (Vec<ConsulServerOutputs>, Vec<ConsulOutputs>) {
    (
        vec![ConsulServerOutputs(crate::outputs::full_server())],
        vec![ConsulOutputs {
            advice: crate::outputs::full_advice(),
            survey: Some(ConsulSurvey::default()),
            ..ConsulOutputs::default()
        }],
    )
}

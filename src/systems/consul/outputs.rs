//! The outputs of Consul.

use serde::{Serialize, Serializer};
use serde_json::json;

use crate::cause::Cause;
use crate::consul::model::{ConsulParams, ConsulServer, KeyPresence};
use crate::findings::Findings;
use crate::outputs::{CauseMessages, LateFenceCommands, merged};
use crate::proposal::JudgedProposals;
use crate::raft::broken::BrokenFileRepair;
use crate::raft::safety_copy::SafetyCopies;
use crate::raft::seed::RestoreSeed;
use crate::raft::{fence, force};
use crate::refusal::Refusals;
use refloat_quorum::{Advice, HostSet, ServerReading};

/// The causes beside those of Raft, in the order in which they are shown.
const CAUSES: &[Cause] =
    &[Cause::NO_FORWARDING, Cause::LOG_STORE, Cause::OTHER_CLUSTER, Cause::CLIENTS, Cause::DNS, Cause::CATALOG];

pub fn messages(found: &Findings) -> CauseMessages {
    CauseMessages::of(found, &[crate::outputs::RAFT_CAUSES, CAUSES], super::causes::DECLARED)
}

/// The outputs of a server.
#[derive(Default)]
pub struct ConsulServerOutputs(pub ConsulServer);

impl Serialize for ConsulServerOutputs {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let Self(it) = self;
        merged(it, json!({ "raft_files": it.log_at().files(), "unread": it.settings_error })).serialize(to)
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

impl ConsulOutputs {
    pub fn of(servers: &[ConsulServer], params: &ConsulParams) -> Self {
        Self {
            datacenter: servers.iter().filter(|it| it.own.outsider.is_none()).find_map(|it| it.own.datacenter.clone()),
            has_canary: servers
                .iter()
                .any(|it| !it.is_in(&params.force.lost) && it.own.canary == Some(KeyPresence::Yes)),
            expected_voters: servers.iter().filter(|it| !it.own.observer && !it.own.shares_zone).count(),
            overview: crate::consul::words::overview(servers),
            ..Self::default()
        }
    }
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

pub fn commands(survivor: &ConsulServer, late: &fence::LateFenceOutput) -> LateFenceCommands {
    let env = survivor.env().into_iter().chain(survivor.own.path.as_deref().map(|path| ("PATH", Some(path))));
    LateFenceCommands {
        client: env.map(|(name, value)| format!("{name}={}", value.unwrap_or(""))).chain(["consul".into()]).collect(),
        remove: ["operator", "raft", "remove-peer", "-id", &late.id].map(Into::into).into(),
        forget: vec!["force-leave".into(), late.name.clone()],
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

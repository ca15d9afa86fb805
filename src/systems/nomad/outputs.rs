//! The outputs of Nomad.

use serde::{Serialize, Serializer};
use serde_json::json;

use crate::cause::Cause;
use crate::findings::Findings;
use crate::nomad::model::{Details, Server};
use crate::outputs::{CauseMessages, LateFenceCommands, merged};
use crate::proposal::JudgedProposals;
use crate::raft::broken::BrokenFileRepair;
use crate::raft::safety_copy::SafetyCopies;
use crate::raft::seed::RestoreSeed;
use crate::raft::{fence, force};
use refloat_quorum::{self as quorum, Advice, HostSet};

/// The causes beside those of Raft, in the order in which they are shown.
const CAUSES: &[Cause] = &[
    Cause::IN_CHARGE,
    Cause::TOKEN,
    Cause::BOOTSTRAPS,
    Cause::WAITS_FOR,
    Cause::OTHER_CLUSTER,
    Cause::CLIENTS,
    Cause::JOBS,
];

pub fn messages(found: &Findings) -> CauseMessages {
    CauseMessages::of(found, &[crate::outputs::RAFT_CAUSES, CAUSES], super::causes::DECLARED)
}

/// The outputs of a server.
#[derive(Default)]
pub struct Each(pub Server);

impl Serialize for Each {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let Self(it) = self;
        let Details { settings, config, launch, .. } = &it.own;
        let more = json!({
            "is_observer": config.observer,
            "expects": config.expect.as_deref().unwrap_or("0"),
            "pid": launch.pid,
            "age_seconds": launch.age_seconds,
            "program": settings.launch.program,
            "log": launch.log.as_deref().unwrap_or("journal:nomad.service"),
            "settings_error": settings.error,
            "config_files": settings.files,
            "config_folders": settings.folders,
        });
        let own = json!({
            "raft_files": it.log_at().files(),
            "raft_log": it.is_up.then_some(&it.disk),
            "volume": it.volume,
            "more": more,
        });
        merged(it, own).serialize(to)
    }
}

#[derive(Default, Serialize)]
pub struct Cluster {
    #[serde(flatten)]
    pub advice: Advice,
    pub messages: CauseMessages,
    pub region: Option<String>,
    pub overview: String,
    /// The program on the `guide`, as `env` takes it.
    pub client: Vec<String>,
    /// The values that only the survey or the required way has.
    pub more: Option<More>,
    pub ways: JudgedProposals,
    pub forced: force::ForcedOutput,
    /// The `folder`, `archive` and contents (`holds`) of each safety copy, by host.
    pub safety_copies: SafetyCopies,
    pub late: fence::LateFenceOutput,
}

#[derive(Serialize)]
#[serde(untagged)]
pub enum More {
    Survey(Box<Survey>),
    Start { may_split: bool },
    Rejoin(Rejoin),
    Remove(Remove),
    Restore(Restore),
}

/// The params and losses of the proposed runbooks.
#[derive(Default, Serialize)]
pub struct Survey {
    pub waits_for: Vec<&'static str>,
    pub to_start: HostSet,
    pub start_loses: String,
    pub misplaced: bool,
    pub returning: HostSet,
    pub voting: Option<HostSet>,
    pub gone: HostSet,
    pub unknown_copies: HostSet,
    pub outsider: bool,
    pub to_restart: HostSet,
    pub fences: crate::raft::given_up::FencesOutput,
    pub repair: BrokenFileRepair,
}

/// The servers that must join, and the entries and IDs that leave Raft first.
#[derive(Default, Serialize)]
pub struct Rejoin {
    pub outside: HostSet,
    pub emptied: Vec<quorum::RaftMember>,
    pub in_the_way: Vec<String>,
}

/// The entries that leave Raft, the number of voters that stay, and the servers that still run.
#[derive(Default, Serialize)]
pub struct Remove {
    pub entries: Vec<quorum::RaftMember>,
    pub voters: usize,
    pub not_down: HostSet,
}

/// The snapshot, and what its restore gives up.
#[derive(Default, Serialize)]
pub struct Restore {
    pub index: u64,
    pub saved_at: u64,
    pub keys_lost: bool,
    pub warnings: String,
    pub seed: RestoreSeed,
}

/// The program on a server, as `env` takes it.
pub fn client(server: Option<&Server>) -> Vec<String> {
    let Some(env) = server.map(|it| &it.own.env) else { return Vec::new() };
    let variables = env.iter().map(|(name, value)| format!("{name}={}", value.as_deref().unwrap_or_default()));
    variables.chain(env.get("PROGRAM").cloned().flatten()).collect()
}

pub fn commands(survivor: Option<&Server>, late: &fence::LateFenceOutput) -> LateFenceCommands {
    LateFenceCommands {
        client: client(survivor),
        forget: ["server", "force-leave", &late.name].map(Into::into).into(),
        remove: ["operator", "raft", "remove-peer", "-peer-id", &late.id].map(Into::into).into(),
    }
}

pub fn examples() -> (Vec<Each>, Vec<Cluster>) {
    let all = [
        More::Survey(Box::default()),
        More::Start { may_split: false },
        More::Rejoin(Rejoin::default()),
        More::Remove(Remove::default()),
        More::Restore(Restore::default()),
    ];
    (
        vec![Each(crate::outputs::full_server())],
        all.map(|more| Cluster { advice: crate::outputs::full_advice(), more: Some(more), ..Cluster::default() })
            .into(),
    )
}

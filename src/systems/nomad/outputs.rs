//! The outputs of Nomad.

use serde::{Serialize, Serializer};
use serde_json::json;

use crate::cause::Cause;
use crate::findings::Findings;
use crate::nomad::model::{NomadDetails, NomadServer};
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
pub struct NomadServerOutputs(pub NomadServer);

impl Serialize for NomadServerOutputs {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let Self(server) = self;
        let NomadDetails { settings, config, launch, .. } = &server.own;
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
            "raft_files": server.log_at().files(),
            "raft_log": server.is_up.then_some(&server.disk),
            "volume": server.volume,
            "more": more,
        });
        merged(server, own).serialize(to)
    }
}

#[derive(Default, Serialize)]
pub struct NomadOutputs {
    #[serde(flatten)]
    pub advice: Advice,
    pub messages: CauseMessages,
    pub region: Option<String>,
    pub overview: String,
    /// The program on the `guide`, as `env` takes it.
    pub client: Vec<String>,
    /// The values that only the survey or the required way has.
    pub more: Option<NomadMoreOutputs>,
    pub ways: JudgedProposals,
    pub forced: force::ForcedOutput,
    /// The `folder`, `archive` and contents (`holds`) of each safety copy, by host.
    pub safety_copies: SafetyCopies,
    pub late: fence::LateFenceOutput,
}

#[derive(Serialize)]
#[serde(untagged)]
pub enum NomadMoreOutputs {
    Survey(Box<NomadSurvey>),
    Start { may_split: bool },
    Rejoin(NomadRejoinOutputs),
    Remove(NomadRemoveOutputs),
    Restore(NomadRestoreOutputs),
}

/// The params and losses of the proposed runbooks.
#[derive(Default, Serialize)]
pub struct NomadSurvey {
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
pub struct NomadRejoinOutputs {
    pub outside: HostSet,
    pub emptied: Vec<quorum::RaftMember>,
    pub in_the_way: Vec<String>,
}

/// The entries that leave Raft, the number of voters that stay, and the servers that still run.
#[derive(Default, Serialize)]
pub struct NomadRemoveOutputs {
    pub entries: Vec<quorum::RaftMember>,
    pub voters: usize,
    pub not_down: HostSet,
}

/// The snapshot, and what its restore gives up.
#[derive(Default, Serialize)]
pub struct NomadRestoreOutputs {
    pub index: u64,
    pub saved_at: u64,
    pub keys_lost: bool,
    pub warnings: String,
    pub seed: RestoreSeed,
}

/// The program on a server, as `env` takes it.
pub fn client(server: Option<&NomadServer>) -> Vec<String> {
    let Some(env) = server.map(|server| &server.own.env) else { return Vec::new() };
    let variables = env.iter().map(|(name, value)| format!("{name}={}", value.as_deref().unwrap_or_default()));
    variables.chain(env.get("PROGRAM").cloned().flatten()).collect()
}

pub fn commands(survivor: Option<&NomadServer>, late: &fence::LateFenceOutput) -> LateFenceCommands {
    LateFenceCommands {
        client: client(survivor),
        forget: ["server", "force-leave", &late.name].map(Into::into).into(),
        remove: ["operator", "raft", "remove-peer", "-peer-id", &late.id].map(Into::into).into(),
    }
}

pub fn examples() -> (Vec<NomadServerOutputs>, Vec<NomadOutputs>) {
    let all = [
        NomadMoreOutputs::Survey(Box::default()),
        NomadMoreOutputs::Start { may_split: false },
        NomadMoreOutputs::Rejoin(NomadRejoinOutputs::default()),
        NomadMoreOutputs::Remove(NomadRemoveOutputs::default()),
        NomadMoreOutputs::Restore(NomadRestoreOutputs::default()),
    ];
    (
        vec![NomadServerOutputs(crate::outputs::full_server())],
        all.map(|more| NomadOutputs {
            advice: crate::outputs::full_advice(),
            more: Some(more),
            ..NomadOutputs::default()
        })
        .into(),
    )
}

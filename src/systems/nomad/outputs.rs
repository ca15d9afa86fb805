//! The promised outputs and targets of Nomad. They are flat, so each plan writes its own part of them.

use serde::{Serialize, Serializer};
use serde_json::json;

use super::model::{NomadDetails, NomadRegion, NomadServer, NomadServers};
use super::recovery::add_servers::NomadAddPlan;
use super::recovery::checks::NomadProofPlan;
use super::recovery::command;
use super::recovery::fence::{NomadFencePlan, NomadReturnedPlan};
use super::recovery::force_quorum::NomadForcePlan;
use super::recovery::new_address::NomadReaddressPlan;
use super::recovery::rejoin::NomadRejoinPlan;
use super::recovery::remove_servers::NomadRemovePlan;
use super::recovery::restore::NomadRestorePlan;
use super::recovery::rolling_restart::NomadRestartPlan;
use super::recovery::start::{NomadAskPlan, NomadStartPlan};
use super::{Nomad, words};
use crate::cause::Cause;
use crate::findings::Findings;
use crate::outputs::{CauseMessages, merged};
use crate::proposal::JudgedProposals;
use crate::raft::broken::BrokenFileRepair;
use crate::raft::safety_copy::SafetyCopies;
use crate::raft::seed::RestoreSeed;
use crate::raft::{fence, force, restart, seed};
use crate::recovery::Promised;
use crate::system::{Inspection, InspectionRequest};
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

#[derive(Default, Serialize)]
pub struct NomadTargets {
    /// The server that the others join.
    pub guide: Option<String>,
    /// The server that starts with the backup of a restore.
    pub founder: Option<String>,
    /// The server that starts before a restore, empty, to show that no cluster is in reach.
    pub scout: Option<String>,
    /// The servers that must vote in the end.
    pub awaited: HostSet,
    /// The servers that already know the leader.
    pub following: HostSet,
    /// The servers that stop while the unknown copies are asked.
    pub paused: HostSet,
    /// The servers that start alone, to tell their last entry.
    pub to_ask: HostSet,
    /// The newest copy, if it can only be read while it runs and no start can elect it.
    pub to_keep_running: HostSet,
    /// The servers to stop. A rejoin moves their data aside.
    pub to_stop: HostSet,
    /// The servers that start together.
    pub first: HostSet,
    /// The servers that start once there is a leader.
    pub later: HostSet,
    /// The servers to start that Raft no longer has.
    pub removed: HostSet,
    /// The servers whose writes a rejoin may lose.
    pub given_up: HostSet,
    #[serde(flatten)]
    pub restore: seed::RestoreTargets,
    #[serde(flatten)]
    pub force: force::ForceTargets,
    #[serde(flatten)]
    pub restart: restart::RestartTargets,
}

/// The outputs that a survey and every way begin with.
pub(super) fn common(request: &InspectionRequest<'_, Nomad>, region: &NomadRegion) -> Inspection<Nomad> {
    let overview = if request.earlier.is_none() { words::overview(region) } else { String::new() };
    Inspection {
        cluster: NomadOutputs { region: region.name.clone(), overview, ..NomadOutputs::default() },
        targets: NomadTargets { awaited: request.params.named.clone(), ..NomadTargets::default() },
        ..Inspection::default()
    }
}

/// Adds the outputs of each server, and the program on the guide.
pub(super) fn with_servers(mut outputs: Inspection<Nomad>, mut servers: NomadServers) -> Inspection<Nomad> {
    outputs.cluster.client = servers.named(outputs.targets.guide.as_ref()).map(command).unwrap_or_default();
    // a lost server may come back as a client, whose service stays
    for server in servers.iter_mut().filter(|server| outputs.cluster.late.due && !server.own.is_server) {
        server.has_service = false;
    }
    Inspection { servers: servers.all.into_iter().map(NomadServerOutputs).collect(), ..outputs }
}

/// Also writes the targets that follow from the advice. A plan may then choose others.
fn write_advice(advice: Advice, outputs: &mut Inspection<Nomad>) {
    outputs.targets.guide.clone_from(&advice.newest);
    outputs.targets.following.clone_from(&advice.are.with_leader);
    outputs.cluster.advice = advice;
}

impl Promised<Nomad> for NomadProofPlan {
    fn write(self, outputs: &mut Inspection<Nomad>) {
        write_advice(self.advice, outputs);
        outputs.targets.awaited = self.awaited;
    }
}

impl Promised<Nomad> for NomadAskPlan {
    fn write(self, outputs: &mut Inspection<Nomad>) {
        write_advice(self.advice, outputs);
        outputs.targets.to_ask = self.to_ask;
        outputs.targets.paused = self.paused;
        outputs.targets.restore.leaderless = self.leaderless;
    }
}

impl Promised<Nomad> for NomadStartPlan {
    fn write(self, outputs: &mut Inspection<Nomad>) {
        write_advice(self.advice, outputs);
        outputs.cluster.more = Some(NomadMoreOutputs::Start { may_split: self.may_split });
        outputs.cluster.safety_copies = self.safety_copies;
        outputs.targets.guide = self.guide;
        outputs.targets.to_stop = self.to_stop;
        outputs.targets.first = self.first;
        outputs.targets.later = self.later;
        outputs.targets.removed = self.removed;
        outputs.targets.to_keep_running = self.to_keep_running;
        outputs.targets.awaited = self.awaited;
        outputs.targets.force.to_back_up = self.to_back_up;
    }
}

impl Promised<Nomad> for NomadAddPlan {
    fn write(self, outputs: &mut Inspection<Nomad>) {
        write_advice(self.advice, outputs);
    }
}

impl Promised<Nomad> for NomadRejoinPlan {
    fn write(self, outputs: &mut Inspection<Nomad>) {
        write_advice(self.advice, outputs);
        let Self { outside, emptied, in_the_way, .. } = self;
        outputs.cluster.more = Some(NomadMoreOutputs::Rejoin(NomadRejoinOutputs { outside, emptied, in_the_way }));
        outputs.cluster.safety_copies = self.safety_copies;
        outputs.targets.to_stop = self.to_stop;
        outputs.targets.given_up = self.given_up;
        outputs.targets.force.to_back_up = self.to_back_up;
    }
}

impl Promised<Nomad> for NomadRestartPlan {
    fn write(self, outputs: &mut Inspection<Nomad>) {
        write_advice(self.advice, outputs);
        outputs.needs = self.named;
        outputs.targets.awaited = self.targets.all();
        outputs.targets.restart = self.targets;
    }
}

impl Promised<Nomad> for NomadRemovePlan {
    fn write(self, outputs: &mut Inspection<Nomad>) {
        write_advice(self.advice, outputs);
        let Self { entries, voters, not_down, .. } = self;
        outputs.cluster.more = Some(NomadMoreOutputs::Remove(NomadRemoveOutputs { entries, voters, not_down }));
        outputs.targets.to_stop = self.to_stop;
        outputs.targets.awaited = self.awaited;
    }
}

impl Promised<Nomad> for NomadReaddressPlan {
    fn write(self, outputs: &mut Inspection<Nomad>) {
        write_advice(self.advice, outputs);
        outputs.cluster.safety_copies = self.safety_copies;
        outputs.targets.awaited = self.moved;
        outputs.targets.force.to_back_up = self.to_back_up;
    }
}

impl Promised<Nomad> for NomadForcePlan {
    fn write(self, outputs: &mut Inspection<Nomad>) {
        write_advice(self.advice, outputs);
        outputs.needs.clone_from(&self.survivors);
        outputs.deferred.append(&self.forced.needless);
        outputs.cluster.forced = self.forced;
        outputs.cluster.safety_copies = self.safety_copies;
        outputs.targets.guide.clone_from(&self.targets.newest);
        outputs.targets.awaited = self.survivors;
        outputs.targets.force = self.targets;
    }
}

impl Promised<Nomad> for NomadReturnedPlan {
    fn write(self, outputs: &mut Inspection<Nomad>) {
        write_advice(self.advice, outputs);
        outputs.deferred.append(&self.forced.needless);
        outputs.cluster.forced = self.forced;
        outputs.targets.force = self.targets;
    }
}

impl Promised<Nomad> for NomadFencePlan {
    fn write(self, outputs: &mut Inspection<Nomad>) {
        write_advice(self.advice, outputs);
        outputs.cluster.late = self.late;
    }
}

impl Promised<Nomad> for NomadRestorePlan {
    fn write(self, outputs: &mut Inspection<Nomad>) {
        write_advice(self.advice, outputs);
        let Self { index, saved_at, keys_lost, warnings, seed, .. } = self;
        outputs.cluster.more =
            Some(NomadMoreOutputs::Restore(NomadRestoreOutputs { index, saved_at, keys_lost, warnings, seed }));
        outputs.cluster.forced.note = self.note;
        outputs.targets.founder = self.founder;
        outputs.targets.guide = self.guide;
        outputs.targets.scout = self.scout;
        outputs.targets.following = outputs.targets.following.without(&self.targets.emptied);
        outputs.targets.awaited.clone_from(&self.targets.restored);
        outputs.targets.restore = self.targets;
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

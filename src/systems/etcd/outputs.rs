//! The promised outputs and targets of etcd. They are flat, so each plan writes its own part of them.

use serde::{Serialize, Serializer};
use serde_json::{Value as Json, json};

use super::cluster::EtcdCluster;
use super::given_up::{EtcdNote, KeptEtcdCopy};
use super::model::EtcdServer;
use super::recovery::compact::EtcdCompactPlan;
use super::recovery::fence::{EtcdFencePlan, EtcdReturnedPlan};
use super::recovery::force_quorum::EtcdForcePlan;
use super::recovery::new_cluster::NewEtcdCluster;
use super::recovery::replace_member::EtcdReplacePlan;
use super::recovery::restore::EtcdRestorePlan;
use super::recovery::rolling_restart::EtcdRestartPlan;
use super::recovery::settings::EtcdSettingsPlan;
use super::recovery::start::EtcdStartPlan;
use super::refusals::EtcdProblem;
use super::{Etcd, survey};
use crate::cause::Cause;
use crate::findings::Findings;
use crate::outputs::CauseMessages;
use crate::proposal::JudgedProposals;
use crate::raft::restart;
use crate::recovery::Promised;
use crate::refusal::Refusals;
use crate::system::Inspection;
use refloat_quorum::{self as quorum, Advice, HostSet};

/// The causes beside those of Raft, in the order in which they are shown.
const CAUSES: &[Cause] = &[Cause::NOT_MANAGED, Cause::LOGIN, Cause::CORRUPT];

pub fn messages(found: &Findings) -> CauseMessages {
    CauseMessages::of(found, &[crate::outputs::RAFT_CAUSES, CAUSES], super::causes::DECLARED)
}

#[derive(Default, Serialize)]
pub struct EtcdOutputs {
    #[serde(flatten)]
    pub advice: Advice,
    pub messages: CauseMessages,
    /// The reason why the way does not fit the outage; otherwise empty.
    pub needless: Refusals,
    /// The values that only this way or the survey has.
    pub plan: Option<EtcdPlanOutput>,
    pub ways: JudgedProposals,
}

#[derive(Serialize)]
#[serde(untagged)]
pub enum EtcdPlanOutput {
    Survey(Box<EtcdSurvey>),
    Settings { table: String },
    Replace { removed: Vec<refloat_facts::etcd::WalMember>, members: String },
    NewCluster(Box<NewClusterOutput>),
    Fence { due: bool },
}

/// The params and losses of the proposed runbooks.
#[derive(Default, Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "they are outputs")]
pub struct EtcdSurvey {
    pub replace_loses: String,
    pub replace_risks: HostSet,
    pub hosts: Vec<Json>,
    pub over_quota: bool,
    pub start_loses: String,
    pub returning: HostSet,
    pub learners: HostSet,
    pub best: HostSet,
    pub replace: HostSet,
    pub gone: Vec<String>,
    pub force: bool,
    pub split: bool,
    pub no_data: bool,
    pub able: HostSet,
    pub doubtful: HostSet,
    pub lost: Option<HostSet>,
    pub salvage: Option<EtcdSalvage>,
    pub to_restart: HostSet,
    pub fences: crate::raft::given_up::FencesOutput,
}

/// A sound database from which a new cluster can start.
#[derive(Default, Serialize)]
pub struct EtcdSalvage {
    pub host: String,
    pub file: String,
    /// Its last entry, and that of the WAL beside it if that is later.
    pub index: u64,
    pub log_index: Option<u64>,
}

/// A new cluster. `kept`, the folder `work` and the `spent` copies are those of a forced quorum.
#[derive(Default, Serialize)]
pub struct NewClusterOutput {
    pub members: String,
    pub bumps: bool,
    pub next: Option<&'static str>,
    pub kept: Option<KeptEtcdCopy>,
    pub work: Option<String>,
    pub spent: HostSet,
    /// The note for a fence by another run.
    pub note: EtcdNote,
    /// The sentence on how to keep the silent members away.
    pub keep_away: Option<String>,
}

#[derive(Default, Serialize)]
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
    pub restart: restart::RestartTargets,
}

/// The outputs that a survey and every way have.
pub(super) fn common(cluster: &EtcdCluster<'_>) -> Inspection<Etcd> {
    let targets = EtcdTargets {
        best: cluster.advice.newest.clone(),
        guide: cluster.guide.clone(),
        silent: cluster.advice.are.silent.clone(),
        known: cluster.known.clone(),
        intact: cluster.copies.intact.clone(),
        learners: cluster.learners.clone(),
        returning: cluster.returning.clone(),
        moved: cluster.moved.clone(),
        ..EtcdTargets::default()
    };
    let cluster = EtcdOutputs { advice: cluster.advice.clone(), ..EtcdOutputs::default() };
    Inspection { cluster, targets, ..Inspection::default() }
}

/// Adds the causes to the outputs of a way. They go by the advice and the targets that its plan has left.
pub(super) fn with_messages(mut cluster: EtcdCluster<'_>, mut outputs: Inspection<Etcd>) -> Inspection<Etcd> {
    cluster.advice.clone_from(&outputs.cluster.advice);
    cluster.returning.clone_from(&outputs.targets.returning);
    outputs.cluster.messages = messages(&survey::findings(&cluster));
    outputs
}

/// Leaves reasons to a later step of the runbook, which reads them as `needless`.
fn defer(needless: Refusals, outputs: &mut Inspection<Etcd>) {
    outputs.deferred.append(&needless);
    outputs.cluster.needless = needless;
}

impl Promised<Etcd> for EtcdSettingsPlan {
    fn write(self, outputs: &mut Inspection<Etcd>) {
        defer(self.needless, outputs);
        outputs.cluster.advice.summary.clear();
        outputs.cluster.plan = Some(EtcdPlanOutput::Settings { table: self.table });
    }
}

impl Promised<Etcd> for EtcdStartPlan {
    fn write(self, outputs: &mut Inspection<Etcd>) {
        defer(self.needless, outputs);
        outputs.targets.to_stop = self.to_stop;
        outputs.targets.to_back_up = self.to_back_up;
        outputs.targets.given_up = self.given_up;
        outputs.targets.first = self.first;
        outputs.targets.moved = self.moved;
        outputs.targets.learners = self.promoted;
        outputs.targets.serving = self.serving;
    }
}

impl Promised<Etcd> for EtcdRestartPlan {
    fn write(self, outputs: &mut Inspection<Etcd>) {
        defer(self.needless, outputs);
        outputs.needs = self.named;
        outputs.targets.restart = self.targets;
        outputs.targets.serving = self.serving;
    }
}

impl Promised<Etcd> for EtcdReplacePlan {
    fn write(self, outputs: &mut Inspection<Etcd>) {
        defer(self.needless, outputs);
        outputs.cluster.plan = Some(EtcdPlanOutput::Replace { removed: self.removed, members: self.members });
        outputs.targets.guide = self.guide;
        outputs.targets.fresh = self.fresh;
        outputs.targets.to_stop = self.to_stop;
        outputs.targets.given_up = self.given_up;
        outputs.targets.serving = self.serving;
    }
}

impl Promised<Etcd> for EtcdCompactPlan {
    fn write(self, outputs: &mut Inspection<Etcd>) {
        defer(self.needless, outputs);
        outputs.targets.working = self.working;
        outputs.targets.serving = self.serving;
    }
}

impl Promised<Etcd> for EtcdForcePlan {
    fn write(self, outputs: &mut Inspection<Etcd>) {
        defer(self.needless, outputs);
        let plan =
            NewClusterOutput { work: self.work, spent: self.spent, ..new_cluster(self.new, &mut outputs.targets) };
        outputs.needs = self.needs;
        outputs.cluster.plan = Some(EtcdPlanOutput::NewCluster(Box::new(plan)));
        outputs.targets.given_up = self.given_up;
    }
}

impl Promised<Etcd> for EtcdRestorePlan {
    fn write(self, outputs: &mut Inspection<Etcd>) {
        defer(self.needless, outputs);
        outputs.cluster.plan = Some(EtcdPlanOutput::NewCluster(Box::new(new_cluster(self.new, &mut outputs.targets))));
        outputs.targets.given_up = self.given_up;
    }
}

/// Writes the targets of a new cluster, and returns its output `plan`.
fn new_cluster(new: NewEtcdCluster, targets: &mut EtcdTargets) -> NewClusterOutput {
    targets.guide = new.guide;
    targets.serving.clone_from(&new.hosts);
    targets.working.clone_from(&new.hosts);
    targets.fresh = new.hosts;
    NewClusterOutput {
        members: new.members,
        bumps: new.bumps,
        next: new.is_partial.then_some("not all hosts are members: `refloat diagnose` says how to add them again"),
        kept: new.note.kept.clone(),
        note: new.note,
        keep_away: new.keep_away,
        ..NewClusterOutput::default()
    }
}

impl Promised<Etcd> for EtcdFencePlan {
    fn write(self, outputs: &mut Inspection<Etcd>) {
        outputs.cluster.plan = self.due.map(|due| EtcdPlanOutput::Fence { due });
        if let Some(advice) = self.advice {
            outputs.cluster.advice = advice;
        }
    }
}

impl Promised<Etcd> for EtcdReturnedPlan {
    fn write(self, outputs: &mut Inspection<Etcd>) {
        defer(self.needless, outputs);
        let plan = NewClusterOutput { kept: self.note.kept.clone(), note: self.note, ..NewClusterOutput::default() };
        outputs.cluster.plan = Some(EtcdPlanOutput::NewCluster(Box::new(plan)));
        outputs.targets = EtcdTargets {
            guide: self.guide,
            known: self.members.clone(),
            fresh: self.members,
            silent: self.to_fence,
            ..EtcdTargets::default()
        };
    }
}

impl Serialize for EtcdProblem {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.collect_str(self)
    }
}

/// A line of the survey's table.
pub fn row(server: &EtcdServer, row: &quorum::SurveyRow, advice: &Advice, copies: &quorum::RankedCopies) -> Json {
    let why = match &row.why {
        _ if server.is_in(&copies.foreign) && !server.condition.full => "another history",
        _ if server.is_in(advice.cause(Cause::NO_ANSWER)) => "it does not answer",
        _ if server.is_in(&copies.broken) && server.is_copy() => "removed from the cluster",
        why => why,
    };
    let is_asked = row.reachable && server.own.problem.is_none() || server.subject.running;
    json!({
        "member": row.server,
        "reachable": row.reachable,
        "running": is_asked.then_some(server.subject.running),
        "voter": row.voter,
        "leader": if is_asked && !server.live.closed { row.leader } else { None },
        "index": server.own.disk.index.filter(|index| *index > 0),
        "why": why,
    })
}

pub fn examples() -> Vec<EtcdOutputs> {
    let all = [
        EtcdPlanOutput::Survey(Box::new(EtcdSurvey { salvage: Some(EtcdSalvage::default()), ..EtcdSurvey::default() })),
        EtcdPlanOutput::Settings { table: String::new() },
        EtcdPlanOutput::Replace { removed: Vec::new(), members: String::new() },
        EtcdPlanOutput::NewCluster(Box::default()),
        EtcdPlanOutput::Fence { due: false },
    ];
    all.map(|plan| EtcdOutputs { advice: crate::outputs::full_advice(), plan: Some(plan), ..EtcdOutputs::default() })
        .into()
}

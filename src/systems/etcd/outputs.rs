//! The outputs of etcd.

use serde::{Deserialize, Serialize, Serializer};
use serde_json::{Value as Json, json};

use crate::cause::Cause;
use crate::etcd::model::EtcdServer;
use crate::etcd::refusals::EtcdProblem;
use crate::findings::Findings;
use crate::outputs::CauseMessages;
use crate::proposal::JudgedProposals;
use crate::refusal::Refusals;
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
    pub note: crate::etcd::given_up::EtcdNote,
    /// The sentence on how to keep the silent members away.
    pub keep_away: Option<String>,
}

/// The end of the newest copy, and the mark of its start.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct KeptEtcdCopy {
    pub term: Option<u64>,
    pub index: Option<u64>,
    pub mark: Option<String>,
}

impl Serialize for EtcdProblem {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.collect_str(self)
    }
}

/// A line of the survey's table.
pub fn row(it: &EtcdServer, row: &quorum::SurveyRow, advice: &Advice, copies: &quorum::RankedCopies) -> Json {
    let why = match &row.why {
        _ if it.is_in(&copies.foreign) && !it.condition.full => "another history",
        _ if it.is_in(advice.cause(Cause::NO_ANSWER)) => "it does not answer",
        _ if it.is_in(&copies.broken) && it.is_copy() => "removed from the cluster",
        why => why,
    };
    let is_asked = row.reachable && it.own.problem.is_none() || it.subject.running;
    json!({
        "member": row.server,
        "reachable": row.reachable,
        "running": is_asked.then_some(it.subject.running),
        "voter": row.voter,
        "leader": row.leader.filter(|_| is_asked && !it.live.closed),
        "index": it.own.disk.index.filter(|index| *index > 0),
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

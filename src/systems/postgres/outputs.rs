//! The outputs of PostgreSQL.

use serde::{Serialize, Serializer};
use serde_json::{Value as Json, json};

use crate::cause::Cause;
use crate::findings::Findings;
use crate::outputs::CauseMessages;
use crate::postgres::advice::PostgresAdvice;
use crate::postgres::advice::view::PostgresView;
use crate::postgres::model::{BlockingSession, PostgresServer, RejoinMethod};
use crate::postgres::survey;
use crate::postgres::words;
use crate::proposal::JudgedProposals;
use crate::raft::given_up::FencesOutput;
use crate::refusal::Refusals;
use refloat_quorum::{HostSet, QuorumHealth};

/// The causes in the order in which they are shown.
const CAUSES: &[Cause] = &[
    Cause::WAITS_FOR,
    Cause::DAMAGED,
    Cause::MANAGED,
    Cause::UNREAD,
    Cause::NOT_ASKED,
    Cause::TWO_PRIMARIES,
    Cause::NEWER_DATA,
    Cause::TWO_HISTORIES,
    Cause::ROLLED_BACK,
    Cause::NOT_COMPARED,
    Cause::SILENT,
    Cause::UNLISTED,
    Cause::PARTITION,
    Cause::LOGIN,
    Cause::DISK_FULL,
    Cause::UNMOUNTED,
    Cause::FILE_ACCESS,
    Cause::NO_ANSWER,
    Cause::REQUESTS_HANG,
    Cause::REQUESTS_FAIL,
    Cause::UNBOUND,
    Cause::LOCK_QUEUE,
    Cause::CONNECTIONS_FULL,
    Cause::CERTIFICATE_EXPIRED,
    Cause::WRAPAROUND,
    Cause::ARCHIVE_FAILS,
    Cause::ARCHIVE_GAP,
    Cause::REPMGR,
    Cause::CRASH,
    Cause::ELECTION,
    Cause::CANNOT_LEAD,
    Cause::NOT_INSTALLED,
    Cause::OTHER_CLUSTER,
    Cause::MORE_CLUSTERS,
    Cause::NO_DATA,
    Cause::COMMITS_WAIT,
    Cause::RELEASED,
    Cause::DELAYED,
    Cause::READ_ONLY,
    Cause::PAUSED,
    Cause::REPLAY_BLOCKED,
    Cause::LAG,
    Cause::IDLE_SLOT,
    Cause::MISSING,
    Cause::MANAGER_STOPPED,
    Cause::MANAGER_PAUSED,
    Cause::ASYNCHRONOUS,
];

#[derive(Default, Serialize)]
pub struct PostgresOutputs {
    pub summary: String,
    pub survey: Option<PostgresSurvey>,
    pub ways: JudgedProposals,
    pub members: Option<PostgresMembersOutput>,
    pub in_charge: bool,         // no other program is, and the servers can be read
    pub needless: Refusals,      // why the way does not fit the outage
    pub question: String,        // empty if nobody has to agree
    pub primary: PostgresServer, // the server that leads afterwards
    pub plan: Option<PostgresPlanOutput>,
    pub patroni: PatroniOutput,
}

/// The params and losses of the runbooks that a survey proposes under Patroni.
#[derive(Default, Serialize)]
pub struct PatroniOutput {
    pub to_start: HostSet,
    pub to_rebuild: Option<String>,
    pub own_writes: bool,
    pub promote: Option<String>,
}

#[derive(Serialize)]
#[serde(untagged)]
pub enum PostgresPlanOutput {
    Rejoin(RejoinOutput),
    Failover(FailoverOutput),
    Cancel(BlockingSession),
    Promoted { served: HostSet, release: bool },
    Fence { due: bool, has_written: bool, loses: bool },
}

/// The way back of a server, with its name and slot as a standby.
#[derive(Default, Serialize)]
pub struct RejoinOutput {
    pub by: RejoinMethod,
    pub sets_aside: bool,
    pub stops: bool,
    pub name: String,
    pub slot: String,
}

/// The servers that must be shown to be down, the slots to make, and the other standbys.
#[derive(Default, Serialize)]
pub struct FailoverOutput {
    pub cut_off: HostSet,
    /// Their names and addresses, and the sentence on how to keep them away.
    pub away: Vec<String>,
    pub keep_away: Option<String>,
    pub slots: String,
    pub standbys: HostSet,
}

/// The outputs of `postgres/members`.
#[derive(Default, Serialize)]
pub struct PostgresMembersOutput {
    pub servers: Vec<crate::members::MembersEntry>,
    pub without: HostSet,
    pub caveat: Option<String>,
}

/// The outputs of `postgres/survey`.
#[derive(Default, Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "they are outputs")]
pub struct PostgresSurvey {
    pub state: QuorumHealth,
    pub serves: bool,
    pub summary: String,
    pub hosts: Vec<Json>,
    pub causes: CauseMessages,
    pub primary: Option<String>,
    pub waits_for: Vec<String>,
    pub to_start: HostSet,
    pub start_loses: HostSet,
    pub to_point: Option<String>,
    pub to_rebuild: Option<String>,
    pub own_writes: bool,
    pub release_commits: bool,
    pub require_standbys: bool,
    pub promote: Option<String>,
    pub failed: Option<String>,
    pub failover_loses: HostSet,
    pub discard: bool,
    pub new_copy: bool,
    pub uncompared: bool,
    pub to_restart: HostSet,
    /// The process that holds others up.
    pub blocker: Option<u32>,
    pub fences: FencesOutput,
}

impl Serialize for RejoinMethod {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.collect_str(self)
    }
}

/// A line of the survey's table.
fn row(view: &PostgresView<'_>, server: &PostgresServer) -> Json {
    let known = view.installed.has(server);
    let intact = view.copies.has(server) || view.foreign.has(server);
    json!({
        "server": server.name,
        "reachable": server.reachable,
        "running": known.then_some(server.running),
        "role": known.then_some(server.role),
        "follows": (view.standbys.has(server) && !view.fed.has(server)).then(|| view.following.has(server)),
        "timeline": intact.then_some(server.timeline),
        "position": intact.then_some(server.last_record),
        "position_text": intact.then_some(&server.lsn),
        "why": if view.following.has(server) { "" } else { &server.why },
    })
}

impl PostgresSurvey {
    pub fn of(view: &PostgresView<'_>, advice: &PostgresAdvice<'_>, found: &Findings, fences: FencesOutput) -> Self {
        let mut causes = CauseMessages::of(found, &[CAUSES], super::causes::DECLARED);
        if view.managed.any(|server| server.patroni.is_some()) {
            causes.0.values_mut().for_each(|text| *text = words::through_patroni(text));
        }
        Self {
            fences,
            state: advice.state,
            serves: advice.serves,
            summary: words::summary(view, advice),
            hosts: view.up.and(&[&view.silent]).each(|server| row(view, server)),
            causes,
            primary: view.head.first_name(),
            waits_for: survey::waiting(view).1.iter().map(|store| format!("{store}/survey")).collect(),
            to_start: advice.to_start.names(),
            start_loses: advice.start_loses.names(),
            failover_loses: advice.failover_loses.names(),
            to_point: advice.to_point.first_name(),
            to_rebuild: advice.to_rebuild.first_name(),
            promote: advice.promote.first_name(),
            failed: advice.failed.first_name(),
            own_writes: advice.own_writes,
            release_commits: advice.release_commits,
            require_standbys: advice.require_standbys,
            new_copy: advice.new_copy,
            discard: view.damaged.some(),
            uncompared: view.uncompared.has(advice.to_rebuild.one()),
            to_restart: survey::unbound(view).names(),
            blocker: survey::blocker(view).map(|session| session.pid),
        }
    }
}

pub fn examples() -> Vec<PostgresOutputs> {
    let all = [
        PostgresPlanOutput::Rejoin(RejoinOutput::default()),
        PostgresPlanOutput::Failover(FailoverOutput::default()),
        PostgresPlanOutput::Cancel(BlockingSession::default()),
        PostgresPlanOutput::Promoted { served: HostSet::new(), release: false },
        PostgresPlanOutput::Fence { due: false, has_written: false, loses: false },
    ];
    all.map(|plan| PostgresOutputs {
        survey: Some(PostgresSurvey::default()),
        members: Some(PostgresMembersOutput::default()),
        plan: Some(plan),
        ..PostgresOutputs::default()
    })
    .into()
}

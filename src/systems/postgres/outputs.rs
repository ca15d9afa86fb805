//! The promised outputs and targets of PostgreSQL, and the place of each recovery's plan in them.

use serde::Serialize;
use serde_json::{Value as Json, json};

use super::advice::PostgresAdvice;
use super::advice::view::PostgresView;
use super::model::{BlockingSession, PostgresServer};
use super::recovery::cancel_query::PostgresCancelPlan;
use super::recovery::failover::{ChosenStandby, FailoverOutput, PostgresFailoverPlan};
use super::recovery::fence::{PostgresFencePlan, PostgresReturnedPlan};
use super::recovery::guards::{self, PlanIfInCharge};
use super::recovery::patroni_rejoin::PatroniRejoinPlan;
use super::recovery::patroni_start::PatroniStartPlan;
use super::recovery::promotion::{PostgresPromotePlan, PostgresPromotedPlan, PromotedPrimary};
use super::recovery::rejoin::{PostgresRejoinPlan, RejoinOutput};
use super::recovery::restart::PostgresRestartPlan;
use super::recovery::start::PostgresStartPlan;
use super::recovery::synchronous::PostgresSynchronousPlan;
use super::{Postgres, recovery, survey, words};
use crate::cause::Cause;
use crate::findings::Findings;
use crate::outputs::CauseMessages;
use crate::proposal::JudgedProposals;
use crate::raft::given_up::FencesOutput;
use crate::recovery::{Case, Promised};
use crate::refusal::Refusals;
use crate::system::Inspection;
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
    Cause::STARTING,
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

/// A line of the survey's table.
fn row(view: &PostgresView<'_>, server: &PostgresServer) -> Json {
    let known = view.installed.has(server);
    let intact = view.copies.has(server) || view.foreign.has(server);
    json!({
        "server": server.name,
        "reachable": server.reachable,
        "running": known.then_some(server.running),
        "role": known.then_some(server.role),
        "follows": (view.standbys.but(&[&view.fed, &view.standby_leader]).has(server)).then(|| view.following.has(server)),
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
            discard: view.must_discard(),
            uncompared: view.uncompared.has(advice.to_rebuild.one()),
            to_restart: survey::unbound(view).names(),
            blocker: survey::blocker(view).map(|session| session.pid),
        }
    }
}

#[derive(Default, Serialize)]
pub struct PostgresTargets {
    /// The reachable hosts.
    pub up: HostSet,
    /// The unreachable hosts.
    pub silent: HostSet,
    /// The hosts that have the server installed.
    pub installed: HostSet,
    /// The servers with a copy of the data.
    pub copies: HostSet,
    /// The primary.
    pub leader: Option<String>,
    /// The standby to promote.
    pub candidate: Option<String>,
    /// The server that lends its `primary_conninfo` to a rejoin.
    pub donor: Option<String>,
    /// The other standbys in a failover.
    pub followers: HostSet,
    /// The servers to start.
    pub to_start: HostSet,
    /// The servers to restart.
    pub to_restart: HostSet,
    /// The standbys to point at the new primary.
    pub to_point: HostSet,
    /// The servers to fence.
    pub to_fence: HostSet,
    /// The standbys that must follow in the end.
    pub to_await: HostSet,
}

/// The outputs that a survey and every way have.
pub(super) fn common(case: &Case<'_, Postgres>) -> Inspection<Postgres> {
    let view = recovery::view(case);
    let cluster = PostgresOutputs {
        in_charge: guards::against_direct_change(&view).is_empty(),
        primary: view.head.one().clone(),
        ..PostgresOutputs::default()
    };
    let targets = PostgresTargets {
        up: view.up.names(),
        silent: view.silent.names(),
        installed: view.installed.names(),
        copies: view.copies.names(),
        leader: view.head.first_name(),
        to_start: view.stopped.names(),
        ..PostgresTargets::default()
    };
    Inspection { cluster, targets, ..Inspection::default() }
}

impl<P: Promised<Postgres>> Promised<Postgres> for PlanIfInCharge<P> {
    fn write(self, outputs: &mut Inspection<Postgres>) {
        outputs.cluster.in_charge = matches!(self, Self::Planned(_));
        match self {
            Self::Planned(plan) => plan.write(outputs),
            Self::Refused { needless } => outputs.cluster.needless = needless,
        }
    }
}

impl Promised<Postgres> for PostgresMembersOutput {
    fn write(self, outputs: &mut Inspection<Postgres>) {
        outputs.cluster.members = Some(self);
    }
}

impl Promised<Postgres> for PostgresStartPlan {
    fn write(self, outputs: &mut Inspection<Postgres>) {
        outputs.cluster.needless = self.needless;
        outputs.cluster.question = self.question;
    }
}

impl Promised<Postgres> for PostgresRestartPlan {
    fn write(self, outputs: &mut Inspection<Postgres>) {
        outputs.cluster.needless = self.needless;
        outputs.targets.to_restart = self.to_restart;
    }
}

impl Promised<Postgres> for PostgresCancelPlan {
    fn write(self, outputs: &mut Inspection<Postgres>) {
        outputs.cluster.needless = self.needless;
        outputs.cluster.question = self.question;
        outputs.cluster.plan = Some(PostgresPlanOutput::Cancel(self.blocker));
    }
}

impl Promised<Postgres> for PostgresSynchronousPlan {
    fn write(self, outputs: &mut Inspection<Postgres>) {
        outputs.cluster.needless = self.needless;
    }
}

impl Promised<Postgres> for PostgresRejoinPlan {
    fn write(self, outputs: &mut Inspection<Postgres>) {
        outputs.cluster.needless = self.needless;
        outputs.cluster.question = self.question;
        outputs.cluster.plan = self.output.map(PostgresPlanOutput::Rejoin);
        outputs.targets.donor = self.donor;
    }
}

impl Promised<Postgres> for PostgresFailoverPlan {
    fn write(self, outputs: &mut Inspection<Postgres>) {
        outputs.needs = self.needs;
        self.chosen.write(outputs);
    }
}

impl Promised<Postgres> for ChosenStandby {
    fn write(self, outputs: &mut Inspection<Postgres>) {
        outputs.cluster.needless = self.needless;
        outputs.cluster.question = self.question;
        outputs.cluster.primary = self.new_primary;
        outputs.cluster.plan = Some(PostgresPlanOutput::Failover(self.output));
        outputs.targets.candidate = self.targets.candidate;
        outputs.targets.followers = self.targets.followers;
        outputs.targets.to_fence = self.targets.to_fence;
        outputs.targets.to_point = self.targets.to_point;
        outputs.targets.to_start = self.targets.to_start;
        outputs.targets.to_await = self.targets.to_await;
    }
}

impl Promised<Postgres> for PostgresPromotePlan {
    fn write(self, outputs: &mut Inspection<Postgres>) {
        outputs.needs = self.needs;
    }
}

impl Promised<Postgres> for PostgresPromotedPlan {
    fn write(self, outputs: &mut Inspection<Postgres>) {
        outputs.needs = self.needs;
        if let Some(PromotedPrimary { reading, served, release }) = self.primary {
            outputs.cluster.primary = reading;
            outputs.cluster.plan = Some(PostgresPlanOutput::Promoted { served, release });
        }
    }
}

impl Promised<Postgres> for Option<PostgresFencePlan> {
    fn write(self, outputs: &mut Inspection<Postgres>) {
        outputs.cluster.plan = self.map(|PostgresFencePlan { due, has_written, loses }| PostgresPlanOutput::Fence {
            due,
            has_written,
            loses,
        });
    }
}

impl Promised<Postgres> for PostgresReturnedPlan {
    fn write(self, outputs: &mut Inspection<Postgres>) {
        outputs.cluster.needless = self.needless;
    }
}

impl Promised<Postgres> for PatroniStartPlan {
    fn write(self, outputs: &mut Inspection<Postgres>) {
        outputs.cluster.needless = self.needless;
        outputs.cluster.question = self.question;
        outputs.targets.to_start = self.to_start;
    }
}

impl Promised<Postgres> for PatroniRejoinPlan {
    fn write(self, outputs: &mut Inspection<Postgres>) {
        outputs.cluster.needless = self.needless;
        outputs.cluster.question = self.question;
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

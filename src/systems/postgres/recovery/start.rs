//! Starts the stopped primary and then its standbys, for `postgres/start`.

use super::guards::{self, PlanIfInCharge};
use crate::postgres::Postgres;
use crate::postgres::advice::view::{PostgresView, mark_error};
use crate::postgres::model::PostgresServer;
use crate::postgres::read::{PostgresReader, ReadingPace};
use crate::postgres::words::sentences;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::HostSet;

pub struct PostgresStart;

/// The servers to start are the view's `stopped`, which every way has as a target.
pub struct PostgresStartPlan {
    pub needless: Refusals,
    /// Empty if nothing is in doubt.
    pub question: String,
}

impl Recovery for PostgresStart {
    type Product = Postgres;
    type Answers = ();
    type Plan = PlanIfInCharge<PostgresStartPlan>;

    fn reasons() -> Vec<ListedReason> {
        [CannotStartPrimary::ALL, CannotStartPostgres::ALL, &guards::reasons_without_manager()].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Postgres>) -> (Vec<PostgresServer>, ()) {
        (PostgresReader::new(request, ReadingPace::Recovery).compared().await, ())
    }

    fn plan(&self, case: &Case<'_, Postgres>, (): &(), refusals: &mut Refusals) -> Self::Plan {
        guards::without_manager(case, refusals, Self::decide)
    }
}

impl PostgresStart {
    pub fn decide(view: &PostgresView<'_>, refusals: &mut Refusals) -> PostgresStartPlan {
        let PostgresView { head, ahead, fed, stopped, .. } = view;
        let is_stopped = stopped.has(head.one());
        let mut needless = Refusals::default();
        needless.when(head.one().running && !stopped.some(), CannotStartPostgres::AllRun);
        refusals.when(!head.some(), CannotStartPostgres::NoPrimary);
        refusals.when(ahead.some(), CannotStartPrimary::NewerData { ahead: ahead.names(), head: head.names() });
        refusals.when(head.one().disk_full, CannotStartPrimary::DiskFull { head: head.names() });
        refusals
            .when(is_stopped && head.one().disk_read_only, CannotStartPostgres::DiskReadOnly { head: head.names() });
        refusals.when(is_stopped && fed.some(), CannotStartPrimary::OtherPrimary { fed: fed.names() });
        PostgresStartPlan { needless, question: if is_stopped { question(view) } else { String::new() } }
    }
}

/// The question before the start of a primary; empty if nothing is in doubt.
pub(super) fn question(view: &PostgresView<'_>) -> String {
    let head = &view.head;
    let doubts = |server @ PostgresServer { name, unread, timeline, .. }: &PostgresServer| {
        sentences! {
            !server.reachable => "{name} cannot be reached.";
            view.unknown.has(server) => "{name} cannot be read: {unread}.";
            view.damaged.has(server) => "{name} has corrupt data, which cannot be compared.";
            view.rivals.has(server) =>
                "{name} has commits that {head} lacks, on timeline {timeline}: they stay only on its disk.";
            view.unproven.has(server) =>
                "{name} may have commits that {head} lacks, and loses them if it streams: their WAL cannot \
                 be compared ({}).", mark_error(server);
        }
    };
    view.all.each(doubts).concat().join("\n")
}

reasons! {
    /// The primary must not start, with or without Patroni.
    pub enum CannotStartPrimary {
        /// Another server may have newer data than the primary.
        NewerData { ahead: HostSet, head: HostSet } as DataLoss =>
            "{ahead} may have newer data than {head}: see `refloat diagnose`";
        /// The disk of the primary is full.
        DiskFull { head: HostSet } as Failure =>
            "the disk of {head} is full. Free some space, but delete nothing in pg_wal";
        /// A standby streams from an unknown server, which may be a primary.
        OtherPrimary { fed: HostSet } as SplitBrain =>
            "{fed} streams from a server that refloat cannot ask, and that may be the primary";
    }
}

reasons! {
    /// A start would bring nothing back.
    pub enum CannotStartPostgres {
        /// No server needs only a start.
        AllRun as WrongTarget => "nothing is stopped that a start would bring back";
        /// No primary with its data can be reached.
        NoPrimary as WrongTarget =>
            "no primary with its data can be reached, or it is fenced. Bring it back, or run postgres/failover";
        /// The disk of the primary is read-only.
        DiskReadOnly { head: HostSet } as Failure =>
            "the disk of {head} is read-only. Check it, and mount it for writing";
    }
}

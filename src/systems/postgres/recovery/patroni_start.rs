//! Starts Patroni where it is stopped, and in a pause PostgreSQL, first on the primary, for `postgres/patroni-start`.

use super::guards::{self, PlanIfInCharge};
use super::start::{self, CannotStartPrimary};
use crate::postgres::advice::view::PostgresView;
use crate::postgres::model::PostgresServer;
use crate::postgres::patroni::{PatroniAdvice, rests};
use crate::postgres::read::{PostgresReader, ReadingPace};
use crate::postgres::{Postgres, pause};
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::HostSet;

pub struct PatroniStart;

pub struct PatroniStartPlan {
    pub needless: Refusals,
    /// Empty if nothing is in doubt.
    pub question: String,
    pub to_start: HostSet,
}

impl Recovery for PatroniStart {
    type Product = Postgres;
    type Answers = ();
    type Plan = PlanIfInCharge<PatroniStartPlan>;

    fn reasons() -> Vec<ListedReason> {
        [CannotStartPrimary::ALL, CannotStartPatroni::ALL, &guards::reasons_under_patroni()].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Postgres>) -> (Vec<PostgresServer>, ()) {
        (PostgresReader::new(request, ReadingPace::Recovery).compared().await, ())
    }

    fn plan(&self, case: &Case<'_, Postgres>, (): &(), refusals: &mut Refusals) -> Self::Plan {
        guards::under_patroni(case, refusals, decide)
    }
}

fn decide(view: &PostgresView<'_>, refusals: &mut Refusals) -> PatroniStartPlan {
    let PostgresView { head, ahead, fed, .. } = view;
    let stopped = view.managed.that(rests);
    let to_start = PatroniAdvice::of(view).to_start;
    let mut needless = Refusals::default();
    needless.when(!stopped.some(), CannotStartPatroni::AllRun);
    refusals.when(!head.some() && stopped.some(), CannotStartPatroni::WouldPromote);
    refusals.when(ahead.some(), CannotStartPrimary::NewerData { ahead: ahead.names(), head: head.names() });
    refusals.when(head.one().disk_full, CannotStartPrimary::DiskFull { head: head.names() });
    refusals.when(!head.one().running && fed.some(), CannotStartPrimary::OtherPrimary { fed: fed.names() });
    // a paused Patroni starts a primary whoever has the lock
    let is_woken = head.any(|server| server.manager_paused && !server.running && !pause::has_lock(view, server));
    let holder = if is_woken { pause::lock_holder(view) } else { None };
    refusals.extend(holder.map(|name| CannotStartPatroni::Locked { name: name.into() }));
    refusals.on(stopped.names().only_if(refusals.is_empty() && !to_start.some()), CannotStartPatroni::WouldLose);
    let question = if head.one().running { String::new() } else { start::question(view) };
    PatroniStartPlan { needless, question, to_start: to_start.names() }
}

reasons! {
    /// A start of Patroni would not help, or lose data.
    pub enum CannotStartPatroni {
        /// Patroni runs on each server, and no pause keeps PostgreSQL stopped.
        AllRun as WrongTarget => "Patroni runs on each server, and no pause keeps PostgreSQL stopped";
        /// The primary is not in reach, so Patroni would promote a standby.
        WouldPromote as DataLoss =>
            "no server in reach was the primary, so Patroni would promote a standby: see postgres/patroni-failover";
        /// Patroni might rewind the server, or promote the wrong one.
        WouldLose as DataLoss => "a start there could lose commits: see `refloat diagnose`";
        /// Patroni is paused, and another member has its lock.
        Locked { name: String } as SplitBrain =>
            "{name} has Patroni's lock, and may be a primary. Bring it back or add it to the servers. If it is down, \
             the lock expires: diagnose again";
    }
}

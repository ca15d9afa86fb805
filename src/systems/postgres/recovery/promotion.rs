//! Checks the standby that a failover has chosen, just before and after its promotion.
//!
//! `postgres/failover` and `postgres/patroni-failover` take both ways, with `again`.

use super::failover::followers;
use super::guards;
use crate::postgres::Postgres;
use crate::postgres::advice::set::ServerSet;
use crate::postgres::advice::view::{PostgresView, apart, left_at};
use crate::postgres::model::{EarlierFailover, PostgresServer};
use crate::postgres::read::{PostgresReader, ReadingPace};
use crate::postgres::refusals::{UnreadPostgres, in_one_line};
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::HostSet;

/// Compares the standbys again, just before the promotion.
pub struct PostgresPromote;

pub struct PostgresPromotePlan {
    /// The hosts that must be reachable.
    pub needs: HostSet,
}

impl Recovery for PostgresPromote {
    type Product = Postgres;
    type Answers = ();
    type Plan = PostgresPromotePlan;

    fn reasons() -> Vec<ListedReason> {
        [CannotPromote::ALL, NoFailover::ALL].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Postgres>) -> (Vec<PostgresServer>, ()) {
        let earlier = request.earlier.as_ref().map(EarlierFailover::servers).unwrap_or_default();
        (PostgresReader::new(request, ReadingPace::Recovery).expecting_silence(&earlier).alone().await, ())
    }

    fn plan(&self, case: &Case<'_, Postgres>, (): &(), refusals: &mut Refusals) -> Self::Plan {
        let now = ServerSet::of(case.servers);
        let stored = case.earlier.servers();
        if let Some(before) = earlier_view(&stored, case.earlier, refusals) {
            check_choice(&now, &before, refusals);
        }
        PostgresPromotePlan { needs: now.names() }
    }
}

fn check_choice(now: &ServerSet<'_>, before: &PostgresView<'_>, refusals: &mut Refusals) {
    let chosen = before.newest.one();
    let unread = unread(now);
    let new = now.that(|server| server.name == chosen.name).one();
    let stray = before.stray.that(|server| apart(chosen, server)).names();
    let standbys = &before.standbys;
    let direct = standbys.that(|server| !standbys.any(|other| server.streams_from(other))).names();
    let has_more = |server: &PostgresServer| server.timeline >= new.timeline && server.last_record > new.last_record;
    // in a check of a healthy cluster, they move on
    let now = now.that(|_| !before.writers.some() && !unread.some());
    refusals.when(unread.some(), CannotPromote::Unread { problems: guards::problems(&unread) });
    refusals.when(
        now.has(new) && (new.timeline, new.last_record) < (chosen.timeline, chosen.last_record),
        CannotPromote::HasLess { name: new.name.clone() },
    );
    refusals.when(now.any(|server| has_more(server) && !stray.contains(&server.name)), CannotPromote::AnotherIsNewer);
    refusals
        .when(now.any(|server| server.upstream_answers && direct.contains(&server.name)), CannotPromote::PrimaryIsBack);
}

/// Checks that the new primary has replayed all the WAL for which it was chosen.
pub struct PostgresPromoted;

pub struct PostgresPromotedPlan {
    /// The hosts that must be reachable.
    pub needs: HostSet,
    pub primary: Option<PromotedPrimary>,
}

pub struct PromotedPrimary {
    pub reading: PostgresServer,
    /// The followers for which it still has the WAL.
    pub served: HostSet,
    /// Whether too few synchronous standbys follow it, so that commits must be released.
    pub release: bool,
}

impl Recovery for PostgresPromoted {
    type Product = Postgres;
    type Answers = ();
    type Plan = PostgresPromotedPlan;

    fn reasons() -> Vec<ListedReason> {
        [PromotionFellShort::ALL, UnreadPostgres::ALL, NoFailover::ALL].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Postgres>) -> (Vec<PostgresServer>, ()) {
        (PostgresReader::new(request, ReadingPace::Recovery).alone().await, ())
    }

    fn plan(&self, case: &Case<'_, Postgres>, (): &(), refusals: &mut Refusals) -> Self::Plan {
        let now = ServerSet::of(case.servers);
        let stored = case.earlier.servers();
        let primary = earlier_view(&stored, case.earlier, refusals).map(|before| promoted(&now, &before, refusals));
        PostgresPromotedPlan { needs: now.names(), primary }
    }
}

fn promoted(now: &ServerSet<'_>, before: &PostgresView<'_>, refusals: &mut Refusals) -> PromotedPrimary {
    let chosen = before.newest.one();
    let new = now.that(|server| server.name == chosen.name);
    let unread = unread(now);
    refusals.append(&guards::problems(&unread));
    // its own writes say nothing about that, so the end of the old timeline counts
    let is_short =
        |server: &PostgresServer| left_at(server, chosen).unwrap_or(server.last_record + 1) <= chosen.last_record;
    refusals.when(
        !unread.some() && new.any(is_short),
        PromotionFellShort::Wal { name: chosen.name.clone(), position: chosen.lsn.clone().unwrap_or_default() },
    );
    PromotedPrimary {
        reading: new.one().clone(),
        served: followers(before).0.that(|server| server.last_record >= new.one().oldest).names(),
        release: !chosen.released && chosen.needed > chosen.confirming(&new.one().senders),
    }
}

fn unread<'a>(servers: &ServerSet<'a>) -> ServerSet<'a> {
    servers.that(|server| server.unasked || server.timeline == 0)
}

/// The servers as the failover has seen them, with its candidate as `newest`. Refuses if it has none.
pub(super) fn earlier_view<'a>(
    stored: &'a [PostgresServer],
    earlier: &EarlierFailover,
    refusals: &mut Refusals,
) -> Option<PostgresView<'a>> {
    let mut before = PostgresView::of(stored, &[]);
    before.newest = before.all.that(|server| earlier.targets.candidate.as_ref() == Some(&server.name));
    refusals.when(!before.newest.some(), NoFailover::Earlier);
    before.newest.some().then_some(before)
}

reasons! {
    /// The choice of the standby no longer holds.
    pub enum CannotPromote {
        /// The standbys cannot be compared again.
        Unread { problems: Refusals } as NoEvidence =>
            "the standbys cannot be compared again. {}", in_one_line(problems);
        /// The chosen standby has less WAL by now.
        HasLess { name: String } as DataLoss =>
            "{name} has less WAL than when it was chosen. Run `refloat diagnose` again";
        /// Another standby has received more than the chosen one by now.
        AnotherIsNewer as DataLoss => "another standby has received more by now. Run postgres/failover again";
        /// The old primary answers again.
        PrimaryIsBack as SplitBrain => "the old primary answers again";
    }
}

reasons! {
    /// A promotion has lost more than was agreed.
    pub enum PromotionFellShort {
        /// The new primary was promoted before it had replayed all its WAL.
        Wal { name: String, position: String } as DataLoss =>
            "{name} was promoted before it had replayed its WAL up to {position}, as with a recovery target or a \
             corrupt record. Keep clients away from it, and copy its pg_wal now, which may still have those commits. \
             Then see `refloat diagnose`";
    }
}

reasons! {
    /// The step lacks its input.
    pub enum NoFailover {
        /// No earlier inspection has chosen a standby.
        Earlier as WrongUse => "`again` must name an inspection that has required `failover`";
    }
}

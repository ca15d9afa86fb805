//! Fences a primary that a failover has given up, when it comes back.
//!
//! The duty of `postgres/failover` takes [`PostgresFence`]. `postgres/fence-returned` takes [`PostgresReturned`], which
//! goes by the new primary's note.

use super::promotion::{NoFailover, earlier_view};
use crate::postgres::advice::set::ServerSet;
use crate::postgres::advice::view::{left_at, skips};
use crate::postgres::model::{PostgresRole, PostgresServer};
use crate::postgres::read::{PostgresReader, ReadingPace};
use crate::postgres::{Postgres, given_up};
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::HostSet;

/// Judges the host of the step, which was silent during the failover.
pub struct PostgresFence;

pub struct PostgresFencePlan {
    /// Whether it could start as a primary.
    pub due: bool,
    /// Whether it has commits that the new primary lacks.
    pub has_written: bool,
    /// Whether it has such commits, or can take one at any moment.
    pub loses: bool,
}

impl Recovery for PostgresFence {
    type Product = Postgres;
    type Answers = ();
    type Plan = Option<PostgresFencePlan>;

    fn reasons() -> Vec<ListedReason> {
        [CannotFencePrimary::ALL, NoFailover::ALL].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Postgres>) -> (Vec<PostgresServer>, ()) {
        (PostgresReader::new(request, ReadingPace::Recovery).alone().await, ())
    }

    fn plan(&self, case: &Case<'_, Postgres>, (): &(), refusals: &mut Refusals) -> Self::Plan {
        let stored = case.earlier.servers();
        let new = earlier_view(&stored, case.earlier, refusals)?.newest.one();
        let now = ServerSet::of(case.servers);
        let back = now.that(|server| case.context.subject.as_ref() == Some(&server.name)).one();
        Some(judge(back, &now, new, refusals))
    }
}

/// Judges a server that was silent when `new` was promoted. Only the first reason counts.
fn judge(
    back: &PostgresServer,
    now: &ServerSet<'_>,
    new: &PostgresServer,
    refusals: &mut Refusals,
) -> PostgresFencePlan {
    let others = now.that(|server| server.name != back.name && server.system == new.system);
    let writers = others.that(|server| server.running && server.role == PostgresRole::Primary);
    let leads = back.was_primary;
    let has_written =
        leads && (skips(new, back) || back.last_commit >= left_at(new, back).unwrap_or(new.last_record + 1));
    let new_one_writes = writers.any(|server| server.name == new.name);
    let all = [
        (back.unasked || !back.reachable, CannotFencePrimary::Unread { why: back.problem.clone() }),
        (!back.manager.is_empty() || !back.problem.is_empty(), CannotFencePrimary::NotManaged),
        (!back.system.is_empty() && back.system != new.system, CannotFencePrimary::OtherCluster),
        (leads && back.timeline > new.timeline + 1, CannotFencePrimary::PromotedLater),
        (leads && !others.any(|server| server.timeline > new.timeline), CannotFencePrimary::MayBeBest),
        (leads && back.timeline > new.timeline && !new_one_writes, CannotFencePrimary::PromotedToo),
        (has_written && back.running && !writers.some(), CannotFencePrimary::OnlyPrimary),
    ];
    refusals.extend(all.into_iter().find_map(|(holds, reason)| holds.then_some(reason)));
    let due = !matches!(back.role, PostgresRole::Standby | PostgresRole::Fenced | PostgresRole::Absent);
    PostgresFencePlan { due, has_written, loses: has_written || leads && back.running }
}

/// Finds out whether the last failover has given up these primaries.
pub struct PostgresReturned {
    pub servers: HostSet,
}

pub struct PostgresReturnedPlan {
    pub needless: Refusals,
}

impl Recovery for PostgresReturned {
    type Product = Postgres;
    type Answers = ();
    type Plan = PostgresReturnedPlan;

    fn reasons() -> Vec<ListedReason> {
        NoGivenUpPrimary::ALL.to_vec()
    }

    async fn read(&self, request: &InspectionRequest<'_, Postgres>) -> (Vec<PostgresServer>, ()) {
        let mut servers = PostgresReader::new(request, ReadingPace::Recovery).compared().await;
        given_up::read(&request.hosts, &mut servers).await;
        (servers, ())
    }

    fn plan(&self, case: &Case<'_, Postgres>, (): &(), _: &mut Refusals) -> Self::Plan {
        let mut needless = Refusals::default();
        needless.on(self.servers.without(&given_up::fences(case.servers).due), NoGivenUpPrimary::Another);
        PostgresReturnedPlan { needless }
    }
}

reasons! {
    /// A fence could hit the wrong server.
    pub enum CannotFencePrimary {
        /// The returned server cannot be read.
        Unread { why: String } as NoEvidence => "it cannot be read now: {}", why;
        /// Another program is in charge of the returned server, or its reading has a problem.
        NotManaged as WrongTarget =>
            "it cannot be read, or another program is in charge of it. Stop it by hand, and close the pending fence";
        /// The returned server has another cluster.
        OtherCluster as WrongTarget =>
            "refloat finds another cluster there. If it also has the old one, stop that by hand. Close the pending \
             fence";
        /// The returned server was promoted after this failover.
        PromotedLater as Outage => "it was promoted after this failover. Close the pending fence";
        /// No promoted copy can be reached, so the returned server may have the best one.
        MayBeBest as DataLoss =>
            "no promoted copy can be reached, so this server may have the best one. See `refloat diagnose`";
        /// The returned server was promoted too, and may be the only primary.
        PromotedToo as Outage => "it was promoted too, and may be the only primary. See `refloat diagnose`";
        /// The returned server has taken writes, and no other primary runs.
        OnlyPrimary as DataLoss => "it has taken writes, and is the only primary that runs. See `refloat diagnose`";
    }
}

reasons! {
    /// A server needs no fence by the note of a failover.
    pub enum NoGivenUpPrimary {
        /// The server is no running primary that the last failover has given up, or that failover left no note.
        Another as WrongTarget =>
            "it is no running primary that the last failover has given up. To give its data up anyway, run \
             postgres/rejoin with `-p discard_data=true`";
    }
}

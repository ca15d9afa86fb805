//! The guards that come before those of a recovery: the servers can be read, and the right program is in charge.

use crate::postgres::Postgres;
use crate::postgres::advice::advise;
use crate::postgres::advice::set::ServerSet;
use crate::postgres::advice::view::PostgresView;
use crate::postgres::model::PostgresServer;
use crate::postgres::refusals::{UnreadPostgres, WayIn, in_one_line};
use crate::proposal;
use crate::recovery::Case;
use crate::refusal::{ListedReason, Refusals};
use refloat_quorum::HostSet;

/// The plan of a recovery, unless these guards refuse it.
pub enum PlanIfInCharge<P> {
    Planned(P),
    /// In a healthy cluster, the refusals also say why the recovery is `needless`.
    Refused {
        needless: Refusals,
    },
}

pub(super) fn reasons_without_manager() -> Vec<ListedReason> {
    [OtherManager::ALL, CannotChangePostgres::ALL, UnreadPostgres::ALL, OwnUserRefused::ALL].concat()
}

/// Plans a recovery that changes the roles itself.
pub(super) fn without_manager<P>(
    case: &Case<'_, Postgres>,
    refusals: &mut Refusals,
    plan: impl FnOnce(&PostgresView<'_>, &mut Refusals) -> P,
) -> PlanIfInCharge<P> {
    unless(against_direct_change, case, refusals, plan)
}

pub(super) fn reasons_under_patroni() -> Vec<ListedReason> {
    [NoPatroni::ALL, CannotDrivePatroni::ALL, UnreadPostgres::ALL, OwnUserRefused::ALL].concat()
}

/// Plans a recovery that works through Patroni.
pub(super) fn under_patroni<P>(
    case: &Case<'_, Postgres>,
    refusals: &mut Refusals,
    plan: impl FnOnce(&PostgresView<'_>, &mut Refusals) -> P,
) -> PlanIfInCharge<P> {
    unless(against_patroni, case, refusals, plan)
}

fn unless<P>(
    guard: fn(&PostgresView<'_>) -> Refusals,
    case: &Case<'_, Postgres>,
    refusals: &mut Refusals,
    plan: impl FnOnce(&PostgresView<'_>, &mut Refusals) -> P,
) -> PlanIfInCharge<P> {
    let view = super::view(case);
    let obstacles = guard(&view);
    if obstacles.is_empty() {
        return PlanIfInCharge::Planned(plan(&view, refusals));
    }
    refusals.append(&obstacles);
    PlanIfInCharge::Refused { needless: proposal::unjudged(advise(&view).state, &obstacles) }
}

/// Refuses if another program is in charge, or the servers cannot be read.
pub(in crate::postgres) fn against_direct_change(view: &PostgresView<'_>) -> Refusals {
    let PostgresView { managed, unread, copies, unknown, up, .. } = view;
    let mut refusals = Refusals::default();
    if managed.some() {
        let manager = managed.one().manager.clone();
        let managed = managed.names();
        if up.any(|server| server.present && !server.manages_for_good) {
            refusals.add(CannotChangePostgres::PartlyManaged { manager, managed });
        } else {
            refusals.add(OtherManager::Managed { manager, managed });
        }
    }
    check_readings(view, &mut refusals);
    refusals.when(!copies.some() && unknown.some(), CannotChangePostgres::NoCopyRead { problems: problems(unknown) });
    refusals.when(!copies.and(&[unknown, unread, managed]).some(), CannotChangePostgres::NoData);
    refusals
}

/// Refuses unless Patroni is in charge of each server, and they can be read.
fn against_patroni(view: &PostgresView<'_>) -> Refusals {
    let mut refusals = Refusals::default();
    let present = view.up.that(|server| server.present);
    let others = present.that(|server| server.patroni.is_none());
    if !present.but(&[&others]).some() {
        refusals.add(NoPatroni::NotFound);
        return refusals;
    }
    refusals.on(others.names(), CannotDrivePatroni::NotManaged);
    check_readings(view, &mut refusals);
    refusals.on(present.that(|server| server.waits_for.is_some()).names(), CannotDrivePatroni::NoStore);
    refusals
}

fn check_readings(view: &PostgresView<'_>, refusals: &mut Refusals) {
    let denied = view.copies.that(|server| server.denied);
    refusals.append(&problems(&view.unread));
    refusals.when(denied.some(), OwnUserRefused::Denied { denied: denied.names(), way: WayIn::of(denied.one()) });
}

/// Refuses for the problem of each of these servers.
pub(super) fn problems(servers: &ServerSet<'_>) -> Refusals {
    let mut refusals = Refusals::default();
    for PostgresServer { name, problem, unread, .. } in &servers.0 {
        let why = if problem.is_empty() { unread } else { problem }.clone();
        refusals.of_host(name, Some(UnreadPostgres::Server { why }));
    }
    refusals
}

reasons! {
    /// The runbooks are not made for this setup.
    pub enum OtherManager: rules_out {
        /// Another program, such as Patroni, is in charge.
        Managed { manager: String, managed: HostSet } as WrongTarget =>
            "{} is in charge of PostgreSQL on {managed}, and would work against this run. Recover with it instead; \
             for Patroni, `refloat diagnose` says how",
            manager;
    }
}

reasons! {
    /// A server that runs cannot be asked.
    pub enum OwnUserRefused {
        /// PostgreSQL refuses its own user.
        Denied { denied: HostSet, way: WayIn } as NoEvidence => "PostgreSQL refuses its own user on {denied}. {way}";
    }
}

reasons! {
    /// No recovery can begin.
    pub enum CannotChangePostgres {
        /// Another program, such as Patroni, is in charge.
        PartlyManaged { manager: String, managed: HostSet } as WrongTarget =>
            "{}",
            OtherManager::Managed { manager: manager.clone(), managed: managed.clone() };
        /// No copy can be read.
        NoCopyRead { problems: Refusals } as NoEvidence => "no copy can be read. {}", in_one_line(problems);
        /// No reachable server has usable data.
        NoData as Failure =>
            "no server that can be reached has usable data of a cluster. Bring one back, restore a backup, or set \
             pg_service if PostgreSQL has another unit";
    }
}

reasons! {
    /// The runbook is for another setup.
    pub enum NoPatroni: rules_out {
        /// No server is run by Patroni.
        NotFound as WrongTarget => "Patroni is not in charge of these servers";
    }
}

reasons! {
    /// No recovery through Patroni can begin.
    pub enum CannotDrivePatroni {
        /// Some servers are not run by Patroni.
        NotManaged as WrongTarget =>
            "Patroni is not found there, and is in charge of the others; leave it out of `servers`";
        /// Patroni gets no answer from its store.
        NoStore as Failure => "Patroni gets no answer from its store; recover that first";
    }
}

//! The recoveries under Patroni. They compare the copies as the others do, and leave the roles to Patroni.

use super::advice::PostgresAdvice;
use super::advice::set::ServerSet;
use super::advice::view::PostgresView;
use super::model::{PatroniReading, PostgresParams, PostgresRole, PostgresServer, PostgresTargets, PostgresWay};
use super::{pause, ways};
use crate::findings::Findings;
use crate::postgres::causes::PostgresEvidence;
use crate::postgres::outputs::{PatroniOutput, PostgresOutputs};
use crate::postgres::refusals::{
    CannotChangePostgres, CannotDrivePatroni, CannotFailOver, CannotRejoinPostgres, CannotStartPostgres, NoPatroni,
};
use crate::postgres::words;
use crate::proposal::SurveyProposal;
use crate::refusal::Refusals;
use refloat_quorum::HostSet;

fn says(it: &PostgresServer, holds: impl Fn(&PatroniReading) -> bool) -> bool {
    it.patroni.as_ref().is_some_and(holds)
}

/// Whether PostgreSQL or its Patroni is stopped, and stays so.
fn rests(it: &PostgresServer) -> bool {
    it.manager_stopped || it.manager_paused && !it.running
}

/// Whether it is a second primary that only a pause lets run, and that has no commit of its own so far.
fn gives_way(view: &PostgresView<'_>, it: &PostgresServer) -> bool {
    it.manager_paused && view.writers.but(&[&view.head, &view.rivals, &view.ahead]).has(it)
}

/// The servers, sorted by what Patroni does about them.
pub struct PatroniAdvice<'a> {
    /// They rest, and their start loses nothing.
    to_start: ServerSet<'a>,
    /// They cannot follow the primary with their data.
    to_rebuild: ServerSet<'a>,
    /// Patroni runs there, and may be about to elect a primary among them.
    electing: ServerSet<'a>,
    /// Patroni has refused to promote them.
    passed_over: ServerSet<'a>,
}

impl<'a> PatroniAdvice<'a> {
    pub fn of(view: &PostgresView<'a>) -> Self {
        let PostgresView { head, writers, ahead, installed, .. } = view;
        let own = installed.that(|it| it.patroni.is_some());
        let stopped = own.that(|it| it.manager_stopped);
        let is_newest = head.some() && !ahead.some() && !view.fed.some() && !head.one().disk_full;
        let has_head = is_newest && writers.0.len() < 2;
        // a paused Patroni takes no copy by itself, and would start a former primary as a second one
        let unfit = view.diverged.and(&[&view.outrun, &view.damaged, &view.blank.that(|it| it.manager_paused)]);
        let unfit = unfit.but(&[head]);
        let former = view.primaries.that(|it| it.manager_paused).but(&[head]);
        let fit = view.copies.and(&[&view.blank]).but(&[&unfit, &former]);
        // a standby that starts without its primary is promoted, and only a pause keeps a stopped rival as it is
        let leads = head.one().running || rests(head.one()) && !view.rivals.any(|it| it.running || !it.manager_paused);
        let second = writers.that(|it| is_newest && !view.rivals.some() && gives_way(view, it));
        let may_copy = |it: &PostgresServer| says(it, |own| own.is_copying || !own.answers && !it.manager_stopped);
        let waiting =
            view.standbys.that(|it| own.has(it) && !stopped.has(it) && !writers.some() && it.waits_for.is_none());
        let is_held =
            |it: &PostgresServer| it.manager_paused || says(it, |own| own.is_unlocked && own.passed_over.is_some());
        let is_stuck = !waiting.any(|it| !is_held(it));
        Self {
            to_start: own.that(|it| rests(it) && has_head && leads && fit.has(it)),
            to_rebuild: second
                .and(&[&unfit.that(|_| has_head)])
                .that(|it| head.one().answers && own.has(it) && !may_copy(it))
                .but(&[&view.unproven]),
            electing: waiting.that(|_| !is_stuck),
            passed_over: waiting.that(|it| is_stuck && !it.manager_paused),
        }
    }

    pub fn findings(&self, found: &mut Findings) {
        let silent = self.electing.that(|it| says(it, |own| !own.answers));
        found.add(silent.names(), PostgresEvidence::PatroniIsSilent);
        found.add(self.electing.but(&[&silent]).names(), PostgresEvidence::PatroniElects);
        let why = self.passed_over.one().patroni.as_ref().and_then(|it| it.passed_over.clone());
        found.add(self.passed_over.names(), PostgresEvidence::PatroniPassesOver { why: why.unwrap_or_default() });
    }

    /// The params and losses of the proposals.
    pub fn outputs(&self, view: &PostgresView<'_>) -> PatroniOutput {
        let first = self.to_rebuild.one();
        PatroniOutput {
            to_start: self.to_start.names(),
            to_rebuild: self.to_rebuild.first_name(),
            own_writes: view.own_writes.and(&[&view.damaged, &view.outrun, &view.writers]).has(first),
            promote: view.newest.first_name(),
        }
    }

    pub fn proposals(
        &self,
        view: &PostgresView<'_>,
        advice: &PostgresAdvice<'_>,
    ) -> Vec<SurveyProposal<PostgresWay, PostgresParams>> {
        let rejoin = PostgresParams { server: HostSet::of(self.to_rebuild.first_name()), ..PostgresParams::default() };
        let failover = PostgresParams {
            primary: advice.failed.names(),
            discard_data: view.damaged.some(),
            ..PostgresParams::default()
        };
        let is_stuck = advice.needs_primary && view.newest.one().patroni.is_some() && !self.electing.some();
        let has_store = !view.managed.any(|it| it.waits_for.is_some());
        // between two histories, a person chooses
        let takes_sides = !view.head.one().running && view.rivals.some();
        vec![
            SurveyProposal::new(
                "patroni_start",
                "postgres/patroni-start",
                PostgresWay::PatroniStart,
                PostgresParams::default(),
            )
            .when(has_store && self.to_start.some() && !takes_sides),
            SurveyProposal::new("patroni_rejoin", "postgres/patroni-rejoin", PostgresWay::PatroniRejoin, rejoin)
                .when(has_store && self.to_rebuild.some()),
            SurveyProposal::new(
                "patroni_failover",
                "postgres/patroni-failover",
                PostgresWay::PatroniFailover,
                failover,
            )
            .when(has_store && is_stuck)
            .last_resort(),
        ]
    }
}

/// Refuses unless Patroni is in charge of each server, and refloat can read them.
pub fn in_charge(view: &PostgresView<'_>) -> Refusals {
    let mut refuse = Refusals::default();
    let present = view.up.that(|it| it.present);
    let others = present.that(|it| it.patroni.is_none());
    if !present.but(&[&others]).some() {
        refuse.add(NoPatroni::NotFound);
        return refuse;
    }
    let denied = view.copies.that(|it| it.denied);
    refuse.on(others.names(), CannotDrivePatroni::NotManaged);
    refuse.append(&ways::problems(&view.unread));
    refuse.when(denied.some(), CannotChangePostgres::Denied { denied: denied.names() });
    refuse.on(present.that(|it| it.waits_for.is_some()).names(), CannotDrivePatroni::NoStore);
    refuse
}

pub fn start(view: &PostgresView<'_>, found: &mut PostgresOutputs, targets: &mut PostgresTargets) -> Refusals {
    let PostgresView { head, ahead, fed, .. } = view;
    let stopped = view.managed.that(rests);
    let PatroniAdvice { to_start, .. } = PatroniAdvice::of(view);
    targets.to_start = to_start.names();
    found.needless.when(!stopped.some(), CannotDrivePatroni::AllRun);
    found.question = if head.one().running { String::new() } else { words::start(view) };
    let mut refuse = Refusals::default();
    refuse.when(!head.some() && stopped.some(), CannotDrivePatroni::WouldPromote);
    refuse.when(ahead.some(), CannotStartPostgres::NewerData { ahead: ahead.names(), head: head.names() });
    refuse.when(head.one().disk_full, CannotStartPostgres::DiskFull { head: head.names() });
    refuse.when(!head.one().running && fed.some(), CannotStartPostgres::OtherPrimary { fed: fed.names() });
    // a paused Patroni starts a primary whoever has the lock
    let is_woken = head.any(|it| it.manager_paused && !it.running && !pause::has_lock(view, it));
    refuse.extend(
        pause::lock_holder(view).filter(|_| is_woken).map(|name| CannotDrivePatroni::Locked { name: name.into() }),
    );
    refuse.on(stopped.names().only_if(refuse.is_empty() && !to_start.some()), CannotDrivePatroni::WouldLose);
    refuse
}

pub fn failover(
    view: &PostgresView<'_>,
    params: &PostgresParams,
    found: &mut PostgresOutputs,
    targets: &mut PostgresTargets,
) -> Refusals {
    let mut refuse = ways::failover(view, params, found, targets);
    found.question = words::patroni_failover(view);
    targets.to_start = view.newest.that(rests).names();
    let electing = PatroniAdvice::of(view).electing;
    refuse.on(electing.names(), CannotDrivePatroni::Elects);
    // refloat cannot fence a primary that Patroni starts
    let starting = view.primaries.that(|it| !it.running && !rests(it) && !it.crashed && !view.writers.some());
    refuse.on(starting.names(), CannotDrivePatroni::MayStart);
    found.needless.when(view.writers.some(), CannotFailOver::PrimaryAnswers { fed: view.writers.names() });
    refuse
}

pub fn rejoin(view: &PostgresView<'_>, params: &PostgresParams, run: &str, found: &mut PostgresOutputs) -> Refusals {
    let PostgresView { head, ahead, writers, .. } = view;
    let it @ PostgresServer { name, .. } = view.all.that(|it| params.server.contains(&it.name)).one();
    let keeps = !params.discard_data;
    if writers.has(it) && writers.0.len() == 1 {
        found.needless.add(CannotRejoinPostgres::OnlyPrimary { name: name.clone() });
        return Refusals::default();
    }
    found
        .needless
        .when(!params.new_copy && view.following.has(it), CannotRejoinPostgres::Follows { name: name.clone() });
    found.question = words::patroni_rejoin(view, it, params, run);
    let mut refuse = Refusals::default();
    refuse.when(!view.installed.has(it), CannotRejoinPostgres::NoCluster { name: name.clone() });
    refuse.when(!it.unmounted.is_empty(), CannotRejoinPostgres::NotMounted { unmounted: it.unmounted.clone() });
    refuse.when(
        keeps && it.role == PostgresRole::Unknown,
        CannotRejoinPostgres::Unread { name: name.clone(), unread: it.unread.clone() },
    );
    refuse.when(!head.one().answers, CannotRejoinPostgres::NoPrimary);
    // it can still take a commit, so that needs the copy
    let may_stop = gives_way(view, it) && params.safety_copy != Some(false);
    refuse.when(
        keeps && !may_stop && writers.and(&[ahead, &view.foreign]).has(it),
        CannotRejoinPostgres::HasOwnData { name: name.clone(), head: head.names() },
    );
    refuse.when(keeps && ahead.some(), CannotRejoinPostgres::NewerData { ahead: ahead.names(), head: head.names() });
    refuse.when(
        it.disk_full || head.one().disk_full,
        CannotRejoinPostgres::DiskFull { name: name.clone(), head: head.names() },
    );
    refuse.when(it.disk_read_only, CannotRejoinPostgres::DiskReadOnly { name: name.clone() });
    refuse.on(head.that(|it| it.manager_stopped).names(), CannotDrivePatroni::NoLock);
    refuse
}

//! Predicts Patroni's action on each server, and proposes the recoveries under Patroni.

use super::advice::PostgresAdvice;
use super::advice::set::ServerSet;
use super::advice::view::PostgresView;
use super::causes::PostgresEvidence;
use super::inputs::{PostgresParams, PostgresWay};
use super::model::{PatroniReading, PostgresServer};
use super::outputs::PatroniOutput;
use crate::findings::Findings;
use crate::proposal::SurveyProposal;
use refloat_quorum::HostSet;

fn says(server: &PostgresServer, holds: impl Fn(&PatroniReading) -> bool) -> bool {
    server.patroni.as_ref().is_some_and(holds)
}

/// Whether PostgreSQL or its Patroni is stopped, and stays so.
pub fn rests(server: &PostgresServer) -> bool {
    server.manager_stopped || server.manager_paused && !server.running
}

/// Whether it is a second primary that only a pause lets run, and that has no commit of its own so far.
pub fn gives_way(view: &PostgresView<'_>, server: &PostgresServer) -> bool {
    server.manager_paused && view.writers.but(&[&view.head, &view.rivals, &view.ahead]).has(server)
}

/// Whether there is a primary that nothing shows to be outdated, and that has room to write.
fn head_may_lead(PostgresView { head, ahead, fed, .. }: &PostgresView<'_>) -> bool {
    head.some() && !ahead.some() && !fed.some() && !head.one().disk_full
}

/// Whether its Patroni runs, and reaches its store.
fn can_elect(server: &PostgresServer) -> bool {
    server.patroni.is_some() && !server.manager_stopped && server.waits_for.is_none()
}

/// The servers, sorted by what Patroni does about them.
pub struct PatroniAdvice<'a> {
    /// They rest, and their start loses nothing.
    pub to_start: ServerSet<'a>,
    /// They cannot follow the primary with their data.
    to_rebuild: ServerSet<'a>,
    /// Patroni runs there, and may be about to elect a primary among them.
    pub electing: ServerSet<'a>,
    /// Patroni has refused to promote them.
    passed_over: ServerSet<'a>,
}

impl<'a> PatroniAdvice<'a> {
    pub fn of(view: &PostgresView<'a>) -> Self {
        let PostgresView { head, writers, installed, .. } = view;
        let own = installed.that(|server| server.patroni.is_some());
        let is_newest = head_may_lead(view);
        let has_head = is_newest && writers.0.len() < 2;
        // a paused Patroni takes no copy by itself, and would start a former primary as a second one
        let unfit = view.diverged.and(&[&view.outrun, &view.damaged, &view.blank.that(|server| server.manager_paused)]);
        let unfit = unfit.but(&[head]);
        let former = view.primaries.that(|server| server.manager_paused).but(&[head]);
        let fit = view.copies.and(&[&view.blank]).but(&[&unfit, &former]);
        // a standby that starts without its primary is promoted, and only a pause keeps a stopped rival as it is
        let rivals_rest = !view.rivals.any(|server| server.running || !server.manager_paused);
        let leads = has_head && (head.one().running || rests(head.one()) && rivals_rest);
        let second = writers.that(|server| is_newest && !view.rivals.some() && gives_way(view, server));
        let may_copy =
            |server: &PostgresServer| says(server, |own| own.is_copying || !own.answers && !server.manager_stopped);
        let waiting = view.standbys.that(|server| !writers.some() && can_elect(server));
        let is_held = |server: &PostgresServer| {
            server.manager_paused || says(server, |own| own.is_unlocked && own.passed_over.is_some())
        };
        let is_stuck = !waiting.any(|server| !is_held(server));
        Self {
            to_start: own.that(|server| rests(server) && leads && fit.has(server)),
            to_rebuild: second
                .and(&[&unfit.that(|_| has_head)])
                .that(|server| head.one().answers && own.has(server) && !may_copy(server))
                .but(&[&view.unproven]),
            electing: waiting.that(|_| !is_stuck),
            passed_over: waiting.that(|server| is_stuck && !server.manager_paused),
        }
    }

    pub fn findings(&self, found: &mut Findings) {
        let silent = self.electing.that(|server| says(server, |own| !own.answers));
        found.add(silent.names(), PostgresEvidence::PatroniIsSilent);
        found.add(self.electing.but(&[&silent]).names(), PostgresEvidence::PatroniElects);
        let why = self.passed_over.one().patroni.as_ref().and_then(|patroni| patroni.passed_over.clone());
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
        let has_store = !view.managed.any(|server| server.waits_for.is_some());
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

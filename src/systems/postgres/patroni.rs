//! Predicts Patroni's action on each server, and proposes the recoveries under Patroni.

use super::advice::PostgresAdvice;
use super::advice::set::ServerSet;
use super::advice::view::PostgresView;
use super::causes::PostgresEvidence;
use super::election::{self, PatroniElection, PromotionBar};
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

/// The servers, sorted by what Patroni does about them.
pub struct PatroniAdvice<'a> {
    /// They rest, and their start loses nothing.
    pub to_start: ServerSet<'a>,
    /// They cannot follow the primary with their data.
    to_rebuild: ServerSet<'a>,
    election: Option<PatroniElection>,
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
        Self {
            to_start: own.that(|server| rests(server) && leads && fit.has(server)),
            to_rebuild: second
                .and(&[&unfit.that(|_| has_head)])
                .that(|server| head.one().answers && own.has(server) && !may_copy(server))
                .but(&[&view.unproven]),
            election: PatroniElection::of(view),
        }
    }

    pub fn findings(&self, view: &PostgresView<'_>, advice: &PostgresAdvice<'_>, found: &mut Findings) {
        let electors = election::electors(view);
        match self.election.clone() {
            // the primary works, and only refloat cannot ask it
            Some(PatroniElection::Locked { .. } | PatroniElection::Renewed { .. })
                if view.fed.some() && !view.is_standby_cluster() => {}
            Some(election) => {
                let is_meant =
                    |server: &PostgresServer| election != PatroniElection::Unasked || says(server, |own| !own.answers);
                found.add(electors.that(is_meant).names(), election_evidence(election));
            }
            None => {}
        }
        for server in &view.barred_with_commits().that(|_| advice.needs_primary).0 {
            if let Some(bar) = PromotionBar::absolute(server) {
                found.add([server.name.clone()], PostgresEvidence::NewerIsBarred { bar, newest: view.newest.names() });
            }
        }
        found.add(
            view.without_source().names(),
            PostgresEvidence::SourceIsLost {
                source: view.standby_leader.one().upstream.first().cloned().unwrap_or_default(),
            },
        );
        let is_strict = election::settings(&view.managed).is_some_and(|settings| settings.is_strict);
        let nosync = view.standbys.that(|server| says(server, |own| own.rules.nosync)).names();
        found.add(
            view.head.names().only_if(is_strict && advice.jammed && view.short),
            PostgresEvidence::StrictModeWaits { nosync },
        );
        for server in &view.managed.0 {
            if let Some(why) = server.patroni_exit().cloned() {
                found.add([server.name.clone()], PostgresEvidence::PatroniEnds { why });
            }
        }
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
            discard_data: view.must_discard(),
            ..PostgresParams::default()
        };
        let would_accept =
            view.newest.any(|server| server.patroni.is_some() && PromotionBar::absolute(server).is_none());
        // where all are standbys, the one that counts as the failed primary can be the newest
        let has_successor = !advice.failed.has(view.newest.one());
        let is_stuck =
            advice.needs_primary && would_accept && self.election.as_ref().is_none_or(PatroniElection::is_stuck);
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
            .when(has_store && is_stuck && has_successor)
            .last_resort(),
        ]
    }
}

fn election_evidence(election: PatroniElection) -> PostgresEvidence {
    match election {
        PatroniElection::Unasked => PostgresEvidence::PatroniIsSilent,
        PatroniElection::Untimed => PostgresEvidence::ElectionUntimed,
        PatroniElection::Held { holder } => PostgresEvidence::LockIsHeld { holder },
        PatroniElection::Locked { ttl, bars } if bars.is_empty() => PostgresEvidence::LockExpires { ttl },
        PatroniElection::Locked { ttl, bars } => PostgresEvidence::PatroniWillPassOver { ttl, bars },
        PatroniElection::Renewed { holder, sign } => PostgresEvidence::LockIsRenewed { holder, sign },
        PatroniElection::UnderWay { seconds_left } => PostgresEvidence::PatroniElects { seconds_left },
        PatroniElection::Barred { seconds, bars } => PostgresEvidence::PatroniPassesOver { seconds, bars },
        PatroniElection::Overdue { seconds, bars } => PostgresEvidence::ElectionOverdue { seconds, bars },
    }
}

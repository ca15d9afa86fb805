//! Chooses the standby that Patroni is told to promote, for `postgres/patroni-failover`.
//!
//! The choice is that of a plain [`failover`]. The runbook itself asks whether a primary runs.

use super::failover::{self, CannotFailOver, ChosenStandby, StandbyChoice};
use super::guards::{self, PlanIfInCharge};
use crate::postgres::Postgres;
use crate::postgres::advice::set::ServerSet;
use crate::postgres::advice::view::PostgresView;
use crate::postgres::election::{self, PatroniElection};
use crate::postgres::model::PostgresServer;
use crate::postgres::patroni::rests;
use crate::postgres::read::{PostgresReader, ReadingPace};
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::HostSet;

pub struct PatroniFailover {
    pub choice: StandbyChoice,
}

impl Recovery for PatroniFailover {
    type Product = Postgres;
    type Answers = ();
    type Plan = PlanIfInCharge<ChosenStandby>;

    fn reasons() -> Vec<ListedReason> {
        [CannotFailOver::ALL, PatroniWouldAct::ALL, AgainstPatroniRules::ALL, &guards::reasons_under_patroni()].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Postgres>) -> (Vec<PostgresServer>, ()) {
        (PostgresReader::new(request, ReadingPace::Recovery).compared().await, ())
    }

    fn plan(&self, case: &Case<'_, Postgres>, (): &(), refusals: &mut Refusals) -> Self::Plan {
        guards::under_patroni(case, refusals, |view, refusals| {
            let mut chosen = self.choice.decide(view, refusals);
            chosen.question = question(view);
            chosen.targets.to_start = view.newest.that(rests).names();
            chosen.needless.when(view.writers.some(), CannotFailOver::PrimaryAnswers { fed: view.writers.names() });
            let electors = election::electors(view).names();
            match PatroniElection::of(view) {
                Some(PatroniElection::Unasked | PatroniElection::Untimed) => {
                    refusals.on(electors, PatroniWouldAct::MayElect);
                }
                Some(election) if !election.is_stuck() => refusals.on(electors, PatroniWouldAct::Elects),
                _ => {}
            }
            refusals.when(view.is_standby_cluster(), AgainstPatroniRules::StandbyCluster);
            let newer = view.barred_with_commits().names().only_if(!self.choice.discard_data);
            refusals.when(!newer.is_empty(), AgainstPatroniRules::NewerIsBarred { newer, newest: view.newest.names() });
            // refloat cannot fence a primary that Patroni starts
            refusals.on(
                view.primaries.that(may_be_started).names().only_if(!view.writers.some()),
                PatroniWouldAct::MayStart,
            );
            chosen
        })
    }
}

/// Whether it is stopped, and its Patroni could start it at any moment.
fn may_be_started(server: &PostgresServer) -> bool {
    !server.running && !rests(server) && !server.crashed
}

/// The question before a failover by Patroni, which fences nothing.
fn question(view: &PostgresView<'_>) -> String {
    let none = ServerSet::default();
    let mut text = failover::question(view, &none, &none, &none);
    let rewinds = "When the old primary is back, Patroni may rewind it. To keep its commits, stop Patroni there first.";
    text.to_do.push(rewinds.to_owned());
    let is_strict = election::settings(&view.managed).is_some_and(|settings| settings.is_strict);
    let can_confirm = |server: &PostgresServer| server.patroni.as_ref().is_some_and(|own| !own.rules.nosync);
    if is_strict && !failover::followers(view).0.any(can_confirm) {
        let hangs = "No standby is left to confirm commits, so they will wait until synchronous_mode_strict is off.";
        text.to_do.push(hangs.to_owned());
    }
    text.to_string().replace("postgres/", "postgres/patroni-")
}

reasons! {
    /// Patroni is about to make a primary by itself.
    pub enum PatroniWouldAct {
        /// A member still has Patroni's lock, or an election is under way.
        Elects as SplitBrain => "Patroni's lock is still held, or it is about to elect a primary; diagnose again";
        /// It is unknown whether Patroni is about to elect a primary.
        MayElect as NoEvidence => "it is unknown whether Patroni is about to elect a primary; see `refloat diagnose`";
        /// The old primary is stopped, and its Patroni may start it.
        MayStart as SplitBrain =>
            "it was the primary, and its Patroni runs and may start it. Wait, or stop Patroni there";
    }
}

reasons! {
    /// Patroni's own rules are in the way.
    pub enum AgainstPatroniRules {
        /// The servers are a standby cluster.
        StandbyCluster as WrongTarget => "this is a standby cluster, in which Patroni promotes no server to a primary";
        /// Patroni must not promote the standby with the newest commits (overrule: discard_data).
        NewerIsBarred { newer: HostSet, newest: HostSet } as DataLoss =>
            "{newer} has commits that {newest} lacks, and Patroni must not promote it. Change that, or give them up \
             with discard_data=true";
    }
}

//! Chooses the standby that Patroni is told to promote, for `postgres/patroni-failover`.
//!
//! The choice is that of a plain [`failover`]. The runbook itself asks whether a primary runs.

use super::failover::{self, CannotFailOver, ChosenStandby, StandbyChoice};
use super::guards::{self, PlanIfInCharge};
use crate::postgres::Postgres;
use crate::postgres::advice::set::ServerSet;
use crate::postgres::advice::view::PostgresView;
use crate::postgres::model::PostgresServer;
use crate::postgres::patroni::{PatroniAdvice, rests};
use crate::postgres::read::{PostgresReader, ReadingPace};
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;

pub struct PatroniFailover {
    pub choice: StandbyChoice,
}

impl Recovery for PatroniFailover {
    type Product = Postgres;
    type Answers = ();
    type Plan = PlanIfInCharge<ChosenStandby>;

    fn reasons() -> Vec<ListedReason> {
        [CannotFailOver::ALL, PatroniWouldAct::ALL, &guards::reasons_under_patroni()].concat()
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
            refusals.on(PatroniAdvice::of(view).electing.names(), PatroniWouldAct::Elects);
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
    text.to_string().replace("postgres/", "postgres/patroni-")
}

reasons! {
    /// Patroni is about to make a primary by itself.
    pub enum PatroniWouldAct {
        /// Patroni is about to elect a primary.
        Elects as SplitBrain => "Patroni is about to elect a primary by itself; wait, and diagnose again";
        /// The old primary is stopped, and its Patroni may start it.
        MayStart as SplitBrain =>
            "it was the primary, and its Patroni runs and may start it. Wait, or stop Patroni there";
    }
}

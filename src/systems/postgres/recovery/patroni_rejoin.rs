//! Sets the data of a server aside, so that Patroni gives it a new copy, for `postgres/patroni-rejoin`.

use super::guards::{self, PlanIfInCharge};
use super::rejoin::{CannotRejoinPostgres, RejoinParams};
use crate::postgres::Postgres;
use crate::postgres::advice::view::PostgresView;
use crate::postgres::model::{PostgresRole, PostgresServer};
use crate::postgres::patroni::gives_way;
use crate::postgres::read::{PostgresReader, ReadingPace};
use crate::postgres::words::sentences;
use crate::question_text::QuestionText;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;

pub struct PatroniRejoin {
    pub params: RejoinParams,
}

pub struct PatroniRejoinPlan {
    pub needless: Refusals,
    pub question: String,
}

impl Recovery for PatroniRejoin {
    type Product = Postgres;
    type Answers = ();
    type Plan = PlanIfInCharge<PatroniRejoinPlan>;

    fn reasons() -> Vec<ListedReason> {
        [CannotRejoinPostgres::ALL, NoPatroniLeader::ALL, &guards::reasons_under_patroni()].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Postgres>) -> (Vec<PostgresServer>, ()) {
        (PostgresReader::new(request, ReadingPace::Recovery).compared().await, ())
    }

    fn plan(&self, case: &Case<'_, Postgres>, (): &(), refusals: &mut Refusals) -> Self::Plan {
        let params = &self.params;
        guards::under_patroni(case, refusals, |view, refusals| {
            let mut needless = Refusals::default();
            let Some(server) = params.subject(view, &mut needless) else {
                return PatroniRejoinPlan { needless, question: String::new() };
            };
            params.check_server(view, server, server.role == PostgresRole::Unknown, refusals);
            // a second primary can still take a commit, so its stop needs the backup
            params.check_beside_primary(view, server, gives_way(view, server) && params.safety_copy, refusals);
            refusals.on(view.head.that(|primary| primary.manager_stopped).names(), NoPatroniLeader::NoLock);
            PatroniRejoinPlan { needless, question: question(view, server, params, &case.context.run) }
        })
    }
}

fn question(view: &PostgresView<'_>, server: &PostgresServer, params: &RejoinParams, run: &str) -> String {
    let name = &server.name;
    let head = &view.head;
    let kept = params.kept_in(server, run);
    let deletes = !params.safety_copy;
    let act = vec![format!("Patroni on {name} is stopped, and then gives it a new copy of {head}.")];
    let loss = sentences! {
        server.role != PostgresRole::Blank && !deletes =>
            "Commits that only it has leave the cluster. Its old data is kept in {kept}.";
        server.role != PostgresRole::Blank && deletes =>
            "No copy of its old data is kept: commits that only it has are lost for good.";
    };
    let to_do = sentences! {
        view.writers.has(server) => "{name} runs as a primary: its clients must move to {head}.";
        view.uncompared.has(server) => "It cannot be compared with {head}. If that was reset or restored, stop here.";
    };
    QuestionText { act, loss, to_do, details: Vec::new() }.to_string()
}

reasons! {
    /// Patroni has no leader to copy.
    pub enum NoPatroniLeader {
        /// The Patroni of the primary is stopped.
        NoLock as Failure => "Patroni does not run on the primary: see postgres/patroni-start";
    }
}

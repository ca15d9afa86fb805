//! Restarts the servers that do not listen on an address of their settings, for `postgres/restart`.

use super::guards::{self, PlanIfInCharge};
use crate::postgres::model::PostgresServer;
use crate::postgres::read::{PostgresReader, ReadingPace};
use crate::postgres::{Postgres, risks, survey};
use crate::raft::refusals::WouldNotStart;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::HostSet;

pub struct PostgresRestart {
    pub skip_settings_check: bool,
}

pub struct PostgresRestartPlan {
    pub needless: Refusals,
    pub to_restart: HostSet,
}

impl Recovery for PostgresRestart {
    type Product = Postgres;
    /// The reasons why servers would not start again.
    type Answers = Refusals;
    type Plan = PlanIfInCharge<PostgresRestartPlan>;

    fn reasons() -> Vec<ListedReason> {
        [CannotRestartPostgres::ALL, WouldNotStart::ALL, &guards::reasons_without_manager()].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Postgres>) -> (Vec<PostgresServer>, Refusals) {
        let servers = PostgresReader::new(request, ReadingPace::Recovery).compared().await;
        let is_checked = |server: &PostgresServer| !self.skip_settings_check && !server.unbound.is_empty();
        let next_starts = risks::next_starts(request, &servers, is_checked).await;
        (servers, next_starts)
    }

    fn plan(&self, case: &Case<'_, Postgres>, next_starts: &Refusals, refusals: &mut Refusals) -> Self::Plan {
        guards::without_manager(case, refusals, |view, refusals| {
            let unbound = survey::unbound(view);
            let mut needless = Refusals::default();
            needless.when(!unbound.some(), CannotRestartPostgres::AllListen);
            // a primary that listens again gets clients again
            let has_rival = view.writers.0.len() > 1 || view.ahead.some() || view.fed.some();
            refusals.when(unbound.some() && has_rival, CannotRestartPostgres::OtherPrimary { head: view.head.names() });
            refusals.append(&next_starts.among(&unbound.names()));
            PostgresRestartPlan { needless, to_restart: unbound.names() }
        })
    }
}

reasons! {
    /// A restart would not help, or could make a second primary.
    pub enum CannotRestartPostgres {
        /// Each server listens on all its addresses.
        AllListen as WrongTarget => "PostgreSQL listens on all addresses of its settings";
        /// Another server may have taken over as the primary.
        OtherPrimary { head: HostSet } as SplitBrain =>
            "another server may have taken the place of {head}: see `refloat diagnose`";
    }
}

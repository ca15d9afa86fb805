//! The ways that change nothing: the reading for `postgres/server` and after a start, and `postgres/members`.

use super::guards;
use crate::postgres::advice::set::ServerSet;
use crate::postgres::model::{HintSource, PostgresServer};
use crate::postgres::outputs::PostgresMembersOutput;
use crate::postgres::read::{PostgresReader, ReadingPace};
use crate::postgres::refusals::UnreadPostgres;
use crate::postgres::{Postgres, members};
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;

/// Reads the servers, and compares nothing.
pub struct PostgresRead;

impl Recovery for PostgresRead {
    type Product = Postgres;
    type Answers = ();
    type Plan = ();

    fn reasons() -> Vec<ListedReason> {
        UnreadPostgres::ALL.to_vec()
    }

    async fn read(&self, request: &InspectionRequest<'_, Postgres>) -> (Vec<PostgresServer>, ()) {
        (PostgresReader::new(request, ReadingPace::Recovery).alone().await, ())
    }

    fn plan(&self, case: &Case<'_, Postgres>, (): &(), refusals: &mut Refusals) {
        refusals.append(&guards::problems(&ServerSet::of(case.servers).that(|server| server.unasked)));
    }
}

/// Finds the other servers.
pub struct PostgresMembers;

impl Recovery for PostgresMembers {
    type Product = Postgres;
    type Answers = ();
    type Plan = PostgresMembersOutput;

    fn reasons() -> Vec<ListedReason> {
        Vec::new()
    }

    async fn read(&self, request: &InspectionRequest<'_, Postgres>) -> (Vec<PostgresServer>, ()) {
        (PostgresReader::new(request, ReadingPace::Search).with_hints(HintSource::Hosts).await, ())
    }

    fn plan(&self, case: &Case<'_, Postgres>, (): &(), _: &mut Refusals) -> Self::Plan {
        members::outputs(&ServerSet::of(case.servers))
    }
}

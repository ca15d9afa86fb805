//! The recoveries of PostgreSQL, one in each module. Those named `patroni_` leave the roles to Patroni.

pub(super) mod cancel_query;
pub mod failover;
pub(super) mod fence;
pub(super) mod guards;
pub(super) mod look;
pub(super) mod patroni_failover;
pub(super) mod patroni_rejoin;
pub(super) mod patroni_start;
pub(super) mod promotion;
pub(super) mod rejoin;
pub(super) mod restart;
pub mod start;
pub(super) mod synchronous;

use super::Postgres;
use super::advice::view::PostgresView;
use crate::recovery::Case;

/// Compares the servers. In any way, the one that the param `server` names cannot be the primary.
pub(super) fn view<'a>(case: &Case<'a, Postgres>) -> PostgresView<'a> {
    PostgresView::of(case.servers, &case.params.server)
}

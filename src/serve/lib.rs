//! `refloat serve`: the journal and the runbooks of one folder, for a team.
//!
//! ```text
//! request → access (login) → pages or api (layout) → team (roles, acts) → journal, jobs
//! ```
//!
//! The server touches no host. Each check, drill and run is a `refloat` process of its own on the same journal, and the
//! server talks to it as `refloat cancel` does. So a run from a terminal is like any other.

pub mod access;
mod alerts;
pub mod api;
mod app;
mod approval_rule;
pub mod caller;
pub mod channels;
mod entries;
mod files;
pub mod folder;
pub mod jobs;
mod last_checks;
pub mod offer;
mod pages;
pub mod problem;
pub mod release;
pub mod reload;
pub mod retention;
pub mod settings;
pub mod team;
pub mod upkeep;
mod watch;

use std::sync::Arc;

use axum::Router;

pub use app::App;

/// The pages and the API. Each request needs a [`caller::Caller`] among its extensions, which [`access`] adds.
pub fn routes(app: &Arc<App>) -> Router {
    pages::routes(app).merge(api::routes(app))
}

//! The journal in a real PostgreSQL.

mod conformance;
mod events;
mod machines;
mod outages;
mod pooler;
mod setup;
mod team;
mod upkeep;

//! The journal in PostgreSQL, shared by any number of machines.
//!
//! A process that holds locks has a `session`: a row with a heartbeat, and the single connection on which it writes runs.
//! Everything else is a single `statement` on a connection of the `database`.

mod address;
mod connector;
mod database;
mod failure;
mod files;
mod index;
mod locks;
mod parameters;
mod relay;
mod schema;
mod session;
mod statement;
mod store;
mod tls;
mod upkeep;
mod writes;

pub(super) use address::StoreAddress;
pub(super) use database::Database;
pub use database::StorePatience;
pub(super) use locks::SessionLocks;
pub use relay::{StoreRelay, connect_options};

//! The single integration test binary. Each folder is named for its subject; `support` has the shared helpers.

mod actions;
mod cli;
mod e2e;
mod engine;
mod inventory;
mod language;
mod project;
mod serve;
mod support;
mod systems;
mod transport;

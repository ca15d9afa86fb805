//! The one integration binary. Each folder is named for what it tests; `support` has what they share.

mod actions;
mod cli;
mod e2e;
mod engine;
mod inventory;
mod language;
mod project;
mod serve;
mod support;
mod transport;

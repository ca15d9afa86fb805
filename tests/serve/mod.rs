//! `refloat serve` with a local journal.

mod access;
mod api;
mod gates;
pub mod jobs;
mod pages;
pub mod processes;
pub mod server;

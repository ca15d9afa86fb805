//! `refloat serve` with a local journal.

mod access;
mod api;
mod gates;
mod jobs;
mod pages;
pub mod server;

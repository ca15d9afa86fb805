//! `refloat serve` with a local journal.

mod access;
mod alerts;
mod api;
mod api_routes;
mod board;
mod browser;
mod clusters;
mod examples;
mod follow_ups;
mod gates;
mod host_text;
mod incident;
pub mod jobs;
mod libraries;
mod logs;
mod markdown;
mod notices;
mod offer;
mod pages;
pub mod processes;
mod remote;
pub mod server;
mod shown;
mod stored;

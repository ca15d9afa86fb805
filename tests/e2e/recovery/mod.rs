//! Recoveries, and refusals to recover, by the real program on labs of real hosts.

mod copies;
mod duties;
mod first_minute;
mod flow;
mod footprint;
mod handover;
mod hooks;
mod hostile;
mod incident;
mod kits;
mod obstacles;
mod places;
mod pods;
mod put_back;
mod ready;
mod refused;
mod requests;
mod secret;
mod server;
mod staged;
mod systemd;
mod takeover;
mod teams_day;
mod undo;
mod whole;

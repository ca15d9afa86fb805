//! The alerts that a runbook is for. Each has a record for each runbook and inventory that it reaches.
//!
//! ```text
//! Alertmanager → team/alerts → store → team/looker → queue (which first?) → `refloat alert` → store → pages, API
//!                                                  └→ news (which message?) → channels
//! ```
//!
//! The records are the queue, so a waiting alert outlasts its server. A look only reads, and may be repeated.

pub mod news;
pub mod queue;
mod record;
mod store;

pub use record::{AlertRecord, AlertState, ReceivedAlert, RunbookAlert, over, worth_showing};
pub use store::AlertStore;

/// The page of an alert.
pub fn alert_path(id: &str) -> String {
    format!("/alerts/{id}")
}

//! The view of an incident. Its times are in RFC 3339.

use serde::Serialize;

use super::mark::StatusMark;

#[derive(Debug, Serialize)]
pub struct IncidentView {
    pub services: Vec<String>,
    /// The time of its first diagnosis or run.
    pub began: String,
    /// When a diagnosis found the last of its clusters healthy again.
    pub healthy: Option<String>,
    pub outages: Vec<OutageView>,
    /// The same in sentences, and what is left to do.
    pub summary: Vec<String>,
    pub timeline: Vec<IncidentEvent>,
    /// The copies of data that its runs have kept. Some may have been deleted since.
    pub copies: Vec<IncidentCopy>,
}

#[derive(Debug, PartialEq, Eq, Serialize)]
pub struct IncidentCopy {
    pub host: String,
    pub path: String,
    pub run: String,
}

/// A time without service.
#[derive(Debug, Serialize)]
pub struct OutageView {
    pub service: String,
    pub found: String,
    pub over: Option<String>,
    pub millis: Option<u64>,
}

#[derive(Debug, Serialize)]
pub struct IncidentEvent {
    pub at: String,
    /// `diagnosis`, `run`, `loss`, `duty`, `vote` or `note`.
    pub kind: &'static str,
    pub state: String,
    #[serde(skip)]
    pub mark: StatusMark,
    pub run: Option<String>,
    /// Its service or runbook.
    #[serde(skip)]
    pub of: String,
    pub what: String,
    pub more: Vec<String>,
}

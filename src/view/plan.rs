//! What a run would do, as `refloat plan --output json` prints it.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Every step, host and rendered command.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PlanView {
    pub runbook: String,
    /// `read-only`, `reversible` or `destructive`.
    pub risk: String,
    /// The digest.
    pub plan: String,
    /// The hosts behind each name.
    pub targets: IndexMap<String, Vec<String>>,
    pub steps: Vec<PlanStep>,
}

/// A step of a plan.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PlanStep {
    /// Its path.
    pub step: String,
    pub title: String,
    pub action: String,
    /// Whom it is about, if that is not known yet.
    pub on: Option<String>,
    /// How it goes over its hosts.
    pub how: Vec<String>,
    pub hosts: Vec<PlanHost>,
}

/// What a step does on one host, or once without a host.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PlanHost {
    pub host: Option<String>,
    /// The user, if it is not the login.
    pub user: Option<String>,
    pub what: String,
}

//! The view of a plan, as `refloat plan --output json` prints it.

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
    /// The number of steps in the runbook. Groups do not count.
    #[serde(default)]
    pub step_count: usize,
    pub steps: Vec<PlanStep>,
}

/// A step of a plan.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PlanStep {
    /// Its path.
    pub step: String,
    pub title: String,
    /// The stage of the procedure that it belongs to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stage: Option<String>,
    pub action: String,
    /// A description of its hosts, if they are not known yet.
    pub on: Option<String>,
    /// The way it works through its hosts.
    pub how: Vec<String>,
    pub hosts: Vec<PlanHost>,
    /// Its number in the progress of a run; a group has none.
    pub number: Option<usize>,
    /// Whether it may change a host.
    #[serde(default)]
    pub changes: bool,
    /// At a gate: it has ended or is skipped, and `hosts` has its results.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub done: bool,
}

/// The work of a step on one host, or once without a host.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PlanHost {
    pub host: Option<String>,
    /// The user, if it is not the login.
    pub user: Option<String>,
    pub what: String,
    /// Whether nothing is done there; `what` says why.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub skipped: bool,
    /// At a gate: the folder, variables and input of a command.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sends: Option<String>,
}

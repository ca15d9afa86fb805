//! A gate that waits for approvers.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::plan::PlanView;

/// What an approver reads before deciding.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ApprovalView {
    /// The ID of the run.
    pub run: String,
    /// Its runbook.
    pub runbook: String,
    /// The gate.
    pub step: String,
    /// The ID of the question.
    pub question: String,
    /// What is asked, and which hosts the run may change afterwards.
    pub message: String,
    /// What else bears on it, by name: who runs it and why, the hosts, the answer.
    pub facts: indexmap::IndexMap<String, String>,
    /// The votes so far, with time and reason.
    pub votes: Vec<String>,
    /// How many approvals are missing.
    pub missing: usize,
    /// Why the reader cannot approve.
    pub cannot_approve: Option<String>,
}

/// A gate that waits, with the plan of its run.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PendingApproval {
    pub gate: ApprovalView,
    /// Whether the reader may refuse. Whoever has approved still may.
    pub may_refuse: bool,
    pub plan: PlanView,
}

//! Who makes a request, and what they may do.

use axum::http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::problem::Problem;

/// What somebody may do. Every role includes `view`, and `run` includes `check`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// Read the board, runbooks and runs.
    View,
    /// Start checks and drills, and cancel checks.
    Check,
    /// Approve or refuse gates.
    Approve,
    /// Start, answer, resume and cancel runs.
    Run,
}

impl Role {
    pub const ALL: [Self; 4] = [Self::View, Self::Check, Self::Approve, Self::Run];

    #[must_use]
    pub fn word(self) -> &'static str {
        match self {
            Self::View => "view",
            Self::Check => "check",
            Self::Approve => "approve",
            Self::Run => "run",
        }
    }

    fn includes(self, other: Self) -> bool {
        self == other || other == Self::View || (self, other) == (Self::Run, Self::Check)
    }
}

/// A role in an area.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Grant {
    pub role: Role,
    /// Null: in all areas.
    pub area: Option<String>,
}

/// A person or a program whose identity is established.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Caller {
    /// The name in the history, and among the `approvers` of a gate.
    pub name: String,
    pub groups: Vec<String>,
    pub grants: Vec<Grant>,
    /// What each form must send as its field `csrf`; empty without a session.
    #[serde(skip)]
    pub csrf: String,
}

impl Caller {
    /// Whether they have a role in the area of a runbook.
    #[must_use]
    pub fn may(&self, role: Role, runbook: &str) -> bool {
        let covers = |grant: &&Grant| grant.area.as_ref().is_none_or(|own| own == area(runbook));
        self.grants.iter().filter(covers).any(|grant| grant.role.includes(role))
    }

    /// Whether they may add notes: any role but `view` does.
    #[must_use]
    pub fn may_note(&self, runbook: &str) -> bool {
        self.may(Role::Check, runbook) || self.may(Role::Approve, runbook)
    }

    /// Refuses a caller who lacks a role.
    pub fn require(&self, role: Role, runbook: &str) -> Result<(), Problem> {
        if self.may(role, runbook) {
            return Ok(());
        }
        let (name, role, area) = (&self.name, role.word(), area(runbook));
        let message = format!("{name} lacks the role `{role}` in the area `{area}`; roles are set in serve.yaml");
        Err(Problem::new(StatusCode::FORBIDDEN, message))
    }
}

/// The part of a runbook's name before the slash.
#[must_use]
pub fn area(runbook: &str) -> &str {
    runbook.split('/').next().unwrap_or_default()
}

//! Callers, their roles and the scopes of those roles.

use axum::http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::problem::HttpProblem;
pub use refloat_base::health::area;

/// A set of permissions. Every role includes `view`, and `run` includes `check`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum AccessRole {
    /// Read the board, runbooks and runs.
    View,
    /// Start and cancel checks and drills.
    Check,
    /// Approve or refuse gates.
    Approve,
    /// Start, answer, resume, undo and cancel runs, and finish their duties.
    Run,
}

impl AccessRole {
    pub const ALL: [Self; 4] = [Self::View, Self::Check, Self::Approve, Self::Run];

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

/// A role in an area, on an inventory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Grant {
    pub role: AccessRole,
    /// Null: in all areas.
    pub area: Option<String>,
    /// Null: on all inventories.
    pub inventory: Option<String>,
}

impl Grant {
    pub fn everywhere(role: AccessRole) -> Self {
        Self { role, area: None, inventory: None }
    }

    /// What both allow, if anything.
    fn common_with(&self, other: &Self) -> Option<Self> {
        let role = if other.role.includes(self.role) {
            self.role
        } else if self.role.includes(other.role) {
            other.role
        } else {
            AccessRole::View
        };
        let conflict = |one: &Option<String>, two: &Option<String>| one.is_some() && two.is_some() && one != two;
        if conflict(&self.area, &other.area) || conflict(&self.inventory, &other.inventory) {
            return None;
        }
        Some(Self {
            role,
            area: self.area.clone().or_else(|| other.area.clone()),
            inventory: self.inventory.clone().or_else(|| other.inventory.clone()),
        })
    }

    fn covers(&self, scope: &AccessScope) -> bool {
        let on_hosts = |own: &String| match &scope.hosts {
            Hosts::Inventory(name) => name == own,
            Hosts::Any => true,
            Hosts::Other => false,
        };
        self.area.as_ref().is_none_or(|own| own == area(&scope.runbook)) && self.inventory.as_ref().is_none_or(on_hosts)
    }
}

/// The runbook and the hosts that a role is needed for.
#[derive(Clone, Debug)]
pub struct AccessScope {
    pub runbook: String,
    hosts: Hosts,
}

#[derive(Clone, Debug)]
enum Hosts {
    Inventory(String),
    Any,
    Other,
}

impl AccessScope {
    /// On one of the server's inventories.
    pub fn on(runbook: &str, inventory: &str) -> Self {
        Self { runbook: runbook.to_owned(), hosts: Hosts::Inventory(inventory.to_owned()) }
    }

    /// For requests that involve no real host, such as a runbook's text or its drill. A role on any inventory will do.
    pub fn anywhere(runbook: &str) -> Self {
        Self { runbook: runbook.to_owned(), hosts: Hosts::Any }
    }

    /// On hosts that the server has no name for. Only a role on all inventories will do.
    pub fn elsewhere(runbook: &str) -> Self {
        Self { runbook: runbook.to_owned(), hosts: Hosts::Other }
    }

    /// For the server as a whole. Only a role in all areas and on all inventories will do.
    pub fn everywhere() -> Self {
        Self::elsewhere("")
    }

    /// The server's name for the hosts.
    pub fn inventory(&self) -> Option<&str> {
        if let Hosts::Inventory(name) = &self.hosts { Some(name) } else { None }
    }
}

/// A person or a program whose identity is established.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Caller {
    /// The name in the history, and among the `approvers` of a gate.
    pub name: String,
    pub groups: Vec<String>,
    pub grants: Vec<Grant>,
    /// The token that each form must send in its field `csrf`; empty without a session.
    #[serde(skip)]
    pub csrf: String,
}

impl Caller {
    /// The server itself, as a read-only caller.
    pub fn reader() -> Self {
        Self {
            name: String::new(),
            groups: Vec::new(),
            grants: vec![Grant::everywhere(AccessRole::View)],
            csrf: String::new(),
        }
    }

    /// Keeps only the groups and roles that `limit` has too.
    pub(crate) fn narrow_to(&mut self, limit: &Self) {
        self.groups.retain(|group| limit.groups.contains(group));
        let narrowed = |grant: Grant| {
            let parts: Vec<Grant> = limit.grants.iter().filter_map(|other| grant.common_with(other)).collect();
            if parts.contains(&grant) { vec![grant] } else { parts }
        };
        self.grants = std::mem::take(&mut self.grants).into_iter().flat_map(narrowed).collect();
    }

    pub fn may(&self, role: AccessRole, scope: &AccessScope) -> bool {
        self.grants.iter().any(|grant| grant.covers(scope) && grant.role.includes(role))
    }

    /// Whether they have any role on an inventory.
    pub fn knows(&self, inventory: &str) -> bool {
        self.grants.iter().any(|grant| grant.inventory.as_ref().is_none_or(|own| own == inventory))
    }

    /// Whether they may add notes: any role but `view` does.
    pub fn may_note(&self, scope: &AccessScope) -> bool {
        self.may(AccessRole::Check, scope) || self.may(AccessRole::Approve, scope)
    }

    /// Refuses a caller who lacks a role.
    pub fn require(&self, role: AccessRole, scope: &AccessScope) -> Result<(), HttpProblem> {
        if self.may(role, scope) {
            return Ok(());
        }
        let hosts = match &scope.hosts {
            _ if !self.may(role, &AccessScope::anywhere(&scope.runbook)) => String::new(),
            Hosts::Inventory(name) => format!(" on the inventory `{name}`"),
            Hosts::Any | Hosts::Other => " on all inventories".to_owned(),
        };
        let name = &self.name;
        let role = role.word();
        let area = area(&scope.runbook);
        let area = if area.is_empty() { "all areas".to_owned() } else { format!("the area `{area}`") };
        let message = format!("{name} lacks the role `{role}` in {area}{hosts}; roles are set in serve.yaml");
        Err(HttpProblem::new(StatusCode::FORBIDDEN, message))
    }
}

#[cfg(test)]
mod tests {
    use super::AccessRole::{Approve, Check, Run, View};
    use super::*;

    #[test]
    fn a_narrowed_caller_may_do_what_both_may() {
        let places = || [None, Some("a".to_owned()), Some("b".to_owned())];
        let mut callers = Vec::new();
        for role in [View, Check, Approve, Run] {
            for area in places() {
                for inventory in places() {
                    let grants = vec![Grant { role, area: area.clone(), inventory }];
                    callers.push(Caller { grants, ..Caller::reader() });
                }
            }
        }
        let scopes = [AccessScope::on("a/x", "a"), AccessScope::on("b/x", "a"), AccessScope::elsewhere("a/x")];
        for before in &callers {
            for limit in &callers {
                let mut narrowed = before.clone();
                narrowed.narrow_to(limit);
                for (role, scope) in
                    AccessRole::ALL.into_iter().flat_map(|role| scopes.iter().map(move |on| (role, on)))
                {
                    let both = before.may(role, scope) && limit.may(role, scope);
                    assert_eq!(narrowed.may(role, scope), both, "{before:?} {limit:?} {role:?} {scope:?}");
                }
            }
        }
    }
}

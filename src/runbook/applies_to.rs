//! `applies_to`: the requirements that an inventory must meet for a runbook to be checked against it.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use super::params::Param;
use refloat_inventory::{HostName, Inventory, SelectorNames as _, Via};

/// Hosts that an inventory must have. Without a number, one is enough.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(rename = "applies-to", deny_unknown_fields)]
pub struct AppliesTo {
    /// A group of the inventory.
    pub group: String,
    /// Count only the hosts that are reached this way.
    via: Option<Via>,
    /// Exactly so many hosts.
    exactly: Option<usize>,
    /// At least so many hosts.
    at_least: Option<usize>,
    /// At most so many hosts.
    at_most: Option<usize>,
}

impl AppliesTo {
    /// Describes the requirement that the inventory fails, if any. `named` are hosts that stand in for the group.
    pub fn unmet(&self, inventory: &Inventory, named: Option<Vec<HostName>>) -> Option<String> {
        let group = &self.group;
        let of_group =
            || if group == "all" { Some(inventory.all_hosts()) } else { Some(inventory.look_up(group).pop()?.hosts) };
        let Some(hosts) = named.or_else(of_group) else { return Some(format!("no group {group}")) };
        let counts = |name: &&HostName| {
            inventory.host(name.as_str()).is_some_and(|host| self.via.is_none_or(|via| via == host.connect.via))
        };
        let found = hosts.iter().filter(counts).count();
        let (how, wanted) = match (self.exactly, self.at_least.or(self.exactly).unwrap_or(1), self.at_most) {
            (Some(exactly), ..) if found != exactly => ("exactly", exactly),
            (_, least, _) if found < least => ("at least", least),
            (.., Some(most)) if found > most => ("at most", most),
            _ => return None,
        };
        let via = self.via.map(|via| format!(" via {via:?}").to_lowercase()).unwrap_or_default();
        Some(format!("needs {how} {wanted} of {group}{via}, found {found}"))
    }

    /// The param of a runbook that names other hosts than this group.
    pub fn param<'a>(&self, params: &'a IndexMap<String, Param>) -> Option<&'a str> {
        let is_group = |param: &Param| param.default.as_ref().and_then(|default| default.text()) == Some(&self.group);
        params.iter().find(|(_, param)| param.limits.kind.is_target() && is_group(param)).map(|(name, _)| name.as_str())
    }
}

//! Checks the expressions in an inventory's host vars before they are read, as for a default.

use std::collections::HashSet;

use indexmap::IndexMap;

use super::Check;
use super::ids::is_circle;
use super::names::NameScope;
use crate::params::VarValue;
use refloat_inventory::Inventory;

impl Check<'_> {
    /// Looks at the vars that the runbook declares; what is written once for many hosts is looked at once.
    pub(super) fn host_vars(&self, inventory: &Inventory) {
        let declared = &self.known.runbook().vars;
        let mut seen = HashSet::new();
        for host in inventory.with_controller() {
            let trees = declared.keys().filter_map(|name| Some((name.as_str(), host.vars.value(name)?)));
            let trees: IndexMap<&str, _> = trees.collect();
            if trees.values().all(|tree| seen.contains(&tree.span)) {
                continue;
            }
            let said: IndexMap<&str, _> = trees.iter().map(|(name, tree)| (*name, VarValue::new(tree))).collect();
            let written = |name: &str| said.get(name).or(Some(&declared.get(name)?.default.as_ref()?.value));
            for (name, value) in &said {
                let at = trees[name].span;
                if !seen.insert(at) {
                    continue;
                }
                // the inventory may be another tool's, so the runbook can allow it where it declares the var
                let var = &declared[*name];
                if !self.diags.allows(refloat_action::UNEXPANDED_PATH, Some(var.name.span)) {
                    var.limits.check_written_path(&trees[name], self.diags);
                }
                if !matches!(value, VarValue::Data(_)) {
                    continue;
                }
                value.texts(&mut |text| self.texts.check(text, &self.known, &NameScope::host()));
                if is_circle(name, written) {
                    let message = format!("`{name}` of `{}` depends on itself", host.name);
                    self.diags.error("var-circle", at, message);
                }
            }
        }
    }
}

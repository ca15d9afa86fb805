//! Decides whether a runbook that `check` cannot plan applies to the inventory at all.

use std::path::Path;

use super::catalog::CatalogEntry;
use super::runbook::runbook;
use refloat_base::diag::Diagnostics;
use refloat_base::span::Sources;
use refloat_inventory::Inventory;
use refloat_plan as plan;
use refloat_runbook::{AppliesTo, Runbook};
use refloat_text::built_in;

/// A runbook that does not apply to an inventory, and why. One with errors is never left out. The inventory is asked for only if
/// it matters. `is_asked_for` says that the user has named its area or folder.
pub fn left_out<'a>(
    file: &Path,
    params: &[(String, String)],
    is_asked_for: bool,
    inventory: impl FnOnce() -> Option<&'a Inventory>,
) -> Option<(Runbook, String)> {
    let diags = Diagnostics::new();
    let is_built_in = built_in::is_below(file);
    let book = if is_built_in {
        // it is valid, and validating takes time
        CatalogEntry::read(file.to_owned()).book?
    } else {
        runbook(file, None, &mut Sources::default(), &diags)?.runbook
    };
    if !is_built_in && !diags.has_errors() && super::hooks::is_hook(&book.name.value) {
        return Some((book, "it is a hook, and is checked with its recoveries".to_owned()));
    }
    if book.applies_to.is_empty() || diags.has_errors() {
        return None;
    }
    let inventory = inventory()?;
    // all built-in systems have the param `servers`, which does not say which of them runs there
    let lacks_group = || book.applies_to.iter().find(|needed| inventory.group(&needed.group).is_none());
    let lacking = if is_built_in && !is_asked_for { lacks_group() } else { None };
    let why = match lacking {
        Some(needed) => needed.unmet(inventory, None),
        None => unmet(&book, inventory, params),
    };
    why.map(|why| (book, why))
}

/// The param of a runbook that `-p NAME` sets. `servers` also sets one of another name that stands for the group of `applies_to`.
pub fn param_for<'a>(book: &'a Runbook, name: &'a str) -> &'a str {
    let of_group = || book.applies_to.iter().find_map(|needed| needed.param(&book.params));
    if name == "servers" && !book.params.contains_key(name) { of_group().unwrap_or(name) } else { name }
}

/// The first requirement of a runbook that the inventory fails. The hosts of a param stand in for the group that is its
/// default, and those of any other param lift the requirement.
pub fn unmet(book: &Runbook, inventory: &Inventory, params: &[(String, String)]) -> Option<String> {
    let is_target = |name: &String| book.params.get(name).is_some_and(|param| param.limits.kind.is_target());
    let unmet = |needed: &AppliesTo| {
        let own = needed.param(&book.params);
        match params.iter().find(|(name, _)| Some(param_for(book, name)) == own) {
            // planning reports a wrong selector
            Some((_, selector)) => needed.unmet(inventory, Some(plan::named_hosts(selector, inventory)?)),
            None if params.iter().any(|(name, _)| is_target(name)) => None,
            None => needed.unmet(inventory, None),
        }
    };
    book.applies_to.iter().find_map(unmet)
}

/// Whether the name of a group or host has that of a system, as `consul_instances` does.
pub fn mentions(inventory: &Inventory, system: &str) -> bool {
    let groups = inventory.groups().map(|group| group.name.value.as_str());
    groups.chain(inventory.hosts().map(|host| host.name.as_str())).any(|name| name.to_lowercase().contains(system))
}

//! Decides whether a runbook that `check` cannot plan applies to the inventory at all.

use std::path::Path;

use super::catalog::Listed;
use super::runbook::runbook;
use crate::base::diag::Diagnostics;
use crate::base::span::Sources;
use crate::inventory::Inventory;
use crate::runbook::Runbook;
use crate::text::built_in;

/// A runbook that does not apply to an inventory, and why. One with errors is never left out, and neither is one for which `params`
/// name hosts. The inventory is asked for only if it matters.
pub fn left_out<'a>(
    file: &Path,
    params: &[(String, String)],
    inventory: impl FnOnce() -> Option<&'a Inventory>,
) -> Option<(Runbook, String)> {
    let diags = Diagnostics::new();
    let book = if built_in::is_below(file) {
        // it is valid, and validating takes time
        Listed::read(file.to_owned()).book?
    } else {
        runbook(file, None, &mut Sources::default(), &diags)?.runbook
    };
    let names_hosts =
        params.iter().filter_map(|(name, _)| book.params.get(name)).any(|param| param.limits.kind.is_target());
    if book.applies_to.is_empty() || diags.has_errors() || names_hosts {
        return None;
    }
    let inventory = inventory()?;
    book.applies_to.iter().find_map(|needed| needed.unmet(inventory)).map(|why| (book, why))
}

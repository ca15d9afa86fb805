//! Finds the destructive runbooks with which one person can change hosts that a rule of `approvals` protects.

use indexmap::{IndexMap, IndexSet};

use super::changes::{in_groups, meant, unapproved};
use super::listing::warning;
use crate::approval_rule::RequiredApprovals;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::health::area;
use refloat_base::span::Sources;
use refloat_base::words::list_few;
use refloat_inventory::{HostName, Inventory};
use refloat_project::{self as project, CatalogEntry};
use refloat_runbook::{RiskLevel, Runbook};

const CODE: &str = "escapes-approval";

/// The most hosts that a warning names.
const NAMED: usize = 3;

/// A warning for each such runbook that `starts` without a rule; for the built-in ones, one for each area.
pub(super) fn escapes(
    (name, inventory): (&str, &Inventory),
    rules: &[RequiredApprovals],
    runbooks: &[CatalogEntry],
    starts: impl Fn(&CatalogEntry) -> bool,
    sources: &mut Sources,
) -> Vec<Diagnostic> {
    if rules.is_empty() {
        return Vec::new();
    }
    // it gets the warnings that the runbooks allow
    let diags = Diagnostics::new();
    let changing = runbooks.iter().filter_map(|one| Some((one, changing_runbook(one, inventory, sources, &diags)?)));
    let (covered, others): (Vec<_>, Vec<_>) =
        changing.partition(|(_, book)| rules.iter().any(|rule| rule.approvers(book).is_some()));
    let protected: IndexSet<HostName> = covered
        .iter()
        .flat_map(|(one, book)| if is_of_system(one) { in_groups(book, inventory) } else { meant(book, inventory) })
        .filter(|host| inventory.host(host.as_str()).is_some())
        .collect();
    let mut found: IndexMap<&str, Diagnostic> = IndexMap::new();
    for (one, book) in &others {
        if book.risk.value != RiskLevel::Destructive || !starts(one) {
            continue;
        }
        let changed = if is_of_system(one) { in_groups(book, inventory) } else { unapproved(book, inventory) };
        let changed = IndexSet::<HostName>::from_iter(changed);
        let runbook = book.name.value.as_str();
        let hosts: Vec<&str> = protected.intersection(&changed).map(HostName::as_str).collect();
        if hosts.is_empty() || diags.allows(CODE, Some(book.risk.span)) {
            continue;
        }
        let (key, subject, span) = if one.is_built_in() {
            (area(runbook), format!("the destructive runbooks of {}", area(runbook)), None)
        } else {
            (runbook, format!("the destructive runbook {runbook}"), Some(book.risk.span))
        };
        let hosts = list_few(&hosts, NAMED);
        let message = format!("one person can start {subject} on hosts of {name} that `approvals` protects: {hosts}");
        let help = format!("add `{{ areas: [ {} ] }}` to `approvals` in serve.yaml", area(runbook));
        found.entry(key).or_insert(Diagnostic { span, ..warning(CODE, message).help(help) });
    }
    found.into_values().collect()
}

/// A runbook that changes hosts and applies to the inventory. Of the runbook of a system, the head is enough.
fn changing_runbook(
    one: &CatalogEntry,
    inventory: &Inventory,
    sources: &mut Sources,
    diags: &Diagnostics,
) -> Option<Runbook> {
    let head = one.book.as_ref().filter(|book| book.risk.value != RiskLevel::ReadOnly)?;
    if project::unmet(head, inventory, &[]).is_some() {
        None
    } else if is_of_system(one) {
        CatalogEntry::read(one.file.clone()).book
    } else {
        project::runbook(&one.file, None, sources, diags).map(|loaded| loaded.runbook)
    }
}

/// Whether it is a built-in runbook of a system. Such a one keeps to its groups and its area.
fn is_of_system(one: &CatalogEntry) -> bool {
    one.is_built_in() && !project::is_example(&one.file)
}

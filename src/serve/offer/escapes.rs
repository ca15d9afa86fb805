//! Finds the destructive runbooks with which one person can change hosts that a rule of `approvals` protects.

use indexmap::{IndexMap, IndexSet};

use super::listing::warning;
use crate::approval_rule::Required;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::health::area;
use refloat_base::span::{Sources, Span};
use refloat_inventory::{Inventory, Selector};
use refloat_plan::{InventoryTargets, describe, named_hosts};
use refloat_project::{self as project, Listed};
use refloat_runbook::{Body, Param, Risk, Runbook};

const CODE: &str = "escapes-approval";

/// The most hosts that a warning names.
const NAMED: usize = 3;

/// The hosts that a runbook may change.
struct ChangedHosts {
    known: IndexSet<String>,
    /// Whether a param or a step can choose any other host.
    is_open: bool,
}

/// A warning for each such runbook that `starts` without a rule; for the built-in ones, one for each area.
pub(super) fn escapes(
    (name, inventory): (&str, &Inventory),
    rules: &[Required],
    runbooks: &[Listed],
    starts: impl Fn(&Listed) -> bool,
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
    let protected: IndexSet<String> =
        covered.iter().flat_map(|(_, book)| changed_hosts(book, inventory).known).collect();
    let mut found: IndexMap<&str, Diagnostic> = IndexMap::new();
    for (one, book) in &others {
        if book.risk.value != Risk::Destructive || !starts(one) || has_approvers(book) {
            continue;
        }
        let (changed, runbook) = (changed_hosts(book, inventory), book.name.value.as_str());
        let hosts: Vec<&str> = protected
            .iter()
            .filter(|host| changed.is_open || changed.known.contains(*host))
            .map(String::as_str)
            .collect();
        if hosts.is_empty() || diags.allows(CODE, Some(book.risk.span)) {
            continue;
        }
        let (key, subject, span) = if one.is_built_in() {
            (area(runbook), format!("the destructive runbooks of {}", area(runbook)), None)
        } else {
            (runbook, format!("the destructive runbook {runbook}"), Some(book.risk.span))
        };
        let hosts = some(&hosts);
        let message = format!("one person can start {subject} on hosts of {name} that `approvals` protects: {hosts}");
        let help = format!("add `{{ areas: [ {} ] }}` to `approvals` in serve.yaml", area(runbook));
        found.entry(key).or_insert(Diagnostic { span, ..warning(CODE, message).help(help) });
    }
    found.into_values().collect()
}

/// A runbook that changes hosts and applies to the inventory. The head of a built-in one is enough: it keeps to its group and area.
fn changing_runbook(
    one: &Listed,
    inventory: &Inventory,
    sources: &mut Sources,
    diags: &Diagnostics,
) -> Option<Runbook> {
    let head = one.book.as_ref().filter(|book| book.risk.value != Risk::ReadOnly)?;
    if project::unmet(head, inventory, &[]).is_some() {
        None
    } else if one.is_built_in() && !project::is_example(&one.file) {
        Listed::read(one.file.clone()).book
    } else {
        project::runbook(&one.file, None, sources, diags).map(|loaded| loaded.runbook)
    }
}

fn changed_hosts(book: &Runbook, inventory: &Inventory) -> ChangedHosts {
    let free: Vec<&Param> =
        book.params.values().filter(|param| param.limits.kind.is_target() && param.default.is_none()).collect();
    // a param stands for itself, so that an optional one is unknown too, and not empty
    let unknown = |param: &&Param| (param.name.value.clone(), Selector::named(&param.name.value, Span::NOWHERE));
    let given = free.iter().map(unknown).collect();
    let reach = describe(book, &mut InventoryTargets::new(book, Some(inventory), &given)).reach;
    let (mut known, mut is_open) = (reach.changes.hosts, false);
    // hosts that are chosen later are among its groups, else among those of its params, else among those that it reads
    if !reach.changes.later.is_empty() || book.steps.is_empty() {
        let bounds: Vec<Option<String>> = if book.applies_to.is_empty() {
            free.iter().map(|param| param.of.as_ref().map(Selector::text)).collect()
        } else {
            book.applies_to.iter().map(|needed| Some(needed.group.clone())).collect()
        };
        if bounds.is_empty() {
            known.extend(reach.looks_at.hosts);
        }
        for hosts in bounds.into_iter().map(|bound| named_hosts(&bound?, inventory)) {
            is_open |= hosts.is_none();
            known.extend(hosts.iter().flatten().map(ToString::to_string));
        }
    }
    known.retain(|host| inventory.host(host).is_some());
    ChangedHosts { known, is_open }
}

fn has_approvers(book: &Runbook) -> bool {
    book.all_steps().iter().any(|step| matches!(&step.body, Body::Gate(gate) if gate.approvers.is_some()))
}

fn some(hosts: &[&str]) -> String {
    let (named, others) = hosts.split_at(hosts.len().min(NAMED));
    if others.is_empty() { named.join(", ") } else { format!("{} and {} more", named.join(", "), others.len()) }
}

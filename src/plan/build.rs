//! Builds a plan from a runbook, an inventory and params.

use std::sync::{Arc, Mutex};

use indexmap::IndexMap;

use refloat_action::ShellRules;
use refloat_base::diag::Diagnostics;
use refloat_base::span::Sources;
use refloat_inventory::{HostName, Inventory};
use refloat_runbook::{Runbook, TemplateFiles};
use refloat_template::Value;

use super::{HostLimit, OperatorInputs, Plan, StoredPlan, external_values, hosts, params, unsupported, vault};

/// Resolves params and targets into a plan. Returns `None` after reporting an error to `diags`.
pub fn build(
    runbook: Runbook,
    mut inventory: Inventory,
    templates: &TemplateFiles,
    given: &OperatorInputs<'_>,
    sources: &mut Sources,
    diags: &Diagnostics,
) -> Option<Plan> {
    let Resolution { bound, resolved, parts, vars, limit, found } =
        resolve(&runbook, &mut inventory, given, sources, diags);
    let runbook = bound.unwrap_or(runbook);
    if diags.has_errors() {
        return None;
    }
    let texts: IndexMap<String, Arc<str>> =
        templates.texts.iter().map(|(name, source)| (name.clone(), Arc::clone(&sources.get(*source).text))).collect();
    let text = Arc::clone(&sources.get(runbook.name.span.source).text);
    let stored = StoredPlan::new(
        &runbook,
        &text,
        (&inventory, &limit, &found),
        (&resolved, &parts, &vars),
        (&texts, &templates.files),
        sources,
    );
    // a drill breaks its lab on purpose, with commands that may well fail
    let shell_rules = if runbook.of_drill { ShellRules::Original } else { stored.shell_rules() };
    Some(Plan {
        file: Some(sources.get(runbook.name.span.source).name.to_string()),
        runbook,
        inventory,
        params: resolved.params,
        parts,
        vars,
        targets: resolved.targets,
        awaited: resolved.awaited,
        limit,
        templates: texts,
        files: templates.files.clone(),
        shell_rules,
        stored: stored.bytes(),
        digest: stored.name(),
        of_drill: IndexMap::new(),
        redactors: Mutex::default(),
        open_words: std::sync::OnceLock::new(),
    })
}

/// Reports the findings of [`build`], and makes no plan.
pub fn check(
    runbook: &Runbook,
    mut inventory: Inventory,
    given: &OperatorInputs<'_>,
    sources: &mut Sources,
    diags: &Diagnostics,
) {
    resolve(runbook, &mut inventory, given, sources, diags);
}

struct Resolution {
    /// The runbook with the settings of these params, if it has any.
    bound: Option<Runbook>,
    resolved: params::Resolved,
    parts: IndexMap<String, IndexMap<String, Value>>,
    vars: IndexMap<(String, String), Value>,
    limit: HostLimit,
    found: hosts::Found,
}

fn resolve(
    runbook: &Runbook,
    inventory: &mut Inventory,
    given: &OperatorInputs<'_>,
    sources: &mut Sources,
    diags: &Diagnostics,
) -> Resolution {
    let placed = params::place(given, sources);
    let resolved = params::resolve(runbook, inventory, &placed, given, diags);
    let parts = external_values::of_parts(runbook, given, diags);
    let bound = runbook.bound(&resolved.known(), &parts, sources, diags);
    let runbook = bound.as_ref().unwrap_or(runbook);
    let vars: IndexMap<_, _> =
        runbook.books().flat_map(|book| external_values::of_vars(book, false, given, diags)).collect();
    let names = params::Static { inventory, targets: &resolved.targets };
    let limit = given.limit.map(|typed| HostLimit::parse(typed, runbook, &names, sources, diags));
    let limit = limit.unwrap_or_default();
    let found = hosts::found(runbook, inventory, &resolved.targets, &limit);
    found.refusals(&limit).chain(found.mistakes.iter().cloned()).for_each(|refusal| diags.push(refusal));
    let touched: Vec<HostName> = found.touched.iter().cloned().collect();
    let mut findings = unsupported::connections(touched.iter().filter_map(|name| inventory.host(name)));
    for book in runbook.books() {
        let is_given = |name: &str| vars.contains_key(&(book.name.value.clone(), name.to_owned()));
        let is_used = |name: &HostName| found.touched.contains(name) || found.read.contains(name);
        for host in inventory.hosts_mut().filter(|host| is_used(&host.name)) {
            findings.extend(vault::decrypt(book, host, is_given));
        }
        for host in inventory.hosts_mut().filter(|host| is_used(&host.name)) {
            findings.extend(vault::correct(book, host, is_given));
        }
        params::check_vars(book, inventory, &touched, diags);
        let hosts = found.touched.union(&found.read).filter_map(|name| inventory.host(name));
        findings.extend(unsupported::vars(book, hosts, is_given));
    }
    for finding in unsupported::once_for_each_place(findings) {
        diags.push(finding);
    }
    Resolution { bound, resolved, parts, vars, limit, found }
}

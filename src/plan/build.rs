//! Builds a plan from a runbook, an inventory and params.

use std::sync::{Arc, Mutex};

use indexmap::IndexMap;

use refloat_action::ShellRules;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::span::Sources;
use refloat_inventory::{HostName, Inventory};
use refloat_runbook::{Runbook, TemplateFiles};
use refloat_template::Value;

use super::external_values::VarName;
use super::{
    HostLimit, OperatorInputs, Plan, StoredPlan, controller_vars, external_values, hosts, params, unsupported, vault,
};

/// Resolves params and targets into a plan. Returns `None` after reporting an error to `diags`.
pub fn build(
    runbook: Runbook,
    mut inventory: Inventory,
    templates: &TemplateFiles,
    given: &OperatorInputs<'_>,
    sources: &mut Sources,
    diags: &Diagnostics,
) -> Option<Plan> {
    let Resolution { bound, resolved, parts, vars, limit, found, of_controller } =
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
    let plan = Plan {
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
    };
    if of_controller.is_empty() {
        return Some(plan);
    }
    let plan = Arc::new(plan);
    let read = controller_vars::read(&plan);
    for (_, finding) in of_controller.into_iter().filter(|(name, _)| read.contains(name)) {
        diags.push(finding);
    }
    if diags.has_errors() { None } else { Arc::into_inner(plan) }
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
    /// The vars that the controller cannot use. Most vars are meant for hosts, so each counts only if the controller reads it.
    of_controller: Vec<(VarName, Diagnostic)>,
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
    findings.extend(touched.iter().filter_map(|name| vault::connection(inventory.host(name)?)));
    if !found.has_vars_read(&HostName::controller()) {
        inventory.drop_controller();
    }
    let mut of_controller = Vec::new();
    for book in runbook.books() {
        let is_given = |name: &str| vars.contains_key(&(book.name.value.clone(), name.to_owned()));
        let is_built_in = unsupported::is_built_in(book, sources);
        for host in inventory.with_controller_mut().filter(|host| found.has_vars_read(&host.name)) {
            vault::decrypt(book, host, is_built_in, is_given);
        }
        let checked: Vec<_> = touched.iter().filter_map(|name| inventory.host_or_controller(name)).collect();
        params::check_vars(book, &checked, diags);
        let hosts = found.touched.union(&found.read).filter_map(|name| inventory.host(name));
        findings.extend(unsupported::vars(book, hosts, is_built_in, is_given));
        if let Some(controller) = inventory.host_or_controller(HostName::CONTROLLER) {
            for (name, var) in &book.vars {
                let finding = unsupported::var(controller, var, is_built_in, is_given(name));
                of_controller.extend(finding.map(|finding| ((book.name.value.clone(), name.clone()), finding)));
            }
        }
    }
    for finding in unsupported::once_for_each_place(findings) {
        diags.push(finding);
    }
    Resolution { bound, resolved, parts, vars, limit, found, of_controller }
}

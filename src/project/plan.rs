//! Makes the plan of a runbook for an inventory and params.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use indexmap::IndexMap;

use super::runbook::{LoadedRunbook, runbook};
use super::typed_paths;
use refloat_base::diag::Diagnostics;
use refloat_base::span::Sources;
use refloat_inventory::{Inventory, InventoryReader};
use refloat_plan::{self as plan, OperatorInputs, Plan, SecretFetcher};
use refloat_runbook::Runbook;
use refloat_text::{Sp, Tree};

/// Inputs of a plan.
#[derive(Clone, Copy)]
pub struct PlanInputs<'a> {
    /// The file of the runbook, or its name.
    pub runbook: &'a Path,
    /// The files or folders of the inventory; without any, the controller is the only host.
    pub inventory: &'a [PathBuf],
    /// The params that the user sets.
    pub params: &'a [(String, String)],
    /// The selector of `--limit`.
    pub limit: Option<&'a str>,
    /// Whether `params` are for several runbooks, of which one need not have them all.
    pub shared: bool,
    /// Whether the plan is for a dry run, in which `rehearse` sets the params that nothing else sets.
    pub dry: bool,
    /// Gives the text of an inventory file.
    pub read: &'a dyn InventoryReader,
    /// Reads a variable of the environment.
    pub env: &'a dyn Fn(&str) -> Option<String>,
    /// Reads the secrets that `params` do not set.
    pub secrets: &'a SecretFetcher<'a>,
}

/// A plan, and its sources.
#[derive(Clone)]
pub struct SourcedPlan {
    /// The plan.
    pub plan: Arc<Plan>,
    /// Every file that was read, first the runbook's own.
    pub files: Vec<PathBuf>,
    /// The params that `rehearse` set.
    pub rehearsed: Vec<String>,
}

/// Makes a plan. `None` if there are errors.
pub fn plan(inputs: PlanInputs<'_>, sources: &mut Sources, diags: &Diagnostics) -> Option<SourcedPlan> {
    let inventory = match inputs.inventory {
        [] => Some(Inventory::of_hosts("none", Vec::new(), &[])),
        paths => inventory(paths, inputs.read, sources, diags),
    };
    plan_for(inventory, inputs, sources, diags)
}

/// Whether a runbook refers to hosts other than the controller. Its errors are reported later, during planning.
pub fn needs_inventory(file: &Path) -> bool {
    let loaded = runbook(file, None, &mut Sources::default(), &Diagnostics::new());
    loaded.is_some_and(|loaded| plan::needs_inventory(&loaded.runbook))
}

/// The same for an inventory that was read into `sources` before.
pub fn plan_for(
    inventory: Option<Inventory>,
    inputs: PlanInputs<'_>,
    sources: &mut Sources,
    diags: &Diagnostics,
) -> Option<SourcedPlan> {
    let loaded = runbook(inputs.runbook, inventory.as_ref(), sources, diags);
    plan_loaded(loaded?, inventory?, inputs, sources, diags)
}

pub(super) fn plan_loaded(
    loaded: LoadedRunbook,
    inventory: Inventory,
    inputs: PlanInputs<'_>,
    sources: &mut Sources,
    diags: &Diagnostics,
) -> Option<SourcedPlan> {
    if diags.has_errors() {
        return None;
    }
    let mut files = loaded.files;
    files.extend(Inventory::files(inputs.inventory, &inputs.read.environment()));
    files.extend(inventory.hosts().filter_map(|host| host.connect.ssh_config.clone()));
    let known = |name: &str| !inputs.shared || loaded.runbook.params.contains_key(name);
    let params = inputs.params.iter().map(|(name, value)| (super::param_for(&loaded.runbook, name), value));
    let params: Vec<_> =
        params.filter(|(name, _)| known(name)).map(|(name, value)| (name.to_owned(), value.clone())).collect();
    let params = typed_paths::absolute(&loaded.runbook, params, inputs.env);
    let values = rehearsed(&loaded.runbook, inputs);
    let rehearsed: Vec<String> = values.keys().map(|name| name.value.clone()).collect();
    let written = values.keys().next().map(|name| (&values, name.span));
    let PlanInputs { limit, dry, env, secrets, .. } = inputs;
    let given = OperatorInputs { params: &params, written, limit, dry, env, secrets };
    let plan = Arc::new(plan::build(loaded.runbook, inventory, &loaded.templates, &given, sources, diags)?);
    plan::refuse(&plan::preview(&plan), diags);
    Some(SourcedPlan { plan, files, rehearsed })
}

/// Reads the inventory; several files are merged. `None` if there is none, or nothing of it can be read.
pub fn inventory<P: AsRef<Path>>(
    paths: &[P],
    read: &dyn InventoryReader,
    sources: &mut Sources,
    diags: &Diagnostics,
) -> Option<Inventory> {
    if paths.is_empty() { None } else { Inventory::load_by(read, paths, sources, diags) }
}

/// The values of `rehearse` for params that neither the user nor the environment sets.
fn rehearsed(book: &Runbook, inputs: PlanInputs<'_>) -> IndexMap<Sp<String>, Tree> {
    let in_the_environment = |name: &str| {
        let variable = book.params.get(name).and_then(|param| param.env.as_ref());
        variable.and_then(|variable| (inputs.env)(variable)).is_some_and(|value| !value.is_empty())
    };
    let free = |name: &str| !inputs.params.iter().any(|(given, _)| given == name) && !in_the_environment(name);
    let all = book.rehearse.iter().filter(|(name, _)| inputs.dry && free(&name.value));
    all.map(|(name, value)| (name.clone(), value.clone())).collect()
}

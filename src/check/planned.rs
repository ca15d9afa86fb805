//! A plan to check or run, with its source files.

use std::cell::RefCell;
use std::collections::hash_map::{Entry, HashMap};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::roles;
use refloat_base::diag::{Diagnostic, Diagnostics, Severity};
use refloat_base::health::DiagnosedState;
use refloat_base::reason::Reason;
use refloat_base::secret::Redactor;
use refloat_base::span::Sources;
use refloat_controller::{self as controller, secrets, trust};
use refloat_discovery as discovery;
use refloat_event::RunOrigin;
use refloat_exec::Rehearsal;
use refloat_inventory::{Inventory, InventoryReader};
use refloat_notify::ProjectConfig;
use refloat_plan::Plan;
use refloat_project::{self as project, GivenParams, PlanInputs, SourcedPlan};
use refloat_runbook::{RiskLevel, SecretFrom, as_typed};
use refloat_template::Value;
use refloat_text::built_in;

/// A plan to run or check.
pub struct PlannedRunbook {
    pub plan: Arc<Plan>,
    /// The files that decide what is done.
    pub files: Vec<PathBuf>,
    /// The params that `rehearse` set.
    pub rehearsed: Vec<String>,
    /// The same outage on other hosts.
    pub other_roles: Vec<Rehearsal>,
    /// The findings of its survey, for a check.
    pub diagnosis: Option<DiagnosedState>,
    pub origin: RunOrigin,
}

/// The hosts and params for which runbooks are planned.
#[derive(Clone, Copy)]
pub struct PlanningScope<'a> {
    /// The files, folders or programs of the inventory.
    pub inventory: &'a [PathBuf],
    pub params: &'a GivenParams,
    /// The selector of `--limit`.
    pub limit: Option<&'a str>,
    pub read: &'a dyn InventoryReader,
}

impl<'a> PlanningScope<'a> {
    /// The inputs of a run, with the variables and secrets of this machine.
    pub fn inputs(self, runbook: &'a Path) -> PlanInputs<'a> {
        let Self { inventory, params, limit, read } = self;
        let env = &controller::var;
        let secrets = &secrets::read;
        PlanInputs { runbook, inventory, params, limit, shared: false, dry: false, read, env, secrets }
    }
}

/// A plan or the first error, and all findings.
pub struct PlanAttempt {
    pub planned: Result<PlannedRunbook, Option<Reason<String>>>,
    pub findings: Vec<Diagnostic>,
    pub sources: Sources,
}

impl PlanAttempt {
    /// Makes a plan. `params` has the places of `inputs.params`.
    pub fn new(inputs: PlanInputs<'_>, params: &GivenParams) -> Self {
        let mut sources = Sources::default();
        let diags = Diagnostics::new();
        let made = project::plan(inputs, &mut sources, &diags);
        if let Some(made) = &made {
            params.check_shapes(&made.plan.runbook, &mut sources, &diags);
        }
        let findings = diags.into_sorted();
        let planned = match findings.iter().find(|finding| finding.severity == Severity::Error) {
            Some(error) => Err(Some(Reason { text: error.message.clone(), ..error.reason(&sources) })),
            None => made.map(|made| PlannedRunbook::new(made, inputs)).ok_or(None),
        };
        Self { planned, findings: params.locate(findings, &mut sources), sources }
    }

    /// Makes the plans of a check: one with the params of `rehearse`, and those in which other hosts have their roles.
    pub(super) fn in_all_roles(inputs: PlanInputs<'_>, params: &GivenParams) -> Self {
        // a secret's command may ask a person
        let read = RefCell::new(HashMap::new());
        let secrets = |from: &SecretFrom| match read.borrow_mut().entry(format!("{from:?}")) {
            Entry::Occupied(known) => Ok(Clone::clone(known.get())),
            Entry::Vacant(new) => (inputs.secrets)(from).map(|secret| new.insert(secret).clone()),
        };
        let inputs = PlanInputs { secrets: &secrets, ..inputs };
        let mut attempt = Self::new(inputs, params);
        if let (Ok(planned), None) = (&mut attempt.planned, inputs.limit) {
            planned.other_roles = roles::rehearsals(&planned.plan, &planned.rehearsed, inputs, &mut attempt.sources);
        }
        attempt
    }
}

impl PlannedRunbook {
    pub(super) fn new(SourcedPlan { plan, files, rehearsed }: SourcedPlan, inputs: PlanInputs<'_>) -> Self {
        Self { origin: origin(inputs, &plan), plan, files, rehearsed, other_roles: Vec::new(), diagnosis: None }
    }

    /// Refuses a destructive plan if others can write its files.
    pub fn check_owners(&self) -> Result<(), trust::DistrustReason> {
        let destructive = self.plan.runbook.risk.value == RiskLevel::Destructive;
        if !destructive {
            return Ok(());
        }
        // without the user's own project, the run would lack its hooks
        if let Some(error @ trust::DistrustReason::Writable { .. }) = project::untrusted() {
            return Err(error);
        }
        let sources: Vec<PathBuf> = self.origin.inventory.iter().map(|path| path.as_str().into()).collect();
        let included = discovery::ssh_configs(&sources).into_values().flat_map(|config| config.included);
        let settings = project::config().filter(|file| names_files(file));
        trust::check(
            &self.files.iter().cloned().chain(included).chain(settings).collect::<Vec<_>>(),
            trust::DESTRUCTIVE,
        )
    }
}

/// Whether a settings file names the default inventory or a library.
fn names_files(file: &Path) -> bool {
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let config =
        project::read(file, &mut sources, &diags).and_then(|source| ProjectConfig::parse(source, &mut sources, &diags));
    config.is_some_and(|config| !config.inventory.0.is_empty() || !config.libraries.0.is_empty())
}

/// The absolute paths and params of a plan, without secrets.
pub fn origin(inputs: PlanInputs<'_>, plan: &Arc<Plan>) -> RunOrigin {
    let redactor = Redactor::default();
    for secret in plan.secrets() {
        redactor.learn(&secret);
    }
    let whole = |path: &Path| {
        let whole = if built_in::is_below(path) { None } else { std::path::absolute(path).ok() };
        let whole = whole.unwrap_or_else(|| path.to_owned());
        redactor.redact_value(whole.to_string_lossy())
    };
    let inventory =
        inputs.inventory.iter().map(|path| redactor.redact_value(discovery::locate(path).to_string_lossy())).collect();
    let written = |(name, value): &(String, String)| redactor.redact_value(format!("{name}={value}"));
    let is_default = |(name, value): &&(String, String)| {
        let param = plan.runbook.params.get(name).filter(|param| !inputs.dry && !param.is_given_elsewhere());
        param.and_then(|param| param.default.as_ref()).is_some_and(|tree| as_typed(&Value::as_written(tree)) == *value)
    };
    let vars = Inventory::vars_folders(inputs.inventory, &controller::environment());
    RunOrigin {
        runbook: whole(&project::find(inputs.runbook, ".yaml")),
        inventory,
        vars: vars.iter().map(|folder| whole(folder)).collect(),
        params: inputs.params.iter().map(written).collect(),
        defaults: inputs.params.iter().filter(is_default).map(written).collect(),
        limit: inputs.limit.map(str::to_owned),
    }
}

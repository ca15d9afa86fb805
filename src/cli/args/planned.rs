//! A plan to run or check, made from its files as they are now.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::{Common, Subject, load};
use crate::base::diag::Diagnostics;
use crate::base::exit::Exit;
use crate::base::health::Diagnosed;
use crate::base::secret::Redactor;
use crate::base::span::Sources;
use crate::cli::ui::print;
use crate::controller::{self, secrets, trust};
use crate::discovery::{self, Refresh};
use crate::event::Origin;
use crate::inventory::Inventory;
use crate::plan::Plan;
use crate::project::{self, Inputs};
use crate::runbook::Risk;
use crate::text::built_in;

/// A plan to run or check.
pub struct Planned {
    pub plan: Arc<Plan>,
    /// The files that decide what is done.
    pub files: Vec<PathBuf>,
    /// The params that `rehearse` set.
    pub rehearsed: Vec<String>,
    /// What its survey has found, for a check.
    pub diagnosis: Option<Diagnosed>,
    pub origin: Origin,
}

/// What a plan takes from the command line and from this process.
pub fn inputs(subject: &Subject) -> Inputs<'_> {
    Inputs {
        runbook: &subject.runbook,
        inventory: &subject.inventory,
        params: &subject.param,
        limit: subject.limit.as_deref(),
        shared: false,
        dry: false,
        read: &Refresh::Now,
        env: &controller::var,
        secrets: &secrets::read,
    }
}

impl Planned {
    /// Makes the plan, and prints all findings.
    pub fn new(subject: &Subject, inputs: Inputs<'_>, common: &Common) -> Result<Self, Exit> {
        Self::with_findings(subject, inputs, common, &mut Sources::default(), &Diagnostics::new())
    }

    /// The same, and the caller keeps the findings.
    pub fn with_findings(
        subject: &Subject,
        inputs: Inputs<'_>,
        common: &Common,
        sources: &mut Sources,
        diags: &Diagnostics,
    ) -> Result<Self, Exit> {
        let made = project::plan(inputs, sources, diags);
        if let Some(made) = &made {
            subject.param.check_shapes(&made.plan.runbook, sources, diags);
        }
        let findings = subject.param.locate(diags.sorted(), sources);
        let exit = print::findings_of_a_plan(sources, &findings, common);
        let made = made.filter(|_| exit == Exit::Ok).ok_or(Exit::Text)?;
        load::tell_which(&made.files[0], &made.plan.runbook.name.value, common);
        let origin = origin(subject, &made.plan);
        Ok(Self { plan: made.plan, files: made.files, rehearsed: made.rehearsed, diagnosis: None, origin })
    }

    /// Refuses a destructive plan if others can write its files.
    pub fn check_owners(&self) -> Result<(), trust::Untrusted> {
        let destructive = self.plan.runbook.risk.value == Risk::Destructive;
        if !destructive {
            return Ok(());
        }
        let sources: Vec<PathBuf> = self.origin.inventory.iter().map(|path| path.as_str().into()).collect();
        let included = discovery::ssh_configs(&sources).into_values().flat_map(|config| config.included);
        let settings = project::config().filter(|_| !super::default_inventory::of_settings().is_empty());
        trust::check(
            &self.files.iter().cloned().chain(included).chain(settings).collect::<Vec<_>>(),
            trust::DESTRUCTIVE,
        )
    }
}

/// The absolute paths and params of a subject, without secrets.
pub fn origin(subject: &Subject, plan: &Arc<Plan>) -> Origin {
    let redactor = Redactor::default();
    for secret in plan.secrets() {
        redactor.learn(&secret);
    }
    let whole = |path: &Path| {
        let whole =
            std::path::absolute(path).ok().filter(|_| !built_in::is_below(path)).unwrap_or_else(|| path.to_owned());
        redactor.redact(whole.to_string_lossy())
    };
    let inventory =
        subject.inventory.iter().map(|path| redactor.redact(discovery::locate(path).to_string_lossy())).collect();
    let params = subject.param.iter().map(|(name, value)| redactor.redact(format!("{name}={value}"))).collect();
    let vars = Inventory::vars_folders(&subject.inventory, &controller::environment());
    Origin {
        runbook: whole(&project::find(&subject.runbook, ".yaml")),
        inventory,
        vars: vars.iter().map(|folder| whole(folder)).collect(),
        params,
        limit: subject.limit.clone(),
    }
}

//! A plan to run or check, made from its files as they are now.

use std::path::PathBuf;
use std::sync::Arc;

use super::args::{Common, Subject};
use super::dynamic_inventory::{self, Refresh};
use super::runtime::OrExit as _;
use super::{drift, env, load, print, secrets, trust};
use crate::base::diag::Diagnostics;
use crate::base::exit::Exit;
use crate::base::span::Sources;
use crate::event::Origin;
use crate::plan::Plan;
use crate::project::{self, Inputs};
use crate::runbook::Risk;

/// A plan to run or check.
pub struct Planned {
    pub plan: Arc<Plan>,
    /// The files that decide what is done.
    pub files: Vec<PathBuf>,
    /// The params that `rehearse` set.
    pub rehearsed: Vec<String>,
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
        env: &env::var,
        secrets: &secrets::read,
    }
}

impl Planned {
    /// Makes the plan, and prints all findings.
    pub fn new(subject: &Subject, inputs: Inputs<'_>, common: &Common) -> Result<Self, Exit> {
        Self::with_findings(subject, inputs, common, &Diagnostics::new())
    }

    /// The same, and the caller keeps the findings.
    pub fn with_findings(
        subject: &Subject,
        inputs: Inputs<'_>,
        common: &Common,
        diags: &Diagnostics,
    ) -> Result<Self, Exit> {
        project::given_once(inputs.params).or_exit(Exit::Usage)?;
        let mut sources = Sources::default();
        let made = project::plan(inputs, &mut sources, diags);
        let exit = print::findings_of_a_plan(&sources, &diags.sorted(), common);
        let made = made.filter(|_| exit == Exit::Ok).ok_or(Exit::Text)?;
        load::tell_which(&made.files[0], &made.plan.runbook.name.value, common);
        let origin = drift::origin(subject, &made.plan);
        Ok(Self { plan: made.plan, files: made.files, rehearsed: made.rehearsed, origin })
    }

    /// Refuses a destructive plan if others can write its files.
    pub fn check_owners(&self) -> Result<(), String> {
        let destructive = self.plan.runbook.risk.value == Risk::Destructive;
        if !destructive {
            return Ok(());
        }
        let sources: Vec<PathBuf> = self.origin.inventory.iter().map(|path| path.as_str().into()).collect();
        let included = dynamic_inventory::ssh_configs(&sources).into_values().flat_map(|config| config.included);
        trust::check(&self.files.iter().cloned().chain(included).collect::<Vec<_>>(), trust::DESTRUCTIVE)
    }
}

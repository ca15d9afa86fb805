//! The runbook and the inventory that a run or a job is about, as roles see them.

use crate::app::App;
use crate::caller::{Caller, Role, Scope};
use crate::jobs::{Job, Work};
use crate::problem::Problem;
use refloat_base::ids::RunId;
use refloat_journal::{ListFilter, ListedRun};

impl App {
    pub fn scope(&self, run: &ListedRun) -> Scope {
        match self.folder.inventory_name(&run.inventory) {
            _ if run.drill => Scope::anywhere(&run.runbook),
            Some(inventory) => Scope::on(&run.runbook, &inventory),
            None => Scope::elsewhere(&run.runbook),
        }
    }

    /// One scope for each runbook of a job.
    pub async fn job_scopes(&self, job: &Job) -> Result<Vec<Scope>, Problem> {
        Ok(match &job.work {
            Work::Check { inventory, .. } | Work::Diagnose { inventory, .. } | Work::Run { inventory, .. } => {
                job.work.runbooks().iter().map(|runbook| Scope::on(runbook, inventory)).collect()
            }
            Work::Drill { runbook } => vec![Scope::anywhere(runbook)],
            Work::Resume { runbook, run, .. } | Work::Undo { runbook, run, .. } | Work::Duty { runbook, run, .. } => {
                vec![self.scope_by_id(runbook, run).await?]
            }
        })
    }

    async fn scope_by_id(&self, runbook: &str, run: &str) -> Result<Scope, Problem> {
        let found = match RunId::parse(run) {
            Some(run) => self.journal.list(&ListFilter { run: Some(run), ..ListFilter::default() }).await?.pop(),
            None => None,
        };
        Ok(found.map_or_else(|| Scope::elsewhere(runbook), |run| self.scope(&run)))
    }

    /// The names of the inventories on which a caller has a role for a runbook.
    pub fn inventories(&self, caller: &Caller, role: Role, runbook: &str) -> Vec<String> {
        self.folder.inventories().keys().filter(|name| caller.may(role, &Scope::on(runbook, name))).cloned().collect()
    }
}

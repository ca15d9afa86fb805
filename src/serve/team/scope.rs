//! The runbook and the inventory that a run or a job is about, as roles see them.

use crate::app::App;
use crate::caller::{AccessRole, AccessScope, Caller};
use crate::jobs::{Job, JobWork};
use crate::problem::HttpProblem;
use refloat_base::ids::RunId;
use refloat_journal::{ListFilter, ListedRun};

impl App {
    pub fn scope(&self, run: &ListedRun) -> AccessScope {
        match self.folder.inventory_name(&run.inventory) {
            _ if run.drill => AccessScope::anywhere(&run.runbook),
            Some(inventory) => AccessScope::on(&run.runbook, &inventory),
            None => AccessScope::elsewhere(&run.runbook),
        }
    }

    /// One scope for each runbook of a job.
    pub async fn job_scopes(&self, job: &Job) -> Result<Vec<AccessScope>, HttpProblem> {
        Ok(match &job.work {
            JobWork::Check { inventory, .. } | JobWork::Diagnose { inventory, .. } | JobWork::Run { inventory, .. } => {
                job.work.runbooks().iter().map(|runbook| AccessScope::on(runbook, inventory)).collect()
            }
            JobWork::Drill { runbook } => vec![AccessScope::anywhere(runbook)],
            JobWork::Resume { runbook, run, .. }
            | JobWork::Undo { runbook, run, .. }
            | JobWork::Duty { runbook, run, .. } => {
                vec![self.scope_by_id(runbook, run).await?]
            }
        })
    }

    async fn scope_by_id(&self, runbook: &str, run: &str) -> Result<AccessScope, HttpProblem> {
        let found = match RunId::parse(run) {
            Some(run) => self.journal.list(&ListFilter { run: Some(run), ..ListFilter::default() }).await?.pop(),
            None => None,
        };
        Ok(found.map_or_else(|| AccessScope::elsewhere(runbook), |run| self.scope(&run)))
    }

    /// The names of the inventories on which a caller has a role for a runbook.
    pub fn inventories(&self, caller: &Caller, role: AccessRole, runbook: &str) -> Vec<String> {
        self.folder
            .inventories()
            .keys()
            .filter(|name| caller.may(role, &AccessScope::on(runbook, name)))
            .cloned()
            .collect()
    }
}

//! Checks that a job's requester still has the role that the job needs.

use super::child::JobLauncher;
use super::job::JobWork;
use super::records::Record;
use crate::access::may_still;
use crate::caller::{AccessRole, AccessScope};
use crate::settings::ServeSettings;
use refloat_journal::{Journal, JournalError, ListFilter};

/// Whether its user was removed, or has lost the role `run`, since a job that changes hosts was accepted.
pub(super) async fn has_lapsed(
    journal: &Journal,
    launcher: &JobLauncher,
    record: &Record,
) -> Result<bool, JournalError> {
    let (job, Some(run)) = (&record.job, &record.run) else { return Ok(false) };
    let inventory = if let JobWork::Run { inventory, .. } = &job.work {
        Some(inventory.clone())
    } else {
        let found = journal.list(&ListFilter { run: Some(run.clone()), ..ListFilter::default() }).await?.pop();
        found.and_then(|run| launcher.folder.inventory_name(&run.inventory))
    };
    let scope = |runbook: &str| {
        inventory.as_ref().map_or_else(|| AccessScope::elsewhere(runbook), |on| AccessScope::on(runbook, on))
    };
    let allows = |settings: &ServeSettings| {
        job.work.runbooks().iter().all(|name| may_still(settings, &job.by, record.local, AccessRole::Run, &scope(name)))
    };
    Ok(!allows(&launcher.logins.current()) || launcher.logins.limit().is_some_and(|limit| !allows(&limit)))
}

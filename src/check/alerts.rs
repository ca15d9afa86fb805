//! Passes the results of a check to `notify`, which turns them into alerts.

use super::checked::Checked;
use crate::base::clock::{Clock as _, SystemClock};
use crate::base::reason::Reason;
use crate::journal::{Filter, Journal, JournalError, Listed};
use crate::notify::{Check, Round, Server};
use crate::project;
use crate::view::{Readiness, ReadinessView};

/// The checks of one call. Messages link to the pages of `server`.
pub fn round<'a>(checked: &'a [Checked], table: &'a ReadinessView, server: Option<&'a Server>) -> Round<'a> {
    let rows = |state| table.runbooks.iter().filter(move |row| row.state == state);
    let checks = checked.iter().filter_map(|Checked { name: runbook, runbook: file, state, .. }| {
        let result = if let Ok(state) = state {
            Ok(state)
        } else {
            let row = rows(Readiness::Invalid).find(|row| row.runbook == *runbook)?;
            Err(Reason { text: row.reason.clone()?, code: row.code, subject: row.subject.clone(), ..Reason::default() })
        };
        let file = project::find(file, ".yaml");
        Some(Check { runbook, file: std::path::absolute(&file).unwrap_or(file).display().to_string(), result })
    });
    Round {
        inventory: table.runbooks.first().map(|row| row.inventory.clone()).unwrap_or_default(),
        checks: checks.collect(),
        left_out: rows(Readiness::LeftOut).map(|row| row.runbook.as_str()).collect(),
        at: SystemClock::default().now(),
        server,
        is_busy: false,
    }
}

/// Whether a run was at work at any time during the checks.
pub async fn is_busy(journal: &Journal, round: &Round<'_>) -> Result<bool, JournalError> {
    const RECENT: usize = 50;
    let began = round.checks.iter().filter_map(|check| Some(check.result.as_ref().ok()?.opened())).min();
    let runs = journal.list(&Filter { limit: Some(RECENT), ..Filter::real_runs() }).await?;
    Ok(runs.iter().any(|run| run.state == Listed::RUNNING || began.is_some_and(|began| run.updated >= began)))
}

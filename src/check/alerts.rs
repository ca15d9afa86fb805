//! Passes the results of a check to `notify`, which turns them into alerts.

use std::collections::{HashMap, HashSet};

use super::checked::CheckedRunbook;
use super::select::RunbookPlans;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::health::Health;
use refloat_base::reason::Reason;
use refloat_event::RunState;
use refloat_journal::{Journal, JournalError, ListFilter, ListedRun};
use refloat_notify::{CheckRound, RunbookCheck, ServerLinks};
use refloat_project as project;
use refloat_view::{Readiness, ReadinessView};

/// The checks of one call. Messages link to the pages of `server`.
pub fn round<'a>(
    checked: &'a [CheckedRunbook],
    table: &'a ReadinessView,
    server: Option<&'a ServerLinks>,
) -> CheckRound<'a> {
    let rows = |state| table.runbooks.iter().filter(move |row| row.state == state);
    let checks = checked.iter().filter_map(|one| {
        let result = if let Ok(state) = &one.state {
            Ok(state)
        } else {
            let row = rows(Readiness::Invalid).find(|row| row.runbook == one.name)?;
            Err(Reason { text: row.reason.clone()?, code: row.code, subject: row.subject.clone(), ..Reason::default() })
        };
        Some(check(one, result))
    });
    CheckRound {
        inventory: table.runbooks.first().map(|row| row.inventory.clone()).unwrap_or_default(),
        checks: checks.collect(),
        left_out: rows(Readiness::LeftOut).map(|row| row.runbook.as_str()).collect(),
        at: SystemClock::default().now(),
        server,
        is_busy: false,
    }
}

/// The places of the checks that a message about an outage needs: for each survey those that it proposes, or else one.
pub fn urgent(plans: &RunbookPlans) -> Vec<usize> {
    let mut surveys: HashMap<&str, Vec<(usize, bool)>> = HashMap::new();
    for (at, (_, planned)) in plans.iter().enumerate() {
        let found = planned.as_ref().ok().and_then(|planned| planned.diagnosis.as_ref());
        if let Some(found) = found.filter(|found| found.state == Health::Outage) {
            surveys.entry(&found.survey).or_default().push((at, found.proposed));
        }
    }
    let needed = |all: Vec<(usize, bool)>| {
        let proposed: Vec<usize> = all.iter().filter(|(_, proposed)| *proposed).map(|(at, _)| *at).collect();
        if proposed.is_empty() { vec![all[0].0] } else { proposed }
    };
    surveys.into_values().flat_map(needed).collect()
}

/// The first checks of a call that goes on.
pub fn early_round<'a>(
    checked: &'a [CheckedRunbook],
    inventory: &[String],
    server: Option<&'a ServerLinks>,
) -> CheckRound<'a> {
    let checks = checked.iter().filter_map(|one| Some(check(one, Ok(one.state.as_ref().ok()?)))).collect();
    let inventory = inventory.to_vec();
    let at = SystemClock::default().now();
    CheckRound { inventory, checks, left_out: HashSet::new(), at, server, is_busy: false }
}

fn check<'a>(one: &'a CheckedRunbook, result: Result<&'a RunState, Reason<String>>) -> RunbookCheck<'a> {
    let file = project::find(&one.runbook, ".yaml");
    RunbookCheck { runbook: &one.name, file: std::path::absolute(&file).unwrap_or(file).display().to_string(), result }
}

/// Whether a run was at work at any time during the checks.
pub async fn is_busy(journal: &Journal, round: &CheckRound<'_>) -> Result<bool, JournalError> {
    const RECENT: usize = 50;
    let began = round.checks.iter().filter_map(|check| Some(check.result.as_ref().ok()?.opened())).min();
    let runs = journal.list(&ListFilter { limit: Some(RECENT), ..ListFilter::real_runs() }).await?;
    Ok(runs.iter().any(|run| run.state == ListedRun::RUNNING || began.is_some_and(|began| run.updated >= began)))
}

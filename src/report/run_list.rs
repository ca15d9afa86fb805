//! A list of runs, as text and as JSON.

use serde_json::{Value, json};

use super::columns::columns;
use super::escape::escape;
use super::pending::PendingDuties;
use super::style::{cut, took};
use refloat_base::ids::RunId;
use refloat_event::Verdict;
use refloat_journal::ListedRun;

/// The length of an ID prefix that distinguishes the runs of a journal.
const SHORT_ID: usize = 10;

/// `@1` for the first of `newest`, and so on.
pub fn number(run: &RunId, newest: &[RunId]) -> Option<String> {
    newest.binary_search_by(|other| run.cmp(other)).ok().map(|at| format!("@{}", at + 1))
}

/// One line for each run. For a terminal of this `width`, IDs are short and a narrow one shows no operator, and no ID
/// beside a number.
pub fn lines(runs: &[ListedRun], newest: &[RunId], width: Option<usize>) -> Vec<String> {
    let is_narrow = width.is_some_and(|width| width < 100);
    let cells = |run: &ListedRun| {
        let pending = PendingDuties::of(run.duties.iter().map(|duty| &duty.step));
        let duties = if run.duties.is_empty() { String::new() } else { format!("  {}", pending.counted()) };
        let number = number(&run.run, newest);
        let id = escape(run.run.as_str()).chars().take(width.map_or(usize::MAX, |_| SHORT_ID)).collect();
        let id = if is_narrow && number.is_some() { String::new() } else { id };
        let reason =
            run.reason.as_ref().map(|reason| format!("  \"{}\"", cut(&escape(reason), 200))).unwrap_or_default();
        [
            number.unwrap_or_default(),
            id,
            jiff::Timestamp::from(run.opened).strftime("%Y-%m-%dT%H:%MZ").to_string(),
            run.kind().to_owned(),
            escape(&run.state),
            run.millis.map_or_else(|| "-".to_owned(), took),
            if is_narrow { String::new() } else { escape(&run.operator) },
            format!("{}{reason}{duties}", escape(&run.runbook)),
        ]
    };
    columns(&runs.iter().map(cells).collect::<Vec<_>>())
}

/// A run for programs.
pub fn json(run: &ListedRun) -> Value {
    // these words never change
    let status = match run.verdict {
        _ if run.state == ListedRun::RUNNING => "running",
        None => "cut off",
        Some(Verdict::Cancelled) if run.undone => "undone",
        Some(verdict) => verdict.words(),
    };
    json!({
        "run": run.run, "opened": run.opened.rfc3339(), "status": status, "runbook": run.runbook, "duties": run.duties,
        "reason": run.reason, "kind": run.kind(), "operator": run.operator, "millis": run.millis,
    })
}

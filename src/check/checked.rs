//! The result of checking one runbook, and the exit code and JSON of several.

use std::collections::HashMap;
use std::path::PathBuf;

use indexmap::IndexSet;
use serde_json::Value;

use super::planned::PlannedRunbook;
use refloat_base::exit::Exit;
use refloat_event::{RunState, Verdict};
use refloat_project as project;
use refloat_report::{self as report, NotCheckedReason};
use refloat_view::{ReadinessView, diagnoses};

/// The result of one runbook.
pub struct CheckedRunbook {
    pub runbook: PathBuf,
    /// Its name, or its file if the name cannot be read.
    pub name: String,
    pub exit: Exit,
    /// The dry run, as recorded in the journal.
    pub state: Result<RunState, NotCheckedReason>,
    pub rehearsed: Vec<String>,
    /// The changes since the last check, as JSON.
    pub since: Option<Value>,
}

impl CheckedRunbook {
    /// A runbook without a dry run.
    pub fn not(runbook: PathBuf, planned: &Result<PlannedRunbook, Exit>, exit: Exit, why: NotCheckedReason) -> Self {
        let name = match planned {
            Ok(planned) => planned.plan.runbook.name.value.clone(),
            Err(_) => project::runbook_name(&runbook),
        };
        Self { runbook, name, exit, state: Err(why), rehearsed: Vec::new(), since: None }
    }

    /// Whether the check was cancelled before this runbook.
    pub fn is_left(&self) -> bool {
        self.state.as_ref().err() == Some(&NotCheckedReason::Ended)
    }
}

/// The names of the runbooks. Two files may hold runbooks of the same name.
pub fn unique_names(checked: &[CheckedRunbook]) -> Vec<String> {
    let mut seen = HashMap::new();
    for one in checked {
        *seen.entry(one.name.as_str()).or_insert(0) += 1;
    }
    let name = |one: &CheckedRunbook| match seen[one.name.as_str()] {
        1 => one.name.clone(),
        _ => format!("{} ({})", one.name, one.runbook.display()),
    };
    checked.iter().map(name).collect()
}

/// The remarks on the servers' versions with which no built-in runbook has run, each once.
pub fn untested(checked: &[CheckedRunbook]) -> IndexSet<String> {
    let states = checked.iter().filter_map(|one| one.state.as_ref().ok());
    states.flat_map(|state| state.untested().values()).map(ToString::to_string).collect()
}

/// The exit code of several checks, and of invalid settings, is the worst one. Having checked nothing is no success.
pub fn worst(checked: &[CheckedRunbook], settings: Option<Exit>) -> Exit {
    const ORDER: [Exit; 8] = [
        Exit::Bug,
        Exit::Attention,
        Exit::Cancelled,
        Exit::Usage,
        Exit::Text,
        Exit::Unreachable,
        Exit::Refused,
        Exit::Failed,
    ];
    let mut worst =
        ORDER.into_iter().filter(|exit| settings == Some(*exit) || checked.iter().any(|one| one.exit == *exit));
    worst.next().unwrap_or(if checked.is_empty() { Exit::Text } else { Exit::Ok })
}

/// With unreachable hosts the answer is "not ready". A check cannot be resumed, so a detached one is cancelled.
pub fn exit(verdict: Verdict) -> Exit {
    match verdict {
        Verdict::Unreachable | Verdict::Failed => Exit::Failed,
        Verdict::Detached => Exit::Cancelled,
        verdict => verdict.exit(),
    }
}

pub fn document(checked: &[CheckedRunbook], table: &ReadinessView, exit: Exit) -> serde_json::Value {
    let each = checked.iter().map(|one| {
        let result = one.state.as_ref().ok().map(report::check_json);
        serde_json::json!({
            "file": one.runbook,
            "exit": one.exit.code(),
            "rehearsed": one.rehearsed,
            "since_last": one.since,
            "check": result,
        })
    });
    let surveys = diagnoses(&table.runbooks).into_iter().map(|(_, found)| {
        serde_json::json!({
            "survey": found.survey,
            "state": found.state,
            "summary": found.summary,
            "command": found.command,
            "risks": found.risks.found,
            "unchecked_risks": found.risks.unchecked,
            "risk_errors": found.risks.errors,
        })
    });
    serde_json::json!({
        "surveys": surveys.collect::<Vec<_>>(),
        "ready": !checked.is_empty() && checked.iter().all(|one| one.exit == Exit::Ok),
        "exit": exit.code(),
        "checks": each.collect::<Vec<_>>(),
        "runbooks": table.runbooks,
    })
}

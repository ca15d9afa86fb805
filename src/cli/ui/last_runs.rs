//! Summarizes the last drill, check and run of a runbook on this machine.

use crate::args::CommonArgs;
use crate::{env, runtime};
use refloat_event::RunMode;
use refloat_journal::{DrillResult, Journal, ListFilter};

/// The history of all runbooks.
pub struct LastRuns {
    journal: Option<Journal>,
    drills: Vec<DrillResult>,
}

impl LastRuns {
    /// Empty when the journal cannot be read.
    pub fn read(common: &CommonArgs) -> Self {
        let journal = env::location(common).ok().and_then(|location| Journal::read_at(&location).ok());
        let drills = journal.as_ref().and_then(|journal| runtime::block_on(journal.drills()).ok()?.ok());
        Self { journal, drills: drills.unwrap_or_default() }
    }

    /// The last drill, check and run of one runbook, a sentence each.
    pub fn of(&self, runbook: &str) -> Vec<String> {
        let drill = self.drills.iter().rfind(|drill| drill.runbook.as_deref() == Some(runbook)).map(|drill| {
            let took = drill.recovery_seconds.map(|seconds| format!(" in {seconds:.1} s")).unwrap_or_default();
            let how = if drill.as_expected { "passed" } else { "failed" };
            format!("Last drill {}: {how}{took} on {} hosts.", drill.at, drill.hosts)
        });
        let latest = |mode: RunMode, word: &str| {
            let runbook = Some(runbook.to_owned());
            let filter =
                ListFilter { runbook, mode: Some(mode), drill: Some(false), limit: Some(1), ..ListFilter::default() };
            let run = runtime::block_on(self.journal.as_ref()?.list(&filter)).ok()?.ok()?.pop()?;
            Some(format!("Last {word} {}: {}.", run.opened.rfc3339(), run.state))
        };
        [drill, latest(RunMode::Check, "checked"), latest(RunMode::Run, "run")].into_iter().flatten().collect()
    }
}

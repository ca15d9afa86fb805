//! Finds the runs that need attention.

use std::collections::HashSet;

use schemars::JsonSchema;
use serde::Serialize;

use super::acts::AuditEntry;
use crate::app::App;
use crate::caller::{AccessRole, Caller};
use crate::problem::HttpProblem;
use refloat_event::EventKind;
use refloat_journal::{ListFilter, ListedRun, Settlements};

/// A run on the board.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct BoardRun {
    pub run: ListedRun,
    /// Null if the server does not have its inventory.
    pub inventory: Option<String>,
    /// Null unless it runs and waits for a person.
    pub waits_for: Option<AwaitedInput>,
}

/// The input that a run waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum AwaitedInput {
    Answer,
    Approval,
}

impl App {
    /// The runs with open duties, and those that need attention. Newest first.
    pub(super) async fn open_runs(&self, caller: &Caller) -> Result<(Vec<BoardRun>, Vec<BoardRun>), HttpProblem> {
        // first, so that a run that a job takes up meanwhile is not listed as stopped
        let in_jobs: HashSet<String> = self.jobs.open().await?.into_iter().flat_map(|job| job.runs).collect();
        let runs = self.runs(caller, ListFilter::real_runs()).await?;
        let settlements = self.settlements(&runs).await?;
        let mut duties = Vec::new();
        let mut attention = Vec::new();
        for run in runs {
            let inventory = self.folder.inventory_name(&run.inventory);
            let is_open = settlements.is_open(&run) && !(run.is_cut_off() && in_jobs.contains(run.run.as_str()));
            let waits_for = if run.state == ListedRun::RUNNING { self.awaited(&run).await? } else { None };
            let one = BoardRun { run, inventory, waits_for };
            duties.extend(owes(&one.run).then(|| one.clone()));
            attention.extend((waits_for.is_some() || is_open || settlements.has_open_symptom(&one.run)).then_some(one));
        }
        Ok((duties, attention))
    }

    /// The failures among these runs that have ended. An inventory may have had other sources.
    pub async fn settlements(&self, runs: &[ListedRun]) -> Result<Settlements, HttpProblem> {
        let inventory =
            |run: &ListedRun| self.folder.inventory_name(&run.inventory).ok_or_else(|| run.inventory.clone());
        Ok(self.journal.settlements(runs, inventory).await?)
    }

    /// Reads only the last events of a run, which is cheap.
    pub(super) async fn awaited(&self, run: &ListedRun) -> Result<Option<AwaitedInput>, HttpProblem> {
        const LAST: u64 = 50;
        let events = self.journal.events_after(&run.run, run.seq.saturating_sub(LAST)).await?;
        let mut kinds = events.iter().rev().map(|event| &event.kind);
        Ok(match kinds.find(|kind| !matches!(kind, EventKind::Noted { .. } | EventKind::Voted(_))) {
            Some(EventKind::Asked { .. }) => Some(AwaitedInput::Answer),
            Some(EventKind::ApprovalAsked { .. }) => Some(AwaitedInput::Approval),
            _ => None,
        })
    }

    /// Ends the failure of a run, until it stops again. Its duties stay.
    pub async fn dismiss(&self, caller: &Caller, id: &str) -> Result<(), HttpProblem> {
        let found = self.run(caller, id).await?;
        let scope = self.scope(&found);
        let work = async {
            caller.require(AccessRole::Run, &scope)?;
            if !found.can_be_dismissed() {
                let kind = found.kind();
                let state = &found.state;
                return Err(HttpProblem::conflict(format!("this {kind} cannot be dismissed; its state: {state}")));
            }
            Ok(self.journal.dismiss(&found).await?)
        };
        AuditEntry::on_run(caller, "dismiss", &scope, &found.run).perform(&self.journal, work).await
    }
}

fn owes(run: &ListedRun) -> bool {
    !run.owed().is_empty() && run.state != ListedRun::RUNNING
}

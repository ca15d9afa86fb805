//! Finds the runs that need attention.

use std::collections::{HashMap, HashSet};

use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

use super::acts::Act;
use crate::event::{EventKind, Mode, Verdict};
use crate::journal::{Filter, Listed};
use crate::serve::app::App;
use crate::serve::caller::{Caller, Role};
use crate::serve::problem::Problem;

/// The document kind that stores the [`ending`] of each dismissed run.
const DISMISSED: &str = "dismissed run";

/// A run on the board.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct BoardRun {
    pub run: Listed,
    /// Null if the server does not have its inventory.
    pub inventory: Option<String>,
    /// Null unless it runs and waits for a person.
    pub waits_for: Option<Awaited>,
}

/// The input that a run waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Awaited {
    Answer,
    Approval,
}

impl App {
    /// The runs with open duties, and those that wait for a person or have stopped halfway. Newest first.
    pub(super) async fn open_runs(&self, caller: &Caller) -> Result<(Vec<BoardRun>, Vec<BoardRun>), Problem> {
        // first, so that a run that a job takes up meanwhile is not listed as stopped
        let in_jobs: HashSet<String> = self.jobs.open().await?.into_iter().flat_map(|job| job.runs).collect();
        let runs = self.runs(caller, Filter { mode: Some(Mode::Run), drill: Some(false), ..Filter::default() }).await?;
        let dismissed: HashMap<String, Value> = self.journal.documents(DISMISSED).await?.into_iter().collect();
        let (mut duties, mut attention, mut done) = (Vec::new(), Vec::new(), HashMap::<_, Vec<Listed>>::new());
        for run in runs {
            let inventory = self.folder.inventory_name(&run.inventory);
            let subject = (run.runbook.clone(), inventory.clone().map_or_else(|| run.inventory.clone(), |it| vec![it]));
            let later = done.entry(subject).or_default();
            let is_settled = (has_stopped(&run) && later.iter().any(|later| later.makes_good(&run)))
                || (run.is_cut_off() && in_jobs.contains(run.run.as_str()))
                || dismissed.get(run.run.as_str()) == Some(&ending(&run));
            later.extend(run.has_succeeded().then(|| run.clone()));
            let waits_for = if run.state == Listed::RUNNING { self.awaited(&run).await? } else { None };
            let one = BoardRun { run, inventory, waits_for };
            duties.extend(owes(&one.run).then(|| one.clone()));
            attention.extend((waits_for.is_some() || (has_stopped(&one.run) && !is_settled)).then_some(one));
        }
        Ok((duties, attention))
    }

    /// Reads only the last events of a run, which is cheap.
    async fn awaited(&self, run: &Listed) -> Result<Option<Awaited>, Problem> {
        const LAST: u64 = 50;
        let events = self.journal.events_after(&run.run, run.seq.saturating_sub(LAST)).await?;
        let mut kinds = events.iter().rev().map(|event| &event.kind);
        Ok(match kinds.find(|kind| !matches!(kind, EventKind::Noted { .. } | EventKind::Voted(_))) {
            Some(EventKind::Asked { .. }) => Some(Awaited::Answer),
            Some(EventKind::ApprovalAsked { .. }) => Some(Awaited::Approval),
            _ => None,
        })
    }

    /// Takes a run that has stopped off the board, until it stops again. Its duties stay.
    pub async fn dismiss(&self, caller: &Caller, id: &str) -> Result<(), Problem> {
        let found = self.run(caller, id).await?;
        let scope = self.scope(&found);
        let work = async {
            caller.require(Role::Run, &scope)?;
            if !has_stopped(&found) {
                let (kind, state) = (found.kind(), &found.state);
                return Err(Problem::conflict(format!("this {kind} cannot be dismissed; its state: {state}")));
            }
            Ok(self.journal.put(DISMISSED, found.run.as_str(), &ending(&found)).await?)
        };
        Act::on_run(caller, "dismiss", &scope, &found.run).perform(&self.journal, work).await
    }
}

fn owes(run: &Listed) -> bool {
    !run.owed().is_empty() && run.state != Listed::RUNNING
}

/// Whether it may have left hosts half changed.
fn has_stopped(run: &Listed) -> bool {
    let has_failed = matches!(run.verdict, Some(Verdict::Failed | Verdict::NeedsAttention | Verdict::Bug))
        || run.was_cancelled_halfway();
    run.is_cut_off() || (has_failed && run.kind() == "run" && ![Listed::RUNNING, "undone"].contains(&&*run.state))
}

/// Identifies a run's end. Another attempt changes it; a note does not.
fn ending(run: &Listed) -> Value {
    json!([run.state, run.millis, run.failure])
}

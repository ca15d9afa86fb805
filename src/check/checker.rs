//! Starts the dry runs of a check, and compares each with the last one.

use std::sync::Arc;

use super::planned::PlannedRunbook;
use super::since_last::{EarlierChecks, SinceLast};
use refloat_base::clock::SystemClock;
use refloat_base::ids::RunId;
use refloat_base::reason::{Reason, ReasonCode};
use refloat_event::{RunEnd, RunState};
use refloat_exec::{DryRunOptions, Engine, EngineError, NewRun, RehearsalRole, RunSession};
use refloat_journal::{Journal, JournalError};

/// The journal and the earlier checks, which all runbooks of one call share.
pub struct RunbookChecker<'a> {
    journal: Journal,
    /// The name of the server's job.
    job: Option<&'a str>,
    /// The checks that an interrupted process of the same job has finished.
    finished: Vec<RunState>,
    /// Read on first use.
    earlier: Option<EarlierChecks>,
}

/// A dry run.
pub enum StartedCheck {
    /// An earlier process of the job has made it.
    Finished(Box<RunState>),
    New(Box<RunSession<RunEnd>>),
}

impl<'a> RunbookChecker<'a> {
    /// `finished` has the IDs of the checks that the job need not repeat.
    pub async fn new(journal: Journal, job: Option<&'a str>, finished: &[String]) -> Result<Self, JournalError> {
        let mut states = Vec::new();
        for run in finished.iter().filter_map(|run| RunId::parse(run)) {
            states.push(journal.summary(&run).await?.state);
        }
        Ok(Self { journal, job, finished: states, earlier: None })
    }

    /// Opens the dry run of a plan. The caller executes it.
    pub async fn start(&self, planned: PlannedRunbook, dry: DryRunOptions) -> Result<StartedCheck, EngineError> {
        let untrusted = planned.check_owners().err();
        let refused = Vec::from_iter(untrusted.map(|why| Reason::own(ReasonCode::UntrustedFile, why.to_string())));
        let PlannedRunbook { plan, origin, diagnosis, rehearsed, other_roles, .. } = planned;
        if let Some(state) = self.finished.iter().find(|state| state.header().plan == plan.digest) {
            return Ok(StartedCheck::Finished(Box::new(state.clone())));
        }
        let engine = Engine::new(self.journal.clone(), Arc::new(SystemClock::default()));
        let new = NewRun { reason: self.job, origin: Some(origin), ..NewRun::default() };
        Ok(StartedCheck::New(Box::new(
            engine
                .check(
                    plan,
                    new,
                    DryRunOptions { refused, diagnosis, rehearsed, roles: RehearsalRole::First(other_roles), ..dry },
                )
                .await?,
        )))
    }

    /// The changes since the last check of the same runbook.
    pub async fn compare(&mut self, state: &RunState) -> Result<SinceLast, JournalError> {
        let earlier = match &mut self.earlier {
            Some(earlier) => earlier,
            none => none.insert(EarlierChecks::of(&self.journal).await?),
        };
        Ok(SinceLast::new(state, earlier.last(&self.journal, state).await?.as_ref()))
    }
}

//! Runs a case with the usual executor, but on simulated hosts and in simulated time.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use tokio::task::JoinHandle;

use super::person::Person;
use super::prepare::PreparedCase;
use crate::drill::ObservedRun;
use crate::sim::{SimulatedHosts, SimulatedTransport};
use refloat_base::clock::Clock;
use refloat_event::{RunEnd, RunMode, RunState, Verdict};
use refloat_exec::{CancelSignal, DryRunOptions, Engine, EngineError, JournalBreakdown, NewRun, SessionWiring};
use refloat_journal::{Journal, MemoryStore, RunLog};

/// The result of a case.
#[derive(Debug)]
pub struct CaseResult {
    /// The result of the run.
    pub closed: RunEnd,
    /// The state of the run.
    pub state: RunState,
    /// The simulated duration.
    pub took: Duration,
    /// Unmet expectations, one sentence each.
    pub unmet: Vec<String>,
    /// Whether the symptom has remained only because the test describes no change of what it reads.
    pub is_cure_assumed: bool,
    /// Requests that the test does not describe, by host.
    pub unknown: Vec<(String, Vec<String>)>,
}

/// Why a case has no result.
#[derive(Debug, thiserror::Error)]
pub enum CaseError {
    #[error(transparent)]
    Io(#[from] std::io::Error),
    #[error(transparent)]
    Engine(#[from] EngineError),
    #[error(transparent)]
    Broken(#[from] JournalBreakdown),
}

/// Starts a task that shows a run until its last event.
pub type RunDisplay = fn(&RunLog, Arc<dyn Clock>) -> JoinHandle<()>;

/// Runs a case in simulated time, which passes only while all tasks wait.
pub fn carry_out(ready: PreparedCase, show: Option<RunDisplay>) -> Result<CaseResult, CaseError> {
    let folder = tempfile::Builder::new().prefix("refloat-test-").tempdir()?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build()?;
    runtime.block_on(simulate(ready, &folder.path().join("journal"), show))
}

async fn simulate(ready: PreparedCase, journal: &Path, show: Option<RunDisplay>) -> Result<CaseResult, CaseError> {
    let PreparedCase { plan, answers, expect, world, mode, run, .. } = ready;
    let described = super::cure::described_symptoms(&plan.runbook, world.values());
    let hosts = Arc::new(SimulatedHosts::new(&plan.inventory, world));
    let clock: Arc<dyn Clock> = Arc::clone(&hosts) as _;
    let journal = Journal::in_memory(journal, MemoryStore::default(), Arc::clone(&clock)).map_err(EngineError::from)?;
    let engine = Engine::new(journal, Arc::clone(&clock)).with_locks(None);
    let new = NewRun { id: Some(run), ..NewRun::default() };
    let session = match mode.into() {
        RunMode::Run => engine.start(plan, new).await?,
        RunMode::Check => engine.check(plan, new, DryRunOptions::default()).await?,
    };
    let log = session.run.log.clone();
    let shown = show.map(|show| show(&log, clock));
    hosts.attach(log.clone());
    // kept until the end, so that nothing cancels the run
    let (_canceller, cancel) = CancelSignal::pair();
    let person = Arc::new(Person { answers, hosts: Arc::clone(&hosts) });
    let wiring = SessionWiring::new(Arc::new(SimulatedTransport(Arc::clone(&hosts))), Arc::clone(&person) as _, cancel);
    let closed = session.execute(SessionWiring { hook: Arc::clone(&hosts) as _, ..wiring }).await?;
    hosts.detach();
    let state = log.state();
    let took = Clock::elapsed(&*hosts);
    let is_cure_assumed = closed.verdict == Verdict::SymptomRemains
        && expect.expects_success()
        && closed.step.as_ref().is_some_and(|symptom| !described.contains(symptom));
    let seen = ObservedRun {
        verdict: if is_cure_assumed { Verdict::Recovered } else { closed.verdict },
        reason: &closed.reason,
        step: closed.step.as_deref(),
        took,
        state: &state,
    };
    // also if a refusal is expected: it would come for the wrong reason
    let mut unmet = person.answers.used_up();
    unmet.extend(expect.unmet(&seen, &mut |host, path| hosts.file(host, path)));
    unmet.extend(expect.unmet_commands(&|host| hosts.ran(host)));
    if let Some(shown) = shown {
        let _ = shown.await;
    }
    Ok(CaseResult { unknown: hosts.unknown(), closed, state, took, unmet, is_cure_assumed })
}

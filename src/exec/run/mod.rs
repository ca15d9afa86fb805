//! The state that all steps of a run share.

mod components;
pub(crate) mod driver;

use std::sync::Arc;

use tracing::{Instrument as _, debug_span};

use crate::cancel::CancelSignal;
use crate::decide::changes::changes;
use crate::decide::memory::{ResumeMemory, ResumeOptions};
use crate::decide::skip::SkippedSteps;
use crate::hook::StepHook;
use crate::hosts::{self, Hosts, Links};
use crate::operator::{Operator, PromptPolicy};
use crate::other_runs::{OtherRuns, StoppedRun};
use crate::outputs;
use crate::position::when::{self, WhenResult};
use crate::position::{WalkPosition, is_within};
use crate::progress::WalkProgress;
use crate::stop::{Halt, HaltedStep, RunStop};
use refloat_base::clock::Clock;
use refloat_base::ids::RunId;
use refloat_base::secret::{RedactedJson, Redactor};
use refloat_base::sync::Mutex;
use refloat_event::{EventKind, SkipReason, UnitPhase};
use refloat_inventory::HostName;
use refloat_journal::{JournalError, RunLog};
use refloat_plan::{Plan, RunFacts, RunScope};
use refloat_runbook::Step;
use refloat_transport::Transport;

use driver::StepDriver;

/// Inputs of a run.
pub struct RunSetup {
    pub plan: Arc<Plan>,
    /// The run's journal, with its first event written.
    pub log: RunLog,
    pub transport: Arc<dyn Transport>,
    pub operator: Arc<dyn Operator>,
    pub clock: Arc<dyn Clock>,
    pub cancel: CancelSignal,
    /// The values of `run.*`.
    pub facts: RunFacts,
    pub hook: Arc<dyn StepHook>,
    /// `None` for a new run.
    pub again: Option<ResumeOptions>,
    /// The run to take over hosts from.
    pub takeover: Option<RunId>,
    pub asking: PromptPolicy,
    pub neighbours: OtherRuns,
    pub unfinished: Vec<StoppedRun>,
}

/// A run in progress. It walks the steps, and lends its fields to the types in [`components`].
pub(crate) struct Run {
    pub(crate) plan: Arc<Plan>,
    pub(crate) log: RunLog,
    pub(crate) hosts: Hosts,
    pub(crate) operator: Arc<dyn Operator>,
    pub(crate) asking: PromptPolicy,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) cancel: CancelSignal,
    pub(crate) hook: Arc<dyn StepHook>,
    pub(crate) driver: Box<dyn StepDriver>,
    /// The state that an earlier process left.
    pub(crate) memory: Option<ResumeMemory>,
    pub(crate) skips: SkippedSteps,
    pub(crate) progress: WalkProgress,
    pub(crate) neighbours: OtherRuns,
    pub(crate) unfinished: Vec<StoppedRun>,
}

impl Run {
    /// Creates an unconnected run, and the place of its first step.
    pub(crate) fn new(setup: RunSetup, driver: Box<dyn StepDriver>) -> (Self, WalkPosition) {
        let RunSetup {
            plan,
            log,
            transport,
            operator,
            clock,
            cancel,
            facts,
            hook,
            again,
            takeover,
            asking,
            neighbours,
            unfinished,
        } = setup;
        let at = WalkPosition::start(RunScope::new(Arc::clone(&plan), facts));
        let ticket = log.with_state(|state| hosts::ticket(state, takeover.as_ref()));
        let hosts = Hosts {
            links: Links::new(),
            silences: transport.silences().unwrap_or_default(),
            transport,
            ticket,
            locked: tokio::sync::OnceCell::new(),
            asked_to_lock: std::sync::atomic::AtomicBool::new(false),
            shares_lock: std::sync::atomic::AtomicBool::new(false),
            records: Mutex::default(),
            readers: tokio::sync::Semaphore::new(hosts::READERS),
            inspected: Mutex::default(),
            destinations: Mutex::default(),
        };
        let memory = again.map(|again| ResumeMemory { state: log.state(), again });
        let no_return = memory.iter().flat_map(|memory| memory.state.no_return().keys()).map(|(_, host)| host.clone());
        let progress = WalkProgress::default();
        progress.no_return.lock().extend(no_return);
        if let Some(memory) = &memory {
            progress.gaps.resumed(&memory.state);
        }
        let skips = log.with_state(|state| SkippedSteps::new(&plan, state.header(), memory.as_ref()));
        (
            Self {
                plan,
                log,
                hosts,
                operator,
                asking,
                clock,
                cancel,
                hook,
                driver,
                memory,
                skips,
                progress,
                neighbours,
                unfinished,
            },
            at,
        )
    }

    pub(crate) async fn connect(&mut self, at: &WalkPosition, hosts: &[HostName]) -> Result<(), JournalError> {
        self.hosts.links =
            hosts::connect(hosts, &self.plan, &*self.hosts.transport, &self.log, &self.cancel, None).await?;
        self.preflight().restore_users(at);
        Ok(())
    }

    pub(crate) async fn record(&self, events: impl IntoIterator<Item = EventKind>) -> Result<(), JournalError> {
        self.log.write(events).await
    }

    /// Records a note on a step or on the run.
    pub(crate) async fn note(&self, step: Option<&Step>, text: impl Into<String>) -> Result<(), JournalError> {
        self.log.note(step.map(|step| step.path.as_str()), text).await
    }

    pub(crate) fn no_outputs(&self) -> RedactedJson {
        outputs::none(self.redactor())
    }

    pub(crate) fn redactor(&self) -> &Redactor {
        self.log.redactor()
    }

    /// Whether any unit may have changed a host.
    pub(crate) fn has_changed_hosts(&self) -> bool {
        self.log.with_state(|state| changes(&self.plan, state).next().is_some())
    }

    /// Runs a step after the end of the run. Returns the reason if it was skipped.
    pub(crate) async fn step_again(
        &self,
        at: &WalkPosition,
        step: &Step,
    ) -> Result<Option<(SkipReason, String)>, HaltedStep> {
        let went_on = self.progress.went_on.lock().len();
        self.driver.walk_again(self, at, step).instrument(debug_span!("step", path = %step.path)).await?;
        // a run continues after some failures, but here they still count
        if let Some((path, stop)) = self.progress.went_on.lock().drain(went_on..).next() {
            return Err((path, stop.into()));
        }
        Ok(self.log.with_state(|state| {
            let (code, why) = state.step(&step.path, UnitPhase::Apply)?.stage.skipped()?;
            Some((code, why.to_string()))
        }))
    }

    /// Keeps the item and the params with which a `symptom` step is asked. The next pass of a loop replaces them.
    pub(crate) fn remember_symptom(&self, at: &WalkPosition, step: &Step) {
        if step.is_symptom() && !at.late && self.driver.changes_hosts() {
            // the end of a `for_each` turns the outputs inside it into lists
            let scope = if at.scope.items().is_some() { at.scope.clone() } else { at.scope.same() };
            self.progress.symptoms.lock().insert((step.path.clone(), at.pass.clone()), scope);
        }
    }

    /// Checks that a step may start new work.
    pub(crate) async fn may_start(&self, at: &WalkPosition, step: &Step) -> Result<(), RunStop> {
        // to reach a unit that still runs, the walk may have to pass items that had no work
        let runs =
            || self.log.with_state(|state| state.open_units().any(|unit| is_within(&unit.start.unit.step, &step.path)));
        if at.branches.is_empty() || runs() {
            return Ok(());
        }
        for branch in at.branches.iter().rev() {
            branch.fork.caught_up(branch.number);
            branch.fork.settled().await;
            at.branches.iter().try_for_each(|branch| branch.fork.check())?;
        }
        Ok(())
    }

    pub(crate) fn filter_by_when(
        &self,
        at: &WalkPosition,
        step: &Step,
        hosts: Vec<String>,
    ) -> Result<Vec<String>, Halt> {
        when::filter(hosts, |host| self.when(at, step, Some(host)))
    }

    pub(crate) fn when(&self, at: &WalkPosition, step: &Step, host: Option<&str>) -> Result<bool, Halt> {
        let WhenResult::Open(unknown) = when::eval(at, step, host)? else {
            return Ok(self.memory.as_ref().is_some_and(|memory| memory.must_finish(at, step, host)));
        };
        self.driver.wanted(step, host, unknown.as_ref())?;
        Ok(true)
    }
}

//! The state that all steps of a run share.

use std::sync::{Arc, OnceLock};

use refloat_base::clock::Clock;
use refloat_base::health::DiagnosedState;
use refloat_base::ids::RunId;
use refloat_base::reason::Reason;
use refloat_base::secret::{RedactedJson, Redactor};
use refloat_base::sync::Mutex;
use refloat_event::EventKind;
use refloat_inventory::HostName;
use refloat_journal::{JournalError, RunLog};
use refloat_plan::{Plan, RunFacts, RunScope};
use refloat_runbook::Step;
use refloat_template::Value;
use refloat_transport::Transport;

use super::cancel::CancelSignal;
use super::engine::neighbours::OtherRuns;
use super::hook::StepHook;
use super::hosts::{self, Hosts, Links};
use super::operator::{Operator, PromptPolicy};
use super::resume::memory::{ResumeMemory, ResumeOptions};
use super::resume::outputs;
use super::walk::driver::StepDriver;
use super::walk::halt::Halt;
use super::walk::place::WalkPosition;
use super::walk::progress::{WalkProgress, changes};
use super::walk::skip::SkippedSteps;
use super::walk::when;
use super::walk::when::WhenResult;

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
    pub dry: DryRunOptions,
    pub asking: PromptPolicy,
    pub neighbours: OtherRuns,
}

/// Options of a dry run.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the options are independent")]
pub struct DryRunOptions {
    /// Expects the outage now: an absent symptom refuses the run.
    pub now: bool,
    /// Also records the requests that a run would send.
    pub explain: bool,
    /// Records the values of probes whole, however long they are.
    pub whole_values: bool,
    /// Ends before the first gate or change, and where a run would end.
    pub first_looks: bool,
    /// Why a run would be refused on this machine, before it asks any host.
    pub refused: Vec<Reason<String>>,
    /// The findings of the runbook's survey.
    pub diagnosis: Option<DiagnosedState>,
    /// The params that `rehearse` set.
    pub rehearsed: Vec<String>,
    pub roles: crate::RehearsalRole,
    /// Receives the outputs at the end. Unlike the journal, it distinguishes unknown values from strings.
    pub outputs: Arc<OnceLock<Value>>,
}

/// A run in progress. It walks the steps, and lends its fields to the types in [`super::components`].
pub(super) struct Run {
    pub(super) plan: Arc<Plan>,
    pub(super) log: RunLog,
    pub(super) hosts: Hosts,
    pub(super) operator: Arc<dyn Operator>,
    pub(super) asking: PromptPolicy,
    pub(super) clock: Arc<dyn Clock>,
    pub(super) cancel: CancelSignal,
    pub(super) hook: Arc<dyn StepHook>,
    pub(super) driver: Box<dyn StepDriver>,
    /// The state that an earlier process left.
    pub(super) memory: Option<ResumeMemory>,
    pub(super) skips: SkippedSteps,
    pub(super) progress: WalkProgress,
    pub(super) neighbours: OtherRuns,
}

impl Run {
    /// Creates an unconnected run, and the place of its first step.
    pub(super) fn new(setup: RunSetup, driver: Box<dyn StepDriver>) -> (Self, WalkPosition) {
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
            ..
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
            },
            at,
        )
    }

    pub(super) async fn connect(&mut self, at: &WalkPosition, hosts: &[HostName]) -> Result<(), JournalError> {
        self.hosts.links =
            hosts::connect(hosts, &self.plan, &*self.hosts.transport, &self.log, &self.cancel, None).await?;
        self.preflight().restore_users(at);
        Ok(())
    }

    pub(super) async fn record(&self, events: impl IntoIterator<Item = EventKind>) -> Result<(), JournalError> {
        self.log.write(events).await
    }

    /// Records a note on a step or on the run.
    pub(super) async fn note(&self, step: Option<&Step>, text: impl Into<String>) -> Result<(), JournalError> {
        self.log.note(step.map(|step| step.path.as_str()), text).await
    }

    pub(super) fn no_outputs(&self) -> RedactedJson {
        outputs::none(self.redactor())
    }

    pub(super) fn redactor(&self) -> &Redactor {
        self.log.redactor()
    }

    /// Whether any unit may have changed a host.
    pub(super) fn has_changed_hosts(&self) -> bool {
        self.log.with_state(|state| changes(&self.plan, state).next().is_some())
    }

    pub(super) fn filter_by_when(
        &self,
        at: &WalkPosition,
        step: &Step,
        hosts: Vec<String>,
    ) -> Result<Vec<String>, Halt> {
        when::filter(hosts, |host| self.when(at, step, Some(host)))
    }

    pub(super) fn when(&self, at: &WalkPosition, step: &Step, host: Option<&str>) -> Result<bool, Halt> {
        let WhenResult::Open(unknown) = when::eval(at, step, host)? else {
            return Ok(self.must_finish(at, step, host));
        };
        self.driver.wanted(step, host, unknown.as_ref())?;
        Ok(true)
    }
}

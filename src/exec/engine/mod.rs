//! The entry to the executor. [`Engine`] opens a run in the journal, takes its locks, and returns a [`RunSession`] that
//! executes it. The command line, tests and drills all go this way.

mod error;
mod replacement;
mod resumable;
mod resumption;
mod session;
pub(crate) mod survey;

use std::sync::Arc;

use futures_util::FutureExt as _;

use crate::after::duty::{DutyRequest, close_duties, serve_duties};
use crate::check::{DryRun, DryRunOptions};
use crate::closing::DutyResult;
use crate::decide::memory::ResumeOptions;
use crate::execute::{execute, execute_with};
use crate::head_start;
use crate::other_runs::{OtherRuns, StoppedRun};
use crate::run::RunSetup;
use crate::runbook_lock::{self, RunbookLock};
use crate::stored_run::StoredRun;
use crate::undo_request::{UndoResult, discard, undo_run};
use refloat_base::clock::{Clock, SystemClock};
use refloat_base::ids::RunId;
use refloat_base::reason::ReasonCode;
use refloat_base::secret::Redactor;
use refloat_controller::git::Checkout;
use refloat_controller::{self as controller, login, project};
use refloat_event::{
    BlobRef, Commit, Duty, PlannedStep, RunEnd, RunHeader, RunMode, RunOrigin, RunState, RunTakeover, Verdict, WORDING,
};
use refloat_journal::{Journal, JournalError, JournalLocation, ListFilter, ListedRun, RunStatus, RunSummary};
use refloat_plan::{self as plan, Plan, RunFacts, RunScope};
use refloat_transport::Link;

use replacement::Successor;

pub use error::EngineError;
pub use resumable::ResumableRun;
pub use resumption::{MarkedOutcome, ResumeRequest, Resumption};
pub use session::{ClaimedRun, RunSession, SessionWiring};

/// Starts and continues the runs of a journal.
pub struct Engine {
    journal: Journal,
    /// The journal that holds the locks of runbooks, if they take any.
    locks: Option<Journal>,
    clock: Arc<dyn Clock>,
    /// The job of a server that this process works for.
    job: Option<String>,
}

#[derive(Default)]
pub struct NewRun<'a> {
    /// By default, the next ID of the journal.
    pub id: Option<RunId>,
    pub reason: Option<&'a str>,
    pub origin: Option<RunOrigin>,
    pub checkout: Option<Checkout>,
    pub from: Option<String>,
    pub skip: Vec<String>,
    pub overrule: Vec<String>,
    /// The run to take over hosts from.
    pub takeover: Option<RunId>,
    /// The number of other people who must approve it, whatever its gates say.
    pub approvers: Option<u32>,
    pub drill: bool,
}

impl Engine {
    pub fn journal(&self) -> &Journal {
        &self.journal
    }

    /// Opens the journal, and checks that it is safe and intact. Blocking.
    pub fn open(location: &JournalLocation, job: Option<&str>) -> Result<Self, EngineError> {
        let clock: Arc<dyn Clock> = Arc::new(SystemClock::default());
        let journal = Journal::open_at(location, Arc::clone(&clock), Redactor::default())?;
        Ok(Self { job: job.map(str::to_owned), ..Self::new(journal, clock) })
    }

    pub fn new(journal: Journal, clock: Arc<dyn Clock>) -> Self {
        Self { locks: Some(journal.clone()), journal, clock, job: None }
    }

    /// Keeps the locks of runbooks in another journal, or takes none.
    pub fn with_locks(self, locks: Option<Journal>) -> Self {
        Self { locks, ..self }
    }

    pub async fn start(&self, plan: Arc<Plan>, new: NewRun<'_>) -> Result<RunSession<RunEnd>, EngineError> {
        let takeover = new.takeover.clone();
        let unfinished = if new.drill { Vec::new() } else { self.unfinished(&plan, new.origin.as_ref(), None).await };
        let claimed = self.begin(plan, new, None).await?;
        if let Some(last) = unfinished.first() {
            let state = &last.words;
            let text = format!(
                "the last run of this runbook stopped halfway ({state}), and this one does not finish it; to do that instead: {}",
                last.resume
            );
            claimed.log.note(None, text).await?;
        }
        Ok(claimed.session(RunTakeover::RESUME, |setup| Box::pin(execute(RunSetup { takeover, unfinished, ..setup }))))
    }

    /// The last runs of a runbook on these hosts that have stopped halfway, newest first, and all older than the run `before`.
    async fn unfinished(&self, plan: &Plan, origin: Option<&RunOrigin>, before: Option<&RunId>) -> Vec<StoppedRun> {
        let Some(origin) = origin else { return Vec::new() };
        let inventory: Vec<String> = origin.inventory.iter().map(ToString::to_string).collect();
        let filter =
            ListFilter { runbook: Some(plan.runbook.name.value.clone()), limit: Some(50), ..ListFilter::real_runs() };
        let mut runs = self.journal.list(&filter).await.unwrap_or_default();
        runs.retain(|run| {
            run.inventory == inventory
                && (!run.untouched || run.has_succeeded())
                && before.is_none_or(|own| run.run < *own)
        });
        let is_halfway = |run: &&ListedRun| {
            run.has_stopped()
                && !run.untouched
                && !run.verdict.is_some_and(Verdict::has_done_every_step)
                && !matches!(run.code, Some(ReasonCode::Undone | ReasonCode::ServiceStarted | ReasonCode::HandedOver))
        };
        let halfway: Vec<&ListedRun> = runs.iter().take_while(is_halfway).collect();
        if halfway.is_empty() {
            return Vec::new();
        }
        let Ok(settlements) = self.journal.settlements(&runs, |_| ()).await else { return Vec::new() };
        let mut all = Vec::new();
        for run in halfway.into_iter().filter(|run| settlements.is_open(run)) {
            let Ok(RunSummary { state, .. }) = self.journal.summary(&run.run).await else { continue };
            // a failure that its run has undone leaves nothing to finish
            if state.standing().next().is_some() || state.open_units().next().is_some() {
                let retry = if run.is_cut_off() { "" } else { " --retry-failed" };
                all.push(StoppedRun {
                    state,
                    words: run.state.clone(),
                    resume: format!("refloat resume {}{retry}", run.run),
                });
            }
        }
        all
    }

    /// Starts a dry run. It takes no locks, but reports those that would refuse a run.
    pub async fn check(
        &self,
        plan: Arc<Plan>,
        new: NewRun<'_>,
        mut dry: DryRunOptions,
    ) -> Result<RunSession<RunEnd>, EngineError> {
        let claimed = self.begin(plan, new, Some(&mut dry)).await?;
        let hosts = plan::touched_in_outage(&claimed.plan, &dry.rehearsed);
        let driver = DryRun::new(dry, survey::rehearse);
        Ok(claimed.session("check", |setup| Box::pin(execute_with(setup, Box::new(driver), hosts))))
    }

    /// Takes the head start of a run that may follow, over these links.
    pub(super) async fn head_start(
        &self,
        plan: Arc<Plan>,
        links: Vec<Arc<dyn Link>>,
    ) -> Result<RunSession<()>, EngineError> {
        let claimed = self.begin(plan, NewRun::default(), Some(&mut DryRunOptions::default())).await?;
        Ok(claimed.session("check", |setup| Box::pin(head_start::before_run(setup, links).map(Ok))))
    }

    /// Continues an interrupted or failed run.
    pub async fn resume(
        &self,
        plan: Arc<Plan>,
        run: StoredRun,
        resumption: Resumption<'_>,
    ) -> Result<RunSession<RunEnd>, EngineError> {
        let Resumption { request: ResumeRequest { retry_failed, reason, takeover, .. }, options, marks } = resumption;
        let header = run.state.header();
        let origin = if header.drill { None } else { header.origin.as_ref() };
        let unfinished = self.unfinished(&plan, origin, Some(&run.id)).await;
        let claimed = self.reopen(plan, run.state, RunTakeover::RESUME, reason, retry_failed).await?;
        if !marks.is_empty() {
            claimed.log.record(marks).await?;
        }
        let again = Some(options);
        Ok(claimed
            .session(RunTakeover::RESUME, |setup| Box::pin(execute(RunSetup { again, takeover, unfinished, ..setup }))))
    }

    /// Undoes the changes of a run.
    pub async fn undo(
        &self,
        plan: Arc<Plan>,
        run: StoredRun,
        reason: Option<&str>,
        takeover: Option<RunId>,
    ) -> Result<RunSession<UndoResult>, EngineError> {
        let StoredRun { state, end, .. } = run;
        let changed = resumable::changed_by_same_runbook(&self.journal, &state).await?;
        let claimed = self.reopen(plan, state, RunTakeover::UNDO, reason, false).await?;
        // retry the steps that an earlier undo could not undo
        let again = Some(ResumeOptions { retry_failed: true, changed, ..ResumeOptions::default() });
        Ok(claimed.session(RunTakeover::UNDO, |setup| Box::pin(undo_run(RunSetup { again, takeover, ..setup }, end))))
    }

    /// Deletes what the hosts keep for the undo of a run.
    pub async fn discard(
        &self,
        plan: Arc<Plan>,
        run: StoredRun,
        reason: Option<&str>,
    ) -> Result<RunSession<UndoResult>, EngineError> {
        let claimed = self.reopen(plan, run.state, RunTakeover::UNDO, reason, false).await?;
        let again = Some(ResumeOptions::default());
        Ok(claimed.session(RunTakeover::UNDO, |setup| Box::pin(discard(RunSetup { again, ..setup }, run.end))))
    }

    /// Finishes duties of a run. The session returns the result of each, and whether the run's proof is in doubt.
    /// `attended` says whether a question would get an answer.
    pub async fn duty(
        &self,
        plan: Arc<Plan>,
        run: StoredRun,
        duties: Vec<Duty>,
        reason: Option<&str>,
        attended: bool,
    ) -> Result<RunSession<(Vec<(Duty, DutyResult)>, bool)>, EngineError> {
        let claimed = self.reopen(plan, run.state, RunTakeover::DUTY, reason, false).await?;
        let service = DutyRequest { duties, before: run.end, attended };
        Ok(claimed.session(RunTakeover::DUTY, |setup| Box::pin(serve_duties(setup, service))))
    }

    /// Closes duties without touching a host.
    pub async fn close_duties(&self, run: StoredRun, duties: &[Duty], reason: &str) -> Result<(), EngineError> {
        let resumed = self.resumed(RunTakeover::DUTY, Some(reason), &Redactor::default());
        let log = self.journal.resume_from(&run.state, resumed).await?;
        Ok(close_duties(&log, duties, &controller::operator(), reason, run.end).await?)
    }

    /// Closes the duties of a run that later runs have replaced. Those do it when they end, but they may have been killed, and
    /// they do not know the locks of a run that an earlier version began.
    pub async fn close_replaced(&self, plan: &Arc<Plan>, run: StoredRun) -> Result<StoredRun, EngineError> {
        if run.state.header().drill {
            return Ok(run);
        }
        let Some(locks) = runbook_lock::recorded(plan) else { return Ok(run) };
        let process = self.resumed(RunTakeover::DUTY, None, &Redactor::default());
        if replacement::update(&self.journal, &run.id, &locks, process).await? {
            return Ok(StoredRun::read(&self.journal, run.id).await?);
        }
        Ok(run)
    }

    /// Reads a run by its ID or number.
    pub async fn load(&self, run: &str) -> Result<StoredRun, EngineError> {
        Ok(StoredRun::read(&self.journal, self.journal.find(run).await?).await?)
    }

    /// Reads a run that belongs to this journal and that no process executes.
    pub async fn load_idle(&self, run: &str) -> Result<StoredRun, EngineError> {
        let run = self.journal.find(run).await?;
        self.journal.is_ours(&run)?;
        if self.journal.summary(&run).await?.status == RunStatus::Alive {
            return Err(EngineError::CancelFirst(run));
        }
        Ok(StoredRun::read(&self.journal, run).await?)
    }

    /// Reads the run to resume: the named one, else the newest that can be resumed.
    pub async fn load_resumable(&self, run: Option<&str>) -> Result<(StoredRun, ResumableRun), EngineError> {
        let (id, found) = resumable::find(&self.journal, run).await?;
        Ok((StoredRun::read(&self.journal, id).await?, found))
    }

    /// The stored plan of a run, unless it is missing or was changed.
    pub async fn stored_plan(&self, run: &StoredRun) -> Result<Option<Vec<u8>>, JournalError> {
        self.journal.blob(&run.id, &run.state.header().stored).await
    }

    async fn lock(&self, plan: &Arc<Plan>, run: &RunId) -> Result<Option<RunbookLock>, EngineError> {
        let Some(locks) = &self.locks else { return Ok(None) };
        runbook_lock::lock(plan, locks, run).await.map(Some).map_err(EngineError::Lock)
    }

    /// Records the first event of a run, or of a dry run.
    async fn begin(
        &self,
        plan: Arc<Plan>,
        new: NewRun<'_>,
        dry: Option<&mut DryRunOptions>,
    ) -> Result<ClaimedRun, EngineError> {
        let NewRun { id, reason, origin, checkout, from, skip, overrule, approvers, drill, .. } = new;
        let redactor = plan.redactor();
        let clock = Arc::clone(&self.clock);
        let mode = if dry.is_some() { RunMode::Check } else { RunMode::Run };
        let diagnosis = dry.as_ref().and_then(|dry| dry.diagnosis.as_ref());
        let diagnosis = diagnosis.map(|found| found.map(|text| redactor.redact(text)));
        if let (Some(dry), Some(locks)) = (dry, &self.locks) {
            dry.refused.extend(runbook_lock::locked(&plan, locks).await);
        }
        let run = match id {
            Some(id) => id,
            None => self.journal.new_run().await?,
        };
        // lock before the first event, so that a refused run leaves no trace
        let lock = if mode == RunMode::Run { self.lock(&plan, &run).await? } else { None };
        let file = plan.file.as_deref().or(origin.as_ref().map(|origin| origin.runbook.as_str()));
        let folder = file.and_then(project::folder_of).and_then(project::here);
        let facts = RunFacts {
            folder: folder.clone(),
            id: run.to_string(),
            started_at: clock.now().rfc3339(),
            mode: if mode == RunMode::Run { "run" } else { "check" },
            operator: controller::operator(),
        };
        let scope = RunScope::new(Arc::clone(&plan), facts.clone());
        let stages = plan.runbook.stages();
        let outline = plan.runbook.all_steps().into_iter().map(|step| PlannedStep {
            stage: stages.get(step.path.as_str()).map(|stage| redactor.redact(*stage)),
            step: step.path.clone(),
            title: redactor.redact(step.heading()),
            action: step.body.key().to_owned(),
            hosts: step.hosts.as_ref().and_then(|selector| scope.subjects(selector).ok()).unwrap_or_default(),
        });
        let opened = RunHeader {
            run,
            runbook: plan.runbook.name.value.clone(),
            title: redactor.redact(plan.runbook.title.clone().unwrap_or_default()),
            risk: plan.runbook.risk.value.word().to_owned(),
            plan: plan.digest,
            stored: BlobRef { file: String::new(), offset: 0, len: 0, digest: plan.digest },
            outline: outline.collect(),
            operator: facts.operator.clone(),
            uids: login::own_uids(),
            controller: controller::name(),
            mode,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            wording: Some(WORDING),
            reason: reason.map(|reason| redactor.redact(reason)),
            origin,
            commit: checkout.map(|Checkout { id, branch, changed }| Commit {
                id,
                branch: branch.map(|branch| redactor.redact(branch)),
                changed: changed.into_iter().map(|file| redactor.redact(file)).collect(),
            }),
            folder: folder.map(|folder| redactor.redact(folder)),
            from,
            skip,
            overrule,
            drill,
            approvers,
            diagnosis,
            locks: if drill { None } else { lock.as_ref().and_then(|_| runbook_lock::recorded(&plan)) },
        };
        let successor = self.successor(&opened);
        let log = self.journal.with(redactor).begin(opened, &plan.stored).await?;
        Ok(ClaimedRun { plan, log, before: None, facts, clock, lock, successor, neighbours: self.neighbours() })
    }

    fn successor(&self, run: &RunHeader) -> Option<Successor> {
        let locks = replacement::locks_of_recovery(run)?.clone();
        let OtherRuns { journal, process } = self.neighbours();
        Some(Successor { journal, run: run.run.clone(), locks, process })
    }

    fn neighbours(&self) -> OtherRuns {
        // the job of a server works for this run, and not for the earlier ones
        let process = RunTakeover { job: None, ..self.resumed(RunTakeover::DUTY, None, &Redactor::default()) };
        OtherRuns { journal: self.journal.clone(), process }
    }

    fn resumed(&self, verb: &str, reason: Option<&str>, redactor: &Redactor) -> RunTakeover {
        RunTakeover {
            operator: controller::operator(),
            uids: login::own_uids(),
            controller: controller::name(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            verb: verb.to_owned(),
            retry_failed: false,
            job: self.job.clone(),
            reason: reason.map(|reason| redactor.redact(reason)),
        }
    }

    /// Records that this process continues a run.
    async fn reopen(
        &self,
        plan: Arc<Plan>,
        state: RunState,
        verb: &str,
        reason: Option<&str>,
        retry_failed: bool,
    ) -> Result<ClaimedRun, EngineError> {
        let RunHeader { run, operator, folder, .. } = state.header();
        let redactor = plan.redactor();
        let lock = self.lock(&plan, run).await?;
        // templates see the same facts when another user resumes the run
        let started_at = state.opened().rfc3339();
        let operator = operator.clone();
        let folder = folder.as_ref().and_then(|folder| project::here(folder.as_str().into()));
        let facts = RunFacts { id: run.to_string(), started_at, mode: "run", operator, folder };
        let resumed = RunTakeover { retry_failed, ..self.resumed(verb, reason, &redactor) };
        let log = self.journal.with(redactor).resume_from(&state, resumed).await?;
        let successor = self.successor(state.header());
        Ok(ClaimedRun {
            plan,
            log,
            before: Some(state),
            facts,
            clock: Arc::clone(&self.clock),
            lock,
            successor,
            neighbours: self.neighbours(),
        })
    }
}

//! Sessions of a run in the journal: a process begins a run, or continues one.

use std::sync::Arc;

use super::args::Common;
use super::runtime::OrExit as _;
use super::{env, login, print, runtime, secrets};
use crate::base::clock::{Clock, SystemClock};
use crate::base::diag::Diagnostics;
use crate::base::digest::Digest;
use crate::base::exit::Exit;
use crate::base::ids::RunId;
use crate::base::secret::Redactor;
use crate::base::span::Sources;
use crate::event::{
    BlobRef, Closed, Duty, Event, EventKind, Mode, Opened, Origin, PlannedStep, Resumed, RunState, WORDING,
};
use crate::exec::{self, RunbookLock};
use crate::journal::{Journal, JournalError, Location, RunLog};
use crate::plan::{self, Given, Plan, RunFacts, World};
use crate::project;

/// The verb of a session that finishes duties.
pub const DUTY: &str = "duty";

/// What a run is for.
pub struct Purpose<'a> {
    pub mode: Mode,
    pub reason: Option<&'a str>,
    pub origin: Option<Origin>,
    /// The step of `--from`.
    pub from: Option<String>,
}

/// Records the first event of a run.
pub async fn begin(
    purpose: Purpose<'_>,
    plan: &Arc<Plan>,
    run: &RunId,
    journal: Journal,
    clock: &Arc<dyn Clock>,
    redactor: &Redactor,
) -> Result<(RunLog, RunFacts), JournalError> {
    let Purpose { mode, reason, origin, from } = purpose;
    let facts = RunFacts {
        id: run.to_string(),
        started_at: clock.now().rfc3339(),
        mode: if mode == Mode::Run { "run" } else { "check" },
        operator: env::operator(),
    };
    let world = World::new(Arc::clone(plan), facts.clone());
    let outline = plan.runbook.all_steps().into_iter().map(|step| PlannedStep {
        step: step.path.clone(),
        title: redactor.redact(step.heading()),
        action: step.body.key().to_owned(),
        hosts: step.hosts.as_ref().and_then(|selector| world.subjects(selector).ok()).unwrap_or_default(),
    });
    let opened = Opened {
        run: run.clone(),
        runbook: plan.runbook.name.value.clone(),
        title: redactor.redact(plan.runbook.title.clone().unwrap_or_default()),
        risk: plan.runbook.risk.value.word().to_owned(),
        plan: plan.digest,
        stored: BlobRef { file: String::new(), offset: 0, len: 0, digest: plan.digest },
        outline: outline.collect(),
        operator: facts.operator.clone(),
        uids: login::own_uids(),
        controller: env::controller(),
        mode,
        version: env!("CARGO_PKG_VERSION").to_owned(),
        wording: Some(WORDING),
        reason: reason.map(|reason| redactor.redact(reason)),
        origin,
        from,
    };
    let log = journal.begin(opened, &plan.stored).await?;
    Ok((log, facts))
}

/// Where the journal is for a verb that continues a run, after a check of its params.
pub fn location(params: &[(String, String)], common: &Common) -> Result<Location, Exit> {
    let location = runtime::location(common)?;
    project::given_once(params).or_exit(Exit::Usage)?;
    Ok(location)
}

/// Restores a stored plan, and prints the findings.
pub fn restore(stored: &[u8], digest: Digest, params: &[(String, String)], common: &Common) -> Result<Arc<Plan>, Exit> {
    let (mut sources, diags) = (Sources::default(), Diagnostics::new());
    let given = Given { params, written: None, limit: None, env: &env::var, secrets: &secrets::read };
    let plan = plan::restore(stored, digest, &given, &mut sources, &diags);
    print::findings_of_a_plan(&sources, &diags.into_sorted(), common);
    plan.map(Arc::new).ok_or(Exit::Text)
}

/// Locks the runbook for these hosts.
pub async fn lock(plan: &Arc<Plan>, journal: &Journal, run: &RunId) -> Result<RunbookLock, Exit> {
    exec::lock(plan, journal, run).await.or_exit(Exit::Refused)
}

/// The event that this process continues the run.
pub fn resumed(verb: &str, reason: Option<&str>, redactor: &Redactor) -> Resumed {
    Resumed {
        operator: env::operator(),
        uids: login::own_uids(),
        controller: env::controller(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        verb: verb.to_owned(),
        retry_failed: false,
        reason: reason.map(|reason| redactor.redact(reason)),
    }
}

/// The facts for templates, which stay the same when another user resumes the run.
pub fn facts(run: &RunId, now: &RunState) -> RunFacts {
    let operator = now.header().operator.clone();
    RunFacts { id: run.to_string(), started_at: now.opened().rfc3339(), mode: "run", operator }
}

/// How the run itself ended, before `refloat duty` resumed it.
pub fn own_end(events: &[Event]) -> Option<Closed> {
    let mut duty = false;
    let mut end = None;
    for event in events {
        match &event.kind {
            EventKind::RunResumed(resumed) => duty = resumed.verb == DUTY,
            EventKind::RunClosed(closed) if !duty => end = Some((**closed).clone()),
            _ => {}
        }
    }
    end
}

/// Closes all duties of a run whose hosts are gone.
pub async fn close_duties(location: &Location, run: &str, reason: &str) -> Result<(), JournalError> {
    let redactor = Redactor::default();
    let journal = Journal::open_at(location, Arc::new(SystemClock::default()), redactor.clone())?;
    let run = journal.find(run).await?;
    let events = journal.events(&run).await?;
    let now = RunState::fold(&events)?;
    let open: Vec<Duty> = now.duties().iter().filter(|duty| duty.end.is_none()).cloned().collect();
    if open.is_empty() {
        return Ok(());
    }
    let resumed = resumed(DUTY, Some(reason), &redactor);
    let log = journal.resume_from(&now, resumed).await?;
    exec::close_duties(&log, &open, &env::operator(), reason, own_end(&events)).await
}

/// Prints why a run cannot be continued, or its journal not read.
pub fn failed(error: &JournalError) -> Exit {
    print::failure(error);
    if matches!(error, JournalError::Away { .. } | JournalError::Alive { .. } | JournalError::ResumedMeanwhile { .. }) {
        Exit::Refused
    } else {
        Exit::Unreachable
    }
}

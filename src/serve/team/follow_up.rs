//! Follow-ups of a finished run: retry, skip, undo, duties and running it again.
//!
//! Each is a job in the caller's name, so the caller can no longer approve a gate of that run. Only a failed step can be
//! skipped, so a caller cannot leave out a gate or any other part of an approved plan.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::acts::AuditEntry;
use super::start::{RunSubject, check_reason};
use crate::app::App;
use crate::caller::{AccessRole, Caller};
use crate::folder::blocking;
use crate::jobs::{Job, JobWork};
use crate::problem::HttpProblem;
use refloat_base::hooks::is_pause;
use refloat_base::secret::MASK;
use refloat_event::{RunHeader, RunState, Verdict};
use refloat_exec::{MarkedOutcome, ResumeMode, RunOptions};
use refloat_journal::{ListedRun, RunStatus};
use refloat_plan as plan;

/// The actions that the role `run` can take on a run. Empty while it runs, or if this server lacks its runbook or inventory.
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
pub struct FollowUps {
    #[serde(flatten)]
    pub options: RunOptions,
    /// The subject to plan in order to run it again with the same params.
    pub again: Option<RunSubject>,
}

/// Options for resuming a run.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewResume {
    /// Run failed steps again. By default only with `skip` or `marks`, where the run would otherwise stop at them.
    pub retry_failed: Option<bool>,
    /// Failed steps to leave out, by their paths.
    #[serde(default)]
    pub skip: Vec<String>,
    /// The outcomes of unknown steps, by key or name.
    #[serde(default)]
    pub marks: IndexMap<String, MarkedOutcome>,
    pub reason: Option<String>,
}

/// An undo. The run lists what it would undo, and asks for the word `undo`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewUndo {
    pub reason: Option<String>,
}

/// Duties to carry out, or to close.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewDuties {
    /// Each as `HOST` or `HOST/STEP`. To carry out all that are open, name none.
    #[serde(default)]
    pub duties: Vec<String>,
    /// Required to close them.
    pub reason: Option<String>,
}

impl App {
    pub async fn follow_ups(&self, caller: &Caller, id: &str) -> Result<FollowUps, HttpProblem> {
        let run = self.run(caller, id).await?;
        if run.kind() != "run" {
            return Ok(FollowUps::default());
        }
        let summary = self.journal.summary(&run.run).await?;
        self.follow_ups_of(&summary.state, summary.status).await
    }

    /// Uses only the run's own events.
    pub(crate) async fn follow_ups_of(&self, state: &RunState, status: RunStatus) -> Result<FollowUps, HttpProblem> {
        let run = ListedRun::of(state);
        if run.kind() != "run" || is_running(state, status) || self.offers(&run).await.is_err() {
            return Ok(FollowUps::default());
        }
        Ok(FollowUps { options: self.options(state).await?, again: self.same_subject(&run, state) })
    }

    async fn options(&self, state: &RunState) -> Result<RunOptions, HttpProblem> {
        let state = state.clone();
        let stored = self.journal.blob(&state.header().run, &state.header().stored).await?;
        blocking(move || {
            let plan = stored.and_then(|stored| plan::restore_shown(&stored, state.header().plan));
            RunOptions::of(plan.as_ref(), &state)
        })
        .await
    }

    /// None after `--limit` or `--from`: the same params would then do more than that run did. None if a secret
    /// is hidden inside of another param.
    fn same_subject(&self, run: &ListedRun, state: &RunState) -> Option<RunSubject> {
        if run.partial {
            return None;
        }
        let given = &state.header().origin.as_ref()?.params;
        let params = given.iter().filter_map(|param| param.as_str().split_once('='));
        // the server reads secrets itself
        let params = params.filter(|(_, value)| *value != MASK);
        if params.clone().any(|(_, value)| value.contains(MASK)) {
            return None;
        }
        Some(RunSubject {
            runbook: run.runbook.clone(),
            inventory: Some(self.folder.inventory_name(&run.inventory)?),
            params: params.map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
        })
    }

    /// As `refloat resume`.
    pub async fn resume(&self, caller: &Caller, id: &str, new: NewResume) -> Result<Job, HttpProblem> {
        let what = match (new.skip.is_empty(), new.marks.is_empty()) {
            (false, _) => "skip",
            (true, false) => "set outcome",
            (true, true) => "resume",
        };
        self.follow_up(caller, id, what, |run, options| resumption(run, options, new)).await
    }

    /// As `refloat undo`.
    pub async fn undo(&self, caller: &Caller, id: &str, new: NewUndo) -> Result<Job, HttpProblem> {
        self.follow_up(caller, id, "undo", |run, options| {
            if !options.undo {
                let why = options.no_undo.as_deref().unwrap_or("it has no changes that can be undone");
                return Err(HttpProblem::conflict(format!("this run cannot be undone: {why}")));
            }
            Ok(JobWork::Undo {
                runbook: run.runbook.clone(),
                run: run.run.to_string(),
                reason: check_reason(new.reason)?,
            })
        })
        .await
    }

    /// As `refloat duty`.
    pub async fn carry_out_duties(&self, caller: &Caller, id: &str, new: NewDuties) -> Result<Job, HttpProblem> {
        self.follow_up(caller, id, "carry out duties", |run, options| self.duty_work(run, options, new, false)).await
    }

    /// As `refloat duty --close`.
    pub async fn close_duties(&self, caller: &Caller, id: &str, new: NewDuties) -> Result<Job, HttpProblem> {
        self.follow_up(caller, id, "close duties", |run, options| self.duty_work(run, options, new, true)).await
    }

    /// The job names each duty, so it does only those that are open now.
    fn duty_work(
        &self,
        run: &ListedRun,
        options: &RunOptions,
        new: NewDuties,
        close: bool,
    ) -> Result<JobWork, HttpProblem> {
        if !options.duties {
            return Err(HttpProblem::conflict("this run has no pending work"));
        }
        let reason = check_reason(new.reason)?;
        if close && (new.duties.is_empty() || reason.is_none()) {
            return Err(HttpProblem::invalid("to close pending work, name it and give a reason"));
        }
        let inventory = self.folder.inventory_name(&run.inventory).unwrap_or_default();
        let mut duties = open_duties(run, &new.duties)?;
        // a pause stays unless it is named
        let is_pause = |name: &String| run.duties.iter().any(|duty| duty.name() == *name && is_pause(&duty.step));
        duties.retain(|name| close || !is_pause(name) || new.duties.contains(name));
        Ok(JobWork::Duty { runbook: run.runbook.clone(), run: run.run.to_string(), inventory, duties, close, reason })
    }

    /// Queues work on a run that no process executes, and records the act.
    async fn follow_up(
        &self,
        caller: &Caller,
        id: &str,
        what: &str,
        decide: impl FnOnce(&ListedRun, &RunOptions) -> Result<JobWork, HttpProblem> + Send,
    ) -> Result<Job, HttpProblem> {
        let found = self.run(caller, id).await?;
        let scope = self.scope(&found);
        let work = async {
            caller.require(AccessRole::Run, &scope)?;
            if found.kind() != "run" {
                return Err(HttpProblem::conflict(format!("this is a {}, not a run on real hosts", found.kind())));
            }
            self.offers(&found).await?;
            let summary = self.journal.summary(&found.run).await?;
            if is_running(&summary.state, summary.status) {
                return Err(HttpProblem::conflict("this run is running; wait for its end, or cancel it"));
            }
            let options = self.options(&summary.state).await?;
            let work = decide(&ListedRun::of(&summary.state), &options)?;
            if matches!(work, JobWork::Resume { .. }) {
                self.refuse_hidden_start(&summary.state).await?;
            }
            self.jobs.submit(work, &caller.name).await
        };
        AuditEntry::on_run(caller, what, &scope, &found.run).perform(&self.journal, Box::pin(work)).await
    }

    /// Resuming a run from a terminal that has changed nothing would start its runbook past the restriction, and past the rules.
    async fn refuse_hidden_start(&self, state: &RunState) -> Result<(), HttpProblem> {
        let RunHeader { run, runbook, approvers, .. } = state.header();
        let entry = self.folder.runbook(runbook).await;
        let needs_rule = entry.is_ok_and(|entry| entry.needs_rule());
        if needs_rule && approvers.is_none() && !state.leaves_changes() && !self.jobs.has_started(run).await? {
            return Err(HttpProblem::conflict(
                "this run began at a terminal and has changed nothing; resume it there, or start a new one with Run again",
            ));
        }
        Ok(())
    }
}

/// A process holds a run for a moment after its end. A job waits for that.
fn is_running(state: &RunState, status: RunStatus) -> bool {
    status == RunStatus::Alive && state.closed().is_none()
}

fn resumption(run: &ListedRun, options: &RunOptions, new: NewResume) -> Result<JobWork, HttpProblem> {
    let NewResume { retry_failed, mut skip, marks, reason } = new;
    if run.undone || run.verdict.is_some_and(Verdict::is_final) {
        return Err(HttpProblem::conflict(format!("this run cannot be resumed; its state: {}", run.state)));
    }
    let failed: Vec<&str> = options.skip.iter().map(|one| one.step.as_str()).collect();
    if let Some(step) = skip.iter().find(|step| !failed.contains(&step.as_str())) {
        let rule = "only a step that has failed can be skipped, and never a gate or what may decide one";
        return Err(HttpProblem::conflict(format!("cannot skip `{step}`: {rule}; this run has: {}", list(&failed))));
    }
    skip.sort();
    skip.dedup();
    let marks: IndexMap<String, MarkedOutcome> = marks
        .into_iter()
        .map(|(name, mark)| Ok((unknown_key(options, &name)?, mark)))
        .collect::<Result<_, HttpProblem>>()?;
    let would_stop =
        options.resume == Some(ResumeMode::Retry) || marks.values().any(|mark| *mark == MarkedOutcome::Failed);
    let by_default = would_stop && !(skip.is_empty() && marks.is_empty());
    Ok(JobWork::Resume {
        runbook: run.runbook.clone(),
        run: run.run.to_string(),
        retry_failed: retry_failed.unwrap_or(by_default),
        skip,
        marks,
        reason: check_reason(reason)?,
    })
}

fn unknown_key(options: &RunOptions, name: &str) -> Result<String, HttpProblem> {
    match options.unknown.iter().filter(|one| one.key == name || one.name == name).collect::<Vec<_>>()[..] {
        [one] => Ok(one.key.clone()),
        [] => {
            let names: Vec<&str> = options.unknown.iter().map(|one| one.name.as_str()).collect();
            Err(HttpProblem::conflict(format!("no unknown step `{name}`; this run has: {}", list(&names))))
        }
        _ => Err(HttpProblem::conflict(format!("several unknown steps are named `{name}`; use their keys"))),
    }
}

/// The open duties with these names or hosts; all of them without a name.
fn open_duties(run: &ListedRun, wanted: &[String]) -> Result<Vec<String>, HttpProblem> {
    let open: Vec<(&String, String)> = run.owed().iter().map(|duty| (&duty.host, duty.name())).collect();
    let is = |(host, name): &(&String, String), wanted: &String| *host == wanted || name == wanted;
    if let Some(missing) = wanted.iter().find(|wanted| !open.iter().any(|duty| is(duty, wanted))) {
        let names: Vec<&str> = open.iter().map(|(_, name)| name.as_str()).collect();
        return Err(HttpProblem::conflict(format!("no pending work `{missing}`; this run has: {}", list(&names))));
    }
    let meant = open.iter().filter(|duty| wanted.is_empty() || wanted.iter().any(|wanted| is(duty, wanted)));
    Ok(meant.map(|(_, name)| name.clone()).collect())
}

fn list(names: &[&str]) -> String {
    if names.is_empty() { "none".to_owned() } else { names.join(", ") }
}

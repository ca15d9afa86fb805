//! Finding runs, and requests to them.

use std::time::Duration;

use super::acts::AuditEntry;
use super::start::check_text;
use crate::app::App;
use crate::caller::{AccessRole, AccessScope, Caller};
use crate::jobs::{Job, JobState, JobWork};
use crate::problem::HttpProblem;
use refloat_base::ids::RunId;
use refloat_event::NoteCode;
use refloat_journal::{ListFilter, ListedRun, RunRequestAnswer, RunRequestKind, RunRequestResult, RunSummary};
use refloat_report::recovery_times;
use refloat_view::RecoveryTimes;

/// A live process answers within a fraction of a second.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);

/// The number of runs read at once while filtering for those that a caller may see.
const PAGE: usize = 1_000;

impl App {
    /// The runs that pass a filter, newest first.
    pub async fn runs(&self, caller: &Caller, filter: ListFilter) -> Result<Vec<ListedRun>, HttpProblem> {
        self.runs_on(caller, filter, None).await
    }

    /// The same on one inventory, if it is named.
    pub async fn runs_on(
        &self,
        caller: &Caller,
        filter: ListFilter,
        inventory: Option<&str>,
    ) -> Result<Vec<ListedRun>, HttpProblem> {
        inventory.map(|name| self.folder.inventory(Some(name))).transpose()?;
        let is_wanted = |scope: AccessScope| {
            caller.may(AccessRole::View, &scope) && inventory.is_none_or(|name| scope.inventory() == Some(name))
        };
        let limit = filter.limit.unwrap_or(usize::MAX);
        let mut filter = visible(caller, filter);
        let mut found = Vec::new();
        // a store filters by area; the runs of other inventories are left out here, and more are read in their place
        loop {
            let page = self.journal.list(&filter).await?;
            let oldest = if Some(page.len()) == filter.limit { page.last().map(|run| run.run.clone()) } else { None };
            found.extend(page.into_iter().filter(|run| is_wanted(self.scope(run))));
            if oldest.is_none() || found.len() >= limit {
                found.truncate(limit);
                return Ok(found);
            }
            filter = ListFilter { before: oldest, limit: Some(limit.max(PAGE)), ..filter };
        }
    }

    /// All runs with open duties that pass a filter, newest first.
    pub async fn owing(&self, caller: &Caller, filter: ListFilter) -> Result<Vec<ListedRun>, HttpProblem> {
        let owing = self.journal.owing(usize::MAX).await?;
        Ok(owing
            .iter()
            .map(RunSummary::listed)
            .filter(|run| filter.matches(run) && caller.may(AccessRole::View, &self.scope(run)))
            .collect())
    }

    pub async fn recovery_times(&self, caller: &Caller, filter: ListFilter) -> Result<Vec<RecoveryTimes>, HttpProblem> {
        let is_visible = |run: &ListedRun| caller.may(AccessRole::View, &self.scope(run));
        Ok(recovery_times::load(&self.journal, &visible(caller, filter), is_visible).await?)
    }

    /// A run that the caller may read from the journal, by its ID or the start of it.
    pub async fn run(&self, caller: &Caller, id: &str) -> Result<ListedRun, HttpProblem> {
        let none = || HttpProblem::not_found(format!("no run `{id}`"));
        let run = self.journal.find(RunId::parse(id).ok_or_else(none)?.as_str()).await?;
        let found =
            self.journal.list(&ListFilter { run: Some(run), ..ListFilter::default() }).await?.pop().ok_or_else(none)?;
        caller.require(AccessRole::View, &self.scope(&found))?;
        Ok(found)
    }

    /// As `refloat cancel`. Returns the run's reply.
    pub async fn cancel(&self, caller: &Caller, id: &str, now: bool) -> Result<String, HttpProblem> {
        let found = self.run(caller, id).await?;
        let run = &found.run;
        let scope = self.scope(&found);
        let work = async {
            let role = if found.kind() == "run" { AccessRole::Run } else { AccessRole::Check };
            caller.require(role, &scope)?;
            if found.drill && found.state == ListedRun::RUNNING {
                return self.cancel_drill(&caller.name, &found).await;
            }
            // it ends the other checks of its job too
            let job = self.jobs.open().await?.into_iter().find(|job| job.runs.iter().any(|id| id == run.as_str()));
            if let Some(job) = job {
                self.job_scopes(&job).await?.iter().try_for_each(|scope| caller.require(role, scope))?;
            }
            match self.ask(&caller.name, run, &RunRequestKind::Cancel { now }).await {
                Err(problem) if problem.status.is_client_error() && found.is_cut_off() => {
                    let words = "the run is interrupted, and no server will resume it on its own";
                    let text = format!("{}: {words}", NoteCode::CANCEL_TEXT);
                    self.journal.note_as(run, NoteCode::CancelRequested, &caller.name, &text).await?;
                    Ok(words.to_owned())
                }
                asked => asked,
            }
        };
        AuditEntry::on_run(caller, "cancel", &scope, run).perform(&self.journal, work).await
    }

    pub async fn note(&self, caller: &Caller, id: &str, text: &str) -> Result<(), HttpProblem> {
        let found = self.run(caller, id).await?;
        let run = found.run.clone();
        let scope = self.scope(&found);
        let work = async {
            if !caller.may_note(&scope) {
                caller.require(AccessRole::Check, &scope)?;
            }
            check_text("the note", text)?;
            let text = text.trim().replace("\r\n", "\n");
            if text.is_empty() {
                return Err(HttpProblem::invalid("the note is empty"));
            }
            takes_requests(&found)?;
            match self.ask(&caller.name, &run, &RunRequestKind::Note { text: text.clone() }).await {
                // no process executes it
                Err(problem) if problem.status.is_client_error() => {
                    Ok(self.journal.note(&run, &caller.name, &text).await?)
                }
                asked => asked.map(drop),
            }
        };
        AuditEntry::on_run(caller, "note", &scope, &run).perform(&self.journal, work).await
    }

    /// Ends a job that has not started, or stops a check or a drill. Returns a message for the user.
    pub async fn cancel_job(&self, caller: &Caller, id: &str) -> Result<String, HttpProblem> {
        let job = self.job(caller, id).await?;
        let scopes = self.job_scopes(&job).await?;
        let work = async {
            scopes.iter().try_for_each(|scope| caller.require(role_to_cancel(&job), scope))?;
            self.jobs.cancel(&job.id, &caller.name).await.map(str::to_owned)
        };
        let what = if matches!(job.work, JobWork::Drill { .. }) { "cancel drill" } else { "cancel" };
        let inventory = scopes.first().and_then(|scope| scope.inventory()).map(str::to_owned);
        AuditEntry { inventory, ..AuditEntry::new(&caller.name, what, job.work.runbooks()) }
            .perform(&self.journal, work)
            .await
    }

    /// Whether [`Self::cancel_job`] would take the request.
    pub async fn may_cancel_job(&self, caller: &Caller, job: &Job) -> Result<bool, HttpProblem> {
        let is_open = job.state == JobState::Queued || (job.state == JobState::Running && !job.work.changes_hosts());
        Ok(is_open && self.job_scopes(job).await?.iter().all(|scope| caller.may(role_to_cancel(job), scope)))
    }

    /// The run of a drill takes no requests, so its job is cancelled.
    async fn cancel_drill(&self, by: &str, run: &ListedRun) -> Result<String, HttpProblem> {
        let mut jobs = self.jobs.open().await?;
        jobs.retain(|job| job.state == JobState::Running && job.by == run.operator);
        jobs.retain(|job| matches!(&job.work, JobWork::Drill { runbook } if *runbook == run.runbook));
        match &jobs[..] {
            [job] => self.jobs.cancel(&job.id, by).await.map(str::to_owned),
            [] => Err(HttpProblem::conflict("no job of this server runs this drill; cancel it where it was started")),
            _ => {
                Err(HttpProblem::conflict("several jobs drill this runbook; cancel the one that you mean on its page"))
            }
        }
    }

    /// Refuses a run that this server could not have started. Others may share its journal.
    pub(crate) async fn offers(&self, run: &ListedRun) -> Result<(), HttpProblem> {
        let has_runbook = self.folder.has_offered(|name| name == run.runbook).await?;
        if has_runbook && self.folder.inventory_name(&run.inventory).is_some() {
            return Ok(());
        }
        Err(HttpProblem::conflict(
            "this server lacks the runbook or the inventory of this run; continue it where it was started",
        ))
    }

    /// Asks the process that executes a run. A conflict if it refuses, or if there is none.
    pub(super) async fn ask(&self, by: &str, run: &RunId, want: &RunRequestKind) -> Result<String, HttpProblem> {
        match self.journal.ask(run, by, want, ANSWER_TIMEOUT).await? {
            RunRequestResult::Answered(RunRequestAnswer::Accepted(words)) => Ok(words),
            RunRequestResult::Answered(RunRequestAnswer::Refused(why)) => Err(HttpProblem::conflict(why)),
            RunRequestResult::Gone => {
                Err(HttpProblem::conflict("no process executes this run: it has ended, or was interrupted"))
            }
            RunRequestResult::Silent => Err(HttpProblem::unavailable(format!(
                "the process of this run did not answer within {} s; see what it has recorded before you try again",
                ANSWER_TIMEOUT.as_secs()
            ))),
        }
    }
}

fn role_to_cancel(job: &Job) -> AccessRole {
    if job.work.changes_hosts() { AccessRole::Run } else { AccessRole::Check }
}

fn takes_requests(run: &ListedRun) -> Result<(), HttpProblem> {
    if run.drill && run.state == ListedRun::RUNNING {
        return Err(HttpProblem::conflict("a drill takes no notes while it runs; wait for its end"));
    }
    Ok(())
}

fn visible(caller: &Caller, filter: ListFilter) -> ListFilter {
    ListFilter { areas: caller.grants.iter().map(|grant| grant.area.clone()).collect(), ..filter }
}

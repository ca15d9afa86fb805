//! Lists of runs, one run, and requests to it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::paging::PageLimit;
use super::route::{ApiCall, NoQuery};
use crate::jobs::Job;
use crate::problem::HttpProblem;
use crate::team::{FollowUps, NewAnswer, NewDuties, NewResume, NewUndo, NewVote, OpenQuestion, PendingApprovals};
use refloat_base::clock::Timestamp;
use refloat_base::ids::RunId;
use refloat_event::RunMode;
use refloat_journal::{ListFilter, ListedRun};
use refloat_report::load_view;
use refloat_view::{PendingApproval, RecoveryTimes, RunView};

#[derive(Clone, Copy, PartialEq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum Kind {
    Run,
    Check,
    Drill,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RunFilter {
    /// Only runs of the runbook with this name.
    runbook: Option<String>,
    /// Only this kind.
    kind: Option<Kind>,
    /// Only in these states, such as `failed,not-ready`.
    status: Option<String>,
    /// Only runs that this user started.
    by: Option<String>,
    /// Only from this time on, such as `2026-11-22T03:15:00Z`.
    #[schemars(with = "Option<String>")]
    since: Option<jiff::Timestamp>,
    /// Only before this time.
    #[schemars(with = "Option<String>")]
    until: Option<jiff::Timestamp>,
    /// Search runbook, inventory, user, reason and failure.
    search: Option<String>,
    /// Only runs older than the one with this ID.
    before: Option<String>,
}

impl RunFilter {
    fn resolve(self) -> Result<ListFilter, HttpProblem> {
        let states: Result<Vec<String>, _> =
            self.status.iter().flat_map(|list| list.split(',')).map(ListedRun::parse_state).collect();
        let before =
            |id: String| RunId::parse(&id).ok_or_else(|| HttpProblem::invalid("before: expected the ID of a run"));
        Ok(ListFilter {
            runbook: self.runbook,
            mode: self.kind.map(|kind| if kind == Kind::Check { RunMode::Check } else { RunMode::Run }),
            drill: self.kind.map(|kind| kind == Kind::Drill),
            states: states.map_err(|why| HttpProblem::invalid(format!("status: {why}")))?,
            who: self.by,
            since: self.since.map(|at| Timestamp(at.as_millisecond())),
            until: self.until.map(|at| Timestamp(at.as_millisecond())),
            text: self.search,
            before: self.before.map(before).transpose()?,
            ..ListFilter::default()
        })
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RunQuery {
    #[serde(flatten)]
    filter: RunFilter,
    /// Only runs on the inventory with this name.
    inventory: Option<String>,
    /// Only runs with open duties.
    #[serde(default)]
    duties: bool,
    #[serde(default)]
    limit: PageLimit,
}

/// Runs, newest first.
#[derive(Serialize, Deserialize, JsonSchema)]
pub struct RunPage {
    pub runs: Vec<ListedRun>,
    /// The `before` of the next page; null on the last one.
    pub next: Option<String>,
}

pub async fn list(call: ApiCall, query: RunQuery) -> Result<RunPage, HttpProblem> {
    let ApiCall { app, caller, .. } = call;
    let limit = query.limit.get()?;
    let filter = ListFilter { limit: Some(limit + 1), ..query.filter.resolve()? };
    let on = query.inventory.as_deref();
    let mut runs =
        if query.duties { app.owing(&caller, filter).await? } else { app.runs_on(&caller, filter, on).await? };
    runs.retain(|run| on.is_none() || app.scope(run).inventory() == on);
    let next = (runs.len() > limit).then(|| runs[limit - 1].run.to_string());
    runs.truncate(limit);
    Ok(RunPage { runs, next })
}

/// Recovery times by runbook and month.
#[derive(Serialize, Deserialize, JsonSchema)]
pub struct RecoveryList {
    pub runbooks: Vec<RecoveryTimes>,
}

pub async fn recovery_times(call: ApiCall, filter: RunFilter) -> Result<RecoveryList, HttpProblem> {
    Ok(RecoveryList { runbooks: call.app.recovery_times(&call.caller, filter.resolve()?).await? })
}

/// A run and its open question.
#[derive(Serialize, Deserialize, JsonSchema)]
pub struct RunDetails {
    pub summary: ListedRun,
    pub question: Option<OpenQuestion>,
}

pub async fn details(call: ApiCall, _: NoQuery) -> Result<RunDetails, HttpProblem> {
    let summary = call.app.run(&call.caller, &call.id).await?;
    if summary.state != ListedRun::RUNNING {
        return Ok(RunDetails { summary, question: None });
    }
    let state = call.app.journal.summary(&summary.run).await?.state;
    Ok(RunDetails { summary, question: OpenQuestion::of(&state) })
}

pub async fn report(call: ApiCall, _: NoQuery) -> Result<RunView, HttpProblem> {
    let run = call.app.run(&call.caller, &call.id).await?.run;
    Ok(load_view(&call.app.journal, &run).await?)
}

pub async fn approvals(call: ApiCall, _: NoQuery) -> Result<PendingApprovals, HttpProblem> {
    call.app.approvals(&call.caller).await
}

pub async fn approval(call: ApiCall, _: NoQuery) -> Result<PendingApproval, HttpProblem> {
    call.app.approval(&call.caller, &call.id).await
}

pub async fn vote(call: ApiCall, vote: NewVote) -> Result<PendingApproval, HttpProblem> {
    call.app.vote(&call.caller, &call.id, vote).await
}

/// A request that the run has accepted.
#[derive(Serialize, JsonSchema)]
pub struct AcceptedRequest {
    /// For people; the wording may change.
    message: String,
}

pub async fn answer(call: ApiCall, answer: NewAnswer) -> Result<AcceptedRequest, HttpProblem> {
    call.app.answer(&call.caller, &call.id, answer).await?;
    Ok(AcceptedRequest { message: "answered".to_owned() })
}

/// A note for the report.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewNote {
    text: String,
}

pub async fn note(call: ApiCall, note: NewNote) -> Result<AcceptedRequest, HttpProblem> {
    call.app.note(&call.caller, &call.id, &note.text).await?;
    Ok(AcceptedRequest { message: "noted".to_owned() })
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CancelRequest {
    /// Also stop running steps on the hosts.
    #[serde(default)]
    now: bool,
}

pub async fn cancel(call: ApiCall, cancel: CancelRequest) -> Result<AcceptedRequest, HttpProblem> {
    Ok(AcceptedRequest { message: call.app.cancel(&call.caller, &call.id, cancel.now).await? })
}

pub async fn cancel_job(call: ApiCall, _: NoQuery) -> Result<AcceptedRequest, HttpProblem> {
    Ok(AcceptedRequest { message: call.app.cancel_job(&call.caller, &call.id).await? })
}

pub async fn options(call: ApiCall, _: NoQuery) -> Result<FollowUps, HttpProblem> {
    call.app.follow_ups(&call.caller, &call.id).await
}

pub async fn resume(call: ApiCall, new: NewResume) -> Result<Job, HttpProblem> {
    Box::pin(call.app.resume(&call.caller, &call.id, new)).await
}

pub async fn undo(call: ApiCall, new: NewUndo) -> Result<Job, HttpProblem> {
    call.app.undo(&call.caller, &call.id, new).await
}

pub async fn carry_out_duties(call: ApiCall, new: NewDuties) -> Result<Job, HttpProblem> {
    call.app.carry_out_duties(&call.caller, &call.id, new).await
}

pub async fn close_duties(call: ApiCall, new: NewDuties) -> Result<Job, HttpProblem> {
    call.app.close_duties(&call.caller, &call.id, new).await
}

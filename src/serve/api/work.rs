//! Routes for runbooks, jobs and the audit log of acts.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::paging::PageLimit;
use super::route::{ApiCall, NoQuery};
use crate::jobs::Job;
use crate::problem::HttpProblem;
use crate::team::{
    AlertDetails, AlertmanagerBody, AuditEntry, Board, NewCheck, NewDiagnosis, NewMute, RunSubject, RunbookDetails,
    ServedCluster, StartRequest,
};
use refloat_view::PlanView;

pub async fn board(call: ApiCall, _: NoQuery) -> Result<Board, HttpProblem> {
    call.app.board(&call.caller).await
}

pub async fn runbook(call: ApiCall, _: NoQuery) -> Result<RunbookDetails, HttpProblem> {
    call.app.runbook(&call.caller, &call.id).await
}

pub async fn plan(call: ApiCall, subject: RunSubject) -> Result<PlanView, HttpProblem> {
    call.app.plan(&call.caller, &subject).await
}

pub async fn start(call: ApiCall, new: StartRequest) -> Result<Job, HttpProblem> {
    call.app.start(&call.caller, new).await
}

pub async fn check(call: ApiCall, new: NewCheck) -> Result<Job, HttpProblem> {
    call.app.check(&call.caller, new).await
}

pub async fn diagnose(call: ApiCall, new: NewDiagnosis) -> Result<Job, HttpProblem> {
    call.app.diagnose(&call.caller, new).await
}

/// The diagnoses that alerts have started or joined; none if they were only repeated, or a runbook is for them.
#[derive(Serialize, JsonSchema)]
pub struct AlertJobs {
    jobs: Vec<Job>,
}

pub async fn alerts(call: ApiCall, notification: AlertmanagerBody) -> Result<AlertJobs, HttpProblem> {
    call.app.alert(&call.caller, notification).await.map(|jobs| AlertJobs { jobs })
}

pub async fn alert(call: ApiCall, _: NoQuery) -> Result<AlertDetails, HttpProblem> {
    call.app.runbook_alert(&call.caller, &call.id).await
}

/// Answers with the board.
pub async fn dismiss(call: ApiCall, _: NoQuery) -> Result<Board, HttpProblem> {
    call.app.dismiss(&call.caller, &call.id).await?;
    call.app.board(&call.caller).await
}

/// An entry of the board to dismiss.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewDismissal {
    /// That of an alert, an alarm, or a cluster whose survey no longer applies.
    id: String,
}

/// Answers with the board.
pub async fn dismiss_entry(call: ApiCall, new: NewDismissal) -> Result<Board, HttpProblem> {
    call.app.dismiss_entry(&call.caller, &new.id).await?;
    call.app.board(&call.caller).await
}

pub async fn mute(call: ApiCall, new: NewMute) -> Result<ServedCluster, HttpProblem> {
    call.app.mute(&call.caller, new).await
}

/// A drill to start.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewDrill {
    runbook: String,
}

pub async fn drill(call: ApiCall, new: NewDrill) -> Result<Job, HttpProblem> {
    call.app.drill(&call.caller, &new.runbook).await
}

pub async fn job(call: ApiCall, _: NoQuery) -> Result<Job, HttpProblem> {
    call.app.job(&call.caller, &call.id).await
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct JobQuery {
    /// The number of jobs to skip.
    #[serde(default)]
    offset: usize,
    #[serde(default)]
    limit: PageLimit,
}

/// Jobs that wait or run, oldest first.
#[derive(Serialize, JsonSchema)]
pub struct JobPage {
    jobs: Vec<Job>,
    /// The `offset` of the next page; null on the last one.
    next: Option<usize>,
}

pub async fn jobs(call: ApiCall, query: JobQuery) -> Result<JobPage, HttpProblem> {
    let end = query.offset.saturating_add(query.limit.get()?);
    let all = call.app.open_jobs(&call.caller).await?;
    let next = (end < all.len()).then_some(end);
    Ok(JobPage { jobs: all.into_iter().take(end).skip(query.offset).collect(), next })
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ActQuery {
    /// A month in UTC, such as `2026-11`; by default this one.
    month: Option<String>,
    /// The `next` of the previous page.
    before: Option<usize>,
    #[serde(default)]
    limit: PageLimit,
}

/// The acts of a month, newest first.
#[derive(Serialize, JsonSchema)]
pub struct ActPage {
    acts: Vec<AuditEntry>,
    /// The `before` of the next page; null on the last one.
    next: Option<usize>,
}

pub async fn acts(call: ApiCall, query: ActQuery) -> Result<ActPage, HttpProblem> {
    let limit = query.limit.get()?;
    let mut all = call.app.acts(&call.caller, query.month.as_deref()).await?;
    // counted from the oldest, so that new acts do not shift the pages
    let left = query.before.unwrap_or(usize::MAX).min(all.len());
    let mut acts = all.split_off(all.len() - left);
    acts.truncate(limit);
    Ok(ActPage { acts, next: left.checked_sub(limit).filter(|left| *left > 0) })
}

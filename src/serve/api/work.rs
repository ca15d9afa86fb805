//! Routes for runbooks, jobs and the audit log of acts.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::paging::Limit;
use super::route::{Call, Nothing};
use crate::jobs::Job;
use crate::problem::Problem;
use crate::team::{
    Act, AlertDetails, Board, Cluster, NewCheck, NewDiagnosis, NewMute, NewRun, Notification, RunbookDetails, Subject,
};
use refloat_view::PlanView;

pub async fn board(call: Call, _: Nothing) -> Result<Board, Problem> {
    call.app.board(&call.caller).await
}

pub async fn runbook(call: Call, _: Nothing) -> Result<RunbookDetails, Problem> {
    call.app.runbook(&call.caller, &call.id).await
}

pub async fn plan(call: Call, subject: Subject) -> Result<PlanView, Problem> {
    call.app.plan(&call.caller, &subject).await
}

pub async fn start(call: Call, new: NewRun) -> Result<Job, Problem> {
    call.app.start(&call.caller, new).await
}

pub async fn check(call: Call, new: NewCheck) -> Result<Job, Problem> {
    call.app.check(&call.caller, new).await
}

pub async fn diagnose(call: Call, new: NewDiagnosis) -> Result<Job, Problem> {
    call.app.diagnose(&call.caller, new).await
}

/// The diagnoses that alerts have started or joined; none if they were only repeated, or a runbook is for them.
#[derive(Serialize, JsonSchema)]
pub struct AlertJobs {
    jobs: Vec<Job>,
}

pub async fn alerts(call: Call, notification: Notification) -> Result<AlertJobs, Problem> {
    call.app.alert(&call.caller, notification).await.map(|jobs| AlertJobs { jobs })
}

pub async fn alert(call: Call, _: Nothing) -> Result<AlertDetails, Problem> {
    call.app.runbook_alert(&call.caller, &call.id).await
}

/// Answers with the board.
pub async fn dismiss(call: Call, _: Nothing) -> Result<Board, Problem> {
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
pub async fn dismiss_entry(call: Call, new: NewDismissal) -> Result<Board, Problem> {
    call.app.dismiss_entry(&call.caller, &new.id).await?;
    call.app.board(&call.caller).await
}

pub async fn mute(call: Call, new: NewMute) -> Result<Cluster, Problem> {
    call.app.mute(&call.caller, new).await
}

/// A drill to start.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewDrill {
    runbook: String,
}

pub async fn drill(call: Call, new: NewDrill) -> Result<Job, Problem> {
    call.app.drill(&call.caller, &new.runbook).await
}

pub async fn job(call: Call, _: Nothing) -> Result<Job, Problem> {
    call.app.job(&call.caller, &call.id).await
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct JobQuery {
    /// The number of jobs to skip.
    #[serde(default)]
    offset: usize,
    #[serde(default)]
    limit: Limit,
}

/// Jobs that wait or run, oldest first.
#[derive(Serialize, JsonSchema)]
pub struct JobPage {
    jobs: Vec<Job>,
    /// The `offset` of the next page; null on the last one.
    next: Option<usize>,
}

pub async fn jobs(call: Call, query: JobQuery) -> Result<JobPage, Problem> {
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
    limit: Limit,
}

/// The acts of a month, newest first.
#[derive(Serialize, JsonSchema)]
pub struct ActPage {
    acts: Vec<Act>,
    /// The `before` of the next page; null on the last one.
    next: Option<usize>,
}

pub async fn acts(call: Call, query: ActQuery) -> Result<ActPage, Problem> {
    let limit = query.limit.get()?;
    let mut all = call.app.acts(&call.caller, query.month.as_deref()).await?;
    // counted from the oldest, so that new acts do not shift the pages
    let left = query.before.unwrap_or(usize::MAX).min(all.len());
    let mut acts = all.split_off(all.len() - left);
    acts.truncate(limit);
    Ok(ActPage { acts, next: left.checked_sub(limit).filter(|left| *left > 0) })
}

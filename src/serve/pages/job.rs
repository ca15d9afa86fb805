//! A job, from the button that queued it to its runs.

use std::time::Duration;

use axum::extract::Path;
use axum::response::{IntoResponse as _, Redirect, Response};
use maud::html;

use super::form::Visit;
use super::layout::{Page, post};
use super::live::{self, Section};
use super::parts::{self, moment};
use crate::jobs::{Job, JobState, JobWork};
use crate::problem::HttpProblem;
use refloat_base::reason::ReasonCode;
use refloat_base::words::count;
use refloat_journal::ListedRun;
use refloat_report::html::{badge, section, text, tone};
use refloat_view::StatusMark;

pub(super) async fn show(Path(id): Path<String>, visit: Visit) -> Result<Response, Page> {
    let (job, runs) = load(&visit, &id).await?;
    if let Some(next) = only_run(&job, &runs) {
        return Ok(Redirect::to(&next).into_response());
    }
    let body = html! {
        p.meta { "Queued by " (text(&job.by)) " · " (moment(job.queued)) }
        h1 { (text(&title(&job))) }
        (content(&visit, &job, &runs).await?)
        @if job.state != JobState::Ended { noscript { meta http-equiv="refresh" content="2"; } }
    };
    Ok(Page::new(&title(&job), body).live(format!("/live/jobs/{}", job.id)).into_response())
}

pub(super) async fn updates(Path(id): Path<String>, visit: Visit) -> Result<Response, Page> {
    visit.app.job(&visit.caller, &id).await?;
    Ok(live::poll(visit, Duration::from_millis(500), move |visit| {
        let id = id.clone();
        async move {
            let (job, runs) = load(&visit, &id).await?;
            content(&visit, &job, &runs).await
        }
    }))
}

pub(super) async fn cancel(Path(id): Path<String>, visit: Visit) -> Result<Redirect, Page> {
    visit.app.cancel_job(&visit.caller, &id).await?;
    Ok(Redirect::to(&format!("/jobs/{id}")))
}

async fn load(Visit { app, caller, .. }: &Visit, id: &str) -> Result<(Job, Vec<ListedRun>), HttpProblem> {
    let job = app.job(caller, id).await?;
    let mut runs = Vec::new();
    for run in &job.runs {
        match app.run(caller, run).await {
            Err(problem) if problem.status.is_server_error() => return Err(problem),
            found => runs.extend(found.ok()),
        }
    }
    Ok((job, runs))
}

/// The address of a job's only run, if that run's page can replace the job's.
fn only_run(job: &Job, runs: &[ListedRun]) -> Option<String> {
    let ([run], [_]) = (runs, job.work.runbooks()) else { return None };
    let has_begun = job.state == JobState::Ended || run.state == ListedRun::RUNNING;
    (has_begun && job.error.is_none() && !run.drill).then(|| format!("/runs/{}", run.run))
}

pub(super) fn title(job: &Job) -> String {
    let kind = match &job.work {
        JobWork::Diagnose { inventory, cause, .. } => {
            return format!(
                "Diagnosis of {inventory}{}",
                cause.as_ref().map_or_else(String::new, |why| format!(" ({why})"))
            );
        }
        JobWork::Check { .. } => "Check",
        JobWork::Drill { .. } => "Drill",
        JobWork::Run { .. } | JobWork::Resume { .. } => "Run",
        JobWork::Undo { .. } => "Undo",
        JobWork::Duty { .. } => "Pending work",
    };
    match job.work.runbooks() {
        [one] => format!("{kind} of {one}"),
        all => format!("{kind} of {}", count(all.len(), "runbook")),
    }
}

async fn content(Visit { app, caller, .. }: &Visit, job: &Job, runs: &[ListedRun]) -> Result<Section, HttpProblem> {
    let may_cancel = app.may_cancel_job(caller, job).await?;
    let (mark, words) = match (job.state, job.exit) {
        (JobState::Queued, _) => (StatusMark::Start, "Queued".to_owned()),
        (JobState::Running, _) => (StatusMark::Start, "Running".to_owned()),
        (JobState::Ended, Some(0)) => (StatusMark::Good, "Done".to_owned()),
        (JobState::Ended, _) if job.code == Some(ReasonCode::Cancelled) => (StatusMark::Skip, "Cancelled".to_owned()),
        (JobState::Ended, Some(1)) if matches!(job.work, JobWork::Check { .. } | JobWork::Diagnose { .. }) => {
            (StatusMark::Bad, "Ended: not all are ready".to_owned())
        }
        (JobState::Ended, Some(exit)) => (StatusMark::Bad, format!("Ended with exit code {exit}")),
        (JobState::Ended, None) => (StatusMark::Bad, "Did not finish".to_owned()),
    };
    let body = html! {
        section.card {
            div.banner.(tone(mark)) role="status" {
                h2 { (badge(mark, &words)) }
                @if let Some(next) = only_run(job, runs) {
                    a href=(next) data-follow { "Open the run" }
                } @else {
                    p {
                        @if job.state != JobState::Ended { "It continues if you leave this page. " }
                        a href="/" { "Go to the board" }
                    }
                }
            }
            @if let Some(error) = &job.error { p { code { (text(error)) } } }
            @if may_cancel {
                @let kind = if matches!(job.work, JobWork::Drill { .. }) { "drill" } else { "job" };
                (post(caller, &format!("/jobs/{}/cancel", job.id), &html! { div.way { button.danger { "Cancel the " (kind) } } }))
            }
        }
        (section("runs", "Runs", &parts::runs(&app.folder, runs, false)))
    };
    Ok(Section::new("job", &body))
}

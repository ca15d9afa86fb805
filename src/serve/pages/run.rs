//! A run, as it happens and afterwards.

use std::sync::Arc;

use axum::Extension;
use axum::extract::Path;
use axum::http::header;
use axum::response::{Html, IntoResponse as _, Redirect, Response};
use futures_util::StreamExt as _;
use maud::{Markup, html};

use super::feed::{Feeds, Frame, off_thread};
use super::form::{Fields, Visit};
use super::layout::{Page, post};
use super::live::{self, Section};
use super::{run_next, run_output};
use crate::caller::{AccessRole, Caller};
use crate::problem::HttpProblem;
use crate::team::{NewAnswer, NewUndo};
use refloat_report::html::{document, text};
use refloat_report::load_view;

pub(super) async fn show(Path(id): Path<String>, feeds: Extension<Arc<Feeds>>, visit: Visit) -> Result<Page, Page> {
    // a link must not fill in a confirmation
    Ok(page(&visit, &feeds, &id, &Fields::default()).await?)
}

pub(super) async fn updates(
    Path(id): Path<String>,
    feeds: Extension<Arc<Feeds>>,
    visit: Visit,
) -> Result<Response, Page> {
    let Visit { app, caller, .. } = visit;
    let run = app.run(&caller, &id).await?.run;
    Ok(live::respond(&app, feeds.0.watch(&app, &run).map(move |look| look.map(|frame| sections(&frame, &caller)))))
}

pub(super) async fn download(Path(id): Path<String>, Visit { app, caller, .. }: Visit) -> Result<Response, Page> {
    let run = app.run(&caller, &id).await?.run;
    let reader = Arc::clone(&app);
    let name = format!("attachment; filename=\"refloat-{run}.html\"");
    let report = off_thread(&app, async move { Ok(document(&load_view(&reader.journal, &run).await?).0) }).await?;
    Ok(([(header::CONTENT_DISPOSITION, name)], Html(report)).into_response())
}

pub(super) async fn act(
    Path((id, act)): Path<(String, String)>,
    feeds: Extension<Arc<Feeds>>,
    visit: Visit,
) -> Result<Redirect, Page> {
    match perform(&visit, &id, &act).await {
        Ok(next) => Ok(Redirect::to(&next)),
        Err(problem) => {
            let typed = &visit.fields;
            Err(page(&visit, &feeds, &id, typed).await.unwrap_or_else(|_| unsent(typed)).refused(problem))
        }
    }
}

/// Returns the address to go to next.
async fn perform(Visit { app, caller, fields }: &Visit, id: &str, act: &str) -> Result<String, HttpProblem> {
    let job = match act {
        "answer" => {
            let question = fields.text("question").parse().unwrap_or_default();
            // no page shows the field `secret` again
            let typed = fields.owned("secret").or_else(|| fields.owned("answer"));
            let text = typed.unwrap_or_else(|| refloat_runbook::joined(fields.ticked("item")));
            return app.answer(caller, id, NewAnswer { question, text }).await.map(|()| format!("/runs/{id}"));
        }
        "notes" => return app.note(caller, id, fields.text("note")).await.map(|()| format!("/runs/{id}#notes")),
        "cancel" => return app.cancel(caller, id, fields.get("now").is_some()).await.map(|_| format!("/runs/{id}")),
        "resume" => Box::pin(app.resume(caller, id, run_next::resume(fields)?)).await?,
        "undo" => app.undo(caller, id, NewUndo { reason: fields.owned("reason") }).await?,
        "duties" => app.carry_out_duties(caller, id, run_next::duties(fields)).await?,
        "close-duty" => app.close_duties(caller, id, run_next::duties(fields)).await?,
        _ => return Err(HttpProblem::not_found("there is no form at this address")),
    };
    Ok(format!("/jobs/{}", job.id))
}

/// The fallback page for when even the run cannot be shown.
fn unsent(typed: &Fields) -> Page {
    let body = html! {
        h1 { "That did not work" }
        @if let Some(words) = typed.get("note").or(typed.get("answer")) { p { "You typed:" } pre { (text(words)) } }
    };
    Page::new("That did not work", body)
}

async fn page(visit: &Visit, feeds: &Arc<Feeds>, id: &str, typed: &Fields) -> Result<Page, HttpProblem> {
    let found = visit.app.run(&visit.caller, id).await?;
    let first = feeds.watch(&visit.app, &found.run).boxed().next().await;
    let frame = first.ok_or_else(|| HttpProblem::unavailable("the server is stopping"))??;
    Ok(Page::new(&frame.status.title(), body(&frame, &visit.caller, typed)).live(format!("/live/runs/{}", found.run)))
}

fn sections(frame: &Frame, caller: &Caller) -> Vec<Section> {
    let own = [
        frame.status.gate(caller, &Fields::default()),
        frame.status.actions(caller, &frame.next),
        frame.next.section(&frame.status, caller, &Fields::default()),
        frame.progress.clone(),
    ];
    let shown = [frame.summary(), frame.live.section.clone(), downloads(frame, caller)];
    own.into_iter().chain(shown).chain(frame.sections.all().cloned()).collect()
}

fn downloads(Frame { sections, status, .. }: &Frame, caller: &Caller) -> Section {
    run_output::downloads(status.listed.run.as_str(), &sections.downloads, caller.may(AccessRole::Run, &status.scope))
}

fn body(frame: &Frame, caller: &Caller, typed: &Fields) -> Markup {
    let Frame { sections, progress, status, .. } = frame;
    let run = status.listed.run.as_str();
    html! {
        header.heading {
            div { (sections.heading) }
            div.actions { (status.actions(caller, &frame.next)) }
        }
        div aria-live="polite" { (status.gate(caller, typed)) (frame.summary()) }
        (frame.next.section(status, caller, typed))
        (progress)
        (frame.live.section)
        nav.contents aria-label="More about this run" {
            a href={ "/history/compare?run=" (run) } { "Compare" }
            a href={ "/incident?run=" (run) } { "Incident" }
            a href={ "/runs/" (run) "/log" } { "Whole log" }
            a href={ "/runs/" (run) "/report.html" } download { "Download report" }
        }
        div.columns {
            div { @for section in &sections.work { (section) } (downloads(frame, caller)) }
            section.side #notes {
                h2 { "Notes" }
                (sections.notes)
                @if caller.may_note(&status.scope) {
                    (post(caller, &format!("/runs/{run}/notes"), &html! {
                        label { "New note" textarea name="note" rows="2" required { (typed.text("note")) } }
                        button { "Add note" }
                    }))
                }
            }
            div { @for section in &sections.record { (section) } }
        }
    }
}

//! The page of a runbook, with the forms that check, drill and start it.

use axum::extract::Path;
use axum::response::Redirect;
use maud::html;

use super::form::{Visit, address, hidden};
use super::layout::{Page, post};
use super::parts::{self, empty, risk, runbook_link, runbook_path};
use super::plan::plan;
use super::readiness;
use super::restriction;
use super::runbook_text;
use super::start_form::{self, subject};
use crate::caller::{AccessRole, AccessScope};
use crate::jobs::Job;
use crate::problem::HttpProblem;
use crate::team::{NewCheck, RunSubject, StartRequest};
use refloat_journal::ListFilter;
use refloat_report::html::{pairs, section, text};
use refloat_view::NamedText;

pub(super) async fn show(Path(name): Path<String>, visit: Visit) -> Result<Page, Page> {
    Ok(page(&visit, &name).await?)
}

pub(super) async fn check(visit: Visit) -> Result<Redirect, Page> {
    let RunSubject { inventory, params, .. } = subject(&visit.fields);
    let new = NewCheck { runbooks: Vec::from_iter(visit.fields.owned("runbook")), inventory, params };
    or_form(&visit, visit.app.check(&visit.caller, new).await).await.map(|job| follow(&job))
}

pub(super) async fn drill(visit: Visit) -> Result<Redirect, Page> {
    or_form(&visit, visit.app.drill(&visit.caller, visit.fields.text("runbook")).await).await.map(|job| follow(&job))
}

pub(super) async fn start(visit: Visit) -> Result<Redirect, Page> {
    let Visit { app, caller, fields } = &visit;
    let new =
        StartRequest { subject: subject(fields), plan: fields.text("plan").to_owned(), reason: fields.owned("reason") };
    or_form(&visit, app.start(caller, new).await).await.map(|job| follow(&job))
}

/// The plan, and below it the button that starts exactly that plan.
pub(super) async fn review(visit: Visit) -> Result<Page, Page> {
    let Visit { app, caller, fields } = &visit;
    let subject = subject(fields);
    let view = or_form(&visit, app.plan(caller, &subject).await).await?;
    let inventory = app.folder.inventory(subject.inventory.as_deref())?.0;
    let restriction = app.restriction(&subject.runbook, &inventory).await?;
    let params =
        subject.params.iter().map(|(name, value)| (name.as_str(), if value.is_empty() { "(empty)" } else { value }));
    let given = |name| Some((name, fields.get(name)?));
    let given = given("inventory").into_iter().chain(params).chain(given("reason"));
    let mut facts: Vec<NamedText> = given.map(|(name, value)| NamedText::new(name, value)).collect();
    facts.push(NamedText::new("plan", format!("{:.12}", view.plan)));
    let body = html! {
        p.meta { (runbook_link(&view.runbook)) " " (risk(&view.risk)) }
        h1 { "Review the plan" }
        @if let Some(restriction) = &restriction {
            (restriction::notice(restriction, &inventory))
        } @else {
            p.meta {
                "Nothing has run yet. Confirmations and approvals are asked for when the run reaches them. "
                "Start it at " a href="#decide" { "the end of the plan" } "."
            }
        }
        div.card { (pairs(&facts)) }
        (plan(&view, None))
        (post(caller, "/runs", &html! {
            (hidden("plan", &view.plan))
            @for (name, value) in fields.all() { (hidden(name, value)) }
            div.actions #decide {
                @if restriction.is_none() { button.primary { "Start the run" } }
                a.button href=(address(&runbook_path(&view.runbook), fields.all())) { "Change the params" }
            }
        }))
    };
    Ok(Page::new(&format!("Plan of {}", view.runbook), body))
}

fn follow(job: &Job) -> Redirect {
    Redirect::to(&format!("/jobs/{}", job.id))
}

/// Shows a problem with the form as it was filled in.
async fn or_form<T>(visit: &Visit, result: Result<T, HttpProblem>) -> Result<T, Page> {
    match result {
        Ok(done) => Ok(done),
        Err(problem) => Err(match page(visit, visit.fields.text("runbook")).await {
            Ok(page) => page.refused(problem),
            Err(_) => problem.into(),
        }),
    }
}

async fn page(visit: &Visit, name: &str) -> Result<Page, HttpProblem> {
    let Visit { app, caller, fields } = visit;
    let details = app.runbook(caller, name).await?;
    let has_drill = app.folder.runbook(name).await?.drill_file().is_some();
    let form = start_form::form(visit, &details, has_drill).await;
    let offered = app.inventories(caller, AccessRole::Check, name);
    let inventory = fields.get("inventory").or(offered.first().map(String::as_str));
    let inventory = inventory.filter(|chosen| details.inventories.iter().any(|name| name == chosen));
    let restricted = match inventory {
        Some(inventory) => {
            app.restriction(name, inventory).await?.map(|restriction| restriction::notice(&restriction, inventory))
        }
        None => None,
    };
    let runs = app
        .runs(caller, ListFilter { runbook: Some(name.to_owned()), limit: Some(10), ..ListFilter::default() })
        .await?;
    let all = app.board(caller).await?;
    let view = &details.view;
    let rows = all.rows.iter().filter(|row| row.runbook == name).collect::<Vec<_>>();
    let body = html! {
        header.heading {
            div {
                p.meta { (text(name)) @if let Some(owner) = &view.owner { " · owned by " (text(owner)) } }
                h1 { (text(view.title.as_deref().unwrap_or(name))) }
                p.meta { (risk(view.risk)) " " (view.risk_words) }
            }
            div.actions {
                @if caller.may(AccessRole::Run, &AccessScope::anywhere(name)) && restricted.is_none() { a.button.primary href="#start" { "Start a run" } }
                a.button href="#history" { "Last runs" }
            }
        }
        div.columns {
            (runbook_text::summary(view))
            section.side #start {
                h2 { "Start" }
                @if let Some(notice) = &restricted { (notice) }
                @if caller.may(AccessRole::Check, &AccessScope::anywhere(name)) { (form) }
                @if !caller.may(AccessRole::Run, &AccessScope::anywhere(name)) { p.meta { "Starting a run needs the role " code { "run" } "." } }
            }
            div {
                (section("readiness", "Readiness", &readiness::rows(&rows, &all)))
                (runbook_text::procedure(view))
                (runbook_text::details(view))
                (runbook_text::steps(view))
            }
        }
        section #history {
            h2 { "History" }
            @if runs.is_empty() {
                (empty("No runs yet", "A check changes nothing, and tells whether a run would work."))
            } @else {
                (parts::runs(&app.folder, &runs, false))
                div.actions {
                    a.button href=(address("/history", [("runbook", name), ("kind", "all")])) { "All runs" }
                    a.button href=(address("/history/recovery-times", [("runbook", name)])) { "Recovery times" }
                }
            }
        }
    };
    Ok(Page::new(name, body))
}

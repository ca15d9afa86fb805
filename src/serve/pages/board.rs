//! The board: the clusters, current problems, and the readiness of the runbooks that belong to no cluster.

use std::collections::BTreeSet;
use std::time::Duration;

use axum::response::{Redirect, Response};
use indexmap::IndexSet;
use maud::{Markup, html};

use super::board_lead::Lead;
use super::form::{Fields, Visit, address, hidden};
use super::layout::{Page, post};
use super::live::{self, Section};
use super::parts::{self, empty, prose};
use super::readiness::rows;
use crate::caller::{AccessRole, AccessScope, Caller};
use crate::jobs::{JobState, JobWork};
use crate::problem::HttpProblem;
use crate::team::{Board, BoardRow, NewDiagnosis};
use refloat_journal::{ListFilter, ListedRun};
use refloat_report::html::{section, text};
use refloat_view::{AlertVerdict, Readiness, ReadinessRow, StatusMark, cluster_path};

pub(super) async fn show(visit: Visit) -> Result<Page, Page> {
    let board = visit.app.board(&visit.caller).await?;
    let content = content(&visit, &board).await?;
    let body = html! {
        header.heading {
            h1 { "Board" }
            (buttons(&board, &visit.caller))
        }
        (content)
    };
    Ok(Page::new("Board", body).live(address("/live/board", visit.fields.all())))
}

pub(super) async fn updates(visit: Visit) -> Response {
    live::poll(visit, Duration::from_secs(3), |visit| async move {
        let board = visit.app.board(&visit.caller).await?;
        content(&visit, &board).await
    })
}

pub(super) async fn diagnose(Visit { app, caller, fields }: Visit) -> Result<Redirect, Page> {
    app.diagnose(&caller, NewDiagnosis { inventory: fields.owned("inventory"), area: fields.owned("area") }).await?;
    Ok(Redirect::to(
        &fields.get("survey").map_or_else(|| "/".to_owned(), |survey| cluster_path(fields.text("inventory"), survey)),
    ))
}

pub(super) async fn dismiss(Visit { app, caller, fields }: Visit) -> Result<Redirect, Page> {
    match fields.get("id") {
        Some(id) => app.dismiss_entry(&caller, id).await?,
        None => app.dismiss(&caller, fields.text("run")).await?,
    }
    Ok(Redirect::to("/"))
}

async fn content(Visit { app, caller, fields }: &Visit, board: &Board) -> Result<Section, HttpProblem> {
    let running =
        app.runs(caller, ListFilter { states: vec![ListedRun::RUNNING.to_owned()], ..ListFilter::default() }).await?;
    let jobs = app.open_jobs(caller).await?;
    let now = html! {
        (parts::runs(&app.folder, &running, false))
        @for job in jobs.iter().filter(|job| job.runs.is_empty() || matches!(job.work, JobWork::Diagnose { .. })) {
            p.job {
                a href={ "/jobs/" (job.id) } { (text(&super::job::title(job))) } " by " (text(&job.by))
                @if job.state == JobState::Queued { " is queued" } @else { " has started" }
            }
        }
    };
    let passes =
        |row: &&BoardRow| FACETS.iter().all(|(name, of)| fields.get(name).is_none_or(|wanted| wanted == of(row)));
    let own: Vec<&BoardRow> = board.rows.iter().filter(|row| row.applies && board.cluster_of(row).is_none()).collect();
    let mut shown: Vec<&BoardRow> = own.iter().copied().filter(passes).collect();
    shown.sort_by_key(|row| (row.team.is_none(), row.team.clone()));
    let body = html! {
        (Lead { app, caller, board, running: &running }.render())
        (section("now", "Running now", &now))
        // beside clusters, these figures would seem to count them
        @if !shown.is_empty() && board.clusters.is_empty() { (figures(&shown, board)) }
        (filters(&own, fields))
        @for same in shown.chunk_by(|one, other| one.team == other.team) {
            section { h2 { (text(team(same[0]))) } (rows(same, board)) }
        }
        @if board.rows.is_empty() {
            (empty("No runbooks in your areas", "Add one to the server's folder with refloat new, or ask for a role in another area."))
        } @else if own.is_empty() && board.clusters.is_empty() {
            (empty("No runbook applies", "Put the servers into a group such as consul_servers. refloat diagnose HOST can write that inventory."))
        } @else if shown.is_empty() && !own.is_empty() {
            (empty("No runbook matches", "Choose All in one of the filters."))
        }
        (section("warnings", "Warnings about serve.yaml", &html! {
            @for warning in &board.warnings { p { (prose(&sentence(warning))) } }
        }))
    };
    Ok(Section::new("board", &body))
}

/// A message of `refloat validate` as a sentence.
fn sentence(message: &str) -> String {
    let mut letters = message.chars();
    format!("{}{}.", letters.next().unwrap_or_default().to_ascii_uppercase(), letters.as_str())
}

/// The name of a filter, and its value for a row.
type Facet = (&'static str, fn(&BoardRow) -> &str);

const FACETS: [Facet; 3] = [("team", team), ("area", |row| &row.area), ("inventory", |row| &row.inventory)];

fn team(row: &BoardRow) -> &str {
    row.team.as_deref().unwrap_or("no owner")
}

fn filters(rows: &[&BoardRow], fields: &Fields) -> Markup {
    html! {
        div.facets {
            @for (name, of) in FACETS {
                @let values = rows.iter().copied().map(of).collect::<BTreeSet<&str>>();
                @if values.len() > 1 || fields.get(name).is_some() {
                    nav aria-label=(name) {
                        span.meta { (name) }
                        @for value in std::iter::once("").chain(values) {
                            a href=(fields.address_with("/", name, value)) aria-current=[(fields.text(name) == value).then_some("true")] {
                                @if value.is_empty() { "All" } @else { (text(value)) }
                            }
                        }
                    }
                }
            }
        }
    }
}

fn buttons(board: &Board, caller: &Caller) -> Markup {
    let allowed =
        board.rows.iter().filter(|row| caller.may(AccessRole::Check, &AccessScope::on(&row.runbook, &row.inventory)));
    let inventories: IndexSet<&str> = allowed.map(|row| row.inventory.as_str()).collect();
    let buttons = html! {
        div.actions {
            button formaction="/diagnoses" { "Diagnose" }
            button { "Check all" }
            @if inventories.len() > 1 {
                span.meta { "on" }
                select name="inventory" aria-label="Inventory" { @for name in &inventories { option value=(name) { (text(name)) } } }
            } @else {
                @for name in &inventories { (hidden("inventory", name)) }
            }
        }
    };
    html! { @if !inventories.is_empty() { (post(caller, "/checks", &buttons)) } }
}

fn figures(all: &[&BoardRow], board: &Board) -> Markup {
    // the check of a runbook says nothing about its alert
    let (alerted, rows): (Vec<&BoardRow>, Vec<_>) = all.iter().partition(|row| board.alerts_of(row).next().is_some());
    let is_present = |row: &&&BoardRow| board.alerts_of(row).any(|alert| alert.verdict == Some(AlertVerdict::Present));
    let present = alerted.iter().filter(is_present).count();
    let count = |is: fn(&ReadinessRow) -> bool| rows.iter().filter(|row| row.last.as_ref().is_some_and(is)).count();
    let ready = count(|last| last.state == Readiness::Ready && !last.outdated);
    let blocked = count(|last| last.mark() == StatusMark::Bad);
    let all = [
        ("Ready", "good", ready),
        ("Not ready", "bad", blocked),
        ("Symptom present", "doubt", present + count(|last| last.symptom == Some("present"))),
        ("No recent check", "doubt", rows.len() - ready - blocked),
    ];
    html! {
        div.card { dl.figures { @for (name, tone, n) in all { div { dt { (name) } dd.(if n == 0 { "quiet" } else { tone }) { (n) } } } } }
    }
}

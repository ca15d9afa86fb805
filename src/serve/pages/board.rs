//! The board: current problems and the readiness of runbooks, by team and area.

use std::collections::BTreeSet;
use std::time::Duration;

use axum::response::{Redirect, Response};
use jiff::Timestamp;
use maud::{Markup, html};

use super::board_lead::Lead;
use super::form::{Fields, Visit, address};
use super::layout::{Page, post};
use super::live::{self, Section};
use super::parts::{self, empty, run_link, runbook_path, table};
use crate::journal::{Filter, Listed};
use crate::report::html::{badge, section, text};
use crate::report::{ago, took};
use crate::serve::caller::{Caller, Role, Scope};
use crate::serve::jobs::{JobState, Work};
use crate::serve::problem::Problem;
use crate::serve::team::{Board, BoardRow, NewDiagnosis};
use crate::view::{LastDrill, Mark, Readiness, ReadinessRow};

pub(super) async fn show(visit: Visit) -> Result<Page, Page> {
    let board = visit.app.board(&visit.caller).await?;
    let content = content(&visit, &board).await?;
    let body = html! {
        header.heading {
            div { h1 { "Board" } p.meta { "What is wrong, and which runbooks would work, as of their last checks." } }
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
    Ok(Redirect::to("/"))
}

pub(super) async fn dismiss(Visit { app, caller, fields }: Visit) -> Result<Redirect, Page> {
    app.dismiss(&caller, fields.text("run")).await?;
    Ok(Redirect::to("/"))
}

async fn content(Visit { app, caller, fields }: &Visit, board: &Board) -> Result<Section, Problem> {
    let running = app.runs(caller, Filter { states: vec![Listed::RUNNING.to_owned()], ..Filter::default() }).await?;
    let jobs = app.open_jobs(caller).await?;
    let now = html! {
        (parts::runs(&running, false))
        @for job in jobs.iter().filter(|job| job.runs.is_empty() || matches!(job.work, Work::Diagnose { .. })) {
            p.job {
                a href={ "/jobs/" (job.id) } { (text(&super::job::title(job))) } " by " (text(&job.by))
                @if job.state == JobState::Queued { " is queued" } @else { " has started" }
            }
        }
    };
    let passes =
        |row: &&BoardRow| FACETS.iter().all(|(name, of)| fields.get(name).is_none_or(|wanted| wanted == of(row)));
    let mut shown: Vec<&BoardRow> = board.rows.iter().filter(passes).collect();
    shown.sort_by_key(|row| (row.team.is_none(), row.team.clone()));
    let body = html! {
        (Lead { app, caller, board, running: &running }.render())
        @if !shown.is_empty() { (figures(&shown)) }
        (filters(board, fields))
        (section("now", "Running now", &now))
        @for same in shown.chunk_by(|one, other| one.team == other.team) {
            section { h2 { (text(team(same[0]))) } (rows(same, board.at)) }
        }
        @if board.rows.is_empty() {
            (empty("No runbooks in your areas", "Add one to the server's folder with refloat new, or ask for a role in another area."))
        } @else if shown.is_empty() {
            (empty("No runbook matches", "Choose All in one of the filters."))
        }
    };
    Ok(Section::new("board", &body))
}

/// The name of a filter, and its value for a row.
type Facet = (&'static str, fn(&BoardRow) -> &str);

const FACETS: [Facet; 3] = [("team", team), ("area", |row| &row.area), ("inventory", |row| &row.inventory)];

fn team(row: &BoardRow) -> &str {
    row.team.as_deref().unwrap_or("no owner")
}

fn filters(board: &Board, fields: &Fields) -> Markup {
    html! {
        div.facets {
            @for (name, of) in FACETS {
                @let values = board.rows.iter().map(of).collect::<BTreeSet<&str>>();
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
    let allowed = board.rows.iter().filter(|row| caller.may(Role::Check, &Scope::on(&row.runbook, &row.inventory)));
    let inventories: BTreeSet<&str> = allowed.map(|row| row.inventory.as_str()).collect();
    let buttons = html! {
        div.actions {
            @for name in &inventories {
                button formaction="/diagnoses" name="inventory" value=(name) {
                    "Diagnose" @if inventories.len() > 1 { " " (text(name)) }
                }
                button name="inventory" value=(name) { "Check all" @if inventories.len() > 1 { " on " (text(name)) } }
            }
        }
    };
    html! { @if !inventories.is_empty() { (post(caller, "/checks", &buttons)) } }
}

fn figures(rows: &[&BoardRow]) -> Markup {
    let count = |is: fn(&ReadinessRow) -> bool| rows.iter().filter(|row| row.last.as_ref().is_some_and(is)).count();
    let ready = count(|last| last.state == Readiness::Ready && !last.outdated);
    let (blocked, left_out) = (count(|last| last.mark() == Mark::Bad), count(|last| last.state == Readiness::LeftOut));
    let all = [
        ("Ready", "good", ready),
        ("Not ready", "bad", blocked),
        ("Symptom present", "doubt", count(|last| last.symptom == Some("present"))),
        ("No recent check", "doubt", rows.len() - ready - blocked - left_out),
    ];
    html! {
        div.card { dl.figures { @for (name, tone, n) in all { div { dt { (name) } dd.(if n == 0 { "quiet" } else { tone }) { (n) } } } } }
    }
}

/// Rows of the board as a table.
pub(super) fn rows(all: &[&BoardRow], now: Timestamp) -> Markup {
    let rows = html! {
        @for row in all {
            @let last = row.last.as_ref();
            tr {
                th scope="row" {
                    a href=(address(&runbook_path(&row.runbook), [("inventory", row.inventory.as_str())])) { (text(&row.runbook)) }
                    @if row.inventory != "default" { " " span.pill.quiet { (text(&row.inventory)) } }
                    @if let Some(title) = &row.title { p.meta { (text(title)) } }
                }
                td.whole { @if let Some(last) = last { (readiness(last, row.changed, now)) } @else { (badge(Mark::Doubt, "never checked")) } }
                td data-label="Symptom" {
                    @match last.and_then(|last| last.symptom) {
                        Some("absent") => "absent",
                        Some(symptom) => (badge(Mark::Doubt, symptom)),
                        None => span.meta { "–" },
                    }
                }
                td data-label="Last drill" {
                    @match last.map(|last| &last.drill) {
                        Some(Some(last)) => (drill(last, now)),
                        Some(None) => span.meta { "never" },
                        None => span.meta { "–" },
                    }
                }
                td data-label="Next check" {
                    @if let Some(at) = row.next_check { (relative(at, &ahead(at, now))) } @else { span.meta { "no schedule" } }
                }
            }
        }
    };
    table("board", &["Runbook", "Last check", "Symptom", "Last drill", "Next check"], &rows)
}

fn readiness(last: &ReadinessRow, changed: bool, now: Timestamp) -> Markup {
    // the symptom has a column of its own
    let mark = if last.state == Readiness::Ready && !last.outdated { Mark::Good } else { last.mark() };
    html! {
        (run_link(last.run.as_deref(), &badge(mark, last.state.words())))
        span.meta { " · " (relative(last.checked, &ago(last.checked, now))) }
        @if last.outdated { " " span.pill.doubt { @if changed { "files changed since" } @else { "outdated" } } }
        @if let Some(reason) = &last.reason {
            p.meta[last.state == Readiness::LeftOut] {
                (text(reason)) @if last.more_reasons > 0 { span.meta { " (and " (last.more_reasons) " more)" } }
            }
        }
    }
}

fn drill(last: &LastDrill, now: Timestamp) -> Markup {
    let result = match last.recovery_millis.last() {
        _ if !last.passed => badge(Mark::Bad, "failed"),
        Some(millis) => badge(Mark::Good, &took(*millis)),
        None => badge(Mark::Good, "passed"),
    };
    html! {
        div.drill {
            div { (run_link(last.run.as_deref(), &result)) p.meta { (relative(last.at, &ago(last.at, now))) } }
            @if last.recovery_millis.len() > 1 { (curve(&last.recovery_millis)) }
        }
    }
}

/// Two or more times, on an axis from zero.
fn curve(millis: &[u64]) -> Markup {
    let longest = millis.iter().copied().max().unwrap_or(0).max(1);
    let point =
        |(n, one): (usize, &u64)| format!("{},{}", n * 80 / (millis.len() - 1), 28 - one.saturating_mul(26) / longest);
    let points = millis.iter().enumerate().map(point).collect::<Vec<_>>().join(" ");
    html! {
        svg.curve viewBox="0 0 80 28" role="img" {
            title { "Recovery times, oldest first: " (millis.iter().copied().map(took).collect::<Vec<_>>().join(", ")) }
            polygon points={ "0,28 " (points) " 80,28" } {}
            polyline points=(points) {}
        }
    }
}

pub(super) fn relative(at: Timestamp, words: &str) -> Markup {
    html! { time datetime=(format!("{at:.0}")) title=(at.strftime("%Y-%m-%d %H:%M UTC").to_string()) { (words) } }
}

fn ahead(at: Timestamp, now: Timestamp) -> String {
    format!("in {}", ago(now, at).strip_suffix(" ago").unwrap_or("under 1 min"))
}

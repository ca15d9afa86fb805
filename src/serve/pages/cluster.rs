//! The page of a cluster: its state and servers, its recoveries, its runbooks and its history.

use std::time::Duration;

use axum::response::{Redirect, Response};
use maud::{Markup, html};

use super::board_lead::Lead;
use super::form::{Fields, Visit, address, hidden};
use super::layout::{Page, post};
use super::live::{self, Section};
use super::parts::{self, age, moment, table};
use super::{grid, readiness, risks};
use crate::caller::AccessRole;
use crate::problem::HttpProblem;
use crate::team::{Board, NewMute, ServedCluster};
use refloat_base::clock::Timestamp;
use refloat_base::health::{Health, area};
use refloat_journal::{ListFilter, ListedRun};
use refloat_report::html::{badge, section, text, tone};
use refloat_view::cluster_path;

/// The most runs, and the most changes of state, that the page lists.
const HISTORY: usize = 10;

pub(super) async fn show(visit: Visit) -> Result<Page, Page> {
    Ok(page(&visit).await?)
}

pub(super) async fn updates(visit: Visit) -> Response {
    live::poll(visit, Duration::from_secs(3), |visit| async move {
        let board = visit.app.board(&visit.caller).await?;
        content(&visit, &board, find(&board, &visit.fields)?).await
    })
}

pub(super) async fn mute(visit: Visit) -> Result<Redirect, Page> {
    let Visit { app, caller, fields } = &visit;
    let survey = fields.text("survey").to_owned();
    let duration = fields.text("duration").to_owned();
    let inventory = fields.owned("inventory");
    let reason = fields.owned("reason");
    let except_outage = fields.get("except_outage").is_some();
    match app.mute(caller, NewMute { inventory, survey, duration, reason, except_outage }).await {
        Ok(cluster) => Ok(Redirect::to(&cluster_path(&cluster.inventory, &cluster.survey))),
        Err(problem) => Err(page(&visit).await.unwrap_or_else(Page::from).refused(problem)),
    }
}

fn find<'a>(board: &'a Board, fields: &Fields) -> Result<&'a ServedCluster, HttpProblem> {
    let found = board.cluster(fields.text("inventory"), fields.text("survey"));
    found.ok_or_else(|| HttpProblem::not_found("this server has no such cluster, or you have no role for it"))
}

fn incident_path(one: &ServedCluster, at: Timestamp) -> String {
    address("/incident", [("inventory", &*one.inventory), ("survey", &*one.survey), ("at", &at.0.to_string())])
}

fn names(one: &ServedCluster) -> Markup {
    html! { (hidden("inventory", &one.inventory)) (hidden("survey", &one.survey)) }
}

async fn page(visit: &Visit) -> Result<Page, HttpProblem> {
    let Visit { app, caller, fields } = visit;
    let board = app.board(caller).await?;
    let one = find(&board, fields)?;
    let content = content(visit, &board, one).await?;
    let mute = html! {
        (names(one))
        p.meta { "Its state and its checks then notify nobody. Runs and their questions are still sent." }
        label { "For" select name="duration" { (fields.options("duration", ["1h", "4h", "1d", "7d"])) } }
        label { "Reason" input name="reason" required value=(fields.text("reason")); }
        label.tick { input type="checkbox" name="except_outage" checked; " Still send an outage" }
        button { "Mute" }
    };
    let body = html! {
        header.heading {
            h1 { (text(&one.name())) }
            @if caller.may(AccessRole::Check, &one.scope()) {
                (post(caller, "/diagnoses", &html! { (names(one)) (hidden("area", area(&one.survey))) div.actions { button { "Diagnose" } } }))
            }
        }
        @if caller.may(AccessRole::Run, &one.scope()) {
            details.unfold #mute open[fields.get("duration").is_some()] { summary { "Mute…" } (post(caller, "/mutes", &mute)) }
        }
        (content)
    };
    Ok(Page::new(&one.name(), body)
        .live(address("/live/cluster", [("inventory", &*one.inventory), ("survey", &*one.survey)])))
}

async fn content(
    Visit { app, caller, .. }: &Visit,
    board: &Board,
    one: &ServedCluster,
) -> Result<Section, HttpProblem> {
    let mut runs = app.runs_on(caller, ListFilter::real_runs(), Some(&one.inventory)).await?;
    runs.retain(|run| one.is_hit_by(&run.runbook, &one.inventory));
    let running: Vec<ListedRun> = runs.iter().filter(|run| run.state == ListedRun::RUNNING).cloned().collect();
    runs.truncate(HISTORY);
    let changes = app.changes(one).await?;
    let lead = Lead { app, caller, board, running: &running };
    let changes = html! {
        @for change in changes.iter().take(HISTORY) {
            tr { td { (moment(change.at.into())) } td { (badge(change.state.into(), change.state.word())) }
                td.whole {
                    (text(&change.summary))
                    @if change.state != Health::Healthy { " " a href=(incident_path(one, change.at)) { "Open the incident" } }
                }
            }
        }
    };
    let alerts =
        board.alerts.iter().filter(|alerts| alerts.runbooks.iter().any(|name| one.is_hit_by(name, &alerts.inventory)));
    let body = html! {
        (state(&lead, one))
        @for alerts in alerts { (lead.alert(alerts, one.is_in_trouble())) }
        (lead.open_runs(|run| run.inventory.as_ref().is_some_and(|inventory| one.is_hit_by(&run.run.runbook, inventory)), [one]))
        (risks::list(one))
        (section("runbooks", "Runbooks", &readiness::rows(&grid::runbooks(one, board), board)))
        section #history {
            h2 { "History" }
            @if !changes.0.is_empty() { (table("changes", &["Read", "State", "Summary"], &changes)) }
            (parts::runs(&app.folder, &runs, false))
            @if changes.0.is_empty() && runs.is_empty() { p.meta { "No trouble and no run so far." } }
            div.actions { a.button href=(address("/history", [("inventory", &*one.inventory)])) { "All runs on " (text(&one.inventory)) } }
        }
    };
    Ok(Section::new("cluster", &body))
}

fn state(lead: &Lead<'_>, one: &ServedCluster) -> Markup {
    let mark = grid::mark(one);
    let may_run = lead.caller.may(AccessRole::Run, &one.scope());
    html! {
        section.card #state {
            div.banner.(tone(mark)) {
                h2 { (badge(mark, one.state().map_or("never checked", Health::word))) (grid::lasting(one, lead.board.at)) }
                @if let Some(reading) = &one.reading {
                    p { (text(&reading.found.summary)) }
                    p.meta {
                        "Last reading: " (age(reading.at.into(), lead.board.at)) " · in this state since " (moment(reading.since.into()))
                        @if one.outdated { " " span.pill.doubt { "outdated" } }
                    }
                }
            }
            @if one.mute.is_some() {
                div.advice {
                    p { (grid::mute(one)) }
                    @if may_run { (post(lead.caller, "/mutes", &html! { (names(one)) (hidden("duration", "0s")) div.actions { button { "Unmute" } } })) }
                }
            }
            @if let Some(found) = &one.found { (lead.details(found, &one.inventory)) }
            @if may_run && one.reading.as_ref().is_some_and(|reading| reading.is_gone) {
                div.advice { p { "Was this cluster retired, or its survey renamed?" } (lead.dismiss(&one.id, "Forget the cluster")) }
            }
        }
    }
}

//! The alerts that a runbook is for: their list, and the page of each with its findings.

use std::time::Duration;

use axum::extract::Path;
use axum::response::{Redirect, Response};
use jiff::Timestamp;
use maud::{Markup, html};

use super::form::{Visit, address, hidden};
use super::layout::{Page, post};
use super::live::{self, Section};
use super::parts::{self, age, empty, moment, prose, runbook_link, runbook_path, table};
use crate::alerts::{AlertState, RunbookAlert, alert_path};
use crate::caller::{AccessRole, Caller};
use crate::jobs::now;
use crate::problem::HttpProblem;
use crate::team::AlertDetails;
use refloat_base::words::{count, shorten};
use refloat_journal::ListedRun;
use refloat_report::html::{badge, pairs, section, shown, text, tone};
use refloat_runbook::ALERT_NAME;
use refloat_view::{AlertFindings, NamedText, PARAM_FIELD};

/// The most alerts on the board.
const ON_BOARD: usize = 8;

/// The first alerts, for the board.
pub(super) fn first(all: &[RunbookAlert], now: Timestamp) -> Markup {
    let body = html! {
        (rows(&all[..all.len().min(ON_BOARD)], now))
        @if all.len() > ON_BOARD { div.actions { a.button href="/alerts" { "All " (all.len()) " alerts" } (waiting(all)) } }
    };
    section("alerts", "Alerts", &body)
}

pub(super) async fn list(Visit { app, caller, .. }: Visit) -> Result<Page, Page> {
    let all = app.runbook_alerts(&caller).await?;
    let body = html! {
        h1 { "Alerts" }
        @if all.is_empty() {
            (empty("No alert of a runbook fires", "The board has the alerts that no runbook is for."))
        } @else {
            p { span.meta { (count(all.len(), "alert")) ". " } (waiting(&all)) }
            (rows(&all, now()))
        }
    };
    Ok(Page::new("Alerts", body))
}

fn waiting(all: &[RunbookAlert]) -> Markup {
    let number = all.iter().filter(|alert| alert.verdict.is_none()).count();
    html! { @if number > 0 { span.meta { "Not looked at yet: " (number) } } }
}

fn rows(all: &[RunbookAlert], now: Timestamp) -> Markup {
    let rows = html! {
        @for alert in all {
            @let (mark, words) = alert.outcome();
            tr data-key=(alert.id) {
                th scope="row" {
                    a href=(alert_path(&alert.id)) { (text(&alert.title())) } (inventory(alert))
                    p.meta { (text(&alert.runbook)) @if alert.params.is_none() { (text(&label_values(alert))) } }
                }
                td.whole {
                    (badge(mark, words))
                    @if let Some(looked) = alert.looked { span.meta { " · " (age(looked, now)) } }
                }
                td data-label="First received" { (age(alert.since, now)) }
            }
        }
    };
    html! { @if !all.is_empty() { (table("alerts", &["Alert", "Last look", "First received"], &rows)) } }
}

/// Tells apart the alerts that have no params yet.
fn label_values(alert: &RunbookAlert) -> String {
    let values =
        alert.labels.iter().filter(|(name, _)| *name != ALERT_NAME).flat_map(|(_, value)| [" · ", value.as_str()]);
    shorten(&values.collect::<String>(), 120)
}

fn inventory(alert: &RunbookAlert) -> Markup {
    html! { @if alert.inventory != "default" { " " span.pill.quiet { (text(&alert.inventory)) } } }
}

pub(super) async fn show(Path(id): Path<String>, visit: Visit) -> Result<Page, Page> {
    let details = visit.app.runbook_alert(&visit.caller, &id).await?;
    let page = Page::new(&format!("Alert {}", details.alert.title()), html! { (content(&visit, &details).await?) });
    Ok(page.live(format!("/live{}", alert_path(&id))))
}

pub(super) async fn updates(Path(id): Path<String>, visit: Visit) -> Result<Response, Page> {
    visit.app.runbook_alert(&visit.caller, &id).await?;
    Ok(live::poll(visit, Duration::from_secs(1), move |visit| {
        let id = id.clone();
        async move { content(&visit, &visit.app.runbook_alert(&visit.caller, &id).await?).await }
    }))
}

pub(super) async fn look_again(Path(id): Path<String>, visit: Visit) -> Result<Redirect, Page> {
    visit.app.look_again(&visit.caller, &id).await?;
    Ok(Redirect::to(&alert_path(&id)))
}

async fn content(Visit { app, caller, .. }: &Visit, details: &AlertDetails) -> Result<Section, HttpProblem> {
    let AlertDetails { alert, findings, .. } = details;
    let now = now();
    let mut runs = app.recent_runs(caller).await?;
    runs.retain(|run| alert.is_named_in(run.reason.as_deref()));
    let labels: Vec<NamedText> = alert.labels.iter().map(|(name, value)| NamedText::new(name, value)).collect();
    let body = html! {
        header.heading {
            div {
                p.meta { "Alert for " (runbook_link(&alert.runbook)) (inventory(alert)) }
                h1 { (text(&alert.title())) }
                p.meta #state { (state(alert, now)) }
            }
            @if alert.is_firing() { (controls(alert, caller)) }
        }
        section.card #verdict {
            (verdict(alert, findings.as_ref(), now))
            @if let Some(findings) = findings { (next(details, findings, &runs, caller)) }
        }
        @if let Some(findings) = findings { (shown(&findings.shown)) }
        (section("runs", "Runs for this alert", &parts::runs(&app.folder, &runs, false)))
        (section("labels", "Labels", &pairs(&labels)))
    };
    Ok(Section::new("alert", &body))
}

fn state(alert: &RunbookAlert, now: Timestamp) -> Markup {
    html! {
        @match alert.state {
            AlertState::Firing => { b { "Firing" } ", last received " }
            AlertState::Resolved => { b { "Resolved" } " " }
            AlertState::Dismissed => { b { "Dismissed" } " " }
            AlertState::Expired => { b { "Neither repeated nor resolved" } ", last received " }
        }
        (age(alert.updated, now)) " · first received " (moment(alert.since))
    }
}

fn controls(alert: &RunbookAlert, caller: &Caller) -> Markup {
    html! {
        div.actions {
            @if alert.queued.is_none() && caller.may(AccessRole::Check, &alert.scope()) {
                (post(caller, &alert_path(&alert.id), &html! { button { "Look again" } }))
            }
            @if caller.may(AccessRole::Run, &alert.scope()) {
                (post(caller, "/dismissals", &html! { (hidden("id", &alert.id)) button { "Dismiss" } }))
            }
        }
    }
}

fn verdict(alert: &RunbookAlert, findings: Option<&AlertFindings>, now: Timestamp) -> Markup {
    let (mark, words) = alert.outcome();
    let (first, rest) = words.split_at(1);
    html! {
        div.banner.(tone(mark)) role="status" {
            h2 { (badge(mark, &format!("{}{rest}", first.to_uppercase()))) }
            @if let Some(reason) = findings.and_then(|found| found.reason.as_ref()) { p.lines { (text(reason)) } }
            @for said in findings.iter().flat_map(|found| &found.said) { p.lines { (prose(said)) } }
            @if let Some((looked, verdict)) = alert.looked.zip(alert.verdict) {
                p.meta {
                    "Last look: " (age(looked, now)) ". "
                    @if verdict.has_params() { "A look only reads." } @else { "Nothing has run." }
                    @if alert.queued.is_some() { " A new look is queued." }
                }
            }
        }
    }
}

/// The way to a run. Its form holds the params and the reason, so the plan is one click away.
fn next(details: &AlertDetails, findings: &AlertFindings, runs: &[ListedRun], caller: &Caller) -> Markup {
    let AlertDetails { alert, reason, .. } = details;
    let params = alert.params.iter().flatten().map(|(name, value)| (format!("{PARAM_FIELD}{name}"), value));
    let mut fields = vec![("inventory".to_owned(), &alert.inventory), ("reason".to_owned(), reason)];
    fields.extend(params);
    let form =
        address(&runbook_path(&alert.runbook), fields.iter().map(|(name, value)| (name.as_str(), value.as_str())));
    let next = findings.next.as_ref();
    html! {
        div.advice {
            div {
                p { b { (text(findings.title.as_deref().unwrap_or(&alert.runbook))) } }
                @if let Some(step) = next { p.meta { "A run looks again, and then comes to: " q { (text(step)) } } }
            }
            @if let Some(run) = runs.iter().find(|run| run.state == ListedRun::RUNNING) {
                a.button href={ "/runs/" (run.run) } { (text(&alert.runbook)) " is running" }
            } @else if !caller.may(AccessRole::Run, &alert.scope()) {
                p.meta { "Starting " (text(&alert.runbook)) " needs the role " code { "run" } "." }
            } @else if alert.params.is_some() {
                (post(caller, "/plans", &html! {
                    (hidden("runbook", &alert.runbook))
                    @for (name, value) in &fields { (hidden(name, value)) }
                    div.actions {
                        button.primary[alert.is_firing() && next.is_some()] { "Show the plan" }
                        a.button href={ (form) "#start" } { "Change the params" }
                    }
                }))
            } @else {
                a.button href={ (form) "#start" } { "Fill in the params by hand" }
            }
        }
    }
}

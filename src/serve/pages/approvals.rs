//! The gates that wait for approvers, and the form that decides one.

use std::time::Duration;

use axum::extract::Path;
use axum::http::StatusCode;
use axum::response::{Redirect, Response};
use maud::{Markup, html};

use super::form::{Visit, hidden};
use super::grid;
use super::layout::{Page, post};
use super::live::{self, Section};
use super::parts::{self, empty, prose, risk, run_link, runbook_link};
use super::plan::plan;
use crate::caller::Caller;
use crate::problem::HttpProblem;
use crate::team::{NewVote, ServedCluster};
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::health::AdvisedRecovery;
use refloat_base::words::count;
use refloat_report::html::{badge, markdown, text, timed};
use refloat_view::{ApprovalView, PendingApproval, StatusMark, cluster_path};

/// The facts that say where a run is, whose, and why.
const PLACE: [&str; 3] = ["inventory", "run by", "reason"];

/// The facts that change what is approved.
const SUBJECT: [&str; 7] = ["limit", "commit", "hosts", "batch", "item", "skipped", "answer"];

pub(super) async fn list(visit: Visit) -> Result<Page, Page> {
    let waiting = waiting(&visit).await?;
    let body = html! { h1 { "Approvals" } p.meta { "Runs that wait for another person to agree." } (waiting) };
    Ok(Page::new("Approvals", body).live("/live/approvals".to_owned()))
}

pub(super) async fn updates(visit: Visit) -> Response {
    live::poll(visit, Duration::from_secs(3), |visit| async move { waiting(&visit).await })
}

/// Only the state of the cluster is live: the question must not change under the reader's finger.
pub(super) async fn show(Path(run): Path<String>, visit: Visit) -> Result<Page, Page> {
    Ok(page(&visit, &run, "").await?)
}

pub(super) async fn state_updates(Path(run): Path<String>, visit: Visit) -> Response {
    live::poll(visit, Duration::from_secs(3), move |visit| {
        let run = run.clone();
        async move { states(&visit, &run).await }
    })
}

/// The present state of the clusters of a run, which may have changed since it asked.
async fn states(Visit { app, caller, .. }: &Visit, id: &str) -> Result<Section, HttpProblem> {
    let clusters = app.clusters_of(caller, &app.run(caller, id).await?).await?;
    let body = html! {
        @for one in &clusters {
            p {
                a href=(cluster_path(&one.inventory, &one.survey)) { (text(&one.name())) } " "
                (grid::state(one, SystemClock::default().now().into()))
            }
        }
    };
    Ok(Section::new("state", &body))
}

pub(super) async fn vote(Path(run): Path<String>, visit: Visit) -> Result<Redirect, Page> {
    let Visit { app, caller, fields } = &visit;
    let question = fields.text("question").to_owned();
    let reason = fields.text("reason").replace("\r\n", "\n");
    let voted = match fields.text("vote") {
        vote @ ("approve" | "refuse") => {
            app.vote(caller, &run, NewVote { question, approved: vote == "approve", reason }).await
        }
        _ => Err(HttpProblem::invalid("choose Approve or Refuse")),
    };
    match voted {
        // show that the vote counted, and which approvals are missing
        Ok(after) if after.gate.missing > 0 && fields.text("vote") == "approve" => {
            Ok(Redirect::to(&format!("/approvals/{run}")))
        }
        Ok(_) => Ok(Redirect::to(&format!("/runs/{run}"))),
        Err(problem) => {
            Err(page(&visit, &run, fields.text("reason")).await.unwrap_or_else(Page::from).refused(problem))
        }
    }
}

async fn waiting(visit: &Visit) -> Result<Section, HttpProblem> {
    let all = visit.app.approvals(&visit.caller).await?;
    let body = html! {
        @for gate in all.waiting.iter().map(|pending| &pending.gate) {
            section.card data-key=(gate.run) {
                div.banner.doubt.heading {
                    div { h2 { (text(&gate.runbook)) } p { "Needs " (count(gate.missing, "approval")) } }
                    a.button.primary[gate.cannot_approve.is_none()] href={ "/approvals/" (gate.run) } { "Review" }
                }
                (question(gate, false))
            }
        }
        @for run in &all.silent {
            p.error { "Run " (run_link(Some(run.as_str()), &text(run))) " may be waiting: its process does not answer." }
        }
        @if all.waiting.is_empty() && all.silent.is_empty() {
            (empty("Nothing waits for approval", "A run appears here when it reaches a gate that has approvers."))
        }
    };
    Ok(Section::new("approvals", &body))
}

async fn page(visit @ Visit { app, caller, .. }: &Visit, id: &str, reason: &str) -> Result<Page, HttpProblem> {
    let run = app.run(caller, id).await?;
    let states = states(visit, id).await?;
    let body = match app.approval(caller, id).await {
        Ok(pending) => html! {
            h1 #lead { (lead(&pending.gate, &app.clusters_of(caller, &run).await?)) }
            p.meta { "Approve this run of " (runbook_link(&run.runbook)) "? " (risk(&pending.plan.risk)) }
            (states)
            (decision(&pending, caller, reason))
            section.card { (details(&pending.gate)) }
            p { "Read the commands below, or " a href={ "/runs/" (id) } { "see the run so far" } "." }
            (plan(&pending.plan, Some(pending.gate.step.as_str())))
        },
        Err(problem) if problem.status == StatusCode::CONFLICT => html! {
            h1 { "Nothing to approve" }
            (states)
            p.meta { "This run does not wait for approval now. Its page shows who decided what." }
            (parts::runs(&app.folder, std::slice::from_ref(&run), false))
            @if !reason.is_empty() { p { "Your reason:" } pre { (text(reason)) } }
        },
        Err(problem) => return Err(problem),
    };
    Ok(Page::new(&format!("Approval of {}", run.runbook), body).live(format!("/live/approvals/{}", run.run)))
}

/// What the run will do, in one line: by its own question, by the diagnosis that has proposed it, or by its name.
fn lead(gate: &ApprovalView, clusters: &[ServedCluster]) -> Markup {
    if let Some(asked) = gate.own_words().lines().next()
        && !gate.by_rule
    {
        return markdown::first_line(asked, &gate.markdown);
    }
    let is_it = |advised: &&AdvisedRecovery| {
        let same = |name: &String| advised.params.get(name) == gate.params.get(name);
        advised.runbook == gate.runbook && advised.params.keys().chain(&gate.given).all(same)
    };
    let advised = clusters.iter().flat_map(|one| &one.found).flat_map(|found| &found.recoveries).find(is_it);
    advised.map_or_else(|| text(&format!("Run {}", gate.runbook)), |advised| prose(&advised.does))
}

/// The briefing for an approver: the inventory, the loss, the changes, and the params that were given. `alone`: the page has
/// no other gate.
fn question(gate: &ApprovalView, alone: bool) -> Markup {
    let facts = |names: &'static [&str]| gate.facts.iter().filter(|(name, _)| names.contains(&name.as_str()));
    let is_given = |(name, _): &(&String, &String)| gate.given.contains(name);
    let parts = gate.parts();
    html! {
        p.meta id=[alone.then_some("place")] {
            @for (n, (name, words)) in facts(&PLACE).enumerate() {
                @if n > 0 { " · " }
                @if name == "inventory" { "on " b { (text(words)) } } @else if name == "reason" { (text(words)) } @else { (text(name)) " " (text(words)) }
            }
        }
        @if let Some(parts) = &parts {
            // the page's heading has the first line of the act
            div id=[alone.then_some("losses")] { (markdown::question(parts, !alone || parts.act.concat().contains('\n'))) }
        } @else {
            div.losses id=[alone.then_some("losses")] {
                h3 { @if gate.by_rule { "Why you are asked" } @else { "What may be lost" } }
                (markdown::message(gate.own_words(), &gate.markdown))
                @for words in gate.losses.iter().flatten() { p.point[!gate.by_rule] { (prose(words)) } }
                @if gate.losses.as_ref().is_some_and(Vec::is_empty) { p.meta { "Every change after this gate can be undone." } }
            }
        }
        dl.pairs.facts id=[alone.then_some("subject")] {
            // the params have a row of their own
            @if let Some(words) = gate.changes.last() && parts.is_none() { dt { "changes" } dd { (prose(words)) } }
            @if gate.params.iter().any(|param| is_given(&param)) { dt { "params" } dd { (params(gate.params.iter().filter(is_given))) } }
            // a rule asks about the whole run, and not about the first item of its first step
            @for (name, words) in facts(&SUBJECT).filter(|(name, _)| !gate.by_rule || !["item", "batch"].contains(&name.as_str())) { dt { (text(name)) } dd { code { (text(words)) } } }
            @for (step, words) in &gate.earlier { dt { "earlier, at " (text(step)) } dd.lines { (text(words)) } }
            @for vote in &gate.votes { dt { "vote" } dd { (timed(vote)) } }
        }
    }
}

/// The other facts and params.
fn details(gate: &ApprovalView) -> Markup {
    let is_told = |name: &str| PLACE.contains(&name) || SUBJECT.contains(&name);
    let others = || gate.params.iter().filter(|(name, _)| !gate.given.contains(name));
    html! {
        dl.pairs.facts #details {
            @for (name, words) in gate.facts.iter().filter(|(name, _)| !is_told(name)) { dt { (text(name)) } dd { (text(words)) } }
            @if others().next().is_some() { dt { "other params" } dd { (params(others())) } }
        }
    }
}

fn params<'a>(all: impl Iterator<Item = (&'a String, &'a String)>) -> Markup {
    html! { @for (name, value) in all { div { code { (text(name)) "=" b { (text(value)) } } } } }
}

/// The question, and below it the form. Its buttons stay in sight on a small screen.
fn decision(pending: &PendingApproval, caller: &Caller, reason: &str) -> Markup {
    let gate = &pending.gate;
    let card = html! {
        section.card {
            div.banner.doubt { h2 { (badge(StatusMark::Ask, &format!("Needs {}", count(gate.missing, "approval")))) } }
            (question(gate, true))
        }
        @if let Some(why) = &gate.cannot_approve { p.hint { "You cannot approve: " (text(why)) "." } }
    };
    let fields = html! {
        (card)
        (hidden("question", &gate.question))
        // in a field of one line, Enter would approve
        label { "Your reason" textarea name="reason" rows="2" required { (reason) } }
        div.actions.decision.below {
            @if gate.cannot_approve.is_none() { button.primary name="vote" value="approve" { "Approve" } }
            button.danger name="vote" value="refuse" { "Refuse" }
        }
    };
    if pending.may_refuse { post(caller, &format!("/approvals/{}", gate.run), &fields) } else { card }
}

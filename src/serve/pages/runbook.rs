//! A runbook in words, and the forms that check, drill and start it.

use axum::extract::Path;
use axum::response::Redirect;
use maud::{Markup, html};

use super::board;
use super::form::{Fields, Visit, address, hidden};
use super::layout::{Page, post};
use super::parts::{self, empty, risk, runbook_link, runbook_path};
use super::plan::plan;
use crate::journal::Filter;
use crate::report::html::{pairs, section, text};
use crate::report::{paragraphs, runbook_sections};
use crate::serve::caller::{Caller, Role, Scope};
use crate::serve::jobs::Job;
use crate::serve::problem::Problem;
use crate::serve::team::{NewCheck, NewRun, ParamField, RunbookDetails, Subject};
use crate::view::{Line, Named, RunbookView};

/// What the fields of params begin with.
const PARAM: &str = "param.";

pub(super) async fn show(Path(name): Path<String>, visit: Visit) -> Result<Page, Page> {
    Ok(page(&visit, &name).await?)
}

pub(super) async fn check(visit: Visit) -> Result<Redirect, Page> {
    let Subject { inventory, params, .. } = subject(&visit.fields);
    let new = NewCheck { runbooks: Vec::from_iter(visit.fields.owned("runbook")), inventory, params };
    or_form(&visit, visit.app.check(&visit.caller, new).await).await.map(|job| follow(&job))
}

pub(super) async fn drill(visit: Visit) -> Result<Redirect, Page> {
    or_form(&visit, visit.app.drill(&visit.caller, visit.fields.text("runbook")).await).await.map(|job| follow(&job))
}

pub(super) async fn start(visit: Visit) -> Result<Redirect, Page> {
    let Visit { app, caller, fields } = &visit;
    let new = NewRun { subject: subject(fields), plan: fields.text("plan").to_owned(), reason: fields.owned("reason") };
    or_form(&visit, app.start(caller, new).await).await.map(|job| follow(&job))
}

/// The plan, and below it the button that starts exactly that plan.
pub(super) async fn review(visit: Visit) -> Result<Page, Page> {
    let Visit { app, caller, fields } = &visit;
    let subject = subject(fields);
    let view = or_form(&visit, app.plan(caller, &subject).await).await?;
    let given = fields.all().filter(|(name, _)| *name != "runbook");
    let mut facts: Vec<Named> = given.map(|(name, value)| Named::new(name.trim_start_matches(PARAM), value)).collect();
    facts.push(Named::new("plan", view.plan.as_str()));
    let body = html! {
        p.meta { (runbook_link(&view.runbook)) " " (risk(&view.risk)) }
        h1 { "Review the plan" }
        p.meta { "Nothing has run yet. Confirmations and approvals are asked for when the run reaches them." }
        div.card { (pairs(&facts)) }
        (plan(&view, None))
        (post(caller, "/runs", &html! {
            (hidden("plan", &view.plan))
            @for (name, value) in fields.all() { (hidden(name, value)) }
            div.actions {
                button.primary { "Start the run" }
                a.button href=(address(&runbook_path(&view.runbook), fields.all())) { "Change the params" }
            }
        }))
    };
    Ok(Page::new(&format!("Plan of {}", view.runbook), body))
}

fn subject(fields: &Fields) -> Subject {
    let params =
        fields.all().filter_map(|(name, value)| Some((name.strip_prefix(PARAM)?.to_owned(), value.to_owned())));
    Subject {
        runbook: fields.text("runbook").to_owned(),
        inventory: fields.owned("inventory"),
        params: params.collect(),
    }
}

fn follow(job: &Job) -> Redirect {
    Redirect::to(&format!("/jobs/{}", job.id))
}

/// Shows a problem with the form as it was filled in.
async fn or_form<T>(visit: &Visit, result: Result<T, Problem>) -> Result<T, Page> {
    match result {
        Ok(done) => Ok(done),
        Err(problem) => Err(match page(visit, visit.fields.text("runbook")).await {
            Ok(page) => page.refused(problem),
            Err(_) => problem.into(),
        }),
    }
}

async fn page(Visit { app, caller, fields }: &Visit, name: &str) -> Result<Page, Problem> {
    let details = app.runbook(caller, name).await?;
    let has_drill = app.folder.runbook(name).await?.drill_file().is_some();
    let runs =
        app.runs(caller, Filter { runbook: Some(name.to_owned()), limit: Some(10), ..Filter::default() }).await?;
    let all = app.board(caller).await?;
    let (view, rows) = (&details.view, all.rows.iter().filter(|row| row.runbook == name).collect::<Vec<_>>());
    let body = html! {
        p.meta { (text(name)) @if let Some(owner) = &view.owner { " · owned by " (text(owner)) } }
        h1 { (text(view.title.as_deref().unwrap_or(name))) }
        p.meta { (risk(view.risk)) " " (view.risk_words) }
        (section("readiness", "Readiness", &board::rows(&rows, all.at)))
        div.columns {
            (about(view))
            section.side #start {
                h2 { "Start" }
                @if caller.may(Role::Check, &Scope::anywhere(name)) { (form(&details, caller, fields, has_drill)) }
                @if !caller.may(Role::Run, &Scope::anywhere(name)) { p.meta { "Starting a run needs the role " code { "run" } "." } }
            }
            (steps(view))
        }
        section #history {
            h2 { "History" }
            @if runs.is_empty() {
                (empty("No runs yet", "A check changes nothing, and tells whether a run would work."))
            } @else {
                (parts::runs(&runs, false))
                div.actions {
                    a.button href=(address("/history", [("runbook", name)])) { "All runs" }
                    a.button href=(address("/history/recovery-times", [("runbook", name)])) { "Recovery times" }
                }
            }
        }
    };
    Ok(Page::new(name, body))
}

fn about(view: &RunbookView) -> Markup {
    let body = html! {
        @for words in paragraphs(view.description.as_deref().unwrap_or_default()) { p { (text(&words)) } }
        dl.pairs { @for (title, all) in runbook_sections(view) { dt { (title) } dd { (lines(&all)) } } }
    };
    section("about", "What it does and needs", &body)
}

fn steps(view: &RunbookView) -> Markup {
    let body = html! {
        ol.outline {
            @for step in &view.steps {
                @let (id, title) = step.names();
                li {
                    span.meta { (step.number) }
                    div {
                        b { (text(id)) } " " (text(title))
                        div.meta { @if let Some(why) = &step.why { p { "Why: " (text(why)) } } (lines(&step.lines)) }
                    }
                }
            }
        }
    };
    section("steps", "Steps", &body)
}

fn lines(all: &[Line]) -> Markup {
    html! {
        @for line in all {
            @match line {
                Line::Say(words) => p { (text(words)) },
                Line::Point(words) => p.point { (text(words)) },
                Line::Text(words) => pre { (text(words)) },
            }
        }
    }
}

fn form(details: &RunbookDetails, caller: &Caller, typed: &Fields, has_drill: bool) -> Markup {
    let may_run = caller.may(Role::Run, &Scope::anywhere(&details.view.runbook));
    let fields = html! {
        (hidden("runbook", &details.view.runbook))
        @if let [only] = &details.inventories[..] {
            (hidden("inventory", only))
        } @else {
            label {
                "Inventory"
                select name="inventory" { (typed.options("inventory", details.inventories.iter().map(String::as_str))) }
            }
        }
        @if may_run {
            @for one in &details.params { (param(one, typed)) }
            (typed.input("Reason for the run", "reason", "text"))
        }
        div.actions {
            @if may_run { button.primary { "Show the plan" } }
            button formaction="/checks" formnovalidate { "Check now" }
            @if has_drill { button formaction="/drills" formnovalidate { "Drill in a lab" } }
        }
    };
    post(caller, "/plans", &fields)
}

/// An empty field is not sent, so the param has its default.
fn param(field: &ParamField, typed: &Fields) -> Markup {
    if field.secret {
        return html! { p.hint { b { (text(&field.name)) } " is a secret: the server reads it, and it cannot be typed here." } };
    }
    let (name, hint) = (format!("{PARAM}{}", field.name), format!("hint-{}", field.name));
    let default = field.default.as_ref().map(|default| format!("default: {default}")).unwrap_or_default();
    html! {
        label {
            (text(&field.name)) @if field.required { span.meta { " (required)" } }
            @if field.choices.is_empty() && field.r#type == "map" {
                textarea name=(name) rows="4" placeholder=(text(&default)) required[field.required]
                    aria-describedby=(hint) autocapitalize="none" spellcheck="false" { (typed.text(&name)) }
            } @else if field.choices.is_empty() {
                input name=(name) value=(typed.text(&name)) placeholder=(text(&default)) required[field.required]
                    aria-describedby=(hint) autocapitalize="none" spellcheck="false";
            } @else {
                select name=(name) required[field.required] aria-describedby=(hint) {
                    option value="" { (text(&default)) }
                    (typed.options(&name, field.choices.iter().map(String::as_str)))
                }
            }
        }
        p.hint id=(hint) {
            @if let Some(description) = &field.description { (text(description)) br; }
            "Expects " (text(&field.expects))
            @if let Some(example) = &field.example { ", such as " code { (text(example)) } }
        }
    }
}

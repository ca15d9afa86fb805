//! History pages: runs, recovery times and acts.

use jiff::civil::Date;
use jiff::tz::TimeZone;
use maud::{Markup, html};

use super::form::{Fields, Visit, hidden};
use super::layout::Page;
use super::parts::{self, empty, moment, run_link, runbook_link, table};
use crate::app::App;
use crate::problem::HttpProblem;
use crate::team::AuditEntry;
use refloat_base::clock::Timestamp;
use refloat_base::ids::RunId;
use refloat_base::words::count;
use refloat_event::RunMode;
use refloat_journal::{ListFilter, ListedRun};
use refloat_report::html::{badge, names, text};
use refloat_report::took;
use refloat_view::{RecoveryTimes, StatusMark};

/// The rows of one page.
const ROWS: usize = 50;

const TABS: [(&str, &str); 3] =
    [("Runs", "/history"), ("Recovery times", "/history/recovery-times"), ("Audit log", "/history/acts")];

pub(super) async fn runs(Visit { app, caller, fields }: Visit) -> Page {
    let found = match filter(&fields) {
        Ok(filter) => {
            app.runs_on(&caller, ListFilter { limit: Some(ROWS + 1), ..filter }, fields.get("inventory")).await
        }
        Err(problem) => Err(problem),
    };
    let inventories = app.folder.inventories();
    let search = html! {
        label.grow { "Search" input type="search" name="text" value=(fields.text("text")) placeholder="Runbook, person, reason, failure or ID"; }
        @if inventories.len() > 1 {
            (fields.select("Inventory", "inventory", inventories.keys().map(String::as_str).filter(|name| caller.knows(name))))
        }
        label { "Kind" select name="kind" { option value="" { "run or drill" } (fields.options("kind", ["run", "check", "drill", "all"])) } }
        (fields.select("State", "state", ListedRun::STATES))
        (scope(&fields))
    };
    page("Runs", &search, found.map(|found| run_list(&app, &found, &fields)))
}

pub(super) async fn recovery_times(Visit { app, caller, fields }: Visit) -> Page {
    let found = match filter(&fields) {
        Ok(filter) => app.recovery_times(&caller, filter).await,
        Err(problem) => Err(problem),
    };
    let charts = found.map(|all| {
        html! {
            @for times in &all { (chart(times)) }
            @if all.is_empty() { (empty("No recoveries found", "Each run or drill that succeeds adds its time here.")) }
        }
    });
    page("Recovery times", &html! { (fields.input("Search", "text", "search")) (scope(&fields)) }, charts)
}

pub(super) async fn acts(Visit { app, caller, fields }: Visit) -> Page {
    let found = app.acts(&caller, fields.get("month")).await;
    let search =
        html! { (fields.input("Person", "by", "search")) (fields.input("Month, if not this one", "month", "month")) };
    page("Audit log", &search, found.map(|all| act_list(&all, &fields)))
}

fn page(tab: &str, search: &Markup, found: Result<Markup, HttpProblem>) -> Page {
    let body = html! {
        h1 { "History" }
        nav.tabs aria-label="History" {
            @for (name, path) in TABS { a href=(path) aria-current=[(name == tab).then_some("page")] { (name) } }
        }
        form.fields role="search" { (search) button { "Search" } }
        @if let Ok(found) = &found { (found) }
    };
    let page = Page::new(tab, body);
    match found {
        Ok(_) => page,
        Err(problem) => page.refused(problem),
    }
}

fn scope(fields: &Fields) -> Markup {
    html! {
        @if let Some(name) = fields.get("runbook") { (fields.select("Runbook", "runbook", [name])) }
        (fields.input("From", "from", "date"))
        (fields.input("To", "to", "date"))
        // `live.js` fills it in
        (hidden("zone", fields.text("zone")))
    }
}

fn filter(fields: &Fields) -> Result<ListFilter, HttpProblem> {
    let zone = fields.get("zone").and_then(|name| TimeZone::get(name).ok()).unwrap_or(TimeZone::UTC);
    let (mode, drill) = match fields.get("kind") {
        // checks would bury the runs, but only they have these states
        None if !["ready", "not ready"].contains(&fields.text("state")) => (Some(RunMode::Run), None),
        None | Some("all") => (None, None),
        Some("check") => (Some(RunMode::Check), None),
        Some(kind @ ("run" | "drill")) => (Some(RunMode::Run), Some(kind == "drill")),
        Some(other) => return Err(HttpProblem::invalid(format!("expected run, check, drill or all, got `{other}`"))),
    };
    Ok(ListFilter {
        runbook: fields.owned("runbook"),
        mode,
        drill,
        states: Vec::from_iter(fields.owned("state")),
        since: fields.get("from").map(|day| midnight(day, 0, &zone)).transpose()?,
        until: fields.get("to").map(|day| midnight(day, 1, &zone)).transpose()?,
        text: fields.get("text").map(|words| words.trim().to_owned()),
        before: fields.get("before").and_then(RunId::parse),
        ..ListFilter::default()
    })
}

/// The start of the day that is `after` days later than `day`.
fn midnight(day: &str, after: i32, zone: &TimeZone) -> Result<Timestamp, HttpProblem> {
    let date = day.parse::<Date>().and_then(|date| date.checked_add(jiff::Span::new().days(after)));
    let start = date.and_then(|date| date.to_zoned_datetime(zone.clone()));
    let start = start.map_err(|_| HttpProblem::invalid(format!("expected a day such as 2026-11-30, got `{day}`")))?;
    Ok(Timestamp(start.timestamp().as_millisecond()))
}

fn run_list(app: &App, found: &[ListedRun], fields: &Fields) -> Markup {
    let shown = &found[..found.len().min(ROWS)];
    html! {
        @if let Some(oldest) = shown.last() {
            form action="/history/compare" {
                (parts::runs(&app.folder, shown, true))
                div.actions.below {
                    button { "Compare" }
                    span.meta.grow { "Select two runs, or one to compare it with the one before." }
                    @if found.len() > ROWS {
                        a.button rel="next" href=(fields.address_with("/history", "before", oldest.run.as_str())) { "Older" }
                    }
                }
            }
        } @else if fields.all().any(|(name, _)| name != "zone") {
            (empty("No run matches", "Try fewer words, or fewer filters. For checks, choose that kind."))
        } @else {
            (empty("No runs yet", "Runs and drills appear here, also those from a terminal. For checks, choose that kind."))
        }
    }
}

fn chart(times: &RecoveryTimes) -> Markup {
    let all = times.months.iter().flat_map(|month| [month.runs, month.drills]).flatten();
    let longest = all.map(|one| one.slowest_millis).max().unwrap_or(0).max(1);
    let width = |millis: u64| (millis.saturating_mul(1000) / longest).max(4);
    let rows = html! {
        @for month in &times.months {
            @for (kind, tone, durations) in [("run", "active", month.runs), ("drill", "quiet", month.drills)] {
                @if let Some(one) = durations {
                    tr {
                        th scope="row" { (month.month) span.meta { " · " (count(one.count, kind)) } }
                        td data-label="Median" { (took(one.median_millis)) }
                        td data-label="Slowest" { (took(one.slowest_millis)) }
                        td.whole {
                            svg.bar.(tone) height="10" viewBox="0 0 1000 1" preserveAspectRatio="none" aria-hidden="true" {
                                rect width=(width(one.slowest_millis)) height="1" opacity="0.3" {}
                                rect width=(width(one.median_millis)) height="1" {}
                            }
                        }
                    }
                }
            }
        }
    };
    html! { section { h2 { (runbook_link(&times.runbook)) } (table("times", &["Month", "Median", "Slowest", "Median and slowest"], &rows)) } }
}

fn act_list(all: &[AuditEntry], fields: &Fields) -> Markup {
    let skip: usize = fields.text("skip").parse().unwrap_or(0);
    let found: Vec<&AuditEntry> =
        all.iter().filter(|act| act.by.contains(fields.text("by").trim())).skip(skip).take(ROWS + 1).collect();
    if found.is_empty() {
        return empty(
            "Nothing found in this month",
            "What people do through this server is listed here, also what it refuses.",
        );
    }
    let rows = html! {
        @for act in found.iter().take(ROWS) {
            tr {
                td { (moment(act.at)) }
                td { b { (text(&act.by)) } }
                td { (text(&act.what)) }
                td { (run_link(act.run.as_deref(), &names(&act.runbooks, 3))) }
                td.whole { @if let Some(error) = &act.error { (badge(StatusMark::Bad, error)) } }
            }
        }
    };
    html! {
        (table("acts", &["Time", "Person", "Action", "Runbook", "Error"], &rows))
        @if found.len() > ROWS {
            div.actions { a.button rel="next" href=(fields.address_with("/history/acts", "skip", &(skip + ROWS).to_string())) { "Older" } }
        }
    }
}

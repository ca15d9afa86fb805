//! The small parts that pages share.

use jiff::Timestamp;
use maud::{Markup, html};

use crate::folder::ServedFolder;
use refloat_journal::ListedRun;
use refloat_report::html::{badge, text};
use refloat_report::{PendingDuties, ago, took, verdict_mark};
use refloat_view::StatusMark;
pub(super) use refloat_view::runbook_path;

/// The day and the minute in UTC. `live.js` shows it in the reader's zone.
pub(super) fn moment(at: Timestamp) -> Markup {
    html! { time datetime=(format!("{at:.0}")) { (at.strftime("%Y-%m-%d %H:%M UTC").to_string()) } }
}

pub(super) fn relative(at: Timestamp, words: &str) -> Markup {
    html! { time datetime=(format!("{at:.0}")) title=(at.strftime("%Y-%m-%d %H:%M UTC").to_string()) { (words) } }
}

/// The age of something.
pub(super) fn age(at: Timestamp, now: Timestamp) -> Markup {
    relative(at, &ago(at, now))
}

/// Renders a plain sentence, with text between paired backticks as code.
pub(super) fn prose(words: &str) -> Markup {
    let parts: Vec<&str> = words.split('`').collect();
    if parts.len().is_multiple_of(2) {
        return text(words);
    }
    // `text` drops a final line break
    let part = |part: &str| html! { (text(part)) @if part.ends_with('\n') { "\n" } };
    html! { @for pair in parts.chunks(2) { (part(pair[0])) @if let Some(code) = pair.get(1) { code { (part(code)) } } } }
}

pub(super) fn runbook_link(name: &str) -> Markup {
    html! { a href=(runbook_path(name)) { (text(name)) } }
}

pub(super) fn run_link(run: Option<&str>, label: &Markup) -> Markup {
    html! { @if let Some(run) = run { a href={ "/runs/" (run) } { (label) } } @else { (label) } }
}

pub(super) fn risk(risk: &str) -> Markup {
    html! { span.pill.(if risk == "destructive" { "bad" } else { "quiet" }) { (risk) } }
}

/// Stands in for a list without entries, and says how it gets some.
pub(super) fn empty(title: &str, hint: &str) -> Markup {
    html! { div.empty { p { b { (title) } } p.meta { (hint) } } }
}

/// A table whose rows become cards on a phone.
pub(super) fn table(class: &str, columns: &[&str], rows: &Markup) -> Markup {
    html! { table.list.(class) { thead { tr { @for name in columns { th scope="col" { (name) } } } } tbody { (rows) } } }
}

pub(super) fn state(run: &ListedRun) -> Markup {
    let mark = match run.state.as_str() {
        ListedRun::RUNNING => StatusMark::Start,
        "nothing to do" | "undone" => StatusMark::Good,
        refloat_event::SYMPTOM_REMAINS => StatusMark::Doubt,
        _ => run.verdict.map_or(StatusMark::Doubt, verdict_mark),
    };
    badge(mark, &run.state)
}

/// Runs as a table; with `pick`, each has a checkbox.
pub(super) fn runs(folder: &ServedFolder, all: &[ListedRun], pick: bool) -> Markup {
    let rows = html! {
        @for run in all {
            @let id = run.run.as_str();
            @let blocked = run.check.as_ref().and_then(|check| check.blocked.as_ref());
            tr data-key=(id) {
                th scope="row" {
                    div.picked {
                        @if pick { input type="checkbox" name="run" value=(id) aria-label={ "Select " (id) }; }
                        div {
                            (run_link(Some(id), &text(&run.runbook))) " " span.pill.quiet { (run.kind()) }
                            @if let Some(name) = folder.inventory_name(&run.inventory).filter(|name| name != "default") {
                                " " span.pill.quiet { (text(&name)) }
                            }
                            // the reason of a check is the ID of its job
                            @if let Some(reason) = run.reason.as_ref() && run.kind() != "check" {
                                p.meta { (text(reason)) }
                            }
                        }
                    }
                }
                td.whole {
                    (state(run))
                    @if !run.owed().is_empty() {
                        " " span.pill.doubt { (PendingDuties::of(run.owed().iter().map(|duty| &duty.step)).noun()) }
                    }
                    @if let Some(why) = blocked.or(run.failure.as_ref()) { p.meta { (text(why)) } }
                }
                td { (text(&run.operator)) }
                td { (moment(run.opened.into())) }
                td.took { (run.millis.map(took).unwrap_or_default()) }
            }
        }
    };
    html! { @if !all.is_empty() { (table("runs", &["Run", "State", "By", "Started", "Took"], &rows)) } }
}

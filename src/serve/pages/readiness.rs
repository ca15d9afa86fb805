//! The table of runbooks, with their last checks and drills.

use jiff::Timestamp;
use maud::{Markup, html};

use super::form::address;
use super::parts::{relative, run_link, runbook_path, table};
use crate::alerts::{RunbookAlert, alert_path};
use crate::team::{Board, BoardRow, ServedCluster};
use refloat_base::words::count;
use refloat_report::html::{badge, text};
use refloat_report::{ago, took};
use refloat_view::{AlertVerdict, LastDrill, Readiness, ReadinessRow, StatusMark};

/// Rows of the board as a table.
pub(super) fn rows(all: &[&BoardRow], board: &Board) -> Markup {
    let now = board.at;
    let rows = html! {
        @for row in all {
            @let last = row.last.as_ref();
            @let alerts = board.alerts_of(row).collect::<Vec<_>>();
            tr {
                th scope="row" {
                    a href=(address(&runbook_path(&row.runbook), [("inventory", row.inventory.as_str())])) { (text(&row.runbook)) }
                    @if row.inventory != "default" { " " span.pill.quiet { (text(&row.inventory)) } }
                    @if let Some(title) = &row.title { p.meta { (text(title)) } }
                }
                td.whole {
                    @if !alerts.is_empty() { (firing(&alerts)) }
                    // beside an alert, "ready" would pass for "all is well"
                    @if let Some(last) = last.filter(|last| alerts.is_empty() || last.mark() == StatusMark::Bad) {
                        (readiness(last, row, board))
                    } @else if alerts.is_empty() {
                        (badge(StatusMark::Doubt, "never checked"))
                    }
                }
                td data-label="Symptom" {
                    @match if alerts.is_empty() { last.and_then(|last| last.symptom) } else { symptom(&alerts) } {
                        Some("absent") => "absent",
                        Some(symptom) if alerts.is_empty() && has_healed_since(row, board) => span.meta { "was " (symptom) },
                        Some(symptom) => (badge(StatusMark::Doubt, symptom)),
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

fn firing(alerts: &[&RunbookAlert]) -> Markup {
    let path = if let [only] = alerts { alert_path(&only.id) } else { "/alerts".to_owned() };
    html! { p { a href=(path) { (badge(StatusMark::Doubt, &count(alerts.len(), "firing alert"))) } } }
}

/// The symptom by the looks at these alerts. While one fires, an earlier look does not show that it is absent.
fn symptom(alerts: &[&RunbookAlert]) -> Option<&'static str> {
    alerts.iter().any(|alert| alert.verdict == Some(AlertVerdict::Present)).then_some("present")
}

/// Whether the cluster of a runbook has become healthy after its last check.
fn has_healed_since(row: &BoardRow, board: &Board) -> bool {
    let reading = board.cluster_of(row).filter(|one| !one.is_in_trouble()).and_then(|one| one.reading.as_ref());
    reading.zip(row.last.as_ref()).is_some_and(|(reading, last)| Timestamp::from(reading.since) > last.checked)
}

fn readiness(last: &ReadinessRow, row: &BoardRow, board: &Board) -> Markup {
    let changed = row.changed;
    let now = board.at;
    let is_overtaken =
        last.state == Readiness::NotReady && board.cluster_of(row).is_some_and(|one| one.has_run_since(last.checked));
    let (mark, words) = match last.state {
        _ if is_overtaken => (StatusMark::Fact, "overtaken by a run"),
        // green would pass for its answer
        Readiness::Ready if row.read_only && board.cluster_of(row).is_some_and(ServedCluster::is_in_trouble) => {
            (StatusMark::Fact, "can start")
        }
        // the symptom has a column of its own
        Readiness::Ready if !last.outdated && last.spoiled_by().is_none() => (StatusMark::Good, last.words()),
        _ => (last.mark(), last.words()),
    };
    html! {
        (run_link(last.run.as_deref(), &badge(mark, words)))
        span.meta { " · " (relative(last.checked, &ago(last.checked, now))) }
        @if last.outdated { " " span.pill.doubt { @if changed { "files changed since" } @else { "outdated" } } }
        @if let Some(risk) = last.spoiled_by() { p { (text(&risk.message)) } }
        @if let Some(reason) = last.reason.as_ref() && !is_overtaken {
            p.meta[last.state == Readiness::LeftOut] {
                (text(reason)) @if last.more_reasons > 0 { span.meta { " (and " (last.more_reasons) " more)" } }
            }
        }
    }
}

fn drill(last: &LastDrill, now: Timestamp) -> Markup {
    let result = match last.recovery_millis.last() {
        _ if !last.passed => badge(StatusMark::Bad, "failed"),
        Some(millis) => badge(StatusMark::Good, &took(*millis)),
        None => badge(StatusMark::Good, "passed"),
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

fn ahead(at: Timestamp, now: Timestamp) -> String {
    format!("in {}", ago(now, at).strip_suffix(" ago").unwrap_or("under 1 min"))
}

//! The clusters at a glance: inventories by systems.

use std::collections::BTreeSet;

use indexmap::IndexSet;
use jiff::Timestamp;
use maud::{Markup, html};

use super::board_fences::{DueDuties, owing, pending};
use super::parts::{age, moment, relative};
use crate::team::{Board, BoardRow, ServedCluster};
use refloat_base::health::{Health, service};
use refloat_base::words::clip;
use refloat_project as project;
use refloat_report::ago;
use refloat_report::html::{badge, text, tone};
use refloat_view::{Readiness, StatusMark, cluster_path};

/// A table, with the worst inventory first. On a phone the stylesheet makes it a list, with the worst cluster first.
pub(super) fn grid(board: &Board) -> Markup {
    let inventories: IndexSet<&str> = board.clusters.iter().map(|one| one.inventory.as_str()).collect();
    let surveys: BTreeSet<&str> = board.clusters.iter().map(|one| one.survey.as_str()).collect();
    html! {
        @if !inventories.is_empty() {
            table #clusters aria-label="Clusters" {
                thead { tr { th scope="col" { "Inventory" } @for survey in &surveys { th scope="col" { (text(service(survey))) } } } }
                tbody {
                    @for inventory in inventories {
                        tr data-key=(inventory) {
                            th scope="row" { (text(inventory)) }
                            @for survey in &surveys { @if let Some(one) = board.cluster(inventory, survey) { (cell(one, board)) } @else { td {} } }
                        }
                    }
                }
            }
        }
    }
}

fn cell(one: &ServedCluster, board: &Board) -> Markup {
    let rank = if one.is_in_trouble() {
        one.state().map_or("", Health::word)
    } else if one.is_fine() {
        "fine"
    } else {
        "open"
    };
    html! {
        td data-rank=(rank) {
            a.(tone(mark(one))) href=(cluster_path(&one.inventory, &one.survey)) {
                b { (text(&one.name())) } " "
                span { (state(one, board.at)) } " "
                span.meta {
                    @if one.alert { span.pill.bad { "alert" } " " }
                    @if one.duties > 0 { span.pill.doubt { (pending(owing(one, board)).counted()) } " " }
                    (super::risks::pill(one))
                    (readiness(one, board))
                }
                (mute(one))
            }
        }
    }
}

/// An old reading is never green.
pub(super) fn mark(one: &ServedCluster) -> StatusMark {
    if one.is_in_trouble() || !one.outdated {
        one.state().map_or(StatusMark::Doubt, StatusMark::from)
    } else {
        StatusMark::Doubt
    }
}

/// The time for which trouble has lasted.
pub(super) fn lasting(one: &ServedCluster, now: Timestamp) -> Markup {
    let since = if one.is_in_trouble() && !one.outdated {
        one.reading.as_ref().map(|reading| Timestamp::from(reading.since))
    } else {
        None
    };
    html! {
        @if let Some(since) = since {
            " " span.lasting { (relative(since, &format!("for {}", ago(since, now).strip_suffix(" ago").unwrap_or("under 1 min")))) }
        }
    }
}

/// The state, with the time that trouble has lasted, or else with the age of the reading.
pub(super) fn state(one: &ServedCluster, now: Timestamp) -> Markup {
    html! {
        (badge(mark(one), one.state().map_or("never checked", Health::word)))
        (lasting(one, now))
        @if let Some(read) = one.read && (!one.is_in_trouble() || one.outdated) { span.meta { " · " (age(read, now)) } }
        @if one.outdated { " " span.pill.doubt { "outdated" } }
    }
}

pub(super) fn mute(one: &ServedCluster) -> Markup {
    html! {
        @if let Some(mute) = &one.mute {
            span.meta.muted { "Muted by " (text(&mute.by)) " until " (moment(mute.until)) @if mute.except_outage { ", except for an outage" } ": " (text(&clip(&mute.reason))) }
        }
    }
}

/// The runbooks that apply to a cluster. Its survey and other inner ones show only if they are invalid.
pub(super) fn runbooks<'a>(one: &ServedCluster, board: &'a Board) -> Vec<&'a BoardRow> {
    let is_invalid = |row: &BoardRow| row.last.as_ref().is_some_and(|last| last.state == Readiness::Invalid);
    let own = board
        .rows
        .iter()
        .filter(|row| row.applies && row.inventory == one.inventory && one.runbooks.contains(&row.runbook));
    own.filter(|row| !project::is_inner(&row.runbook, &one.survey) || is_invalid(row)).collect()
}

/// In trouble, only the recommended recovery counts.
fn readiness(one: &ServedCluster, board: &Board) -> Markup {
    let best = one.found.iter().flat_map(|found| &found.recoveries).next();
    let rows: Vec<&BoardRow> = runbooks(one, board).into_iter().filter(|row| !row.read_only).collect();
    let checks: Vec<_> = rows.iter().filter_map(|row| row.last.as_ref()).collect();
    let ready = checks
        .iter()
        .filter(|last| last.state == Readiness::Ready && !last.outdated && last.spoiled_by().is_none())
        .count();
    html! {
        @if let Some(due) = DueDuties::of(one, board) {
            "next: finish the " (pending([due.run]).noun())
        } @else if let Some(best) = best {
            "next: " (text(best.runbook.rsplit('/').next().unwrap_or_default()))
        } @else if one.is_in_trouble() {
            "no recommendation"
        } @else if checks.is_empty() {
            "runbooks not checked"
        } @else {
            span.doubt.pill[ready < rows.len()] { (ready) " of " (rows.len()) " ready" }
        }
    }
}

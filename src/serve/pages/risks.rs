//! The risks of a cluster: their number on the board, and all of them on its page.

use maud::{Markup, html};

use crate::team::ServedCluster;
use refloat_base::health::service;
use refloat_base::risk::accepting_var;
use refloat_base::words::count;
use refloat_report::html::{badge, section, text};
use refloat_view::StatusMark;

pub(super) fn are_clear(one: &ServedCluster) -> bool {
    one.found.iter().all(|found| found.risks.is_clear() && found.risks.errors.is_empty())
}

pub(super) fn pill(one: &ServedCluster) -> Markup {
    let open = one.found.iter().flat_map(|found| found.risks.open()).count();
    html! {
        @if open > 0 {
            span.pill.doubt { (count(open, "risk")) } " "
        } @else if !are_clear(one) && !one.is_in_trouble() {
            span.pill.quiet { "risks not checked" } " "
        }
    }
}

fn about(code: &str, hosts: &[String]) -> Markup {
    html! { code { (text(code)) } @if !hosts.is_empty() { " on " (text(&hosts.join(", "))) } }
}

pub(super) fn list(one: &ServedCluster) -> Markup {
    let Some(risks) = one.found.as_ref().map(|found| &found.risks) else { return Markup::default() };
    let mut found: Vec<_> = risks.found.iter().collect();
    found.sort_by_key(|risk| risk.accepted.is_some());
    let body = html! {
        @for error in &risks.errors { p.error { (text(error)) } }
        @for risk in found {
            div.advice { div {
                p { (badge(if risk.accepted.is_some() { StatusMark::Skip } else { StatusMark::Doubt }, &risk.message)) }
                @if let Some(reason) = &risk.accepted {
                    p { "Accepted: " (text(reason)) }
                } @else if let Some(remedy) = &risk.remedy {
                    p { (text(remedy)) }
                }
                p.meta { (about(&risk.code, &risk.hosts)) }
            } }
        }
        @for risk in &risks.unchecked { p.meta { "Not checked: " (about(&risk.code, &risk.hosts)) ": " (text(&risk.reason)) } }
        @if risks.open().next().is_some() {
            p.meta { "To accept a risk, give its reason in the var " code { (accepting_var(service(&one.survey))) } " of the inventory." }
        }
    };
    section("risks", "Risks", &body)
}

//! The notice that a runbook does not start, with the lines for `serve.yaml` that would let it.

use maud::{Markup, html};

use crate::offer::restriction::Restriction;
use refloat_report::html::{badge, text};
use refloat_view::StatusMark;

pub(super) fn notice(Restriction { approvals, has_approvals, runbooks }: &Restriction, inventory: &str) -> Markup {
    html! {
        div.card #restricted {
            div.banner.doubt {
                p { b { (badge(StatusMark::Doubt, &format!("This server does not start it on {inventory}."))) } }
                p { "It is destructive and built in, and serve.yaml neither names it nor asks for approval." }
            }
            div {
                p { "To ask a second person, add this to " @if *has_approvals { code { "approvals" } " in " } "serve.yaml:" }
                pre { (text(approvals)) }
                p { "If one person may start all of these, add instead:" }
                pre { (text(runbooks)) }
                p.meta { "That needs no restart. At a terminal, it runs without either line." }
            }
        }
    }
}

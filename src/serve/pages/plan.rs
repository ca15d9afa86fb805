//! A plan, for whoever starts or approves its run.

use indexmap::{IndexMap, IndexSet};
use maud::{Markup, html};

use crate::base::words::count;
use crate::report::html::{folded, names, text};
use crate::view::{PlanStep, PlanView};

/// Every step with its hosts and commands. `gate` is the step at which the run waits.
pub(super) fn plan(view: &PlanView, gate: Option<&str>) -> Markup {
    let hosts: IndexSet<String> =
        view.steps.iter().flat_map(|step| &step.hosts).filter_map(|one| one.host.clone()).collect();
    let hosts = Vec::from_iter(hosts);
    html! {
        section #plan {
            h2 { "Plan" }
            dl.pairs {
                @if !hosts.is_empty() { dt { (count(hosts.len(), "host")) } dd { (names(&hosts, 12)) } }
                @for (name, hosts) in &view.targets {
                    dt { (text(name)) } dd { @if hosts.is_empty() { "no hosts" } @else { (names(hosts, 12)) } }
                }
            }
            ol.outline {
                @for (n, step) in view.steps.iter().enumerate() {
                    li {
                        span.meta { (n + 1) }
                        div {
                            b { (text(&step.step)) } " "
                            @if step.step.rsplit('/').next() != Some(step.title.as_str()) { (text(&step.title)) " " }
                            @if gate == Some(step.step.as_str()) { span.pill.doubt { "waits here" } }
                            (work(step))
                        }
                    }
                }
            }
        }
    }
}

/// Hosts that do the same are shown once.
fn work(step: &PlanStep) -> Markup {
    let mut alike: IndexMap<(&str, Option<&str>), Vec<String>> = IndexMap::new();
    for one in &step.hosts {
        alike.entry((one.what.as_str(), one.user.as_deref())).or_default().extend(one.host.clone());
    }
    let commands = folded(&Vec::from_iter(alike), 5, |some| {
        html! {
            @for ((what, user), hosts) in some {
                div.who.meta { (names(hosts, 6)) @if let Some(user) = user { span { " as " (text(user)) } } }
                @if !what.is_empty() { pre { (text(what)) } }
            }
        }
    });
    html! {
        @if let Some(on) = &step.on { p.meta { "on " (text(on)) } }
        @if !step.how.is_empty() { p.meta { (text(&step.how.join("; "))) } }
        (commands)
    }
}

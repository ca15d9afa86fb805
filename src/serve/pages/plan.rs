//! Renders a plan for the user who starts or approves its run.

use indexmap::{IndexMap, IndexSet};
use maud::{Markup, html};

use super::parts::prose;
use refloat_base::words::count;
use refloat_report::html::{folded, names, text};
use refloat_view::{PlanHost, PlanStep, PlanView};

/// The actions whose work is a sentence, and no command.
const OWN_WORDS: [&str; 10] =
    ["confirm", "ask", "manual", "require", "symptom", "wait", "watch", "gather", "look", "pick"];

/// Every step with its hosts and commands. `gate` is the step at which the run waits; finished steps are folded.
pub(super) fn plan(view: &PlanView, gate: Option<&str>) -> Markup {
    let hosts: IndexSet<String> =
        view.steps.iter().flat_map(|step| &step.hosts).filter_map(|one| one.host.clone()).collect();
    let hosts = Vec::from_iter(hosts);
    let (over, coming): (Vec<&PlanStep>, Vec<&PlanStep>) = view.steps.iter().partition(|step| step.done);
    html! {
        section #plan {
            h2 { "Plan of " (count(view.step_count, "step")) }
            dl.pairs {
                @if !hosts.is_empty() { dt { (count(hosts.len(), "host")) } dd { (names(&hosts, 12)) } }
                @for (name, hosts) in &view.targets {
                    dt { (text(name)) } dd { @if hosts.is_empty() { "no hosts" } @else { (names(hosts, 12)) } }
                }
            }
            @if !over.is_empty() {
                details.fold {
                    summary { "Done or skipped: " (count(over.iter().filter_map(|step| step.number).count(), "step")) }
                    (outline(&over, None))
                }
            }
            @for same in coming.chunk_by(|one, next| one.stage == next.stage) {
                @if let Some(title) = &same[0].stage { (stage(title, same, gate)) } @else { (outline(same, gate)) }
            }
        }
    }
}

/// A stage says what it changes, and folds its steps.
fn stage(title: &str, steps: &[&PlanStep], gate: Option<&str>) -> Markup {
    let changing = || steps.iter().filter(|step| step.changes);
    let known =
        changing().flat_map(|step| &step.hosts).filter(|one| !one.skipped).filter_map(|one| one.host.as_deref());
    let picked = changing().any(|step| step.on.is_some()).then_some("hosts that the run picks");
    let changed: Vec<&str> = known.chain(picked).collect::<IndexSet<_>>().into_iter().collect();
    html! {
        details.fold.stage {
            summary {
                b { (text(title)) } " "
                @if steps.iter().any(|step| gate == Some(step.step.as_str())) { span.pill.doubt { "waits here" } " " }
                @if changed.is_empty() { span.meta { "changes nothing" } } @else { span.changes { "changes " (text(&changed.join(", "))) } }
            }
            div { (outline(steps, gate)) }
        }
    }
}

fn outline(steps: &[&PlanStep], gate: Option<&str>) -> Markup {
    html! {
        ol.outline {
            @for step in steps {
                li {
                    span.meta { @if let Some(number) = step.number { (number) } }
                    div {
                        b { (text(&step.step)) } " "
                        @if step.step.rsplit('/').next() != Some(step.title.as_str()) { (prose(&step.title)) " " }
                        @if gate == Some(step.step.as_str()) { span.pill.doubt { "waits here" } }
                        (work(step))
                    }
                }
            }
        }
    }
}

/// Hosts that do the same are shown once.
fn work(step: &PlanStep) -> Markup {
    let mut alike: IndexMap<_, (&PlanHost, Vec<String>)> = IndexMap::new();
    for one in &step.hosts {
        alike.entry((&one.what, &one.user, &one.sends)).or_insert((one, Vec::new())).1.extend(one.host.clone());
    }
    let commands = folded(&alike.into_values().collect::<Vec<_>>(), 5, |some| {
        html! {
            @for (one, hosts) in some {
                div.who.meta { (names(hosts, 6)) @if let Some(user) = &one.user { span { " as " (text(user)) } } }
                @if one.skipped || OWN_WORDS.contains(&step.action.as_str()) {
                    p.meta { (prose(&one.what)) }
                } @else if !one.what.is_empty() {
                    pre { (text(&one.what)) }
                }
                @if let Some(sends) = &one.sends { pre.sends { (text(sends)) } }
            }
        }
    });
    html! {
        @if let Some(on) = &step.on { p.meta { "on " (prose(on)) } }
        @if !step.how.is_empty() { p.meta { (prose(&step.how.join("; "))) } }
        (commands)
    }
}

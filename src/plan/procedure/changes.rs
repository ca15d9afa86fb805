//! Lists the work of a step: a change, a download, or a deed of a person.

use indexmap::{IndexMap, IndexSet};

use super::NestedStep;
use super::ways::{ConditionalWay, exclude};
use crate::render::sketch_of;
use refloat_action::Action;
use refloat_action::transfer::TransferOrigin;
use refloat_inventory::HostName;
use refloat_runbook::{Gate, GateInput, Runbook, Step, StepBody, Sudo};
use refloat_template::{DataTemplate, Expr, SketchScope};
use refloat_view::{ChangeView, ChangeWork, HostState, host_list};

/// The most columns of a list of hosts.
const HOSTS: usize = 60;

/// One change for the hosts that do the same. `before` has made the change before it.
pub(super) fn changes(
    nested: &NestedStep<'_>,
    comment: Option<&str>,
    before: Option<&NestedStep<'_>>,
    way: Option<&ConditionalWay<'_>>,
) -> Vec<ChangeView> {
    let NestedStep { step, view, .. } = nested;
    let works = match &step.body {
        StepBody::Action(action) if step.changes_hosts() || is_download(&**action) => {
            let work = |text: String| match action.invoked() {
                Some(_) => {
                    ChangeWork::Command { text: with_variables(&text, step), comment: comment.map(str::to_owned) }
                }
                None if exports(&**action, step) => ChangeWork::Export(text),
                None => ChangeWork::Action(text),
            };
            by_hosts(nested, &**action).into_iter().map(|(hosts, text)| (hosts, work(text))).collect()
        }
        StepBody::Gate(Gate { wants: GateInput::Deed, message, .. }) => {
            vec![(all_hosts(nested), ChangeWork::ByHand(SketchScope::default().of(message.source())))]
        }
        _ => Vec::new(),
    };
    let written = match &step.surroundings.sudo {
        Some(Sudo::User(user)) => Some(SketchScope::default().of(user.source())),
        _ => None,
    };
    let change = |(hosts, work)| ChangeView {
        hosts,
        title: step.title.clone(),
        work,
        is_alternative: before.is_some_and(|before| exclude(before, nested) && all_hosts(before) == all_hosts(nested)),
        user: written.clone().or_else(|| view.hosts.iter().find_map(|row| row.user.clone())),
        how: how(nested, way),
    };
    works.into_iter().map(change).collect()
}

/// The mention of a late step at its place in the runbook.
pub(super) fn late(nested: &NestedStep<'_>) -> ChangeView {
    ChangeView {
        hosts: all_hosts(nested),
        title: nested.step.title.clone(),
        work: ChangeWork::Late,
        is_alternative: false,
        user: None,
        how: Vec::new(),
    }
}

/// Adds the variables of its `env` that a command names.
fn with_variables(command: &str, step: &Step) -> String {
    let is_named = |name: &str| [format!("${name}"), format!("${{{name}")].iter().any(|form| command.contains(form));
    let named = step.surroundings.env.iter().filter(|(name, _)| is_named(name));
    let lines =
        named.map(|(name, value)| format!("(with {name}={})", SketchScope::default().of(value.source()).trim_end()));
    std::iter::once(command.to_owned()).chain(lines).collect::<Vec<_>>().join("\n")
}

fn is_download(action: &dyn Action) -> bool {
    action.key() == "download"
}

/// Whether a file leaves its host.
fn exports(action: &dyn Action, step: &Step) -> bool {
    is_download(action)
        || action.transfer().is_some_and(|transfer| match &transfer.host {
            TransferOrigin::Receiver => false,
            TransferOrigin::Subject => step.flow.run_on.is_some(),
            TransferOrigin::Named(source) => source.text() != HostName::CONTROLLER,
        })
}

/// The hosts of a step, by name or else in words.
fn all_hosts(nested: &NestedStep<'_>) -> String {
    let rows = nested.view.hosts.iter().filter(|row| row.state != HostState::Skipped);
    let names: IndexSet<&String> = rows.filter_map(|row| row.host.as_ref()).collect();
    match (&nested.view.on, &nested.step.hosts) {
        (Some(words), _) => words.clone(),
        (None, Some(selector)) if names.is_empty() => selector.words(),
        (None, _) => host_list(names, HOSTS),
    }
}

/// The texts of an action, each after the hosts that get it.
fn by_hosts(nested: &NestedStep<'_>, action: &dyn Action) -> Vec<(String, String)> {
    let view = nested.view;
    let brief = action.brief();
    let spelled = spelled_out(&brief, nested.book);
    // a preview knows no values of hosts that are picked later
    if view.hosts.is_empty() || spelled != brief && view.on.is_some() {
        return Vec::from_iter(view.on.clone().map(|hosts| (hosts, sketch_of(&spelled, action, nested.step, None))));
    }
    let mut alike: IndexMap<&String, IndexSet<&String>> = IndexMap::new();
    for row in view.hosts.iter().filter(|row| row.state != HostState::Skipped) {
        alike.entry(&row.what).or_default().extend(&row.host);
    }
    let named = |hosts| view.on.clone().unwrap_or_else(|| host_list(hosts, HOSTS));
    alike.into_iter().map(|(what, hosts)| (named(hosts), what.clone())).collect()
}

/// A template with the words that a `set` has written as a list, in place of `{{words(outputs.STEP.NAME)}}`.
fn spelled_out(template: &str, book: &Runbook) -> String {
    let mut text = template.to_owned();
    for step in book.own_steps() {
        let StepBody::Controller(action) = &step.body else { continue };
        for name in action.outputs() {
            if let Some(words) = action.data(name).and_then(items) {
                text = text.replace(&format!("{{{{words(outputs.{}.{name})}}}}", step.id.value), &words.join(" "));
            }
        }
    }
    text
}

/// The items of a list as templates, unless one is a list or a map.
fn items(list: &DataTemplate) -> Option<Vec<String>> {
    let DataTemplate::List(items) = list else { return None };
    let item = |item: &DataTemplate| match item {
        DataTemplate::Text(text) => Some(text.source().value.clone()),
        DataTemplate::Literal(value) => value.to_text(),
        DataTemplate::List(_) | DataTemplate::Map(_) => None,
    };
    items.iter().map(item).collect()
}

fn how(nested: &NestedStep<'_>, way: Option<&ConditionalWay<'_>>) -> Vec<String> {
    let NestedStep { step, around, view, .. } = nested;
    // the heading of a way has its condition
    let has_own_condition = |outer: &&Step| {
        outer.flow.for_each.as_ref().is_some_and(|each| each.items().is_none())
            || outer.when.iter().any(|condition| way.is_none_or(|way| !way.has_condition(condition)))
    };
    // a preview has a row for each item
    let innermost = around.iter().rev().find_map(|outer| outer.flow.for_each.as_ref());
    let each = if view.hosts.is_empty() { innermost.and_then(Expr::items).and_then(items) } else { None };
    let is_cleanup = around.windows(2).any(|pair| pair[0].flow.always.iter().any(|last| last.path == pair[1].path));
    let how = [
        (nested.is_conditional && around.iter().any(has_own_condition)).then(|| "if needed".to_owned()),
        step.flow.run_on.as_ref().map(|hosts| format!("runs on {}", hosts.words())),
        each.map(|items| format!("for each ITEM of {}", SketchScope::default().of(&items.join(", ")))),
        around.iter().any(|outer| outer.flow.rolling.is_some()).then(|| "in batches".to_owned()),
        around
            .iter()
            .find_map(|outer| outer.flow.repeat.as_ref())
            .map(|repeat| format!("up to {} times", repeat.at_most)),
        is_cleanup.then(|| "also after a failure".to_owned()),
        step.flow.terminal.then(|| "at your terminal".to_owned()),
        (step.changes_hosts() && !step.can_be_undone() && !step.is_undone_by_itself()).then(|| "no undo".to_owned()),
    ];
    how.into_iter().flatten().collect()
}

//! The steps that follow from an `inspect`: the outputs of each server, the targets, and the refusal.
//!
//! They are ordinary steps, so checks, `resume`, duties and reports need to know nothing more.

use std::sync::Arc;

use serde_json::{Map, Value as Json, json};

use super::model::{ReachPolicy, Step, StepBody};
use refloat_action::inspect::{InspectStep, InspectionShare};
use refloat_base::span::Span;
use refloat_template::DataTemplate;
use refloat_text::{self as text, Node, Sp, Tree};

impl Step {
    pub fn inspection(&self) -> Option<&InspectStep> {
        if let StepBody::Controller(action) = &self.body { action.inspection() } else { None }
    }
}

/// The steps that come directly after `step`, and the guard that refuses. `tree` is the step as it is written.
pub(super) fn followers(
    step: &mut Step,
    tree: &Tree,
    inspect: &Arc<InspectStep>,
    decode: &mut dyn FnMut(&Tree) -> Option<Step>,
) -> (Vec<Step>, Option<Step>) {
    // variables are usually made of what it finds
    step.surroundings.env.clear();
    let title = if inspect.again.is_some() { "Read the servers again" } else { "Read and compare the servers" };
    step.title.get_or_insert_with(|| title.to_owned());
    let id = &step.id.value;
    let step = &*step;
    let mut like = |written: Json, span: Span| {
        let mut own = text::from_json(&written, span);
        if let Node::Map(keys) = &mut own.value {
            keys.extend(tree.entries().iter().filter(|(key, _)| key.value == "when").cloned());
        }
        let hosts = step.hosts.clone();
        let surroundings = step.surroundings.clone();
        decode(&own).map(|new| Step { hosts, surroundings, ..new })
    };
    let mut next = Vec::new();
    if let Some(Sp { value: name, span }) = &inspect.each {
        let own = json!(format!("{{{{outputs.{id}.each[host.name]}}}}"));
        let share =
            InspectionShare { of: Arc::clone(inspect), own: DataTemplate::from_tree(&text::from_json(&own, *span)) };
        let new =
            like(json!({ "id": name, "title": "Keep what is known of each server", "set": { "own": own } }), *span);
        next.extend(new.map(|new| Step {
            body: StepBody::Controller(Arc::new(share)),
            hosts: step.hosts.clone().or(Some(inspect.servers.clone())),
            reach: if step.hosts.is_some() { step.reach } else { ReachPolicy::BestEffort },
            ..new
        }));
    }
    let target = |Sp { value: name, .. }: &Sp<String>| {
        let is_one = inspect.names.targets[name];
        let mut pick = json!({ "from": "all", "at_least": 0 });
        pick["where"] = format!("host.name {} outputs.{id}.targets.{name}", if is_one { "==" } else { "in" }).into();
        if is_one {
            pick["lowest"] = "host.name".into();
        }
        (name.clone(), pick)
    };
    let picks: Map<String, Json> = inspect.pick.iter().map(target).collect();
    if !picks.is_empty()
        && let Some(mut new) =
            like(json!({ "id": format!("{id}-hosts"), "title": "Choose the hosts", "pick": picks }), step.id.span)
        && let StepBody::Pick(picks) = &mut new.body
    {
        for (pick, name) in picks.iter_mut().zip(&inspect.pick) {
            (pick.name.span, pick.from) = (name.span, inspect.servers.clone());
        }
        next.push(new);
    }
    let safe = format!("outputs.{id}.safe");
    let fit = format!("outputs.{id}.fit");
    let message = format!("{{{{outputs.{id}.refusal}}}}");
    // a refusal that is about some servers fails on those
    let guards = match step.hosts {
        Some(_) => json!({ "that": safe, "message": message }),
        None => json!([
            { "every": { "hosts": inspect.servers.text(), "that": format!("{fit}[host.name]") }, "message": message },
            { "that": format!("outputs.{id}.fit_as_whole"), "message": message },
        ]),
    };
    let title = match inspect.way.as_deref() {
        Some("force") => "Is a forced quorum the way that loses least?",
        Some("fence") => "Can the cluster do without it?",
        Some("restore") => "Is a restore safe for these servers?",
        _ => "Is it safe to go on?",
    };
    let refusal = json!({ "id": format!("{id}-safe"), "title": title, "require": guards });
    (next, like(refusal, step.id.span))
}

/// Whether a step, as it is written, is an `inspect` that gives a step or a target of this name.
pub(super) fn gives(step: &Tree, key: &str, name: &str) -> bool {
    step.get("inspect").is_some_and(|inspect| match inspect.get(key).map(|given| &given.value) {
        Some(Node::List(names)) => names.iter().any(|given| given.text() == Some(name)),
        Some(given) => given.text() == Some(name),
        None => (key, name) == ("as", "server"),
    })
}

//! Describes a runbook for newcomers: its purpose, hosts, prompts, undo, and each step's commands and guards. Pure.

mod step;

use refloat_action::seconds;
use refloat_base::span::Span;
use refloat_inventory::Selector;
use refloat_runbook::{Gate, GateInput, OnFailure, Param, RiskLevel, Runbook, Step, StepBody, ValueType, as_typed};
use refloat_template::Value;
use refloat_view::{NamedText, RunbookView, StepLine};

use super::blast_radius::{asks_for_undo, blast_radius};
use super::part::default_hosts;
use super::procedure::{ScriptFiles, procedure, script_comment};
use super::target_resolver::{TargetResolver, names};

pub(super) use step::{how, named, set_by_params};

/// Describes a runbook, naming hosts where they are known.
pub fn describe<'a>(book: &'a Runbook, files: &ScriptFiles, targets: &mut dyn TargetResolver<'a>) -> RunbookView {
    let reach = blast_radius(&book.steps, targets);
    let hosts = book.targets.iter().map(|(name, target)| {
        let words = target.selector.words();
        let known = targets.hosts(&Selector::named(name, Span::NOWHERE));
        NamedText::new(name, known.map_or_else(|| words.clone(), |hosts| format!("{words}: {}", names(&hosts))))
    });
    let hosts = hosts.collect();
    let people = book.all_steps().into_iter().filter_map(|step| match &step.body {
        StepBody::Gate(gate) => Some(NamedText::new(&step.path, expected(gate))),
        _ => None,
    });
    let mut steps = Vec::new();
    step::describe(&book.steps, ("", None), 1, targets, &mut steps);
    for (step, view) in book.all_steps().into_iter().zip(&mut steps) {
        view.lines
            .extend(script_comment(book, step, files).map(|text| StepLine::Say(format!("The script says: {text}"))));
    }
    RunbookView {
        runbook: book.name.value.clone(),
        title: book.title.clone(),
        description: book.description.clone(),
        owner: book.owner.clone(),
        risk: book.risk.value.word(),
        risk_words: match book.risk.value {
            RiskLevel::ReadOnly => "it changes nothing",
            RiskLevel::Reversible => "its changes can be undone",
            RiskLevel::Destructive => {
                "some of its changes cannot be undone; it only runs after you confirm this exact plan"
            }
        },
        locks: book.lock.iter().map(|lock| lock.source().value.clone()).collect(),
        hosts,
        reach_words: reach.words(),
        reach,
        values: book.params.values().map(|param| NamedText::new(&param.name.value, value(param, targets))).collect(),
        required: book
            .params
            .values()
            .filter(|param| is_required(param))
            .map(|param| param.name.value.clone())
            .collect(),
        people: people.collect(),
        undo: undo(book),
        procedure: procedure(book, files, &steps),
        steps,
        outputs: book.outputs.iter().map(|(name, output)| NamedText::new(name, output.words())).collect(),
        past: Vec::new(),
    }
}

fn is_required(param: &Param) -> bool {
    let hosts = if param.limits.kind.is_target() { default_hosts(param) } else { None };
    param.default.is_none() && hosts.is_none() && !param.limits.optional
}

/// Describes a param: its type, limits, sources and purpose.
fn value(param: &Param, targets: &dyn TargetResolver<'_>) -> String {
    let limits = &param.limits;
    let kind = match (limits.kind.value, &limits.values) {
        (ValueType::Host, None) => "a host".to_owned(),
        (ValueType::Hosts, None) => "hosts".to_owned(),
        (ValueType::Secret, None) => "a secret".to_owned(),
        _ => limits.in_words(),
    };
    let of = param.of.as_ref().map(|of| format!(" of {}", of.words())).unwrap_or_default();
    let bound = |word: &str, bound: Option<f64>| bound.map(|n| format!(", {word} {n}")).unwrap_or_default();
    let default = match (&param.default, if limits.kind.is_target() { default_hosts(param) } else { None }) {
        (Some(_), Some(hosts)) => format!("default {}", targets.whom(&hosts)),
        (Some(tree), None) => format!("default `{}`", as_typed(&Value::as_written(tree))),
        (None, _) if is_required(param) => "required".to_owned(),
        (None, _) => "optional".to_owned(),
    };
    let env = param.env.as_ref().map(|env| format!(", or set {env}")).unwrap_or_default();
    let from = param.from.as_ref().map_or("", |_| ", or read from its `from`");
    let about = param.description.as_ref().map(|about| format!(". {}", about.trim())).unwrap_or_default();
    let example = param.example.as_ref().map(|example| format!(". For example `{example}`")).unwrap_or_default();
    let min = bound("at least", limits.min);
    let max = bound("at most", limits.max);
    format!("{kind}{of}{min}{max}; {default}{env}{from}{about}{example}")
}

/// Summarizes the input that a gate expects from the operator.
fn expected(gate: &Gate) -> String {
    let what = match &gate.wants {
        GateInput::Consent(None) => "type `yes` to confirm".to_owned(),
        GateInput::Consent(Some(text)) => format!("type `{}` to confirm", text.source().value),
        GateInput::Answer { .. } => {
            let (values, default) = gate.wants.as_written().unwrap_or_default();
            let default = default.map(|value| format!(", default `{value}`"));
            format!("answer with {values}{}", default.unwrap_or_default())
        }
        GateInput::Deed => "do this by hand, then type `done`".to_owned(),
    };
    let deadline = gate.deadline.map(|deadline| format!(", within {}", seconds(deadline)));
    format!("{}{}", gate.with_terms(&what), deadline.unwrap_or_default())
}

/// Lists the steps that a failure undoes, and those that it does not.
fn undo(book: &Runbook) -> Vec<String> {
    let all = book.all_steps();
    let mut left: Vec<&Step> = all.iter().copied().filter(|step| step.changes_hosts()).collect();
    if left.is_empty() {
        return vec!["There is nothing to undo.".to_owned()];
    }
    let list = |steps: &[&Step]| steps.iter().map(|step| step.path.as_str()).collect::<Vec<_>>().join(", ");
    let groups = all.iter().filter_map(|step| Some((step.path.as_str(), step.on_failure.as_ref()?.value)));
    let mut words = Vec::new();
    for (scope, on_failure) in groups.chain([("", book.on_failure)]).filter(|(_, then)| asks_for_undo(*then)) {
        let within = |step: &&Step| {
            let inside = |rest: &str| scope.is_empty() || rest.is_empty() || rest.starts_with('/');
            step.can_be_undone() && step.path.strip_prefix(scope).is_some_and(inside)
        };
        let (mut undone, rest): (Vec<&Step>, Vec<&Step>) = left.into_iter().partition(within);
        left = rest;
        undone.reverse();
        if undone.is_empty() {
            continue;
        }
        let scope = if scope.is_empty() { "the run" } else { scope };
        let how = if on_failure == OnFailure::Ask { "you are asked whether to undo" } else { "this is undone" };
        words.push(format!("When {scope} fails, {how}, newest first: {}.", list(&undone)));
    }
    let (kept, for_good): (Vec<&Step>, Vec<&Step>) = left.into_iter().partition(|step| step.can_be_undone());
    // its author has said that such steps need none
    let lack = if book.risk.value == RiskLevel::Reversible { "Without an undo" } else { "Cannot be undone" };
    for (said, steps) in [("Not undone when a later step fails", kept), (lack, for_good)] {
        if !steps.is_empty() {
            words.push(format!("{said}: {}.", list(&steps)));
        }
    }
    words
}

//! Static analysis of string values: the possible values of a name, and whether it ends with a newline.

use crate::{ANSWER, Gate, GateInput, Step, StepBody, ValueLimits, ValueType};
use refloat_action::probe::{ParseFormat, Probe, ProbeKind};
use refloat_base::nearest::nearest;
use refloat_template::{EvalError, EvalErrorKind, Expr, PossibleValues, RefBase, Reference, TemplateProblem, Value};

use super::names::{Known, NameScope, Wrong};

const OUTCOMES: &[&str] =
    &["ok", "changed", "skipped", "refused", "failed", "timed_out", "unreachable", "cancelled", "unknown"];
const STATES: &[&str] = &["running", "stopped", "absent"];
const LOG_STATES: &[&str] = &["read", "empty", "damaged", "unknown"];
const KINDS: &[&str] = &["file", "directory", "link", "socket", "fifo", "block special file", "character special file"];

/// The path of a reference; of one into a host, from that host on.
fn path(reference: &Reference) -> Vec<&str> {
    let path: Vec<&str> = reference.path.iter().map(String::as_str).collect();
    match (&reference.base, path.as_slice()) {
        (RefBase::Local, _) => Vec::new(),
        (RefBase::Root, ["targets", _, _, rest @ ..]) => rest.to_vec(),
        _ => path,
    }
}

fn gathered<'a>(step: &'a Step, name: &str) -> Option<&'a Probe> {
    if let StepBody::Gather(probes) = &step.body { probes.get(name) } else { None }
}

/// A comparison with a string that the value never has: with `!=`, it is always true.
pub(super) fn can_be_equal(reference: &Reference, known: &Known<'_>, place: &NameScope) -> Result<(), Wrong> {
    reference.equals.iter().try_for_each(|literal| can_be(reference, literal, known, place))
}

fn can_be(reference: &Reference, literal: &str, known: &Known<'_>, place: &NameScope) -> Result<(), Wrong> {
    let choices = choices(&path(reference), literal, known, place);
    let Some(choices) = choices.filter(|choices| !choices.is_empty() && choices.iter().all(|one| one != literal))
    else {
        return Ok(());
    };
    let help = match nearest(literal, choices.iter().map(String::as_str)) {
        Some(near) => format!("did you mean \"{near}\"?"),
        None => format!("it is one of: {}", choices.join(", ")),
    };
    let message = format!("`{}` is never \"{literal}\"", reference.dotted());
    Err(Wrong::new("never-equal", message).help(help))
}

/// All strings that a path can lead to, if that is known.
fn choices(path: &[&str], literal: &str, known: &Known<'_>, place: &NameScope) -> Option<Vec<String>> {
    let runbook = known.runbook();
    let all = |words: &[&str]| Some(words.iter().map(|word| (*word).to_owned()).collect());
    let listed = |limits: &ValueLimits| {
        Some(limits.values.as_ref()?.iter().filter_map(Value::as_str).map(str::to_owned).collect::<Vec<_>>())
    };
    let of_probe = |field: &str| match field {
        "state" => all(STATES),
        "kind" => all(KINDS),
        "mode" => Some(vec![format!("{literal:0>4}")]),
        _ => None,
    };
    match path {
        ["outcomes", _] => all(OUTCOMES),
        ["run", "mode"] => all(&["run", "check", "plan"]),
        ["params", name] => listed(&runbook.params.get(*name)?.limits),
        ["vars", name] => listed(&runbook.vars.get(*name)?.limits),
        // only a service has `pid` beside its state
        ["result", "state"] if place.sorts.contains_key("state") && !place.sorts.contains_key("pid") => all(LOG_STATES),
        ["result", field] if place.sorts.contains_key(field) => of_probe(field),
        ["outputs", step, ANSWER] => match &runbook.step(step)?.body {
            StepBody::Gate(Gate { wants: GateInput::Answer { limits, .. }, .. }) => listed(limits),
            _ => None,
        },
        ["outputs", step, name, field] => {
            let probe = gathered(runbook.step(step)?, name).filter(|probe| probe.value.is_none())?;
            match probe.kind {
                ProbeKind::Service(_) | ProbeKind::Path(_) => of_probe(field),
                ProbeKind::Fact(_) if *field == "state" => all(LOG_STATES),
                _ => None,
            }
        }
        _ => None,
    }
}

/// A problem of a text, unless it is about a value in code whose type or `values` make it harmless there.
pub(super) fn judged(problem: &TemplateProblem, known: &Known<'_>) -> Option<TemplateProblem> {
    let Some(value) = &problem.unless else { return Some(problem.clone()) };
    let danger = value.danger(&|path| possible(path, known))?;
    Some(TemplateProblem { help: danger.help().or_else(|| problem.help.clone()), ..problem.clone() })
}

/// All that a path can lead to, if its declaration limits that.
fn possible(path: &[&str], known: &Known<'_>) -> Option<PossibleValues> {
    let runbook = known.runbook();
    let of_limits = |limits: &ValueLimits| match (&limits.values, limits.kind.value) {
        (Some(values), _) => values.iter().map(Value::to_text).collect::<Option<_>>().map(PossibleValues::Texts),
        (None, ValueType::Int | ValueType::Float | ValueType::Size) => {
            Some(PossibleValues::Number { may_be_negative: limits.min.is_none_or(|min| min < 0.0) })
        }
        (None, ValueType::Bool) => Some(PossibleValues::Texts(vec![true.to_string(), false.to_string()])),
        _ => None,
    };
    let parsed = |parse: Option<&ParseFormat>| {
        matches!(parse, Some(ParseFormat::Int | ParseFormat::Float))
            .then_some(PossibleValues::Number { may_be_negative: true })
    };
    match path {
        ["index"] => Some(PossibleValues::Number { may_be_negative: false }),
        ["params", name] => of_limits(&runbook.params.get(*name)?.limits),
        ["vars", name] => of_limits(&runbook.vars.get(*name)?.limits),
        ["outputs", step, name] => {
            let step = runbook.step(step).filter(|step| !step.outputs.contains_key(*name))?;
            match (&step.body, gathered(step, name)) {
                (StepBody::Gate(Gate { wants: GateInput::Answer { limits, .. }, .. }), _) => of_limits(limits),
                (_, Some(probe)) => {
                    parsed(if probe.value.is_none() && probe.invoked().is_some() { probe.parse.as_ref() } else { None })
                }
                _ => parsed(if *name == "value" { step.parse.as_ref() } else { None }),
            }
        }
        _ => None,
    }
}

/// Whether a param is a path, or has a `/` in its default or its example.
pub(super) fn has_slash(reference: &Reference, known: &Known<'_>) -> bool {
    let ["params", name] = path(reference)[..] else { return false };
    known.runbook().params.get(name).is_some_and(|param| {
        let default = param.default.as_ref().and_then(|default| default.value.text());
        param.limits.kind.value == ValueType::Path
            || default.into_iter().chain(param.example.as_deref()).any(|value| value.contains('/'))
    })
}

/// Suggests a fix for a field access on an action's raw text: `parse` puts its result into `value`.
pub(super) fn parsed_instead(error: &EvalError, known: &Known<'_>) -> Option<String> {
    let EvalErrorKind::NoFields { path, segment, .. } = &*error.kind else { return None };
    let (owner, _) = path.rsplit_once('.').filter(|(_, field)| matches!(*field, "body" | "stdout"))?;
    let is_action = |id| known.runbook().step(id).is_some_and(|step| matches!(step.body, StepBody::Action(_)));
    (owner == "result" || owner.strip_prefix("outputs.").is_some_and(is_action))
        .then(|| format!("write `{owner}.value.{segment}`: `value` is what `parse: json` makes of the text"))
}

/// Suggests a fix for a reference to output that still has its final newline.
pub(super) fn without_newline(reference: &Reference, known: &Known<'_>) -> Option<String> {
    let ["outputs", step, name] = path(reference)[..] else { return None };
    let step = known.runbook().step(step)?;
    let written = reference.dotted();
    let named = step.outputs.get(name).or_else(|| gathered(step, name)?.value.as_ref());
    let is_run = step.body.key() == "run";
    match (name, named.map(Expr::source).map(|source| source.trim())) {
        (_, Some("result.stdout")) => Some(format!("keep `result.value` as `{name}`, instead of `result.stdout`")),
        ("stdout", None) if is_run && step.parse.is_none() => {
            Some(format!("write `{}value`", written.strip_suffix("stdout")?))
        }
        ("stdout", None) if is_run => Some(format!("write `trim({written})`, or use the parsed `value`")),
        ("stderr", None) if is_run => Some(format!("write `trim({written})`")),
        _ => None,
    }
}

//! Reports reading the outputs or the outcome of a step in a way that does not give what the author expects.

use crate::{OnFailure, ReachPolicy, Runbook, Step, StepBody};
use refloat_action::RerunEffect;
use refloat_base::diag::Diagnostic;
use refloat_base::span::{Sources, Span};
use refloat_template::{Expr, RefBase, Reference};

/// Checks one reference of the step at the path `reader`.
pub(super) fn slip(
    reference: &Reference,
    book: &Runbook,
    reader: &str,
    sources: &Sources,
    at: impl Fn() -> Span,
) -> Option<Diagnostic> {
    let [root, id, ..] = reference.path.as_slice() else { return None };
    if root != "outcomes" && root != "outputs" {
        return None;
    }
    let steps = book.own_steps();
    let step = steps.iter().find(|step| step.id.value == *id)?;
    let dead = if root == "outcomes" { never(reference, step, book, sources, at()) } else { None };
    dead.or_else(|| {
        let is_of_hosts = reference.base == RefBase::Root && step.hosts.is_some();
        let reader = steps.iter().find(|other| is_of_hosts && other.path == reader)?;
        shared(step, &steps, reader).or_else(|| shared_by_pick(step, &steps, reader))
    })
}

/// A comparison with an outcome that the step cannot have when a later step reads it.
fn never(reference: &Reference, step: &Step, book: &Runbook, sources: &Sources, at: Span) -> Option<Diagnostic> {
    let possible = outcomes(step, book)?;
    let literal = reference.equals.iter().find(|literal| !possible.contains(&literal.as_str()))?;
    // a list such as `["ok", "changed"]` can still match
    if reference.equals.iter().any(|other| possible.contains(&other.as_str())) {
        return None;
    }
    // `!= "failed"` is needless then, but does what it says
    let behind = sources.get(at.source).text.get(at.end as usize..).unwrap_or_default();
    if literal == "failed" && behind.trim_start().starts_with("!=") {
        return None;
    }
    let id = &step.id.value;
    let help = match literal.as_str() {
        "ok" => format!("`{id}` acts each time, so it is \"changed\" when it has succeeded"),
        "changed" => format!("`{id}` changes nothing, so it is \"ok\" when it has succeeded"),
        "skipped" => format!("a host that skips `{id}` has no outcome: write `empty(outcomes.{id})`"),
        "failed" => format!("a failure of `{id}` ends the run; set `on_failure: continue` on it"),
        _ => "every failure on a host is \"failed\"".to_owned(),
    };
    let message = format!("`{}` is never \"{literal}\" here", reference.dotted());
    Some(Diagnostic::warning("never-outcome", at, message).help(help))
}

/// The outcomes that an action or a `gather` can have on a host.
fn outcomes(step: &Step, book: &Runbook) -> Option<Vec<&'static str>> {
    let effect = match &step.body {
        StepBody::Action(action) => action.effect(),
        StepBody::Gather(_) => RerunEffect::Reads,
        _ => return None,
    };
    // `run` reports a change whenever it runs
    let always_acts = (effect == RerunEffect::Once || step.body.key() == "run") && step.done_when.is_empty();
    let goes_on = |step: &Step| {
        step.flow.tolerate.is_some()
            || step.reach != ReachPolicy::Required
            || !step.flow.always.is_empty()
            || step.on_failure.as_ref().is_some_and(|on_failure| on_failure.value != OnFailure::Stop)
    };
    let may_fail = goes_on(step) || book.on_failure != OnFailure::Stop || book.around(step).into_iter().any(goes_on);
    let all = [("ok", !always_acts), ("changed", effect != RerunEffect::Reads), ("failed", may_fail)];
    Some(all.into_iter().filter(|(_, can)| *can).map(|(word, _)| word).collect())
}

/// Any host reads the outputs of a step that ran on one host. Under a `when`, that depends on the day.
fn shared(step: &Step, steps: &[&Step], reader: &Step) -> Option<Diagnostic> {
    let with_groups = |inner: &Step| {
        let path = inner.path.clone();
        steps.iter().filter(move |other| !other.when.is_empty() && (other.path == path || other.encloses(&path)))
    };
    // the `when` of a leaf leaves its other hosts without outputs, and shares nothing
    let narrows = |other: &&&Step| {
        matches!(other.body, StepBody::Group(_) | StepBody::Use(_))
            && other.hosts.as_ref().is_some_and(|hosts| !hosts.is_one() && step.hosts.as_ref() == Some(hosts))
    };
    let is_own = |when: &&Expr| with_groups(reader).any(|other| other.when.contains(when));
    let decides =
        |group: &&Step| group.when.iter().find(|when| is_of_host(when) && !is_own(when)).map(|when| when.source().span);
    let (group, when) = with_groups(step).filter(narrows).find_map(|group| Some((&group.id.value, decides(group)?)))?;
    let message = format!("`{}` may read the outputs that `{group}` has on another host", reader.id.value);
    let warning = Diagnostic::warning("shared-by-when", reader.id.span, message)
        .and(when, "if just one host passes, all hosts read its outputs")
        .help("to share them, choose that host with `pick`; else move the `when` to the steps inside, or add it here");
    Some(warning)
}

/// The same for a `pick` that may choose one host or several, and a reader on all its candidates.
fn shared_by_pick(step: &Step, steps: &[&Step], reader: &Step) -> Option<Diagnostic> {
    let name = step.hosts.as_ref()?.single_name()?;
    let pick =
        steps.iter().flat_map(|one| one.picks()).find(|pick| pick.name.value == name && pick.amount.holds(2, 3))?;
    let when = pick.r#where.iter().find(|when| is_of_host(when))?;
    let mut around = steps.iter().filter(|one| one.path == reader.path || one.encloses(&reader.path));
    let is_narrowed = around.any(|one| one.when.contains(when));
    if is_narrowed || reader.hosts.as_ref()?.text() != pick.from.text() {
        return None;
    }
    let message = format!("`{}` may read the results that `{}` has on another host", reader.id.value, step.id.value);
    let warning = Diagnostic::warning("shared-by-when", reader.id.span, message)
        .and(when.source().span, "if just one host is picked, all hosts read its results")
        .help(format!("write `hosts: {name}` here; to share them, pick with `exactly: 1`"));
    Some(warning)
}

fn is_of_host(when: &Expr) -> bool {
    let roots = when.references().iter().filter(|read| read.base == RefBase::Root).filter_map(|read| read.path.first());
    roots.into_iter().any(|root| matches!(root.as_str(), "vars" | "host" | "outputs" | "outcomes"))
}

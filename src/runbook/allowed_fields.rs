//! Checks which fields a step may have beside its action. A field without effect is an error with a suggested fix, because its
//! author relies on it.

use refloat_action::RerunEffect;
use refloat_base::diag::Diagnostics;
use refloat_base::span::Span;
use refloat_inventory::HostName;
use refloat_text::{self as text, Tree};

use super::model::{Step, StepBody};

/// Refuses fields that have no effect on this step, or a harmful one. `each` is the loop around it, and `tolerate` where it
/// or a group around it says that hosts may fail.
pub(super) fn check(step: &Step, tree: &Tree, each: Option<(&str, Span)>, tolerate: Option<Span>, diags: &Diagnostics) {
    let at = |key: &str| text::key_span(tree, key);
    let group = matches!(step.body, StepBody::Group(_));
    if let (true, Some(span)) = (group, at("parallel")) {
        diags
            .error("not-on-group", span, "`parallel` cannot be used on a group")
            .help("set `parallel` on the steps, or `rolling` on the group");
    }
    if let (false, Some(span)) = (group, at("always")) {
        diags
            .error("only-on-group", span, "`always` can only be used on a group")
            .help("put this step below `steps:`, and `always:` beside `steps:`");
    }
    if let (false, Some(span)) = (group, at("parallel_steps")) {
        diags
            .error("only-on-group", span, "`parallel_steps` can only be used on a group")
            .help("put the steps below `steps:`, and `parallel_steps: true` beside `steps:`");
    }
    one_loop(step, tree, each, diags);
    let touches = matches!(
        step.body,
        StepBody::Action(_) | StepBody::Gather(_) | StepBody::Judge(..) | StepBody::Wait(_) | StepBody::Group(_)
    );
    let of_hosts = ["run_on", "rolling", "parallel", "tolerate"].into_iter().filter_map(|key| Some((key, at(key)?)));
    for (key, span) in of_hosts {
        if touches && step.hosts.is_none() {
            let message = format!("`{key}` needs `hosts`");
            diags.error("no-hosts", span, message).help("add `hosts:` to the step");
        }
    }
    if let (StepBody::Use(_), Some((key, outer))) = (&step.body, each) {
        let message = format!("`use` cannot be inside a `{key}`");
        let help = match key {
            "repeat" => "set `repeat` in the used runbook",
            _ => "pass the list as a param of type `list`, and loop in the used runbook",
        };
        diags.error("not-on-this", step.id.span, message).and(outer, "the loop").help(help);
    }
    if let (StepBody::Action(_), Some(watch), Some(span)) = (&step.body, &step.watch, tolerate) {
        let message = "`watch` cannot be used with `tolerate`";
        let help = format!("move `watch` to a step of its own after this one, with `since: {}`", step.id.value);
        diags.error("not-on-this", watch.span, message).and(span, "hosts may fail here").help(help);
    }
    cwd(step, diags);
    without_effect(step, tree, diags);
    if let (true, Some(span)) = (step.show && step.sensitive, at("show")) {
        diags.error("not-together", span, "a `sensitive` step shows nothing").help("remove `show` or `sensitive`");
    }
    if let Some(span) = at("retry") {
        retry(step, span, diags);
    }
}

/// The keys by which a step runs more than once, and where they are.
pub(super) fn loops(tree: &Tree) -> impl Iterator<Item = (&'static str, Span)> {
    ["for_each", "repeat"].into_iter().filter_map(|key| Some((key, text::key_span(tree, key)?)))
}

/// A unit has one item, so a step is in one loop at most. Batches are no items, and belong around a loop.
fn one_loop(step: &Step, tree: &Tree, around: Option<(&str, Span)>, diags: &Diagnostics) {
    let at = |key: &str| text::key_span(tree, key);
    let mut all = around.into_iter().chain(loops(tree).map(|(key, span)| -> (&str, Span) { (key, span) }));
    if let (Some((outer, first)), Some((inner, second))) = (all.next(), all.next()) {
        let message = if inner == outer { format!("nested `{inner}`") } else { format!("`{inner}` inside `{outer}`") };
        let help = match (outer, inner) {
            ("for_each", "for_each") => "build one list with a `set` step, and loop over it",
            _ => "keep one loop: in `repeat`, `index` can choose from a list; `retry` and `wait` work in any loop",
        };
        diags.error("for-each-inside", second, message).and(first, "the outer loop").help(help);
    }
    let help = "to finish one batch before the next, put this step into a group, and set `hosts` and `rolling` there";
    if let (Some(_), Some(span)) = (at("repeat"), at("rolling")) {
        diags.error("not-together", span, "`rolling` cannot be used with `repeat`").help(help);
    } else if let (Some(each), Some(span)) = (at("for_each"), at("rolling"))
        && step.and_inside().iter().any(|inner| inner.changes_hosts())
    {
        diags
            .warning("items-before-batches", span, "the first item goes through all batches before the second starts")
            .and(each, "the outer loop")
            .help(format!("{help}; to finish one item before the next, set `for_each` on that group instead"));
    }
    if let (Some(_), Some(span)) = (at("repeat"), at("done_when")) {
        diags
            .error("not-together", span, "`done_when` cannot be used with `repeat`")
            .help("to skip all rounds where it holds already, put this step into a group, and set `done_when` there");
    }
}

/// Only on the controller is there a folder for a `cwd` to be relative to.
fn cwd(step: &Step, diags: &Diagnostics) {
    let Some(cwd) = &step.surroundings.cwd else { return };
    let may_be_relative = match step.flow.run_on.as_ref().or(step.hosts.as_ref()) {
        Some(hosts) if hosts.single_name() == Some(HostName::CONTROLLER) => true,
        Some(_) if matches!(step.body, StepBody::Action(_)) => false,
        _ => step.probes().is_empty(),
    };
    if diags.has_errors_within(cwd.source().span) {
        return;
    }
    if may_be_relative && !cwd.source().starts_with('~') {
        refloat_action::check_written_path(cwd.source(), diags);
    } else {
        refloat_action::absolute([cwd], diags);
    }
}

/// Whether a second attempt is harmless.
fn retry(step: &Step, span: Span, diags: &Diagnostics) {
    let harmless = match &step.body {
        StepBody::Action(action) => action.effect() != RerunEffect::Once || !step.done_when.is_empty(),
        StepBody::Gather(_) => true,
        _ => {
            let message = format!("`retry` cannot be used with `{}`", step.body.key());
            diags.error("not-on-this", span, message).help("use `wait` for guards that hold later");
            return;
        }
    };
    if !harmless {
        let message = format!("retrying `{}` could apply it twice", step.body.key());
        let help = match step.body.key() {
            "run" => "add `done_when:`, or set `idempotent: true` in `run` if the command can safely run twice",
            "http" => "add `done_when:`, or set `idempotent: true` in `http` if the request can safely be sent twice",
            _ => "add `done_when:` with a guard that holds once it is done",
        };
        diags.error("retry-once", span, message).help(help);
    }
}

const GOES_ON: &str = "remove it: a look shows each failure and goes on; `gather` is strict";

/// The keys of a `gather` that a look cannot have, each with what to write instead.
const NOT_ON_LOOK: [(&str, &str); 6] = [
    ("on_failure", GOES_ON),
    ("reach", GOES_ON),
    ("retry", GOES_ON),
    ("tolerate", GOES_ON),
    ("show", "remove it: a look is always shown"),
    ("sensitive", "read a secret with `gather`, which need not show it"),
];

/// Records the fields of a step that mean nothing for what it does.
fn without_effect(step: &Step, tree: &Tree, diags: &Diagnostics) {
    // what it does could not be understood
    if matches!(&step.body, StepBody::Group(members) if members.is_empty()) {
        return;
    }
    if step.body.is_look() {
        let all = NOT_ON_LOOK.into_iter().filter_map(|(key, help)| Some((key, text::key_span(tree, key)?, help)));
        all.for_each(|(key, span, help)| refuse(step, key, span, Some(help), diags));
    }
    for (key, fits, help) in fields(step) {
        if let (false, Some(span)) = (fits, text::key_span(tree, key)) {
            refuse(step, key, span, help, diags);
        }
    }
    if let Some(part) = part_in(step) {
        for key in ["sudo", "cwd", "timeout", "idle_timeout", "give_up_after", "run_on"] {
            if let Some(span) = text::key_span(tree, key) {
                diags
                    .warning(
                        "not-passed-on",
                        span,
                        format!("`{key}` does not apply to the steps of `{}`", part.id.value),
                    )
                    .label("applies to the other steps of the group")
                    .and(part.id.span, "this runbook has its own settings")
                    .help("set it in the used runbook; `defaults` applies to all of its steps");
            }
        }
    }
}

/// The first part among the steps of a group.
fn part_in(step: &Step) -> Option<&Step> {
    let StepBody::Group(members) = &step.body else { return None };
    members
        .iter()
        .find_map(|member| if matches!(member.body, StepBody::Use(_)) { Some(member) } else { part_in(member) })
}

fn refuse(step: &Step, key: &str, span: Span, help: Option<&str>, diags: &Diagnostics) {
    let instead = match &step.body {
        StepBody::Use(_) => "set it in the used runbook; `defaults` applies to all of its steps",
        StepBody::Group(_) => "set it on the steps of the group",
        _ => "remove it",
    };
    let message = format!("`{key}` cannot be used with `{}`", step.body.key());
    diags.error("not-on-this", span, message).help(help.unwrap_or(instead));
}

/// Each field, whether it means something here, and what to write instead where there is more to say.
fn fields(step: &Step) -> Vec<(&'static str, bool, Option<&'static str>)> {
    let body = &step.body;
    let action = matches!(body, StepBody::Action(_));
    let group = matches!(body, StepBody::Group(_));
    let part = matches!(body, StepBody::Use(_));
    let asks = matches!(body, StepBody::Gather(_) | StepBody::Judge(..) | StepBody::Wait(_) | StepBody::Watch);
    let gate = matches!(body, StepBody::Gate(_));
    let around = !step.done_when.is_empty() || !step.verify.is_empty() || step.flow.repeat.is_some();
    let surrounded = action || asks || group || (gate && around);
    let goes_over_hosts =
        action || matches!(body, StepBody::Gather(_) | StepBody::Judge(..) | StepBody::Wait(_)) || group;
    let in_group = |what: &'static str| part.then_some(what);
    vec![
        ("sudo", surrounded || step.inspection().is_some(), None),
        ("env", surrounded || part, None),
        ("cwd", surrounded, None),
        ("timeout", action || gate || group, time(body)),
        (
            "idle_timeout",
            (action && body.key() == "run") || step.transfer().is_some() || group,
            Some("only `run` and `copy` have an `idle_timeout`; every action has a `timeout`"),
        ),
        ("give_up_after", action || group || matches!(body, StepBody::Wait(_) | StepBody::Watch), None),
        ("parse", action && ["run", "http"].contains(&body.key()), Some(parse(body))),
        (
            "show",
            body.key() == "run" || matches!(body, StepBody::Gather(_)),
            Some("set it on a `run` or `gather` step; a `note` shows any value"),
        ),
        ("clears_within", step.is_symptom(), Some("set it on a step with `symptom`")),
        ("outputs", action, outputs(body)),
        ("undo", action || (group && step.undo.is_auto()), None),
        ("no_return", action || group || part, Some("set it on the action that cannot be undone")),
        ("backed_up", action, Some("set it on the action that makes the backup")),
        ("sensitive", !group && !part && step.inspection().is_none() && step.ending().is_none(), None),
        (
            "reach",
            action || asks || group || gate,
            in_group("put this step into a group, and set `hosts` and `reach` there"),
        ),
        ("run_on", goes_over_hosts, None),
        ("rolling", goes_over_hosts, in_group("put this step into a group, and set `hosts` and `rolling` there")),
        ("parallel", goes_over_hosts, None),
        ("tolerate", goes_over_hosts, in_group("put this step into a group, and set `hosts` and `tolerate` there")),
        (
            "for_each",
            !part && !matches!(body, StepBody::Pick(_)) && step.inspection().is_none() && step.ending().is_none(),
            Some(if part {
                "pass the list as a param of type `list`, and loop in the used runbook"
            } else if step.ending().is_some() {
                "remove it; to ask about the items, write `when: LIST.any(x => …)`"
            } else {
                "remove it; a step picks its targets once"
            }),
        ),
        ("repeat", action || group || gate || matches!(body, StepBody::Gather(_)), Some(repeat(body))),
    ]
}

fn repeat(body: &StepBody) -> &'static str {
    match body {
        StepBody::Use(_) => "set it in the used runbook",
        StepBody::Judge(..) | StepBody::Wait(_) | StepBody::Watch => {
            "write `wait: { within: 1m, until: … }` to ask again"
        }
        _ => "put this step into a group, and set `repeat` there",
    }
}

fn time(body: &StepBody) -> Option<&'static str> {
    match body {
        StepBody::Gather(_) | StepBody::Judge(..) => Some("set `timeout` on the probe"),
        StepBody::Wait(_) => Some("set `within` in `wait`, and `timeout` on its probes"),
        StepBody::Watch => Some("set `within` in `watch`"),
        _ => None,
    }
}

fn parse(body: &StepBody) -> &'static str {
    match body {
        StepBody::Gather(_) | StepBody::Judge(..) | StepBody::Wait(_) => "set it on the probe",
        _ => "remove it; only `run` and `http` have output to parse",
    }
}

fn outputs(body: &StepBody) -> Option<&'static str> {
    match body {
        StepBody::Gather(_) => Some("each probe is an output already; `value` chooses a part of its result"),
        StepBody::Use(_) => Some("declare them under `outputs` of the used runbook"),
        StepBody::Judge(..) | StepBody::Wait(_) => Some("save values with a `gather` step"),
        _ => None,
    }
}

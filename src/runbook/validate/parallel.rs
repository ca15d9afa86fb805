//! `parallel_steps`: rejects steps that cannot run concurrently. The name checks reject references between parallel steps.

use crate::{OnFailure, Step, StepBody};
use refloat_base::diag::Diagnostics;

/// Logs that may be followed at once. A connection has three channels for bulk data, and one must stay free for output.
const WATCHES: usize = 2;

/// Checks the outermost groups with `parallel_steps` among these steps.
pub(super) fn check(steps: &[Step], diags: &Diagnostics) {
    for step in steps {
        match &step.body {
            StepBody::Group(members) if step.flow.parallel_steps => group(step, members, diags),
            StepBody::Group(members) => check(members, diags),
            _ => {}
        }
        check(&step.flow.always, diags);
    }
}

fn group(group: &Step, members: &[Step], diags: &Diagnostics) {
    for step in members.iter().flat_map(Step::and_inside) {
        let Some((what, help)) = obstacle(step) else { continue };
        diags
            .error("not-parallel", step.id.span, format!("`{what}` cannot be used inside `parallel_steps`"))
            .and(group.id.span, "the steps of this group run at the same time")
            .help(help);
    }
    let found: usize = members.iter().map(watches).sum();
    if found > WATCHES {
        let message = format!("expected at most {WATCHES} watches at the same time, found {found}");
        let help = format!("make each `watch` a step of its own after the group, with `since: {}`", group.id.value);
        diags.error("not-parallel", group.id.span, message).help(help);
    }
}

/// The feature that keeps a step from running in parallel, and a suggested fix.
fn obstacle(step: &Step) -> Option<(&'static str, &'static str)> {
    let (of_part, failure) = match &step.body {
        StepBody::Use(uses) => (
            uses.book.as_ref().map(|book| book.on_failure),
            "set `on_failure: stop` on this step, and this `on_failure` on the group: it acts when all steps have ended",
        ),
        _ => (None, "set it on the group: it acts when all steps have ended"),
    };
    let key = step.body.key();
    match (&step.body, step.on_failure.as_ref().map(|written| written.value).or(of_part)) {
        _ if key == "follow" => Some((key, "move it before the group: the other steps would not wait for it")),
        _ if step.flow.terminal => Some(("terminal", "move it before or after the group: it needs the terminal alone")),
        (StepBody::Gate(_), _) => {
            Some((key, "move it before or after the group: the other steps would not wait for it"))
        }
        (StepBody::Pick(_), _) => {
            Some((key, "move it before or after the group, so that all steps see the same targets"))
        }
        (StepBody::Action(action), _) if action.restarts_host() => {
            Some((key, "move it before or after the group: it would kill other steps on its hosts"))
        }
        (_, Some(OnFailure::Undo)) => Some(("on_failure: undo", failure)),
        (_, Some(OnFailure::Ask)) => Some(("on_failure: ask", failure)),
        _ if step.flow.rolling.as_ref().is_some_and(|rolling| rolling.confirm_after.is_some()) => {
            Some(("confirm_after", "set `rolling` on the group: the other steps would not wait for the answer"))
        }
        _ => None,
    }
}

/// The most watches that run at once in a step.
fn watches(step: &Step) -> usize {
    let members = step.members().iter().map(watches);
    let inside = if step.flow.parallel_steps { members.sum() } else { members.max().unwrap_or(0) };
    step.flow.always.iter().map(watches).fold(inside + usize::from(step.watch.is_some()), usize::max)
}

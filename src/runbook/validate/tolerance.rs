//! Finds a change that cannot be undone on a host whose failure was tolerated. Such a host leaves only its group.

use crate::{Runbook, Step};
use refloat_base::diag::Diagnostics;
use refloat_inventory::Selector;

pub(super) fn check(runbook: &Runbook, diags: &Diagnostics) {
    let steps = runbook.own_steps();
    for (n, step) in steps.iter().enumerate().filter(|(_, step)| step.flow.tolerate.is_some()) {
        let later = steps[n + 1..].iter().filter(|later| share_hosts(step, later) && !is_left(runbook, step, later));
        // a guard stops the run for that host
        let mut unguarded = later.take_while(|later| later.own_guards().is_empty());
        if let Some(change) = unguarded.find(|later| later.is_irreversible() && !chooses(runbook, later)) {
            let first = &step.id.value;
            let then = &change.id.value;
            diags
                .warning(
                    "tolerated-then-lost",
                    change.id.span,
                    format!("`{then}` also runs on a host on which `{first}` has failed"),
                )
                .label("cannot be undone")
                .help("put both steps into one group, which a failed host leaves, or add a `require` between them");
        }
    }
}

fn share_hosts(one: &Step, other: &Step) -> bool {
    let names = |step: &Step| step.hosts.as_ref().map(Selector::names).unwrap_or_default();
    let ones = names(one);
    let others = names(other);
    ones.iter()
        .any(|one| others.iter().any(|other| one.value == other.value || one.value == "all" || other.value == "all"))
}

/// Whether a host that has failed at `step` is left out of `later`.
fn is_left(runbook: &Runbook, step: &Step, later: &Step) -> bool {
    let around = runbook.around(step);
    let of_hosts = around.iter().filter(|group| group.flow.rolling.is_some() || group.flow.tolerate.is_some());
    of_hosts.chain(around.last()).chain([&step]).any(|group| group.encloses(&later.path))
}

/// Whether a step, or a group around it, has a condition or cleans up.
fn chooses(runbook: &Runbook, step: &Step) -> bool {
    let is_cleanup =
        |group: &Step| group.flow.always.iter().any(|last| last.path == step.path || last.encloses(&step.path));
    let decides = |one: &Step| !one.when.is_empty() || !one.still.is_empty() || is_cleanup(one);
    decides(step) || runbook.around(step).into_iter().any(decides)
}

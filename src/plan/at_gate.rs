//! Position of a run that waits for approvers, so that its preview can tell finished steps from remaining ones.

use refloat_runbook::{Step, StepBody};
use refloat_view::StepView;

use super::describe::named;
use super::{CurrentItems, RunScope};

pub struct AtGate<'a> {
    /// The path of the gate.
    pub step: &'a str,
    /// The current items of the enclosing loop.
    pub items: Option<&'a CurrentItems>,
    /// The hosts of the enclosing batch.
    pub batch: Option<&'a [String]>,
    /// Whether a step ended before the gate, or is skipped.
    pub is_over: &'a dyn Fn(&Step) -> bool,
}

impl AtGate<'_> {
    /// Whether a step is the gate or contains it.
    pub(super) fn is_in(&self, step: &Step) -> bool {
        step.path == self.step || step.encloses(self.step)
    }

    /// The items under approval, if the step is a loop that contains the gate.
    pub(super) fn items_of(&self, step: &Step) -> Option<&CurrentItems> {
        if step.flow.has_items() && self.is_in(step) { self.items } else { None }
    }

    /// The hosts under approval, if the step is a rolling group that contains the gate.
    pub(super) fn batch_of(&self, step: &Step) -> Option<&[String]> {
        if step.flow.rolling.is_some() && self.is_in(step) { self.batch } else { None }
    }

    /// The note that only one pass of a loop is shown.
    pub(super) fn pass_of(&self, step: &Step) -> Option<String> {
        let item = self.items_of(step).map(|items| if items.round_of.is_some() { "round" } else { "item" });
        item.or(self.batch_of(step).map(|_| "batch")).map(|pass| format!("only this {pass} is shown"))
    }
}

/// Lists a finished step and its nested steps.
pub(super) fn list_as_done(step: &Step, outer: &str, n: usize, into: &mut Vec<StepView>) {
    let view = StepView { done: true, ..named(step, outer, n) };
    let number = view.number.clone();
    into.push(view);
    let inside = if let StepBody::Use(uses) = &step.body { uses.steps() } else { members(step) };
    for (n, inner) in (1..).zip(inside.iter().chain(&step.flow.always)) {
        list_as_done(inner, &number, n, into);
    }
}

/// Visits a step and its nested steps, except those of parts, which have their own namespace.
pub(super) fn with_members(step: &Step, scope: &RunScope, visit: fn(&RunScope, &Step)) {
    visit(scope, step);
    for inner in members(step).iter().chain(&step.flow.always) {
        with_members(inner, scope, visit);
    }
}

fn members(step: &Step) -> &[Step] {
    if let StepBody::Group(members) = &step.body { members } else { &[] }
}

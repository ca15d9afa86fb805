//! Implements `run --from STEP`. Pure.
//!
//! Earlier steps are skipped, except confirmations and approvals, which are always asked. The start is refused if a remaining
//! step depends on a skipped one.

use std::sync::Arc;

use indexmap::IndexSet;

use refloat_base::nearest::nearest;
use refloat_inventory::Selector;
use refloat_runbook::{Gate, GateInput, Step, StepBody};
use refloat_template::RefBase;

use super::rendered_fields::{Fields, no_host};
use super::{Plan, RunScope};

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StartStepError {
    #[error("there is no step `{wanted}`{}", near.as_ref().map_or_else(String::new, |near| format!("; did you mean `{near}`?")))]
    NoStep { wanted: String, near: Option<String> },
    /// The step is nested in another that only runs as a whole.
    #[error("`{wanted}` is inside `{whole}`, which {why}; start at `{whole}`")]
    Piece { wanted: String, whole: String, why: &'static str },
    /// A remaining step depends on a skipped one.
    #[error("cannot start at `{wanted}`: {}", needs.join("; "))]
    Needs { wanted: String, needs: Vec<String> },
}

/// The paths of the steps to skip when a run starts at `wanted`, a path or an ID.
pub fn from(plan: &Arc<Plan>, wanted: &str) -> Result<IndexSet<String>, StartStepError> {
    let steps = &plan.runbook.steps;
    let Some(chain) = chain(steps, wanted) else { return Err(elsewhere(plan, wanted)) };
    let target = chain[chain.len() - 1];
    let around = &chain[..chain.len() - 1];
    let loops = |step: &Step| step.flow.rolling.is_some() || step.flow.has_items();
    if let Some(whole) = around.iter().find(|step| loops(step) || step.flow.parallel_steps) {
        let why = if loops(whole) { "loops over its hosts or items" } else { "runs its steps at the same time" };
        return Err(StartStepError::Piece { wanted: wanted.to_owned(), whole: whole.path.clone(), why });
    }
    let mut walk = Walk { target, before: true, left_out: Vec::new(), kept: Vec::new(), asking: Vec::new() };
    walk.steps(steps, around);
    let needs = walk.needs(plan);
    if needs.is_empty() {
        Ok(walk.left_out.iter().map(|step| step.path.clone()).collect())
    } else {
        Err(StartStepError::Needs { wanted: wanted.to_owned(), needs })
    }
}

/// The groups that enclose a step, followed by the step itself.
fn chain<'a>(steps: &'a [Step], wanted: &str) -> Option<Vec<&'a Step>> {
    for step in steps.iter().filter(|step| step.hook().is_none()) {
        if step.path == wanted || step.id.value == wanted {
            return Some(vec![step]);
        }
        if let StepBody::Group(members) = &step.body
            && let Some(mut rest) = chain(members, wanted)
        {
            rest.insert(0, step);
            return Some(rest);
        }
    }
    None
}

/// The error for a step that is inside a part or an `always`, or does not exist.
fn elsewhere(plan: &Plan, wanted: &str) -> StartStepError {
    let mut all = plan.runbook.all_steps();
    all.retain(|step| !refloat_base::hooks::is_hook(&step.path));
    let Some(step) = all.iter().find(|step| step.path == wanted || step.id.value == wanted) else {
        let names = all.iter().flat_map(|step| [step.path.as_str(), step.id.value.as_str()]);
        let near = nearest(wanted, names).map(str::to_owned);
        return StartStepError::NoStep { wanted: wanted.to_owned(), near };
    };
    let holds = |whole: &&&Step| whole.encloses(&step.path);
    let part = all.iter().filter(holds).find(|whole| matches!(whole.body, StepBody::Use(_)));
    let (whole, why) = match (part, all.iter().rfind(holds)) {
        (Some(part), _) => (part.path.clone(), "is another runbook"),
        (None, group) => (group.map_or_else(String::new, |group| group.path.clone()), "always runs it"),
    };
    StartStepError::Piece { wanted: wanted.to_owned(), whole, why }
}

struct Walk<'a> {
    target: &'a Step,
    /// Whether the target is still to come.
    before: bool,
    left_out: Vec<&'a Step>,
    kept: Vec<&'a Step>,
    /// The `use` steps before the target that contain a confirmation or approval.
    asking: Vec<&'a Step>,
}

impl<'a> Walk<'a> {
    fn steps(&mut self, steps: &'a [Step], around: &[&'a Step]) {
        // hooks run wherever a run starts
        for step in steps.iter().filter(|step| step.hook().is_none()) {
            self.before &= !std::ptr::eq(step, self.target);
            if self.before && !around.iter().any(|one| std::ptr::eq(*one, step)) && !asks(step) {
                self.left_out.push(step);
                continue;
            }
            if self.before && matches!(step.body, StepBody::Use(_)) {
                self.asking.push(step);
            }
            self.kept.push(step);
            // skip the steps of a part: it has its own namespace, and its arguments are in the `use` step
            if let StepBody::Group(members) = &step.body {
                self.steps(members, around);
            }
            self.steps(&step.flow.always, around);
        }
    }

    /// Describes each dependency of a remaining step on a skipped one.
    fn needs(&self, plan: &Arc<Plan>) -> Vec<String> {
        let mut gone = Vec::new();
        self.left_out.iter().for_each(|step| step.walk(false, &mut gone));
        let step_called = |id: &str| gone.iter().any(|step| step.id.value == id);
        let chosen = |name: &str| gone.iter().find(|step| step.picks().iter().any(|pick| pick.name.value == name));
        let scope = RunScope::offline(Arc::clone(plan));
        let asks = |step: &&Step| format!("`{}` asks a question inside another runbook", step.path);
        let mut needs: IndexSet<String> = self.asking.iter().map(asks).collect();
        let asked_again = self.kept.iter().flat_map(|step| &step.still).filter_map(|id| plan.runbook.step(&id.value));
        for step in self.kept.iter().copied().chain(asked_again) {
            let words = Fields::of_step(step, step.flow.for_each.as_ref(), &scope, &no_host());
            // skipped results read as null, which some references allow
            for read in words.reads().filter(|read| !read.allows_null) {
                let path = match &read.base {
                    RefBase::HostsOf(hosts) => hosts,
                    _ => &read.path,
                };
                let names = [&read.path, path];
                for names in names {
                    match names.as_slice() {
                        [root, id, ..] if (root == "outputs" || root == "outcomes") && step_called(id) => {
                            needs.insert(format!("`{}` needs `{}`", step.path, read.dotted()));
                        }
                        [root, name, ..] if root == "targets" && chosen(name).is_some() => {
                            needs.insert(format!("`{}` needs `{name}`, which is picked before", step.path));
                        }
                        _ => {}
                    }
                }
            }
            let own = step.hosts.iter().chain(&step.flow.run_on);
            for name in words.selectors().chain(own).flat_map(Selector::names) {
                if let Some(by) = chosen(&name.value) {
                    needs.insert(format!("`{}` runs on `{}`, picked at `{}`", step.path, name.value, by.path));
                }
            }
            if let Some(since) = step.watch.as_ref().and_then(|watch| watch.since.as_ref())
                && step_called(&since.value)
            {
                needs.insert(format!("`{}` watches a log since `{}`", step.path, since.value));
            }
        }
        needs.into_iter().collect()
    }
}

/// The paths of the steps in the same runbook that require an output of `step`.
pub fn readers(scope: &RunScope, step: &Step) -> Vec<String> {
    let holds = |other: &Step| other.path == step.path || other.encloses(&step.path);
    let reads = |other: &&Step| {
        let words = Fields::of_step(other, other.flow.for_each.as_ref(), scope, &no_host());
        words
            .reads()
            .filter(|read| !read.allows_null)
            .any(|read| matches!(read.path.as_slice(), [root, id, ..] if root == "outputs" && *id == step.id.value))
    };
    let others = scope.book().own_steps().into_iter().filter(|other| !holds(other));
    others.filter(reads).map(|other| other.path.clone()).collect()
}

/// Whether a step is or contains a confirmation or approval.
fn asks(step: &Step) -> bool {
    let consents = |step: &&Step| matches!(&step.body, StepBody::Gate(Gate { wants: GateInput::Consent(_), .. }));
    step.needs_approval() || step.and_inside().iter().any(consents)
}

//! Implements `run --from STEP`. Pure.
//!
//! Earlier steps are skipped, except confirmations, approvals and guards, which are always asked, and the readings that those
//! guards need. The start is refused if a remaining step depends on a skipped one.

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
}

/// The start of a run at a later step.
#[derive(Debug)]
pub struct LateStart {
    /// The paths of the steps to skip.
    pub left_out: Vec<String>,
    /// The paths of the earlier guards, which are still asked.
    pub guards: Vec<String>,
    /// The dependencies of remaining steps on skipped ones. With any, a run cannot start there.
    pub needs: IndexSet<String>,
}

/// The path of the step with this path or ID. A step of a used runbook goes by its path.
pub fn step_path(plan: &Plan, wanted: &str) -> Result<String, StartStepError> {
    let all = plan.runbook.all_steps();
    let found = all.iter().copied().find(|step| step.path == wanted).or_else(|| plan.runbook.step(wanted));
    found.map(|step| step.path.clone()).ok_or_else(|| {
        let near = nearest(wanted, all.iter().map(|step| step.path.as_str())).map(str::to_owned);
        StartStepError::NoStep { wanted: wanted.to_owned(), near }
    })
}

/// Plans the start at `wanted`, a path or an ID. `skipped` are the paths of the steps that the operator leaves out.
pub fn start_at(plan: &Arc<Plan>, wanted: &str, skipped: &[String]) -> Result<LateStart, StartStepError> {
    let steps = &plan.runbook.steps;
    let Some(chain) = chain(steps, wanted) else { return Err(elsewhere(plan, wanted)) };
    let target = chain[chain.len() - 1];
    let around = &chain[..chain.len() - 1];
    let loops = |step: &Step| step.flow.rolling.is_some() || step.flow.has_items();
    if let Some(whole) = around.iter().find(|step| loops(step) || step.flow.parallel_steps) {
        let why = if loops(whole) { "loops over its hosts or items" } else { "runs its steps at the same time" };
        return Err(StartStepError::Piece { wanted: wanted.to_owned(), whole: whole.path.clone(), why });
    }
    // each reading that a guard needs may need earlier ones
    let mut readings = Vec::new();
    loop {
        let mut walk = Walk::new(target, skipped, readings);
        walk.steps(steps, around);
        let needs = walk.needs(plan);
        let more: Vec<&Step> = needs.iter().filter(|need| walk.can_supply(need)).map(|need| need.of).collect();
        if more.is_empty() {
            let paths = |steps: &[&Step]| steps.iter().map(|step| step.path.clone()).collect();
            let asks = |step: &&Step| format!("`{}` asks a question inside another runbook", step.path);
            let unmet = needs.into_iter().filter_map(|need| need.unmet);
            let needs = walk.asking.iter().map(asks).chain(unmet).collect();
            return Ok(LateStart { left_out: paths(&walk.left_out), guards: paths(&walk.guards), needs });
        }
        readings = [walk.readings, more].concat();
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
    skipped: &'a [String],
    /// The steps before the target that are kept because a guard reads them.
    readings: Vec<&'a Step>,
    /// Whether the target is still to come.
    before: bool,
    left_out: Vec<&'a Step>,
    kept: Vec<&'a Step>,
    /// The guards before the target, and the used runbooks that only check.
    guards: Vec<&'a Step>,
    /// The `use` steps before the target that contain a confirmation or approval.
    asking: Vec<&'a Step>,
}

/// The dependency of a remaining step on a skipped one.
struct Need<'a> {
    reader: &'a Step,
    of: &'a Step,
    /// Why the run cannot start without that step; `None` if the reader allows null.
    unmet: Option<String>,
}

impl<'a> Walk<'a> {
    fn new(target: &'a Step, skipped: &'a [String], readings: Vec<&'a Step>) -> Self {
        Self {
            target,
            skipped,
            readings,
            before: true,
            left_out: Vec::new(),
            kept: Vec::new(),
            guards: Vec::new(),
            asking: Vec::new(),
        }
    }

    fn steps(&mut self, steps: &'a [Step], around: &[&'a Step]) {
        // hooks run wherever a run starts
        for step in steps.iter().filter(|step| step.hook().is_none()) {
            self.before &= !std::ptr::eq(step, self.target);
            if self.before && !around.iter().any(|one| std::ptr::eq(*one, step)) && !self.stays(step) {
                self.left_out.push(step);
                continue;
            }
            if self.skipped.contains(&step.path) {
                continue;
            }
            match &step.body {
                _ if !self.before => {}
                StepBody::Use(_) if asks(step) => self.asking.push(step),
                StepBody::Group(_) => {}
                _ if self.is_guard(step) => self.guards.push(step),
                _ => {}
            }
            self.kept.push(step);
            // skip the steps of a part: it has its own namespace, and its arguments are in the `use` step
            if let StepBody::Group(members) = &step.body {
                self.steps(members, around);
            }
            self.steps(&step.flow.always, around);
        }
    }

    /// Whether a step before the target is run all the same.
    fn stays(&self, step: &Step) -> bool {
        let has_reading = self.readings.iter().any(|reading| reading.path == step.path || step.encloses(&reading.path));
        has_reading || asks(step) || self.is_guard(step)
    }

    /// Whether a step is a guard, or has one that may be about later steps. In a loop or a used runbook that changes hosts,
    /// the guards are about those changes.
    fn is_guard(&self, step: &Step) -> bool {
        let is_whole = matches!(step.body, StepBody::Use(_)) || step.flow.rolling.is_some() || step.flow.has_items();
        if self.skipped.contains(&step.path) || is_whole && !only_reads(step) {
            return false;
        }
        !step.own_guards().is_empty() || step.members().iter().any(|member| self.is_guard(member))
    }

    /// Whether the run can keep a skipped step for the guard that needs it.
    fn can_supply(&self, need: &Need<'_>) -> bool {
        let has = |steps: &[&Step], one: &Step| steps.iter().any(|step| step.path == one.path);
        let is_for_guard = has(&self.guards, need.reader)
            || has(&self.readings, need.reader)
            || self
                .guards
                .iter()
                .any(|guard| need.reader.encloses(&guard.path) && !need.reader.encloses(&self.target.path));
        is_for_guard && only_reads(need.of) && !has(&self.readings, need.of) && !self.skipped.contains(&need.of.path)
    }

    /// Finds each dependency of a remaining step on a skipped one.
    fn needs(&self, plan: &'a Arc<Plan>) -> Vec<Need<'a>> {
        let mut gone = Vec::new();
        self.left_out.iter().for_each(|step| step.walk(false, &mut gone));
        let called = |id: &str| gone.iter().copied().find(|step| step.id.value == id);
        let chosen =
            |name: &str| gone.iter().copied().find(|step| step.picks().iter().any(|pick| pick.name.value == name));
        let scope = RunScope::offline(Arc::clone(plan));
        let mut needs = Vec::new();
        let asked_again = self.kept.iter().flat_map(|step| &step.still).filter_map(|id| plan.runbook.step(&id.value));
        for reader in self.kept.iter().copied().chain(asked_again) {
            let mut need = |of: Option<&'a Step>, is_required: bool, what: String| {
                let unmet = is_required.then(|| format!("`{}` {what}", reader.path));
                needs.extend(of.map(|of| Need { reader, of, unmet }));
            };
            let words = Fields::of_step(reader, reader.flow.for_each.as_ref(), &scope, &no_host());
            for read in words.reads() {
                let path = match &read.base {
                    RefBase::HostsOf(hosts) => hosts,
                    _ => &read.path,
                };
                // skipped results read as null, which some references allow
                for names in [&read.path, path] {
                    match names.as_slice() {
                        [root, id, ..] if root == "outputs" || root == "outcomes" => {
                            need(called(id), !read.allows_null, format!("needs `{}`", read.dotted()));
                        }
                        [root, name, ..] if root == "targets" => {
                            need(chosen(name), !read.allows_null, format!("needs `{name}`, which is picked before"));
                        }
                        _ => {}
                    }
                }
            }
            let own = reader.hosts.iter().chain(&reader.flow.run_on);
            for name in words.selectors().chain(own).flat_map(Selector::names) {
                if let Some(by) = chosen(&name.value) {
                    need(Some(by), true, format!("runs on `{}`, picked at `{}`", name.value, by.path));
                }
            }
            if let Some(since) = reader.watch.as_ref().and_then(|watch| watch.since.as_ref()) {
                need(called(&since.value), true, format!("watches a log since `{}`", since.value));
            }
        }
        needs
    }
}

/// Whether a step changes nothing and asks nobody.
fn only_reads(step: &Step) -> bool {
    !step.and_inside().into_iter().any(Step::needs_person)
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

/// The IDs of the steps whose outputs a step mentions, also in its files, and also where it would take a null.
pub fn outputs_read_by(scope: &RunScope, step: &Step) -> Vec<String> {
    let host = no_host();
    let fields = Fields::of_step(step, step.flow.for_each.as_ref(), scope, &host);
    let pairs = fields.reads().flat_map(|read| read.path.windows(2));
    pairs.filter(|pair| pair[0] == "outputs").map(|pair| pair[1].clone()).collect()
}

/// Whether a step is or contains a confirmation or approval.
fn asks(step: &Step) -> bool {
    let consents = |step: &&Step| matches!(&step.body, StepBody::Gate(Gate { wants: GateInput::Consent(_), .. }));
    step.needs_approval() || step.and_inside().iter().any(consents)
}

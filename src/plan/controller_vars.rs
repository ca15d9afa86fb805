//! Finds the vars that a plan reads for the controller.

use std::collections::HashSet;
use std::rc::Rc;
use std::sync::Arc;

use refloat_inventory::HostName;
use refloat_runbook::{VarValue, names_in};
use refloat_template::{AnyText, RefBase, Reference};

use super::external_values::VarName;
use super::rendered_fields::{Fields, Hosts};
use super::{Plan, RunScope};

/// The vars that steps read for the controller, and those that they are made of.
pub(super) fn read(plan: &Arc<Plan>) -> HashSet<VarName> {
    let controller = plan.inventory.host_or_controller(HostName::CONTROLLER);
    // a target that is picked later may be the controller
    let undecided: Hosts = Rc::new([Some(HostName::CONTROLLER.to_owned())]);
    let mut scope = RunScope::offline_parts(plan);
    let mut found = HashSet::new();
    for part in std::iter::once("").chain(plan.runbook.parts().map(|(step, ..)| step.path.as_str())) {
        scope.enter(part);
        let book = scope.book();
        let is_target = scope.static_targets().values().flatten().any(HostName::is_controller);
        let mut open = Vec::new();
        for step in book.own_steps() {
            let fields = Fields::of_step(step, None, &scope, &undecided);
            open.extend(fields.reads_for(HostName::CONTROLLER).filter(|read| is_own(read)).filter_map(var_in));
            if is_target {
                open.extend(fields.reads().filter(|read| !is_own(read)).filter_map(var_in));
            }
        }
        while let Some(name) = open.pop() {
            if !found.insert((book.name.value.clone(), name.clone())) {
                continue;
            }
            let mut follow = |text: &dyn AnyText| open.extend(names_in(text, "vars").map(str::to_owned));
            match controller.and_then(|host| host.vars.value(&name)) {
                Some(tree) => VarValue::new(&tree).texts(&mut follow),
                None => book.vars.get(&name).into_iter().for_each(|var| var.texts(&mut follow)),
            }
        }
    }
    found
}

/// Whether a path begins at the host that a text is rendered for, and not at one of a target.
fn is_own(read: &Reference) -> bool {
    read.base == RefBase::Root && read.path.first().is_some_and(|root| root == "vars" || root == "host")
}

fn var_in(read: &Reference) -> Option<String> {
    read.path.windows(2).find(|pair| pair[0] == "vars").map(|pair| pair[1].clone())
}

//! Decides which steps inherit `defaults.hosts`: those that would be invalid or pointless without hosts.

use std::collections::HashSet;

use super::model::{Step, StepBody};
use refloat_action::guard::{Guard, GuardKind};
use refloat_template::{AnyText, RefBase};
use refloat_text::Tree;

/// Whether a step, as it is written, says how to go over its hosts.
pub(super) fn goes_over_hosts(step: &Tree) -> bool {
    ["run_on", "rolling", "parallel", "tolerate", "reach"].iter().any(|key| step.get(key).is_some())
}

impl Step {
    /// Whether it does something on its hosts, or asks them.
    pub fn touches_hosts(&self) -> bool {
        let itself = match &self.body {
            StepBody::Action(_) | StepBody::Gather(_) => true,
            StepBody::Judge(_, guards) => guards.iter().any(Guard::needs_host),
            StepBody::Wait(wait) => wait.progress.is_some() || wait.until.iter().any(Guard::needs_host),
            StepBody::Watch => self.watch.as_ref().is_some_and(|watch| watch.hosts.is_none()),
            StepBody::Pick(_) | StepBody::Gate(_) | StepBody::Controller(_) | StepBody::Use(_) | StepBody::Group(_) => {
                false
            }
        };
        itself || self.guards().any(Guard::needs_host)
    }

    /// Whether it reads a value of its host: `host`, `vars`, or a result of one of these steps.
    pub(super) fn reads_of_hosts(&self, steps: &HashSet<String>) -> bool {
        let mut texts: Vec<&dyn AnyText> = Vec::new();
        let mut guards: Vec<&Guard> = self.guards().collect();
        match &self.body {
            StepBody::Controller(action) => action.texts(&mut |text| texts.push(text)),
            StepBody::Judge(_, own) => guards.extend(own),
            StepBody::Wait(wait) => guards.extend(&wait.until),
            _ => {}
        }
        let conditions = guards.into_iter().flat_map(|guard| match &guard.kind {
            GuardKind::That(that) => that.as_slice(),
            _ => &[],
        });
        texts.extend(self.when.iter().chain(&self.flow.for_each).chain(conditions).map(|one| one as &dyn AnyText));
        let mut reads = texts.into_iter().flat_map(AnyText::references).filter(|read| read.base == RefBase::Root);
        reads.any(|read| match read.path.as_slice() {
            [root, step, ..] if root == "outputs" || root == "outcomes" => steps.contains(step),
            [root, ..] => root == "host" || root == "vars",
            [] => false,
        })
    }
}

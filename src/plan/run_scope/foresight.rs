//! Tracks the values that a dry run or a look-ahead cannot know yet.

use super::RunScope;
use refloat_inventory::Selector;
use refloat_runbook::{Step, StepBody};
use refloat_template::Value;

impl RunScope {
    /// Marks the outputs and outcome of a step that would act on a host (`""` for none) as unknown.
    pub fn foresee(&self, step: &str, host: &str) {
        self.forget(step, host);
        self.learn(step, |results| results.outcomes.insert(host.to_owned(), Value::unknown(step)));
    }

    /// Marks a repeated step's results as unknown, since later rounds may replace those of the first.
    pub fn foresee_rounds(&self, step: &str) {
        let hosts = self.learn(step, |results| {
            results.outputs.clear();
            results.hosts.clone()
        });
        hosts.iter().map(String::as_str).chain([""]).for_each(|host| self.foresee(step, host));
    }

    /// Marks a step as finished, so that its missing results read as null.
    pub(crate) fn settle(&self, step: &Step) {
        self.lock().over.insert(self.qualified(&step.id.value));
    }

    /// Clears the results and picks that an upcoming step has from an earlier pass.
    pub(crate) fn unlearn(&self, step: &Step) {
        let id = self.qualified(&step.id.value);
        let mut known = self.lock();
        known.results.remove(&id);
        known.over.remove(&id);
        if let StepBody::Pick(picks) = &step.body {
            for pick in picks {
                known.picks.shift_remove(&self.qualified(&pick.name.value));
            }
        }
    }

    /// Marks a target that a dry run cannot pick as unknown.
    pub fn leave_open(&self, name: &str) {
        self.lock().left_open.insert(self.qualified(name));
    }

    /// The step whose pending pick a selector depends on, if any.
    pub fn waits_for(&self, selector: &Selector) -> Option<String> {
        selector.names().into_iter().find_map(|name| self.target(&name.value)?.err()).map(|open| open.step)
    }

    /// Whether a target that is not picked yet reads as unknown rather than empty.
    pub(crate) fn is_open(&self, target: &str) -> bool {
        self.offline || self.is_awaited(target) || self.lock().left_open.contains(&self.qualified(target))
    }

    /// Whether a name here is that of a param or target that only an alert decides.
    pub(super) fn is_awaited(&self, name: &str) -> bool {
        self.part.is_empty() && self.plan().awaited.iter().any(|own| own == name)
    }
}

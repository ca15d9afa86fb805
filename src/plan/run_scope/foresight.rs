//! What a dry run or a look ahead does not know yet.

use super::RunScope;
use crate::inventory::Selector;
use crate::runbook::{Body, Step};
use crate::template::Value;

impl RunScope {
    /// A step would act on a host (`""`: on none): what it finds and what becomes of it are unknown until then.
    pub fn foresee(&self, step: &str, host: &str) {
        self.forget(step, host);
        self.learn(step, |results| results.outcomes.insert(host.to_owned(), Value::unknown(step)));
    }

    /// A step may run in further rounds: what the first one would find is not what later steps read.
    pub fn foresee_rounds(&self, step: &str) {
        let hosts = self.learn(step, |results| {
            results.outputs.clear();
            results.hosts.clone()
        });
        hosts.iter().map(String::as_str).chain([""]).for_each(|host| self.foresee(step, host));
    }

    /// A step is over: where it found nothing, later steps read null.
    pub(in crate::plan) fn settle(&self, step: &Step) {
        self.lock().over.insert(self.qualified(&step.id.value));
    }

    /// A step is still to come: what it found in an earlier pass says nothing.
    pub(in crate::plan) fn unlearn(&self, step: &Step) {
        let (id, mut known) = (self.qualified(&step.id.value), self.lock());
        known.results.remove(&id);
        known.over.remove(&id);
        if let Body::Pick(picks) = &step.body {
            for pick in picks {
                known.picks.shift_remove(&self.qualified(&pick.name.value));
            }
        }
    }

    /// Whom a dry run would pick is not known.
    pub fn leave_open(&self, name: &str) {
        self.lock().left_open.insert(self.qualified(name));
    }

    /// The step that picks whom a selector means, where that is not known yet.
    pub fn waits_for(&self, selector: &Selector) -> Option<String> {
        selector.names().into_iter().find_map(|name| self.target(&name.value)?.err()).map(|open| open.step)
    }

    /// Whether it is not known whom a target means, which is picked.
    pub(in crate::plan) fn is_open(&self, target: &str) -> bool {
        self.offline || self.lock().left_open.contains(&self.qualified(target))
    }
}

//! Collects the words of a plan that came from no host, and may so leave for a channel.

use std::sync::Arc;

use refloat_base::open_words::OpenWords;
use refloat_template::{AnyText, Scope, ScopeBase, Value};

use super::{HostValues, Plan, RunScope};

impl Plan {
    /// The names and addresses of its hosts, and the params and vars that are known before a run.
    pub fn open_words(self: &Arc<Self>) -> &OpenWords {
        self.open_words.get_or_init(|| {
            let mut words = OpenWords::default();
            for host in self.inventory.hosts() {
                words.add(host.name.as_str());
            }
            let mut scope = RunScope::offline_parts(self);
            let parts = self.runbook.parts().map(|(step, ..)| step.path.as_str());
            for part in std::iter::once("").chain(parts) {
                scope.enter(part);
                scope.params().values().for_each(|value| add(&mut words, value));
                for host in self.inventory.hosts() {
                    let view = HostValues::new(&scope, Some(host.name.as_str()), None);
                    let vars = scope.book().vars.keys().map(|name| ["vars", name.as_str()]);
                    for path in vars.chain([["host", "address"]]) {
                        if let Ok(read) = view.read(ScopeBase::Root, &path) {
                            add(&mut words, &read.value);
                        }
                    }
                }
            }
            words
        })
    }

    /// Renders an author's message for channels: without the values that hosts have given.
    pub fn brief(self: &Arc<Self>, message: &dyn AnyText, scope: &dyn Scope) -> Option<String> {
        let text = match message.template() {
            Some(template) => self.open_words().join(&template.render(scope).ok()?.parts()),
            None => message.source().value.clone(),
        };
        // a message that is only a value says nothing without it
        text.contains(char::is_alphanumeric).then(|| text.trim().to_owned())
    }
}

fn add(words: &mut OpenWords, value: &Value) {
    match value {
        Value::List(list) => list.iter().for_each(|item| add(words, item)),
        Value::Map(map) => map.values().for_each(|item| add(words, item)),
        Value::Str(text) => words.add(text),
        Value::Int(_) | Value::Float(_) => words.add(&value.to_json().to_string()),
        Value::Spelled(number) => words.add(number.written()),
        _ => {}
    }
}

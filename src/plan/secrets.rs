//! Registers a plan's secrets with redactors: params, host vars, and values derived from them.

use std::sync::{Arc, PoisonError};

use indexmap::IndexMap;
use secrecy::SecretString;

use refloat_base::secret::Redactor;
use refloat_runbook::ValueType;
use refloat_template::{Scope as _, ScopeBase, Value};

use super::{HostValues, Plan, RunScope};

impl Plan {
    pub fn redactor(self: &Arc<Self>) -> Redactor {
        let redactor = Redactor::default();
        self.register_secrets(&redactor);
        redactor
    }

    /// Registers every secret of the plan and its parts with a redactor, and subscribes it to derived values.
    pub fn register_secrets(self: &Arc<Self>, redactor: &Redactor) {
        let secrets = self.secrets();
        for secret in &secrets {
            redactor.learn(secret);
        }
        if !secrets.is_empty() {
            redactor.is_open(&self.stored);
            for secret in &secrets {
                redactor.learn_parts_of(secret);
            }
            self.inventory
                .with_controller()
                .flat_map(|host| host.vars.pieces())
                .for_each(|piece| redactor.learn_part(piece));
        }
        self.redactors.lock().unwrap_or_else(PoisonError::into_inner).push(redactor.clone());
    }

    pub fn secrets(self: &Arc<Self>) -> Vec<Arc<SecretString>> {
        let mut secrets: Vec<Arc<SecretString>> = Vec::new();
        let mut learn = |value: &Value| {
            if let Value::Secret(secret) = value {
                secrets.push(Arc::clone(secret));
            }
        };
        self.params.values().chain(self.parts.values().flat_map(IndexMap::values)).for_each(&mut learn);
        self.of_drill
            .values()
            .for_each(|value| value.secrets(&mut |secret| learn(&Value::Secret(secret.clone().into()))));
        let mut scope = RunScope::offline_parts(self);
        let parts = self.runbook.parts().map(|(step, ..)| step.path.as_str());
        for part in std::iter::once("").chain(parts) {
            scope.enter(part);
            scope.params().values().for_each(&mut learn);
            let secret = |(_, var): &(&String, &refloat_runbook::Var)| var.limits.kind.value == ValueType::Secret;
            for (name, _) in scope.book().vars.iter().filter(secret) {
                for host in self.inventory.with_controller() {
                    let view = HostValues::new(&scope, Some(host.name.as_str()), None);
                    // a host without this var has nothing to mask
                    if let Ok(read) = view.read(ScopeBase::Root, &["vars", name]) {
                        learn(&read.value);
                    }
                }
            }
        }
        secrets
    }

    /// Masks a value that an expression derived from a secret.
    pub(super) fn derived(&self, value: &Value) {
        let part = match value {
            Value::List(list) => return list.iter().for_each(|value| self.derived(value)),
            Value::Map(map) => return map.values().for_each(|value| self.derived(value)),
            Value::Str(text) => text.to_string(),
            Value::Int(number) => number.to_string(),
            Value::Float(number) => number.to_string(),
            Value::Spelled(number) => number.written().to_owned(),
            _ => return,
        };
        let redactors = self.redactors.lock().unwrap_or_else(PoisonError::into_inner);
        for redactor in redactors.iter() {
            redactor.learn_part(&part);
        }
    }
}

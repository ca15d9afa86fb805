//! The outputs of a drill's setup, by step and name. Of a step on several hosts, each is a map by host.

use std::sync::{Arc, Mutex, PoisonError};

use indexmap::IndexMap;

use refloat_base::BoxFuture;
use refloat_base::secret::Redactor;
use refloat_exec::StepHook;
use refloat_plan::{HostValues, RunScope};
use refloat_runbook::{Runbook, Step, StepBody};
use refloat_template::{Scope as _, ScopeBase, Value};

/// The outputs as far as they are known before the setup has run.
pub(super) fn foreseen(setup: &Runbook) -> Value {
    let of = |step: &Step| {
        let later = || Value::unknown(step.id.as_str());
        match &step.body {
            StepBody::Gather(probes) => {
                Value::map(probes.keys().chain(step.outputs.keys()).map(|name| (name, later())))
            }
            _ => later(),
        }
    };
    Value::map(setup.own_steps().into_iter().map(|step| (step.id.as_str(), of(step))))
}

/// Collects the outputs from the run of the setup, with their secrets, which no journal has.
#[derive(Default)]
pub(super) struct Taker(Mutex<IndexMap<String, Value>>);

impl Taker {
    /// A value that contains a secret known to `redactor` becomes a secret too.
    pub(super) fn outputs(self: Arc<Self>, redactor: &Redactor) -> Value {
        let all = std::mem::take(&mut *self.0.lock().unwrap_or_else(PoisonError::into_inner));
        concealed(&Value::map(all), redactor)
    }
}

impl StepHook for Taker {
    fn before<'a>(&'a self, _step: &'a str) -> BoxFuture<'a, ()> {
        Box::pin(std::future::ready(()))
    }

    fn after<'a>(&'a self, _step: &'a str) -> BoxFuture<'a, ()> {
        Box::pin(std::future::ready(()))
    }

    fn ended(&self, scope: &RunScope) {
        let steps = scope.plan().runbook.own_steps();
        let all = steps.into_iter().map(|step| (step.id.value.clone(), of_step(step, scope))).collect();
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = all;
    }
}

fn of_step(step: &Step, scope: &RunScope) -> Value {
    let read = |host: Option<&str>| {
        let read = HostValues::new(scope, host, None).read(ScopeBase::Root, &["outputs", &step.id]);
        read.map_or(Value::Null, |read| read.value)
    };
    let hosts = step.hosts.as_ref().and_then(|hosts| scope.resolve(hosts).ok()).unwrap_or_default();
    if hosts.len() < 2 {
        return read(hosts.first().map(String::as_str));
    }
    let mut by_name: IndexMap<String, Vec<(&str, Value)>> = IndexMap::new();
    for host in &hosts {
        let Value::Map(outputs) = read(Some(host)) else { continue };
        outputs.iter().for_each(|(name, value)| by_name.entry(name.clone()).or_default().push((host, value.clone())));
    }
    Value::map(by_name.into_iter().map(|(name, by_host)| (name, Value::map(by_host))))
}

fn concealed(value: &Value, redactor: &Redactor) -> Value {
    match value {
        Value::Str(text) if redactor.redact_value(&**text).as_str() != &**text => value.clone().concealed(),
        Value::List(list) => list.iter().map(|item| concealed(item, redactor)).collect(),
        Value::Map(map) => Value::map(map.iter().map(|(key, item)| (key.clone(), concealed(item, redactor)))),
        other => other.clone(),
    }
}

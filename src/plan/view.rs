//! Resolves the names in expressions lazily against a [`RunScope`].

use std::sync::Arc;

use refloat_runbook::{StepBody, VarValue};
use refloat_template::{DataTemplate, ReadError, RenderedText, Scope, ScopeBase, ScopeValue, Value};
use refloat_text::Sp;

use super::RunScope;

/// A run's values as seen by one host (or none), with an optional `result`.
#[derive(Debug)]
pub struct HostValues<'a> {
    scope: &'a RunScope,
    host: Option<&'a str>,
    result: Option<Value>,
    /// The var being evaluated, if any.
    reader: Option<&'a Reader<'a>>,
}

/// A link in the chain of vars being evaluated, used to detect cycles.
#[derive(Debug)]
struct Reader<'a> {
    host: &'a str,
    name: &'a str,
    around: Option<&'a Self>,
}

impl<'a> HostValues<'a> {
    pub fn new(scope: &'a RunScope, host: Option<&'a str>, result: Option<Value>) -> Self {
        Self { scope, host, result, reader: None }
    }

    fn host_or(&self, path: &str) -> Result<&'a str, ReadError> {
        self.host.ok_or_else(|| ReadError::NeedsHost { path: path.to_owned() })
    }

    fn of_host(&self, host: &str, path: &[&str]) -> Result<ScopeValue, ReadError> {
        let inventory = &self.scope.plan().inventory;
        let field = path.first().copied().unwrap_or("name");
        match field {
            "name" => Ok(ScopeValue::new(Value::str(host), 1)),
            "address" => {
                let address = inventory.host(host).map_or("127.0.0.1", |h| h.address.as_str());
                Ok(ScopeValue::new(Value::str(address), 1))
            }
            "groups" => {
                let groups = inventory.host(host).map(|h| h.groups.clone()).unwrap_or_default();
                Ok(ScopeValue::new(Value::from(groups.into_iter().map(Value::str).collect::<Vec<_>>()), 1))
            }
            "vars" => self.var(host, path.get(1).copied()),
            "outputs" => Ok(self.output(Some(host), &path[1..])),
            "outcomes" => {
                let step = path.get(1).copied().unwrap_or_default();
                Ok(ScopeValue::new(self.scope.read_outcome(step, Some(host)), 2))
            }
            other => Err(ReadError::Missing {
                path: other.to_owned(),
                known: ["name", "address", "groups", "vars", "outputs", "outcomes"].map(str::to_owned).to_vec(),
            }),
        }
    }

    fn output(&self, host: Option<&str>, path: &[&str]) -> ScopeValue {
        let step = path.first().copied().unwrap_or_default();
        let name = path.get(1).copied();
        // path segments used: `outputs`, the step, and the name if present
        ScopeValue::new(self.scope.read_output(step, host, name), 2 + usize::from(name.is_some()))
    }

    fn var(&self, host: &str, name: Option<&str>) -> Result<ScopeValue, ReadError> {
        let name = name.unwrap_or_default();
        let missing = |known: Vec<String>| ReadError::Missing { path: format!("vars.{name}"), known };
        let runbook = self.scope.book();
        let Some(var) = runbook.vars.get(name) else { return Err(missing(runbook.vars.keys().cloned().collect())) };
        let wrong = |why: &dyn std::fmt::Display| ReadError::Missing {
            path: format!("vars.{name} of host {host} ({why})"),
            known: Vec::new(),
        };
        let written = self.scope.plan().inventory.host_or_controller(host).and_then(|h| h.vars.value(name));
        let written = written.map(|tree| VarValue::new(&var.limits.converted(&tree)));
        let elsewhere = || self.scope.plan().vars.get(&(runbook.name.value.clone(), name.to_owned())).cloned();
        let readers = || std::iter::successors(self.reader, |reader| reader.around);
        let said = written.or_else(|| elsewhere().map(VarValue::Value));
        let value = match said.as_ref().or(var.default.as_ref().map(|default| &default.value)) {
            Some(VarValue::Value(value)) => value.clone(),
            Some(VarValue::Data(_)) if readers().any(|reader| (reader.host, reader.name) == (host, name)) => {
                return Err(wrong(&"it refers to itself"));
            }
            Some(VarValue::Data(data)) => {
                // evaluate it for its own host; it may use `host`, other vars and step results
                let reader = Reader { host, name, around: self.reader };
                let view = HostValues { reader: Some(&reader), ..HostValues::new(self.scope, Some(host), None) };
                let value = data.value(&view).map_err(|error| wrong(&error))?;
                if value.gap().is_some() {
                    return Ok(ScopeValue::new(value, 2));
                }
                value
            }
            None if var.limits.optional => return Ok(ScopeValue::new(Value::Null, 2)),
            None => {
                return Err(ReadError::Missing { path: format!("vars.{name} of host {host}"), known: Vec::new() });
            }
        };
        Ok(ScopeValue::new(var.limits.typed(&value).map_err(|why| wrong(&why))?, 2))
    }

    fn target(&self, path: &[&str]) -> Result<ScopeValue, ReadError> {
        let name = path.first().copied().unwrap_or_default();
        let hosts = match self.scope.target(name) {
            Some(Ok(hosts)) => hosts,
            Some(Err(open)) if self.scope.is_open(name) => {
                return Ok(ScopeValue::new(Value::unknown(open.step), 1 + path.len()));
            }
            Some(Err(_)) => Vec::new(),
            None => {
                let known = self.scope.static_targets().keys().cloned().collect();
                return Err(ReadError::Missing { path: format!("targets.{name}"), known });
            }
        };
        if path.get(1) != Some(&"one") {
            let list: Vec<Value> = hosts.iter().map(|host| Value::host(host.as_str())).collect();
            return Ok(ScopeValue::new(Value::from(list), 2));
        }
        match hosts.as_slice() {
            [one] => Ok(ScopeValue::new(Value::host(one.as_str()), 3)),
            // an optional param without a host is null, and so is each of its fields
            [] if self.scope.book().params.get(name).is_some_and(|param| param.limits.optional) => {
                Ok(ScopeValue::new(Value::Null, 1 + path.len()))
            }
            other => Err(ReadError::NotOne { target: format!("targets.{name}"), hosts: other.len() }),
        }
    }
}

impl Scope for HostValues<'_> {
    fn derived(&self, value: &Value) {
        self.scope.plan().derived(value);
    }

    fn file(&self, name: &str) -> Option<Arc<[u8]>> {
        self.scope.file(name)
    }

    fn is_empty_by_default(&self, path: &[String]) -> bool {
        let book = self.scope.book();
        let default = match path {
            [root, name] if root == "params" => {
                book.params.get(name).and_then(|param| param.default.as_ref()?.value.text())
            }
            [root, name] if root == "vars" => match book.vars.get(name).and_then(|var| var.default.as_ref()) {
                Some(Sp { value: VarValue::Value(value), .. }) => value.as_str(),
                _ => None,
            },
            _ => None,
        };
        default == Some("")
    }

    fn composed(&self, path: &[String]) -> Option<RenderedText> {
        let key = path.join(".");
        let scope = self.scope;
        let reader = Reader { host: "", name: &key, around: self.reader };
        if std::iter::successors(self.reader, |reader| reader.around).any(|other| other.name == key) {
            return None;
        }
        let render = |data: &DataTemplate, scope: &RunScope| match data {
            DataTemplate::Text(text) if !text.is_literal() && text.source().contains(['/', '*']) => {
                text.render_paths(&HostValues { reader: Some(&reader), ..HostValues::new(scope, self.host, None) }).ok()
            }
            _ => None,
        };
        match path {
            [root, name] if root == "vars" => {
                let written =
                    scope.plan().inventory.host_or_controller(self.host?).and_then(|host| host.vars.value(name));
                let written = written.map(|tree| VarValue::new(&tree));
                let var = scope.book().vars.get(name)?;
                let VarValue::Data(data) = written.as_ref().or(var.default.as_ref().map(|default| &default.value))?
                else {
                    return None;
                };
                render(data, scope)
            }
            [root, name] if root == "params" => {
                let (step, uses, _) = scope.plan().runbook.parts().find(|(step, ..)| step.path == scope.part)?;
                render(&uses.params.get(name)?.data, &scope.around(&step.path))
            }
            [root, id, name] if root == "outputs" => match &scope.book().step(id)?.body {
                StepBody::Controller(action) => render(action.data(name)?, scope),
                _ => None,
            },
            _ => None,
        }
    }

    fn read(&self, base: ScopeBase<'_>, path: &[&str]) -> Result<ScopeValue, ReadError> {
        if let ScopeBase::Host(host) = base {
            return self.of_host(host, path);
        }
        let root = path.first().copied().unwrap_or_default();
        let name = path.get(1).copied().unwrap_or_default();
        match root {
            "params" => {
                let params = self.scope.params();
                params.get(name).map(|value| ScopeValue::new(value.clone(), 2)).ok_or_else(|| ReadError::Missing {
                    path: format!("params.{name}"),
                    known: params.keys().cloned().collect(),
                })
            }
            "vars" => self.var(self.host_or("vars")?, path.get(1).copied()),
            "host" => {
                let host = self.host_or("host")?;
                let ScopeValue { value, used } = self.of_host(host, &path[1..])?;
                Ok(ScopeValue::new(value, used + 1))
            }
            "run" => {
                let run = self.scope.run();
                if name == "started_at" && self.scope.is_offline() {
                    return Ok(ScopeValue::new(Value::unknown("the run begins"), 2));
                }
                let value = match name {
                    "id" => &run.id,
                    "started_at" => &run.started_at,
                    "mode" => run.mode,
                    "operator" => &run.operator,
                    other => {
                        let known = ["id", "started_at", "mode", "operator"].map(str::to_owned).to_vec();
                        return Err(ReadError::Missing { path: format!("run.{other}"), known });
                    }
                };
                Ok(ScopeValue::new(Value::str(value), 2))
            }
            "outputs" => Ok(self.output(self.host, &path[1..])),
            "outcomes" => Ok(ScopeValue::new(self.scope.read_outcome(name, self.host), 2)),
            "targets" => self.target(&path[1..]),
            _ if let Some(value) = self.scope.plan().of_drill.get(root) => Ok(ScopeValue::new(value.clone(), 1)),
            "result" | "item" | "index" => {
                let value = match root {
                    "result" => self.result.clone(),
                    "item" => self.scope.item(self.host),
                    _ => self.scope.index().map(Value::from),
                };
                let missing = || ReadError::Missing { path: root.to_owned(), known: Vec::new() };
                value.map(|value| ScopeValue::new(value, 1)).ok_or_else(missing)
            }
            other => Err(ReadError::Missing {
                path: other.to_owned(),
                known: ["params", "vars", "host", "run", "outputs", "outcomes", "targets"].map(str::to_owned).to_vec(),
            }),
        }
    }
}

//! A small scope for tests of templates and actions.

use refloat_base::clock::Timestamp;
use refloat_template::{ReadError, Scope, ScopeBase, ScopeValue, Value};
use serde_json::json;

/// Three hosts, some outputs, and whatever a test adds at the root.
pub struct TestScope {
    root: serde_json::Value,
    extra: Vec<(String, Value)>,
}

impl TestScope {
    pub fn new() -> Self {
        let root = json!({
            "params": { "raft_protocol": 3, "n": 5, "name": "it's", "ratio": 1.5, "flag": true, "list": ["a b", "c'd"],
                "big": u64::MAX, "empty": [], "nothing": null, "map": { "a": 1, "b-c": { "d": "deep" } } },
            "outputs": { "see": { "raft": [
                { "ID": "id-1", "Address": "10.0.0.1:8300", "Voter": true },
                { "ID": "id-2", "Address": "10.0.0.2:8300", "Voter": false } ], "down": null } },
            "run": { "id": "01TEST" },
            "host": { "name": "consul-1", "address": "10.0.0.1" },
            "vars": { "rpc_address": "10.0.0.1:8300", "data_dir": "/var/lib/consul" },
            "result": { "value": 7, "exit": 0 },
        });
        Self { root, extra: Vec::new() }
    }

    pub fn with(mut self, name: &str, value: impl Into<Value>) -> Self {
        self.extra.push((name.to_owned(), value.into()));
        self
    }
}

impl Scope for TestScope {
    fn read(&self, base: ScopeBase<'_>, path: &[&str]) -> Result<ScopeValue, ReadError> {
        let missing = |known: Vec<String>| Err(ReadError::Missing { path: path[0].to_owned(), known });
        match base {
            ScopeBase::Host(name) => {
                let n = name.rsplit('-').next().unwrap_or_default();
                match path {
                    ["name", ..] => Ok(ScopeValue::new(name, 1)),
                    ["vars", "rpc_address", ..] => Ok(ScopeValue::new(format!("10.0.0.{n}:8300"), 2)),
                    ["outputs", "see", "node_id", ..] => Ok(ScopeValue::new(format!("id-{n}"), 3)),
                    ["outputs", "later", ..] => Ok(ScopeValue::new(Value::unknown("start"), 2)),
                    _ => missing(vec!["name".into(), "vars".into(), "outputs".into()]),
                }
            }
            ScopeBase::Root => match path {
                ["targets", "servers", ..] => {
                    Ok(ScopeValue::new((1..=3).map(|n| Value::host(format!("consul-{n}"))).collect::<Value>(), 2))
                }
                ["targets", "survivors", "one", ..] => {
                    Err(ReadError::NotOne { target: "targets.survivors".into(), hosts: 2 })
                }
                ["targets", "survivors", ..] => {
                    Ok(ScopeValue::new((1..=2).map(|n| Value::host(format!("consul-{n}"))).collect::<Value>(), 2))
                }
                ["targets", "newest", "one", ..] => Ok(ScopeValue::new(Value::host("consul-2"), 3)),
                ["outputs", "later", ..] => Ok(ScopeValue::new(Value::unknown("start"), 2)),
                ["secret", ..] => Ok(ScopeValue::new(Value::secret("s3cret-word"), 1)),
                [name, ..] => match self.extra.iter().find(|(n, _)| n == name) {
                    Some((_, value)) => Ok(ScopeValue::new(value.clone(), 1)),
                    None => match self.root.get(name) {
                        Some(found) => Ok(ScopeValue::new(Value::from_json(found), 1)),
                        None => missing(vec!["params".into(), "outputs".into(), "vars".into()]),
                    },
                },
                [] => missing(Vec::new()),
            },
        }
    }

    fn now(&self) -> Timestamp {
        Timestamp(1_000_000_000)
    }
}

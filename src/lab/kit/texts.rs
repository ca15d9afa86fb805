//! Provides the names that a kit's templates read, and selects the hosts of its entries.

use indexmap::IndexMap;

use super::model::Kit;
use crate::error::LabError;
use crate::names::Names;
use crate::spec::{HostSpec, Isolation, LabSpec};
use crate::stored::{Stored, exposed};
use refloat_template::{DataTemplate, EvalError, Expr, InContext, Text, Value};
use refloat_text::Sp;

/// The texts of a kit in one lab.
pub(crate) struct KitTexts<'a> {
    pub(super) spec: &'a LabSpec,
    pub(super) mode: Isolation,
    names: Names,
    /// The values so far, and whether each is a map by host.
    pub(super) values: IndexMap<String, (Value, bool)>,
}

fn host_value(host: &HostSpec) -> Value {
    Value::map([
        ("name", Value::str(host.name.as_str())),
        ("address", Value::str(host.address.to_string())),
        ("groups", host.groups.iter().map(|group| Value::str(group.as_str())).collect()),
        ("vars", Value::map(host.vars.iter().map(|(name, json)| (name.clone(), Value::from_json(json))))),
    ])
}

impl<'a> KitTexts<'a> {
    pub(super) fn new(spec: &'a LabSpec, mode: Isolation) -> Self {
        let fields = &spec.kit.fields;
        let mut groups: IndexMap<&str, Vec<Value>> = fields.groups.keys().map(|name| (name.as_str(), vec![])).collect();
        for host in &spec.hosts {
            host.groups.iter().for_each(|group| groups.entry(group).or_default().push(host_value(host)));
        }
        let logs = fields.services.iter().map(|(name, service)| {
            let log = service.log.as_ref().map_or_else(|| spec.class.log_of(name), |log| log.value.clone());
            (name.as_str(), Value::str(log))
        });
        let settings = fields.settings.iter().map(|(name, tree)| (name.as_str(), Value::as_written(tree)));
        let lab = [("manager", Value::str(spec.class.name())), ("root", Value::Bool(mode == Isolation::Root))];
        let names = Names::default()
            .with("hosts", spec.hosts.iter().map(host_value).collect())
            .with("groups", Value::map(groups.into_iter().map(|(name, hosts)| (name, Value::from(hosts)))))
            .with("settings", Value::map(settings))
            .with("logs", Value::map(logs))
            .with("lab", Value::map(lab));
        Self { spec, mode, names, values: IndexMap::new() }
    }

    pub(super) fn kit(&self) -> &'a Kit {
        &self.spec.kit
    }

    /// The names for a host, or for none. A host reads its own part of a value that each host has.
    pub(super) fn names(&self, host: Option<&HostSpec>) -> Names {
        let values = self.values.iter().filter_map(|(name, (value, per_host))| match (value, host) {
            (Value::Map(all), Some(host)) if *per_host => Some((name.as_str(), exposed(all.get(&host.name)?))),
            _ => Some((name.as_str(), exposed(value))),
        });
        let names = self.names.clone().with("values", Value::map(values));
        match host {
            Some(host) => names.with("host", host_value(host)),
            None => names,
        }
    }

    /// Whether an entry with these keys is for a host.
    pub(super) fn is_for(
        &self,
        host: Option<&HostSpec>,
        group: Option<&Sp<String>>,
        when: Option<&Expr>,
    ) -> Result<bool, LabError> {
        let is_member = host.zip(group).is_none_or(|(host, group)| host.groups.contains(group));
        if !is_member {
            return Ok(is_member);
        }
        let Some(when) = when else { return Ok(is_member) };
        let value = when.eval(&self.names(host)).map_err(|error| self.wrong(&error, host))?;
        value.as_bool().ok_or_else(|| self.failed(format!("`{}` is {}, not true or false", when.words(), value.kind())))
    }

    pub(super) fn render<C: InContext>(&self, text: &Text<C>, host: Option<&HostSpec>) -> Result<String, LabError> {
        text.render(&self.names(host)).map(|rendered| rendered.text).map_err(|error| self.wrong(&error, host))
    }

    fn wrong(&self, error: &EvalError, host: Option<&HostSpec>) -> LabError {
        self.failed(host.map_or_else(|| error.to_string(), |host| format!("for {}: {error}", host.name)))
    }

    pub(super) fn failed(&self, why: String) -> LabError {
        LabError::Kit { kit: self.kit().name().to_owned(), why }
    }
}

impl LabSpec {
    /// The names that the texts of its kit read when all is set up, for a host or for none. A value that is not among
    /// `values` is unknown.
    pub(crate) fn names(&self, mode: Isolation, values: &IndexMap<String, Stored>, host: Option<&str>) -> Names {
        let mut texts = KitTexts::new(self, mode);
        for command in self.kit.commands().filter(|command| command.output().is_some()) {
            let value = values.get(command.name.as_str()).map_or_else(|| Value::unknown("the lab"), Stored::value);
            texts.values.insert(command.name.value.clone(), (value, command.is_per_host()));
        }
        texts.names(self.hosts.iter().find(|one| Some(one.name.as_str()) == host))
    }

    /// The vars that its kit gives to the inventory.
    pub(crate) fn vars(&self, mode: Isolation) -> Result<IndexMap<String, serde_json::Value>, LabError> {
        let texts = KitTexts::new(self, mode);
        let names = texts.names(None);
        let var = |(name, tree): (&String, _)| {
            let value = DataTemplate::as_written(tree).known(&names).map_err(|error| texts.wrong(&error, None))?;
            Ok((name.clone(), value.to_json()))
        };
        self.kit.fields.vars.iter().filter(|_| mode != Isolation::Loopback).map(var).collect()
    }
}

//! A parsed and validated kit.

use std::collections::HashMap;
use std::fmt::Write as _;
use std::path::PathBuf;
use std::sync::Arc;

use super::fields::{Fields, KitDataFields, Output, Step};
use crate::class::LabManager;
use refloat_base::span::Span;
use refloat_template::Text;
use refloat_text::Sp;

/// The software that the hosts of a lab run besides sshd. The default is empty.
#[derive(Clone, Debug, Default)]
pub struct Kit {
    pub(super) fields: Arc<Fields>,
    /// Its scripts and templates, by the place that names them.
    pub(super) attached: HashMap<Span, Text>,
    /// The name of the kit that has its `fetch`, and so of the folder in the cache.
    pub(super) fetcher: String,
    /// The files that it was read from.
    pub files: Vec<PathBuf>,
    /// Changes with any of these files.
    pub digest: String,
}

/// A command of `values` or `setup`.
#[derive(Clone, Copy)]
pub(super) struct Command<'a> {
    pub name: &'a Sp<String>,
    pub step: &'a Step,
    /// Whether it runs on hosts, and not on this machine.
    pub on_hosts: bool,
}

impl Command<'_> {
    /// Whether it runs for hosts, and so can read `host`.
    pub(super) fn has_host(&self) -> bool {
        self.on_hosts || self.step.hosts.is_some()
    }

    /// Whether each host has its own output.
    pub(super) fn is_per_host(&self) -> bool {
        self.has_host() && !self.step.once
    }

    /// The visibility of its output, if the output is kept.
    pub(super) fn output(&self) -> Option<Output> {
        self.step.output.or((!self.on_hosts).then_some(Output::Secret))
    }
}

impl Kit {
    pub fn name(&self) -> &str {
        &self.fields.kit
    }

    pub fn description(&self) -> &str {
        self.fields.description.as_deref().unwrap_or_default()
    }

    pub(super) fn commands(&self) -> impl Iterator<Item = Command<'_>> {
        let values = self.fields.values.iter().map(|(name, step)| Command { name, step, on_hosts: false });
        values.chain(self.fields.setup.iter().map(|(name, step)| Command { name, step, on_hosts: true }))
    }

    /// The names of its values, and whether each is a secret.
    pub(crate) fn values(&self) -> impl Iterator<Item = (&str, bool)> {
        self.commands().filter_map(|command| Some((command.name.as_str(), command.output()? == Output::Secret)))
    }

    /// The names of its variables of the environment.
    pub(crate) fn variables(&self) -> impl Iterator<Item = &str> {
        self.fields.env.keys().map(|name| name.as_str())
    }

    /// Its users with their IDs, for hosts that have real users.
    pub(crate) fn users(&self) -> impl Iterator<Item = (&str, u32)> {
        // 102 belongs to the message bus
        self.fields.users.iter().map(|name| name.as_str()).zip([101].into_iter().chain(103..))
    }

    pub(crate) fn data(&self) -> Option<&KitDataFields> {
        self.fields.data.as_ref()
    }

    /// The list for the script that moves a host: a path, a tab, and the start of a line.
    pub(crate) fn moves(&self) -> String {
        let mut list = String::new();
        for (path, starts) in &self.fields.new_address {
            for start in starts {
                let _ = writeln!(list, "{}\t{}", path.value, start.value);
            }
        }
        list
    }

    /// The names and groups of the hosts of `refloat lab up N`.
    pub(crate) fn hosts(&self, n: u16) -> Vec<(String, String)> {
        let own = self.fields.groups.is_empty().then(|| (self.name().replace('-', "_"), None));
        let groups = self.fields.groups.iter().map(|(name, group)| (name.value.clone(), group.clone())).chain(own);
        let mut hosts = Vec::new();
        for (name, group) in groups {
            let group = group.unwrap_or_default();
            let prefix = group.prefix.unwrap_or_else(|| name.replace('_', "-"));
            let digits = usize::from(group.digits);
            hosts.extend((1..=group.count.unwrap_or(n)).map(|i| (format!("{prefix}-{i:0digits$}"), name.clone())));
        }
        hosts
    }

    /// The groups that must have hosts.
    pub(crate) fn required_groups(&self) -> impl Iterator<Item = &str> {
        let groups = self.fields.groups.iter();
        groups.filter(|(_, group)| group.as_ref().is_some_and(|group| group.required)).map(|(name, _)| name.as_str())
    }

    /// The groups that its files, services and commands name.
    pub(crate) fn named_groups(&self) -> impl Iterator<Item = &Sp<String>> {
        let files = self.fields.files.values().map(|file| &file.hosts);
        let services = self.fields.services.values().map(|service| &service.hosts);
        files.chain(services).chain(self.commands().map(|command| &command.step.hosts)).flatten()
    }

    /// Whether a machine is in order without its programs.
    pub fn is_optional(&self) -> bool {
        self.fields.optional
    }

    /// Whether its labs start from a backup of the user's.
    pub fn takes_backup(&self) -> bool {
        self.fields.backup
    }

    /// Whether its hosts run containers.
    pub(crate) fn has_containers(&self) -> bool {
        self.fields.containers
    }

    /// The only service manager that it supports.
    pub(crate) fn manager(&self) -> Option<LabManager> {
        self.fields.manager
    }

    /// The script or template that this name stands for.
    pub(super) fn attached(&self, name: &Sp<String>) -> Option<&Text> {
        self.attached.get(&name.span)
    }

    /// The text of a script.
    pub(super) fn script(&self, name: &Sp<String>) -> &str {
        self.attached(name).map_or("", |text| text.source())
    }
}

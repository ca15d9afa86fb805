//! Resolves and validates the members of groups.

use std::collections::{HashMap, HashSet};

use globset::Glob;
use indexmap::IndexMap;

use super::{Builder, Draft};
use crate::model::HostName;
use crate::range::Range;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::nearest::{nearest, nearest_host};
use refloat_text::Sp;

impl Builder<'_> {
    /// Finds the parents and the hosts of every group, once all files are added.
    pub(crate) fn close_groups(&mut self) {
        self.check_names();
        self.link_children();
        self.find_members();
    }

    pub(super) fn groups_of(&self, host: &HostName) -> impl Iterator<Item = &str> {
        self.groups.iter().filter(move |(_, group)| group.members.contains(host)).map(|(name, _)| name.as_str())
    }

    /// Ansible allows a host and a group of one name; a selector that uses it is refused.
    fn check_names(&self) {
        for (name, group) in &self.groups {
            if let Some(host) = self.hosts.get(name.as_str()).filter(|host| host.ansible_name.is_none()) {
                self.diags
                    .error("ambiguous-name", group.span, format!("`{name}` is a host and a group"))
                    .label("the group")
                    .and(host.span, "the host");
            }
        }
    }

    /// Reports children that are unknown or would close a circle, and collects every group's ancestors.
    fn link_children(&mut self) {
        let known: Vec<String> = self.groups.keys().cloned().collect();
        let mut parents: HashMap<String, Vec<String>> = HashMap::new();
        for parent in &known {
            for child in &self.groups[parent].children {
                if !self.groups.contains_key(&child.value) {
                    let help = nearest(&child.value, known.iter().map(String::as_str));
                    let message = format!("there is no group `{}`", child.value);
                    let help = help.map(|name| format!("did you mean `{name}`?"));
                    self.diags.error("unknown-group", child.span, message).maybe_help(help);
                } else if child.value == *parent || ancestors(&parents, parent).contains(&child.value) {
                    let message = format!("the group `{parent}` contains itself");
                    let circle = Diagnostic::error("group-circle", child.span, message);
                    self.diags.push(circle.and(self.groups[&child.value].span, "this group"));
                } else {
                    parents.entry(child.value.clone()).or_default().push(parent.clone());
                }
            }
        }
        for (name, group) in &mut self.groups {
            group.ancestors = ancestors(&parents, name);
        }
    }

    fn find_members(&mut self) {
        let mut inherited = Vec::new();
        for group in self.groups.values_mut() {
            for pattern in &group.hosts {
                members(pattern, &self.hosts, &mut group.members, self.diags);
            }
            inherited.extend(group.ancestors.iter().map(|name| (name.clone(), group.members.clone())));
        }
        for (ancestor, members) in inherited {
            self.groups[&ancestor].members.extend(members);
        }
    }
}

fn ancestors(parents: &HashMap<String, Vec<String>>, of: &str) -> HashSet<String> {
    let mut found = HashSet::new();
    let mut open = vec![of];
    while let Some(name) = open.pop() {
        for parent in parents.get(name).into_iter().flatten() {
            if found.insert(parent.clone()) {
                open.push(parent);
            }
        }
    }
    found
}

/// The hosts that a name, range or glob in a group stands for.
fn members(pattern: &Sp<String>, hosts: &IndexMap<HostName, Draft>, into: &mut HashSet<HostName>, diags: &Diagnostics) {
    // a range may name thousands: they are one mistake
    let unknown = |name: &str, others: usize| {
        let help = nearest_host(name, hosts.keys().map(HostName::as_str)).map(|near| format!("did you mean `{near}`?"));
        let others = if others == 0 { String::new() } else { format!(", and {others} more of this range are missing") };
        diags
            .error("unknown-host", pattern.span, format!("there is no host `{name}`{others}"))
            .help("define it under `hosts`")
            .maybe_help(help);
    };
    if pattern.contains(['*', '?']) {
        let Ok(glob) = Glob::new(pattern) else {
            diags.error("bad-glob", pattern.span, format!("invalid pattern `{}`", pattern.value));
            return;
        };
        let glob = glob.compile_matcher();
        let found: Vec<_> = hosts.keys().filter(|name| glob.is_match(name.as_str())).cloned().collect();
        if found.is_empty() {
            unknown(pattern, 0);
        }
        into.extend(found);
        return;
    }
    let names: Vec<String> = match Range::parse(pattern) {
        Ok(Some(range)) => range.names().map(|(name, _)| name).collect(),
        Ok(None) => vec![pattern.value.clone()],
        Err(error) => {
            diags.error("bad-range", pattern.span, error.to_string());
            return;
        }
    };
    let (found, missing): (Vec<_>, Vec<_>) = names.iter().partition(|name| hosts.contains_key(name.as_str()));
    into.extend(found.into_iter().map(|name| HostName::new(name.as_str())));
    if let Some((first, others)) = missing.split_first() {
        unknown(first, others.len());
    }
}

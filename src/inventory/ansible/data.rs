//! The merged content of all Ansible sources. A later source overrides an earlier one.

use std::path::PathBuf;
use std::sync::Arc;

use indexmap::{IndexMap, IndexSet};

use super::pattern;
use crate::var::Layer;
use refloat_base::diag::Diagnostic;
use refloat_base::span::Span;
use refloat_text::{Node, Sp, Tree};

/// The group of all hosts.
pub const ALL: &str = "all";
/// The group of the hosts that are in no other.
pub const UNGROUPED: &str = "ungrouped";

#[derive(Default)]
pub struct AnsibleData {
    pub hosts: IndexMap<String, AnsibleHost>,
    pub groups: IndexMap<String, AnsibleGroup>,
    /// The folder of the source that is being read.
    pub folder: PathBuf,
}

pub struct AnsibleHost {
    pub span: Span,
    /// The folder of the first source that lists it.
    pub folder: PathBuf,
    pub vars: Arc<Layer>,
}

#[derive(Default)]
pub struct AnsibleGroup {
    pub span: Span,
    pub hosts: IndexSet<String>,
    pub children: IndexMap<String, Span>,
    pub vars: Arc<Layer>,
    pub priority: Option<i64>,
}

impl AnsibleData {
    /// A group, which is added if it is new.
    pub(super) fn group(&mut self, name: &Sp<String>) -> &mut AnsibleGroup {
        self.groups
            .entry(name.value.clone())
            .or_insert_with(|| AnsibleGroup { span: name.span, ..AnsibleGroup::default() })
    }

    pub(super) fn add_child(&mut self, parent: &Sp<String>, child: &Sp<String>) -> Result<(), Diagnostic> {
        if child.value == ALL {
            return Err(Diagnostic::error("group-circle", child.span, "the group `all` cannot be in another group"));
        }
        self.group(parent).children.insert(child.value.clone(), child.span);
        self.group(child);
        Ok(())
    }

    /// Only the first mention of a host sets its port.
    pub(super) fn add_host(&mut self, group: &Sp<String>, name: &Sp<String>, port: Option<u64>) {
        self.group(group).hosts.insert(name.value.clone());
        self.hosts.entry(name.value.clone()).or_insert_with(|| {
            let port = port.map(|port| ("ansible_port".to_owned(), Arc::new(Tree::new(port.into(), name.span))));
            AnsibleHost { span: name.span, folder: self.folder.clone(), vars: Arc::new(port.into_iter().collect()) }
        });
    }

    /// Adds the hosts of a pattern such as `web[1:3]:2222`.
    pub(super) fn add_hosts(
        &mut self,
        group: &Sp<String>,
        hosts: &Sp<String>,
        vars: &Entries,
    ) -> Result<(), Diagnostic> {
        let (names, port) =
            pattern::expand(hosts).map_err(|why| Diagnostic::error("bad-range", hosts.span, why.to_string()))?;
        for name in names {
            self.add_host(group, &Sp::new(name.clone(), hosts.span), port);
            self.set(&name, vars)?;
        }
        Ok(())
    }

    /// Sets vars of a group or host. As in Ansible, the group gets them if the name is both.
    pub(super) fn set(&mut self, owner: &str, vars: &Entries) -> Result<(), Diagnostic> {
        for (name, value) in vars {
            let vars = match (self.groups.get_mut(owner), self.hosts.get_mut(owner)) {
                (Some(group), _) if name.value == "ansible_group_priority" => {
                    let priority = value.text().and_then(|text| text.parse().ok());
                    group.priority = Some(priority.ok_or_else(|| expected("a whole number", value))?);
                    continue;
                }
                (Some(group), _) => &mut group.vars,
                (None, Some(host)) => &mut host.vars,
                (None, None) => break,
            };
            Arc::make_mut(vars).insert(name.value.clone(), Arc::new(value.clone()));
        }
        Ok(())
    }

    /// The hosts of a group in Ansible's order: its own, then those of its children, level by level.
    pub(super) fn hosts_of(&self, group: &str) -> IndexSet<&str> {
        let mut groups = IndexSet::from([group]);
        let mut hosts = IndexSet::new();
        let mut next = 0;
        while let Some(group) = groups.get_index(next).and_then(|name| self.groups.get(*name)) {
            hosts.extend(group.hosts.iter().map(String::as_str));
            groups.extend(group.children.keys().map(String::as_str));
            next += 1;
        }
        hosts
    }
}

/// The entries of a map.
pub(super) type Entries = [(Sp<String>, Tree)];

/// The entries of a map, which may be left empty.
pub(super) fn entries(tree: &Tree) -> Result<&Entries, Diagnostic> {
    match &tree.value {
        Node::Map(entries) => Ok(entries),
        other if *other == Node::Null || other.says_nothing() || other.text() == Some("") => Ok(&[]),
        _ => Err(expected("a map", tree)),
    }
}

pub(super) fn expected(what: &str, found: &Tree) -> Diagnostic {
    Diagnostic::error("wrong-value", found.span, format!("expected {what}, found {}", found.kind()))
}

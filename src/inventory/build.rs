//! Builds an inventory from its files: expands ranges, closes groups, merges layers, and reports contradictions.

mod adopt;
mod groups;
mod resolve;

use std::cell::RefCell;
use std::collections::HashSet;
use std::path::PathBuf;
use std::sync::Arc;

use indexmap::IndexMap;

use super::ansible::scope::AnsibleScope;
use super::connect;
use super::file::{File, HostEntry, SimpleHost};
use super::layers::Words;
use super::model::{HostName, is_name};
use super::range::Range;
use super::var::Layer;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::span::Span;
use refloat_text::{Node, Sp, Tree, is_snake};

/// One file and the folder that its relative paths begin at.
pub(super) struct Part {
    pub(super) file: File,
    pub(super) folder: PathBuf,
}

/// A host before its layers are merged.
#[derive(Default)]
struct Draft {
    /// Its name in Ansible's files, if they list it.
    ansible_name: Option<String>,
    span: Span,
    number: Option<u64>,
    /// Without its vars.
    entry: HostEntry,
    /// Those that all hosts of its range share, then those with its number.
    vars: Vec<Arc<Layer>>,
    connect: IndexMap<String, Words>,
}

/// A group before it is closed. Files may add to each other's groups.
#[derive(Default)]
struct GroupDraft {
    span: Span,
    hosts: Vec<Sp<String>>,
    children: Vec<Sp<String>>,
    vars: Arc<Layer>,
    connect: IndexMap<String, Words>,
    /// The groups that hold this one, directly or not.
    ancestors: HashSet<String>,
    /// Its hosts, those of the groups in it included.
    members: HashSet<HostName>,
}

/// Collects the parts.
pub(super) struct Builder<'a> {
    diags: &'a Diagnostics,
    names: Vec<Sp<String>>,
    vars: Arc<Layer>,
    connect: IndexMap<String, Words>,
    hosts: IndexMap<HostName, Draft>,
    groups: IndexMap<String, GroupDraft>,
    /// The content of Ansible's files, if there are any.
    ansible: Option<Arc<AnsibleScope>>,
    conflicts: RefCell<HashSet<[Span; 2]>>,
}

impl<'a> Builder<'a> {
    pub(super) fn new(diags: &'a Diagnostics) -> Self {
        Self {
            diags,
            names: Vec::new(),
            vars: Arc::default(),
            connect: IndexMap::new(),
            hosts: IndexMap::new(),
            groups: IndexMap::new(),
            ansible: None,
            conflicts: RefCell::default(),
        }
    }

    pub(super) fn add(&mut self, part: Part) {
        let Part { file, folder } = part;
        self.names.extend(file.inventory);
        let vars = self.snake(file.vars);
        put_vars(&mut self.vars, vars, self.diags);
        if let Some(entry) = &file.connect {
            let settings = connect::settings(entry, &folder, self.diags);
            put_settings(&mut self.connect, settings, self.diags);
        }
        for (name, entry) in file.hosts {
            let settings =
                entry.connect.as_ref().map(|c| connect::settings(c, &folder, self.diags)).unwrap_or_default();
            self.add_hosts(&name, &entry, &settings);
        }
        for (name, entry) in file.groups {
            if !self.may_be_called(&name.value, name.span) {
                continue;
            }
            let settings =
                entry.connect.as_ref().map(|c| connect::settings(c, &folder, self.diags)).unwrap_or_default();
            let vars = self.snake(entry.vars);
            let draft =
                self.groups.entry(name.value).or_insert_with(|| GroupDraft { span: name.span, ..Default::default() });
            draft.hosts.extend(entry.hosts);
            draft.children.extend(entry.children);
            put_vars(&mut draft.vars, vars, self.diags);
            put_settings(&mut draft.connect, settings, self.diags);
        }
    }

    pub(super) fn add_simple(&mut self, hosts: &IndexMap<Sp<String>, SimpleHost>) {
        for (name, simple) in hosts {
            let entry = HostEntry { address: simple.address.clone(), vars: simple.vars.clone(), ..Default::default() };
            self.add_hosts(name, &entry, &IndexMap::new());
            for group in &simple.groups {
                if self.may_be_called(&group.value, group.span) {
                    let draft = self.groups.entry(group.value.clone());
                    let draft = draft.or_insert_with(|| GroupDraft { span: group.span, ..Default::default() });
                    draft.hosts.push(name.clone());
                }
            }
        }
    }

    fn add_hosts(&mut self, name: &Sp<String>, entry: &HostEntry, connect: &IndexMap<String, Words>) {
        let names: Vec<(String, Option<u64>)> = match Range::parse(name) {
            Ok(Some(range)) => range.names().map(|(name, n)| (name, Some(n))).collect(),
            Ok(None) => vec![(name.value.clone(), None)],
            Err(error) => {
                self.diags.error("bad-range", name.span, error.to_string());
                return;
            }
        };
        let mut entry = entry.clone();
        let vars = self.snake(std::mem::take(&mut entry.vars));
        let shared: Arc<Layer> = Arc::new(vars.into_iter().map(|(name, tree)| (name.value, Arc::new(tree))).collect());
        let with_number: Vec<_> = shared.iter().filter(|(_, tree)| numbered(tree, 0) != ***tree).collect();
        for (host, number) in names {
            if !self.may_be_called(&host, name.span) {
                return;
            }
            if let Some(before) = self.hosts.get(host.as_str()) {
                self.push_once(
                    Diagnostic::error("duplicate-host", name.span, format!("duplicate host `{host}`"))
                        .label("again here")
                        .and(before.span, "first here"),
                );
                continue;
            }
            let own =
                |n| with_number.iter().map(|(name, tree)| ((*name).clone(), Arc::new(numbered(tree, n)))).collect();
            let vars = std::iter::once(Arc::clone(&shared)).chain(number.map(own).map(Arc::new)).collect();
            let entry = entry.clone();
            let connect = connect.clone();
            let draft = Draft { ansible_name: None, span: name.span, number, entry, vars, connect };
            self.hosts.insert(HostName::new(host), draft);
        }
    }

    /// Records a mistake of one host, unless there is one in its place: a range is written once for thousands of hosts.
    fn push_once(&self, finding: Diagnostic) {
        if !finding.span.is_some_and(|span| self.diags.has_errors_within(span)) {
            self.diags.push(finding);
        }
    }

    /// Names go into selectors, folders and command lines.
    fn may_be_called(&self, name: &str, span: Span) -> bool {
        if matches!(name, "controller" | "all") {
            let meaning = if name == "all" { "every host" } else { "this machine" };
            let message = format!("`{name}` is reserved: it means {meaning}");
            self.diags.error("reserved-name", span, message).help("choose another name");
            return false;
        }
        let fine = is_name(name);
        if !fine {
            let message = format!(
                "invalid name `{name}`: use letters, digits, `-`, `_` and `.`, starting with a letter or digit"
            );
            self.diags.error("bad-name", span, message);
        }
        fine
    }

    /// Vars are used as variables.
    fn snake(&self, vars: IndexMap<Sp<String>, Tree>) -> IndexMap<Sp<String>, Tree> {
        for name in vars.keys().filter(|name| !is_snake(name)) {
            self.diags
                .error("not-snake-case", name.span, format!("expected a snake_case name, found `{}`", name.value))
                .help("use lower-case letters, digits and single underscores, starting with a letter");
        }
        vars
    }
}

/// Several files must not set the same var of the inventory or of a group.
fn put_vars(into: &mut Arc<Layer>, vars: IndexMap<Sp<String>, Tree>, diags: &Diagnostics) {
    for (name, value) in vars {
        if let Some(before) = into.get(&name.value) {
            diags
                .error("duplicate-key", name.span, format!("duplicate key `{}`", name.value))
                .and(before.span, "first here");
        } else {
            Arc::make_mut(into).insert(name.value, Arc::new(value));
        }
    }
}

fn put_settings(into: &mut IndexMap<String, Words>, settings: IndexMap<String, Words>, diags: &Diagnostics) {
    for (name, words) in settings {
        if let Some(before) = into.get(&name) {
            diags
                .error("duplicate-key", words.0.span, format!("duplicate key `{name}`"))
                .and(before.0.span, "first here");
        } else {
            into.insert(name, words);
        }
    }
}

/// `{{n}}` in a host's own vars; every other expression is the runbook's.
fn numbered(tree: &Tree, n: u64) -> Tree {
    let node = match &tree.value {
        Node::Str(text) => Node::Str(text.replace("{{n}}", &n.to_string()).replace("{{ n }}", &n.to_string())),
        Node::List(items) => Node::List(items.iter().map(|item| numbered(item, n)).collect()),
        Node::Map(entries) => Node::Map(entries.iter().map(|(key, value)| (key.clone(), numbered(value, n))).collect()),
        other => other.clone(),
    };
    Tree::new(node, tree.span)
}

#[cfg(test)]
mod tests;

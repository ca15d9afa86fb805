//! Finds the vars that the project's plays and roles set. refloat runs no play, so it cannot say what Ansible would use for
//! such a var: it only knows that the inventory's value may be another.

use std::collections::{HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::project::AnsibleProject;
use crate::folder::walk;
use refloat_base::span::SourceId;
use refloat_text::{self as text, Node, Tree, yaml11};

/// A value that a play or a role gives a var.
#[derive(Debug)]
pub struct PlayVar {
    pub file: PathBuf,
    value: Tree,
    strength: Strength,
    /// The `hosts` of the play.
    pattern: Arc<str>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Strength {
    /// It counts only if the inventory lacks the var.
    Default,
    /// It overrides the inventory.
    Override,
}

impl PlayVar {
    /// Whether it is this value.
    pub fn is(&self, value: &Tree) -> bool {
        is_same(&self.value, value)
    }

    /// Whether it is an empty list, map or string, or null.
    pub fn is_empty(&self) -> bool {
        match &self.value.value {
            Node::Null => true,
            Node::List(items) => items.is_empty(),
            Node::Map(entries) => entries.is_empty(),
            other => other.text() == Some(""),
        }
    }
}

fn is_same_text(one: &str, other: &str) -> bool {
    one == other || yaml11::boolean(one).is_some_and(|flag| yaml11::boolean(other) == Some(flag))
}

fn is_same(one: &Tree, other: &Tree) -> bool {
    match (&one.value, &other.value) {
        (Node::Null, Node::Null) => true,
        (Node::List(a), Node::List(b)) => a.len() == b.len() && a.iter().zip(b).all(|(a, b)| is_same(a, b)),
        (Node::Map(a), Node::Map(b)) => {
            a.len() == b.len() && a.iter().all(|(key, a)| other.get(key).is_some_and(|b| is_same(a, b)))
        }
        (a, b) => a.text().zip(b.text()).is_some_and(|(a, b)| is_same_text(a, b)),
    }
}

#[derive(Default)]
pub(super) struct PlayVars(HashMap<String, Vec<PlayVar>>);

impl PlayVars {
    /// Reads the playbooks of a project, and the roles that they use. A file that cannot be read sets nothing.
    pub(super) fn of(project: &AnsibleProject) -> Self {
        let folders = project.playbook_folders();
        let own_roles = folders.iter().map(|folder| folder.join("roles"));
        let mut reader = Reader {
            root: project.vault().folder,
            roles_path: own_roles.chain(project.config.roles_path.iter().cloned()).collect(),
            found: Self::default(),
            seen: HashSet::new(),
            has_used_a_role: false,
        };
        for folder in &folders {
            let beside = walk(folder, &is_yaml).unwrap_or_default();
            let is_wanted = |path: &Path| is_yaml(path) || path.is_dir() && !holds_no_playbooks(path);
            let below = walk(&folder.join("playbooks"), &is_wanted).unwrap_or_default();
            for file in beside.iter().chain(&below) {
                reader.playbook(file);
            }
        }
        // the playbooks are elsewhere, so any role may be for any host
        if !reader.has_used_a_role {
            let roles = folders.iter().flat_map(|folder| folder.join("roles").read_dir().into_iter().flatten());
            let mut roles: Vec<PathBuf> = roles.flatten().map(|entry| entry.path()).collect();
            roles.sort();
            let play = Play { pattern: "all".into(), folder: PathBuf::new() };
            for role in &roles {
                reader.role_in(role, &play);
            }
        }
        reader.found
    }

    /// The values of a var that a host may get. `names` are its name and its groups.
    pub(super) fn of_host<'a>(
        &'a self,
        name: &str,
        strength: Strength,
        names: impl Iterator<Item = &'a str> + Clone,
    ) -> impl Iterator<Item = &'a PlayVar> {
        let all = self.0.get(name).into_iter().flatten();
        all.filter(move |var| var.strength == strength && may_match(&var.pattern, &names))
    }
}

/// Whether the `hosts` of a play may mean a host. Jinja and regular expressions may mean any.
fn may_match<'a>(pattern: &str, names: &(impl Iterator<Item = &'a str> + Clone)) -> bool {
    if pattern.contains(['{', '~']) {
        return true;
    }
    let matches = |term: &str| {
        // `web[0]` is some host of the group
        let name = term.split('[').next().unwrap_or(term);
        let glob = globset::Glob::new(name).map(|glob| glob.compile_matcher());
        name == "all" || glob.is_ok_and(|glob| names.clone().any(|name| glob.is_match(name)))
    };
    let mut has_plain_term = false;
    let mut is_named = false;
    for term in pattern.split([',', ':']).map(str::trim) {
        if let Some(term) = term.strip_prefix('!') {
            if matches(term) && !term.contains('[') {
                return false;
            }
        } else if let Some(term) = term.strip_prefix('&') {
            if !matches(term) {
                return false;
            }
        } else {
            has_plain_term = true;
            is_named |= matches(term);
        }
    }
    is_named || !has_plain_term
}

struct Play {
    pattern: Arc<str>,
    /// The folder of its playbook.
    folder: PathBuf,
}

struct Reader {
    /// The project's folder, from which messages name the files.
    root: PathBuf,
    roles_path: Vec<PathBuf>,
    found: PlayVars,
    /// The files and roles that were read, each with the `hosts` of its play.
    seen: HashSet<(PathBuf, Arc<str>)>,
    has_used_a_role: bool,
}

impl Reader {
    fn is_new(&mut self, path: &Path, pattern: &Arc<str>) -> bool {
        path.canonicalize().is_ok_and(|real| self.seen.insert((real, Arc::clone(pattern))))
    }

    fn playbook(&mut self, file: &Path) {
        if !self.is_new(file, &Arc::default()) {
            return;
        }
        let Some(tree) = read(file, &["hosts:", "import_playbook"]) else { return };
        let folder = file.parent().unwrap_or(Path::new(""));
        for entry in items(Some(&tree)) {
            if let Some(other) = module(entry, &["import_playbook"]).and_then(|name| name.text()) {
                self.playbook(&folder.join(other));
                self.set(entry.get("vars"), file, Strength::Override, &"all".into());
            } else if entry.get("hosts").is_some() {
                let hosts: Vec<&str> = items(entry.get("hosts")).iter().filter_map(|name| name.text()).collect();
                self.play(entry, file, &Play { pattern: hosts.join(",").into(), folder: folder.to_owned() });
            }
        }
    }

    fn play(&mut self, tree: &Tree, file: &Path, play: &Play) {
        for vars in items(tree.get("vars")) {
            self.set(Some(vars), file, Strength::Override, &play.pattern);
        }
        // an entry may be a list of alternatives
        for name in items(tree.get("vars_files")).iter().flat_map(|entry| items(Some(entry))) {
            self.named_vars(name, play);
        }
        for name in items(tree.get("vars_prompt")).iter().filter_map(|prompt| prompt.get("name")?.text()) {
            self.add(name, &Tree::new(Node::Null, tree.span), file, Strength::Override, &play.pattern);
        }
        self.roles(tree.get("roles"), file, play);
        for key in ["pre_tasks", "tasks", "post_tasks"] {
            self.tasks(tree.get(key), file, play);
        }
    }

    /// The `roles` of a play, or the `dependencies` of a role.
    fn roles(&mut self, list: Option<&Tree>, file: &Path, play: &Play) {
        for entry in items(list) {
            self.role(entry.get("role").or(entry.get("name")).unwrap_or(entry), play);
            self.set(entry.get("vars"), file, Strength::Override, &play.pattern);
            for (name, value) in entry.entries().iter().filter(|(key, _)| !is_role_keyword(key)) {
                self.add(name, value, file, Strength::Override, &play.pattern);
            }
        }
    }

    fn role(&mut self, name: &Tree, play: &Play) {
        let Some(name) = name.text() else { return };
        let beside = [play.folder.join("roles"), play.folder.clone()];
        let mut places = beside.iter().chain(&self.roles_path).map(|folder| folder.join(name));
        if let Some(folder) = places.find(|folder| folder.is_dir()) {
            self.has_used_a_role = true;
            self.role_in(&folder, play);
        }
    }

    fn role_in(&mut self, folder: &Path, play: &Play) {
        if !self.is_new(folder, &play.pattern) {
            return;
        }
        let files = |part: &str| walk(&folder.join(part), &|_| true).unwrap_or_default();
        for (part, strength) in [("defaults", Strength::Default), ("vars", Strength::Override)] {
            for file in files(part) {
                self.set(read(&file, &[":"]).as_ref(), &file, strength, &play.pattern);
            }
        }
        for file in files("meta") {
            let meta = read(&file, &["dependencies"]);
            self.roles(meta.as_ref().and_then(|meta| meta.get("dependencies")), &file, play);
        }
        for file in files("tasks") {
            self.task_file(&file, play);
        }
    }

    fn task_file(&mut self, file: &Path, play: &Play) {
        if self.is_new(file, &play.pattern) {
            self.tasks(read(file, &["set_fact", "include_", "import_"]).as_ref(), file, play);
        }
    }

    fn tasks(&mut self, list: Option<&Tree>, file: &Path, play: &Play) {
        for task in items(list) {
            for key in ["block", "rescue", "always"] {
                self.tasks(task.get(key), file, play);
            }
            if let Some(facts) = module(task, &["set_fact"]) {
                self.facts(facts, task, file, play);
            } else if let Some(vars) = module(task, &["include_vars"]) {
                self.named_vars(vars.get("file").unwrap_or(vars), play);
            } else if let Some(role) = module(task, &["include_role", "import_role"]) {
                self.role(role.get("name").unwrap_or(role), play);
                self.set(task.get("vars"), file, Strength::Override, &play.pattern);
            } else if let Some(tasks) = module(task, &["include_tasks", "import_tasks"])
                && let Some(name) = tasks.get("file").unwrap_or(tasks).text()
            {
                self.task_file(&file.with_file_name("").join(name), play);
            }
        }
    }

    fn facts(&mut self, facts: &Tree, task: &Tree, file: &Path, play: &Play) {
        let conditions: Vec<&str> = items(task.get("when")).iter().filter_map(|when| when.text()).collect();
        // the old form: `set_fact: a=1 b=2`
        let words = facts.text().into_iter().flat_map(str::split_whitespace).filter_map(|word| word.split_once('='));
        let words = words.map(|(name, value)| (name, Tree::new(Node::Str(value.to_owned()), facts.span)));
        for (name, value) in facts.entries().iter().map(|(name, value)| (name.as_str(), value.clone())).chain(words) {
            let if_unset = [format!("{name} is not defined"), format!("{name} is undefined")];
            let is_default = conditions.iter().any(|when| if_unset.iter().any(|unset| when.trim() == unset));
            let strength = if is_default { Strength::Default } else { Strength::Override };
            self.add(name, &value, file, strength, &play.pattern);
        }
    }

    /// A file of `vars_files` or `include_vars`. Jinja in its name may stand for any text.
    fn named_vars(&mut self, name: &Tree, play: &Play) {
        let Some(name) = name.text() else { return };
        let name = name.trim_start_matches("{{ playbook_dir }}/");
        for start in [play.folder.clone(), play.folder.join("vars")] {
            let files = match (name.split_once("{{"), name.rsplit_once("}}")) {
                (Some((before, _)), Some((_, after))) => {
                    let (folder, prefix) = before.rsplit_once('/').unwrap_or(("", before));
                    let fits = |file: &Path| {
                        let own = file.file_name().unwrap_or_default().to_string_lossy();
                        is_yaml(file) && own.starts_with(prefix) && own.ends_with(after)
                    };
                    walk(&start.join(folder), &fits).unwrap_or_default()
                }
                _ => vec![start.join(name)],
            };
            for file in files {
                self.set(read(&file, &[":"]).as_ref(), &file, Strength::Override, &play.pattern);
            }
        }
    }

    fn set(&mut self, vars: Option<&Tree>, file: &Path, strength: Strength, pattern: &Arc<str>) {
        for (name, value) in vars.map_or(&[][..], Tree::entries) {
            self.add(name, value, file, strength, pattern);
        }
    }

    fn add(&mut self, name: &str, value: &Tree, file: &Path, strength: Strength, pattern: &Arc<str>) {
        // a play's login is its own affair, and `x: "{{ x }}"` only hands a var on
        if name.starts_with("ansible_")
            || value.text().is_some_and(|text| text.replace(' ', "") == ["{{", name, "}}"].concat())
        {
            return;
        }
        let file = file.strip_prefix(&self.root).unwrap_or(file).to_owned();
        let var = PlayVar { file, value: value.clone(), strength, pattern: Arc::clone(pattern) };
        self.found.0.entry(name.to_owned()).or_default().push(var);
    }
}

/// Parses a file, if it has one of these words: most files of a large project need no parsing.
fn read(file: &Path, words: &[&str]) -> Option<Tree> {
    let text = text::read(file).ok().filter(|text| words.iter().any(|word| text.contains(word)))?;
    yaml11::parse(SourceId::default(), &text).ok()
}

/// The items of a list, or the one value that stands for a list.
fn items(tree: Option<&Tree>) -> &[Tree] {
    match tree {
        Some(Tree { value: Node::List(items), .. }) => items,
        Some(one) => std::slice::from_ref(one),
        None => &[],
    }
}

/// The arguments of a task, if it calls one of these modules.
fn module<'a>(task: &'a Tree, names: &[&str]) -> Option<&'a Tree> {
    let is_named = |key: &str| names.contains(&key.rsplit('.').next().unwrap_or(key));
    task.entries().iter().find(|(key, _)| is_named(key)).map(|(_, arguments)| arguments)
}

fn is_role_keyword(key: &str) -> bool {
    let keywords = ["role", "name", "vars", "when", "tags", "environment", "delegate_to", "remote_user", "port"];
    keywords.contains(&key) || key.starts_with("become")
}

fn is_yaml(path: &Path) -> bool {
    path.is_file() && path.extension().is_some_and(|ending| ending == "yml" || ending == "yaml")
}

fn holds_no_playbooks(folder: &Path) -> bool {
    ["roles", "group_vars", "host_vars", "files", "templates"].iter().any(|name| folder.ends_with(name))
}

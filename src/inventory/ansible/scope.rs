//! The layers of all hosts in Ansible's order of precedence. A var is looked up in them, and resolved, when it is read.

use std::collections::{HashMap, HashSet};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use super::data::{ALL, AnsibleData};
use super::jinja::{self, Resolved};
use super::playbooks::{PlayVar, PlayVars, Strength};
use super::project::AnsibleProject;
use super::var_files::{Content, VarFiles};
use crate::passwords::Passwords;
use crate::var::{HostVar, Layer};
use crate::vault::{DecryptionNeed, VaultDecryptor, VaultError};
use refloat_base::span::Span;
use refloat_text::yaml11::{UNSAFE, VAULT};
use refloat_text::{Node, Tree};

/// The controller's name among the hosts. No host can have it.
pub const CONTROLLER: &str = "(controller)";

/// A host with all of its groups, those of refloat's own files too.
pub struct GroupedHost {
    pub name: String,
    pub groups: Vec<String>,
}

/// The data that references can name.
pub struct AnsibleScope {
    pub(super) data: AnsibleData,
    /// The layers, the weakest first, and the groups of each host.
    pub(super) hosts: HashMap<String, (Vec<Content>, Vec<String>)>,
    pub(super) passwords: Passwords,
    pub project: AnsibleProject,
    decrypt: VaultDecryptor,
    /// The encrypted files of `host_vars`.
    host_files: HashSet<Span>,
    /// Read when the first var is.
    plays: OnceLock<PlayVars>,
    /// The last result for each written value. Hosts for which its references are the same share it.
    resolved: Mutex<HashMap<Span, Arc<Resolved>>>,
}

/// The result of looking a name up in a host's layers.
#[derive(Clone, Default)]
pub(super) struct Written {
    pub(super) tree: Option<Arc<Tree>>,
    /// An encrypted file that is stronger, and was not opened.
    pub(super) closed: Option<Span>,
    pub(super) is_decrypted: bool,
    /// A play or a role that gives the var another value, or the only one.
    pub(super) rival: Option<PathBuf>,
}

impl Written {
    fn is_same(&self, other: &Self) -> bool {
        self.closed == other.closed
            && self.rival == other.rival
            && self.tree.as_ref().map(Arc::as_ptr) == other.tree.as_ref().map(Arc::as_ptr)
    }
}

impl AnsibleScope {
    /// `depths` has the length of the longest chain of parents of each group.
    pub fn new(
        (data, files): (AnsibleData, &[VarFiles]),
        members: Vec<GroupedHost>,
        depths: &HashMap<&str, usize>,
        project: AnsibleProject,
        decrypt: VaultDecryptor,
    ) -> Self {
        let in_files = files.iter().flat_map(VarFiles::all).filter_map(|file| file.content.plain());
        let inline = data.groups.values().map(|group| &group.vars).chain(data.hosts.values().map(|host| &host.vars));
        let vars = inline.chain(in_files).flat_map(|layer| layer.iter()).map(|(name, tree)| (name, &**tree));
        let passwords = Passwords::among(vars);
        let host = |host: GroupedHost| (host.name.clone(), (layers(&data, files, &host, depths), host.groups));
        let of_hosts = files.iter().flat_map(|files| files.hosts.values().flatten());
        let host_files = of_hosts.filter_map(|file| file.content.encrypted()).collect();
        let controller = GroupedHost { name: CONTROLLER.to_owned(), groups: Vec::new() };
        let hosts = members.into_iter().chain([controller]).map(host).collect();
        Self {
            data,
            hosts,
            passwords,
            project,
            decrypt,
            host_files,
            plays: OnceLock::new(),
            resolved: Mutex::default(),
        }
    }

    /// Looks a name up. Without a need, encrypted files stay closed.
    pub(super) fn written(&self, host: &str, name: &str, need: Option<DecryptionNeed>) -> Result<Written, VaultError> {
        let mut found = Written::default();
        for content in self.hosts[host].0.iter().rev() {
            let layer = match (content, need) {
                (Content::Plain(layer), _) => layer,
                (Content::Encrypted(file), Some(need)) => file.open(|text| self.decrypt(text, need))?,
                (Content::Encrypted(file), None) => {
                    found.closed = found.closed.or(Some(file.header));
                    continue;
                }
            };
            let Some(tree) = layer.get(name) else { continue };
            found.is_decrypted |= content.plain().is_none();
            found.tree = Some(found.tree.map_or_else(|| Arc::clone(tree), |strong| Arc::new(merged(tree, &strong))));
            if !(self.project.config.merges && is_map(tree)) {
                break;
            }
        }
        let rival = match &found.tree {
            Some(tree) => self.set_by_plays(host, name, Strength::Override).into_iter().find(|var| !var.is(tree)),
            None => self.instead_of_unset(host, name).into_iter().next(),
        };
        found.rival = rival.map(|var| var.file.clone());
        Ok(found)
    }

    fn set_by_plays(&self, host: &str, name: &str, strength: Strength) -> Vec<&PlayVar> {
        // connections ask for these on every host, and no play counts for them
        if name.starts_with("ansible_") {
            return Vec::new();
        }
        let (host, (_, groups)) = self.hosts.get_key_value(host).expect("a host of this scope");
        let names = groups.iter().map(String::as_str).chain([name_in_plays(host)]);
        self.plays.get_or_init(|| PlayVars::of(&self.project)).of_host(name, strength, names).collect()
    }

    /// The values that plays and roles give a var which the inventory lacks.
    pub(crate) fn instead_of_unset(&self, host: &str, name: &str) -> Vec<&PlayVar> {
        let overrides = self.set_by_plays(host, name, Strength::Override);
        [overrides, self.set_by_plays(host, name, Strength::Default)].concat()
    }

    /// A setting of `ansible.cfg`, by the name of its var. It is only for hosts that Ansible's sources list.
    pub(super) fn configured(&self, host: &str, name: &str) -> Option<&Arc<Tree>> {
        if self.data.hosts.contains_key(host) { self.project.config.connection.get(name) } else { None }
    }

    pub(super) fn is_configured(&self, span: Span) -> bool {
        self.project.config.is_origin(span)
    }

    pub(super) fn decrypt(&self, text: &str, need: DecryptionNeed) -> Result<String, VaultError> {
        (self.decrypt)(&self.project.vault(), text, need)
    }
}

/// Ansible calls the controller `localhost`.
pub(super) fn name_in_plays(host: &str) -> &str {
    if host == CONTROLLER { "localhost" } else { host }
}

/// From the weakest to the strongest: groups in the sources, `group_vars/all`, other `group_vars`, the host in the
/// sources, `host_vars`.
fn layers(data: &AnsibleData, files: &[VarFiles], host: &GroupedHost, depths: &HashMap<&str, usize>) -> Vec<Content> {
    let mut groups: Vec<&str> = host.groups.iter().map(String::as_str).collect();
    groups.sort_by_key(|name| (depths[name], data.groups.get(*name).and_then(|g| g.priority).unwrap_or(1), *name));
    let of_all = files.iter().filter_map(|files| files.groups.get(ALL));
    let of_others = files.iter().flat_map(|files| groups.iter().filter_map(|name| files.groups.get(*name)));
    let of_host = files.iter().filter_map(|files| files.hosts.get(&host.name));
    let inline = |vars: &Arc<Layer>| Content::Plain(Arc::clone(vars));
    ([ALL].iter().chain(&groups).filter_map(|name| Some(inline(&data.groups.get(*name)?.vars))))
        .chain(of_all.chain(of_others).flatten().map(|file| file.content.clone()))
        .chain(data.hosts.get(&host.name).map(|host| inline(&host.vars)))
        .chain(of_host.flatten().map(|file| file.content.clone()))
        .filter(|content| content.plain().is_none_or(|layer| !layer.is_empty()))
        .collect()
}

/// An encrypted or unsafe text only looks like one.
pub(super) fn is_map(tree: &Tree) -> bool {
    matches!(tree.value, Node::Map(_)) && tree.get(VAULT).or(tree.get(UNSAFE)).is_none()
}

/// Two values under `hash_behaviour = merge`.
fn merged(weak: &Tree, strong: &Tree) -> Tree {
    if !(is_map(weak) && is_map(strong)) {
        return strong.clone();
    }
    let of_weak = (weak.entries().iter())
        .map(|(key, value)| (key.clone(), strong.get(key).map_or_else(|| value.clone(), |over| merged(value, over))));
    let new = strong.entries().iter().filter(|(key, _)| weak.get(key).is_none()).cloned();
    Tree::new(Node::Map(of_weak.chain(new).collect()), strong.span)
}

/// The scope from one host's point of view.
#[derive(Clone)]
pub struct HostScope {
    pub scope: Arc<AnsibleScope>,
    /// Its name in Ansible's files.
    pub host: String,
}

impl HostScope {
    /// A var, as far as it is known without decrypting.
    pub fn var(&self, name: &str) -> Option<HostVar> {
        let Self { scope, host } = self;
        let written = scope.written(host, name, None).ok()?;
        let tree = written.tree.as_ref()?;
        let all = || scope.resolved.lock().unwrap_or_else(PoisonError::into_inner);
        let holds =
            |(name, then): &(String, Written)| scope.written(host, name, None).is_ok_and(|now| now.is_same(then));
        let fits = |last: &Arc<Resolved>| {
            Arc::ptr_eq(&last.var.written, tree) && last.reads.as_ref().is_some_and(|reads| reads.iter().all(holds))
        };
        let last = all().get(&tree.span).cloned();
        let resolved = if let Some(last) = last.filter(fits) {
            last
        } else {
            let resolved = Arc::new(jinja::resolve(scope, host, tree, None).ok()?);
            all().insert(tree.span, Arc::clone(&resolved));
            resolved
        };
        Some(resolved.named(scope, name, &written))
    }

    /// A var with all that is encrypted of it, and the decrypted texts that were inserted into it.
    pub fn decrypted(&self, name: &str, need: DecryptionNeed) -> Result<(Option<HostVar>, Vec<String>), VaultError> {
        let Self { scope, host } = self;
        let written = scope.written(host, name, Some(need))?;
        let Some(tree) = &written.tree else { return Ok((None, Vec::new())) };
        let resolved = jinja::resolve(scope, host, tree, Some(need))?;
        Ok((Some(resolved.named(scope, name, &written)), resolved.pieces))
    }

    /// The passwords in the clear that were inserted into a var.
    pub fn passwords_in(&self, name: &str) -> Vec<String> {
        let Self { scope, host } = self;
        let tree = scope.written(host, name, None).ok().and_then(|written| written.tree);
        tree.and_then(|tree| jinja::resolve(scope, host, &tree, None).ok())
            .map(|resolved| resolved.pieces)
            .unwrap_or_default()
    }

    /// The strongest file of `host_vars` that is encrypted and may set one of these vars.
    pub fn closed_host_file(&self, names: &[&str]) -> Option<Span> {
        let mut closed = names.iter().filter_map(|name| self.scope.written(&self.host, name, None).ok()?.closed);
        closed.find(|file| self.scope.host_files.contains(file))
    }

    pub fn plain_layers(&self) -> impl Iterator<Item = &Arc<Layer>> {
        self.scope.hosts[&self.host].0.iter().filter_map(Content::plain)
    }

    pub fn encrypted_files(&self) -> impl Iterator<Item = Span> {
        self.scope.hosts[&self.host].0.iter().filter_map(Content::encrypted)
    }
}

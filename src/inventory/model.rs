//! The resolved inventory that other modules use, in the order of the text.

use std::borrow::Borrow;
use std::fmt;
use std::ops::Deref;
use std::path::PathBuf;
use std::sync::Arc;

use indexmap::{IndexMap, IndexSet};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::vars::HostVars;
use refloat_base::privilege::Privilege;
use refloat_base::service::ServiceDescriptions;
use refloat_base::span::Span;
use refloat_text::{Node, Sp};

/// The name of a host of the inventory, or `controller`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct HostName(Arc<str>);

impl HostName {
    /// This machine's name in selectors.
    pub const CONTROLLER: &str = "controller";

    pub fn new(name: impl Into<Arc<str>>) -> Self {
        Self(name.into())
    }

    /// This machine.
    pub fn controller() -> Self {
        Self::new(Self::CONTROLLER)
    }

    pub fn is_controller(&self) -> bool {
        &*self.0 == Self::CONTROLLER
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl Deref for HostName {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl Borrow<str> for HostName {
    fn borrow(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for HostName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl From<&str> for HostName {
    fn from(name: &str) -> Self {
        Self::new(name)
    }
}

impl From<String> for HostName {
    fn from(name: String) -> Self {
        Self::new(name)
    }
}

impl PartialEq<str> for HostName {
    fn eq(&self, other: &str) -> bool {
        &*self.0 == other
    }
}

impl PartialEq<&str> for HostName {
    fn eq(&self, other: &&str) -> bool {
        &*self.0 == *other
    }
}

/// Whether hosts and groups can be called so: names go into selectors, folders and command lines.
pub fn is_name(name: &str) -> bool {
    name.starts_with(|c: char| c.is_ascii_alphanumeric())
        && name.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'-' | b'_' | b'.'))
}

/// Whether a text can be an address: it goes into command lines.
pub(super) fn is_address(text: &str) -> bool {
    !text.is_empty() && !text.starts_with('-') && !text.contains(|c: char| c.is_whitespace() || c.is_control())
}

/// The way to reach a host.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "via")]
pub enum Via {
    /// OpenSSH.
    #[default]
    Ssh,
    /// This machine.
    Local,
    /// A command that opens a shell there, such as `kubectl exec -i`.
    Exec,
}

/// The engine's settings for one host. Later layers fill in missing values.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ConnectSettings {
    pub via: Via,
    /// The command of `via: exec`, word by word; `{{name}}`, `{{address}}` and `{{n}}` are filled in.
    pub command: Vec<String>,
    pub port: Option<u16>,
    pub user: Option<String>,
    /// A file for ssh's `-F`; absolute.
    pub ssh_config: Option<PathBuf>,
    /// A key for ssh's `-i`; absolute, or below `~`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub identity: Option<PathBuf>,
    /// More options for ssh, word by word.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ssh_options: Vec<String>,
    /// Which service manager runs there, when it is not to be found out.
    pub service_manager: Option<String>,
    /// What the inventory says about services there.
    #[serde(skip_serializing_if = "ServiceDescriptions::is_empty")]
    pub services: ServiceDescriptions,
    /// The `PATH` of commands there.
    pub path: Option<String>,
    /// The shell that runs the engine's program there.
    pub shell: Option<String>,
    /// Whether drills may break this host.
    pub drill: bool,
    /// The way the login becomes another user.
    #[serde(rename = "become", skip_serializing_if = "Privilege::is_default")]
    pub privilege: Privilege,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Host {
    pub name: HostName,
    /// Its name or range in `hosts`.
    pub span: Span,
    /// Defaults to the name.
    pub address: String,
    /// The login; that of the host, else of `connect`.
    pub user: Option<String>,
    /// The port; that of the host, else of `connect`.
    pub port: Option<u16>,
    pub connect: ConnectSettings,
    /// The groups it is in, in the order of the inventory, those that hold a group of it included.
    pub groups: Vec<String>,
    /// Its vars: the inventory's, then its groups' (parents first), then its own.
    pub vars: HostVars,
    /// The origins of its values, and the settings that refloat cannot use.
    pub details: HostDetails,
}

impl Host {
    /// Its name, its address, and the entries of its var `known_as`.
    pub fn names(&self) -> Vec<String> {
        let mut names = vec![self.name.to_string(), self.address.clone()];
        match self.vars.value("known_as").as_deref().map(|tree| &tree.value) {
            Some(Node::List(more)) => names.extend(more.iter().filter_map(|name| name.text()).map(str::to_owned)),
            Some(Node::Str(one)) => names.push(one.clone()),
            _ => {}
        }
        names
    }
}

/// Metadata of a host. A plan stores none of it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct HostDetails {
    /// The address and the keys of `connect` that are set, for people.
    pub settings: IndexMap<String, Sp<String>>,
    /// The vars that runbooks declare as secrets.
    pub hidden: IndexSet<String>,
    /// Why refloat cannot connect to it.
    pub unusable: Vec<Sp<String>>,
    /// Settings that have no effect.
    pub ignored: Vec<Sp<String>>,
    /// The settings that no file in refloat's format decides, each with Ansible's vars for it.
    pub login_vars: Vec<(&'static str, &'static [&'static str])>,
    /// The first name of the same machine. Ansible allows several.
    pub same_as: Option<HostName>,
}

impl ConnectSettings {
    /// The settings of a host that refloat cannot connect to: every attempt fails, and none reaches another machine.
    pub fn unusable(host: &str) -> Self {
        Self { via: Via::Exec, command: vec!["false".to_owned(), host.to_owned()], ..Self::default() }
    }
}

/// A named set of hosts.
#[derive(Clone, Debug, PartialEq)]
pub struct Group {
    /// Its name and place.
    pub name: Sp<String>,
    /// Its hosts, those of its children included, in the order of the inventory.
    pub hosts: Vec<HostName>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Inventory {
    pub(super) name: String,
    pub(super) hosts: IndexMap<HostName, Host>,
    pub(super) groups: IndexMap<String, Group>,
    /// Only for its vars: it is none of the `hosts`.
    pub(super) controller: Option<Host>,
}

impl Inventory {
    /// An inventory of already resolved hosts. Groups come from each host's `groups`, without nesting; `empty` adds groups
    /// without hosts.
    pub fn of_hosts(name: &str, hosts: Vec<Host>, empty: &[String]) -> Self {
        let none = |name: &String| Group { name: Sp::new(name.clone(), Span::NOWHERE), hosts: Vec::new() };
        let mut groups: IndexMap<String, Group> = empty.iter().map(|name| (name.clone(), none(name))).collect();
        for host in &hosts {
            for name in &host.groups {
                groups.entry(name.clone()).or_insert_with(|| none(name)).hosts.push(host.name.clone());
            }
        }
        let mut hosts: IndexMap<HostName, Host> = hosts.into_iter().map(|host| (host.name.clone(), host)).collect();
        let controller = hosts.shift_remove(HostName::CONTROLLER);
        Self { name: name.to_owned(), hosts, groups, controller }
    }

    /// Takes the addresses and ports that hosts of the same names have in a later inventory. Returns the hosts that
    /// have moved.
    pub fn follow(&mut self, later: &Self) -> Vec<&Host> {
        let mut moved = Vec::new();
        for host in self.hosts.values_mut() {
            let Some(now) = later.hosts.get(&host.name) else { continue };
            if (&now.address, now.port) != (&host.address, host.port) {
                (host.address, host.port) = (now.address.clone(), now.port);
                moved.push(&*host);
            }
        }
        moved
    }

    /// Marks vars as not to be shown.
    pub fn hide(&mut self, names: &[String]) {
        for host in self.hosts.values_mut() {
            host.details.hidden.extend(names.iter().cloned());
        }
    }

    /// Its name: `production`.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Takes the controller's vars away.
    pub fn drop_controller(&mut self) {
        self.controller = None;
    }

    /// All that have vars: the hosts, and then the controller.
    pub fn with_controller(&self) -> impl Iterator<Item = &Host> {
        self.hosts.values().chain(&self.controller)
    }

    pub fn with_controller_mut(&mut self) -> impl Iterator<Item = &mut Host> {
        self.hosts.values_mut().chain(&mut self.controller)
    }

    /// A host or the controller, for its vars.
    pub fn host_or_controller(&self, name: &str) -> Option<&Host> {
        if name == HostName::CONTROLLER { self.controller.as_ref() } else { self.hosts.get(name) }
    }

    /// All hosts in the order of the text.
    pub fn hosts(&self) -> impl ExactSizeIterator<Item = &Host> {
        self.hosts.values()
    }

    pub fn host(&self, name: &str) -> Option<&Host> {
        self.hosts.get(name)
    }

    /// All groups in the order of the text.
    pub fn groups(&self) -> impl ExactSizeIterator<Item = &Group> {
        self.groups.values()
    }

    pub fn group(&self, name: &str) -> Option<&Group> {
        self.groups.get(name)
    }
}

//! The types of refloat's inventory file, as it is written.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use super::model::Via;
use refloat_base::privilege::{BecomeMethod, LiteralPassword};
use refloat_text::{OneOrMany, Sp, Tree};

/// The hosts that refloat can reach.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(rename = "inventory", deny_unknown_fields)]
pub(super) struct File {
    /// The name of the inventory.
    pub(super) inventory: Option<Sp<String>>,
    /// Vars of all hosts.
    pub(super) vars: IndexMap<Sp<String>, Tree>,
    /// Connection settings for all hosts.
    pub(super) connect: Option<ConnectEntry>,
    /// The hosts, each once, by name or as a range such as `web-[1:3]`.
    #[schemars(with = "IndexMap<String, Option<HostEntry>>")]
    pub(super) hosts: IndexMap<Sp<String>, HostEntry>,
    /// Groups of hosts.
    pub(super) groups: IndexMap<Sp<String>, GroupEntry>,
}

/// A host, or a range of hosts.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(rename = "host", deny_unknown_fields)]
pub(super) struct HostEntry {
    /// The address; default: the name of the host. `{{n}}` is the number in a range.
    pub(super) address: Option<Sp<String>>,
    /// The user to log in as.
    pub(super) user: Option<Sp<String>>,
    /// The SSH port.
    pub(super) port: Option<Sp<u16>>,
    /// Connection settings for the host.
    pub(super) connect: Option<ConnectEntry>,
    /// Vars of the host.
    pub(super) vars: IndexMap<Sp<String>, Tree>,
}

/// A group of hosts.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(rename = "group", deny_unknown_fields)]
pub(super) struct GroupEntry {
    /// The hosts, by name, range or pattern.
    pub(super) hosts: OneOrMany<Sp<String>>,
    /// Groups that belong to this group.
    pub(super) children: OneOrMany<Sp<String>>,
    /// Vars of its hosts.
    pub(super) vars: IndexMap<Sp<String>, Tree>,
    /// Connection settings for its hosts.
    pub(super) connect: Option<ConnectEntry>,
}

/// Connection settings for a host.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(rename = "connect", deny_unknown_fields)]
pub(super) struct ConnectEntry {
    /// The connection: `ssh`, `local` or `exec`.
    pub(super) via: Option<Sp<Via>>,
    /// The command that opens a shell on the host, for `via: exec`.
    pub(super) command: Option<Sp<OneOrMany<Sp<String>>>>,
    /// The SSH port.
    pub(super) port: Option<Sp<u16>>,
    /// The user to log in as.
    pub(super) user: Option<Sp<String>>,
    /// An SSH configuration file (`ssh -F`), relative to the inventory.
    pub(super) ssh_config: Option<Sp<String>>,
    /// The private key to log in with (`ssh -i`), relative to the inventory or to `~`.
    pub(super) identity: Option<Sp<String>>,
    /// More options for ssh, such as `-o ProxyJump=bastion`.
    pub(super) ssh_options: Option<Sp<OneOrMany<Sp<String>>>>,
    /// The service manager, `systemd`, `runit` or `openrc`; default: detected.
    pub(super) service_manager: Option<Sp<String>>,
    /// Services by name: their program and data folder, or the commands of their supervisor.
    pub(super) services: IndexMap<Sp<String>, super::services::ServiceEntry>,
    /// The `PATH` of commands.
    pub(super) path: Option<Sp<String>>,
    /// The POSIX shell on the host.
    pub(super) shell: Option<Sp<String>>,
    /// Whether drills may use this host.
    pub(super) drill: Option<Sp<bool>>,
    /// Whether steps without `sudo` run as `become_user`.
    pub(super) r#become: Option<Sp<bool>>,
    /// The user for `become`; default: root.
    pub(super) become_user: Option<Sp<String>>,
    /// The program that runs steps as another user, `sudo`, `doas` or `su`; default: `sudo`.
    pub(super) become_method: Option<Sp<BecomeMethod>>,
    /// The source of the password for that program; default: asked for at the terminal.
    pub(super) become_password: Option<Sp<PasswordEntry>>,
}

/// The source of a password: one of these keys.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(rename = "become-password", deny_unknown_fields)]
pub(super) struct PasswordEntry {
    /// An environment variable of the controller.
    pub(super) env: Option<Sp<String>>,
    /// A file on the controller; the path starts with `/` or `~/`.
    pub(super) file: Option<Sp<String>>,
    /// A command that prints the password.
    pub(super) command: OneOrMany<Sp<String>>,
    /// The password itself, which only the inventories of other tools have.
    #[serde(skip)]
    pub(super) literal: Option<LiteralPassword>,
}

/// A host of a test or a lab.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(rename = "simple-host", deny_unknown_fields)]
pub struct SimpleHost {
    /// The address; default: the name of the host.
    pub address: Option<Sp<String>>,
    /// The groups of the host.
    pub groups: OneOrMany<Sp<String>>,
    /// Vars of the host.
    pub vars: IndexMap<Sp<String>, Tree>,
}

//! The inventory: the hosts, how to connect to them, and their vars; and selectors, which name sets
//! of them.
//!
//! An inventory is resolved when it is loaded: ranges are expanded, groups closed, settings merged. [`HostVars`] are
//! looked up when they are read, and stay a [`Tree`](refloat_text::Tree), since types and templates are the runbook's.

mod ansible;
mod build;
mod connect;
mod file;
mod folder;
mod format;
mod host_name;
mod layers;
mod load;
mod model;
mod passwords;
mod privilege;
mod range;
mod reader;
mod schema;
mod selector;
mod services;
mod source_files;
mod ssh_config;
mod var;
mod vars;
mod vault;

pub use ansible::playbooks::PlayVar;
pub use file::SimpleHost;
pub use host_name::host_name;
pub use model::{ConnectSettings, Group, Host, HostDetails, HostName, Inventory, Via, is_name};
pub use range::MAX_NAMES;
pub use reader::{InventoryReader, ReaderEnvironment};
pub use schema::schema;
pub use selector::{NameMeaning, Selector, SelectorNames};
pub use ssh_config::SshConfig;
pub use var::{HostVar, InVault};
pub use vars::HostVars;
pub use vault::{AnsibleVault, DecryptionNeed, VaultDecryptor, VaultError};

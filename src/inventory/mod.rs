//! The inventory: the hosts, how to connect to them, and their vars; and selectors, which name sets
//! of them.
//!
//! An inventory is resolved when it is loaded: ranges are expanded, groups closed, layers merged. The `vars`
//! of hosts stay a [`Tree`](crate::text::Tree), since types and templates are the runbook's.

mod ansible;
mod build;
mod connect;
mod file;
mod folder;
mod format;
mod layers;
mod load;
mod model;
mod passwords;
mod privilege;
mod range;
mod schema;
mod selector;
mod source_files;

pub use file::SimpleHost;
pub use model::{ConnectSettings, Details, Group, Host, HostName, Inventory, Vars, Via, is_name};
pub use passwords::looks_secret;
pub use range::MAX_NAMES;
pub use schema::schema;
pub use selector::{Name, Names, Selector};

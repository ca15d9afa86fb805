//! The inventory: the hosts, how to connect to them, and their vars; and selectors, which name sets
//! of them.
//!
//! An inventory is resolved when it is loaded: ranges are expanded, groups closed, layers merged. The `vars`
//! of hosts stay a [`Tree`](crate::text::Tree), since types and templates are the runbook's.

mod build;
mod connect;
mod file;
mod layers;
mod load;
mod model;
mod privilege;
mod range;
mod schema;
mod selector;

pub use file::SimpleHost;
pub use model::{ConnectSettings, Group, Host, HostName, Inventory, Via};
pub use range::MAX_NAMES;
pub use schema::schema;
pub use selector::{Name, Names, Selector};

//! Ansible's inventories. `ini`, `yaml` and `list` read a source into one [`Data`], and `var_files` adds `group_vars`
//! and `host_vars`. `import` then gives each host its vars (`jinja`) and its settings (`connection`).
//!
//! What refloat cannot use is kept with the host, and reported when a runbook needs it.

mod connection;
mod data;
mod import;
pub(super) mod ini;
mod jinja;
pub(super) mod list;
mod pattern;
pub(super) mod project;
mod python;
pub(super) mod var_files;
pub(super) mod yaml;

pub(super) use data::{ALL, Data, UNGROUPED};
pub(super) use import::{Imported, Member, import};

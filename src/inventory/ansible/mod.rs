//! Ansible's inventories. `ini`, `yaml` and `list` read a source into one [`AnsibleData`]. `project` finds `ansible.cfg` (`config`) and
//! the folders of `group_vars` and `host_vars` (`var_files`). `scope` then gives each host its vars (`jinja`), and `connection`
//! its settings. `playbooks` finds the vars that plays and roles would change.
//!
//! Unusable values are kept with the host, and reported when a runbook needs them.

mod cfg;
pub(super) mod config;
pub(super) mod connection;
mod data;
pub(super) mod ini;
mod jinja;
pub(super) mod list;
mod pattern;
pub(super) mod playbooks;
pub(super) mod project;
mod python;
pub(super) mod scope;
pub(super) mod var_files;
pub(super) mod yaml;

pub(super) use data::{ALL, AnsibleData, UNGROUPED};

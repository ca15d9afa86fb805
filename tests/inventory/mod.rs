//! Inventories from Ansible's files and from other sources.

mod ansible;
mod large;
mod sources;

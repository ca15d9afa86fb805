//! Inventories from Ansible's files and from other sources.

mod ansible;
mod controller;
mod large;
mod sources;

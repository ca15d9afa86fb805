//! Facts about a server: how it is started, its settings, its volume, its certificates, its last exit and its Raft log.
//! Hosts send bytes, and this module parses them. It knows formats and supervisors, and no product's paths or keys.
//!
//! Each fact is a struct with an `error` field. While that is set, an empty field means "not read", and never "none".

mod bisect;
pub mod bolt;
pub mod certificate;
pub mod disk;
pub mod etcd;
mod host;
pub mod last_exit;
pub mod launch;
mod protobuf;
pub mod raft;
pub mod settings;
#[cfg(test)]
mod testing;
pub mod volume;

pub use host::{FactHost, FormatFault, LogState, PodFacts, ReadFailure, ReadLimit};

/// The shell functions that find a service below any running runsvdir.
pub const RUNSVDIRS: &str = include_str!("runsvdirs.sh");

//! The outputs of an earlier inspection that a later one reads. Stored runs have them under these names.

use indexmap::IndexMap;
use serde::Deserialize;

use crate::etcd::outputs::Kept;
use refloat_quorum::HostSet;

/// The inspection before a new cluster was made.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Earlier {
    pub each: IndexMap<String, OldMember>,
    pub targets: Picked,
    pub plan: Planned,
}

/// A member as it was then.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct OldMember {
    pub service: String,
    pub data_dir: String,
    pub urls: Vec<String>,
    pub disk: OldDisk,
}

/// Its data.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct OldDisk {
    pub cluster: Option<String>,
}

/// The hosts that were read.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Picked {
    pub known: HostSet,
}

/// The copy that the new cluster was made of.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Planned {
    pub kept: Kept,
}

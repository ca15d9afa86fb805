//! The outputs of an earlier inspection that a later one reads. Stored runs have them under these names.

use indexmap::IndexMap;
use serde::Deserialize;

use super::given_up::KeptEtcdCopy;
use refloat_quorum::HostSet;

/// The inspection before a new cluster was made.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct EarlierEtcd {
    pub each: IndexMap<String, EarlierEtcdMember>,
    pub targets: EarlierEtcdTargets,
    pub plan: EarlierEtcdPlan,
}

/// A member as it was then.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct EarlierEtcdMember {
    pub service: String,
    pub data_dir: String,
    pub urls: Vec<String>,
    pub disk: EarlierEtcdDisk,
}

/// Its data.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct EarlierEtcdDisk {
    pub cluster: Option<String>,
}

/// The hosts that were read.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct EarlierEtcdTargets {
    pub known: HostSet,
}

/// The copy that the new cluster was made of.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct EarlierEtcdPlan {
    pub kept: KeptEtcdCopy,
}

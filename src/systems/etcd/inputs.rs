//! The promised inputs of the step `inspect`: etcd's ways, params and vars. [`recovery`] gives each way its own params.

use serde::{Deserialize, Serialize};

use super::Etcd;
use super::recovery::compact::EtcdCompact;
use super::recovery::fence::{EtcdFence, EtcdReturned};
use super::recovery::force_quorum::EtcdForce;
use super::recovery::replace_member::EtcdReplace;
use super::recovery::restore::EtcdRestore;
use super::recovery::rolling_restart::EtcdRestart;
use super::recovery::settings::EtcdSettings;
use super::recovery::start::EtcdStart;
use crate::recovery::AnyRecovery;
use refloat_quorum::HostSet;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum EtcdWay {
    /// Reads only the settings. The programs of each reachable host must answer.
    Settings,
    /// Starts members, which must form one cluster and be able to elect a leader.
    Start,
    /// Restarts the members `only`, or all. In a step on a member, it is about that one.
    Restart,
    /// Replaces `member`. The cluster must work without it.
    Replace,
    /// Frees space. It needs a leader, room, and no alarm CORRUPT.
    Compact,
    /// Makes a new cluster from the newest copy, if no start would do.
    Force,
    /// Makes a new cluster from a backup.
    Restore,
    /// Fences a former member that the new cluster does not need.
    Fence,
    /// Finds the members `lost` in the note of the last recovery, for a fence by another run.
    Returned,
}

pub const WAYS: &[(&str, EtcdWay)] = &[
    ("settings", EtcdWay::Settings),
    ("start", EtcdWay::Start),
    ("restart", EtcdWay::Restart),
    ("replace", EtcdWay::Replace),
    ("compact", EtcdWay::Compact),
    ("force", EtcdWay::Force),
    ("restore", EtcdWay::Restore),
    ("fence", EtcdWay::Fence),
    ("returned", EtcdWay::Returned),
];

pub(super) fn recovery(way: EtcdWay, params: &EtcdParams) -> Box<dyn AnyRecovery<Etcd>> {
    let EtcdParams { history, promote, member, only, remove, lost, discard_data, safety_copy, copy_to, .. } =
        params.clone();
    match way {
        EtcdWay::Settings => Box::new(EtcdSettings),
        EtcdWay::Start => Box::new(EtcdStart { promote, safety_copy: safety_copy == Some(true), copy_to }),
        EtcdWay::Restart => Box::new(EtcdRestart { only }),
        EtcdWay::Replace => Box::new(EtcdReplace { member, remove, discard_data }),
        EtcdWay::Compact => Box::new(EtcdCompact),
        EtcdWay::Force => Box::new(EtcdForce { lost, history, discard_data, copy_to }),
        EtcdWay::Restore => Box::new(EtcdRestore { lost, discard_data }),
        EtcdWay::Fence => Box::new(EtcdFence),
        EtcdWay::Returned => Box::new(EtcdReturned { lost }),
    }
}

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct EtcdParams {
    pub history: HostSet,
    pub user: String,
    pub password: Option<String>,
    pub promote: bool,
    pub member: HostSet,
    pub only: HostSet,
    pub remove: HostSet,
    pub lost: HostSet,
    pub discard_data: bool,
    /// Whether to stop a server although it seems unable to start again.
    pub skip_settings_check: bool,
    pub safety_copy: Option<bool>,
    pub copy_to: Option<String>,
}

#[derive(Default, Serialize, Deserialize)]
pub struct EtcdVars {
    pub etcd_service: Option<String>,
    pub etcd_expected_servers: Option<usize>,
    pub etcd_name: Option<String>,
    pub etcd_data: Option<String>,
    pub client_url: Option<String>,
    pub peer_url: Option<String>,
    pub etcd_ca: Option<String>,
    pub etcd_cert: Option<String>,
    pub etcd_key: Option<String>,
    pub etcd_backup: Option<String>,
}

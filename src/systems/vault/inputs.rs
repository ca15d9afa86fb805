//! The promised inputs of the step `inspect`: Vault's ways, params and vars. [`recovery`] gives each way its own
//! params.

use serde::{Deserialize, Serialize};

use super::Vault;
use super::recovery::fence::{VaultFence, VaultReturned};
use super::recovery::force_quorum::VaultForce;
use super::recovery::new_address::VaultMove;
use super::recovery::rejoin::VaultRejoin;
use super::recovery::remove_servers::VaultRemove;
use super::recovery::restore::VaultRestore;
use super::recovery::rolling_restart::VaultRestart;
use super::recovery::settings::VaultSettings;
use super::recovery::unseal::VaultUnseal;
use crate::raft::snapshot::SnapshotMeta;
use crate::raft::{PodVars, force};
use crate::recovery::AnyRecovery;
use refloat_quorum::HostSet;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum VaultWay {
    /// Reads only the settings. Params: `will_change`, `needs_raft`.
    Settings,
    /// Starts and unseals servers. Param: `only`.
    Start,
    /// Restarts servers. Param: `only`. In a step on a server, it is about that one.
    Restart,
    /// Gives the only voter its new address.
    Readdress,
    /// Lets servers join. Params: `joining`, `discard_data`.
    Rejoin,
    /// Takes servers out of Raft. Param: `ids`.
    Remove,
    /// Forces a quorum. Params: `lost`, `unlisted`, `allow_outsider`, `discard_data`.
    Force,
    /// Restores a snapshot or a kept copy. Params: `lost`, `discard_data`, `beside_leader`, `token`, `snapshot`,
    /// `snapshot_host`.
    Restore,
    /// Judges a lost server that is back, in the output `late`. Param: `restored`, the `meta.json` of a snapshot.
    Fence,
    /// Finds the servers `lost` in the note of the last forced quorum, for a fence by another run.
    Returned,
}

pub const WAYS: &[(&str, VaultWay)] = &[
    ("settings", VaultWay::Settings),
    ("start", VaultWay::Start),
    ("restart", VaultWay::Restart),
    ("readdress", VaultWay::Readdress),
    ("rejoin", VaultWay::Rejoin),
    ("remove", VaultWay::Remove),
    ("force", VaultWay::Force),
    ("restore", VaultWay::Restore),
    ("fence", VaultWay::Fence),
    ("returned", VaultWay::Returned),
];

pub(super) fn recovery(way: VaultWay, params: &VaultParams) -> Box<dyn AnyRecovery<Vault>> {
    let VaultParams { will_change, needs_raft, only, joining, ids, restored, snapshot, snapshot_host, force, .. } =
        params.clone();
    match way {
        VaultWay::Settings => Box::new(VaultSettings { will_change, needs_raft }),
        VaultWay::Start => Box::new(VaultUnseal { only, copy: force.copy }),
        VaultWay::Restart => Box::new(VaultRestart { only }),
        VaultWay::Readdress => Box::new(VaultMove { copy: force.copy }),
        VaultWay::Rejoin => Box::new(VaultRejoin { joining, discard_data: force.discard_data }),
        VaultWay::Remove => Box::new(VaultRemove { ids }),
        VaultWay::Force => Box::new(VaultForce { params: force }),
        VaultWay::Restore => Box::new(VaultRestore {
            snapshot,
            snapshot_host,
            lost: force.lost,
            has_token: params.token.is_some(),
            beside_leader: params.beside_leader,
            discard_data: force.discard_data,
        }),
        VaultWay::Fence => Box::new(VaultFence { lost: force.lost, restored }),
        VaultWay::Returned => Box::new(VaultReturned { lost: force.lost }),
    }
}

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
#[expect(clippy::struct_excessive_bools, reason = "the params of the runbooks")]
pub struct VaultParams {
    pub will_change: bool,
    pub needs_raft: bool,
    pub only: HostSet,
    pub joining: HostSet,
    pub ids: Vec<String>,
    /// The meta.json of a snapshot that was restored, for the fence.
    pub restored: SnapshotMeta,
    /// Whether a restore may replace the data of a cluster that has an active server.
    pub beside_leader: bool,
    /// Whether to stop a server although it seems unable to start again.
    pub skip_settings_check: bool,
    pub token: Option<String>,
    pub snapshot: String,
    pub snapshot_host: HostSet,
    #[serde(flatten)]
    pub force: force::ForceParams,
}

/// These count more than what a host says.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct VaultVars {
    pub vault_service: Option<String>,
    pub vault_expected_servers: Option<usize>,
    pub vault_data_dir: Option<String>,
    pub vault_log: Option<String>,
    pub vault_http_addr: Option<String>,
    pub vault_ca: Option<String>,
    pub vault_tls_server_name: Option<String>,
    pub vault_client_cert: Option<String>,
    pub vault_client_key: Option<String>,
    pub vault_rpc_address: Option<String>,
    #[serde(flatten)]
    pub pod: PodVars,
}

//! The names that Vault has in the language: its ways, params and targets.

use serde::{Deserialize, Serialize};

use crate::raft::snapshot::SnapshotMeta;
use crate::raft::{ProductNames, force, restart, seed};
use refloat_quorum::HostSet;

pub static PRODUCT: ProductNames = ProductNames {
    name: "Vault",
    start: ("vault/unseal", "only"),
    rejoin: "vault/rejoin",
    force: "vault/quorum-loss",
    restore: "vault/snapshot-restore",
    backup: "snapshot",
    restores_online: false,
    to_compare: "",
};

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
    /// Restores a snapshot or a kept copy. Params: `lost`, `discard_data`, `beside_leader`, `token`, `snapshot`, `snapshot_host`.
    Restore,
    /// Judges a lost server that is back, in the output `late`. Param: `restored`, the `meta.json` of a snapshot.
    Fence,
    /// Finds the servers `lost` in the note of the last forced quorum, for a fence by another run.
    Returned,
}

#[derive(Default, Serialize, Deserialize)]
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

#[derive(Default, Serialize)]
pub struct VaultTargets {
    /// The reachable servers.
    pub up: HostSet,
    /// The servers to unseal; for `remove`, the active server.
    pub waking: HostSet,
    /// Those of them that wait for an active server.
    pub later: HostSet,
    /// The servers that stay sealed.
    pub left: HostSet,
    /// The members whose copy is unknown.
    pub unread: HostSet,
    /// The servers to stop before a start.
    pub to_stop: HostSet,
    /// The servers of which one will be active.
    pub may_lead: HostSet,
    /// The servers that do not get the snapshot in a restore.
    pub others: HostSet,
    /// The server to join.
    pub contact: Option<String>,
    #[serde(flatten)]
    pub restore: seed::RestoreTargets,
    #[serde(flatten)]
    pub force: force::ForceTargets,
    #[serde(flatten)]
    pub restart: restart::RestartTargets,
}

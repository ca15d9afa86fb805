//! The names that Vault has in the language: its ways, params, outputs and targets.

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use crate::raft::safety_copy::SafetyCopies;
use crate::raft::{Product, fence, force};
use crate::words::Messages;
use refloat_quorum::Advice;

pub const PRODUCT: Product = Product {
    name: "Vault",
    start: ("vault/unseal", "only"),
    rejoin: "vault/rejoin",
    force: "vault/quorum-loss",
    restore: "vault/snapshot-restore",
    to_compare: "",
};

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Way {
    /// Reads only the settings. Params: `will_change`, `needs_raft`.
    Settings,
    /// Starts and unseals servers. Param: `only`.
    Start,
    /// Gives the only voter its new address.
    Readdress,
    /// Lets servers join. Params: `joining`, `discard_data`.
    Rejoin,
    /// Takes servers out of Raft. Param: `ids`.
    Remove,
    /// Forces a quorum. Params: `lost`, `unlisted`, `allow_outsider`, `discard_data`.
    Force,
    /// Restores a snapshot. Params: `lost`, `discard_data`.
    Restore,
    /// Judges a lost server that is back, in the output `late`. Param: `restored`, the `meta.json` of a snapshot.
    Fence,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Params {
    pub will_change: bool,
    pub needs_raft: bool,
    pub only: Vec<String>,
    pub joining: Vec<String>,
    pub ids: Vec<String>,
    /// The meta.json of a snapshot that was restored, for the fence.
    pub restored: Json,
    #[serde(flatten)]
    pub force: force::Params,
}

#[derive(Default, Serialize)]
pub struct Cluster {
    #[serde(flatten)]
    pub advice: Advice,
    pub messages: Messages,
    pub survey: Json,
    pub overview: String,
    /// Why the way does not fit the outage; otherwise empty.
    pub needless: String,
    /// The servers whose writes a join gives up.
    pub loses: Vec<String>,
    /// The number of keys that unseal Vault.
    pub threshold: Option<u32>,
    /// Whether Vault answers on a host that SSH does not reach.
    pub may_be_led: bool,
    pub forced: force::Forced,
    /// The `folder`, `archive` and contents (`holds`) of each safety copy, by host.
    pub safety_copies: SafetyCopies,
    pub late: fence::Late,
}

#[derive(Default, Serialize)]
pub struct Targets {
    /// The reachable servers.
    pub up: Vec<String>,
    /// The servers to unseal; for `remove`, the active server.
    pub waking: Vec<String>,
    /// Those of them that wait for an active server.
    pub later: Vec<String>,
    /// The servers that stay sealed.
    pub left: Vec<String>,
    /// The members whose copy is unknown.
    pub unread: Vec<String>,
    /// The servers to stop before a start.
    pub to_stop: Vec<String>,
    /// The servers of which one will be active.
    pub may_lead: Vec<String>,
    /// The servers that do not get the snapshot in a restore.
    pub others: Vec<String>,
    /// The server to join.
    pub contact: Option<String>,
    #[serde(flatten)]
    pub force: force::Targets,
}

//! The names that Vault has in the language: its ways, params, outputs and targets.

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use crate::quorum::Advice;
use crate::systems::raft::{Product, fence, force};
use crate::systems::words::Messages;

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
    Settings,
    Start,
    Readdress,
    Rejoin,
    Remove,
    Force,
    Restore,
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
    pub late: fence::Late,
}

/// `docs/inspect.md` explains each.
#[derive(Default, Serialize)]
pub struct Targets {
    pub up: Vec<String>,
    pub waking: Vec<String>,
    pub later: Vec<String>,
    pub left: Vec<String>,
    pub unread: Vec<String>,
    pub to_stop: Vec<String>,
    pub may_lead: Vec<String>,
    pub others: Vec<String>,
    pub contact: Option<String>,
    #[serde(flatten)]
    pub force: force::Targets,
}

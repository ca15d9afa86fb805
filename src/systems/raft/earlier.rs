//! The outputs of an earlier inspection that a later one reads. Stored runs have them under these names.

use indexmap::IndexMap;
use serde::Deserialize;

use super::RaftServer;
use super::force::LastEntry;
use refloat_quorum::{self as quorum, HostSet, RaftPosition};

#[derive(Clone, Default, Deserialize)]
pub struct NoDetails {}

#[derive(Default, Deserialize)]
#[serde(default, bound(deserialize = "D: Default + Deserialize<'de>"))]
pub struct EarlierInspection<D = NoDetails> {
    pub each: IndexMap<String, RaftServer<D>>,
    /// Consul's datacenter, or Nomad's region.
    #[serde(rename = "datacenter", alias = "region")]
    pub site: Option<String>,
    pub members: Vec<quorum::RaftMember>,
    pub lost: HostSet,
    pub targets: EarlierTargets,
    pub forced: EarlierForcedQuorum,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct EarlierTargets {
    pub newest: Option<String>,
    pub fenceable: HostSet,
    pub paused: HostSet,
    pub to_ask: HostSet,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct EarlierForcedQuorum {
    pub entries: IndexMap<String, LastEntry>,
    pub checksums: Vec<quorum::TermChecksums>,
    pub note: EarlierNote,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct EarlierNote {
    /// The recovery, which may be another run than that of its fence. It is empty in runs of earlier versions.
    pub run: String,
}

impl<D> EarlierInspection<D> {
    /// The survivor whose data the recovery has kept.
    pub fn newest(&self) -> Option<&String> {
        self.targets.newest.as_ref()
    }

    /// The last entry of that data, if it is known.
    pub fn kept(&self) -> Option<RaftPosition> {
        let entry = self.forced.entries.get(self.newest()?)?;
        Some(RaftPosition { term: entry.term?, index: entry.index })
    }

    /// Whether one of these servers had this Raft address.
    pub fn was_at(&self, hosts: &[String], address: &str) -> bool {
        hosts.iter().filter_map(|host| self.each.get(host)).any(|server| server.rpc_address == address)
    }
}

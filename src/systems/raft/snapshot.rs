//! The file meta.json of a snapshot.

use serde::{Deserialize, Serialize};

use refloat_quorum as quorum;

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct SnapshotMeta {
    #[serde(rename = "ID")]
    id: String,
    pub index: u64,
    configuration: Configuration,
}

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Configuration {
    servers: Vec<Entry>,
}

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Entry {
    #[serde(rename = "ID")]
    id: String,
    address: String,
}

impl SnapshotMeta {
    pub fn members(&self) -> impl Iterator<Item = quorum::RaftMember> {
        self.configuration.servers.iter().map(|peer| quorum::RaftMember {
            id: peer.id.clone(),
            address: peer.address.clone(),
            voter: true,
        })
    }

    /// The seconds since 1970. Its ID ends with the milliseconds.
    pub fn saved_at(&self) -> Option<u64> {
        Some(self.id.rsplit('-').next()?.parse::<u64>().ok()? / 1000)
    }
}

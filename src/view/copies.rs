//! The copies of data that runs have kept on the servers.

use serde::{Deserialize, Serialize};

/// The copies of one service.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct KeptCopies {
    #[serde(default)]
    pub service: String,
    pub copies: Vec<KeptCopy>,
    /// The data in use on the leader, if there is a copy to compare it with.
    #[serde(default)]
    pub live: Option<LiveData>,
    /// The reasons why there may be more.
    pub unread: Vec<String>,
}

#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct LiveData {
    pub host: String,
    pub size_bytes: Option<u64>,
    pub index: Option<u64>,
    pub lsn: Option<String>,
    pub summary: String,
}

#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct KeptCopy {
    pub host: String,
    pub path: String,
    pub date: String,
    pub size_bytes: Option<u64>,
    pub index: Option<u64>,
    /// PostgreSQL's position, in place of an index.
    #[serde(default)]
    pub lsn: Option<String>,
    pub run: String,
    /// Whether it may have writes that the cluster lacks. A team's own runbook may not say.
    #[serde(default)]
    pub may_have_writes: Option<bool>,
    /// Whether it has got the data of the new leader before its fence.
    #[serde(default)]
    pub followed: bool,
}

impl KeptCopy {
    /// `HOST:PATH`.
    pub fn place(&self) -> String {
        format!("{}:{}", self.host, self.path)
    }
}

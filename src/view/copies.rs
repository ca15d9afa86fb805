//! The copies of data that runs have kept on the servers.

use serde::{Deserialize, Serialize};

/// The copies of one service.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct KeptCopies {
    #[serde(default)]
    pub service: String,
    pub copies: Vec<KeptCopy>,
    /// The reasons why there may be more.
    pub unread: Vec<String>,
}

#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct KeptCopy {
    pub host: String,
    pub path: String,
    pub date: String,
    pub size_bytes: Option<u64>,
    pub index: Option<u64>,
    pub run: String,
}

impl KeptCopy {
    /// `HOST:PATH`.
    pub fn place(&self) -> String {
        format!("{}:{}", self.host, self.path)
    }
}

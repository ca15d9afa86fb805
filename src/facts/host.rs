//! The host that facts are read from, and the ways in which a reading fails.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use refloat_base::BoxFuture;
use refloat_base::service::ServiceDescriptions;

/// A host that runs read-only scripts.
pub trait FactHost: Sync {
    /// Runs POSIX shell text with `-e`, and returns its output. Fails on an exit code other than 0, on a timeout, and
    /// on more than 16 MiB. The output is never recorded, so it may hold secrets.
    fn run<'a>(&'a self, script: &'a str, args: &'a [&'a str]) -> BoxFuture<'a, Result<Vec<u8>, ReadFailure>>;

    /// What its inventory says about its services.
    fn services(&self) -> ServiceDescriptions {
        ServiceDescriptions::new()
    }

    /// The pod that this host is, as the API has it now; `None` for any other host.
    fn pod(&self, _with_log: bool) -> BoxFuture<'_, Option<Result<PodFacts, ReadFailure>>> {
        Box::pin(async { None })
    }
}

/// The container of a pod.
#[derive(Clone, Debug)]
pub struct PodFacts {
    /// Its entry in the pod's `spec`.
    pub spec: Value,
    /// Its entry in the pod's `status`.
    pub status: Value,
    /// The latest state `terminated`, or null.
    pub end: Value,
    /// The time of the last order to stop or start it.
    pub ordered: Option<String>,
    pub is_running: bool,
    /// Its state, node and restarts, for people.
    pub words: String,
    /// The end of its latest log.
    pub log: Result<String, ReadFailure>,
}

/// The reason why something could not be read. It says nothing about the thing itself.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct ReadFailure(pub String);

/// A limit of refloat at which a reading has ended. It says nothing about the data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadLimit {
    Time,
    Size,
}

impl ReadLimit {
    fn label(self) -> &'static str {
        match self {
            Self::Time => "too slow: ",
            Self::Size => "too large: ",
        }
    }

    /// `progress` says how far the reading got.
    pub fn failure(self, progress: &str) -> ReadFailure {
        ReadFailure(format!("{}{progress}", self.label()))
    }

    /// The limit in the `error` of a fact.
    pub fn of(error: &str) -> Option<Self> {
        [Self::Time, Self::Size].into_iter().find(|limit| error.starts_with(limit.label()))
    }
}

/// The reason why a stored format gives no answer.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FormatFault {
    /// The bytes could not be had, or are in a format that refloat does not know.
    #[error(transparent)]
    Unread(#[from] ReadFailure),
    /// The bytes were read, and break the rules of a known format.
    #[error("{0}")]
    Damaged(String),
}

/// The kind of answer that a reading of a Raft log gives.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LogState {
    /// It has entries, and the last one is known.
    Read,
    /// Its folder is readable, and has no entry.
    Empty,
    /// It was read, and shown to be corrupt.
    Damaged,
    /// It may be the newest copy, and it may be empty.
    #[default]
    Unknown,
}

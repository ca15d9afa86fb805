//! The host that facts are read from, and the ways in which a reading fails.

use serde::Serialize;

use crate::base::BoxFuture;

/// A host that runs read-only scripts.
pub trait Host: Sync {
    /// Runs POSIX shell text with `-e`, and returns its output. Fails on an exit code other than 0, on a timeout, and
    /// on more than 16 MiB. The output is never recorded, so it may hold secrets.
    fn run<'a>(&'a self, script: &'a str, args: &'a [&'a str]) -> BoxFuture<'a, Result<Vec<u8>, Unread>>;
}

/// The reason why something could not be read. It says nothing about the thing itself.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Unread(pub String);

/// The reason why a stored format gives no answer.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Fault {
    /// The bytes could not be had, or are in a format that refloat does not know.
    #[error(transparent)]
    Unread(#[from] Unread),
    /// The bytes were read, and break the rules of a known format.
    #[error("{0}")]
    Damaged(String),
}

/// The kind of answer that a reading of a Raft log gives.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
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

//! Records that prepare a copy of the log for `etcd --force-new-cluster`.
//!
//! That flag drops what the WAL does not call committed, though a client may have heard that it is safe, and it fails
//! for a learner. So one record promotes this member, and one commits everything.

use base64::Engine as _;
use serde::{Deserialize, Serialize};

use super::log::{CHANGE, Log};
use super::members::ADD;
use super::record::{ENTRY, STATE, encode, message};

/// Records that promote this member and commit its whole log, and their place in the WAL.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct WalTakeover {
    /// The name of the segment.
    pub file: String,
    /// A multiple of 8. The segment must end after the records.
    pub offset: u64,
    pub base64: String,
}

/// The records for a log that ends in the segment `file`.
pub(super) fn of(log: &Log, file: &str) -> Option<WalTakeover> {
    let [id, _] = log.ids?;
    let mut crc = log.crc;
    let term = log.term.max(log.last().term);
    let index = log.last().index.checked_add(1)?;
    let promotion = message(&[0, ADD, id], format!(r#"{{"id":{id},"isPromote":true}}"#).as_bytes());
    let mut bytes = encode(ENTRY, &message(&[CHANGE, term, index], &promotion), &mut crc);
    bytes.extend(encode(STATE, &message(&[term, 0, index], &[]), &mut crc));
    Some(WalTakeover { file: file.into(), offset: log.end, base64: base64::prelude::BASE64_STANDARD.encode(bytes) })
}

//! Bytes that are kept beside the journal.

use serde::{Deserialize, Serialize};

use crate::base::digest::Digest;

/// Bytes beside the journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BlobRef {
    /// The file, relative to the run's folder.
    pub file: String,
    /// Where the bytes begin in it.
    pub offset: u64,
    pub len: u64,
    pub digest: Digest,
}

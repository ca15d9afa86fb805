//! References to blobs, which are stored beside the journal.

use serde::{Deserialize, Serialize};

use refloat_base::digest::Digest;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BlobRef {
    /// The file, relative to the run's folder.
    pub file: String,
    /// The start of the blob in that file.
    pub offset: u64,
    pub len: u64,
    pub digest: Digest,
}

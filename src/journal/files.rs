//! The storage interface for the files of runs: the plan, output, downloads and the transcript.

use super::store::StoreFuture;
use refloat_base::digest::Digest;
use refloat_base::ids::RunId;
use refloat_event::BlobRef;

pub(super) const PLAN: &str = "plan";
pub(super) const OUTPUT: &str = "output";
/// The file that names the recipient of an exported run.
pub(super) const AWAY: &str = "away";

/// The prefix of a download's name.
pub const ARTIFACT: &str = "artifact.";

/// The name of the note that stands for a download which an export has left out.
pub(super) fn left_out(download: &str) -> String {
    format!("left-out.{}", download.trim_start_matches(ARTIFACT))
}

/// File operations that need no lock. Only the holder of a run adds to its files.
pub(super) trait Files: Send + Sync {
    /// The bytes that a reference names; none if they are missing or changed.
    fn blob(&self, run: &RunId, blob: &BlobRef) -> StoreFuture<Option<Vec<u8>>>;

    /// A whole file, if it exists.
    fn read(&self, run: &RunId, name: &str) -> StoreFuture<Option<Vec<u8>>>;

    /// Removes a file, if it exists.
    fn remove(&self, run: &RunId, name: &str) -> StoreFuture<()>;

    /// Removes all files of a run.
    fn clear(&self, run: &RunId) -> StoreFuture<()>;
}

/// The bytes of a file that a reference names; none if they are missing or changed.
pub(super) fn part<'a>(file: &'a [u8], blob: &BlobRef) -> Option<&'a [u8]> {
    let rest = file.get(usize::try_from(blob.offset).ok()?..)?;
    rest.get(..usize::try_from(blob.len).ok()?).filter(|bytes| Digest::of(bytes) == blob.digest)
}

//! The transcript: the answers of a run's hosts, in a file beside its journal, from which a test can be generated. It is best
//! effort: it is never synced, and a full disk loses answers but never a run.

use std::fs::File;
use std::io::Write as _;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};

use super::folder::open_private;

/// Its name in the folder of a run.
pub(super) const NAME: &str = "heard";

/// The most that is kept of a run, in bytes.
pub(super) const MOST: u64 = 32 << 20;

/// The number of the last event behind which a host answered, as far as that was kept. Blocking.
pub(super) fn last(folder: &Path) -> Option<u64> {
    let text = std::fs::read_to_string(folder.join(NAME)).ok()?;
    let after = |line: &str| serde_json::from_str::<serde_json::Value>(line).ok()?["after"].as_u64();
    text.lines().filter_map(after).max()
}

/// The file; none: it cannot be written.
#[derive(Debug)]
pub(super) struct Transcript {
    file: Option<File>,
    room: AtomicU64,
}

impl Transcript {
    pub(super) fn open(folder: &Path) -> Self {
        let file = open_private(&folder.join(NAME)).ok();
        let used = file.as_ref().and_then(|file| file.metadata().ok()).map_or(0, |metadata| metadata.len());
        Self { file, room: AtomicU64::new(MOST.saturating_sub(used)) }
    }

    /// Adds a line, at once: it is there when this process is killed.
    pub(super) fn add(&self, line: &str) {
        let length = line.len() as u64 + 1;
        let has_room = self.room.fetch_update(Ordering::AcqRel, Ordering::Acquire, |room| room.checked_sub(length));
        if let (Some(mut file), Ok(_)) = (self.file.as_ref(), has_room) {
            let _ = file.write_all(format!("{line}\n").as_bytes());
        }
    }
}

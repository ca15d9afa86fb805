//! One reading of all that a member has on its disk.

use super::database::{self, Database};
use super::log::{Log, WalPosition};
use super::snapshot::{self, Snapshot};
use super::wal::{self, Segment};
use crate::disk::{FileReader, FolderEntry};
use crate::{FormatFault, ReadFailure};

/// The most snapshot files that are tried. etcd keeps as many.
const MAX_SNAPSHOTS: usize = 5;

#[derive(Debug)]
pub(super) struct Folder {
    pub snap_path: String,
    pub snap_files: Vec<FolderEntry>,
    pub wal_path: String,
    pub wal_files: Vec<FolderEntry>,
    pub db_size: u64,
    pub db: Result<Database, FormatFault>,
    pub segments: Vec<Segment>,
    /// The newest file that is valid, and that the log confirms.
    pub snapshot: Option<Snapshot>,
    pub log: Log,
    /// The reason why `log` is not the whole log.
    pub log_fault: Option<FormatFault>,
}

/// Reads the data folder, or a copy of its `member`; `None` if it is fenced.
///
/// The order counts while etcd runs: the database is not behind a snapshot that was listed before it, nor ahead of a
/// log that is read after it.
pub(super) async fn read(disk: &dyn FileReader, data: &str, wal: Option<&str>) -> Result<Option<Folder>, ReadFailure> {
    let top = disk.list(data).await?.unwrap_or_default();
    let has = |name: &str, is_folder: bool| top.iter().any(|entry| entry.name == name && entry.is_folder == is_folder);
    if has("member", false) {
        return Ok(None);
    }
    let data = data.trim_end_matches('/');
    // a copy of `member` has its content at the top
    let member = if has("snap", true) && !has("member", true) { data.to_owned() } else { format!("{data}/member") };
    let wal_path = wal.filter(|wal| !wal.is_empty()).map_or_else(|| format!("{member}/wal"), str::to_owned);
    let snap_path = format!("{member}/snap");
    let snap_files = disk.list(&snap_path).await?.unwrap_or_default();
    let db_size = snap_files.iter().find(|file| file.name == "db").map_or(0, |file| file.size);
    let db = database::read(disk, &format!("{snap_path}/db"), db_size).await;
    let wal_files = disk.list(&wal_path).await?.unwrap_or_default();
    let segments = wal::segments(&wal_files);
    let log = Log::default();
    let mut folder = Folder {
        snap_path,
        snap_files,
        wal_path,
        wal_files,
        db_size,
        db,
        segments,
        snapshot: None,
        log,
        log_fault: None,
    };
    folder.log_fault = folder.read_log(disk).await.err();
    Ok(Some(folder))
}

impl Folder {
    /// Whether the oldest segments are gone.
    pub fn is_purged(&self) -> bool {
        self.segments.first().is_some_and(|segment| segment.index > 0)
    }

    async fn read_log(&mut self, disk: &dyn FileReader) -> Result<(), FormatFault> {
        let Some(oldest) = self.segments.first() else { return Ok(()) };
        // with its members, the database stands in for the entries that it has applied
        let known = self.db.as_ref().map_or(0, |db| if db.members.is_empty() { 0 } else { db.applied });
        let files: Vec<&FolderEntry> = snapshot::newest(&self.snap_files).take(MAX_SNAPSHOTS).collect();
        for file in files {
            let Some(snapshot) = snapshot::read(disk, &self.snap_path, file).await? else { continue };
            let Some(segments) = wal::since(&self.segments, snapshot.at.index) else { continue };
            self.log = Log::after(snapshot.at);
            let scanned = wal::scan(disk, &self.wal_path, segments, known, &mut self.log).await;
            if scanned.is_err() || self.log.confirms_base() {
                self.snapshot = Some(snapshot);
                return scanned;
            }
        }
        // Without a snapshot file, the database stands in for the segments that are gone.
        let applied = self.db.as_ref().map_or(0, |db| db.applied);
        let index = if self.is_purged() { applied.max(oldest.index) } else { 0 };
        self.log = Log::after(WalPosition { term: 0, index });
        wal::scan(disk, &self.wal_path, wal::since(&self.segments, index).unwrap_or_default(), known, &mut self.log)
            .await
    }
}

//! The disk space that a journal uses, and the space left for it.

use std::path::Path;

use super::error::JournalError;
use super::folder::Folder;
use super::{Journal, sqlite};

/// In bytes.
#[derive(Clone, Copy, Debug)]
pub struct JournalSpace {
    /// The database, without the files beside a local one.
    pub database: u64,
    /// Unknown for PostgreSQL.
    pub disk: Option<DiskSpace>,
}

/// The file system of a state folder, in bytes.
#[derive(Clone, Copy, Debug)]
pub struct DiskSpace {
    pub free: u64,
    pub size: u64,
}

impl Journal {
    pub async fn space(&self) -> Result<JournalSpace, JournalError> {
        let database = self.upkeep()?.size().await?;
        let disk = self.location.store.is_none().then(|| rustix::fs::statvfs(self.path()).ok()).flatten();
        let disk = disk.filter(|disk| disk.f_blocks > 0).map(|disk| DiskSpace {
            free: disk.f_bavail.saturating_mul(disk.f_frsize),
            size: disk.f_blocks.saturating_mul(disk.f_frsize),
        });
        Ok(JournalSpace { database, disk })
    }

    /// Gives the room of deleted runs back to the disk, if that is worth it. False if it is, but another process has the
    /// journal open. Blocking.
    pub fn shrink(state: &Path) -> Result<bool, JournalError> {
        match sqlite::shrink(&Folder::look(state)?.database()) {
            Err(JournalError::Busy { .. }) => Ok(false),
            done => done.map(|()| true),
        }
    }
}

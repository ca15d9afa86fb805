//! One reading of a Raft folder, which a running server may spoil.

use super::entry::Applied;
use super::log::RaftLog;
use super::snapshots::{self, Base};
use super::walk::{LogExtent, Walk};
use super::{db, wal};
use crate::bolt::BoltTransaction;
use crate::disk::{FileReader, FolderEntry};
use crate::{FormatFault, ReadFailure};

const DB: &str = "raft.db";
const WAL: &str = "wal";

/// A reading, and what it saw on its way.
pub(super) struct Reading<'a> {
    disk: &'a dyn FileReader,
    /// The databases that it has opened.
    opened: Vec<BoltTransaction<'a>>,
    /// Whether the server is known to have written meanwhile.
    pub spoiled: bool,
    /// The position and configuration in the state file.
    pub state: Option<Applied>,
    pub store: Option<&'static str>,
    pub pending: Option<bool>,
}

impl<'a> Reading<'a> {
    pub fn new(disk: &'a dyn FileReader) -> Self {
        Self { disk, opened: Vec::new(), spoiled: false, state: None, store: None, pending: None }
    }

    /// Reads the log. The result counts only if the reading is not spoiled.
    pub async fn log(
        &mut self,
        folder: &str,
        state_file: Option<&str>,
        extent: LogExtent,
    ) -> Result<RaftLog, FormatFault> {
        let files = self.list(folder).await?;
        let snapshots = format!("{folder}/snapshots");
        let (base, listed) = if let Some(path) = state_file {
            (self.state_file(path).await?, None)
        } else {
            let listed = snapshots::list(self.disk, &snapshots).await?;
            (snapshots::base(self.disk, &snapshots, &listed).await?, Some(listed))
        };
        let mut walk = Walk::down_to(base.sound.as_ref().map_or(u64::MAX, |sound| sound.index), extent);
        let state_files = self.opened.len();
        let fault = self.entries(folder, &files, &mut walk).await.err();
        for (n, bolt) in self.opened.iter().enumerate() {
            if bolt.changed().await? {
                // An election writes to raft.db, and moves no entry. A long walk would never get in between two.
                let size = if n == state_files && fault.is_none() { size(&files, DB) } else { None };
                self.spoiled |= match size {
                    Some(size) => db::last(self.disk, &format!("{folder}/{DB}"), size).await != walk.last(),
                    None => true,
                };
            }
        }
        if let Some(listed) = listed {
            self.spoiled |= snapshots::list(self.disk, &snapshots).await? != listed;
        }
        Ok(RaftLog::judge(&base, &walk, fault))
    }

    /// Reads only the state file of a server that has a log. A page that the server has used anew fails the reading, or
    /// gives a later state.
    pub async fn applied(&mut self, folder: &str, state_file: &str, tries: usize) -> Result<RaftLog, FormatFault> {
        self.list(folder).await?;
        let size = size_of_file(self.disk, state_file).await?;
        let size = if self.store.is_some() { size } else { None };
        let size = size.ok_or_else(|| ReadFailure(format!("{state_file} or the log in {folder} is missing")))?;
        let mut last = ReadFailure(format!("{state_file} has applied no entry")).into();
        for _ in 0..tries {
            match async {
                db::applied(&mut BoltTransaction::glance(self.disk, state_file, size).await?, state_file).await
            }
            .await
            {
                Ok(applied) if applied.index > 0 => return Ok(RaftLog::of(applied)),
                Ok(_) => {}
                Err(fault) => last = fault,
            }
        }
        Err(last)
    }

    async fn list(&mut self, folder: &str) -> Result<Vec<FolderEntry>, ReadFailure> {
        let files = self.disk.list(folder).await?.unwrap_or_default();
        self.pending = Some(size(&files, "peers.json").is_some());
        // Consul and Vault prefer raft.db. Nomad uses it too, or does not start.
        self.store = [DB, WAL].into_iter().find(|name| size(&files, name).is_some());
        match files.iter().find(|file| is_other_store(file, self.store.is_some())) {
            Some(file) => Err(ReadFailure(format!("{folder}/{} may be a log of an unknown kind", file.name))),
            None => Ok(files),
        }
    }

    async fn state_file(&mut self, path: &str) -> Result<Base, ReadFailure> {
        let applied = match self.open(path, size_of_file(self.disk, path).await?).await {
            Ok(Some(bolt)) => db::state(bolt, path).await,
            Ok(None) => Ok(Applied::default()),
            Err(fault) => Err(fault),
        };
        self.state = applied.clone().ok();
        match applied {
            Ok(applied) => Ok(Base::sound(applied)),
            Err(FormatFault::Damaged(damage)) => Ok(Base::lost(damage)),
            Err(FormatFault::Unread(error)) => {
                // a later transaction may have put other keys into the pages of this one
                if let Some(bolt) = self.opened.last() {
                    self.spoiled |= bolt.changed().await.is_ok_and(|changed| changed);
                }
                Err(error)
            }
        }
    }

    async fn entries(&mut self, folder: &str, files: &[FolderEntry], walk: &mut Walk) -> Result<(), FormatFault> {
        let disk = self.disk;
        let path = format!("{folder}/{}", self.store.unwrap_or(DB));
        if self.store == Some(WAL) {
            let files = disk.list(&path).await?.unwrap_or_default();
            match self.open(&format!("{path}/{}", wal::META), size(&files, wal::META)).await? {
                Some(bolt) => return wal::walk(disk, bolt, &path, walk).await,
                None => wal::without_meta(&path, &files)?,
            }
        } else if let Some(bolt) = self.open(&path, size(files, DB)).await? {
            return db::walk(disk, bolt, &path, walk).await;
        }
        walk.finish(&path)
    }

    /// Opens a database; `None` if it is missing or has no bytes, since a server then makes a new one.
    async fn open(&mut self, path: &str, size: Option<u64>) -> Result<Option<&mut BoltTransaction<'a>>, FormatFault> {
        let Some(size @ 1..) = size else { return Ok(None) };
        self.opened.push(BoltTransaction::open(self.disk, path, size).await?);
        Ok(self.opened.last_mut())
    }
}

async fn size_of_file(disk: &dyn FileReader, path: &str) -> Result<Option<u64>, ReadFailure> {
    let (folder, name) = path.rsplit_once('/').unwrap_or((".", path));
    Ok(size(&disk.list(if folder.is_empty() { "/" } else { folder }).await?.unwrap_or_default(), name))
}

/// The size of a file. A folder is never taken for an empty one.
fn size(files: &[FolderEntry], name: &str) -> Option<u64> {
    files.iter().find(|file| file.name == name).map(|file| file.size.max(file.is_folder.into()))
}

/// Whether an entry may be a log that refloat does not know. Beside a store, a copy such as `raft.db.old` is none.
fn is_other_store(file: &FolderEntry, has_store: bool) -> bool {
    let name = file.name.as_str();
    let is_own = |own: &&str| name == *own || (has_store && name.starts_with(own));
    let is_data = name.split('.').skip(1).any(|part| ["db", "dat", "wal", "log", "sst", "sqlite"].contains(&part));
    (file.is_folder || is_data) && ![DB, WAL, "snapshots", "lost+found"].iter().any(is_own)
}

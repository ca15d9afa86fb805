//! Backs up the journal of a state folder while it is in use.
//!
//! Takes a snapshot of the database first, then copies the files. Files only grow, so they hold every blob that the events name.

use std::fs::{self, DirBuilder, File, Permissions};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{DirBuilderExt as _, PermissionsExt as _};
use std::path::Path;

use super::error::JournalError;
use super::folder::{Folder, open_private};
use super::packing::PACKED;
use super::store::blocking;
use super::{Journal, blobs, drills, pack_table, queries};
use refloat_base::ids::RunId;

impl Journal {
    /// Makes a new state folder that holds this local journal, whole or not at all. Returns the number of its runs.
    pub async fn back_up(&self, to: &Path) -> Result<usize, JournalError> {
        let failed = |source| JournalError::file("creating", to, source);
        if to.symlink_metadata().is_ok() {
            return Err(failed(io::Error::new(ErrorKind::AlreadyExists, "it exists; name a new folder")));
        }
        let parent = to.parent().filter(|parent| *parent != Path::new("")).unwrap_or(Path::new("."));
        let mut partial = tempfile::Builder::new();
        let partial = partial.prefix(".refloat-backup").permissions(Permissions::from_mode(0o700)).tempdir_in(parent);
        let mut partial = partial.map_err(failed)?;
        let _lock = self.prune_lock().await?;
        let from = Folder::look(self.path())?;
        let copy = partial.path().to_owned();
        let (runs, loose) = blocking(move || copy_all(&from, &copy)).await?;
        // those that were packed in between have lost files
        for run in loose {
            let folder = partial.path().join("blobs").join(run.as_str());
            for name in PACKED.into_iter().filter(|name| !folder.join(name).exists()) {
                if let Some(content) = self.packing().read(&run, name).await? {
                    make(&folder).map_err(failed)?;
                    blobs::keep(&folder, name, &content)?;
                }
            }
        }
        let sync = || File::open(parent).and_then(|folder| Ok(rustix::fs::syncfs(folder)?));
        sync().and_then(|()| fs::rename(partial.path(), to)).and_then(|()| sync()).map_err(failed)?;
        partial.disable_cleanup(true);
        Ok(runs)
    }
}

/// Returns the number of runs, and those without a pack. Blocking.
fn copy_all(from: &Folder, to: &Path) -> Result<(usize, Vec<RunId>), JournalError> {
    let database = to.join("journal.db");
    open_private(&database)?;
    let name = rusqlite::types::ToSqlOutput::Borrowed(rusqlite::types::ValueRef::Text(
        database.as_os_str().as_encoded_bytes(),
    ));
    queries::read(&from.database(), |connection| connection.execute("VACUUM INTO ?1", [&name]))?;
    let (runs, packed) = queries::read(&database, |connection| {
        Ok((pack_table::all_runs(connection, "", usize::MAX)?, pack_table::runs(connection, "", usize::MAX)?))
    })?;
    let failed = |source| JournalError::file("copying to", to, source);
    make(&to.join("blobs")).map_err(failed)?;
    if_there(fs::copy(from.path().join(drills::FILE), to.join(drills::FILE))).map_err(failed)?;
    for run in &runs {
        copy_files(&from.run(run), &to.join("blobs").join(run.as_str())).map_err(failed)?;
    }
    let all = runs.len();
    Ok((all, runs.into_iter().filter(|run| packed.binary_search_by(|other| run.cmp(other)).is_err()).collect()))
}

fn copy_files(from: &Path, to: &Path) -> io::Result<()> {
    for entry in if_there(fs::read_dir(from))?.into_iter().flatten() {
        let name = entry?.file_name();
        if name != "lock" && name != "reserve" && !name.as_encoded_bytes().starts_with(b".") {
            make(to)?;
            if_there(fs::copy(from.join(&name), to.join(&name)))?;
        }
    }
    Ok(())
}

fn make(folder: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(folder)
}

fn if_there<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

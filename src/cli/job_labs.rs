//! The labs of a server's drills. A lab survives a killed drill, so the drill locks its folder, and servers remove the
//! labs whose folder is not locked.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::time::Duration;

use tempfile::TempDir;

use super::job;
use crate::lab::{Lab, LabError};

const PREFIX: &str = "refloat-job-lab-";

const EVERY: Duration = Duration::from_secs(5);

/// A new folder is not locked yet.
const NEW: Duration = Duration::from_secs(20);

/// A folder for the lab of a drill, and its lock.
pub fn folder() -> io::Result<(File, TempDir)> {
    let prefix = if job::label().is_some() { PREFIX } else { "refloat-drill-" };
    let folder = tempfile::Builder::new().prefix(prefix).tempdir()?;
    let lock = File::open(folder.path())?;
    if prefix == PREFIX {
        lock.lock()?;
    }
    Ok((lock, folder))
}

/// Removes abandoned labs, for ever.
pub fn sweep() {
    loop {
        let entries = fs::read_dir(std::env::temp_dir()).into_iter().flatten().flatten();
        for entry in entries.filter(|entry| entry.file_name().to_string_lossy().starts_with(PREFIX)) {
            if let Err(error) = remove_if_abandoned(&entry.path()) {
                tracing::debug!("the lab in {} stays: {error}", entry.path().display());
            }
        }
        std::thread::sleep(EVERY);
    }
}

fn remove_if_abandoned(folder: &Path) -> Result<(), Box<dyn std::error::Error>> {
    let meta = folder.symlink_metadata()?;
    if !meta.is_dir() || meta.uid() != rustix::process::geteuid().as_raw() {
        return Ok(());
    }
    let lock = File::open(folder)?;
    lock.try_lock()?;
    match Lab::remove(folder) {
        Err(LabError::NotUp { .. } | LabError::Record { .. }) if meta.modified()?.elapsed()? > NEW => {
            Ok(fs::remove_dir_all(folder)?)
        }
        removed => Ok(removed?),
    }
}

//! The folders of drills' labs. A lab survives a killed drill, so another process removes it: a watchdog, or for the
//! drills of a server, which lock their folders, any server that finds a folder without a lock.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::process::{Child, Stdio};
use std::time::Duration;

use tempfile::TempDir;

use refloat_base::process;

use super::{Lab, LabError};

const PREFIX: &str = "refloat-job-lab-";

const EVERY: Duration = Duration::from_secs(5);

/// A new folder is not locked yet.
const NEW: Duration = Duration::from_secs(20);

/// Removes the lab if its input ends without a line. First it lets the process inside end, which holds a shared lock.
const WATCHDOG: &str = r#"read -r _ || { flock -w 30 "$1" true; "$0" lab --dir "$1" down || rmdir "$1"; }"#;

/// While it exists, the lab is removed if this process is killed.
pub struct LabGuard {
    _lock: File,
    watchdog: Option<Child>,
}

impl Drop for LabGuard {
    fn drop(&mut self) {
        let Some(watchdog) = &mut self.watchdog else { return };
        // it may have been killed
        let _ = watchdog.stdin.as_mut().map(|input| input.write_all(b"\n"));
        let _ = watchdog.wait();
    }
}

/// A folder for the lab of a drill, and its guard. `program` is refloat itself.
pub fn folder(for_job: bool, program: &Path) -> io::Result<(LabGuard, TempDir)> {
    let prefix = if for_job { PREFIX } else { "refloat-drill-" };
    let folder = tempfile::Builder::new().prefix(prefix).tempdir()?;
    let lock = File::open(folder.path())?;
    let watchdog = if for_job {
        lock.lock()?;
        None
    } else {
        // in its own session, which a signal to the drill's process group does not reach
        let mut command = process::blocking("setsid");
        command.args(["sh", "-c", WATCHDOG]).arg(program).arg(folder.path());
        Some(command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()?)
    };
    Ok((LabGuard { _lock: lock, watchdog }, folder))
}

/// Makes the watchdog of a folder wait until the result is dropped.
pub fn hold(folder: &Path) -> Option<File> {
    File::open(folder).ok().filter(|lock| lock.try_lock_shared().is_ok())
}

/// Removes the abandoned labs in a folder, for ever.
pub fn sweep(temporary: &Path) {
    loop {
        let entries = fs::read_dir(temporary).into_iter().flatten().flatten();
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

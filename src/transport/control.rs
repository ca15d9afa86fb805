//! Manages the private folder of SSH control sockets.
//!
//! The folder is named after its owner process, so a later process can prove that a leftover is ours and its owner is dead.
//! A reaper process waits on a pipe; however we die, it ends the remaining masters and removes the folder. If the reaper
//! fails, the next start removes the folder.

use std::io;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};

use refloat_base::process;

static MADE: AtomicU32 = AtomicU32::new(0);

/// The longest folder path in which ssh can bind: a socket path has at most 107 bytes, our names take 6, and ssh appends
/// 17 while it binds.
const LONGEST: usize = 80;

/// The folder of control sockets, removed on drop.
#[derive(Debug)]
pub(super) struct ControlDir {
    path: PathBuf,
    next: AtomicU32,
    reaper: Option<Child>,
}

const REAPER: &str = include_str!("assets/reaper.sh");

impl ControlDir {
    /// Creates a folder below `parent`, after removing those of dead owners. The reaper runs `ssh` to end masters.
    pub(super) fn create(parent: &Path, ssh: &Path) -> io::Result<Self> {
        let namespace = namespace()?;
        let pid = std::process::id();
        let start = started(pid).ok_or_else(|| io::Error::other("no start time in /proc/self/stat"))?;
        reap(parent, &namespace);
        let n = MADE.fetch_add(1, Ordering::Relaxed);
        let path = parent.join(format!("refloat-{namespace}-{pid}-{start}-{n}"));
        if path.as_os_str().len() > LONGEST {
            return Err(io::Error::new(io::ErrorKind::InvalidInput, format!("{} is too long", path.display())));
        }
        std::fs::DirBuilder::new().mode(0o700).create(&path)?;
        let reaper = reaper(&path, ssh).inspect_err(|error| tracing::debug!(%error, "there is no reaper")).ok();
        Ok(Self { path, next: AtomicU32::new(0), reaper })
    }

    pub(super) fn socket(&self) -> PathBuf {
        self.path.join(self.next.fetch_add(1, Ordering::Relaxed).to_string())
    }
}

impl Drop for ControlDir {
    fn drop(&mut self) {
        if let Err(error) = std::fs::remove_dir_all(&self.path) {
            tracing::debug!(path = %self.path.display(), %error, "the control folder stays");
        }
        if let Some(mut reaper) = self.reaper.take() {
            // closing stdin wakes the reaper, which finds nothing left to do
            drop(reaper.stdin.take());
            let _ = reaper.wait();
        }
    }
}

/// Starts the reaper. No other child inherits its pipe, so the pipe closes when this process dies. It has its own process
/// group, so that Ctrl-C does not reach it.
fn reaper(folder: &Path, ssh: &Path) -> io::Result<Child> {
    let mut command = process::blocking("/bin/sh");
    command.arg("-c").arg(REAPER).arg("refloat").arg(folder).arg(ssh).process_group(0);
    command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()
}

/// The ID of our PID namespace. A PID is only meaningful within it.
fn namespace() -> io::Result<String> {
    let link = std::fs::read_link("/proc/self/ns/pid")?;
    Ok(link.to_string_lossy().chars().filter(char::is_ascii_digit).collect())
}

/// The start time of a process in ticks since boot, or `None` if it does not exist.
fn started(pid: u32) -> Option<u64> {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    stat.rsplit(") ").next()?.split(' ').nth(19)?.parse().ok()
}

/// Removes the folders that certainly belong to dead owners.
fn reap(parent: &Path, namespace: &str) {
    let Ok(entries) = std::fs::read_dir(parent) else { return };
    let uid = rustix::process::geteuid().as_raw();
    for entry in entries.flatten() {
        let name = entry.file_name();
        let words: Vec<&str> = name.to_str().unwrap_or_default().split('-').collect();
        let ["refloat", space, pid, start, _] = words.as_slice() else { continue };
        let (Ok(pid), Ok(start)) = (pid.parse(), start.parse::<u64>()) else { continue };
        let Ok(meta) = entry.path().symlink_metadata() else { continue };
        let ours = meta.is_dir() && meta.uid() == uid && meta.mode() & 0o7777 == 0o700;
        if ours && *space == namespace && started(pid) != Some(start) {
            let removed = std::fs::remove_dir_all(entry.path());
            tracing::debug!(path = %entry.path().display(), ?removed, "a dead owner's control folder");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_is_certainly_dead_and_ours_is_reaped() {
        let parent = tempfile::tempdir().expect("a folder");
        let make = |name: &str, mode: u32| {
            let path = parent.path().join(name);
            std::fs::DirBuilder::new().mode(mode).create(&path).expect("a folder");
            path
        };
        let here = namespace().expect("a namespace");
        let pid = std::process::id();
        let start = started(pid).expect("our start");
        let dead = make(&format!("refloat-{here}-{pid}-{}-0", start - 1), 0o700);
        std::fs::write(dead.join("0"), "").expect("a socket");
        let kept = [
            make(&format!("refloat-{here}-{pid}-{start}-1000000"), 0o700),
            make(&format!("refloat-1{here}-{pid}-{}-0", start - 1), 0o700),
            make(&format!("refloat-{here}-{pid}-{}-1", start - 1), 0o755),
            make("refloat-notes", 0o700),
        ];
        let own = ControlDir::create(parent.path(), Path::new("ssh")).expect("a folder");
        assert!(!dead.exists());
        assert!(kept.iter().all(|path| path.exists()));
        let path = own.path.clone();
        assert!(path.exists());
        drop(own);
        assert!(!path.exists());
    }

    #[test]
    fn a_path_on_which_ssh_could_not_bind_is_refused() {
        let parent = tempfile::tempdir().expect("a folder");
        let long = parent.path().join("x".repeat(60));
        std::fs::create_dir(&long).expect("a folder");
        assert_eq!(
            ControlDir::create(&long, Path::new("ssh")).expect_err("too long").kind(),
            io::ErrorKind::InvalidInput
        );
    }
}

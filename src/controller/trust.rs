//! Checks that only the user and root can write the files of a destructive run and the programs of dynamic inventories.
//!
//! Write access to these files gives control over the run.

use std::collections::BTreeSet;
use std::fs::Metadata;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

/// The consequence for a destructive run.
pub const DESTRUCTIVE: &str = "destructive runs refuse it";
/// Write permission of the group and of others.
const OTHERS: u32 = 0o022;
/// In a folder with this bit, only the owners of a file and of the folder can replace the file.
const STICKY: u32 = 0o1000;

/// Why others could change a file.
#[derive(Debug, thiserror::Error)]
pub enum DistrustReason {
    #[error("{path} belongs to another user (uid {uid}); {consequence}")]
    Owner { path: PathBuf, uid: u32, consequence: &'static str },
    #[error("{path} is writable by {who}; {consequence}. To fix it, run: chmod {fix} {}",
        shlex::try_quote(&path.to_string_lossy()).unwrap_or_default())]
    Writable { path: PathBuf, who: &'static str, fix: &'static str, consequence: &'static str },
}

/// The users who may own a file.
struct Owners {
    uid: u32,
    gid: u32,
    /// The owner of root's files as seen from a user namespace without root.
    root: u32,
    consequence: &'static str,
}

/// Checks every file and the folders above it. The error contains the consequence and the command that fixes it.
pub fn check(files: &[PathBuf], consequence: &'static str) -> Result<(), DistrustReason> {
    let owners = Owners {
        uid: rustix::process::getuid().as_raw(),
        gid: rustix::process::getgid().as_raw(),
        root: root_here().unwrap_or(0),
        consequence,
    };
    owners.check_all(files)
}

/// The owner of root's files here, if that is not 0.
fn root_here() -> Option<u32> {
    let map = std::fs::read_to_string("/proc/self/uid_map").ok()?;
    if map.split_ascii_whitespace().eq(["0", "0", "4294967295"]) {
        return None;
    }
    std::fs::read_to_string("/proc/sys/kernel/overflowuid").ok()?.trim().parse().ok()
}

impl Owners {
    fn check_all(&self, files: &[PathBuf]) -> Result<(), DistrustReason> {
        let mut nearest = BTreeSet::new();
        let mut folders = BTreeSet::new();
        for file in files {
            // a missing file is harmless
            let Ok(meta) = std::fs::metadata(file) else { continue };
            self.check(file, &meta, meta.mode() & OTHERS)?;
            for path in [std::path::absolute(file), file.canonicalize()].into_iter().flatten() {
                folders.extend(path.ancestors().skip(1).map(Path::to_owned));
                nearest.extend(path.parent().map(Path::to_owned));
            }
        }
        for folder in folders {
            let Ok(meta) = std::fs::metadata(&folder) else { continue };
            // further up, root's folders may be writable: some build machines are set up so
            if !nearest.contains(&folder) && [self.root, 0].contains(&meta.uid()) {
                continue;
            }
            let open = if meta.mode() & STICKY == 0 { meta.mode() & OTHERS } else { 0 };
            self.check(&folder, &meta, open)?;
        }
        Ok(())
    }

    fn check(&self, path: &Path, meta: &Metadata, open: u32) -> Result<(), DistrustReason> {
        let path = path.to_owned();
        let consequence = self.consequence;
        if ![self.uid, self.root, 0].contains(&meta.uid()) {
            return Err(DistrustReason::Owner { path, uid: meta.uid(), consequence });
        }
        // a user's private group has the user's ID; many machines then use the umask 002
        let private = meta.gid() == self.gid && self.gid == self.uid;
        let open = if private { open & !0o020 } else { open };
        let (who, fix) = match open {
            0 => return Ok(()),
            0o020 => ("its group", "g-w"),
            0o002 => ("all users", "o-w"),
            _ => ("all users", "go-w"),
        };
        Err(DistrustReason::Writable { path, who, fix, consequence })
    }
}

#[cfg(test)]
mod tests {
    use std::fs::{Permissions, create_dir, set_permissions, write};
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn what_others_can_write_or_replace_is_refused() {
        let temp = tempfile::tempdir().expect("a folder");
        let folder = temp.path().join("a");
        create_dir(&folder).expect("made");
        let file = folder.join("x.yaml");
        write(&file, "").expect("written");
        for (of_folder, of_file, says) in [
            (0o755, 0o644, None),
            (0o755, 0o666, Some("x.yaml is writable by all users")),
            (0o755, 0o664, Some("x.yaml is writable by its group")),
            (0o777, 0o644, Some("a is writable by all users")),
            (0o775, 0o644, Some("a is writable by its group")),
            (0o1777, 0o644, None),
            (0o1777, 0o646, Some("x.yaml is writable by all users")),
        ] {
            set_permissions(&folder, Permissions::from_mode(of_folder)).expect("set");
            set_permissions(&file, Permissions::from_mode(of_file)).expect("set");
            let said = owners(false).check_all(std::slice::from_ref(&file)).err().map(|why| why.to_string());
            let as_wanted = match (&said, says) {
                (Some(said), Some(wanted)) => said.contains(wanted),
                (said, wanted) => said.is_none() && wanted.is_none(),
            };
            assert!(as_wanted, "{of_folder:o} {of_file:o}: {said:?}");
        }
    }

    /// The user of this test, with a private or a shared group.
    fn owners(private: bool) -> Owners {
        let uid = rustix::process::getuid().as_raw();
        let gid = rustix::process::getgid().as_raw();
        Owners { uid, gid: if private { gid } else { gid + 1 }, root: 0, consequence: "it is not used" }
    }

    #[test]
    fn a_group_of_ones_own_may_write() {
        let temp = tempfile::tempdir().expect("a folder");
        let file = temp.path().join("x.yaml");
        write(&file, "").expect("written");
        set_permissions(&file, Permissions::from_mode(0o664)).expect("set");
        let own = Owners { uid: owners(true).gid, ..owners(true) };
        let meta = std::fs::metadata(&file).expect("it is there");
        let check = |owners: &Owners| owners.check(&file, &meta, meta.mode() & OTHERS).is_ok();
        assert!(check(&Owners { root: meta.uid(), ..own }), "its owner is root, and the group has the user's number");
        assert!(!check(&owners(false)));
        set_permissions(&file, Permissions::from_mode(0o666)).expect("set");
        let meta = std::fs::metadata(&file).expect("it is there");
        assert!(owners(true).check(&file, &meta, meta.mode() & OTHERS).is_err());
    }
}

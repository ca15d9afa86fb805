//! Checks this machine for a lab's prerequisites, before anything is created.

use std::ffi::OsStr;

use refloat_base::process;

use super::error::MissingPrerequisite;
use super::spec::{Isolation, LabManager, LabSpec};

const COMMON: &[(&str, &str)] = &[
    ("bash", "bash"),
    ("ssh", "openssh-client"),
    ("ssh-keygen", "openssh-client"),
    ("sshd", "openssh-server"),
    ("setsid", "util-linux"),
];
const NAMESPACES: &[(&str, &str)] = &[
    ("unshare", "util-linux"),
    ("nsenter", "util-linux"),
    ("mount", "mount"),
    ("ip", "iproute2"),
    ("awk", "mawk"),
    ("pgrep", "procps"),
];
const RUNIT: &[(&str, &str)] = &[("runsvdir", "runit"), ("sv", "runit"), ("svlogd", "runit")];

/// The missing prerequisites for a lab of this mode and class.
pub fn needs(path: &OsStr, mode: Isolation, class: LabManager) -> Vec<MissingPrerequisite> {
    let mut wanted = COMMON.to_vec();
    if class == LabManager::Runit {
        wanted.extend(RUNIT);
    }
    match mode {
        Isolation::Root => wanted.extend(NAMESPACES.iter().chain(&[("sudo", "sudo"), ("setpriv", "util-linux")])),
        Isolation::User => wanted.extend(NAMESPACES),
        Isolation::Loopback => wanted.push(("setpriv", "util-linux")),
    }
    let mut missing = programs(path, &wanted);
    if mode != Isolation::Loopback
        && let Err(said) = namespaces(mode)
    {
        missing.push(MissingPrerequisite::Namespaces { said });
    }
    if class == LabManager::Systemd {
        if !std::path::Path::new("/usr/lib/systemd/systemd").exists() {
            missing.push(MissingPrerequisite::Program { program: "systemd".to_owned(), package: "systemd".to_owned() });
        }
        if mode != Isolation::Root {
            missing.push(MissingPrerequisite::Root);
        }
        if !["/sys/fs/cgroup/cgroup.controllers", "/sys/fs/cgroup/systemd"]
            .iter()
            .any(|p| std::fs::exists(p).is_ok_and(|e| e))
        {
            missing.push(MissingPrerequisite::Cgroups);
        }
    }
    missing
}

impl LabSpec {
    /// The missing prerequisites for its hosts and disks.
    pub fn needs(&self, path: &OsStr, mode: Isolation) -> Vec<MissingPrerequisite> {
        let mut missing = needs(path, mode, self.class);
        if self.kit.has_containers() && mode != Isolation::Root && self.class != LabManager::Systemd {
            missing.push(MissingPrerequisite::Root);
        }
        if self.ext4 {
            missing.extend(programs(path, &[("mkfs.ext4", "e2fsprogs"), ("perl", "perl-base")]));
            if mode != Isolation::Root || !std::path::Path::new("/dev/loop-control").exists() {
                missing.push(MissingPrerequisite::LoopDevices);
            }
        }
        missing
    }
}

/// The missing programs among `wanted`, each with its Debian package.
pub(super) fn programs(path: &OsStr, wanted: &[(&str, &str)]) -> Vec<MissingPrerequisite> {
    let path = with_sbin(path);
    let missing = wanted.iter().filter(|(program, _)| process::find(program, &path).is_none());
    missing
        .map(|&(program, package)| MissingPrerequisite::Program {
            program: program.to_owned(),
            package: package.to_owned(),
        })
        .collect()
}

/// The best mode available to this user. A root without capabilities may still use the unprivileged mode.
pub fn best_mode() -> Isolation {
    let modes: &[Isolation] = if is_root() { &[Isolation::Root, Isolation::User] } else { &[Isolation::User] };
    modes.iter().copied().find(|&mode| namespaces(mode).is_ok()).unwrap_or(Isolation::Loopback)
}

/// Whether namespaces can be made, by making some.
fn namespaces(mode: Isolation) -> Result<(), String> {
    let mut probe = process::blocking("unshare");
    if mode == Isolation::User {
        probe.args(["--user", "--map-root-user"]);
    }
    probe.args([
        "--net",
        "--mount",
        "--pid",
        "--uts",
        "--ipc",
        "--fork",
        "--mount-proc",
        "mount",
        "-t",
        "tmpfs",
        "probe",
        "/tmp",
    ]);
    match probe.output() {
        Ok(output) if output.status.success() => Ok(()),
        Ok(output) => Err(String::from_utf8_lossy(&output.stderr).trim().to_owned()),
        Err(error) => Err(format!("unshare: {error}")),
    }
}

/// Whether this process is root.
pub fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

/// A search path with the folders where servers are: ordinary users often have none of them.
pub(super) fn with_sbin(path: &OsStr) -> std::ffi::OsString {
    let mut path = path.to_owned();
    path.push(":/usr/local/sbin:/usr/sbin:/sbin:/usr/bin:/bin");
    path
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_path_still_finds_sbin() {
        assert_eq!(with_sbin(OsStr::new("/a")).to_str().map(|p| p.starts_with("/a:/usr/local/sbin")), Some(true));
    }
}

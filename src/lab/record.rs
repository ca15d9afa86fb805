//! The record of a lab on disk, and how its processes are found again.
//!
//! The outer processes of a lab have its id in their command lines. They are identified by that and never by a process
//! ID alone, which the kernel reuses.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::ids::RunId;

use super::error::LabError;
use super::files::{self, at};
use super::kit::KitDataFields;
use super::spec::{Isolation, LabSpec};

/// The address of a host for connections. On loopback it differs from the specification.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct LabEndpoint {
    pub name: String,
    pub address: std::net::Ipv4Addr,
    /// Port of sshd.
    pub port: u16,
}

impl LabEndpoint {
    /// The hosts of a lab with namespaces, at their first addresses.
    pub(super) fn of(spec: &LabSpec) -> Vec<Self> {
        spec.hosts.iter().map(|host| Self { name: host.name.clone(), address: host.address, port: 22 }).collect()
    }
}

/// The file `lab.json`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Record {
    /// A unique id.
    pub id: String,
    pub spec: LabSpec,
    pub mode: Isolation,
    /// The SSH login user.
    pub user: String,
    /// The present addresses of its hosts.
    pub places: Vec<LabEndpoint>,
    /// The name and the digest of its kit.
    #[serde(default)]
    pub kit: (String, String),
    /// The data of its kit.
    #[serde(default)]
    pub data: Option<KitDataFields>,
}

impl Record {
    pub(super) fn new(spec: LabSpec, mode: Isolation, user: String, places: Vec<LabEndpoint>) -> Self {
        let kit = (spec.kit.name().to_owned(), spec.kit.digest.clone());
        let data = spec.kit.data().cloned();
        Self { id: format!("refloat-lab-{}", RunId::generate()), spec, mode, user, places, kit, data }
    }

    pub(super) fn path(dir: &Path) -> PathBuf {
        dir.join("lab.json")
    }

    pub(super) fn load(dir: &Path) -> Result<Option<Self>, LabError> {
        let path = Self::path(dir);
        if !path.exists() {
            return Ok(None);
        }
        let text = files::read(&path)?;
        serde_json::from_str(&text).map(Some).map_err(|source| LabError::Record { path, source })
    }

    pub(super) fn store(&self, dir: &Path) -> Result<(), LabError> {
        let path = Self::path(dir);
        let text =
            serde_json::to_string_pretty(self).map_err(|source| LabError::Record { path: path.clone(), source })?;
        files::replace(&path, &text)
    }

    /// The outer process, if it is running.
    pub(super) fn outer(&self, dir: &Path) -> Option<u32> {
        let pid = fs::read_to_string(dir.join("outer.pid")).ok()?.trim().parse().ok()?;
        carries(pid, &self.id).then_some(pid)
    }

    /// The outermost processes of the lab, which have its id as a word in their command lines.
    pub(super) fn processes(&self) -> Vec<u32> {
        all().into_iter().filter(|&pid| carries(pid, &self.id)).collect()
    }

    /// All processes with the lab's id anywhere in their command line or environment, except this one. These are the
    /// processes of a lab without namespaces.
    pub(super) fn traces(&self) -> Vec<u32> {
        let shows = |pid: u32, file: &str| {
            let text = fs::read(format!("/proc/{pid}/{file}")).unwrap_or_default();
            text.windows(self.id.len()).any(|part| part == self.id.as_bytes())
        };
        let mut found = all();
        found.retain(|&pid| pid != std::process::id() && (shows(pid, "cmdline") || shows(pid, "environ")));
        found
    }
}

fn all() -> Vec<u32> {
    let entries = fs::read_dir("/proc").into_iter().flatten();
    entries.filter_map(|e| e.ok()?.file_name().to_str()?.parse().ok()).collect()
}

fn carries(pid: u32, id: &str) -> bool {
    fs::read(format!("/proc/{pid}/cmdline")).is_ok_and(|line| line.split(|&b| b == 0).any(|word| word == id.as_bytes()))
}

/// Whether a process has ended. A zombie counts as ended: it has no memory, files or namespaces, and if it was the
/// first process of a namespace, all others in it have ended too.
pub(super) fn is_over(pid: u32) -> bool {
    match fs::read_to_string(format!("/proc/{pid}/stat")) {
        Ok(stat) => stat.rsplit(')').next().is_some_and(|rest| rest.trim_start().starts_with(['Z', 'X'])),
        Err(_) => true,
    }
}

/// Sends SIGKILL to processes.
pub(super) fn kill(pids: &[u32]) {
    for pid in pids {
        let pid = i32::try_from(*pid).ok().and_then(rustix::process::Pid::from_raw);
        if let Some(pid) = pid {
            // it may have ended already
            let _ = rustix::process::kill_process(pid, rustix::process::Signal::KILL);
        }
    }
}

/// Waits for a condition, which the error names on a timeout.
pub(super) fn wait_for(
    what: &'static str,
    limit: Duration,
    mut done: impl FnMut() -> bool,
    detail: impl FnOnce() -> String,
) -> Result<(), LabError> {
    let clock = SystemClock::default();
    while !done() {
        if clock.elapsed() > limit {
            return Err(LabError::Late { what, seconds: limit.as_secs(), detail: detail() });
        }
        std::thread::sleep(Duration::from_millis(5));
    }
    Ok(())
}

/// Removes the folder of a lab.
pub(super) fn remove(dir: &Path) -> Result<(), LabError> {
    match fs::remove_dir_all(dir) {
        Err(e) if e.kind() == std::io::ErrorKind::NotFound => Ok(()),
        other => other.map_err(at(dir)),
    }
}

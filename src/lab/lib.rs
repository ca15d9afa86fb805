//! The lab: real hosts on this machine. They start in seconds, and one kill removes them.
//!
//! A host is a set of namespaces with its own name, address, file system and process tree, sshd on port 22 and a
//! service manager. All hosts are inside one outer set of namespaces: when its first process dies, the kernel removes
//! everything. So labs do not see each other, and two can use the same addresses at once.
//!
//! ```text
//! outer (net, mount, pid, for an ordinary user also user)      br0 10.66.0.1, disks of all hosts
//! ├── db-1 (net, mount, pid, uts, ipc; systemd: cgroup)        eth0 10.66.0.11, /usr of this machine read-only
//! └── db-2 ...                                                 PID 1: runsvdir or systemd
//! ```
//!
//! refloat itself runs inside the outer network namespace ([`Lab::enter`]), so `ssh_config` needs no proxy.
//!
//! Invariants: a lab changes nothing on the machine: no interface, sysctl, or file outside its folder. Exceptions:
//! hosts with systemd or containers have cgroup folders, which [`Lab::remove`] deletes, ext4 disks use loop devices, and loopback labs of
//! root may need `/run/sshd`. A process is killed only if it carries the lab's id.
//!
//! Limits: disks are in memory. They survive the power-off of a host, but not the end of the lab. Where namespaces are
//! forbidden, [`Isolation::Loopback`] runs one sshd per host on a loopback address; [`Isolation::lost`] lists what is then
//! missing.

mod access;
mod address;
mod answers;
mod breaks;
mod class;
pub mod drill;
mod error;
mod fault;
mod files;
pub mod job_labs;
mod kit;
mod loopback;
mod mishap;
mod names;
mod needs;
mod power;
pub mod random;
mod record;
mod scripts;
mod seed;
pub mod sim;
mod spec;
mod stored;
pub mod test;
mod timed;
mod times;
mod up;

use std::path::{Path, PathBuf};
use std::process::Output;
use std::time::Duration;

use refloat_base::process;

pub use error::{LabError, MissingPrerequisite, packages, words as missing_words};
pub use fault::{Fault, USAGE as FAULT_USAGE};
pub use kit::{Kit, LabEnvironment, schema as kit_schema};
pub use mishap::{PathFault, ProcessFault};
pub use needs::{best_mode, is_root, needs};
pub use record::LabEndpoint;
pub use spec::{HostSpec, Isolation, LabManager, LabSpec};

use record::Record;

/// A running lab.
#[derive(Clone, Debug)]
pub struct Lab {
    dir: PathBuf,
    record: Record,
}

impl Lab {
    /// Starts a lab in a folder, and waits until its hosts answer and its kit is set up.
    ///
    /// `progress` gets a few words on each phase. A lab that fails to start is removed.
    pub fn up(
        dir: &Path,
        spec: LabSpec,
        machine: &LabEnvironment,
        progress: &mut dyn FnMut(&str),
    ) -> Result<Self, LabError> {
        up::up(dir, spec, machine, progress)
    }

    /// Opens the running lab of a folder.
    pub fn open(dir: &Path) -> Result<Self, LabError> {
        let dir = std::path::absolute(dir).map_err(files::at(dir))?;
        match Record::load(&dir)? {
            Some(record) if record.outer(&dir).is_some() => Ok(Self { dir, record }),
            _ => Err(LabError::NotUp { dir }),
        }
    }

    /// Whether this is the folder of a running lab with a network that this process has not joined. It is asked for each
    /// host of a run, so it does not read the record.
    pub fn is_elsewhere(dir: &Path) -> bool {
        let network = |pid: &str| std::fs::read_link(format!("/proc/{pid}/ns/net")).ok();
        let outer = std::fs::read_to_string(dir.join("outer.pid")).ok();
        outer.and_then(|pid| network(pid.trim())).is_some_and(|lab| Some(lab) != network("self"))
    }

    /// Ends the lab: kills its processes, waits until they are gone, removes its folder.
    pub fn down(self) -> Result<(), LabError> {
        Self::remove(&self.dir)
    }

    /// Removes a lab and its folder, also if it was killed or never started.
    pub fn remove(dir: &Path) -> Result<(), LabError> {
        let dir = std::path::absolute(dir).map_err(files::at(dir))?;
        let Some(record) = Record::load(&dir)? else { return Err(LabError::NotUp { dir }) };
        let pids = record.processes();
        record::kill(&pids);
        record::wait_for(
            "the lab's processes to end",
            Duration::from_secs(20),
            || pids.iter().all(|&pid| record::is_over(pid)),
            || format!("processes {pids:?}"),
        )?;
        if record.mode == Isolation::Loopback {
            loopback::clean(&record)?;
        }
        up::remove_cgroups(&dir, &record.id)?;
        record::remove(&dir)
    }

    /// The prefix that runs a command inside the lab's network; empty for loopback.
    pub fn enter(&self) -> Vec<String> {
        self.nsenter(&["--net"])
    }

    /// The prefix that runs a command in all outer namespaces of the lab, as its scripts need.
    fn enter_all(&self) -> Vec<String> {
        let outer = self.record.outer(&self.dir).unwrap_or_default();
        self.nsenter(&["--net", "--mount", &format!("--pid=/proc/{outer}/ns/pid_for_children")])
    }

    fn nsenter(&self, which: &[&str]) -> Vec<String> {
        if self.record.mode == Isolation::Loopback {
            return Vec::new();
        }
        let Some(outer) = self.record.outer(&self.dir) else {
            return Vec::new();
        };
        let mut words = vec!["nsenter".to_owned(), format!("--target={outer}")];
        words.extend(which.iter().map(|&w| w.to_owned()));
        // a process cannot enter its own user namespace, for example under `refloat lab run`
        let own = std::fs::read_link("/proc/self/ns/user").ok();
        if self.record.mode == Isolation::User && own != std::fs::read_link(format!("/proc/{outer}/ns/user")).ok() {
            words.extend(["--user".to_owned(), "--preserve-credentials".to_owned()]);
        }
        words.push("--".to_owned());
        words
    }

    /// Variables for programs inside its network, from its kit: the tokens of an API, for example.
    pub fn env(&self) -> Result<Vec<(String, String)>, LabError> {
        kit::KitProducts::read(&self.dir).map(|made| made.env)
    }

    /// A folder for the front of `PATH`. Its `ssh` knows the lab's hosts by their names and addresses.
    pub fn programs(&self) -> PathBuf {
        self.dir.join("operator")
    }

    pub fn dir(&self) -> &Path {
        &self.dir
    }

    /// The inventory that the lab wrote.
    pub fn inventory_path(&self) -> PathBuf {
        self.dir.join("inventory.yaml")
    }

    /// The file for ssh's `-F`.
    pub fn ssh_config_path(&self) -> PathBuf {
        self.dir.join("ssh_config")
    }

    /// Its hosts, with their addresses for connections. After [`Fault::NewAddress`], open the lab again.
    pub fn hosts(&self) -> &[LabEndpoint] {
        &self.record.places
    }

    pub fn mode(&self) -> Isolation {
        self.record.mode
    }

    /// Whether a partition separates some of its hosts.
    fn is_partitioned(&self) -> bool {
        [breaks::WALLS, breaks::DROPS]
            .iter()
            .any(|list| self.dir.join(list).metadata().is_ok_and(|metadata| metadata.len() > 0))
    }

    /// Saves all that was written to its disks, so that a loss of power keeps it.
    fn sync(&self) -> Result<(), LabError> {
        if self.record.spec.ext4 { self.script("ext4.sh", &["sync"]).map(drop) } else { Ok(()) }
    }

    /// The process whose death ends the lab.
    pub fn outer_pid(&self) -> Option<u32> {
        self.record.outer(&self.dir)
    }

    /// The `ssh` command for a host. A command for its shell can follow as one word.
    pub fn ssh(&self, host: &str) -> Result<Vec<String>, LabError> {
        let place = self.place(host)?;
        let mut words = self.enter();
        words.extend(["ssh", "-F"].map(str::to_owned));
        words.extend([self.ssh_config_path().display().to_string(), place.name.clone()]);
        Ok(words)
    }

    /// Runs a command on a host as the user `ops`, over SSH.
    pub fn exec(&self, host: &str, argv: &[&str]) -> Result<Output, LabError> {
        let mut words = self.ssh(host)?;
        let line = shlex::try_join(argv.iter().copied()).map_err(|e| LabError::Fault { why: e.to_string() })?;
        words.push(line);
        let failed = |e: std::io::Error| LabError::Program { program: words[0].clone(), stderr: e.to_string() };
        process::blocking(&words[0]).args(&words[1..]).output().map_err(failed)
    }

    /// The content of a file on a host, read as root; `None` if it does not exist.
    pub fn file(&self, host: &str, path: &str) -> Option<String> {
        let output = self.exec(host, &["sudo", "-n", "cat", "--", path]).ok()?;
        output.status.success().then(|| String::from_utf8_lossy(&output.stdout).into_owned())
    }

    /// Causes a fault, or repairs it.
    pub fn fault(&self, fault: &Fault) -> Result<(), LabError> {
        breaks::apply(self, fault, &|| false)
    }

    /// Causes several faults at the same time. Returns the first error when all are done.
    pub fn faults(&self, faults: &[Fault]) -> Result<(), LabError> {
        self.faults_unless(faults, &|| false)
    }

    /// Like [`Self::faults`], but commands and waits fail as soon as `cancelled` holds.
    pub fn faults_unless(&self, faults: &[Fault], cancelled: &(dyn Fn() -> bool + Sync)) -> Result<(), LabError> {
        std::thread::scope(|scope| {
            let running: Vec<_> =
                faults.iter().map(|fault| scope.spawn(move || breaks::apply(self, fault, cancelled))).collect();
            let ended: Vec<_> =
                running.into_iter().map(|one| one.join().unwrap_or_else(|p| std::panic::resume_unwind(p))).collect();
            ended.into_iter().collect()
        })
    }

    fn place(&self, host: &str) -> Result<&LabEndpoint, LabError> {
        self.record.places.iter().find(|p| p.name == host).ok_or_else(|| LabError::NoSuchHost {
            name: host.to_owned(),
            known: self.record.places.iter().map(|p| p.name.as_str()).collect::<Vec<_>>().join(", "),
        })
    }

    /// Runs one of the lab's scripts in its outer namespaces.
    fn script(&self, name: &str, args: &[&str]) -> Result<String, LabError> {
        let words = self.enter_all();
        let Some((program, rest)) = words.split_first() else {
            return Err(LabError::NotUp { dir: self.dir.clone() });
        };
        let mut command = process::blocking(program);
        command.args(rest).arg("bash").arg(self.dir.join("script").join(name)).args(args);
        scripts::environment(&mut command, &self.dir, &self.record);
        files::run(&mut command).map_err(|error| match error {
            LabError::Program { stderr, .. } => LabError::Program { program: name.to_owned(), stderr },
            other => other,
        })
    }
}

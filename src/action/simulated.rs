//! The state of a simulated host: files, services, processes and disks. Each action simulates its own scripts on it, in
//! [`Entry::simulated`](super::leaf::ActionEntry), as do probes and guards. The answers must match those of a real host in
//! the same state; `tests/actions/conformance` compares them.

mod files;

use std::collections::HashMap;
use std::path::Path;

use indexmap::{IndexMap, IndexSet};

use refloat_base::ids::UnitKey;
use refloat_transport::CommandAnswer;

pub use files::{ItemForm, SimulatedContent, SimulatedFile, SimulatedFiles, sha256};

/// Script names, each with the function that simulates it.
pub type ScriptSimulations = &'static [(&'static str, fn(&ScriptCall<'_>, &mut SimulatedMachine) -> CommandAnswer)];

/// The state of a simulated host.
#[derive(Debug, Default)]
pub struct SimulatedMachine {
    pub files: SimulatedFiles,
    pub services: IndexMap<String, SimulatedService>,
    /// Process counts by name, where the test describes them.
    pub processes: IndexMap<String, u32>,
    /// The free percentage of each disk, by a path on it.
    pub disks: IndexMap<String, u8>,
    /// The listening ports; `None` if the test does not describe all of them.
    pub listening: Option<Vec<u16>>,
    pub staged: HashMap<String, SimulatedFile>,
    /// The number of restarts.
    pub boots: u32,
    /// Subjects that were requested, but that the test does not describe.
    pub unknown: IndexSet<String>,
    kept: HashMap<UnitKey, SimulatedBackup>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SimulatedService {
    pub running: bool,
    pub enabled: bool,
    pub masked: bool,
}

/// The state before a unit's change, for its undo.
#[derive(Clone, Debug)]
pub enum SimulatedBackup {
    /// The old item at the path.
    Item(Option<SimulatedFile>),
    /// The old item, and the SHA-256 of its replacement.
    Replaced {
        was: Option<SimulatedFile>,
        by: String,
    },
    /// The old file, and the digest of the edited content.
    Edited(SimulatedFile, String),
    /// The old items at these paths.
    Items(Vec<(String, SimulatedFile)>),
    Service(SimulatedService),
    /// Marks a move, which has no old state to keep.
    Moved,
}

/// A call of a built-in script.
pub struct ScriptCall<'a> {
    pub name: &'a str,
    pub args: Vec<&'a str>,
    pub stdin: &'a [u8],
    pub user: &'a str,
    /// The units whose records it can read. It writes to the first unit's record.
    pub kept: &'a [UnitKey],
    /// In seconds since the epoch.
    pub now: i64,
}

pub fn good(stdout: impl Into<Vec<u8>>) -> CommandAnswer {
    CommandAnswer { stdout: stdout.into(), ..CommandAnswer::default() }
}

/// A failed answer with a message on stderr.
pub fn bad(exit: i32, stderr: impl std::fmt::Display) -> CommandAnswer {
    CommandAnswer { exit, stderr: format!("{stderr}\n").into_bytes(), ..CommandAnswer::default() }
}

/// `cat` of the first argument.
pub fn cat(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let path = call.arg(0);
    match host.files.read(path) {
        Some(content) => good(content),
        None if host.files.get(path).is_some() => bad(1, format_args!("cat: {path}: Is a directory")),
        None => {
            host.unknown.insert(format!("file {path}"));
            bad(1, format_args!("cat: {path}: No such file or directory"))
        }
    }
}

impl ScriptCall<'_> {
    /// Argument `n`, or an empty string.
    pub fn arg(&self, n: usize) -> &str {
        self.args.get(n).copied().unwrap_or_default()
    }

    /// The owner, group and mode in the three arguments from `at`.
    pub fn access(&self, at: usize) -> [&str; 3] {
        [self.arg(at), self.arg(at + 1), self.arg(at + 2)]
    }

    /// A new item, owned by the user of the call.
    pub fn own(&self, kind: SimulatedContent) -> SimulatedFile {
        SimulatedFile { owner: self.user.to_owned(), group: self.user.to_owned(), age: 0, ..SimulatedFile::new(kind) }
    }

    /// Keeps the state before a change, unless the unit has kept one already.
    pub fn keep(&self, host: &mut SimulatedMachine, what: SimulatedBackup) {
        if let Some(unit) = self.kept.first() {
            host.kept.entry(*unit).or_insert(what);
        }
    }

    /// The first record of the units.
    pub fn record(&self, host: &SimulatedMachine) -> Option<SimulatedBackup> {
        self.kept.iter().find_map(|unit| host.kept.get(unit).cloned())
    }
}

impl SimulatedMachine {
    /// Restarts the host and its enabled services.
    pub fn boot(&mut self) {
        self.boots += 1;
        self.processes.clear();
        self.services.values_mut().for_each(|service| service.running = service.enabled && !service.masked);
    }

    /// Sets the state of a service and its processes.
    pub fn serve(&mut self, name: &str, service: SimulatedService) {
        if self.services.insert(name.to_owned(), service).is_none_or(|before| before.running != service.running) {
            self.processes.shift_remove(name);
        }
    }

    /// The PIDs for a name: as many as the test describes, or else one for a running service.
    pub fn pids(&self, name: &str) -> Vec<u32> {
        let service = self.services.get_index_of(name);
        let running = service.is_some_and(|n| self.services[n].running);
        let count = self.processes.get(name).copied().unwrap_or(u32::from(running));
        let first = 1000 + 100 * u32::try_from(service.unwrap_or(self.services.len())).unwrap_or(0);
        (first..first + count).collect()
    }

    /// The free percentage of the nearest described disk above a path; 90 by default.
    pub fn free(&self, path: &str) -> u8 {
        let described = Path::new(path).ancestors().find_map(|folder| self.disks.get(folder.to_str()?));
        described.copied().unwrap_or(90).min(100)
    }
}

//! Starts processes on this machine; no other module does.
//!
//! Commands are argument vectors, never shell text. Standard streams are always set, so that a child never reads the
//! operator's terminal by accident.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::process::{ExitStatus, Stdio};
use std::sync::{Mutex, PoisonError};

use serde::{Deserialize, Serialize};

/// The variables that no child process inherits. Like the environment, they belong to the whole process.
static WITHHELD: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

/// Keeps an environment variable from each process that is started from now on.
pub fn withhold_from_children(name: &str) {
    WITHHELD.lock().unwrap_or_else(PoisonError::into_inner).insert(name.to_owned());
}

/// The name of an environment variable with a password. Once it is named, no child process inherits it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String")]
pub struct SecretVariable(String);

impl SecretVariable {
    pub fn name(&self) -> &str {
        &self.0
    }
}

impl From<String> for SecretVariable {
    fn from(name: String) -> Self {
        withhold_from_children(&name);
        Self(name)
    }
}

/// Why a program gave no output.
#[derive(Debug, thiserror::Error)]
pub enum ProgramError {
    #[error("the command is empty")]
    Empty,
    #[error("{0}: {1}")]
    Io(String, std::io::Error),
    #[error("{program} timed out after {seconds} s")]
    Timeout { program: String, seconds: u64 },
    #[error("{program} failed ({status}): {last_line}")]
    Failed { program: String, status: ExitStatus, last_line: String },
}

/// The program of this process, even if an upgrade has replaced its file.
pub const THIS_PROGRAM: &str = "/proc/self/exe";

/// A command with piped standard streams, for talking to a child while it runs. The child is killed on drop.
pub fn piped(program: impl AsRef<OsStr>) -> tokio::process::Command {
    let mut command = tokio::process::Command::from(blocking(program));
    command.stdin(Stdio::piped()).kill_on_drop(true);
    command
}

/// A program to be run to its end by blocking code (the lab, `doctor`), without input.
pub fn blocking(program: impl AsRef<OsStr>) -> std::process::Command {
    let mut command = std::process::Command::new(program);
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    for name in WITHHELD.lock().unwrap_or_else(PoisonError::into_inner).iter() {
        command.env_remove(name);
    }
    command
}

/// Looks up a program in `path`, as a shell would.
pub fn find(program: &str, path: &OsStr) -> Option<std::path::PathBuf> {
    use std::os::unix::fs::PermissionsExt as _;
    std::env::split_paths(path)
        .map(|folder| folder.join(program))
        .find(|file| file.metadata().is_ok_and(|meta| meta.is_file() && meta.permissions().mode() & 0o111 != 0))
}

//! The server to look for, and what is found of it.

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};

use crate::ReadFailure;

/// The server to look for.
#[derive(Clone, Debug, Default)]
pub struct LaunchSubject {
    /// The service to look at first.
    pub service: Option<String>,
    /// The names of its program, each with its subcommand if it has one: `vault server`, `bao server`, `etcd`.
    pub programs: Vec<String>,
    /// Texts that mark another use of the program in an argument, such as `grpc-proxy`.
    pub except: Vec<String>,
    /// Whether to leave processes out, and read how each service would start now.
    pub next_start: bool,
    /// Whether disabled services count beside `service`. That one may be a client, and a fence disables the server.
    pub with_disabled: bool,
}

/// The way in which one server is started.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Launch {
    /// The reason why some of this could not be read.
    pub error: Option<String>,
    /// Whether a process or a service was found.
    pub found: Option<bool>,
    /// Whether it has a process.
    pub running: Option<bool>,
    /// The ID of that process.
    pub pid: Option<u32>,
    /// The age of that process.
    pub age_seconds: Option<u64>,
    /// `systemd`, `runit`, `openrc`, `s6`, `init`, `podman`, `docker`, `kubelet`, `kubernetes`, or `commands` of the
    /// inventory; `None` if no service runs it.
    pub supervisor: Option<String>,
    /// The name of the service, without `.service`.
    pub service: Option<String>,
    /// systemd's `Type`.
    pub unit_type: Option<String>,
    /// The signal that stops it, such as `TERM`.
    pub stop_signal: Option<String>,
    /// systemd's `ExecStop`.
    pub stop_command: Option<String>,
    /// The name of the parent process, if no service runs it and it is not an orphan.
    pub parent: Option<String>,
    /// `docker`, `podman`, `kubernetes`, `nomad` or `other`, if it runs in a container or its service starts one.
    pub container: Option<String>,
    /// `/proc/PID/root`, if it runs in another mount namespace.
    pub root: Option<String>,
    /// The user that it runs as.
    pub user: Option<String>,
    /// Its working directory, as it sees it.
    pub folder: Option<String>,
    /// The program, as the host can run it; `None` if it is not installed there.
    pub program: Option<String>,
    /// Its data folder by the inventory, if it does not run and its host does not show how it starts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data: Option<String>,
    /// A file, `journal:UNIT` or `container:`.
    pub log: Option<String>,
    /// The services of the other servers that were found; an empty string for one without a service.
    pub others: Vec<String>,
    /// The arguments after the program and its subcommand. They may hold secrets.
    #[serde(skip)]
    pub args: Vec<String>,
    /// Its environment, which may hold secrets.
    #[serde(skip)]
    pub env: IndexMap<String, String>,
    /// The mounts that its stopped unit or container would get: each path as the server sees it, with the path on the host.
    #[serde(skip)]
    pub binds: Vec<(String, String)>,
}

/// Stands in an argument or variable for a part that only a start can work out, such as `$(curl …)`.
pub const UNRESOLVED: char = '\u{fffc}';

/// The supervisor of a service whose commands the inventory gives.
pub(super) const COMMANDS: &str = "commands";

impl Launch {
    /// Whether the step `service` can stop and start it on its host.
    pub fn is_service(&self) -> bool {
        matches!(self.supervisor.as_deref(), Some("systemd" | "runit" | "openrc" | COMMANDS))
    }

    /// Keeps the first error, which tends to cause the others.
    pub(super) fn fail(&mut self, error: ReadFailure) {
        self.error.get_or_insert(error.0);
    }
}

impl LaunchSubject {
    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.programs.iter().filter_map(|program| program.split_whitespace().next())
    }

    pub(super) fn is_program(&self, path: &str) -> bool {
        self.names().any(|name| is_called(path, name))
    }

    /// The arguments after the subcommand, if the program at `path` is the server with these words.
    pub(super) fn arguments<'a>(&self, path: &str, words: &'a [String]) -> Option<&'a [String]> {
        let args = self.programs.iter().find_map(|program| {
            let mut wanted = program.split_whitespace();
            wanted.next().filter(|name| is_called(path, name))?;
            wanted.try_fold(words, |rest, word| Some(rest.split_first().filter(|(first, _)| *first == word)?.1))
        });
        if self.excepts(words) { None } else { args }
    }

    pub(super) fn excepts(&self, words: &[String]) -> bool {
        let line = words.join(" ");
        self.except.iter().any(|text| line.contains(text))
    }
}

/// Whether a file has this name, perhaps with a version or an edition: `consul-1.20`, but not `consul-template`.
fn is_called(path: &str, name: &str) -> bool {
    base(path).strip_prefix(base(name)).is_some_and(|rest| {
        let end = rest.trim_start_matches(['-', '_', '.']);
        let is_edition = end != rest && ["bin", "real", "ent", "enterprise", "old", "new"].contains(&end);
        rest.is_empty() || is_edition || end.trim_start_matches('v').starts_with(|c: char| c.is_ascii_digit())
    })
}

pub(super) fn base(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

pub(super) fn is_shell(path: &str) -> bool {
    ["sh", "bash", "dash", "ash", "ksh", "zsh"].contains(&base(path))
}

pub(super) fn absolute(folder: &str, path: &str) -> String {
    let start = if path.starts_with('/') { "" } else { folder };
    let names: Vec<&str> = start.split('/').chain(path.split('/')).filter(|name| !["", "."].contains(name)).collect();
    format!("/{}", names.join("/"))
}

//! The keys of facts, and the fields of their results.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::probe::valid;
use refloat_base::diag::Diagnostics;
use refloat_template::{Plain, Text};
use refloat_text::{self as text, Node, OneOrMany, Sp, Tree};

/// The fields of `launch`, also within `settings`.
pub(super) const LAUNCH: &[&str] = &[
    "error",
    "found",
    "running",
    "pid",
    "age_seconds",
    "supervisor",
    "service",
    "unit_type",
    "stop_signal",
    "stop_command",
    "parent",
    "container",
    "root",
    "user",
    "folder",
    "program",
    "log",
    "others",
];

/// Each fact's key, with the fields of its result.
pub const FACTS: &[(&str, &[&str])] = &[
    ("launch", LAUNCH),
    (
        "settings",
        &[
            "error",
            "malformed",
            "malformed_file",
            "launch",
            "values",
            "outline",
            "files",
            "folders",
            "defaults",
            "hostname",
            "addresses",
        ],
    ),
    (
        "volume",
        &[
            "error",
            "exists",
            "path",
            "owner",
            "mount",
            "unmounted",
            "broken_link",
            "writable",
            "free_bytes",
            "free_inodes",
            "free_percent",
            "free_inodes_percent",
            "full",
            "denied",
        ],
    ),
    (
        "certificate",
        &[
            "error",
            "common_name",
            "subject",
            "issuer",
            "names",
            "not_before",
            "not_after",
            "expired",
            "seconds_left",
            "valid",
            "for_clients",
            "chain",
        ],
    ),
    (
        "last_exit",
        &[
            "error",
            "failed",
            "code",
            "signal",
            "age_seconds",
            "lines",
            "reason",
            "errors",
            "groups",
            "latest",
            "restarts",
            "elections",
            "slow_writes",
            "leaderless",
            "memory_limit",
            "start_limit",
        ],
    ),
    (
        "raft_log",
        &[
            "state",
            "error",
            "damage",
            "store",
            "term",
            "index",
            "terms",
            "checksums",
            "servers",
            "since",
            "applied",
            "floor",
            "pending",
            "skimmed",
            "unmounted",
        ],
    ),
    (
        "etcd_log",
        &[
            "state",
            "error",
            "damage",
            "fenced",
            "cluster",
            "member",
            "term",
            "index",
            "terms",
            "commit",
            "snapshot",
            "mark",
            "mark_at",
            "marks",
            "removed",
            "members",
            "db",
            "applied",
            "auth",
            "started",
            "size",
            "db_size",
            "takeover",
            "skimmed",
            "unmounted",
        ],
    ),
];

/// A probe whose answer Rust works out from the bytes of a host.
#[derive(Clone, Debug)]
pub enum FactProbe {
    Launch(LaunchFields),
    Settings(Box<SettingsFields>),
    Volume(VolumeFields),
    Certificate(CertificateFields),
    LastExit(LastExitFields),
    RaftLog(RaftLogFields),
    EtcdLog(EtcdLogFields),
}

/// A server, by its program and its service.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(rename = "fact-launch", deny_unknown_fields)]
pub struct LaunchFields {
    /// The name of its program, with its subcommand if it has one.
    pub(super) program: OneOrMany<Text<Plain>>,
    /// The service to look at first.
    pub(super) service: Option<Text<Plain>>,
    /// Texts that mark another use of the program in an argument.
    #[serde(default)]
    pub(super) except: OneOrMany<String>,
    /// Whether to read only services, and no process: how it would start now.
    #[serde(default)]
    pub(super) next_start: bool,
}

/// Names of settings, each with its sources.
pub(super) type Keys = IndexMap<Sp<String>, OneOrMany<String>>;

/// A server, and the settings to read of it.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(rename = "fact-settings", deny_unknown_fields)]
pub struct SettingsFields {
    /// The name of its program, with its subcommand if it has one.
    pub(super) program: OneOrMany<Text<Plain>>,
    /// The service to look at first.
    pub(super) service: Option<Text<Plain>>,
    /// Texts that mark another use of the program in an argument.
    #[serde(default)]
    pub(super) except: OneOrMany<String>,
    /// Whether to read only services, and no process: how it would start now.
    #[serde(default)]
    pub(super) next_start: bool,
    /// The flags and variables that name files or folders.
    #[serde(default)]
    pub(super) files: OneOrMany<String>,
    /// The files or folders to read if none is named.
    #[serde(default)]
    pub(super) default_files: OneOrMany<Text<Plain>>,
    /// The flags whose value is HCL.
    #[serde(default)]
    pub(super) inline: OneOrMany<String>,
    /// Whether a file replaces all flags and variables.
    #[serde(default)]
    pub(super) files_only: bool,
    /// Settings that are text, each with its sources: `-flag`, `$VARIABLE` or `a.key`.
    #[serde(default)]
    pub(super) keys: Keys,
    /// Settings that are secrets.
    #[serde(default)]
    pub(super) secrets: Keys,
    /// Settings that are true or false.
    #[serde(default)]
    pub(super) switches: Keys,
    /// Settings that are paths.
    #[serde(default)]
    pub(super) paths: Keys,
    /// Settings that are lists of text.
    #[serde(default)]
    pub(super) lists: Keys,
    /// Repeated blocks.
    #[serde(default)]
    pub(super) blocks: IndexMap<Sp<String>, BlockFields>,
    /// The switch that marks the right server, where several run.
    pub(super) prefer: Option<Sp<String>>,
}

/// The settings to read from each of several blocks.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(rename = "fact-blocks", deny_unknown_fields)]
pub struct BlockFields {
    /// The path of the blocks; a last part `*` matches each label.
    pub(super) at: OneOrMany<String>,
    /// Keys that are text.
    #[serde(default)]
    pub(super) keys: OneOrMany<String>,
    /// Keys that are true or false.
    #[serde(default)]
    pub(super) switches: OneOrMany<String>,
    /// Keys that are paths.
    #[serde(default)]
    pub(super) paths: OneOrMany<String>,
}

/// The file system of a path.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(rename = "fact-volume", deny_unknown_fields)]
pub struct VolumeFields {
    /// A path on it, which need not exist.
    pub(super) path: Text<Plain>,
    /// The user who must be able to read the files there.
    pub(super) user: Option<Text<Plain>>,
}

/// A certificate, in a file or at a port.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(rename = "fact-certificate", deny_unknown_fields)]
pub struct CertificateFields {
    /// A file in PEM or DER.
    pub(super) path: Option<Text<Plain>>,
    /// A TCP port, of the host or `address:port`.
    #[schemars(with = "Option<crate::schema::PortForm>")]
    pub(super) port: Option<Text<Plain>>,
    /// The name to ask that port for.
    pub(super) server_name: Option<Text<Plain>>,
}

/// The last end of a service.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(rename = "fact-last-exit", deny_unknown_fields)]
pub struct LastExitFields {
    /// The name of the service.
    pub(super) service: Text<Plain>,
    /// Its log, a file or `journal:UNIT`; that of its supervisor by default.
    pub(super) log: Option<Text<Plain>>,
}

/// The log of the Raft library of Consul, Nomad and Vault.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(rename = "fact-raft-log", deny_unknown_fields)]
pub struct RaftLogFields {
    /// The folder that has `raft.db` or `wal`.
    pub(super) path: Text<Plain>,
    /// The file that takes the place of snapshots, such as `vault.db`.
    pub(super) state_file: Option<Text<Plain>>,
    /// Whether to list the checksums of the last entries.
    #[serde(default)]
    pub(super) checksums: bool,
    /// Whether to read only the last few MiB of entries. `servers` may then be null.
    #[serde(default)]
    pub(super) tail: bool,
    /// Whether to read only `state_file`. That suits a busy server: `index` is the last that it has applied, and no
    /// damage shows.
    #[serde(default)]
    pub(super) applied: bool,
}

/// The data of an etcd member.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(rename = "fact-etcd-log", deny_unknown_fields)]
pub struct EtcdLogFields {
    /// Its data folder.
    pub(super) path: Text<Plain>,
    /// The folder of its WAL, if that lies elsewhere.
    pub(super) wal: Option<Text<Plain>>,
}

impl FactProbe {
    /// Decodes the value of a fact's key. A string stands for its first key.
    pub(crate) fn decode(key: &str, tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        let first = match key {
            "launch" | "settings" => "program",
            "last_exit" => "service",
            _ => "path",
        };
        let long = Tree::new(Node::Map(vec![(Sp::new(first.to_owned(), tree.span), tree.clone())]), tree.span);
        let tree = if matches!(tree.value, Node::Map(_)) { tree } else { &long };
        let fact = match key {
            "launch" => Self::Launch(text::decode(tree, diags)?),
            "settings" => Self::Settings(Box::new(text::decode(tree, diags)?)),
            "volume" => Self::Volume(text::decode(tree, diags)?),
            "certificate" => Self::Certificate(text::decode(tree, diags)?),
            "last_exit" => Self::LastExit(text::decode(tree, diags)?),
            "raft_log" => Self::RaftLog(text::decode(tree, diags)?),
            _ => Self::EtcdLog(text::decode(tree, diags)?),
        };
        let Some(subject) = fact.subject() else {
            let message = format!("`{key}` needs `{first}`{}", if key == "certificate" { " or `port`" } else { "" });
            diags.error("missing-key", tree.span, message);
            return None;
        };
        match &fact {
            Self::Certificate(CertificateFields { port: Some(port), path, .. }) => {
                valid::literal(port, valid::is_port, diags);
                if path.is_some() {
                    diags.error("no-effect", port.source().span, "`port` cannot be used with `path`");
                }
            }
            _ if first == "path" => crate::words::absolute([subject], diags),
            _ => valid::literal(subject, valid::is_name, diags),
        }
        match &fact {
            Self::Settings(settings) => settings.check(diags),
            Self::LastExit(LastExitFields { log: Some(path), .. })
            | Self::RaftLog(RaftLogFields { state_file: Some(path), .. }) => {
                crate::check_written_path(path.source(), diags);
            }
            _ => {}
        }
        Some(fact)
    }

    pub fn key(&self) -> &'static str {
        match self {
            Self::Launch(_) => "launch",
            Self::Settings(_) => "settings",
            Self::Volume(_) => "volume",
            Self::Certificate(_) => "certificate",
            Self::LastExit(_) => "last_exit",
            Self::RaftLog(_) => "raft_log",
            Self::EtcdLog(_) => "etcd_log",
        }
    }

    pub fn fields(&self) -> &'static [&'static str] {
        FACTS.iter().find(|(key, _)| *key == self.key()).map_or(&[], |(_, fields)| fields)
    }

    /// The text that names it, in messages and in tests. A decoded fact has one.
    pub fn subject(&self) -> Option<&Text<Plain>> {
        match self {
            Self::Launch(LaunchFields { program, .. }) => program.first(),
            Self::Settings(settings) => settings.program.first(),
            Self::Certificate(CertificateFields { path, port, .. }) => path.as_ref().or(port.as_ref()),
            Self::LastExit(LastExitFields { service: text, .. })
            | Self::Volume(VolumeFields { path: text, .. })
            | Self::RaftLog(RaftLogFields { path: text, .. })
            | Self::EtcdLog(EtcdLogFields { path: text, .. }) => Some(text),
        }
    }

    /// Its name before its subject, and its condition of success after that.
    pub(crate) fn words(&self) -> (&'static str, &'static str) {
        match self {
            Self::Launch(_) => ("the server", "runs"),
            Self::Settings(_) => ("the settings of", "can be read"),
            Self::Volume(_) => ("the volume of", "is mounted and usable"),
            Self::Certificate(_) => ("the certificate", "is valid"),
            Self::LastExit(_) => ("the last exit of", "was no failure"),
            Self::RaftLog(_) | Self::EtcdLog(_) => ("the Raft log in", "has entries"),
        }
    }

    pub(crate) fn texts(&self) -> Vec<&Text<Plain>> {
        match self {
            Self::Launch(LaunchFields { program, service, .. }) => program.iter().chain(service).collect(),
            Self::Settings(all) => all.program.iter().chain(&all.service).chain(&all.default_files).collect(),
            Self::Certificate(CertificateFields { path, port, server_name }) => {
                path.iter().chain(port).chain(server_name).collect()
            }
            Self::LastExit(LastExitFields { service: first, log: second })
            | Self::Volume(VolumeFields { path: first, user: second })
            | Self::RaftLog(RaftLogFields { path: first, state_file: second, .. })
            | Self::EtcdLog(EtcdLogFields { path: first, wal: second }) => [first].into_iter().chain(second).collect(),
        }
    }
}

impl SettingsFields {
    /// The names of all settings, each with whether its value is a list.
    pub(super) fn names(&self) -> impl Iterator<Item = (&Sp<String>, bool)> {
        let single = [&self.keys, &self.secrets, &self.switches, &self.paths].into_iter().flat_map(IndexMap::keys);
        single.map(|name| (name, false)).chain(self.lists.keys().chain(self.blocks.keys()).map(|name| (name, true)))
    }

    fn check(&self, diags: &Diagnostics) {
        let mut seen = IndexMap::new();
        for (name, _) in self.names() {
            if let Some(first) = seen.insert(&name.value, name.span) {
                let message = format!("two settings are named `{}`", name.value);
                diags.error("duplicate-key", name.span, message).and(first, "the first");
            }
        }
        if let Some(name) = &self.prefer
            && !self.switches.keys().any(|switch| switch.value == name.value)
        {
            diags.error("wrong-value", name.span, format!("`{}` is not among the `switches`", name.value));
        }
    }
}

//! The description of simulated hosts in a test: their state, and how it changes after a step. Later entries replace
//! earlier ones, and null removes one.

use std::time::Duration;

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::times::Succession;
use refloat_action::probe::ProbeKind;
use refloat_text::{Dur, OneOrMany, Sp, Tree};

/// The state of a simulated host, or changes to it.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[schemars(rename = "simulated-host", deny_unknown_fields)]
pub struct HostDescription {
    /// Whether the host is unreachable.
    pub(super) unreachable: Option<bool>,
    /// Files by path: the content, `{ json: … }`, or a map with `content`, `owner`, `group`, `mode`, `kind`, `target`.
    #[serde(default)]
    #[schemars(with = "IndexMap<String, refloat_action::simulated::ItemForm>")]
    pub(super) files: IndexMap<String, Tree>,
    /// Services: `running`, `stopped` (but enabled), `disabled` or `masked`.
    #[serde(default)]
    pub(super) services: IndexMap<String, Option<DescribedServiceState>>,
    /// Number of processes by name; a running service has one with its name.
    #[serde(default)]
    pub(super) processes: IndexMap<String, Option<u32>>,
    /// How many percent of a disk are free, by a path on it; 90 where nothing is said.
    #[serde(default)]
    pub(super) disks: IndexMap<String, Option<u8>>,
    /// Ports: `open`, `refused`, `silent` or `forbidden`.
    #[serde(default)]
    pub(super) ports: IndexMap<u16, Option<PortState>>,
    /// HTTP responses by URL, of which the port, the path and the query count.
    #[serde(default)]
    pub(super) http: IndexMap<String, Option<HttpResponse>>,
    /// Variables by which `api` finds a product, such as `VAULT_ADDR`.
    #[serde(default)]
    pub(super) env: IndexMap<String, Option<String>>,
    /// Results of commands; `*` in a command matches anything.
    #[serde(default)]
    pub(super) commands: IndexMap<String, Option<CommandResult>>,
    /// The fields of facts, by the probe and its subject, such as `raft_log /var/lib/*`; `*` matches anything.
    #[serde(default)]
    pub(super) facts: IndexMap<String, Option<Tree>>,
    /// Steps that fail on this host.
    pub(super) refuses: Option<OneOrMany<Sp<String>>>,
    /// Lines to write to the logs that the step watches.
    pub(super) log: Option<Vec<DescribedLogLine>>,
    /// Changes after a step has succeeded, or was done by hand. A list has them for each time on this host.
    #[serde(default)]
    pub(super) after: IndexMap<Sp<String>, Succession<Self>>,
}

impl HostDescription {
    /// Whether it describes a change of the kind of thing that a probe reads.
    pub fn changes(&self, probe: &ProbeKind) -> bool {
        let writes = |host: &Self| host.commands.values().flatten().any(|result| !result.files.is_empty());
        let describes = |later: &Self| match probe {
            ProbeKind::Command(_) => !later.commands.is_empty(),
            ProbeKind::Read(_) | ProbeKind::Path(_) => !later.files.is_empty() || writes(later),
            ProbeKind::Http(_) => !later.http.is_empty(),
            ProbeKind::Port(_) => !later.ports.is_empty(),
            ProbeKind::Service(_) => !later.services.is_empty(),
            ProbeKind::Process(_) => !later.processes.is_empty(),
            ProbeKind::Disk(_) => !later.disks.is_empty(),
            ProbeKind::Fact(_) => !later.facts.is_empty(),
        };
        matches!(probe, ProbeKind::Read(_) | ProbeKind::Path(_)) && writes(self)
            || self.after.values().flat_map(Succession::values).any(describes)
    }
}

/// The state of a service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(rename = "simulated-service")]
pub enum DescribedServiceState {
    /// Running and enabled.
    Running,
    /// Not running, but enabled.
    Stopped,
    /// Not running, and not enabled.
    Disabled,
    /// Not running, and nothing can start it.
    Masked,
}

/// The state of a port.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(rename = "simulated-port")]
pub enum PortState {
    /// Accepts connections.
    Open,
    /// Refuses connections.
    Refused,
    /// Does not answer.
    Silent,
    /// Cannot be checked: forwarding is forbidden, and the host has no program for it.
    Forbidden,
}

/// An HTTP response.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[schemars(rename = "simulated-answer", deny_unknown_fields)]
pub struct HttpResponse {
    /// HTTP status; 200 by default.
    pub(super) status: Option<u16>,
    /// Body as a value, which is sent as JSON.
    pub(super) json: Option<Tree>,
    /// Body as a string.
    pub(super) body: Option<String>,
    /// Error instead of a response, such as `its certificate has expired`.
    pub(super) unasked: Option<String>,
}

/// The result of a command.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[schemars(rename = "simulated-command", deny_unknown_fields)]
pub struct CommandResult {
    /// Exit code; 0 by default.
    #[serde(default)]
    pub(super) exit: i32,
    /// Standard output.
    #[serde(default)]
    pub(super) stdout: String,
    /// Standard error.
    #[serde(default)]
    pub(super) stderr: String,
    /// Files that it writes; null removes one.
    #[serde(default)]
    #[schemars(with = "IndexMap<String, refloat_action::simulated::ItemForm>")]
    pub(super) files: IndexMap<String, Tree>,
}

/// A log line.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(rename = "simulated-line", deny_unknown_fields)]
pub struct DescribedLogLine {
    /// Delay after the step.
    after: Option<Dur>,
    /// Text of the line.
    pub(super) line: String,
}

impl DescribedLogLine {
    /// The delay after the step.
    pub(super) fn delay(&self) -> Duration {
        self.after.map_or(Duration::ZERO, |Dur(after)| after)
    }
}

impl HostDescription {
    /// Merges a later description of the same host.
    pub fn merge(&mut self, over: Self) {
        let Self {
            unreachable,
            files,
            services,
            processes,
            disks,
            ports,
            http,
            env,
            commands,
            facts,
            refuses,
            log,
            after,
        } = over;
        self.unreachable = unreachable.or(self.unreachable);
        self.files.extend(files);
        self.services.extend(services);
        self.processes.extend(processes);
        self.disks.extend(disks);
        self.ports.extend(ports);
        self.http.extend(http);
        self.env.extend(env);
        self.commands.extend(commands);
        self.facts.extend(facts);
        self.refuses = refuses.or(self.refuses.take());
        self.log = log.or(self.log.take());
        for (step, more) in after {
            match (self.after.iter_mut().find(|(known, _)| known.value == step.value), more) {
                (Some((_, Succession::Any(known))), Succession::Any(more)) => known.merge(more),
                (Some((_, known)), more) => *known = more,
                (None, more) => drop(self.after.insert(step, more)),
            }
        }
    }

    /// All steps that the description names.
    pub fn steps(&self) -> impl Iterator<Item = &Sp<String>> {
        let refused = self.refuses.iter().flat_map(|steps| steps.0.iter());
        refused.chain(self.after.keys())
    }
}

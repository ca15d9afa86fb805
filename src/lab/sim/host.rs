//! A simulated host: its state, its future changes, and requests that the test does not describe.

use std::collections::{HashMap, HashSet};
use std::hash::Hash;
use std::mem::replace;

use indexmap::IndexMap;
use tokio::time::Instant;

use super::description::{CommandResult, DescribedServiceState, HostDescription, HttpResponse, PortState};
use crate::times::Succession;
use refloat_action::registry;
use refloat_action::simulated::{ScriptCall, SimulatedFile, SimulatedMachine, SimulatedService};
use refloat_base::diag::Diagnostics;
use refloat_base::ids::UnitKey;
use refloat_http::RequestTarget;
use refloat_template::Value;
use refloat_text::{OneOrMany, Sp, Tree};
use refloat_transport::{CommandAnswer, LogSource, WorkResult};

/// The port of SSH.
const SSH: u16 = 22;

/// A simulated host.
#[derive(Debug, Default)]
pub(super) struct Host {
    pub(super) address: String,
    pub(super) unreachable: bool,
    /// The host as actions and probes see it.
    pub(super) machine: SimulatedMachine,
    ports: IndexMap<u16, PortState>,
    http: IndexMap<String, HttpResponse>,
    pub(super) env: IndexMap<String, String>,
    commands: IndexMap<String, CommandResult>,
    facts: IndexMap<String, Tree>,
    refuses: OneOrMany<Sp<String>>,
    after: IndexMap<String, Succession<HostDescription>>,
    /// Number of successes of each step on this host since the step began.
    times: HashMap<String, u32>,
    /// The units that are counted; one may have several parts.
    pub(super) counted: HashSet<UnitKey>,
    /// The reverse of changes after a step, for its undo.
    back: HashMap<String, Vec<HostDescription>>,
    /// The lines in systemd's journal, by unit.
    pub(super) journal: IndexMap<String, Vec<String>>,
    due: Vec<(Instant, String, Vec<LogSource>)>,
    /// The results of claimed work.
    pub(super) claims: HashMap<String, WorkResult>,
    /// The commands that the run has started.
    pub(super) ran: Vec<String>,
}

impl Host {
    /// A host without a description.
    pub(super) fn at(address: String) -> Self {
        Self { address, ..Self::default() }
    }

    /// Whether it is reachable over SSH.
    pub(super) fn lets_in(&self) -> bool {
        !self.unreachable && self.ports.get(&SSH).is_none_or(|state| *state == PortState::Open)
    }

    /// Changes the state, and returns the reverse change, without files and services, which a run undoes itself. `logs`
    /// are those that get new lines.
    pub(super) fn change(&mut self, things: HostDescription, logs: &[LogSource]) -> HostDescription {
        let HostDescription {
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
        } = things;
        // what is wrong with them was said when the test was read
        let nobody = Diagnostics::new();
        for (path, tree) in files {
            match SimulatedFile::decode(&tree, &nobody).flatten() {
                Some(item) => self.machine.files.put(&path, item),
                None => self.machine.files.remove(&path),
            }
        }
        for (name, run) in services {
            match run {
                Some(run) => self.machine.serve(
                    &name,
                    SimulatedService {
                        running: run == DescribedServiceState::Running,
                        enabled: run != DescribedServiceState::Disabled,
                        masked: run == DescribedServiceState::Masked,
                    },
                ),
                None => drop(self.machine.services.shift_remove(&name)),
            }
        }
        let now = Instant::now();
        self.due.extend(log.into_iter().flatten().map(|line| (now + line.delay(), line.line, logs.to_vec())));
        self.due.sort_by_key(|(at, ..)| *at);
        self.after.extend(after.into_iter().map(|(step, more)| (step.value, more)));
        HostDescription {
            unreachable: unreachable.map(|now| replace(&mut self.unreachable, now)),
            refuses: refuses.map(|now| replace(&mut self.refuses, now)),
            processes: put(&mut self.machine.processes, processes),
            disks: put(&mut self.machine.disks, disks),
            ports: put(&mut self.ports, ports),
            http: put(&mut self.http, http),
            env: put(&mut self.env, env),
            commands: put(&mut self.commands, commands),
            facts: put(&mut self.facts, facts),
            ..HostDescription::default()
        }
    }

    /// A step begins, for the first time or in another batch or round.
    pub(super) fn before(&mut self, step: &str) {
        self.times.remove(step);
    }

    /// A step has succeeded here: applies its changes, or the next ones of its list.
    pub(super) fn after(&mut self, step: &str, logs: &[LogSource]) {
        *self.times.entry(step.to_owned()).or_default() += 1;
        self.follow(step, logs, true);
    }

    /// A step has ended well, and was about this host so many times: applies what no work here has applied.
    pub(super) fn catch_up(&mut self, step: &str, times: u32) {
        self.follow(step, &[], false);
        for _ in self.times.get(step).copied().unwrap_or(0)..times {
            self.after(step, &[]);
        }
    }

    /// Applies changes after a step, each once. A list goes on only if the step was about this host.
    fn follow(&mut self, step: &str, logs: &[LogSource], is_about: bool) {
        for name in names(step) {
            let things = match self.after.get_mut(name) {
                Some(once @ Succession::Any(_)) => {
                    replace(once, Succession::Each(Vec::new())).values().first().cloned()
                }
                Some(Succession::Each(list)) if is_about && !list.is_empty() => Some(list.remove(0)),
                _ => None,
            };
            if let Some(things) = things {
                let back = self.change(things, logs);
                self.back.entry(name.to_owned()).or_default().push(back);
            }
        }
    }

    /// Reverses the changes after a step that was undone.
    pub(super) fn undone(&mut self, step: &str) {
        for name in names(step) {
            for things in self.back.remove(name).into_iter().flatten().rev() {
                self.change(things, &[]);
            }
        }
    }

    /// Whether the test has a URL with this name or address for this host.
    pub(super) fn knows(&self, name: &str) -> bool {
        self.http.keys().filter_map(|url| RequestTarget::parse(url)).any(|target| target.name == name)
    }

    pub(super) fn refuses(&self, step: &str) -> bool {
        self.refuses.iter().any(|name| names(step).any(|known| known == name.value))
    }

    /// Writes the log lines that are due, and returns when the next one is.
    pub(super) fn write_logs(&mut self) -> Option<Instant> {
        let now = Instant::now();
        let later = self.due.split_off(self.due.partition_point(|(at, ..)| *at <= now));
        for (_, line, logs) in replace(&mut self.due, later) {
            for log in logs {
                match log {
                    LogSource::File(path) => self.machine.files.append(&path, &line),
                    LogSource::Journal(unit) => self.journal.entry(unit).or_default().push(line.clone()),
                    LogSource::Container(_) => {}
                }
            }
        }
        self.due.first().map(|(at, ..)| *at)
    }

    /// The state of a port, the same from every host. A port that serves HTTP is open.
    pub(super) fn port(&mut self, port: u16) -> PortState {
        if self.unreachable {
            return PortState::Silent;
        }
        let answers = port == SSH || self.http.keys().any(|url| place(url).is_some_and(|(of, _)| of == port));
        match self.ports.get(&port) {
            Some(state) => *state,
            None if answers => PortState::Open,
            None => {
                self.machine.unknown.insert(format!("port {port}"));
                PortState::Refused
            }
        }
    }

    /// The open ports; none if the test does not describe all.
    fn listening(&self) -> Option<Vec<u16>> {
        let open = self.ports.iter().filter(|(_, state)| **state == PortState::Open).map(|(port, _)| *port);
        let http = self.http.keys().filter_map(|url| place(url)).map(|(port, _)| port);
        let all = open.chain(http.filter(|port| !self.ports.contains_key(port))).chain([SSH]);
        (!self.ports.values().any(|state| *state == PortState::Forbidden)).then(|| all.collect())
    }

    /// Answers one of the scripts of actions and probes.
    pub(super) fn call(&mut self, call: &ScriptCall<'_>) -> CommandAnswer {
        self.machine.listening = self.listening();
        registry::simulate(call, &mut self.machine)
    }

    /// The HTTP response for a path on a port.
    pub(super) fn answer(&mut self, port: u16, path: &str) -> Option<HttpResponse> {
        let found = self.http.iter().find(|(url, _)| place(url).is_some_and(|(of, at)| of == port && at == path));
        let found = found.map(|(_, reply)| reply.clone());
        if found.is_none() {
            self.machine.unknown.insert(format!("http on port {port}: {path}"));
        }
        found
    }

    /// The result of a command.
    pub(super) fn say(&mut self, text: &str) -> CommandResult {
        let text = text.trim();
        let Some(said) = best(self.commands.iter().map(|(pattern, said)| (pattern.as_str(), said)), text).cloned()
        else {
            self.machine.unknown.insert(format!("command {text}"));
            let program = text.split_whitespace().next().unwrap_or_default();
            return CommandResult {
                exit: 127,
                stderr: format!("{program}: not found (the test does not describe this command)"),
                ..CommandResult::default()
            };
        };
        let files = HostDescription { files: said.files.clone(), ..HostDescription::default() };
        self.change(files, &[]);
        said
    }

    /// The description of a fact or null, and the free percentage at its subject, as a list in JSON.
    pub(super) fn fact(&mut self, key: &str, subject: &str) -> String {
        let name = format!("{key} {subject}");
        let described = best(self.facts.iter().map(|(pattern, tree)| (pattern.as_str(), tree)), &name);
        let described = described.map(|tree| Value::from_tree(tree).to_json());
        let described = described.or_else(|| if key == "raft_log" { self.printed_log() } else { None });
        if described.is_none() && !matches!(key, "volume" | "last_exit") {
            self.machine.unknown.insert(format!("fact {name}"));
        }
        serde_json::json!([described, self.machine.free(subject)]).to_string()
    }

    /// The Raft log as the output of the command `raft.sh`, for a test without the fact `raft_log`.
    fn printed_log(&self) -> Option<serde_json::Value> {
        let said = best(self.commands.iter().map(|(pattern, said)| (pattern.as_str(), said)), "raft.sh")?;
        serde_json::from_str(&said.stdout).ok().filter(|log: &serde_json::Value| log.get("index").is_some())
    }
}

/// The entry with the same text, else that with the longest matching pattern.
fn best<'a, T>(entries: impl Iterator<Item = (&'a str, T)>, text: &str) -> Option<T> {
    let matching = entries.filter(|(pattern, _)| pattern.trim() == text || fits(pattern.trim(), text));
    matching.max_by_key(|(pattern, _)| (pattern.trim() == text, pattern.len())).map(|(_, entry)| entry)
}

/// The names of a step: its path and its id.
fn names(path: &str) -> impl Iterator<Item = &str> {
    let id = path.rsplit_once('/').map(|(_, id)| id);
    std::iter::once(path).chain(id)
}

/// Inserts entries, removes those without a value, and returns the old values.
fn put<K: Clone + Hash + Eq, T>(into: &mut IndexMap<K, T>, entries: IndexMap<K, Option<T>>) -> IndexMap<K, Option<T>> {
    let mut place = |(key, value): (K, Option<T>)| {
        let was = match value {
            Some(value) => into.insert(key.clone(), value),
            None => into.shift_remove(&key),
        };
        (key, was)
    };
    entries.into_iter().map(&mut place).collect()
}

/// The port and path of a URL.
fn place(url: &str) -> Option<(u16, &str)> {
    let (scheme, rest) = url.split_once("://")?;
    let (host, path) = rest.find('/').map_or((rest, "/"), |at| rest.split_at(at));
    let usual = if scheme == "https" { 443 } else { 80 };
    let port = host.rsplit_once(':').filter(|(_, port)| !port.ends_with(']'));
    Some((port.map_or(Some(usual), |(_, port)| port.parse().ok())?, path))
}

/// Whether a string matches a pattern, in which `*` matches anything.
pub fn fits(pattern: &str, text: &str) -> bool {
    let mut parts = pattern.split('*');
    let Some(mut rest) = text.strip_prefix(parts.next().unwrap_or_default()) else { return false };
    let mut parts: Vec<&str> = parts.collect();
    let Some(last) = parts.pop() else { return rest.is_empty() };
    for part in parts {
        let Some(at) = rest.find(part) else { return false };
        rest = &rest[at + part.len()..];
    }
    rest.ends_with(last)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_and_urls() {
        for (pattern, text, fits) in [
            ("consul info", "consul info", true),
            ("consul info", "consul info -x", false),
            ("consul * save *", "consul snapshot save /x", true),
            ("*|*", "a\n| b", true),
            ("a*a", "a", false),
            ("ls [0-9]*", "ls [0-9] x", true),
        ] {
            assert_eq!(super::fits(pattern, text), fits, "{pattern} {text}");
        }
        assert_eq!(place("http://[::1]:8500/v1?a"), Some((8500, "/v1?a")));
        assert_eq!(place("http://h"), Some((80, "/")));
        assert_eq!(place("https://h/x"), Some((443, "/x")));
    }
}

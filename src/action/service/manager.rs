//! A common interface to service managers. Each manager has a line in [`MANAGERS`], and a file of shell functions that
//! query it, control it and find its logs. No other code knows which manager a host has.

use std::fmt;

use schemars::JsonSchema;
use serde::Deserialize;

use refloat_base::service::{ServiceCommands, ServiceDescriptions};

struct Manager {
    /// Its name in the inventory.
    name: &'static str,
    /// Its shell functions, as `manager.sh` specifies them.
    functions: &'static str,
    /// Its own terms for a running and a stopped service.
    words: [&'static str; 2],
}

/// In order of detection: a host uses the first that matches.
const MANAGERS: &[Manager] = &[
    Manager { name: "systemd", functions: include_str!("systemd.sh"), words: ["active running", "inactive dead"] },
    Manager { name: "runit", functions: include_str!("runit.sh"), words: ["run -", "down -"] },
    Manager { name: "openrc", functions: include_str!("openrc.sh"), words: ["started -", "stopped -"] },
];

/// The supervisors of containers. The name of a service chooses one, whatever manager its host has.
const SUPERVISORS: &[(&str, &str)] = &[("engine", include_str!("engine.sh")), ("kubelet", include_str!("kubelet.sh"))];

/// The supervisor of a service whose commands the inventory gives.
const GIVEN: &[(&str, &str)] = &[("given", include_str!("given.sh"))];

/// Looks up a manager; defaults to the first.
fn named(name: &str) -> &'static Manager {
    MANAGERS.iter().find(|manager| manager.name == name).unwrap_or(&MANAGERS[0])
}

/// The name of a simulated host's manager.
pub(super) fn name(given: &str) -> &'static str {
    named(given).name
}

/// Whether a manager can mask a service.
pub(super) fn has_masks(given: &str) -> bool {
    named(given).functions.contains("set_mask()")
}

/// The manager's own terms for a running or stopped service.
pub(super) fn words(given: &str, running: bool) -> &'static str {
    named(given).words[usize::from(!running)]
}

/// The functions that all managers share, and those that select a manager.
const FUNCTIONS: &str = include_str!("manager.sh");

/// Prepends the manager functions to a script. The script calls `manager MANAGER SERVICE` before it uses them.
/// Only a service with a colon in its name gets the supervisors of containers, since a host reads each byte.
pub fn script(service: &str, known: &ServiceDescriptions, text: &str) -> String {
    let managers: Vec<_> = MANAGERS.iter().map(|manager| (manager.name, manager.functions)).collect();
    let commands = known.get(service).and_then(|description| description.commands.as_ref());
    let supervisors = match commands {
        Some(_) => GIVEN,
        None if service.contains(':') => SUPERVISORS,
        None => &[],
    };
    let define = |list: &str, all: &[(&str, &str)]| {
        let names = all.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(" ");
        all.iter()
            .fold(format!("{list}='{names}'\n"), |text, (name, functions)| text + name + "() {\n" + functions + "}\n")
    };
    let managers = define("managers", &managers);
    let supervisors = define("supervisors", supervisors);
    let commands = commands.map(variables).unwrap_or_default();
    format!("{commands}{managers}{supervisors}{}{FUNCTIONS}{text}", refloat_facts::RUNSVDIRS)
}

/// The variables of `given.sh`.
fn variables(ServiceCommands { runs, start, stop, pid, enable, disable, enabled }: &ServiceCommands) -> String {
    let state = [("runs", runs), ("start", start), ("stop", stop), ("pid", pid)];
    let all = state.into_iter().chain([("enable", enable), ("disable", disable), ("enabled", enabled)]);
    all.map(|(name, text)| format!("to_{name}='{}'", text.replace('\'', r"'\''"))).collect::<Vec<_>>().join(" ") + "\n"
}

/// The state of a service.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(rename = "service-state")]
pub enum WantedServiceState {
    /// It runs.
    Started,
    /// It does not run.
    Stopped,
    /// It is stopped and started.
    Restarted,
    /// It reloads its configuration.
    Reloaded,
}

impl WantedServiceState {
    /// Its spelling in runbooks.
    pub fn word(self) -> &'static str {
        match self {
            Self::Started => "started",
            Self::Stopped => "stopped",
            Self::Restarted => "restarted",
            Self::Reloaded => "reloaded",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServiceRunStatus {
    Running,
    Stopped,
    /// Starting, stopping, or waiting to restart.
    Changing,
    /// Unknown to the manager.
    Absent,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ManagerReport {
    pub run: ServiceRunStatus,
    /// Whether it starts at boot; `None` if the manager cannot say.
    pub enabled: Option<bool>,
    /// Its main process.
    pub pid: Option<u32>,
    /// The manager's own term: systemd's `ActiveState`, runit's `run`, `down` or `finish`, or the status from `rc-service`.
    pub active: Option<String>,
    /// systemd's `SubState`.
    pub sub: Option<String>,
    /// `masked`, or `masked-runtime` until the next boot.
    pub mask: Option<String>,
}

/// Further details of a service.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServiceFacts {
    /// systemd's `Type`, which says when it is ready.
    pub kind: Option<String>,
    /// The user as which it runs.
    pub user: Option<String>,
    /// The command line of its main process.
    pub command: Option<Vec<String>>,
}

impl ManagerReport {
    /// Whether it runs, and is not changing state.
    pub fn running(&self) -> bool {
        self.run == ServiceRunStatus::Running
    }

    /// Whether its main process runs, even if it is not ready yet.
    pub fn has_begun(&self) -> bool {
        self.running() || (self.active.as_deref() == Some("activating") && self.pid.is_some())
    }

    /// The state as expressions see it.
    pub fn word(&self) -> &'static str {
        match self.run {
            ServiceRunStatus::Running => "running",
            ServiceRunStatus::Stopped | ServiceRunStatus::Changing => "stopped",
            ServiceRunStatus::Absent => "absent",
        }
    }
}

impl fmt::Display for ManagerReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.run {
            ServiceRunStatus::Changing => match (&self.active, &self.sub) {
                (Some(active), Some(sub)) => write!(f, "{active} ({sub})")?,
                _ => f.write_str("changing state")?,
            },
            ServiceRunStatus::Absent => f.write_str("unknown to the service manager")?,
            ServiceRunStatus::Running | ServiceRunStatus::Stopped => f.write_str(self.word())?,
        }
        match self.enabled {
            _ if self.mask.is_some() => f.write_str(", masked"),
            Some(true) => f.write_str(", enabled"),
            Some(false) => f.write_str(", disabled"),
            None => Ok(()),
        }
    }
}

/// Parses the output of `state`.
pub fn parse(line: &str) -> Option<ManagerReport> {
    let mut words = line.split_whitespace();
    let run = match words.next()? {
        "running" => ServiceRunStatus::Running,
        "stopped" => ServiceRunStatus::Stopped,
        "changing" => ServiceRunStatus::Changing,
        "absent" => ServiceRunStatus::Absent,
        _ => return None,
    };
    let enabled = match words.next()? {
        "yes" => Some(true),
        "no" => Some(false),
        _ => None,
    };
    let pid = words.next().and_then(|pid| pid.parse().ok());
    let active = words.next().and_then(word);
    let sub = words.next().and_then(word);
    Some(ManagerReport { run, enabled, pid, active, sub, mask: words.next().and_then(word) })
}

/// Parses the output of `facts`.
pub fn parse_facts(text: &str) -> ServiceFacts {
    let (line, command) = text.split_once('\n').unwrap_or((text, ""));
    let mut words = line.split_whitespace();
    let kind = words.next().and_then(word);
    let user = words.next().and_then(word);
    let command = command.strip_suffix('\0').unwrap_or(command);
    let command = (!command.is_empty()).then(|| command.split('\0').map(str::to_owned).collect());
    ServiceFacts { kind, user, command }
}

/// Maps `-` to `None`.
fn word(word: &str) -> Option<String> {
    (word != "-").then(|| word.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_line_of_the_script() {
        let state = parse("running no 73\n").expect("a state");
        let run = ServiceRunStatus::Running;
        assert_eq!(
            state,
            ManagerReport { run, enabled: Some(false), pid: Some(73), active: None, sub: None, mask: None }
        );
        assert_eq!(state.to_string(), "running, disabled");
        assert_eq!(parse("absent ? -").expect("a state").pid, None);
        assert_eq!(parse("walking yes 1"), None);
        let starting = parse("changing yes 73 activating start").expect("a state");
        assert_eq!((starting.to_string().as_str(), starting.word()), ("activating (start), enabled", "stopped"));
        assert!(starting.has_begun() && !starting.running());
        let pausing = parse("changing yes - activating auto-restart").expect("a state");
        assert!(!pausing.has_begun(), "{pausing}");
    }

    #[test]
    fn parses_service_facts() {
        let facts = parse_facts("notify consul\nconsul\0agent\0-config-dir=/etc/my consul\0");
        assert_eq!((facts.kind.as_deref(), facts.user.as_deref()), (Some("notify"), Some("consul")));
        assert_eq!(facts.command.expect("words"), ["consul", "agent", "-config-dir=/etc/my consul"]);
        assert_eq!(parse_facts("- -\n"), ServiceFacts::default());
        assert_eq!(parse_facts(""), ServiceFacts::default());
    }
}

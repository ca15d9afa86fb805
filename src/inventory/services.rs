//! The key `services` of `connect`: as it is written, as flat settings that can be layered, and typed.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use refloat_base::diag::Diagnostics;
use refloat_base::service::{ServiceCommands, ServiceDescriptions, is_name};
use refloat_text::Sp;

const PREFIX: &str = "services/";

/// A service of a host.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(rename = "connect-service", deny_unknown_fields)]
pub(super) struct ServiceEntry {
    /// The path of its program. It counts only if the host does not show how the service starts.
    program: Option<Sp<String>>,
    /// Its data folder, which counts in the same case.
    data: Option<Sp<String>>,
    /// Shell commands that control it, if its supervisor is not systemd, runit or OpenRC.
    commands: Option<CommandsEntry>,
}

/// The commands of a service. Each runs with the rights of its step.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(rename = "connect-commands", deny_unknown_fields)]
struct CommandsEntry {
    /// The command line that the supervisor runs. refloat reads it to find the settings of a stopped server.
    runs: Sp<String>,
    /// Starts the service.
    start: Sp<String>,
    /// Stops it, so that the supervisor does not start it again.
    stop: Sp<String>,
    /// Prints the ID of its main process; nothing, or 0, if there is none.
    pid: Sp<String>,
    /// Makes it start at boot.
    enable: Sp<String>,
    /// Keeps it from starting at boot.
    disable: Sp<String>,
    /// Succeeds if it starts at boot.
    enabled: Sp<String>,
}

/// Each value under its flat name, such as `services/consul/start`.
pub(super) fn flat(all: &IndexMap<Sp<String>, ServiceEntry>, diags: &Diagnostics) -> Vec<(String, Sp<String>)> {
    let mut flat = Vec::new();
    for (name, ServiceEntry { program, data, commands }) in all {
        if !is_name(name) {
            diags.error("wrong-value", name.span, format!("expected the name of a service, found `{}`", name.value));
        }
        for path in [program, data].into_iter().flatten().filter(|path| !path.starts_with('/')) {
            diags.error("wrong-value", path.span, format!("expected an absolute path, found `{}`", path.value));
        }
        let paths =
            [("program", program), ("data", data)].into_iter().filter_map(|(key, value)| Some((key, value.as_ref()?)));
        let commands =
            commands.iter().flat_map(|CommandsEntry { runs, start, stop, pid, enable, disable, enabled }| {
                let state = [("runs", runs), ("start", start), ("stop", stop), ("pid", pid)];
                state.into_iter().chain([("enable", enable), ("disable", disable), ("enabled", enabled)])
            });
        flat.extend(paths.chain(commands).map(|(key, value)| (format!("{PREFIX}{}/{key}", name.value), value.clone())));
    }
    flat
}

/// The services among flat settings. Their texts are no templates: `{{.State.Pid}}` is for Docker.
pub(super) fn typed<'a>(flat: impl Iterator<Item = (&'a str, &'a str)>) -> ServiceDescriptions {
    let mut all = ServiceDescriptions::new();
    for (key, value) in flat {
        let Some((name, key)) = key.strip_prefix(PREFIX).and_then(|rest| rest.split_once('/')) else { continue };
        let service = all.entry(name.to_owned()).or_default();
        let value = value.to_owned();
        match key {
            "program" => service.program = Some(value),
            "data" => service.data = Some(value),
            _ => *command(service.commands.get_or_insert_default(), key) = value,
        }
    }
    all
}

fn command<'a>(all: &'a mut ServiceCommands, key: &str) -> &'a mut String {
    match key {
        "start" => &mut all.start,
        "stop" => &mut all.stop,
        "pid" => &mut all.pid,
        "enable" => &mut all.enable,
        "disable" => &mut all.disable,
        "enabled" => &mut all.enabled,
        _ => &mut all.runs,
    }
}

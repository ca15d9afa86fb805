//! Simulates the service scripts.

use crate::simulated::{ScriptCall, ScriptSimulations, SimulatedBackup, SimulatedMachine, SimulatedService, bad, good};
use refloat_transport::CommandAnswer;

use super::manager;

pub(super) const CALLS: ScriptSimulations = &[
    ("service-state", |call, host| cannot_mask(call, call.arg(2)).unwrap_or_else(|| good(state(call, host)))),
    ("service", change),
    ("service-undo", |call, host| {
        let was = match call.record(host) {
            Some(SimulatedBackup::Service(was)) => Some(was),
            _ => host.services.get(call.arg(0)).copied(),
        };
        set(call, host, was)
    }),
];

fn cannot_mask(call: &ScriptCall<'_>, mask: &str) -> Option<CommandAnswer> {
    let manager = manager::name(call.arg(1));
    let why = "cannot mask a service; write state: stopped and enabled: false";
    (mask == "masked" && !manager::has_masks(manager)).then(|| bad(6, format_args!("{manager} {why}")))
}

/// The line that `state` prints.
fn state(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> String {
    let name = call.arg(0);
    let Some(service) = host.services.get(name) else {
        host.unknown.insert(format!("service {name}"));
        return "absent ? - - -\n".to_owned();
    };
    let pid =
        if service.running { host.pids(name).first().map_or("-".to_owned(), u32::to_string) } else { "-".to_owned() };
    let enabled = if service.enabled && !service.masked { "yes" } else { "no" };
    let run = if service.running { "running" } else { "stopped" };
    let mask = if service.masked { " masked" } else { "" };
    format!("{run} {enabled} {pid} {}{mask}\n", manager::words(call.arg(1), service.running))
}

/// Sets the state, and prints it before and after.
fn set(call: &ScriptCall<'_>, host: &mut SimulatedMachine, wanted: Option<SimulatedService>) -> CommandAnswer {
    let before = state(call, host);
    if let Some(wanted) = wanted {
        host.serve(call.arg(0), wanted);
    }
    good(before + &state(call, host))
}

fn change(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let name = call.arg(0);
    let Some(was) = host.services.get(name).copied() else {
        host.unknown.insert(format!("service {name}"));
        return bad(3, format_args!("service {name} is not known to {}", manager::name(call.arg(1))));
    };
    if let Some(refusal) = cannot_mask(call, call.arg(7)) {
        return refusal;
    }
    let masked = call.arg(7) == "masked" || (was.masked && call.arg(7).is_empty());
    if masked && (call.arg(3) == "yes" || call.arg(2) == "restarted" || (call.arg(2) == "started" && !was.running)) {
        return bad(5, format_args!("service {name} is masked"));
    }
    let running = match call.arg(2) {
        "started" | "restarted" => true,
        "stopped" => false,
        "reloaded" if !was.running => return bad(4, format_args!("service {name} is not running")),
        _ => was.running,
    };
    let enabled = match call.arg(3) {
        "yes" => true,
        "no" => false,
        _ => was.enabled,
    };
    call.keep(host, SimulatedBackup::Service(was));
    set(call, host, Some(SimulatedService { running, enabled, masked }))
}

//! Settings of this process that come from its arguments and its environment.

use std::path::PathBuf;

use super::args::CommonArgs;
use refloat_base::crash;
use refloat_base::ids::RunId;
use refloat_base::process::withhold_from_children;
use refloat_controller as controller;
use refloat_journal::{JournalLocation, StorePatience};
use refloat_lab::{Lab, LabEnvironment};
use refloat_report::Verbosity;
use refloat_transport::HostAddr;
use refloat_transport::ssh::TransportOptions;

/// There is no default state folder.
#[derive(Debug, thiserror::Error)]
#[error("this user has no home; name a folder for the journal with --state or REFLOAT_STATE")]
pub struct NoHome;

/// The folder of the journal: `--state`, else refloat in `XDG_STATE_HOME`, else in `~/.local/state`.
pub fn state(common: &CommonArgs) -> Result<PathBuf, NoHome> {
    common.state.clone().or_else(controller::user_state).ok_or(NoHome)
}

/// The variable for `--store`.
pub const STORE: &str = "REFLOAT_STORE";

/// Treats an empty store as unset. Steps and inventory programs inherit neither its URL, which may hold a password, nor
/// the variables that identify this process.
pub fn settle_store(common: &mut CommonArgs) {
    common.store.take_if(|url| url.trim().is_empty());
    for name in [STORE, "REFLOAT_TOKEN", controller::SERVED_FOR] {
        withhold_from_children(name);
    }
}

/// The journal's location: `--store`, else the state folder.
pub fn location(common: &CommonArgs) -> Result<JournalLocation, NoHome> {
    let patience = if common.caller.is_server() { StorePatience::Always } else { StorePatience::OnceOpen };
    Ok(JournalLocation { folder: state(common)?, store: common.store.clone(), patience })
}

/// The connection options of a run, with a check for lab hosts.
pub fn ssh_options(run: RunId) -> TransportOptions {
    TransportOptions { barred, ..controller::ssh_options(run) }
}

/// Refuses a host in a lab whose network this process has not joined.
fn barred(host: &HostAddr) -> Option<String> {
    let config = std::path::absolute(host.connect.ssh_config.as_deref()?).ok()?;
    let dir = config.parent().filter(|dir| Lab::is_elsewhere(dir))?;
    let dir = shlex::try_quote(dir.to_str()?).ok()?;
    Some(format!("this is a lab host: start the command with `refloat lab --dir {dir} run --`"))
}

/// The `PATH` and cache folder for labs.
pub fn machine() -> LabEnvironment {
    let cache = controller::cache().unwrap_or_else(|| "/.cache/refloat".into());
    LabEnvironment { path: controller::path(), cache, ..LabEnvironment::default() }
}

/// The variable that shows every event of a run, as `-v` does, but leaves the log as it is.
pub const EVENTS: &str = "REFLOAT_EVENTS";

pub fn verbosity(common: &CommonArgs) -> Verbosity {
    let all = common.verbose > 0 || controller::var(EVENTS).is_some_and(|events| events == "all");
    if all {
        Verbosity::Events
    } else if common.in_sitting {
        Verbosity::Sitting
    } else {
        Verbosity::Steps
    }
}

/// Whether a terminal here can move its cursor.
pub fn supports_cursor() -> bool {
    controller::var("TERM").is_none_or(|term| term != "dumb")
}

/// Arms fault injection for tests (see `base::crash`). `REFLOAT_KILL_AT=N` kills the process at the N-th crash point.
/// `REFLOAT_FULL_AT=N` and `REFLOAT_SYNC_FAILS_AT=N` fail the N-th write of the journal.
pub fn crash_points() {
    if let Some(n) = controller::var("REFLOAT_KILL_AT").and_then(|n| n.parse().ok()) {
        crash::arm(n);
    }
    for (name, fault) in
        [("REFLOAT_FULL_AT", crash::JournalFault::Full), ("REFLOAT_SYNC_FAILS_AT", crash::JournalFault::Sync)]
    {
        if let Some(n) = controller::var(name).and_then(|n| n.parse().ok()) {
            crash::fail_at(n, fault);
        }
    }
}

/// Prints how many crash points a run passed, if a test set one beyond its end.
pub fn report_crash_points() {
    if controller::var("REFLOAT_KILL_AT").is_some() {
        errln!("crash points passed: {}", crash::passed());
    }
}

//! Settings of this process that come from its arguments and its environment.

use std::path::PathBuf;

use super::args::Common;
use crate::base::crash;
use crate::base::ids::RunId;
use crate::base::process::SecretVariable;
use crate::controller;
use crate::journal::{Location, Patience};
use crate::lab::{Lab, Machine};
use crate::report::Verbosity;
use crate::transport::HostAddr;
use crate::transport::ssh::Options;

/// There is no default state folder.
#[derive(Debug, thiserror::Error)]
#[error("this user has no home; name a folder for the journal with --state or REFLOAT_STATE")]
pub struct NoHome;

/// The folder of the journal: `--state`, else refloat in `XDG_STATE_HOME`, else in `~/.local/state`.
pub fn state(common: &Common) -> Result<PathBuf, NoHome> {
    common.state.clone().or_else(controller::user_state).ok_or(NoHome)
}

/// The variable for `--store`.
pub const STORE: &str = "REFLOAT_STORE";

/// An empty store is none. Its URL may hold a password, so steps and inventory programs do not inherit it,
/// nor the other variables that say who this process is.
pub fn settle_store(common: &mut Common) {
    common.store.take_if(|url| url.trim().is_empty());
    for name in [STORE, "REFLOAT_TOKEN", controller::SERVED_FOR] {
        drop(SecretVariable::from(name.to_owned()));
    }
}

/// Where the journal is: in `--store`, else in the state folder.
pub fn location(common: &Common) -> Result<Location, NoHome> {
    let patience = if common.caller.is_server() { Patience::Always } else { Patience::OnceOpen };
    Ok(Location { folder: state(common)?, store: common.store.clone(), patience })
}

/// What the connections of a run need to know of this process.
pub fn ssh_options(run: RunId) -> Options {
    Options { barred, ..controller::ssh_options(run) }
}

/// Why a host cannot be reached from this process: it is in a lab, whose network this process has not joined.
fn barred(host: &HostAddr) -> Option<String> {
    let config = std::path::absolute(host.connect.ssh_config.as_deref()?).ok()?;
    let dir = config.parent().filter(|dir| Lab::is_elsewhere(dir))?;
    let dir = shlex::try_quote(dir.to_str()?).ok()?;
    Some(format!("this is a lab host: start the command with `refloat lab --dir {dir} run --`"))
}

/// What labs need to know of this machine.
pub fn machine() -> Machine {
    Machine { path: controller::path(), cache: controller::cache().unwrap_or_else(|| "/.cache/refloat".into()) }
}

/// The variable that shows every event of a run, as `-v` does, but leaves the log as it is.
pub const EVENTS: &str = "REFLOAT_EVENTS";

/// How much of a run to show.
pub fn verbosity(common: &Common) -> Verbosity {
    let all = common.verbose > 0 || controller::var(EVENTS).is_some_and(|events| events == "all");
    if all { Verbosity::Events } else { Verbosity::Steps }
}

/// Whether a terminal here can move its cursor.
pub fn supports_cursor() -> bool {
    controller::var("TERM").is_none_or(|term| term != "dumb")
}

/// `REFLOAT_KILL_AT=N` kills the process at the N-th journal write or request (see `base::crash`); for tests of what a
/// crash leaves behind. `REFLOAT_FULL_AT=N` and `REFLOAT_SYNC_FAILS_AT=N` let the N-th write of the journal fail.
pub fn crash_points() {
    if let Some(n) = controller::var("REFLOAT_KILL_AT").and_then(|n| n.parse().ok()) {
        crash::arm(n);
    }
    for (name, fault) in [("REFLOAT_FULL_AT", crash::Fault::Full), ("REFLOAT_SYNC_FAILS_AT", crash::Fault::Sync)] {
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

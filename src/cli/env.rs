//! The environment of the process. No other module reads it.

use std::path::PathBuf;

use super::args::Common;
use crate::base::crash;
use crate::base::ids::RunId;
use crate::base::process::SecretVariable;
use crate::journal::{Location, Patience};
use crate::lab::{Lab, Machine};
use crate::transport::HostAddr;
use crate::transport::ssh::Options;

/// A variable that is set and not empty.
pub fn var(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

/// The user's home: `HOME`, else the one of the user database, as ssh has it. A systemd unit may set no `HOME`.
pub fn home() -> Option<PathBuf> {
    std::env::home_dir().filter(|home| home.is_absolute())
}

/// The folder of the journal: `--state`, else refloat in `XDG_STATE_HOME`, else in `~/.local/state`.
pub fn state(common: &Common) -> Result<PathBuf, String> {
    common
        .state
        .clone()
        .or_else(user_state)
        .ok_or_else(|| "this user has no home; name a folder for the journal with --state or REFLOAT_STATE".to_owned())
}

/// The variable for `--store`.
pub const STORE: &str = "REFLOAT_STORE";

/// The variable of [`served_for`].
pub const SERVED_FOR: &str = "REFLOAT_SERVED_FOR";

/// An empty store is none. Its URL may hold a password, so steps and inventory programs do not inherit it,
/// nor the other variables that say who this process is.
pub fn settle_store(common: &mut Common) {
    common.store.take_if(|url| url.trim().is_empty());
    for name in [STORE, "REFLOAT_TOKEN", SERVED_FOR] {
        drop(SecretVariable::from(name.to_owned()));
    }
}

/// Where the journal is: in `--store`, else in the state folder.
pub fn location(common: &Common) -> Result<Location, String> {
    let patience = if served_for().is_some() { Patience::Always } else { Patience::OnceOpen };
    Ok(Location { folder: state(common)?, store: common.store.clone(), patience })
}

/// The state folder of the user.
pub fn user_state() -> Option<PathBuf> {
    user_folder("XDG_STATE_HOME", ".local/state")
}

/// Where things go that can be had again: refloat in `XDG_CACHE_HOME`, else in `~/.cache`.
pub fn cache() -> Option<PathBuf> {
    user_folder("XDG_CACHE_HOME", ".cache")
}

/// refloat's folder in that of a variable, else in a folder of the home.
fn user_folder(variable: &str, of_home: &str) -> Option<PathBuf> {
    let base = var(variable).map(PathBuf::from).filter(|path| path.is_absolute());
    Some(base.or_else(|| Some(home()?.join(of_home)))?.join("refloat"))
}

/// What the connections of a run need to know of this process.
pub fn ssh_options(run: RunId) -> Options {
    let no_shell = var("SHELL").is_some_and(|shell| is_no_shell(&shell));
    Options { no_shell, barred, ..Options::new(run, control()) }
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
    Machine {
        path: std::env::var_os("PATH").unwrap_or_default(),
        cache: cache().unwrap_or_else(|| "/.cache/refloat".into()),
        consul: var("REFLOAT_CONSUL").map(PathBuf::from),
    }
}

/// Whether the user's shell runs no commands: `sudo -u` and systemd pass it on for users that nobody logs in as.
pub fn is_no_shell(shell: &str) -> bool {
    matches!(shell.rsplit('/').next(), Some("nologin" | "false" | "true"))
}

/// Where control sockets go: their paths must be short.
fn control() -> PathBuf {
    var("XDG_RUNTIME_DIR")
        .map(PathBuf::from)
        .filter(|path| path.is_dir() && path.as_os_str().len() < 48)
        .unwrap_or_else(|| "/tmp".into())
}

/// The person for whom a server has started this process.
pub fn served_for() -> Option<String> {
    var(SERVED_FOR)
}

/// The user who runs refloat.
pub fn operator() -> String {
    served_for()
        // under sudo, the user who called it
        .or_else(|| var("SUDO_USER"))
        .or_else(|| var("USER"))
        .or_else(|| var("LOGNAME"))
        .unwrap_or_else(|| format!("uid {}", rustix::process::getuid().as_raw()))
}

/// The name of this machine.
pub fn controller() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

/// Whether a terminal here can move its cursor.
pub fn steerable() -> bool {
    var("TERM").is_none_or(|term| term != "dumb")
}

/// Sets up the log on standard error, by `-v`, `-vv` or `REFLOAT_LOG`.
pub fn tracing(verbose: u8) {
    use tracing_subscriber::EnvFilter;
    let level = match verbose {
        0 => "warn",
        1 => "refloat=debug",
        _ => "refloat=trace",
    };
    let filter = EnvFilter::try_from_env("REFLOAT_LOG").unwrap_or_else(|_| EnvFilter::new(level));
    let color = anstream::AutoStream::choice(&std::io::stderr()) != anstream::ColorChoice::Never;
    tracing_subscriber::fmt()
        .with_ansi(color)
        .with_env_filter(filter)
        .with_writer(std::io::stderr)
        .without_time()
        .init();
}

/// `REFLOAT_KILL_AT=N` kills the process at the N-th journal write or request (see `base::crash`); for tests of what a
/// crash leaves behind. `REFLOAT_FULL_AT=N` and `REFLOAT_SYNC_FAILS_AT=N` let the N-th write of the journal fail.
pub fn crash_points() {
    if let Some(n) = var("REFLOAT_KILL_AT").and_then(|n| n.parse().ok()) {
        crash::arm(n);
    }
    for (name, fault) in [("REFLOAT_FULL_AT", crash::Fault::Full), ("REFLOAT_SYNC_FAILS_AT", crash::Fault::Sync)] {
        if let Some(n) = var(name).and_then(|n| n.parse().ok()) {
            crash::fail_at(n, fault);
        }
    }
}

/// Prints how many crash points a run passed, if a test set one beyond its end.
pub fn report_crash_points() {
    if var("REFLOAT_KILL_AT").is_some() {
        errln!("crash points passed: {}", crash::passed());
    }
}

#[cfg(test)]
mod tests {
    use super::is_no_shell;

    #[test]
    fn shells_that_run_nothing() {
        for (shell, none) in
            [("/usr/sbin/nologin", true), ("/bin/false", true), ("/bin/sh", false), ("/usr/bin/fish", false)]
        {
            assert_eq!(is_no_shell(shell), none, "{shell}");
        }
    }
}

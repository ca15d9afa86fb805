//! The environment of this process.

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use refloat_base::ids::RunId;
use refloat_inventory::ReaderEnvironment;
use refloat_text::Dur;
use refloat_transport::local::LocalTransport;
use refloat_transport::ssh::TransportOptions;
use refloat_transport::{ConnectOptions, HostAddr, Link, LinkError, Transport as _, TransportKind};

/// A variable that is set and not empty.
pub fn var(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

/// All variables that are set and not empty.
pub fn vars() -> impl Iterator<Item = (String, String)> {
    let all = std::env::vars_os().filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()));
    all.filter(|(_, value)| !value.is_empty())
}

/// The user's home: `HOME`, else the one of the user database, as ssh has it. A systemd unit may set no `HOME`.
pub fn home() -> Option<PathBuf> {
    std::env::home_dir().filter(|home| home.is_absolute())
}

/// The view of this process's environment that inventories get.
pub fn environment() -> ReaderEnvironment {
    ReaderEnvironment { home: home(), var }
}

pub const SERVED_FOR: &str = "REFLOAT_SERVED_FOR";

/// The state folder of the user.
pub fn user_state() -> Option<PathBuf> {
    user_folder("XDG_STATE_HOME", ".local/state")
}

/// The cache folder: refloat in `XDG_CACHE_HOME`, else in `~/.cache`.
pub fn cache() -> Option<PathBuf> {
    user_folder("XDG_CACHE_HOME", ".cache")
}

/// refloat's folder below `$variable`, else below `~/of_home`.
fn user_folder(variable: &str, of_home: &str) -> Option<PathBuf> {
    let base = var(variable).map(PathBuf::from).filter(|path| path.is_absolute());
    Some(base.or_else(|| Some(home()?.join(of_home)))?.join("refloat"))
}

/// Whether a shell runs no commands. `sudo -u` and systemd pass such a shell on for service accounts.
pub fn is_no_shell(shell: &str) -> bool {
    matches!(shell.rsplit('/').next(), Some("nologin" | "false" | "true"))
}

/// The folder for control sockets, whose paths must be short.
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
pub fn name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

/// The folders in which programs are looked up.
pub fn path() -> OsString {
    std::env::var_os("PATH").unwrap_or_default()
}

/// `REFLOAT_CONNECT_TIMEOUT` has no usable value.
#[derive(Debug, thiserror::Error)]
#[error("REFLOAT_CONNECT_TIMEOUT must be a duration from 1s to 1h, such as `30s`")]
pub struct BadTimeout;

/// The time limit of an SSH login, if the user has set one for refloat.
pub fn connect_timeout() -> Result<Option<Duration>, BadTimeout> {
    let Some(text) = var("REFLOAT_CONNECT_TIMEOUT") else { return Ok(None) };
    let timeout = text.trim().parse::<Dur>().map_err(|_| BadTimeout)?.0;
    if (1..=3600).contains(&timeout.as_secs()) { Ok(Some(timeout)) } else { Err(BadTimeout) }
}

/// The settings for the connections of a run.
pub fn ssh_options(run: RunId) -> TransportOptions {
    let usual = TransportOptions {
        user_shell: var("SHELL").filter(|shell| !is_no_shell(shell)),
        ..TransportOptions::new(run, control())
    };
    match connect_timeout() {
        Ok(Some(connect_timeout)) => TransportOptions { connect_timeout, overrules_ssh_timeout: true, ..usual },
        // the program refuses a bad value at its start
        Ok(None) | Err(BadTimeout) => usual,
    }
}

/// A link to this machine, for requests outside of a run.
pub async fn local_link() -> Result<Arc<dyn Link>, LinkError> {
    let here = HostAddr {
        name: "controller".to_owned(),
        address: "127.0.0.1".to_owned(),
        user: None,
        port: None,
        connect: ConnectOptions { via: TransportKind::Local, ..ConnectOptions::default() },
    };
    let transport = LocalTransport::new(ssh_options(RunId::generate()));
    transport.connect(&here).await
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

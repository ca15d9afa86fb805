//! The power of a lab's hosts, and commands in their namespaces.

use std::path::PathBuf;
use std::time::Duration;

use refloat_base::process;

use super::error::LabError;
use super::record::wait_for;
use super::spec::LabManager;
use super::{Lab, files, scripts};

/// The timeout for a shutdown and a boot. systemd gives a service 90 s to stop.
const BOOT: Duration = Duration::from_mins(2);

pub(super) fn on(lab: &Lab, host: &str) -> Result<(), LabError> {
    lab.place(host)?;
    if is_on(lab, host) {
        return Err(LabError::HasPower { host: host.to_owned() });
    }
    lab.script("power-on.sh", &[host])?;
    wait_for_sshd(lab, host)
}

pub(super) fn off(lab: &Lab, host: &str) -> Result<(), LabError> {
    init_of(lab, host)?;
    lab.script("power-off.sh", &[host]).map(drop)
}

pub(super) fn reboot(lab: &Lab, host: &str) -> Result<(), LabError> {
    let before = init_of(lab, host)?;
    let signal = match lab.record.spec.class {
        LabManager::Runit => "USR1",
        LabManager::Systemd => "RTMIN+5",
    };
    files::run(&mut command(&lab.enter_all(), &["bash", "-c", r#"kill -s "$0" "$1""#, signal, &before]))?;
    wait_for("a shutdown", BOOT, || init(lab, host).as_ref() != Some(&before), || host.to_owned())?;
    init_of(lab, host)?;
    wait_for_sshd(lab, host)
}

/// The file whose presence says that the operator cannot reach a host.
pub(super) fn hidden_mark(lab: &Lab, host: &str) -> PathBuf {
    lab.dir().join(format!("hidden.{host}"))
}

fn wait_for_sshd(lab: &Lab, host: &str) -> Result<(), LabError> {
    if hidden_mark(lab, host).exists() {
        return Ok(());
    }
    scripts::wait_banners(lab, &[lab.place(host)?.clone()])
}

fn run_file(lab: &Lab, host: &str, name: &str) -> PathBuf {
    lab.dir().join("run").join(host).join(name)
}

pub(super) fn is_on(lab: &Lab, host: &str) -> bool {
    run_file(lab, host, "machine.pid").exists()
}

fn init(lab: &Lab, host: &str) -> Option<String> {
    let text = std::fs::read_to_string(run_file(lab, host, "init.pid")).ok()?;
    text.strip_suffix('\n').map(str::to_owned)
}

/// The ID of a host's first process, as seen in the lab's process namespace. Waits for a host that boots.
pub(super) fn init_of(lab: &Lab, host: &str) -> Result<String, LabError> {
    lab.place(host)?;
    let mut found = None;
    let settled = || {
        found = init(lab, host);
        found.is_some() || !is_on(lab, host)
    };
    wait_for("a boot", BOOT, settled, || host.to_owned())?;
    found.ok_or_else(|| LabError::NoPower { host: host.to_owned() })
}

/// A command after a prefix that enters namespaces.
pub(super) fn command(enter: &[String], argv: &[&str]) -> std::process::Command {
    // an empty prefix means that the lab has ended, and the command must not run on this machine instead
    let mut command = process::blocking(enter.first().map_or("false", String::as_str));
    command.args(enter.iter().skip(1)).args(argv).env("PATH", scripts::PATH).env("LC_ALL", "C");
    command
}

/// A command in a host's namespaces, as root.
pub(super) fn command_on(lab: &Lab, host: &str, argv: &[&str]) -> Result<std::process::Command, LabError> {
    enter(lab, host, &["--"], argv)
}

/// The same with a time limit. `timeout` takes the place of the waiting `nsenter`, which would stop for good when a
/// shutdown stops its child, and so keep the host from ending.
pub(super) fn command_within(
    lab: &Lab,
    host: &str,
    limit: Duration,
    argv: &[&str],
) -> Result<std::process::Command, LabError> {
    enter(lab, host, &["--no-fork", "--", "timeout", "-k", "5", &limit.as_secs().to_string()], argv)
}

fn enter(lab: &Lab, host: &str, how: &[&str], argv: &[&str]) -> Result<std::process::Command, LabError> {
    let init = init_of(lab, host)?;
    let mut command = command(&lab.enter_all(), &["nsenter", "-t", &init, "-n", "-m", "-p", "-u", "-i"]);
    // a host has its own /tmp, and none of this machine's other folders for temporary files
    command.args(how).args(argv).env_remove("TMPDIR");
    Ok(command)
}

/// A command that reads the disks of a host without power, as root.
pub(super) fn command_offline(lab: &Lab, host: &str, argv: &[&str]) -> std::process::Command {
    let mut command = command(&lab.enter_all(), &["unshare", "--mount", "bash"]);
    command.arg(lab.dir().join("script/offline.sh")).arg(lab.dir()).arg(host).args(argv);
    command
}

/// Runs a command in a host's namespaces, as root, and returns its output.
pub(super) fn inside(lab: &Lab, host: &str, argv: &[&str]) -> Result<String, LabError> {
    files::run(&mut command_on(lab, host, argv)?).map_err(|error| match error {
        LabError::Program { stderr, .. } => LabError::Program { program: format!("{} on {host}", argv[0]), stderr },
        other => other,
    })
}

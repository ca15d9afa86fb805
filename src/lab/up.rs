//! Starts a lab. All decisions are made here; the scripts in `assets/` do the work that needs a process inside the lab.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use refloat_base::process;

use super::error::LabError;
use super::files::{self, at};
use super::kit::{self, KitStarter, LabEnvironment};
use super::needs;
use super::record::{self, LabEndpoint, Record, wait_for};
use super::scripts::{environment, wait_banners};
use super::seed;
use super::spec::{Isolation, LabManager, LabSpec};
use super::{Lab, access, loopback};

const SCRIPTS: &[(&str, &str)] = &[
    ("start.sh", include_str!("assets/start.sh")),
    ("outer.sh", include_str!("assets/outer.sh")),
    ("host.sh", include_str!("assets/host.sh")),
    ("machine.sh", include_str!("assets/machine.sh")),
    ("address.sh", include_str!("assets/address.sh")),
    ("spoil.sh", include_str!("assets/spoil.sh")),
    ("power-on.sh", include_str!("assets/power-on.sh")),
    ("power-off.sh", include_str!("assets/power-off.sh")),
    ("data.sh", include_str!("assets/data.sh")),
    ("fill-disk.sh", include_str!("assets/fill-disk.sh")),
    ("drop.sh", include_str!("assets/drop.sh")),
    ("ext4.sh", include_str!("assets/ext4.sh")),
    ("offline.sh", include_str!("assets/offline.sh")),
    ("wait-banner.sh", include_str!("assets/wait-banner.sh")),
];

/// The timeout for the outer namespaces in seconds, long enough for a machine under load.
const OUTER: u64 = 60;

pub(super) fn up(
    dir: &Path,
    spec: LabSpec,
    machine: &LabEnvironment,
    progress: &mut dyn FnMut(&str),
) -> Result<Lab, LabError> {
    spec.check()?;
    spec.kit.check_owners()?;
    if spec.kit.takes_backup() && machine.backup.is_none() {
        return Err(LabError::Spec {
            why: format!("the kit `{}` is for `refloat drill --backup FILE`", spec.kit.name()),
        });
    }
    let dir = std::path::absolute(dir).map_err(at(dir))?;
    let mode = match (spec.mode, spec.class) {
        (Some(mode), _) => mode,
        (None, LabManager::Systemd) if needs::is_root() => Isolation::Root,
        (None, _) => needs::best_mode(),
    };
    let mut missing = spec.needs(&machine.path, mode);
    if mode != Isolation::Loopback {
        missing.extend(spec.kit.missing(machine));
    }
    if !missing.is_empty() {
        return Err(LabError::Missing(missing));
    }
    make_way(&dir)?;
    let programs = if mode == Isolation::Loopback { Vec::new() } else { spec.kit.obtain(machine, progress)? };
    for lost in mode.lost() {
        progress(&format!("note: {lost}"));
    }
    files::folder(&dir, 0o700)?;
    let places = match mode {
        Isolation::Loopback => loopback::places(&spec)?,
        _ => LabEndpoint::of(&spec),
    };
    let user = if mode == Isolation::Loopback { loopback::login()? } else { "ops".to_owned() };
    let record = Record::new(spec, mode, user, places);
    record.store(&dir)?;
    let lab = Lab { dir, record };
    let result = make(&lab, &programs, machine, progress);
    if result.is_err() {
        // the first error is the one that matters
        let _ = Lab::remove(&lab.dir);
    }
    result.map(|()| lab)
}

/// Checks that the folder is new or empty. Removes the leftovers of a killed lab.
fn make_way(dir: &Path) -> Result<(), LabError> {
    if let Some(old) = Record::load(dir)? {
        if let Some(pid) = old.outer(dir) {
            return Err(LabError::AlreadyUp { dir: dir.to_owned(), pid });
        }
        return Lab::remove(dir);
    }
    let empty = fs::read_dir(dir).map_or(true, |mut entries| entries.next().is_none());
    if empty { Ok(()) } else { Err(LabError::NotALab { dir: dir.to_owned() }) }
}

fn make(
    lab: &Lab,
    programs: &[(String, PathBuf)],
    machine: &LabEnvironment,
    progress: &mut dyn FnMut(&str),
) -> Result<(), LabError> {
    let dir = &lab.dir;
    let record = &lab.record;
    let spec = &record.spec;
    for folder in ["bin", "key", "run", "disk", "script", "operator"] {
        files::folder(&dir.join(folder), 0o755)?;
    }
    access::write_keys(dir, &record.places)?;
    files::write(&dir.join("ssh_config"), 0o644, &access::ssh_config(dir, &record.places, &record.user))?;
    files::write(&dir.join("operator/ssh"), 0o755, include_str!("assets/ssh.sh"))?;
    files::write(&dir.join("inventory.yaml"), 0o644, &access::inventory(record)?)?;
    for (name, text) in SCRIPTS {
        files::write(&dir.join("script").join(name), 0o644, text)?;
    }
    if record.mode == Isolation::Loopback {
        progress(&format!("starting {} sshd on loopback addresses", spec.hosts.len()));
        loopback::start(lab)?;
        progress("waiting for sshd");
        return wait_banners(lab, &record.places);
    }
    kit::provide(dir, &spec.kit, programs)?;
    let mut starter = KitStarter::new(lab, spec, record.mode, machine);
    starter.make_values(progress)?;
    seed::write_seeds(dir, record)?;
    kit::install(dir, &starter.texts)?;
    progress(&format!("starting {} hosts", spec.hosts.len()));
    start(lab)?;
    let names: Vec<&str> = spec.hosts.iter().map(|h| h.name.as_str()).collect();
    lab.script("power-on.sh", &names)?;
    progress("waiting for sshd");
    wait_banners(lab, &record.places)?;
    starter.set_up(progress)?;
    lab.sync()
}

/// Starts the outer namespaces, detached from this process.
fn start(lab: &Lab) -> Result<(), LabError> {
    let dir = &lab.dir;
    let record = &lab.record;
    let mut command = process::blocking("setsid");
    command.args(["--fork", "bash"]).arg(dir.join("script/start.sh")).arg(dir).arg(&record.id);
    command.args(["--net", "--mount", "--pid"]);
    if record.mode == Isolation::User {
        command.args(["--user", "--map-root-user"]);
    }
    environment(&mut command, dir, record);
    command.stdout(std::process::Stdio::null()).stderr(std::process::Stdio::null());
    files::run(&mut command)?;
    let log = || files::tail(&fs::read(dir.join("outer.log")).unwrap_or_default());
    wait_for("the lab's outer namespaces", Duration::from_secs(OUTER), || is_up(lab) || has_failed(lab), log)?;
    if is_up(lab) { Ok(()) } else { Err(LabError::Program { program: "outer.sh".to_owned(), stderr: log() }) }
}

fn is_up(lab: &Lab) -> bool {
    lab.dir.join("state").exists()
}

/// Whether the outer process has ended.
fn has_failed(lab: &Lab) -> bool {
    let pid = fs::read_to_string(lab.dir.join("outer.pid")).ok().and_then(|t| t.trim().parse().ok());
    pid.is_some_and(record::is_over) && !is_up(lab)
}

/// Removes the empty cgroup folders that hosts with systemd or containers leave.
pub(super) fn remove_cgroups(dir: &Path, id: &str) -> Result<(), LabError> {
    let listed = fs::read_to_string(dir.join(seed::CGROUPS)).unwrap_or_default();
    for root in ["/sys/fs/cgroup", "/sys/fs/cgroup/systemd", "/sys/fs/cgroup/unified"].into_iter().chain(listed.lines())
    {
        let top = Path::new(root).join(id);
        let gone = || {
            remove_empty(&top);
            !top.exists()
        };
        wait_for("the lab's cgroups to end", Duration::from_secs(10), gone, || top.display().to_string())?;
    }
    Ok(())
}

/// Removes empty folders, the deepest first. A cgroup folder can be removed only with `rmdir`.
fn remove_empty(dir: &Path) {
    for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
        if entry.file_type().is_ok_and(|t| t.is_dir()) {
            remove_empty(&entry.path());
        }
    }
    // the caller tries again if it is still busy
    let _ = fs::remove_dir(dir);
}

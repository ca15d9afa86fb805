//! Labs without namespaces: one sshd per host on a loopback address, run by the user who starts the lab.
//!
//! Each lab takes a free block 127.66.K.0/24, so several can run at once. Its processes carry the lab's id: sshd and
//! runsvdir in their command lines, their children in the environment.
//!
//! Limit: as root, sshd needs `/run/sshd`. If a machine has none, the lab creates it, and [`super::Lab::remove`]
//! deletes it with the last lab that uses it. If a lab is killed, the folder stays until then.

use std::fmt::Write as _;
use std::fs;
use std::net::{Ipv4Addr, TcpListener};
use std::path::Path;
use std::time::Duration;

use refloat_base::process;

use super::Lab;
use super::error::LabError;
use super::files::{self, at, folder, write};
use super::needs;
use super::record::{self, LabEndpoint, Record, wait_for};
use super::scripts;
use super::spec::LabSpec;

const PORT: u16 = 2222;
const PRIVSEP: &str = "/run/sshd";
/// A file in [`PRIVSEP`], if a lab created the folder.
const MADE: &str = "refloat-made-this-folder";

/// Addresses for all hosts, from a block in which all are free.
pub(super) fn places(spec: &LabSpec) -> Result<Vec<LabEndpoint>, LabError> {
    let first = std::process::id();
    for k in (0..250).map(|i| u8::try_from((first + i) % 250).unwrap_or(0)) {
        let place = |name: &str, address: Ipv4Addr| LabEndpoint {
            name: name.to_owned(),
            address: Ipv4Addr::new(127, 66, k, address.octets()[3]),
            port: PORT,
        };
        let places: Vec<LabEndpoint> = spec.hosts.iter().map(|h| place(&h.name, h.address)).collect();
        if places.iter().all(|p| TcpListener::bind((p.address, p.port)).is_ok()) {
            return Ok(places);
        }
    }
    Err(LabError::Spec { why: format!("port {PORT} is in use on all loopback addresses for labs") })
}

/// The user who logs in, which is the one who starts the lab.
pub(super) fn login() -> Result<String, LabError> {
    Ok(files::run(process::blocking("id").arg("-un"))?.trim().to_owned())
}

pub(super) fn start(lab: &Lab) -> Result<(), LabError> {
    let dir = &lab.dir;
    let record = &lab.record;
    write(&dir.join("bin/sudo"), 0o755, include_str!("assets/sudo.sh"))?;
    write(&dir.join("script/loopback.sh"), 0o644, include_str!("assets/loopback.sh"))?;
    let mut hosts = String::new();
    for place in &record.places {
        let _ = writeln!(hosts, "{} {}", place.name, place.address);
        write(&dir.join("sshd").join(&record.id).join(&place.name), 0o644, &sshd_config(dir, record, place))?;
        folder(&services(dir, record, place), 0o755)?;
    }
    write(&dir.join("hosts.list"), 0o644, &hosts)?;
    if needs::is_root() {
        claim(Path::new(PRIVSEP), &record.id)?;
    }
    let mut command = process::blocking("setsid");
    command.args(["--fork", "bash"]).arg(dir.join("script/loopback.sh")).arg(&record.id);
    scripts::environment(&mut command, dir, record);
    command.stdout(std::process::Stdio::null()).stderr(std::process::Stdio::null());
    files::run(&mut command)?;
    let up = || dir.join("state").exists();
    wait_for("the lab's sshd to start", Duration::from_secs(20), up, String::new)
}

/// The folder of a host's services, for `sv`.
fn services(dir: &Path, record: &Record, place: &LabEndpoint) -> std::path::PathBuf {
    dir.join("sv").join(&record.id).join(&place.name)
}

fn sshd_config(dir: &Path, record: &Record, place: &LabEndpoint) -> String {
    let LabEndpoint { name, address, port } = place;
    let quoted = |path: std::path::PathBuf| format!("\"{}\"", path.display());
    format!(
        "ListenAddress {address}\nPort {port}\nHostKey {key}\nPidFile none\nUsePAM no\nStrictModes no\n\
         AuthorizedKeysFile {authorized}\nPermitRootLogin prohibit-password\nPasswordAuthentication no\n\
         KbdInteractiveAuthentication no\nPrintMotd no\nPrintLastLog no\nMaxStartups 200\nMaxSessions 100\nUseDNS no\n\
         Subsystem sftp internal-sftp\nSetEnv \"PATH={dir}/bin:{path}\" \"SVDIR={services}\" REFLOAT_LAB_HOST={name} \
         REFLOAT_LAB_ID={id}\n",
        key = quoted(dir.join("key").join(name)),
        authorized = quoted(dir.join("id.pub")),
        dir = dir.display(),
        path = scripts::PATH,
        services = services(dir, record, place).display(),
        id = record.id,
    )
}

/// Creates sshd's folder if needed, and marks it as used by this lab.
fn claim(privsep: &Path, id: &str) -> Result<(), LabError> {
    if !privsep.exists() {
        folder(privsep, 0o755)?;
        write(&privsep.join(MADE), 0o644, "")?;
    }
    write(&privsep.join(id), 0o644, "")
}

/// Removes the mark of this lab, and the folder with the last mark, if a lab created it.
fn release(privsep: &Path, id: &str) -> Result<(), LabError> {
    let mine = privsep.join(id);
    if !mine.exists() {
        return Ok(());
    }
    fs::remove_file(&mine).map_err(at(&mine))?;
    let made = privsep.join(MADE);
    let left = fs::read_dir(privsep).map_err(at(privsep))?.count();
    if left == 1 && made.exists() {
        fs::remove_file(&made).map_err(at(&made))?;
        fs::remove_dir(privsep).map_err(at(privsep))?;
    }
    Ok(())
}

/// Kills the processes that a lab without namespaces leaves when its first process is gone.
pub(super) fn clean(record: &Record) -> Result<(), LabError> {
    let gone = || {
        let left = record.traces();
        record::kill(&left);
        left.iter().all(|&pid| record::is_over(pid))
    };
    wait_for("the lab's processes to end", Duration::from_secs(20), gone, || format!("{:?}", record.traces()))?;
    release(Path::new(PRIVSEP), &record.id)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_lab_removes_what_the_first_has_made() {
        let top = tempfile::tempdir().unwrap();
        let privsep = top.path().join("sshd");
        claim(&privsep, "one").unwrap();
        claim(&privsep, "two").unwrap();
        release(&privsep, "one").unwrap();
        release(&privsep, "one").unwrap();
        assert!(privsep.exists());
        release(&privsep, "two").unwrap();
        assert!(!privsep.exists());
    }

    #[test]
    fn a_folder_of_the_machine_stays() {
        let top = tempfile::tempdir().unwrap();
        claim(top.path(), "one").unwrap();
        release(top.path(), "one").unwrap();
        assert_eq!(fs::read_dir(top.path()).unwrap().count(), 0);
    }

    #[test]
    fn two_labs_get_different_addresses() {
        let first = places(&LabSpec::numbered("node", 2, "nodes")).unwrap();
        let _taken = TcpListener::bind((first[1].address, PORT)).unwrap();
        let second = places(&LabSpec::numbered("node", 2, "nodes")).unwrap();
        assert_ne!(first[0].address, second[0].address);
        assert_eq!(second[1].address.octets()[3], 12);
    }
}

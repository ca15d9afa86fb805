//! Sets the environment of a lab's scripts, and waits for sshd.

use std::fs;
use std::path::Path;

use refloat_base::process;

use super::error::LabError;
use super::record::{LabEndpoint, Record};
use super::spec::Isolation;
use super::{Lab, files};

/// The search path of the lab's own scripts and hosts.
pub(super) const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
/// The timeout for sshd on all hosts, in seconds.
const BANNER: u64 = 60;

/// Waits until sshd answers at each place.
pub(super) fn wait_banners(lab: &Lab, places: &[LabEndpoint]) -> Result<(), LabError> {
    let mut words = lab.enter();
    words.push("bash".to_owned());
    words.push(lab.dir.join("script/wait-banner.sh").display().to_string());
    words.push(BANNER.to_string());
    words.extend(places.iter().map(|p| format!("{}:{}", p.address, p.port)));
    let waited = files::run(process::blocking(&words[0]).args(&words[1..]));
    waited.map(drop).map_err(late("sshd", BANNER)).map_err(|error| with_log(lab, error))
}

/// Adds the log of the first host that has one.
fn with_log(lab: &Lab, mut error: LabError) -> LabError {
    let log = |place: &LabEndpoint| {
        fs::read(lab.dir.join("run").join(&place.name).join("log")).ok().filter(|l| !l.is_empty())
    };
    if let (LabError::Late { detail, .. }, Some(said)) = (&mut error, lab.record.places.iter().find_map(log)) {
        *detail = format!("{detail}; log of a host: {}", files::tail(&said));
    }
    error
}

/// Sets the variables for the scripts.
pub(super) fn environment(command: &mut std::process::Command, dir: &Path, record: &Record) {
    let gateway = record.spec.gateway();
    let mode = match record.mode {
        Isolation::Root => "root",
        Isolation::User => "user",
        Isolation::Loopback => "loopback",
    };
    let disks = if record.spec.on_disk {
        "real"
    } else if record.spec.ext4 {
        "ext4"
    } else {
        "tmpfs"
    };
    command
        .env("REFLOAT_LAB_DIR", dir)
        .env("REFLOAT_LAB_ID", &record.id)
        .env("REFLOAT_LAB_CLASS", record.spec.class.name())
        .env("REFLOAT_LAB_MODE", mode)
        .env("REFLOAT_LAB_DISKS", disks)
        .env("REFLOAT_LAB_GATEWAY", gateway.to_string())
        .env("REFLOAT_LAB_BRIDGE", format!("{gateway}/16"))
        .env("PATH", PATH)
        .env("LC_ALL", "C");
}

fn late(what: &'static str, seconds: u64) -> impl FnOnce(LabError) -> LabError {
    move |error| match error {
        LabError::Program { stderr, .. } => LabError::Late { what, seconds, detail: stderr },
        other => other,
    }
}

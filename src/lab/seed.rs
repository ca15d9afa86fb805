//! The initial disk of a host: users, sshd, the service manager. The kit adds its own files.
//!
//! It is written to `seed/` for all hosts and to `seed.NAME/` for one host; the lab's scripts only copy the files.
//! `/usr` is that of this machine, read-only; hosts see no other files of the machine.

use std::fmt::Write as _;
use std::path::Path;

use super::error::LabError;
use super::files::{folder, link, read, write};
use super::kit::{runit_service, systemd_unit};
use super::record::Record;
use super::spec::{HostSpec, Isolation, LabManager};

const PATH: &str = "/opt/lab/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/// The file of a lab whose hosts run containers.
pub(super) const CGROUPS: &str = "cgroups.list";

/// Writes all seeds, and the lists for the scripts.
pub(super) fn write_seeds(dir: &Path, record: &Record) -> Result<(), LabError> {
    let spec = &record.spec;
    let seed = dir.join("seed");
    base(&seed, record)?;
    login(dir, &seed, record.mode)?;
    match spec.class {
        LabManager::Runit => {
            write(&dir.join("bin/reboot"), 0o755, "#!/bin/sh\nkill -s USR1 1\n")?;
            runit(&seed)?;
        }
        LabManager::Systemd => systemd(&seed)?,
    }
    for host in &spec.hosts {
        one_host(dir, host)?;
    }
    lists(dir, record)
}

fn lists(dir: &Path, record: &Record) -> Result<(), LabError> {
    let mut hosts = String::new();
    let mut disks = String::new();
    for host in &record.spec.hosts {
        let _ = writeln!(hosts, "{} {}", host.name, host.address);
        let _ = writeln!(disks, "{} / 1024m", host.name);
        for disk in &record.spec.disks {
            let _ = writeln!(disks, "{} {} {}m", host.name, disk.path, disk.mib);
        }
    }
    if record.spec.kit.has_containers() {
        // machine.sh lists the cgroups that it makes
        write(&dir.join(CGROUPS), 0o644, "")?;
    }
    write(&dir.join("hosts.list"), 0o644, &hosts)?;
    write(&dir.join("disks.list"), 0o644, &disks)?;
    write(&dir.join("moves.list"), 0o644, &record.spec.kit.moves())
}

fn base(seed: &Path, record: &Record) -> Result<(), LabError> {
    for name in ["bin", "sbin", "lib", "lib32", "lib64", "libx32"] {
        if let Ok(target) = std::fs::read_link(Path::new("/").join(name)) {
            link(&target.to_string_lossy(), &seed.join(name))?;
        }
    }
    for (path, mode) in [
        ("usr", 0o755),
        ("proc", 0o755),
        ("sys", 0o755),
        ("dev", 0o755),
        ("run", 0o755),
        ("srv", 0o755),
        ("tmp", 0o1777),
        ("var/tmp", 0o1777),
        ("var/log", 0o755),
        ("var/lib", 0o755),
        ("root", 0o700),
        ("opt/lab/bin", 0o755),
    ] {
        folder(&seed.join(path), mode)?;
    }
    link("../run", &seed.join("var/run"))?;
    let etc = seed.join("etc");
    let mut passwd = String::from(
        "root:x:0:0:root:/root:/bin/bash\nsshd:x:100:65534::/run/sshd:/usr/sbin/nologin\n\
         ops:x:1000:1000::/home/ops:/bin/bash\nmessagebus:x:102:102::/nonexistent:/usr/sbin/nologin\n\
         nobody:x:65534:65534:nobody:/nonexistent:/usr/sbin/nologin\n",
    );
    let mut group = String::from(
        "root:x:0:\nadm:x:4:ops\ntty:x:5:\nutmp:x:43:\nsystemd-journal:x:99:ops\nmessagebus:x:102:\n\
         ops:x:1000:\nnogroup:x:65534:\n",
    );
    let mut users = vec!["root", "sshd", "ops", "messagebus"];
    for (name, id) in record.spec.kit.users() {
        let id = if record.mode == Isolation::Root { id } else { 1000 };
        let _ = writeln!(passwd, "{name}:x:{id}:{id}::/var/lib/{name}:/usr/sbin/nologin");
        let _ = writeln!(group, "{name}:x:{id}:");
        users.push(name);
    }
    let shadow = users.iter().fold(String::new(), |text, name| text + name + ":*:19000:0:99999:7:::\n");
    write(&etc.join("passwd"), 0o644, &passwd)?;
    write(&etc.join("group"), 0o644, &group)?;
    write(&etc.join("shadow"), 0o600, &shadow)?;
    // only `files`: other sources need services that a host does not have, and would lock the accounts
    write(&etc.join("nsswitch.conf"), 0o644, "passwd: files\ngroup: files\nshadow: files\nhosts: files\n")?;
    write(&etc.join("refloat-drill"), 0o644, "A host of a refloat lab: it may be broken.\n")?;
    let mut hosts = String::from("127.0.0.1 localhost\n");
    for host in &record.spec.hosts {
        let _ = writeln!(hosts, "{} {}", host.address, host.name);
    }
    write(&etc.join("hosts"), 0o644, &hosts)
}

fn login(dir: &Path, seed: &Path, mode: Isolation) -> Result<(), LabError> {
    let strict = if mode == Isolation::Root { "yes" } else { "no" };
    let config = format!(
        "Port 22\nHostKey /etc/ssh/host_key\nPidFile /run/sshd.pid\nUsePAM no\nStrictModes {strict}\nAllowUsers ops\n\
         PermitRootLogin no\nPasswordAuthentication no\nKbdInteractiveAuthentication no\nPrintMotd no\nPrintLastLog no\n\
         MaxStartups 200\nMaxSessions 100\nUseDNS no\nSubsystem sftp internal-sftp\nSetEnv PATH={PATH}\n"
    );
    write(&seed.join("etc/ssh/sshd_config"), 0o644, &config)?;
    folder(&seed.join("home/ops"), 0o755)?;
    folder(&seed.join("home/ops/.ssh"), 0o700)?;
    write(&seed.join("home/ops/.ssh/authorized_keys"), 0o600, &read(&dir.join("id.pub"))?)?;
    if mode != Isolation::Root {
        return write(&dir.join("bin/sudo"), 0o755, include_str!("assets/sudo.sh"));
    }
    let sudoers = format!("Defaults secure_path=\"{PATH}\"\nroot ALL=(ALL:ALL) ALL\nops ALL=(ALL:ALL) NOPASSWD: ALL\n");
    write(&seed.join("etc/sudoers"), 0o440, &sudoers)?;
    // without CAP_SYS_RESOURCE, sudo cannot change its limits
    write(&seed.join("etc/sudo.conf"), 0o644, "Set disable_coredump false\n")?;
    let pam = "auth required pam_permit.so\naccount required pam_permit.so\nsession required pam_permit.so\n";
    write(&seed.join("etc/pam.d/sudo"), 0o644, pam)?;
    write(&seed.join("etc/pam.d/other"), 0o644, pam)
}

fn runit(seed: &Path) -> Result<(), LabError> {
    write(&seed.join("opt/lab/init"), 0o755, include_str!("assets/init.sh"))?;
    runit_service(seed, "sshd", "#!/bin/sh\nexec /usr/sbin/sshd -D -e 2>>/var/log/sshd.log\n")
}

fn systemd(seed: &Path) -> Result<(), LabError> {
    let units = seed.join("etc/systemd/system");
    let target = "[Unit]\nDescription=A host of a lab\nRequires=systemd-journald.service\nAfter=systemd-journald.service\n\
                  Wants=dbus.socket multi-user.target\nAllowIsolate=yes\n";
    write(&units.join("lab.target"), 0o644, target)?;
    link("lab.target", &units.join("default.target"))?;
    // a host without a console need not start these at boot
    for unit in ["getty.target", "systemd-logind.service", "systemd-update-utmp-runlevel.service"] {
        link("/dev/null", &units.join("multi-user.target.wants").join(unit))?;
    }
    write(&seed.join("etc/machine-id"), 0o444, "")?;
    folder(&seed.join("var/log/journal"), 0o755)?;
    let sshd = "ExecStart=/usr/sbin/sshd -D\nKillMode=process\nRestart=on-failure\nRuntimeDirectory=sshd\n";
    systemd_unit(seed, "ssh", true, sshd)
}

fn one_host(dir: &Path, host: &HostSpec) -> Result<(), LabError> {
    let etc = dir.join(format!("seed.{}/etc", host.name));
    write(&etc.join("hostname"), 0o644, &format!("{}\n", host.name))?;
    let key = dir.join("key").join(&host.name);
    write(&etc.join("ssh/host_key"), 0o600, &read(&key)?)?;
    write(&etc.join("ssh/host_key.pub"), 0o644, &read(&key.with_extension("pub"))?)
}

//! `refloat drill --backup`: a drill from the user's own snapshot.

use std::path::Path;

use refloat::lab::{Kit, LabSpec};

use crate::support::lab::{TestLab, consul, machine, namespaces};
use crate::support::{Capture as _, TestEnv, tier};

/// The output of a script on the only host of a new lab.
fn made_by(kit: &str, script: &str) -> Vec<u8> {
    let lab = TestLab::up(LabSpec::built_in(kit, 1));
    let made = lab.exec(&format!("{kit}-1"), &["sudo", "-n", "sh", "-ec", script]).expect("it runs");
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
    made.stdout
}

fn files(folder: &Path) -> Vec<std::path::PathBuf> {
    let all = std::fs::read_dir(folder).into_iter().flatten().flatten().map(|it| it.path());
    all.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}

/// Drills with a backup, and then with its first half.
fn drill(system: &str, backup: &[u8], holds: &str) {
    let env = TestEnv::new().with_state().with_var("XDG_CACHE_HOME", env!("CARGO_TARGET_TMPDIR"));
    let file = env.path("backup");
    let temporary = env.path("tmp");
    let name = format!("{system}/own-backup");
    std::fs::create_dir(&temporary).expect("a folder");
    let run = |bytes: &[u8]| {
        std::fs::write(&file, bytes).expect("a file");
        env.command(&["drill", &name, "--quiet", "--backup"]).arg(&file).env("TMPDIR", &temporary).capture()
    };
    let said = run(backup);
    for words in ["recovered in", "The backup restores", holds, "Keys after the recovery: 2."] {
        said.is(0, words);
    }
    run(&backup[..backup.len() / 2]).is(1, "setup: step `restore/");
    assert_eq!(files(&temporary), [""; 0].map(Path::new));
    assert_eq!(env.refloat(&["history", "--output", "json"]).out.matches("quorum-loss").count(), 0);
}

#[test]
#[ignore = "needs a lab"]
fn consul_restores_another_datacenter() {
    if !consul() {
        return;
    }
    let script = "exec 3>&1 >&2; sv -w 60 stop consul; rm -r /var/lib/consul/*; sed -i s/dc1/paris/ /etc/consul.d/*; sv start consul
        timeout 60 sh -c 'until consul kv put a 1; do sleep 0.2; done'
        consul kv put b 2; consul kv put c 3; consul kv delete c; consul snapshot save /tmp/it; cat /tmp/it >&3";
    drill("consul", &made_by("consul", script), "Datacenter: paris. Keys: 2.");
}

#[test]
#[ignore = "needs a lab"]
fn etcd_restores_on_other_members() {
    let missing = Kit::built_in("etcd").missing(&machine());
    if !(namespaces() && tier("etcd", if missing.is_empty() { Ok(()) } else { Err(format!("{missing:?}")) })) {
        return;
    }
    let script = "exec 3>&1 >&2; etcdctl put a 1; etcdctl put b 2; etcdctl snapshot save /tmp/it; cat /tmp/it >&3";
    drill("etcd", &made_by("etcd", script), "Keys: 2.");
}

#[test]
fn backup_and_drill_must_fit() {
    let env = TestEnv::new().with_state();
    env.write("backup", "");
    env.refloat(&["drill", "consul/own-backup"]).is(2, "name one with --backup FILE");
    env.refloat(&["drill", "consul/healthy", "--backup", "backup"]).is(2, "try consul/own-backup");
    env.refloat(&["drill", "consul/own-backup", "--backup", "backup", "--keep"]).is(2, "cannot be used with");
    env.refloat(&["drill", "consul/own-backup", "--backup", "backup", "--program", "backup"]).is(2, "not executable");
}

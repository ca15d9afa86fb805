//! The demo and the benchmarks, as tests of the pool.

use std::fs;
use std::os::unix::fs::chown;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::Command;

use crate::support::lab::{consul, consul_program};
use crate::support::manual::root;
use crate::support::{TestEnv, script, tier};

const NOBODY: u32 = 65534;

/// The last lines of an output: a long report is cut before its cause.
fn end(output: &str) -> String {
    let lines: Vec<&str> = output.lines().collect();
    lines[lines.len().saturating_sub(40)..].join("\n")
}

fn passes(command: &mut Command) {
    let output = command.output().expect("a shell");
    let out = String::from_utf8_lossy(&output.stdout);
    let err = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{}\n{}", end(&out), end(&err));
}

/// The demo as `nobody`. It runs from copies in `home`, since the checkout may be closed to that user.
fn demo_as_nobody(home: &Path) -> Command {
    fs::create_dir_all(home.join("tests/scripts")).unwrap();
    for file in ["tests/scripts/demo.sh", "tests/scripts/packages.sh"] {
        fs::copy(root().join(file), home.join(file)).unwrap();
    }
    fs::copy(TestEnv::bin(), home.join("refloat")).unwrap();
    fs::copy(consul_program().unwrap(), home.join("consul")).unwrap();
    chown(home, Some(NOBODY), Some(NOBODY)).unwrap();
    let mut demo = Command::new("/bin/sh");
    demo.arg("tests/scripts/demo.sh").current_dir(home).uid(NOBODY).gid(NOBODY);
    demo.env_clear().env("PATH", "/usr/bin:/bin").env("HOME", home);
    demo.env("REFLOAT_BIN", home.join("refloat")).env("REFLOAT_CONSUL", home.join("consul"));
    demo
}

/// Runs as an ordinary user, unless this machine gives namespaces to root alone.
#[test]
fn demo_recovers() {
    if !consul() {
        return;
    }
    if rustix::process::geteuid().is_root() && nobody_gets_namespaces() {
        passes(&mut demo_as_nobody(tempfile::tempdir().unwrap().path()));
    } else {
        passes(script("demo.sh").env("REFLOAT_BIN", TestEnv::bin()));
    }
}

fn nobody_gets_namespaces() -> bool {
    let mut probe = Command::new("/usr/bin/unshare");
    probe.args(["--user", "--map-root-user", "--net", "--mount", "true"]).uid(NOBODY).gid(NOBODY);
    let output = probe.output().expect("unshare");
    let why = String::from_utf8_lossy(&output.stderr).into_owned();
    tier("user-namespaces", if output.status.success() { Ok(()) } else { Err(why) })
}

#[test]
#[ignore = "needs a lab"]
fn two_demos_leave_nothing() {
    if consul() {
        passes(script("demo-twice.sh").env("REFLOAT_BIN", TestEnv::bin()));
    }
}

/// These benchmarks write into the journal themselves, so a change to its format can break them.
#[test]
fn benches_fill_a_journal() {
    for (bench, smallest) in [
        ("report.py", &["--sizes", "2x2", "--formats", "text"][..]),
        ("history.py", &["sqlite", "30"]),
        ("serve.py", &["--watchers", "--runs", "30"]),
    ] {
        let mut python = Command::new("python3");
        passes(python.arg("-B").arg(root().join("benches").join(bench)).arg(TestEnv::bin()).args(smallest));
    }
}

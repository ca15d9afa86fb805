//! The demo, the worlds and the packages: scripts that have `make` targets of their own, as tests of the pool.

use std::process::Command;

use crate::support::lab::{consul, systemd};
use crate::support::{TestEnv, script, seed, tier};

/// The last lines of an output: a long report is cut before its cause.
fn end(output: &str) -> String {
    let lines: Vec<&str> = output.lines().collect();
    lines[lines.len().saturating_sub(40)..].join("\n")
}

/// Returns its output.
fn passes(script: &mut Command) -> String {
    let output = script.env("REFLOAT_BIN", TestEnv::bin()).output().expect("a shell");
    let (out, err) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "{}\n{}", end(&out), end(&err));
    out.into_owned()
}

#[test]
fn demo_recovers() {
    if consul() {
        let out = passes(&mut script("demo.sh"));
        let lines = out.lines().skip_while(|line| !line.starts_with("== What is wrong"));
        // a busy machine adds signs of life; one of them, and a line of standard error, make 60
        let lines = lines
            .take_while(|line| *line != "== The evidence")
            .filter(|line| !line.contains("still running") && !line.contains("waiting up to"));
        assert!((30..=58).contains(&lines.count()), "{out}");
    }
}

#[test]
fn two_demos_leave_nothing() {
    if consul() {
        passes(&mut script("demo-twice.sh"));
    }
}

#[test]
fn worlds_of_this_commit() {
    if consul() && systemd() {
        passes(script("worlds.sh").env("COUNT", "1").env("REFLOAT_SEED", seed().to_string()));
    }
}

#[test]
fn packages_install_and_work() {
    let built = std::env::var("REFLOAT_PACKAGES").map_err(|_| "`make test-all` builds them, as root".to_owned());
    if tier("packages", built.map(drop)) {
        passes(script("install.sh").env("STAGE", "try"));
    }
}

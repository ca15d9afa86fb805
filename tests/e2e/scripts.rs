//! The demo, as a test of the pool.

use crate::support::lab::consul;
use crate::support::{TestEnv, script};

/// The last lines of an output: a long report is cut before its cause.
fn end(output: &str) -> String {
    let lines: Vec<&str> = output.lines().collect();
    lines[lines.len().saturating_sub(40)..].join("\n")
}

fn passes(name: &str) {
    if !consul() {
        return;
    }
    let output = script(name).env("REFLOAT_BIN", TestEnv::bin()).output().expect("a shell");
    let (out, err) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "{}\n{}", end(&out), end(&err));
}

#[test]
fn demo_recovers() {
    passes("demo.sh");
}

#[test]
fn two_demos_leave_nothing() {
    passes("demo-twice.sh");
}

//! The scripts that keep and pack a safety copy.

use std::fs;
use std::os::unix::fs::{MetadataExt as _, symlink};
use std::process::Command;

use crate::support::{Capture as _, CommandOutput, TestEnv};

const SNAPSHOT: &str = "raft/snapshots/2-9-17/state.bin";

fn server() -> TestEnv {
    let env = TestEnv::new();
    let unfinished = "raft/snapshots/2-10-18.tmp/state.bin";
    for name in
        ["raft/raft.db", SNAPSHOT, "raft/snapshots/2-9-17/meta.json", unfinished, "raft.fenced-1/raft.db", "node-id"]
    {
        env.write(&format!("my data/{name}"), name);
    }
    env
}

fn script(env: &TestEnv, name: &str, from: &str, to: &str) -> CommandOutput {
    let script = format!("{}/runbooks/raft/scripts/{name}", env!("CARGO_MANIFEST_DIR"));
    let path = format!("{}:/usr/bin:/bin", env.path("bin").display());
    let mut sh = Command::new("sh");
    sh.args(["-e", &script]).env("HOLDS", "note").args([env.path(from), env.path(to)]).env("PATH", path).capture()
}

fn fake(env: &TestEnv, program: &str, text: &str) {
    env.write(&format!("bin/{program}"), &format!("#!/bin/sh\n{text}\n"));
    env.chmod(&format!("bin/{program}"), 0o755);
}

#[test]
fn only_finished_snapshots_are_linked() {
    for copy in ["copy", "my data/refloat.before-1"] {
        let env = server();
        assert!(script(&env, "keep.sh", "my data", copy).success());
        let links = |name| fs::metadata(env.path(copy).join(name)).map_or(0, |it| it.nlink());
        let names = [SNAPSHOT, "raft/raft.db", "node-id", "raft.fenced-1", "raft/snapshots/2-10-18.tmp"];
        assert_eq!(names.map(links), [2, 1, 1, 0, 0]);
        assert_eq!(env.read(&format!("{copy}/refloat-copy.json")), "note\n");
    }
}

#[test]
fn log_behind_symlink_is_copied() {
    let env = server();
    fs::rename(env.path("my data/raft"), env.path("fast")).unwrap();
    symlink(env.path("fast"), env.path("my data/raft")).unwrap();
    script(&env, "keep.sh", "my data", "copy");
    env.write("fast/raft.db", "later");
    assert_eq!(env.read("copy/raft/raft.db"), "raft/raft.db");
}

#[test]
fn failed_copy_leaves_nothing() {
    let env = server();
    fake(&env, "cp", r#"case "$*" in *raft.db*) exit 1 ;; esac; exec /bin/cp "$@""#);
    assert!(!script(&env, "keep.sh", "my data", "copy").success());
    assert!(!env.path("copy").exists() && !env.path("copy.part").exists());
}

#[test]
fn copy_is_packed_only_with_room() {
    let env = server();
    for (free, stays, goes) in [(1, "my data", "copy.tar.gz"), (100_000, "copy.tar.gz", "my data")] {
        fake(&env, "df", &format!("echo; echo disk 0 0 {free}"));
        assert!(script(&env, "pack.sh", "my data", "copy.tar.gz").out.trim().ends_with(stays));
        assert!(env.path(stays).exists() && !env.path(goes).exists());
    }
}

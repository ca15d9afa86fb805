//! A file that no rename can replace is written in place, or refuses the run before its first change.

use super::Bench;
use super::attributes::{bench, sh, step};

/// A change that comes first, and removes no obstacle.
const FIRST: &str = "  - { id: first, hosts: a, run: 'touch OUT/first', undo: none }\n";

fn refused_in_time(bench: &Bench, action: &str, why: &str) {
    let steps = format!("{FIRST}{}", step(action));
    let check = bench.check(&steps);
    assert!(!check.success(), "{action}: {check:?}");
    bench.run(&steps).failed(why);
    assert!(!bench.out("first").exists(), "{action}");
}

#[test]
fn a_mounted_file_is_written_in_place_and_comes_back() {
    let Some(bench) = bench("mount --bind real 'd/my hosts'") else { return };
    sh(&bench, "echo 127.0.0.1 localhost >real; chmod 644 real; : >'d/my hosts'; echo copied >source");
    for (action, wanted) in [
        ("edit: { path: OUT/d/my hosts, line: 10.0.0.5 db }", "644\n127.0.0.1 localhost\n10.0.0.5 db\n"),
        ("file: { path: OUT/d/my hosts, content: x, mode: '0600' }", "600\nx"),
        ("copy: { from: OUT/source, to: OUT/d/my hosts }", "644\ncopied\n"),
    ] {
        let ran = bench.run(&step(action));
        ran.well(&["changed"]);
        assert_eq!(sh(&bench, "stat -c %a real; cat real"), wanted);
        let undone = bench.undo(&ran);
        assert!(undone.success(), "{action}: {undone:?}");
        assert_eq!(sh(&bench, "stat -c %a real; cat real; ls -A d | grep refloat || :"), "644\n127.0.0.1 localhost\n");
    }
    refused_in_time(&bench, "file: { path: OUT/d/my hosts, state: absent }", "is a mount point");
}

#[test]
fn what_is_mounted_read_only_refuses_the_run() {
    let mounts = "mount --bind -o ro d/plain d/rich; mount --bind -o ro d/empty d/empty";
    for programs in ["", "; mkdir -p bin; busybox --install -s bin; PATH=$PWD/bin; mount --bind bin/sh /bin/sh"] {
        let Some(bench) = bench(&format!("{mounts}{programs}")) else { return };
        for action in ["edit: { path: OUT/d/rich, line: x }", "file: { path: OUT/d/empty/new, content: x }"] {
            refused_in_time(&bench, action, "mounted read-only");
        }
    }
}

/// Clears the flags when a test ends, since its folder could not be deleted otherwise.
struct Flags<'a>(&'a Bench);

impl Drop for Flags<'_> {
    fn drop(&mut self) {
        sh(self.0, "chattr -ia d/plain d/empty");
    }
}

#[test]
fn an_immutable_or_append_only_file_refuses_the_run() {
    let Some(bench) = bench("") else { return };
    sh(&bench, "echo new >source");
    for flag in ["+i", "+a"] {
        let _flags = Flags(&bench);
        sh(&bench, &format!("chattr {flag} d/plain d/empty"));
        for action in [
            "file: { path: OUT/d/plain, content: x }",
            "file: { path: OUT/d/plain, state: absent }",
            "edit: { path: OUT/d/plain, line: x }",
            "copy: { from: OUT/source, to: OUT/d/plain }",
            "move: { from: OUT/d/plain, to: OUT/d/moved }",
            "permissions: { path: OUT/d/plain, mode: '0600' }",
            "directory: { path: OUT/d/empty, state: absent }",
            "directory: { path: OUT/d/empty, state: absent, recursive: true }",
        ] {
            refused_in_time(&bench, action, "immutable or append-only");
        }
    }
}

#[test]
fn an_earlier_step_may_clear_the_flag() {
    let Some(bench) = bench("") else { return };
    let _flags = Flags(&bench);
    sh(&bench, "chattr +i d/plain");
    let clear = "  - { id: clear, hosts: a, run: chattr -i OUT/d/plain, undo: none }\n";
    bench.run(&format!("{clear}{}", step("edit: { path: OUT/d/plain, line: x }"))).well(&["changed", "changed"]);
}

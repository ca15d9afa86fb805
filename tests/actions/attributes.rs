//! Access lists, extended attributes and labels survive a change and its undo, or the change is refused.

use std::fs;
use std::path::Path;
use std::process::Command;

use super::{Bench, named_backup};
use crate::support::tier;

/// `rich` has everything, and its group has no right. `plain` has nothing. Their folder passes on an access list.
const FILES: &str = "
mkdir d; cd d; echo old >rich; echo old >plain; chmod 640 plain; mkdir -m 700 empty; chmod 600 rich
setfacl -m u:nobody:rw rich empty; setfacl -d -m u:nobody:r empty; setfattr -n user.note -v x rich empty
setfattr -n security.selinux -v system_u:object_r:etc_t:s0 rich empty
setfattr -n security.capability -v 0sAQAAAgAEAAAAAAAAAAAAAAAAAAA= rich";
const DEFAULT_LIST: &str = "setfacl -d -m u:daemon:rwx,o::r d";

const REFUSAL: &str = "cannot keep the access list";

/// A bench with [`FILES`], whose host `a` runs a script in a mount namespace of its own first.
pub(super) fn bench(host: &str) -> Option<Bench> {
    let missing =
        ["setfacl", "setfattr", "busybox"].into_iter().find(|name| !Path::new("/usr/bin").join(name).exists());
    let missing = missing.or_else(|| (!rustix::process::geteuid().is_root()).then_some("root"));
    if !tier("attributes", missing.map_or(Ok(()), |what| Err(format!("needs {what}")))) {
        return None;
    }
    let bench = Bench::new();
    sh(&bench, FILES);
    let script = format!("cd {}; {host}\nexec \"$@\"", bench.out("").display());
    let connect = serde_json::json!({ "via": "exec", "command": ["unshare", "-m", "sh", "-ec", script, "sh"] });
    let inventory = format!("inventory: test\nhosts: {{ a: {{ connect: {connect} }} }}\n");
    fs::write(bench.beside("inventory.yaml"), inventory).expect("a file");
    Some(bench)
}

pub(super) fn sh(bench: &Bench, script: &str) -> String {
    let done = Command::new("sh").args(["-ec", script]).current_dir(bench.out("")).output().expect("a shell");
    assert!(done.status.success(), "{script}: {done:?}");
    String::from_utf8_lossy(&done.stdout).into_owned()
}

/// Owner, mode and all attributes of a path, without its name.
fn rights(bench: &Bench, path: &str) -> String {
    sh(bench, &format!("stat -c '%u %g %a' {path}; getfattr -h -d -m - {path} | sed 1d"))
}

/// The rights and the content of everything.
fn all(bench: &Bench) -> String {
    sh(
        bench,
        "find d | sort | while read -r f; do stat -c '%n %u %g %a' $f; getfattr -h -d -m - $f; [ ! -f $f ] || cat $f; done",
    )
}

pub(super) fn step(action: &str) -> String {
    format!("  - {{ id: it, hosts: a, {action} }}\n")
}

/// Runs an action, calls `changed`, undoes the action, and finds everything as before.
pub(super) fn there_and_back(bench: &Bench, action: &str, changed: impl FnOnce()) {
    let before = all(bench);
    let ran = bench.run(&step(action));
    ran.well(&["changed"]);
    changed();
    let undone = bench.refloat(&["undo", ran.report["run"].as_str().expect("an id"), "--yes"], &step(action));
    assert!(undone.success(), "{action}: {undone:?}");
    assert_eq!(all(bench), before, "{action}");
}

fn refused(bench: &Bench, action: &str) {
    let before = all(bench);
    let ran = bench.run(&step(action));
    assert!(ran.code != Some(0) && ran.shown.contains(REFUSAL), "{action}: {}", ran.shown);
    assert_eq!(all(bench), before, "{action}");
}

/// What `file` and `directory` keep on a host whose cp can.
fn keeps(bench: &Bench, files: &[&str]) {
    for name in files {
        let path = format!("d/{name}");
        let before = rights(bench, &path);
        let write = format!("file: {{ path: OUT/{path}, content: new }}");
        there_and_back(bench, &write, || assert_eq!(rights(bench, &path), before));
        there_and_back(bench, &format!("file: {{ path: OUT/{path}, state: absent }}"), || ());
        // as chown and chmod leave it, but for the capability that chown drops
        sh(
            bench,
            &format!(
                "cp --preserve=all {path} model; chown daemon model; cp --attributes-only --preserve=xattr {path} model; chmod 440 model"
            ),
        );
        let give = format!("file: {{ path: OUT/{path}, content: \"old\\n\", mode: \"0440\", owner: daemon }}");
        there_and_back(bench, &give, || assert_eq!(rights(bench, &path), rights(bench, "model")));
        sh(bench, "rm model");
    }
    there_and_back(bench, "directory: { path: OUT/d/empty, state: absent }", || ());
    there_and_back(bench, "directory: { path: OUT/d/empty, mode: \"0700\" }", || ());
}

#[test]
fn changes_and_their_undo_keep_attributes() {
    let Some(bench) = bench("") else { return };
    sh(&bench, DEFAULT_LIST);
    keeps(&bench, &["rich", "plain"]);
    let before = rights(&bench, "d/rich");
    let ran = bench.run(&step("file: { path: OUT/d/rich, upload: inventory.yaml, backup: true }"));
    ran.well(&["changed"]);
    assert_eq!([rights(&bench, "d/rich"), rights(&bench, named_backup(&ran.report.to_string()))], [&*before; 2]);
    bench.run(&step("file: { path: OUT/d/new, content: x, mode: \"0640\" }")).well(&["changed"]);
    let list = sh(&bench, "getfacl -c -E d/new | xargs");
    assert_eq!(list, "user::rw- user:daemon:rwx group::r-x mask::r-- other::---\n");
}

#[test]
fn a_new_owner_is_refused_for_a_file_with_capabilities() {
    let Some(bench) = bench("") else { return };
    let before = all(&bench);
    for keys in ["path: OUT/d/rich, owner: daemon", "path: OUT/d, group: daemon, recursive: true"] {
        bench.run(&step(&format!("permissions: {{ {keys} }}"))).failed("d/rich has capabilities");
        assert_eq!(all(&bench), before);
    }
    bench.run(&step("permissions: { path: OUT/d/rich, owner: root, mode: '0700' }")).well(&["changed"]);
}

#[test]
fn a_move_to_another_file_system_keeps_attributes_or_is_refused() {
    let Some(bench) = bench("mkdir -p ram; mount -t ramfs none ram") else { return };
    refused(&bench, "move: { from: OUT/d, to: OUT/ram/d }");
    let other = tempfile::tempdir_in("/dev/shm").expect("a folder in memory");
    let to = other.path().join("d").display().to_string();
    // tmpfs has no attributes of users before Linux 6.6
    sh(&bench, &format!("setfattr -x user.note d/rich d/empty; setfacl -d -m u:daemon:rwx {}", other.path().display()));
    let of = |top: &str| ["rich", "plain", "empty"].map(|name| rights(&bench, &format!("{top}/{name}")));
    let before = of("d");
    there_and_back(&bench, &format!("move: {{ from: OUT/d, to: {to} }}"), || {
        assert_eq!(of(&to), before);
        assert!(!bench.out("d").exists());
    });
    assert_eq!(fs::read_dir(other.path()).expect("a folder").count(), 0);
}

#[test]
fn what_the_home_cannot_keep_for_an_undo_is_not_changed() {
    // ramfs holds no attributes, and counts no blocks
    let host = "mkdir -p ram; mount -t ramfs none ram; export HOME=$PWD/ram";
    let Some(bench) = bench(host) else { return };
    refused(&bench, "file: { path: OUT/d/rich, content: new }");
    refused(&bench, "file: { path: OUT/d/rich, state: absent }");
    refused(&bench, "directory: { path: OUT/d/empty, state: absent }");
    // a label alone is written down
    sh(&bench, "setfattr -n security.selinux -v system_u:object_r:etc_t:s0 d/plain");
    let before = all(&bench);
    let steps = "  - id: both\n    hosts: a\n    on_failure: undo\n    steps:\n      \
        - { id: it, file: { path: OUT/d/plain, content: new } }\n      - { id: bad, run: exit 3, undo: none, why: a test }\n";
    let ran = bench.run(steps);
    ran.failed("exit 3");
    assert!(ran.shown.contains("it undone on a"), "{}", ran.shown);
    assert_eq!(all(&bench), before);
}

#[test]
fn busybox_refuses_what_it_would_drop_or_widen() {
    for reader in ["getfattr", "getfacl", "python3"] {
        let host = format!("mkdir -p bin; busybox --install -s bin; ln -sf /usr/bin/{reader} bin/; PATH=$PWD/bin");
        let Some(bench) = bench(&host) else { return };
        refused(&bench, "file: { path: OUT/d/rich, content: new }");
        if reader != "getfattr" {
            continue;
        }
        refused(&bench, "file: { path: OUT/d/rich, state: absent }");
        refused(&bench, "directory: { path: OUT/d/empty, state: absent }");
        refused(&bench, "move: { from: OUT/d, to: /dev/shm/refloat-never }");
        let check = bench
            .refloat(&["check", "book.yaml", "-i", "inventory.yaml"], &step("file: { path: OUT/d/rich, content: x }"));
        assert!(check.out.contains(REFUSAL), "{check:?}");
        bench.run(&step("file: { path: OUT/d/rich, content: \"old\\n\" }")).well(&["ok"]);
        let write = "file: { path: OUT/d/plain, content: new }";
        there_and_back(&bench, write, || assert_eq!(rights(&bench, "d/plain"), "0 0 640\n"));
        sh(&bench, DEFAULT_LIST);
        refused(&bench, write);
    }
}

/// The host has no program that can read attributes.
const ONLY_BUSYBOX: &str = "mkdir -p bin; busybox --install -s bin; rm -f bin/getfattr
for name in /usr/bin/getfattr /usr/bin/getfacl /usr/bin/python3 /usr/local/bin/python3; do
  [ ! -f $name ] || mount --bind /dev/null $name
done
PATH=$PWD/bin";

#[test]
fn busybox_alone_keeps_what_it_cannot_see() {
    // the second home is on another file system, where no hard link can keep a deleted file
    let memory = tempfile::tempdir_in("/dev/shm").expect("a folder in memory");
    for home in [String::new(), format!("export HOME={}; ", memory.path().display())] {
        let Some(bench) = bench(&format!("{home}{ONLY_BUSYBOX}")) else { return };
        // any write drops a capability
        sh(&bench, "setfattr -x security.capability d/rich; echo a longer text >source");
        let before = rights(&bench, "d/rich");
        for (action, content) in [
            ("file: { path: OUT/d/rich, content: x }", "x"),
            ("edit: { path: OUT/d/rich, line: new }", "old\nnew\n"),
            ("copy: { from: OUT/source, to: OUT/d/rich }", "a longer text\n"),
        ] {
            there_and_back(&bench, action, || {
                assert_eq!(rights(&bench, "d/rich"), before, "{action}");
                assert_eq!(sh(&bench, "cat d/rich"), content);
            });
        }
        there_and_back(&bench, "file: { path: OUT/d/rich, content: x, mode: \"0440\", owner: daemon }", || {
            assert_eq!(
                sh(&bench, "stat -c '%U %a' d/rich; getfacl -cE d/rich | grep ^group"),
                "daemon 440\ngroup::---\n"
            );
        });
        there_and_back(&bench, "file: { path: OUT/d/rich, state: absent }", || assert!(!bench.out("d/rich").exists()));
    }
}

#[test]
fn busybox_alone_refuses_a_copy_that_may_open_a_file_to_its_group() {
    let Some(bench) = bench(ONLY_BUSYBOX) else { return };
    refused(&bench, "directory: { path: OUT/d/empty, state: absent }");
    refused(&bench, "move: { from: OUT/d, to: /dev/shm/refloat-never }");
    sh(&bench, "ln d/rich other-name");
    refused(&bench, "file: { path: OUT/d/rich, content: new }");
}

#[test]
#[ignore = "needs a download"]
fn uutils_keeps_attributes_and_refuses_a_default_list() {
    let folder = std::env::var("UUTILS").map_err(|_| "UUTILS names no folder with its programs".to_owned());
    if !tier("uutils", folder.clone().map(drop)) {
        return;
    }
    let Some(bench) = bench(&format!("PATH={}:$PATH", folder.expect("a folder"))) else { return };
    keeps(&bench, &["rich", "plain"]);
    sh(&bench, DEFAULT_LIST);
    refused(&bench, "file: { path: OUT/d/plain, content: new }");
}

/// No policy is loaded here, so a script stands in for `restorecon`.
#[test]
fn only_what_is_new_gets_the_label_of_the_policy() {
    let Some(bench) = bench("PATH=$PWD/bin:$PATH") else { return };
    let restorecon = "#!/bin/sh\nsetfattr -h -n security.selinux -v system_u:object_r:policy_t:s0 \"$@\"\n";
    sh(
        &bench,
        &format!("mkdir bin; printf '{restorecon}' >bin/restorecon; chmod 755 bin/restorecon; ln -s plain d/old"),
    );
    sh(&bench, "setfattr -h -n security.selinux -v system_u:object_r:etc_t:s0 d/old");
    for (action, path, label) in [
        ("file: { path: OUT/d/new, content: x }", "d/new", "policy_t"),
        ("directory: { path: OUT/d/folder }", "d/folder", "policy_t"),
        ("link: { path: OUT/d/link, to: rich }", "d/link", "policy_t"),
        ("file: { path: OUT/d/rich, content: x }", "d/rich", "etc_t"),
        ("link: { path: OUT/d/old, to: rich }", "d/old", "etc_t"),
    ] {
        bench.run(&step(action)).well(&["changed"]);
        assert!(rights(&bench, path).contains(label), "{action}");
    }
}

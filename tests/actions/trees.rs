//! Deleting whole trees and setting their owners and modes, within their bounds, and undoing that.

use std::fs;
use std::os::unix::fs::{MetadataExt as _, symlink};

use super::Bench;
use crate::support::local_run::LocalRun;
use crate::support::{Capture as _, tier, until};

const DELETE: &str = "  - { id: it, hosts: a, directory: { path: OUT/tree, state: absent, recursive: true } }\n";

/// `OUT/tree` with odd names and a link to `OUT/outside`.
fn bench() -> Bench {
    let bench = Bench::new();
    for name in ["tree/a b/-x \\n é", "tree/file", "outside/file"] {
        bench.env.write(&format!("out/{name}"), name);
    }
    bench.env.chmod("out/tree/file", 0o604);
    bench.env.chmod("out/tree/a b", 0o2751);
    symlink("../outside", bench.out("tree/link")).expect("a link");
    bench
}

/// Each entry with its inode, owner, group and mode.
fn listing(bench: &Bench, name: &str) -> Vec<String> {
    let found = bench.env.program("find", &[name, "-printf", "%i %U:%G %y%m %P\\n"]).capture();
    let mut lines: Vec<String> = found.out.lines().map(str::to_owned).collect();
    lines.sort();
    lines
}

fn names(bench: &Bench) -> usize {
    fs::read_dir(bench.out("")).expect("a folder").count()
}

#[test]
fn a_deleted_tree_comes_back_for_a_week() {
    let bench = bench();
    let before = listing(&bench, "out");
    let outside = listing(&bench, "out/outside");
    bench.run(&DELETE.replace(", recursive: true", "")).failed("add recursive: true");
    let ran = bench.run(DELETE);
    ran.well(&["changed"]);
    assert!(!bench.out("tree").exists());
    assert!(ran.notes()[0].contains("is set aside in"), "{:?}", ran.notes());
    bench.undo(&ran).is(0, "undone");
    assert_eq!(listing(&bench, "out"), before);
    let open = "  - { id: open, hosts: a, permissions: { path: OUT, directory_mode: 0755, recursive: true } }\n";
    bench.run(&format!("{DELETE}{open}")).well(&["changed", "ok"]);
    assert_eq!(names(&bench), 2);
    let age = "find . -path '*/.refloat/*' -name over -exec touch -d '8 days ago' {} +";
    assert!(bench.env.program("sh", &["-c", age]).capture().success());
    bench.run("  - { id: later, hosts: a, directory: { path: OUT/../later } }\n").well(&["changed"]);
    until("the space is freed", || names(&bench) == 1);
    assert_eq!(listing(&bench, "out/outside"), outside);
}

#[test]
fn a_failed_run_keeps_its_tree_until_it_is_discarded() {
    let bench = bench();
    let before = listing(&bench, "out");
    let fails = format!("{DELETE}  - {{ id: fails, hosts: a, run: 'false', undo: none, why: It fails. }}\n");
    let later = "{ id: later, hosts: a, run: uname, undo: none, why: It only reads. }";
    bench.env.write("other.yaml", &format!("runbook: test/other\nrisk: reversible\nsteps: [ {later} ]\n"));
    let ran = bench.run(&fails);
    assert!(ran.shown.contains("/out/tree in a:") && ran.shown.contains("--discard"), "{}", ran.shown);
    bench.env.refloat(&["run", "other.yaml", "-i", "inventory.yaml"]).is(0, "changed");
    assert!(bench.env.refloat(&["doctor"]).out.contains("/out/tree in a:"));
    bench.undo(&ran).is(0, "undone");
    assert_eq!(listing(&bench, "out"), before);

    let ran = bench.run(&fails);
    let discard = ["undo", ran.report["run"].as_str().expect("an id"), "--discard"];
    bench.env.refloat(&["runs", "--dismiss", discard[1]]);
    bench.env.refloat(&["runs", "--prune", "--until", "0s"]).is(0, "has set a folder aside");
    bench.env.refloat(&discard).is(0, "deleted what was kept for an undo on a");
    until("the space is freed", || names(&bench) == 1);
    assert!(!bench.env.refloat(&["doctor"]).out.contains("kept for an undo"));
    bench.env.refloat(&discard).is(0, "keeps nothing");
    bench.undo(&ran).is(4, "no longer has the backup");
}

#[test]
fn a_permanent_deletion_frees_the_space_at_once() {
    let bench = bench();
    bench.run(&DELETE.replace("true", "true, permanent: true")).well(&["changed"]);
    assert_eq!((names(&bench), bench.env.read("out/outside/file").as_str()), (1, "outside/file"));
}

#[test]
fn the_records_of_refloat_are_not_deleted() {
    let bench = bench();
    let home = bench.out("tree");
    let bench = Bench { env: bench.env.with_var("HOME", home) };
    bench.run(DELETE).failed("holds the records of refloat");
}

#[test]
fn a_tree_with_a_mount_in_it_is_refused() {
    let bench = bench();
    let allowed = bench.env.program("unshare", &["-m", "true"]).capture().success();
    if !tier("namespaces", if allowed { Ok(()) } else { Err("no mount namespaces".to_owned()) }) {
        return;
    }
    let mount = ["unshare", "-m", "sh", "-ec", "mount --bind out/outside 'out/tree/a b'; exec \"$@\"", "sh"];
    let modes = "  - { id: it, hosts: a, permissions: { path: OUT/tree, file_mode: 0600, recursive: true } }\n";
    for (steps, why) in [
        (DELETE, "is mounted inside"),
        (modes, "is mounted inside"),
        (&DELETE.replace("OUT/tree", "OUT/tree/a b"), "is a mount point"),
    ] {
        bench.plan(steps);
        bench.env.behind(&mount, &["run", "book.yaml", "-i", "inventory.yaml"]).capture().is(4, why);
    }
}

#[test]
fn each_entry_gets_its_permissions_and_gets_them_back() {
    let bench = bench();
    // only root can give files away
    let id = rustix::process::getuid().as_raw();
    let owner = if id == 0 { 4711 } else { id };
    let wanted = format!("owner: '{owner}', file_mode: 0640, directory_mode: 0750, recursive: true");
    let step = format!("  - {{ id: it, hosts: a, permissions: {{ path: OUT/tree, {wanted} }} }}\n");
    let before = listing(&bench, "out");
    let outside = listing(&bench, "out/outside");
    bench.check(&step).is(0, if id == 0 { "5 paths" } else { "4 paths" });
    let ran = bench.run(&step);
    ran.well(&["changed"]);
    for entry in listing(&bench, "out/tree") {
        let words: Vec<&str> = entry.split(' ').collect();
        assert!(words[1].starts_with(&format!("{owner}:")) && ["f640", "d750", "l777"].contains(&words[2]), "{entry}");
    }
    assert_eq!(listing(&bench, "out/outside"), outside);
    bench.undo(&ran).is(0, "undone");
    assert_eq!(listing(&bench, "out"), before);
}

#[test]
fn an_undo_of_permissions_follows_no_new_link() {
    let bench = bench();
    bench.env.write("out/tree/in/file", "x");
    let ran =
        bench.run("  - { id: it, hosts: a, permissions: { path: OUT/tree, file_mode: 0600, recursive: true } }\n");
    fs::remove_dir_all(bench.out("tree/in")).expect("a folder");
    symlink("../outside", bench.out("tree/in")).expect("a link");
    bench.env.chmod("out/outside/file", 0o600);
    let outside = listing(&bench, "out/outside");
    bench.undo(&ran).is(0, "undone");
    assert_eq!(listing(&bench, "out/outside"), outside);
    bench.env.write("out/tree/two\nlines", "x");
    bench
        .check("  - { id: it, hosts: a, permissions: { path: OUT/tree, file_mode: 0600, recursive: true } }\n")
        .is(1, "line break");
}

#[test]
fn the_programs_of_busybox_do_the_same() {
    let bench = bench();
    let bin = bench.env.mkdir("bin").display().to_string();
    let installed = bench.env.program("busybox", &["--install", "-s", &bin]).status();
    if !tier("busybox", installed.map(drop).map_err(|error| format!("busybox: {error}"))) {
        return;
    }
    let step = |action: &str| format!("  - {{ id: it, hosts: a, env: {{ PATH: {bin} }}, {action} }}\n");
    let before = listing(&bench, "out");
    let ran = bench.run(&step("permissions: { path: OUT/tree, file_mode: 0640, recursive: true }"));
    assert_eq!(listing(&bench, "out/tree").iter().filter(|entry| entry.contains(" f640 ")).count(), 2, "{}", ran.shown);
    bench.undo(&ran).is(0, "undone");
    assert_eq!(listing(&bench, "out"), before);
    bench
        .run(&step("directory: { path: OUT/tree, state: absent, recursive: true, permanent: true }"))
        .well(&["changed"]);
    assert_eq!(names(&bench), 1);
}

#[test]
fn an_empty_value_does_not_widen_a_deletion() {
    let bench = bench();
    for (each, path, why) in [
        ("OUT/tree/", "{{item}}", "a value is empty or has a stray `/`"),
        ("", "{{item}}OUT/tree/{{host.name}} b", "`item` is empty"),
        ("", "OUT/tree{{item}}", "`{{item}}` is empty"),
    ] {
        let delete = format!("directory: {{ path: '{path}', state: absent, recursive: true }}");
        bench.run(&format!("  - {{ id: it, hosts: a, for_each: [ '{each}' ], {delete} }}\n")).failed(why);
        assert!(bench.out("tree/a b").exists(), "{path}");
    }
}

#[test]
fn a_new_folder_does_not_pass_for_the_tree_that_is_gone() {
    let bench = bench();
    let ran = bench.run(DELETE);
    assert!(bench.env.program("sh", &["-c", "rm -r out/.refloat-*.removed && mkdir out/tree"]).capture().success());
    let undone = bench.undo(&ran);
    assert!(!undone.success() && undone.all().contains("cannot come back"), "{undone:?}");
}

#[test]
fn a_killed_run_resumes_and_undoes_its_change_of_a_tree() {
    for (program, action) in [
        ("mv", "directory: { path: OUT/tree, state: absent, recursive: true }"),
        ("chmod", "permissions: { path: OUT/tree, file_mode: 0600, recursive: true }"),
    ] {
        let env = LocalRun::with(&format!(
            "\n  - {{ id: it, hosts: a, env: {{ PATH: 'OUT/bin:/usr/bin:/bin' }}, {action} }}\n"
        ));
        env.write("out/tree/file", "kept");
        env.chmod("out/tree/file", 0o604);
        let mode = || fs::metadata(env.path("out/tree/file")).ok().map(|file| file.mode() & 0o777);
        // it does its work, and then holds the step
        let holds = format!(
            "#!/bin/sh\n/bin/{program} \"$@\" || exit\ncd \"${{0%/*}}/..\"\ntouch acted\n\
             while [ -e acted ] && [ ! -e go ]; do sleep 0.05; done\n"
        );
        env.write(&format!("out/bin/{program}"), &holds);
        env.chmod(&format!("out/bin/{program}"), 0o755);
        let run = env.spawn("run", &mut env.line("run book.yaml -i inventory.yaml"));
        until("the step is under way", || env.out("acted"));
        run.signal(rustix::process::Signal::KILL);
        run.end();
        env.touch("go");
        env.ends(0, &format!("resume {}", env.id()));
        assert_eq!(mode(), (program == "chmod").then_some(0o600));
        env.ends(0, &format!("undo {} --yes", env.id()));
        assert_eq!((mode(), env.read("out/tree/file").as_str()), (Some(0o604), "kept"));
    }
}

//! `edit` on real files: diffs, preserved content, refusals and undo. Unit tests cover the byte-level changes.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use super::Bench;
use crate::support::local_run::LocalRun;
use crate::support::{Capture as _, TestEnv};

const FILE: &[u8] = b"\xef\xbb\xbf# gr\xf6\xdfe\r\npassword = hunter22\r\nworkers = '4'  # why\r\nlast = 1";

const EDITS: &str = "  - { id: one, hosts: a, edit: { path: OUT/web.conf, key: workers, value: 8 } }
  - { id: two, hosts: a, edit: { path: OUT/web.conf, line: 'on {{host.name}}' } }
";

#[test]
fn edits_are_shown_made_once_and_undone() {
    let bench = Bench::new();
    let path = bench.out("web.conf");
    fs::write(&path, FILE).expect("a file");
    fs::set_permissions(&path, fs::Permissions::from_mode(0o604)).expect("a mode");
    let diff = ["-workers = '4'  # why", "+workers = '8'  # why", "+on a"];
    let checked = bench.check(EDITS);
    for line in diff {
        checked.is(0, line);
    }
    assert_eq!(fs::read(&path).expect("a file"), FILE);
    let ran = bench.run(EDITS);
    ran.well(&["changed", "changed"]);
    let after = b"\xef\xbb\xbf# gr\xf6\xdfe\r\npassword = hunter22\r\nworkers = '8'  # why\r\nlast = 1\r\non a";
    assert_eq!(fs::read(&path).expect("a file"), after);
    assert_eq!(fs::metadata(&path).expect("a file").permissions().mode() & 0o7777, 0o604);
    let report = bench.env.refloat(&["report"]);
    for line in diff {
        report.is(0, line);
    }
    crate::support::history::unpacked(&bench.env.path("state"));
    let stored = bench.env.program("grep", &["-rl", "hunter22", "state"]).capture();
    assert_eq!(stored.code, Some(1), "the rest of the file is not stored: {stored:?}");
    bench.undo(&ran).is(0, "undone");
    assert_eq!(fs::read(&path).expect("a file"), FILE);
    fs::write(&path, after).expect("a file");
    bench.run(EDITS).well(&["ok", "ok"]);
}

#[test]
fn what_cannot_be_edited_is_refused_before_the_first_change() {
    let bench = Bench::new();
    fs::write(bench.out("twice"), "a=1\nb=2\na=3\n").expect("a file");
    for (edit, why) in [
        ("path: OUT/twice, key: a, value: 1", "2 lines match (1, 3)"),
        ("path: OUT/none, line: x", "/out/none does not exist"),
        ("path: OUT/twice, key: b, value: \"1\\nc=2\"", "the value has a line break"),
        ("path: OUT/twice, key: b", "`key` needs a `value`"),
        ("path: OUT/twice, matches: b", "`matches` needs a `line`"),
    ] {
        let first = "  - { id: first, hosts: a, file: { path: OUT/first, content: x } }\n";
        bench.run(&format!("{first}  - {{ id: it, hosts: a, edit: {{ {edit} }} }}\n")).failed(why);
        assert!(!bench.out("first").exists(), "{edit}");
    }
}

#[test]
fn a_file_that_changes_after_it_was_read_is_left_alone() {
    let bench = Bench::new();
    fs::write(bench.out("web.conf"), "a=1\n").expect("a file");
    // staging ends with `sync`
    bench.env.write("out/bin/sync", &format!("#!/bin/sh\necho b=2 >>{}\n", bench.out("web.conf").display()));
    bench.env.chmod("out/bin/sync", 0o755);
    let step = "  - { id: it, hosts: a, env: { PATH: 'OUT/bin:/usr/bin:/bin' }, edit: { path: OUT/web.conf, key: a, value: 2 } }\n";
    bench.run(step).failed("has changed since it was read");
    assert_eq!(bench.env.read("out/web.conf"), "a=1\nb=2\n");
}

#[test]
fn neither_a_secret_nor_the_value_before_it_is_shown() {
    let env = TestEnv::local().with_var("TOKEN", "new-s3cret");
    env.write("out/web.json", "{ \"token\": \"old-s3cret\" }");
    let edit = format!("{{ path: {}, key: token, value: '{{{{params.token}}}}' }}", env.path("out/web.json").display());
    let head = "runbook: a/b\nrisk: reversible\nparams: { token: { type: secret, env: TOKEN } }";
    env.write("book.yaml", &format!("{head}\nsteps: [ {{ id: it, hosts: controller, edit: {edit} }} ]\n"));
    for line in ["check book.yaml --diff --explain", "run book.yaml", "report"] {
        let said = env.ends(0, line).all();
        assert!(said.contains("contains a secret") && !said.contains("s3cret"), "{said}");
    }
    assert_eq!(env.read("out/web.json"), "{ \"token\": \"new-s3cret\" }");
    crate::support::history::unpacked(&env.path("state"));
    assert_eq!(env.program("grep", &["-rl", "s3cret", "state"]).capture().code, Some(1));
}

#[test]
fn a_run_that_is_killed_during_an_edit_resumes_with_its_diff_and_undo() {
    let env = LocalRun::with(
        "\n  - { id: it, hosts: a, env: { PATH: 'OUT/bin:/usr/bin:/bin' }, edit: { path: OUT/web.conf, key: a, value: 2 } }\n",
    );
    env.write("out/web.conf", "a=1\n");
    // the second `sync` follows the rename
    let sync = "#!/bin/sh\ncd \"${0%/*}/..\"\n[ -e staged ] || exec touch staged\ntouch renamed\n\
        while [ -e renamed ] && [ ! -e go ]; do sleep 0.05; done\n";
    env.write("out/bin/sync", sync);
    env.chmod("out/bin/sync", 0o755);
    let run = env.spawn("run", &mut env.line("run book.yaml -i inventory.yaml"));
    crate::support::until("the file is in place", || env.out("renamed"));
    run.signal(rustix::process::Signal::KILL);
    run.end();
    env.touch("go");
    env.ends(0, &format!("resume {}", env.id()));
    assert_eq!(env.report()["shown"][0]["text"], "@@ line 1\n-a=1\n+a=2");
    env.ends(0, &format!("undo {} --yes", env.id()));
    assert_eq!(env.read("out/web.conf"), "a=1\n");
}

#[test]
fn a_key_that_looks_like_a_secret_is_shown_without_its_values() {
    let bench = Bench::new();
    bench.env.write("out/web.conf", "password = hunter1\n");
    let checked =
        bench.check("  - { id: it, hosts: a, edit: { path: OUT/web.conf, key: password, value: hunter2 } }\n");
    checked.is(0, "set password to a secret");
    assert!(!checked.all().contains("hunter"), "{checked:?}");
}

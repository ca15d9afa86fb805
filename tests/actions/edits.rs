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
fn shared_records_have_no_old_secrets() {
    let bench = Bench::new();
    bench.env.write("out/token", "hunter22\n");
    let steps = "  - { id: it, hosts: a, file: { path: OUT/token, content: x, mode: '0600' } }\n";
    bench.env.write("out/book.yaml", &format!(
        "runbook: a/b\nrisk: reversible\nparams: {{ dsn: {{ type: string, default: 'pg://u:hazel33@h' }} }}\nsteps:\n{}",
        steps.replace("OUT", &bench.out("").to_string_lossy()).replace("hosts: a", "hosts: controller")
    ));
    bench.env.refloat(&["run", "out/book.yaml"]).is(0, "done");
    for shown in ["report --format markdown", "report --format html", "show out/book.yaml --output json"] {
        let shown = bench.env.refloat(&shown.split(' ').collect::<Vec<_>>()).out;
        assert!(shown.contains("pg://u:") && !shown.contains("hazel33"), "{shown}");
    }
    crate::support::history::unpacked(&bench.env.path("state"));
    assert_eq!(bench.env.program("grep", &["-rl", "hunter22", "state"]).capture().code, Some(1));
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
fn a_private_file_shows_no_values_unasked() {
    let bench = Bench::new();
    bench.env.write("out/web.conf", "dsn = walnut\nport = 1\n");
    bench.env.chmod("out/web.conf", 0o640);
    let step = |action: &str| format!("  - {{ id: it, hosts: a, {action} }} }}\n");
    for action in
        ["file: { path: OUT/web.conf, content: \"port = 2\\n\"", "edit: { path: OUT/web.conf, key: dsn, state: absent"]
    {
        bench.check(&step(&format!("{action}, show_values: true"))).is(0, "-dsn = walnut");
        let checked = bench.check(&step(action));
        checked.is(0, "-dsn = [secret]");
        assert!(!checked.all().contains("walnut"), "{checked:?}");
    }
}

#[test]
fn the_password_of_a_url_is_shown_nowhere() {
    let bench = Bench::new();
    bench.env.write("out/web.env", "DATABASE_URL=postgres://shop:hazel@db/shop\n");
    let steps = "  - { id: see, hosts: a, show: true, gather: { it: { read: OUT/web.env } } }
  - { id: say, hosts: a, show: true, run: cat OUT/web.env, undo: none, why: It only reads. }
  - { id: it, hosts: a, edit: { path: OUT/web.env, key: DATABASE_URL, state: absent } }\n";
    let said = bench.check(steps).all() + &bench.run(steps).shown + &bench.env.refloat(&["report"]).all();
    assert!(said.contains("shop:[secret]@db") && !said.contains("hazel"), "{said}");
    crate::support::history::unpacked(&bench.env.path("state"));
    assert_eq!(bench.env.program("grep", &["-rl", "hazel", "state"]).capture().code, Some(1));
}

#[test]
fn an_included_file_that_counts_more_refuses_the_edit() {
    let bench = Bench::new();
    let drop_ins = bench.out("sshd_config.d");
    bench.env.write("out/sshd_config", &format!("Include {}/*.conf\nUsePAM yes\n", drop_ins.display()));
    bench.env.write("out/sshd_config.d/50-cloud.conf", "# cloud\npasswordauthentication yes\n");
    let step = |id: &str, file: &str| {
        format!("  - {{ id: {id}, hosts: a, edit: {{ path: OUT/{file}, key: PasswordAuthentication, value: no }} }}\n")
    };
    bench.run(&step("main", "sshd_config")).failed("50-cloud.conf sets `PasswordAuthentication` too");
    bench
        .run(&(step("cloud", "sshd_config.d/50-cloud.conf") + &step("main", "sshd_config")))
        .well(&["changed", "changed"]);
}

#[test]
fn the_programs_own_check_comes_before_the_change() {
    let bench = Bench::new();
    bench.env.write("out/a b/web.conf", "a=1\n");
    let check = "grep -q a=2 %s || { echo bad a >&2; exit 1; }";
    let step = |value| {
        format!(
            "  - {{ id: it, hosts: a, edit: {{ path: OUT/a b/web.conf, key: a, value: {value}, validate: '{check}' }} }}\n"
        )
    };
    bench.run(&step(3)).failed("bad a");
    assert_eq!(
        (bench.env.read("out/a b/web.conf").as_str(), fs::read_dir(bench.out("a b")).expect("a folder").count()),
        ("a=1\n", 1)
    );
    bench.run(&step(2)).well(&["changed"]);
}

#[test]
fn hard_links_and_holes_are_named() {
    let bench = Bench::new();
    bench.env.write("out/keep", "");
    fs::File::create(bench.out("sparse")).and_then(|file| file.set_len(4 << 20)).expect("a file");
    for action in
        ["edit: { path: OUT/a, line: b }", "file: { path: OUT/a, content: c }", "copy: { from: OUT/sparse, to: OUT/a }"]
    {
        let (step, _) = (format!("  - {{ id: it, hosts: a, {action} }}\n"), fs::remove_file(bench.out("a")));
        fs::hard_link(bench.out("keep"), bench.out("a")).expect("a link");
        let notes = bench.run(&step).notes().concat();
        assert!(
            notes.contains("other hard links") && notes.contains("has holes") == action.contains("sparse"),
            "{notes}"
        );
    }
    assert!(!bench.run("  - { id: it, hosts: a, file: { path: OUT/a, content: d } }\n").shown.contains("hard links"));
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

#[test]
fn an_edit_that_finds_nothing_to_delete_says_so() {
    let bench = Bench::new();
    fs::write(bench.out("web.conf"), "workers = 8\n").expect("a file");
    for what in ["key: worker", "line: workers=8", "matches: ^threads"] {
        let steps = format!("  - {{ id: it, hosts: a, edit: {{ path: OUT/web.conf, {what}, state: absent }} }}\n");
        let ran = bench.run(&steps);
        ran.well(&["ok"]);
        assert!(ran.notes()[0].ends_with("found nothing to delete") && ran.shown.contains("found"), "{}", ran.shown);
    }
}

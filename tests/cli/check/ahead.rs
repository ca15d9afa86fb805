//! `check` reports the missing requirements of later steps, and a run is refused with the same message before its first change.
//! Requirements that an earlier step may provide, or that no step needs, cause no refusal.

use refloat::lab::LabSpec;

use crate::support::TestEnv;
use crate::support::controller::Controller;
use crate::support::lab::{TestLab, namespaces};

/// What a host lacks: how that is made and mended, the later step, and what is said of it.
const LACKS: &[(&str, &str, &str, &str)] = &[
    (
        "true",
        "echo store:x:950:950::/:/bin/sh >>/etc/passwd; echo store:x:950: >>/etc/group",
        "file: { path: /srv/x, content: x, owner: store }",
        "no such user: store",
    ),
    ("true", "echo keep:x:951: >>/etc/group", "file: { path: /srv/x, content: x, group: keep }", "no such group: keep"),
    ("true", "mkdir -p /srv/a/b", "file: { path: /srv/a/b/x, content: x }", "/srv/a/b is not a folder"),
    (
        "mkdir -p /srv/r; mount -t tmpfs -o ro,mode=755 none /srv/r",
        "umount /srv/r",
        "file: { path: /srv/r/x, content: x }",
        "/srv/r cannot be written by root: the file system is mounted read-only",
    ),
    (
        "mkdir -p /srv/i; mount -t tmpfs -o nr_inodes=2,mode=755 none /srv/i; touch /srv/i/a /srv/i/b || true",
        "umount /srv/i",
        "file: { path: /srv/i/x, content: x }",
        "no free inodes",
    ),
    (
        "mkdir -p /srv/f; mount -t tmpfs -o size=64k,mode=755 none /srv/f; head -c 99999 /dev/zero >/srv/f/a || true",
        "umount /srv/f",
        "file: { path: /srv/f/x, content: x }",
        "no room in /srv/f",
    ),
    (
        "mkdir -p /srv/m; mount -t tmpfs -o mode=755 none /srv/m",
        "umount /srv/m",
        "move: { from: /srv/m, to: /srv/m.old }",
        "/srv/m is a mount point",
    ),
    (
        "sed -i s/^ops/#ops/ /etc/sudoers",
        "sed -i s/^#ops/ops/ /etc/sudoers",
        "file: { path: /srv/x, content: x }",
        "sudo refused",
    ),
    (
        "true",
        "mount -t tmpfs -o mode=755 none /usr/local/sbin; ln -s /usr/bin/true /usr/local/sbin/store-tool",
        "run: [ store-tool, x ]",
        "no program store-tool for root",
    ),
    (
        "mkdir -p /var/log/s; echo a >/var/log/s/log; chmod 700 /var/log/s",
        "chmod 755 /var/log/s",
        "sudo: false\n    run: echo b\n    watch: { log: /var/log/s/log, within: 1s, never: [ { line: nothing } ] }",
        "ops cannot access /var/log/s/log",
    ),
];

/// A change, and a later step that lacks something.
fn book(later: &str) -> String {
    let sudo = if later.starts_with("sudo") { "" } else { "sudo: true\n    " };
    format!(
        "runbook: test/later\nrisk: reversible\nsteps:\n  - id: first\n    hosts: node-1\n    run: touch /tmp/first\n    \
         undo: none\n    why: a mark\n  - id: later\n    hosts: node-1\n    undo: none\n    why: a test\n    {sudo}{later}\n"
    )
}

#[test]
#[ignore = "needs a lab"]
fn what_a_later_step_lacks_refuses_a_run_before_its_first_change() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(LabSpec::numbered("node", 1, "nodes"));
    let env = Controller::at(&lab);
    let root = |script: &str| as_root(&lab, script);
    let inventory = env.inventory();
    for (breaks, mends, later, why) in LACKS {
        let runbook = env.write("later.yaml", &book(later));
        root(breaks);
        let check = env.refloat(&["check", "-i", &inventory, &runbook]);
        assert!(check.code == Some(1) && check.out.contains(why), "{later}: {why}\n{check:?}");
        env.run(&["-i", &inventory, &runbook]).ended(4, "first", why);
        assert_eq!(lab.try_say("node-1", "test -e /tmp/first").0, Some(1), "{later}: nothing was changed");
        root(mends);
        let check = env.refloat(&["check", "-i", &inventory, &runbook]);
        assert_eq!(check.code, Some(0), "{later}\n{check:?}");
        let ran = env.run(&["-i", &inventory, &runbook]);
        assert_eq!(ran.said.code, Some(0), "{later}\n{:?}", ran.said);
        root("rm -rf /tmp/first /srv/x");
    }
}

fn as_root(lab: &TestLab, script: &str) {
    use refloat::lab::Fault;
    let fault = Fault::parse(&["run", "node-1", script]).expect("a fault");
    lab.fault(&fault).unwrap_or_else(|error| panic!("{script}: {error}"));
}

/// Each step lacks something now: an earlier one brings it, or it is not carried out, or the run goes on over it.
const FINE: &str = r#"runbook: test/fine
risk: reversible
defaults: { sudo: true }
steps:
  - { id: folder, hosts: node-1, directory: { path: /srv/made } }
  - { id: in-it, hosts: node-1, file: { path: /srv/made/x, content: x } }
  - { id: user, hosts: node-1, run: "echo late:x:960:960::/:/bin/sh >>/etc/passwd", undo: none, why: a test }
  - { id: for-the-user, hosts: node-1, file: { path: /srv/made/y, content: x, owner: late } }
  - { id: read, hosts: node-1, gather: { wanted: { command: "echo no", value: result.value } } }
  - id: unwanted
    hosts: node-1
    when: eq outputs.read.wanted "yes"
    file: { path: /srv/nowhere/x, content: x }
  - id: done
    hosts: node-1
    done_when: { path: /etc/passwd }
    file: { path: /srv/nowhere/x, content: x }
  - id: borne
    hosts: node-1
    on_failure: continue
    file: { path: /srv/nowhere/x, content: x }
"#;

#[test]
#[ignore = "needs a lab"]
fn what_may_be_there_by_then_or_is_not_needed_refuses_nothing() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(LabSpec::numbered("node", 1, "nodes"));
    let env = Controller::at(&lab);
    let runbook = env.write("fine.yaml", FINE);
    let ran = env.run(&["-i", &env.inventory(), &runbook]);
    // all was gone through, and the last step failed where the run goes on over it
    ran.ended(1, "borne", "/srv/nowhere is not a folder");
    assert_eq!(lab.say("node-1", "stat -c %U /srv/made/y"), "late");
}

/// The recommendations of CIS for sudo: a terminal for each command, and all that passes is recorded.
#[test]
#[ignore = "needs a lab"]
fn a_sudo_that_records_brings_everything() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(LabSpec::numbered("node", 1, "nodes"));
    as_root(&lab, "sed -i '1i Defaults use_pty,log_output' /etc/sudoers");
    let env = Controller::at(&lab);
    let book = "runbook: test/whole\nrisk: reversible\ndefaults: { sudo: true }\nsteps:\n  - id: big\n    hosts: node-1\n    \
        for_each: split \"1 2 3 4 5\" \" \"\n    run: head -c 200000 /dev/zero | tr '\\0' x; printf 'a\\rb\\tc\\n'\n    \
        outputs: { n: len result.stdout }\n    undo: none\n    why: a test\n  \
        - { id: file, hosts: node-1, run: head -c 3000000 /dev/urandom >/srv/big, undo: none, why: a test }\n  \
        - { id: kept, hosts: node-1, download: { path: /srv/big, as: big }, outputs: { n: result.size_bytes } }\n  \
        - { id: whole, require: { that: and (eq (min outputs.big.n) 200006) (eq outputs.kept.n 3000000) } }\n";
    let runbook = env.write("whole.yaml", book);
    let ran = env.run(&["-i", &env.inventory(), &runbook]);
    assert_eq!(ran.said.code, Some(0), "{:?}", ran.said);
}

/// A step by sudo whose log is followed takes three sessions at once.
#[test]
#[ignore = "needs a lab"]
fn a_watched_step_by_sudo_needs_no_more_sessions_than_sshd_allows() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(LabSpec::numbered("node", 1, "nodes"));
    as_root(
        &lab,
        "sed -i 's/^MaxSessions.*/MaxSessions 2/' /etc/ssh/sshd_config; kill -HUP $(cat /run/sshd.pid); : >/var/log/s",
    );
    let env = Controller::at(&lab);
    let book = "runbook: test/watched\nrisk: reversible\nsteps:\n  - id: act\n    hosts: node-1\n    sudo: true\n    \
        run: echo begun >>/var/log/s; sleep 1; echo ready >>/var/log/s\n    undo: none\n    why: a test\n    \
        watch: { log: /var/log/s, within: 20s, expect: [ { line: ready } ] }\n";
    let runbook = env.write("watched.yaml", book);
    let ran = env.run(&["-i", &env.inventory(), &runbook]);
    assert_eq!(ran.said.code, Some(0), "{:?}", ran.said);
    env.nothing_is_left(&["node-1"]);
}

/// Files that others can write, and a lock: `run` refuses both before it asks any host.
#[test]
#[ignore = "needs a lab"]
fn what_refuses_a_run_on_the_controller_is_said_by_check() {
    use std::fs::{File, Permissions, create_dir_all, set_permissions, write};
    use std::os::unix::fs::PermissionsExt as _;

    if !namespaces() {
        return;
    }
    let lab = TestLab::up(LabSpec::numbered("node", 1, "nodes"));
    let env = Controller::at(&lab);
    let book = "runbook: test/held\nrisk: destructive\nlock: store\nsteps:\n  - id: act\n    hosts: node-1\n    \
        run: touch /tmp/first\n    undo: none\n    why: a test\n";
    let runbook = env.write("held.yaml", book);
    let inventory = env.inventory();
    let both = |why: &str| {
        let [check, run] = ["check", "run"].map(|verb| env.refloat(&[verb, "-i", &inventory, &runbook]));
        assert!(check.code == Some(1) && check.out.contains(why), "{why}\n{check:?}");
        assert!(run.code == Some(4) && run.err.contains(why), "{why}\n{run:?}");
    };
    let folder = env.path("");
    set_permissions(&folder, Permissions::from_mode(0o777)).expect("a mode");
    both("is writable by all users");
    set_permissions(&folder, Permissions::from_mode(0o700)).expect("a mode");
    let locks = env.path("state").join("locks");
    create_dir_all(&locks).expect("a folder");
    let lock = locks.join(refloat::base::digest::Digest::of("store").to_string());
    write(&lock, "01other\n").expect("a file");
    let held = File::open(&lock).expect("a lock");
    held.lock().expect("it is free");
    both("`store` is locked by run 01other");
    drop(held);
    assert_eq!(env.refloat(&["check", "-i", &inventory, &runbook]).code, Some(0));
}

#[test]
#[ignore = "needs a lab"]
fn secrets_that_sudo_would_record_are_told_before_they_are_sent() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(LabSpec::numbered("node", 1, "nodes"));
    as_root(&lab, "sed -i '1i Defaults log_input' /etc/sudoers");
    let env = Controller::at(&lab).env("TOKEN", "geheimnis");
    let book = "runbook: test/secret\nrisk: reversible\nparams: { token: { type: secret, env: TOKEN } }\nsteps:\n  \
        - id: act\n    hosts: node-1\n    sudo: true\n    env: { TOKEN: '{{params.token}}' }\n    \
        run: test -n \"$TOKEN\"\n    undo: none\n    why: a test\n";
    let runbook = env.write("secret.yaml", book);
    for verb in ["check", "run"] {
        let said = env.refloat(&[verb, "-i", &env.inventory(), &runbook]);
        assert!(said.code == Some(0) && said.out.contains("sudo records what commands read"), "{said:?}");
    }
}

#[test]
fn step_that_runs_elsewhere_provides_nothing() {
    let env = TestEnv::with_runbook(
        "runbook: test/elsewhere\nrisk: reversible\nsteps:\n  \
         - { id: first, hosts: a-2, run_on: a-1, run: sh -c true, undo: none, why: a test }\n  \
         - { id: later, hosts: a-2, run: [ store-tool, x ], undo: none, why: a test }\n",
    );
    for (verb, code) in [("check", 1), ("run", 4)] {
        let said = env.ends(code, &format!("{verb} r.yaml -i i.yaml"));
        assert!(said.out.contains("no program store-tool"), "{}", said.out);
    }
}

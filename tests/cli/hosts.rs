//! `refloat hosts`: the resolved inventory, and the reachability of its hosts.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;

use crate::support::{TestEnv, closed};

const MANY: &str = "\
inventory: many
connect: { via: ssh, user: ops, port: 2222 }
hosts:
  web-[1:2]: { address: \"10.0.0.{{n}}\" }
  here: { address: 127.0.0.1, connect: { via: local } }
groups: { web: { hosts: [ \"web-*\" ] } }
";

#[test]
fn hosts_are_shown_as_they_are_resolved_and_nobody_is_asked() {
    let env = TestEnv::with_runbook("");
    env.write("many.yaml", MANY);
    let shown = env.ends(0, "hosts -i many.yaml").out;
    let rows: Vec<Vec<&str>> =
        shown.lines().map(|line| line.split("  ").map(str::trim).filter(|c| !c.is_empty()).collect()).collect();
    assert_eq!(rows[0], ["host", "address", "groups", "user", "via", "from"], "{shown}");
    assert_eq!(rows[1], ["web-1", "10.0.0.1", "web", "ops", "ssh, port 2222", "many.yaml:4"], "{shown}");
    assert_eq!(rows[3][..2], ["here", "127.0.0.1"], "{shown}");
    assert_eq!(rows[3][4..], ["here", "many.yaml:5"], "{shown}");
    let some = env.ends(0, "hosts web:!web-1 -i many.yaml --output json").out;
    let json: serde_json::Value = serde_json::from_str(&some).expect("JSON");
    assert_eq!(json.as_array().map(Vec::len), Some(1));
    assert_eq!((&json[0]["host"], &json[0]["port"]), (&"web-2".into(), &2222.into()));
    assert!(json[0].get("answers").is_none());
    assert_eq!(env.ends(0, "hosts !web-1,web -i many.yaml --output json").out, some);
    assert!(env.ends(3, "hosts webb -i many.yaml").err.contains("did you mean"));
    env.ends(2, "hosts");
}

#[test]
fn ping_says_who_answers_and_why_others_do_not() {
    let env = TestEnv::with_runbook("");
    let (_held, port) = closed(0);
    env.write(
        "two.yaml",
        &format!(
            "inventory: two\nhosts:\n  here: {{ connect: {{ via: local }} }}\n  gone: {{ address: 127.0.0.1, connect: {{ port: {port} }} }}\n"
        ),
    );
    let all = env.ends(6, "hosts -i two.yaml --ping").out;
    let line = |name: &str| all.lines().find(|line| line.starts_with(name)).expect("a line").to_owned();
    assert!(line("here").contains("yes, as "), "{all}");
    assert!(line("gone").contains("no: ") && line("gone").contains("refused"), "{all}");
    let one = env.ends(0, "hosts here -i two.yaml --ping --output json").out;
    let json: serde_json::Value = serde_json::from_str(&one).expect("JSON");
    assert_eq!(json[0]["answers"], true);
    assert!(!env.path("state").exists(), "it is no run");
}

/// A program that counts how often it is started.
const PROGRAM: &str = "#!/bin/sh
echo x >>started
echo 'inventory: told
hosts: { here: { connect: { via: local } } }'
";

/// A message as one line, wherever it was broken.
fn unwrapped(message: &str) -> String {
    message.replace('│', " ").split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn a_program_is_asked_by_verbs_that_connect_and_remembered_by_the_others() {
    let env = TestEnv::with_runbook(
        "runbook: web/look\nrisk: read-only\nsteps: [ { id: look, hosts: here, gather: { it: { read: /proc/uptime } } } ]\n",
    );
    let program = env.path("told");
    env.write("told", PROGRAM);
    let may = |mode| fs::set_permissions(&program, Permissions::from_mode(mode)).expect("set");
    let started = || fs::read_to_string(env.path("started")).unwrap_or_default().lines().count();
    // a copy may have lost the bit that makes it a program
    may(0o644);
    let copied = unwrapped(&env.ends(3, "hosts -i told --ping").err);
    assert!(copied.contains("the program is not executable; run: chmod +x told"), "{copied}");
    may(0o755);
    for verb in ["plan r.yaml", "show r.yaml", "validate r.yaml"] {
        let unasked = unwrapped(&env.ends(3, &format!("{verb} -i told")).err);
        assert!(unasked.contains("refloat hosts -i told --ping"), "{unasked}");
    }
    assert_eq!(started(), 0);

    // who else may write it decides what is started
    may(0o757);
    let refused = unwrapped(&env.ends(3, "hosts -i told --ping").err);
    assert!(refused.contains("is writable by all users; refloat does not run it"), "{refused}");
    assert_eq!(started(), 0);
    may(0o755);
    assert!(env.ends(0, "hosts -i told --ping").out.contains("yes, as "));
    assert_eq!(started(), 1);
    for verb in ["hosts", "plan r.yaml", "show r.yaml", "validate r.yaml"] {
        let told = env.ends(0, &format!("{verb} -i told")).err;
        assert!(told.contains("Using the cached result of told"), "{told}");
    }
    assert_eq!(started(), 1);
    let mut kept = fs::read_dir(env.path(".cache/refloat/inventories")).expect("a folder");
    let kept = kept.next().expect("an answer").expect("a file").metadata().expect("it is there");
    assert_eq!(kept.permissions().mode() & 0o777, 0o600);

    // two runbooks of one check see the same hosts
    env.write(
        "other.yaml",
        "runbook: web/other\nrisk: read-only\nsteps: [ { id: look, hosts: here, gather: { it: { read: /proc/uptime } } } ]\n",
    );
    env.ends(0, "check r.yaml other.yaml -i told");
    assert_eq!(started(), 2);
    env.write("told", "#!/bin/sh\necho no such cluster >&2\nexit 1\n");
    let failed = unwrapped(&env.ends(3, "run r.yaml -i told").err);
    assert!(failed.contains("no such cluster"), "{failed}");
}

#[test]
fn each_verb_says_once_what_to_do_about_a_host_that_refuses() {
    let step = "{ id: see, hosts: all, require: { path: / } }";
    let env = TestEnv::with_runbook(&format!("runbook: test/refused\nrisk: read-only\nsteps: [ {step} ]\n"));
    for (code, verb) in [(6, "hosts --ping"), (1, "check r.yaml"), (6, "run r.yaml")] {
        let out = env.ends(code, &format!("{verb} -i 127.0.0.1:1,")).out;
        assert_eq!(out.matches("or correct the port. Then try: ssh -v -p 1 127.0.0.1\n").count(), 1, "{out}");
    }
}

#[test]
fn a_mistake_in_the_options_of_ssh_has_a_command_to_try() {
    let env = TestEnv::with_runbook("");
    env.write("hosts.ini", "127.0.0.1:1 ansible_ssh_args=-oBogus=1\n");
    let out = env.ends(6, "hosts -i hosts.ini --ping").out;
    assert!(out.contains("or ssh_config. Then try: ssh -v -p 1"), "{out}");
}

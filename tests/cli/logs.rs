//! The logs of `-v` and `-vv`.

use serde_json::Value;

use crate::support::sshd::{Sshd, available};
use crate::support::{Capture as _, TestEnv, closed, tier};

const LOOK: &str = "runbook: test/look
risk: read-only
steps: [ { id: look, hosts: all, require: { command: 'true' } } ]
";

/// Asserts that lines follow one another, each with all words of its entry.
#[track_caller]
fn has_lines(log: &str, wanted: &[&[&str]]) {
    let mut lines = log.lines();
    for words in wanted {
        assert!(lines.any(|line| words.iter().all(|word| line.contains(word))), "no {words:?} in order:\n{log}");
    }
}

/// The host `web` is a port of this machine.
fn over_ssh(port: u16, config: &str) -> TestEnv {
    let env = TestEnv::with_runbook(LOOK);
    let host = format!("{{ address: 127.0.0.1, port: {port}, connect: {{ ssh_config: {config} }} }}");
    env.write("i.yaml", &format!("inventory: test\nhosts: {{ web: {host} }}\n"));
    env
}

#[test]
fn requests_have_spans() {
    let env = TestEnv::with_runbook(
        "runbook: test/spans\nrisk: reversible\non_failure: undo\nsteps:
  - { id: change, hosts: a-1, run: 'true', undo: [ { run: 'true' } ] }
  - { id: fail, hosts: a-2, run: exit 3, undo: none, why: it changes nothing }
",
    );
    assert_eq!(env.ends(1, "run r.yaml -i i.yaml").err, "");
    assert!(!env.ends(1, "run r.yaml -i i.yaml -v").err.contains("request{"));

    let said = env.ends(1, "run r.yaml -i i.yaml -vv --output json");
    has_lines(
        &said.err,
        &[
            &["run{id=", ":host{name=a-1}: ", "the shell answered"],
            &["run{id=", ":step{path=change}:host{name=a-1}:request{kind=run what=command}: ", "sent"],
            &["step{path=change}", "exit 0 millis="],
            &["step{path=fail}:host{name=a-2}", "exit 3 millis="],
            &["undo{path=change}:host{name=a-1}", "exit 0"],
        ],
    );
    assert!(said.out.lines().count() > 5 && said.out.lines().all(|line| serde_json::from_str::<Value>(line).is_ok()));
}

#[test]
fn secrets_are_masked() {
    let env = TestEnv::with_runbook(
        "runbook: test/secret\nrisk: reversible\nparams: { token: { type: secret, env: TOKEN } }\nsteps:
  - id: use
    hosts: a-1
    env: { T: '{{params.token}}' }
    run: { command: 'cat; echo \"$T\" >&2', stdin: '{{params.token}}' }
    undo: none
    why: it changes nothing
",
    )
    .with_var("TOKEN", "canary\"4711");
    // the log quotes what a host says when it lets nobody in
    env.write("refuse.sh", "printf 'no \\033[2J %s\\n' 'canary\"4711' 'canary\\\"4711' >&2; exit 255\n");
    let used = env.ends(0, "run r.yaml -i i.yaml -vv");
    has_lines(&used.err, &[&["step{path=use}", "exit 0"]]);
    env.write("i.yaml", "inventory: test\nhosts: { a-1: { connect: { via: exec, command: [ sh, refuse.sh ] } } }\n");
    let refused = env.ends(6, "run r.yaml -i i.yaml -vv");
    has_lines(&refused.err, &[&["cannot connect", "[secret]"]]);
    for said in [used.all(), refused.all()] {
        assert!(!said.contains("canary") && !said.contains('\u{1b}'), "{said}");
    }
}

#[test]
fn ssh_phases_are_timed() {
    if !tier("sshd", available()) {
        return;
    }
    let sshd = Sshd::start("");
    let env = over_ssh(sshd.port, &sshd.path("ssh_config").display().to_string());
    let log = env.ends(0, "run r.yaml -i i.yaml -v").err;
    let web = "host{name=web}";
    has_lines(
        &log,
        &[
            &[web, "ssh -v -F ", &format!("-p {} 127.0.0.1", sshd.port)],
            &[web, "name resolved millis="],
            &[web, "TCP connected millis="],
            &[web, "sshd answered millis="],
            &[web, "keys exchanged millis="],
            &[web, "logged in millis="],
            &[web, "the shell answered millis="],
        ],
    );
    assert!(!log.contains("debug1"), "{log}");
}

#[test]
fn failed_connection_is_explained() {
    if !tier("sshd", available()) {
        return;
    }
    let (_held, port) = closed(0);
    let env = over_ssh(port, "ssh_config");
    env.write("ssh_config", "");
    let [quiet, verbose] = ["", " -v"].map(|more| env.line(&format!("hosts -i i.yaml --ping{more}")).capture());
    has_lines(
        &verbose.err,
        &[
            &["host{name=web}", "ssh said: ", "Connection refused"],
            &["trying again in ", "attempt=1"],
            &["trying again in ", "attempt=2"],
            &["cannot connect", "Connection refused"],
        ],
    );
    assert_eq!((verbose.code, verbose.out), (quiet.code, quiet.out));
}

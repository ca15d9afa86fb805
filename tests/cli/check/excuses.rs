//! An earlier step excuses an obstacle only if it shows a sign of removing it.

use crate::support::{Capture as _, CommandOutput, TestEnv};

const WRITE: &str = "file: { path: HERE/raft/peers.json, json: [] }";

fn project(first: &str, second: &str) -> TestEnv {
    let env = TestEnv::new().with_home();
    let steps =
        format!("steps:\n  - {{ id: pause, {first}, undo: none, why: a test }}\n  - {{ id: next, {second} }}\n");
    let text = format!("runbook: site/peers\nrisk: reversible\ndefaults: {{ hosts: h-1 }}\n{steps}");
    env.write("r.yaml", &text.replace("HERE", &env.root().display().to_string()));
    env.write("i.yaml", "{ inventory: one, hosts: { h-1: { connect: { via: local } } } }");
    for (name, text) in
        [("puppet", "#!/bin/sh\n"), ("dpkg", "#!/bin/sh\n"), ("tool", "#!/bin/sh\nmkdir \"${0%/*}/raft\"\n")]
    {
        env.write(name, text);
        env.chmod(name, 0o755);
    }
    env
}

fn check(first: &str, second: &str) -> CommandOutput {
    project(first, second).line("check r.yaml -i i.yaml").capture()
}

#[test]
fn unrelated_step_excuses_nothing() {
    let pauses = [
        "run: HERE/puppet agent --disable",
        "run: echo pausing",
        "run: HERE/tool",
        "run: HERE/dpkg -l consul",
        "run: touch HERE/paused",
        "move: { from: HERE/tool, to: HERE/tool.old }",
        "file: { path: HERE/paused, content: now }",
    ];
    for first in pauses {
        for (second, why) in [
            (WRITE, "raft"),
            ("require: { path: HERE/raft }", "raft"),
            ("run: no-such-tool --now, undo: none, why: a test", "no program no-such-tool"),
        ] {
            check(first, second).is(1, why);
        }
    }
    check("run: echo pausing", "require: { command: 'false' }").is(1, "exit 1");
}

#[test]
fn move_or_link_with_follow_installs_only_what_it_names() {
    let next = "run: no-such-tool --now, undo: none, why: a test";
    for first in [
        "move: { from: HERE/tool, to: HERE/NAME, follow: true }",
        "link: { path: HERE/NAME, to: HERE/tool, follow: true }",
    ] {
        check(&first.replace("NAME", "other"), next).is(1, "no program no-such-tool");
        check(&first.replace("NAME", "no-such-tool"), next).is(0, "ready: yes");
    }
}

#[test]
fn step_that_names_the_thing_excuses_it() {
    for first in [
        "run: mkdir HERE/raft",
        "run: HERE/tool HERE/raft",
        "run: HERE/puppet agent --test",
        "run: HERE/dpkg -i consul.deb",
        "run: { command: HERE/tool, provides: HERE/raft }",
    ] {
        for second in [WRITE, "require: { path: HERE/raft }"] {
            check(first, second).is(0, "ready: yes");
        }
    }
    let next = "run: no-such-tool --now, undo: none, why: a test";
    check("run: { command: HERE/tool, provides: [ no-such-tool ] }", next).is(0, "ready: yes");
    check("run: { command: HERE/tool, provides: [ another ] }", next).is(1, "no program no-such-tool");
}

#[test]
fn run_refuses_what_the_check_blocks_unless_it_is_overruled() {
    let env = project("run: HERE/tool", WRITE);
    env.line("check r.yaml -i i.yaml").capture().is(1, "`provides`");
    let refused = env.ends(4, "run r.yaml -i i.yaml --yes").all();
    let step = refused.split("--overrule ").nth(1).and_then(|rest| rest.split_whitespace().next()).expect("a way on");
    env.ends(0, &format!("run r.yaml -i i.yaml --yes --overrule {step}"));
    assert!(env.path("raft/peers.json").exists());
}

#[test]
fn programs_on_the_main_path_of_a_script_block() {
    let next = |script: &str| format!("run: \"{script}\", undo: none, why: a test");
    for script in ["cd / && no-such-tool", "for x in 1; do no-such-tool; done"] {
        check("run: echo", &next(script)).is(1, "no program no-such-tool");
    }
    for script in ["if [ -e /etc/redhat-release ]; then no-such-tool; fi", "no-such-tool || true"] {
        check("run: echo", &next(script)).is(0, "ready: yes");
    }
}

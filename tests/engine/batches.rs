//! A batch is a scope: it has its own hosts and outputs, and ends when its hosts have failed.

use crate::support::TestEnv;

const RUN: &str = "run r.yaml -i i.yaml";

/// A runbook with a group on `pair` that has these keys. `LOG` is a file.
fn group(keys: &str) -> TestEnv {
    let env = TestEnv::with_runbook("");
    let text = format!("runbook: web/roll\nrisk: reversible\nsteps:\n  - {{ id: roll, hosts: pair, {keys} }}\n");
    env.write("r.yaml", &text.replace("LOG", &env.path("log").display().to_string()));
    env.write("log", "");
    env
}

/// A step that adds a line to the log.
fn says(id: &str, keys: &str, text: &str) -> String {
    format!("{{ id: {id}, {keys} run: 'echo {text} >> LOG', undo: none }}")
}

const NOT_FIRST: &str = "{ id: safe, require: { command: 'test {{host.name}} != a-1 -o -e LOG.ok' } }";

#[test]
fn failed_batch_runs_only_its_always_steps() {
    let switch = says("switch", "hosts: controller,", "switch");
    let release = says("release", "hosts: controller,", "release");
    for steps in [
        format!("steps: [ {NOT_FIRST}, {switch} ], always: [ {release} ]"),
        format!("steps: [ {{ id: inner, steps: [ {NOT_FIRST}, {switch} ], always: [ {release} ] }} ]"),
        format!(
            "steps: [ {NOT_FIRST}, {{ id: inner, hosts: controller, steps: [ {switch} ] }} ], always: [ {release} ]"
        ),
    ] {
        let env = group(&format!("rolling: 1, {steps}"));
        env.ends(1, RUN);
        assert_eq!(env.read("log"), "release\n", "{steps}");
        env.write("log.ok", "");
        env.ends(0, "resume @1 --retry-failed");
        assert_eq!(env.read("log").matches("switch").count(), 2, "a retry runs the step for each batch: {steps}");
    }
}

#[test]
fn tolerated_batch_ends_and_the_next_one_runs() {
    let env = group(&format!(
        "rolling: 1, tolerate: 1, steps: [ {NOT_FIRST}, {} ]",
        says("switch", "hosts: controller,", "x")
    ));
    env.ends(0, RUN);
    assert_eq!(env.read("log"), "x\n");
}

#[test]
fn host_that_fails_in_a_batch_gets_no_further_item() {
    let each = "{ id: each, for_each: [ x, y ], run: 'test {{host.name}}{{item}} != a-1x; echo {{host.name}}{{item}} >> LOG', undo: none }";
    let env = group(&format!("rolling: 2, steps: [ {each} ]"));
    env.ends(1, RUN);
    assert_eq!(env.read("log"), "a-2x\na-2y\n");
}

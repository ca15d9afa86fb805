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

/// Adds the runbook `web/drain`, which begins with this text and logs the hosts of its step.
fn with_drain(env: TestEnv, head: &str, hosts: &str) -> TestEnv {
    let step = says("drain", &format!("hosts: {hosts},"), "{{host.name}}")
        .replace("LOG", &env.path("log").display().to_string());
    env.write("runbooks/web/drain.yaml", &format!("runbook: web/drain\nrisk: reversible\n{head}\nsteps: [ {step} ]\n"));
    env
}

const DRAIN: &str = "{ id: out, use: { runbook: web/drain } }";

#[test]
fn used_runbook_gets_the_hosts_of_its_group_and_batch() {
    for head in ["targets: { hosts: pair }", "params: { hosts: { type: hosts } }"] {
        let inner = format!("steps: [ {{ id: one, hosts: a-2, steps: [ {DRAIN} ] }} ]");
        let env = with_drain(group(&inner), head, "hosts");
        env.ends(0, RUN);
        assert_eq!(env.read("log"), "a-2\n", "{head}");

        let env = with_drain(group(&format!("rolling: 1, steps: [ {DRAIN} ]")), head, "controller");
        let text = env.read("runbooks/web/drain.yaml").replace("host.name", "words(targets.hosts.map(h => h.name))");
        env.write("runbooks/web/drain.yaml", &text);
        env.ends(0, RUN);
        assert_eq!(env.read("log"), "a-1\na-2\n", "{head}");
    }
}

#[test]
fn used_runbook_that_would_change_more_than_its_group_is_refused() {
    let inner = format!("steps: [ {{ id: one, hosts: a-2, steps: [ {DRAIN} ] }} ]");
    let env = with_drain(group(&inner), "", "pair");
    env.ends(3, RUN).is(3, "would also change a-1");
    assert_eq!(env.read("log"), "");
    with_drain(env, "", "a-1").ends(0, RUN);
}

const NOT_SECOND: &str = "{ id: safe, require: { command: 'test {{host.name}} != a-2 -o -e LOG.ok' } }";
/// Prints 1 in the first batch, and 2 in the second.
const COUNTS: &str = "run: 'echo >> LOG.count; grep -c ^ LOG.count', undo: none";

#[test]
fn always_reads_no_output_of_an_earlier_batch() {
    for lease in [format!("{{ id: lease, {COUNTS} }}"), format!("{{ id: lease, hosts: controller, {COUNTS} }}")] {
        let release = says("release", "run_on: controller,", "{{outputs.lease.value ?? \"none\"}}");
        let env = group(&format!("rolling: 1, steps: [ {NOT_SECOND}, {lease} ], always: [ {release} ]"));
        env.ends(1, RUN);
        assert_eq!(env.read("log"), "1\nnone\n", "{lease}");
    }
}

#[test]
fn step_on_another_host_reads_its_own_batch_also_after_a_resume() {
    let keep = "{ id: keep, hosts: controller, set: { lease: '{{outputs.lease.value}}' } }";
    let tell = says("tell", "hosts: controller,", "{{outputs.keep.lease}}");
    let env = group(&format!(
        "rolling: 1, steps: [ {{ id: lease, hosts: controller, {COUNTS} }}, {keep}, {NOT_SECOND}, {tell} ]"
    ));
    env.ends(1, RUN);
    env.write("log.ok", "");
    env.ends(0, "resume @1 --retry-failed");
    assert_eq!(env.read("log"), "1\n2\n");
}

#[test]
fn undo_reads_the_batch_of_its_host() {
    let take = "{ id: take, run: 'true', undo: [ { run: 'echo {{host.name}} {{outputs.lease.value}} >> LOG' } ] }";
    let env = group(&format!("rolling: 1, steps: [ {{ id: lease, hosts: controller, {COUNTS} }}, {take} ]"));
    env.ends(0, RUN);
    env.ends(0, "undo @1 --yes");
    assert_eq!(env.read("log"), "a-2 2\na-1 1\n");
}

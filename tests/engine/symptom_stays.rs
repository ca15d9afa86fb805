//! A run asks its symptom again after the last step, and is no success until it is gone.

use serde_json::json;

use super::end::{RUN, answers, report, write};
use crate::support::TestEnv;

const MEND: &str = "id: mend, hosts: a-1, file: { path: HERE/serving, content: x }";
const IN_VAIN: &str = "id: vain, hosts: a-1, LOG(vain)";
const SICK: &str =
    "id: sick, title: The shop is down, hosts: a-1, symptom: { path: HERE/serving, that: not result.exists }";
const SEE: &str =
    "id: see, hosts: both, gather: { up: { path: HERE/serving, optional: true, value: result.exists == true } }";

/// A runbook whose symptoms are asked once, unless they have a time of their own.
fn env(steps: &[&str]) -> TestEnv {
    let steps: Vec<String> = steps.iter().map(|step| asked_once(step)).collect();
    super::end::env(&steps.iter().map(String::as_str).collect::<Vec<_>>())
}

fn asked_once(step: &str) -> String {
    if step.contains("clears_within") {
        return step.to_owned();
    }
    step.replace("symptom:", "clears_within: 0s, symptom:")
}

#[test]
fn symptom_that_stays_is_named() {
    let env = env(&[SICK, "id: what, ask: { message: What now? }", "manual: Page the owner."]);
    let said = env.ends(8, &format!("{RUN}{}", answers(&env, &["escalate", "done"])));
    said.is(8, "symptom remains");
    said.is(8, "\"The shop is down\" is still there");
    assert!(!said.all().contains("nothing to do"), "{said:?}");
    let report = report(&env);
    assert_eq!(
        json!([report["verdict"], report["code"], report["exit"]]),
        json!(["symptom_remains", "symptom-remains", 8])
    );
    env.ends(0, "runs").is(0, "symptom remains");
    env.ends(0, "report --format junit").is(0, "<failure");
}

#[test]
fn symptom_is_read_anew_by_any_way() {
    for symptom in [
        &[SICK][..],
        &[SEE, "hosts: both, symptom: { that: not outputs.see.up }"],
        &[SEE, "symptom: { count: { hosts: both, that: not outputs.see.up, at_least: 1 } }"],
        &[
            SEE,
            "id: it, hosts: both, set: { down: '{{not outputs.see.up}}' }",
            "hosts: both, symptom: { that: outputs.it.down }",
        ],
        &[
            SEE,
            "pick: { down: { from: both, where: not outputs.see.up, at_least: 0 } }",
            "symptom: { that: not empty(targets.down) }",
        ],
        &["hosts: both, rolling: 1, steps: [ { symptom: { path: HERE/serving, that: not result.exists } } ]"],
        &["use: { runbook: web/sick }"],
    ] {
        for (last, code) in [(MEND, "done"), (IN_VAIN, "symptom-remains"), ("DONE", "symptom-remains")] {
            let env = env(&[symptom, &[last]].concat());
            write(&env, "runbooks/web/sick.yaml", "runbook: web/sick\nrisk: read-only", &[&asked_once(SICK)]);
            env.ends(if code == "done" { 0 } else { 8 }, RUN);
            assert_eq!(report(&env)["code"], code, "{symptom:?} {last}");
        }
    }
}

#[test]
fn symptom_stays_while_one_host_has_it() {
    let sick = "hosts: both, symptom: { path: 'HERE/{{host.name}}', that: not result.exists }";
    let env = env(&[sick, "hosts: a-1, file: { path: HERE/a-1, content: x }"]);
    env.ends(8, RUN);
    let reason = report(&env)["reason"].to_string();
    assert!(reason.contains("still there: a-2") && !reason.contains("a-1"), "{reason}");
}

#[test]
fn symptom_without_an_answer_is_not_gone() {
    let sick = "id: sick, hosts: a-1, symptom: { command: 'mkdir HERE/once || exit 127' }";
    let env = env(&[sick, "id: see, hosts: a-1, gather: { it: { path: / } }"]);
    let said = env.ends(8, RUN);
    said.is(8, "cannot tell whether the symptom `sick` is gone");
    assert!(!said.all().contains("nothing to do"), "{said:?}");
    assert_eq!(report(&env)["code"], "symptom-unknown");
    env.ends(0, "runs").is(0, "symptom unknown");
}

/// The reason of a run that must end with these words, and not as recovered.
fn reason(env: &TestEnv, line: &str, words: &str) -> String {
    let said = env.ends(8, line);
    said.is(8, &format!("{words} after"));
    assert!(!said.all().contains("recovered"), "{said:?}");
    report(env)["reason"].as_str().expect("a reason").to_owned()
}

#[test]
fn symptom_is_asked_for_each_item() {
    let probe = "symptom: { path: 'HERE/{{item}}', that: not result.exists }";
    let see = "id: see, gather: { up: { path: 'HERE/{{item}}', optional: true, value: result.exists == true } }";
    for sick in [
        probe.to_owned(),
        format!("steps: [ {{ {probe} }} ]"),
        format!("steps: [ {{ {see} }}, {{ symptom: {{ that: not outputs.see.up }} }} ]"),
        "steps: [ { id: it, set: { name: '{{item}}' } }, \
         { symptom: { path: 'HERE/{{outputs.it.name}}', that: not result.exists } } ]"
            .to_owned(),
    ] {
        let with = |mended: &str| {
            let mend = format!("hosts: a-1, for_each: {mended}, file: {{ path: 'HERE/{{{{item}}}}', content: x }}");
            env(&[&format!("hosts: a-1, for_each: [ one, two, three ], {sick}"), &mend])
        };
        let reason = reason(&with("[ three ]"), RUN, "symptom remains");
        assert!(reason.contains("one") && reason.contains("two") && !reason.contains("three"), "{sick}: {reason}");
        with("[ one, two, three ]").ends(0, RUN).is(0, "✓ recovered in");
    }
}

/// Adds the runbook `web/sick`, whose symptom is that the file of its param `name` is missing.
fn with_used(steps: &[&str]) -> TestEnv {
    let env = env(steps);
    let head = "runbook: web/sick\nrisk: read-only\nparams: { name: { type: string } }";
    let sick = "title: It lacks, hosts: a-1, symptom: { path: 'HERE/{{params.name}}', that: not result.exists }";
    write(&env, "runbooks/web/sick.yaml", head, &[&asked_once(sick)]);
    env
}

#[test]
fn symptom_is_asked_for_each_use() {
    let env = with_used(&[
        "id: first, use: { runbook: web/sick, params: { name: serving } }",
        "id: second, use: { runbook: web/sick, params: { name: other } }",
        MEND,
    ]);
    let reason = reason(&env, RUN, "symptom remains");
    assert!(reason.contains("\"It lacks\" of `second` is still there") && !reason.contains("`first`"), "{reason}");
}

#[test]
fn resumed_run_asks_for_each_item() {
    let sick = "symptom: { path: 'HERE/{{item}}', that: not result.exists }";
    let each = format!("hosts: a-1, for_each: [ serving, other ], steps: [ {{ {sick} }} ]");
    let env = env(&[&each, MEND, "hosts: a-1, require: { path: HERE/go }"]);
    env.ends(1, RUN);
    env.write("go", "");
    let reason = reason(&env, "resume @1", "symptom remains");
    assert!(reason.contains("for \"other\"") && !reason.contains("serving"), "{reason}");
}

#[test]
fn symptom_names_the_hosts_of_all_batches() {
    let env = env(&["hosts: both, rolling: 1, steps: [ { symptom: { command: 'true' } } ]", IN_VAIN]);
    let reason = reason(&env, RUN, "symptom remains");
    assert!(reason.contains("still there: a-1, a-2"), "{reason}");
}

#[test]
fn resume_asks_again_and_changes_nothing() {
    let env = env(&[SICK, IN_VAIN]);
    env.ends(8, RUN).is(8, "refloat resume");
    env.ends(8, "resume @1");
    env.write("serving", "");
    env.ends(0, "resume @1").is(0, "recovered");
    assert_eq!(env.read("log"), "vain\n");
}

#[test]
fn run_whose_symptom_remains_can_be_undone() {
    let env = env(&[SICK, "hosts: a-1, file: { path: HERE/conf, content: new }"]);
    env.write("conf", "old");
    env.ends(8, RUN).is(8, "refloat undo");
    env.ends(0, "undo @1 --yes");
    assert_eq!(env.read("conf"), "old");
}

#[test]
fn run_waits_until_its_symptom_is_gone() {
    // it holds the first three times that it is asked
    let sick = "hosts: a-1, symptom: { command: 'echo >>HERE/asked; test $(wc -l <HERE/asked) -le 3' }";
    for time in ["", ", clears_within: 1h"] {
        let env = super::end::env(&[&format!("{sick}{time}"), IN_VAIN]);
        let said = env.ends(0, RUN);
        said.is(0, "waiting up to");
        said.is(0, "recovered");
        assert_eq!(env.read("asked").lines().count(), 4, "{time}");
    }
}

#[test]
fn symptom_that_never_goes_is_not_asked_again() {
    let outlasts = "hosts: a-1, clears_within: never, symptom: { path: / }";
    env(&[outlasts, IN_VAIN]).ends(0, RUN).is(0, "recovered");
    reason(&env(&[outlasts, SICK, IN_VAIN]), RUN, "symptom remains");
}

/// Runs a test of a runbook that restarts a server with the status 503. `after` is what the restart changes.
fn test_of_a_restart(after: &str, outcome: &str) -> crate::support::CommandOutput {
    let sick =
        "id: sick, hosts: web, clears_within: 5m, symptom: { http: 'http://127.0.0.1/', that: result.status == 503 }";
    let env = TestEnv::with_runbook("");
    let restart = "id: restart, hosts: web, run: web restart, undo: none";
    write(&env, "runbooks/web/fix.yaml", "runbook: web/fix\nrisk: reversible", &[sick, restart]);
    let before = "http: { 'http://127.0.0.1/': { status: 503 } }, commands: { web restart: {} }";
    let world = format!("{{ web: {{ {before}, after: {{ restart: {{ {after} }} }} }} }}");
    let cases = format!("[ {{ name: it is restarted, expect: {{ outcome: {outcome} }} }} ]");
    env.write(
        "runbooks/web/fix.test.yaml",
        &format!("test: web/fix\ninventory: {{ web: {{}} }}\nworld: {world}\ncases: {cases}\n"),
    );
    env.refloat(&["test"])
}

#[test]
fn test_fails_only_for_a_symptom_that_its_world_describes() {
    let still_sick = "http: { 'http://127.0.0.1/': { status: 503 } }";
    test_of_a_restart(still_sick, "ok").is(1, "got symptom-remains at sick");
    test_of_a_restart(still_sick, "symptom-remains").is(0, "300.0 s simulated");
    test_of_a_restart("http: { 'http://127.0.0.1/': { status: 200 } }", "ok").is(0, "(0.0 s simulated)");
    test_of_a_restart("", "ok").is(0, "does not say that the symptom goes");
}

#[test]
fn server_that_no_longer_answers_has_not_recovered() {
    test_of_a_restart("http: { 'http://127.0.0.1/': null }", "ok")
        .is(1, "cannot tell whether the symptom `sick` is gone");
}

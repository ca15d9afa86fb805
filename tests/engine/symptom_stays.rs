//! A run asks its symptom again after the last step, and says if it is still there.

use serde_json::json;

use super::end::{RUN, answers, env, report, write};
use crate::support::TestEnv;

const MEND: &str = "id: mend, hosts: a-1, file: { path: HERE/serving, content: x }";
const IN_VAIN: &str = "id: vain, hosts: a-1, LOG(vain)";
const SICK: &str =
    "id: sick, title: The shop is down, hosts: a-1, symptom: { path: HERE/serving, that: not result.exists }";
const SEE: &str =
    "id: see, hosts: both, gather: { up: { path: HERE/serving, optional: true, value: result.exists == true } }";

#[test]
fn symptom_that_stays_is_named() {
    let env = env(&[SICK, "id: what, ask: { message: What now? }", "manual: Page the owner."]);
    let said = env.ends(0, &format!("{RUN}{}", answers(&env, &["escalate", "done"])));
    said.is(0, "symptom remains");
    said.is(0, "\"The shop is down\" is still there");
    assert!(!said.all().contains("nothing to do"), "{said:?}");
    let report = report(&env);
    assert_eq!(json!([report["verdict"], report["code"], report["exit"]]), json!(["recovered", "symptom-remains", 0]));
    env.ends(0, "runs").is(0, "symptom remains");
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
            write(&env, "runbooks/web/sick.yaml", "runbook: web/sick\nrisk: read-only", &[SICK]);
            env.ends(0, RUN);
            assert_eq!(report(&env)["code"], code, "{symptom:?} {last}");
        }
    }
}

#[test]
fn symptom_stays_while_one_host_has_it() {
    let sick = "hosts: both, symptom: { path: 'HERE/{{host.name}}', that: not result.exists }";
    let env = env(&[sick, "hosts: a-1, file: { path: HERE/a-1, content: x }"]);
    env.ends(0, RUN);
    let reason = report(&env)["reason"].to_string();
    assert!(reason.contains("still there: a-2") && !reason.contains("a-1"), "{reason}");
}

#[test]
fn symptom_without_an_answer_is_not_gone() {
    let sick = "id: sick, hosts: a-1, symptom: { command: 'mkdir HERE/once || exit 127' }";
    let env = env(&[sick, "id: see, hosts: a-1, gather: { it: { path: / } }"]);
    let said = env.ends(0, RUN);
    said.is(0, "cannot tell whether the symptom `sick` is gone");
    assert!(!said.all().contains("nothing to do"), "{said:?}");
    assert_eq!(report(&env)["code"], "done");
}

/// The reason of a run that must end with these words, and not as recovered.
fn reason(env: &TestEnv, line: &str, words: &str) -> String {
    let said = env.ends(0, line);
    said.is(0, &format!("{words} after"));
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
    write(&env, "runbooks/web/sick.yaml", head, &[sick]);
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
fn change_does_not_vouch_for_a_symptom() {
    for symptom in [
        &[
            "id: see, hosts: a-1, run: echo down, undo: none, why: a test",
            "symptom: { that: outputs.see.value == 'down' }",
        ][..],
        &["hosts: a-1, symptom: { command: 'mkdir HERE/once || exit 127' }"],
    ] {
        let reason = reason(&env(&[symptom, &[MEND]].concat()), RUN, "done");
        assert!(reason.contains("cannot tell whether the symptom"), "{reason}");
    }
}

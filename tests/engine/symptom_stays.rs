//! A run asks its symptom again after the last step, and says if it is still there.

use serde_json::json;

use super::end::{RUN, answers, env, report, write};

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

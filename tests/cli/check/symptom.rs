//! A symptom is unknown if its probes get no answer.

use std::fs;

use super::verdicts::checked;
use crate::support::local_run::LocalRun;

/// The symptom in a check, with `a` here and `gone` unreachable. A run is refused unless it is present.
fn symptom(steps: &str) -> String {
    let env = LocalRun::with(&format!("{steps}\n  - {{ id: mend, hosts: a, run: touch OUT/mended }}"));
    let hosts = "{ a: { connect: { via: local } }, gone: { connect: { via: exec, command: [ 'false' ] } } }";
    fs::write(env.path("inventory.yaml"), format!("inventory: test\nhosts: {hosts}\n")).expect("a file");
    let (_, document) = checked(&env, &["book.yaml"]);
    let word = document["checks"][0]["check"]["symptom"].as_str().unwrap_or_else(|| panic!("{document:#}"));
    let said = env.refloat(&["run", "book.yaml", "-i", "inventory.yaml"]);
    assert_eq!(env.out("mended"), word == "present", "{steps}\n{said:?}");
    assert_eq!(said.out.contains("cannot tell"), word == "unknown", "{steps}\n{said:?}");
    word.to_owned()
}

#[test]
fn unreachable_hosts_leave_the_symptom_unknown() {
    for (guard, where_asked) in [
        ("symptom: { count: { hosts: up, path: OUT/broken, at_least: 1 } }", "absent"),
        ("clears_within: never, symptom: { that: gt (len targets.up) 1 }", "absent"),
        ("symptom: { every: { hosts: up, path: OUT } }", "present"),
        ("hosts: up, symptom: { path: OUT/broken }", "absent"),
        ("hosts: FROM, reach: best-effort, symptom: { path: OUT/broken }", "absent"),
    ] {
        let pick = "\n  - { id: reach, pick: { up: { from: FROM, reachable: true, at_least: 0 } } }";
        let steps = format!("{pick}\n  - {{ id: outage, {guard} }}");
        assert_eq!(symptom(&steps.replace("FROM", "gone")), "unknown", "{guard}");
        assert_eq!(symptom(&steps.replace("FROM", "a")), where_asked, "{guard}");
    }
}

#[test]
fn a_query_without_an_answer_leaves_the_symptom_unknown() {
    let probed = "\n  - { id: outage, hosts: a, symptom: { command: 'QUERY', parse: json, that: eq (get result.value \"leader\") 0 } }";
    let gathered = "
  - { id: see, hosts: a, gather: { stuck: { command: 'QUERY', parse: json, value: result.value.stuck, optional: true } } }
  - { id: outage, symptom: { count: { hosts: a, that: not (empty outputs.see.stuck), at_least: 1 } } }";
    for steps in [probed, gathered] {
        assert_eq!(symptom(&steps.replace("QUERY", "echo deadline exceeded >&2; exit 1")), "unknown", "{steps}");
        assert_eq!(symptom(&steps.replace("QUERY", r#"echo "{\"leader\": 1, \"stuck\": null}""#)), "absent", "{steps}");
    }
}

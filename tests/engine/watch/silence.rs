//! A watch that only forbids lines lasts for its whole time.

use crate::support::TestEnv;

/// The exit code of a test whose log gets a `panic` so long after the action, and which expects success.
fn ends(watch: &str, panic_after: &str) -> Option<i32> {
    let env = TestEnv::with_runbook("");
    let step = format!("{{ id: start, hosts: web, run: web start, undo: none, watch: {{ log: /log, {watch} }} }}");
    env.write("runbooks/web/start.yaml", &format!("runbook: web/start\nrisk: reversible\nsteps: [ {step} ]\n"));
    let after = format!("{{ start: {{ log: [ {{ after: {panic_after}, line: panic }} ] }} }}");
    let world = format!("{{ web: {{ files: {{ /log: '' }}, commands: {{ web start: {{}} }}, after: {after} }} }}");
    let cases = "[ { name: it stays quiet, expect: { outcome: ok } } ]";
    env.write(
        "runbooks/web/start.test.yaml",
        &format!("test: web/start\ninventory: {{ web: {{}} }}\nworld: {world}\ncases: {cases}\n"),
    );
    let said = env.refloat(&["test"]);
    assert!(said.code == Some(0) || said.all().contains("got failed at start"), "{said:?}");
    said.code
}

#[test]
fn forbidden_line_counts_until_the_time_is_over() {
    for (watch, inside, outside) in [
        ("never: [ { line: panic } ], within: 20s", "19s", "23s"),
        ("never: [ { line: panic } ]", "59s", "63s"),
        ("never: [ { line: panic } ], within: 20s, settle: 5s", "4s", "8s"),
        ("never: [ { line: panic } ], within: 5s, settle: 5s", "4s", "8s"),
        ("expect: [ { line: panic, at_most: 0 } ], within: 20s", "19s", "23s"),
    ] {
        assert_eq!([ends(watch, inside), ends(watch, outside)], [Some(1), Some(0)], "{watch}");
    }
}

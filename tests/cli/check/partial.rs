//! A symptom on some hosts is present, with their names.

use serde_json::{Value, json};

use crate::support::{Capture as _, TestEnv};

/// Two hosts, of which `a-2` is broken.
fn env(head: &str, symptoms: &str) -> TestEnv {
    let env = TestEnv::with_runbook("");
    let mend = "{ id: mend, file: { path: 'HERE/mended-{{host.name}}', content: x } }";
    let book = format!("runbook: app/mend\n{head}\nsteps:\n{symptoms}\n  - {mend}\n");
    let book = book.replace("BROKEN", "path: 'HERE/broken-{{host.name}}'");
    env.write("r.yaml", &book.replace("HERE", &env.root().display().to_string()));
    env.write("broken-a-2", "");
    env
}

const REVERSIBLE: &str = "risk: reversible\ndefaults: { hosts: pair }";
const ON_EACH: &str = "  - { id: sick, clears_within: never, symptom: { BROKEN } }";

fn symptom(env: &TestEnv) -> Value {
    let said = env.line("check r.yaml -i i.yaml --output json").capture();
    let document: Value = serde_json::from_str(&said.out).unwrap_or_else(|error| panic!("{error}: {said:?}"));
    let check = &document["checks"][0]["check"];
    let row = &document["runbooks"][0];
    assert_eq!((&check["symptom"], &check["symptom_hosts"]), (&row["symptom"], &row["symptom_hosts"]));
    json!([check["symptom"], check["symptom_hosts"]])
}

#[test]
fn symptom_names_its_hosts() {
    let other = "\n  - { id: other, symptom: { that: host.name == \"a-1\" } }";
    for (steps, wanted) in [
        (ON_EACH, json!(["present", ["a-2"]])),
        ("  - { id: sick, rolling: 1, symptom: { BROKEN } }", json!(["present", ["a-2"]])),
        ("  - { id: sick, symptom: { count: { hosts: pair, BROKEN, at_least: 1 } } }", json!(["present", ["a-2"]])),
        ("  - { id: sick, symptom: { every: { hosts: pair, BROKEN } } }", json!(["absent", []])),
        ("  - { id: sick, symptom: [ { BROKEN }, { that: 1 == 2 } ] }", json!(["absent", []])),
        (&format!("{ON_EACH}{other}"), json!(["absent", []])),
    ] {
        assert_eq!(symptom(&env(REVERSIBLE, steps)), wanted, "{steps}");
    }
}

#[test]
fn healthy_host_beside_a_silent_one_is_unknown() {
    let env = env(REVERSIBLE, ON_EACH);
    env.write("i.yaml", &env.read("i.yaml").replace("command: [env,", "command: ['false',"));
    assert_eq!(symptom(&env), json!(["unknown", []]));
}

#[test]
fn table_and_metrics_name_the_hosts() {
    let env = env(REVERSIBLE, ON_EACH);
    env.ends(0, "check r.yaml -i i.yaml --textfile m.prom").is(0, "symptom: present on a-2");
    let metrics = env.read("m.prom");
    let hosts: Vec<&str> = metrics.lines().filter(|line| line.starts_with("refloat_check_symptom_host{")).collect();
    assert!(matches!(hosts[..], [one] if one.ends_with(r#"host="a-2"} 1"#)), "{metrics}");
    assert!(env.line("readiness").capture().out.contains("present on a-2"));
    env.write("broken-a-1", "");
    assert!(env.line("check r.yaml -i i.yaml --since-last").capture().all().contains("has spread to a-1"));
}

#[test]
fn refused_run_prints_a_command_for_the_broken_hosts() {
    let by_param = "risk: reversible\nparams: { on: { type: hosts, default: pair } }\ndefaults: { hosts: 'on' }";
    for (head, flag) in [(REVERSIBLE, "--limit a-2"), (&by_param.replace("on:", "'on':"), "-p on=a-2")] {
        let env = env(head, ON_EACH);
        let said = env.ends(4, "run r.yaml -i i.yaml").all();
        let command = said.split_once("for a-2 alone: refloat ").unwrap_or_else(|| panic!("{said}")).1.lines().next();
        let command = command.expect("a line");
        assert!(command.ends_with(flag) && !env.path("mended-a-2").exists(), "{said}");
        env.ends(0, command);
        assert!(env.path("mended-a-2").exists() && !env.path("mended-a-1").exists());
    }
}

#[test]
fn destructive_runbook_gets_no_limit() {
    let env = env(&REVERSIBLE.replace("reversible", "destructive"), ON_EACH);
    env.ends(4, "run r.yaml -i i.yaml").is(4, "cannot be limited to a-2");
}

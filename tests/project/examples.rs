//! Checks the examples in the tables of the language reference: keys are valid in their place, and expressions are true.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::fs;

use crate::support::TestEnv;
use crate::support::manual;

const EXPRESSIONS: [&str; 2] = ["Expressions", "Functions"];

/// What the examples speak of.
const PARAMS: &str = "params: { release: { type: string, default: \"2.1\" }, names: { type: list, default: [ a ] }, \
     count: { type: int, default: 3 }, lost: { type: hosts, of: web, default: web-12 }, token: { type: secret, env: TOKEN } }";
const BEFORE: &str = "\
steps:
  - { id: see, hosts: web, gather: { jobs: { command: jobs, parse: int } } }
  - { id: safe, require: { up: { hosts: web, ports: [ 22 ] } } }
";

/// A map of these lines, in which the example takes the place of a line with its key.
fn with(example: &str, lines: &[&str], indent: &str) -> String {
    let key = |line: &str| line.split(':').next().unwrap_or_default().to_owned();
    let others = lines.iter().filter(|line| key(line) != key(example));
    others.chain([&example]).fold(String::new(), |text, line| text + indent + line + "\n")
}

/// The runbooks in one of which an example is valid: at the top, as a step, and beside an action, a group or a symptom.
fn runbooks(name: &str, example: &str) -> [String; 6] {
    let name = format!("runbook: doc/{name}");
    let top = [name.as_str(), "risk: destructive", PARAMS];
    let step = |more: &[&str]| {
        let step = with(example, &[&["id: it", "hosts: web"], more].concat(), "    ");
        with("risk: destructive", &top, "") + BEFORE + "  -" + &step[3..]
    };
    [
        with(example, &[&top[..], &["steps: [ { id: it, note: it } ]"]].concat(), ""),
        step(&[]),
        step(&["run: uptime"]),
        step(&["run: { command: uptime, idempotent: true }"]),
        step(&["steps: [ { id: in, run: uptime } ]"]),
        step(&["symptom: { port: 8080 }"]),
    ]
}

#[test]
fn every_key_has_a_valid_example() {
    let env = TestEnv::with_runbook("");
    fs::create_dir_all(env.path("runbooks/doc")).expect("a folder");
    let inventory = manual::read("docs/inventories.md").blocks().swap_remove(0).1;
    env.write("inventory.yaml", &inventory);
    env.write("runbooks/doc/server.sh", "uptime\n");
    let part = "runbook: doc/part\nrisk: read-only\ntargets: { hosts: web }\n\
                params: { release: { type: string, optional: true } }\nsteps: [ { id: it, note: it } ]\n";
    env.write("runbooks/doc/part.yaml", part);
    env.write("runbooks/doc/settings.part.yaml", "part: doc/settings\ndefaults: { sudo: true }\n");
    env.write(
        "runbooks/shop/survey.yaml",
        &manual::read("docs/surveys.md")
            .blocks()
            .into_iter()
            .find(|(language, _)| *language == "yaml")
            .expect("a survey")
            .1,
    );

    let page = manual::read("docs/keys.md");
    let examples = page.examples();
    assert!(examples.len() > 100, "{examples:?}");
    let file = |n: usize, way: usize| format!("runbooks/doc/{n}-{way}.yaml");
    for (n, (_, example)) in examples.iter().enumerate() {
        for (way, text) in runbooks("it", example).iter().enumerate() {
            env.write(&file(n, way), text);
        }
    }
    let said = env.refloat(&["validate", "-i", "inventory.yaml", "--output", "json", "runbooks"]);
    let document: serde_json::Value = serde_json::from_str(&said.out).expect("JSON");
    let findings = document["diagnostics"]["diagnostics"].as_array().expect("a list");
    let errors = findings.iter().filter(|finding| finding["severity"] == "error");
    let wrong: BTreeSet<&str> = errors.filter_map(|finding| finding["place"]["file"].as_str()).collect();
    let invalid = |(n, _): &(usize, _)| (0..6).all(|way| wrong.contains(file(*n, way).as_str()));
    let invalid: Vec<_> = examples.iter().enumerate().filter(invalid).collect();
    assert!(invalid.is_empty(), "{invalid:#?}\n{findings:#?}");
}

#[test]
fn every_expression_is_true() {
    let env = TestEnv::with_runbook("");
    let mut runbook =
        "runbook: doc/true\nrisk: read-only\ntargets: { web_hosts: web }\nsteps:\n  - id: all\n    require:\n"
            .to_owned();
    let page = manual::read("docs/language.md");
    let examples: Vec<_> = page.examples().into_iter().filter(|(heading, _)| EXPRESSIONS.contains(heading)).collect();
    assert!(examples.len() > 30, "{examples:?}");
    for (_, example) in examples {
        let _ = write!(runbook, "      - that: >-\n          {example}\n");
    }
    fs::create_dir_all(env.path("runbooks/doc")).expect("a folder");
    env.write("runbooks/doc/true.yaml", &runbook);
    let test = "test: doc/true\ninventory: { \"web-[01:03]\": { groups: [ web ] } }\n\
                cases: [ { name: all are true, expect: { outcome: ok } } ]\n";
    env.write("runbooks/doc/true.test.yaml", test);
    env.ends(0, "test");
}

//! Mutation tests of the shipped Consul recovery: each step is removed, each pair of neighbours swapped and each guard negated.
//! Its test must catch every mutant, and the table names the case or the validation error that does. References to a removed
//! step are deleted from the cases first, so that only the final state of the hosts can catch the mutant.

mod change;
mod table;

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

use serde_json::Value;

use change::{Mutant, mutants, without};
use table::{EQUIVALENT, KILLED};

use crate::support::{Capture as _, TestEnv};

const RUNBOOK: &str = "runbooks/consul/quorum-loss.yaml";
const TEST: &str = "runbooks/consul/tests/quorum-loss.test.yaml";
const GIVE_UP: &str = "runbooks/raft/parts/give-up.part.yaml";
const NO_COPY: &str = "runbooks/raft/parts/no-copy.part.yaml";
/// The files that it needs beside itself.
const BESIDE: [&str; 9] = [
    "templates/consul/survivors/peers.json.hbs",
    "runbooks/raft/parts/settings-check.part.yaml",
    "runbooks/raft/scripts/keep.sh",
    "runbooks/raft/scripts/pack.sh",
    "runbooks/consul/scripts/loading.sh",
    "runbooks/consul/parts/access.part.yaml",
    "runbooks/consul/scripts/agents.sh",
    "runbooks/consul/scripts/reach.sh",
    "runbooks/consul/survey.yaml",
];

fn shipped(name: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(name)).expect("a shipped text")
}

fn yaml(name: &str) -> Value {
    serde_yaml::from_str(&shipped(name)).expect("YAML")
}

/// A runbook or step with the steps of its parts in their places.
fn with_parts(mut group: Value) -> Value {
    let Some(steps) = group.get_mut("steps").and_then(Value::as_array_mut) else { return group };
    for step in std::mem::take(steps) {
        let Some(name) = step["include"].as_str() else {
            steps.push(with_parts(step));
            continue;
        };
        let (area, name) = name.split_once('/').expect("an area");
        let part = with_parts(yaml(&format!("runbooks/{area}/parts/{name}.part.yaml")));
        for mut included in part["steps"].as_array().expect("steps").clone() {
            if let (None, Some(hosts)) = (included.get("hosts"), step.get("hosts")) {
                included["hosts"] = hosts.clone();
            }
            steps.push(included);
        }
    }
    group
}

/// What becomes of a runbook in a test: the codes of its mistakes, or the cases that fail.
fn judge(book: &Value, test: &Value) -> Result<Vec<String>, BTreeSet<String>> {
    let env = TestEnv::new();
    let beside = BESIDE.map(|name| (name, shipped(name)));
    for (name, text) in [(RUNBOOK, book.to_string()), (TEST, test.to_string())].into_iter().chain(beside) {
        env.write(&name.replace("/raft/scripts/", "/consul/scripts/"), &text);
    }
    let output = env.command(&["test", "consul/quorum-loss", "--output", "json"]).env("TMPDIR", env.root()).capture();
    let said: Value = serde_json::from_str(&output.out).unwrap_or_else(|error| panic!("{error}: {output:?}"));
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    if let Some(cases) = said["cases"].as_array() {
        return Ok(cases.iter().filter(|case| case["passed"] == false).map(|case| text(&case["case"])).collect());
    }
    let mistakes = said["diagnostics"]["diagnostics"].as_array().expect("findings");
    let errors = mistakes.iter().filter(|mistake| mistake["severity"] == "error");
    // a wrong `inspect` adds no steps, and the test names those
    let codes: BTreeSet<String> =
        errors.filter(|mistake| mistake["place"]["file"] != TEST).map(|mistake| text(&mistake["code"])).collect();
    assert!(!codes.is_empty(), "the runbook is wrong, and not its test: {mistakes:#?}");
    Err(codes)
}

/// How a mutant is noticed by one case, or by all of them; empty: not at all.
fn noticed(mutant: &Mutant, test: &Value, by: Option<&str>) -> String {
    let mut test = without(test, &mutant.gone);
    let cases = test["cases"].as_array_mut().expect("cases");
    if let Some(by) = by {
        // any is good enough to have the text refused
        let at = cases.iter().position(|case| case["name"] == by).unwrap_or(0);
        *cases = vec![cases[at].clone()];
    }
    match judge(&mutant.book, &test) {
        Ok(cases) => cases.join(" | "),
        Err(codes) => format!("invalid: {}", codes.into_iter().collect::<Vec<_>>().join(", ")),
    }
}

#[test]
#[ignore = "tests a hundred runbooks"]
fn the_test_of_the_recovery_notices_every_mutant() {
    let test = yaml(TEST);
    let mut book = with_parts(yaml(RUNBOOK));
    let part = yaml(GIVE_UP);
    book["targets"] = part["targets"].clone();
    book["params"]
        .as_object_mut()
        .expect("params")
        .extend([part, yaml(NO_COPY)].iter().flat_map(|it| it["params"].as_object().expect("params").clone()));
    assert_eq!(judge(&book, &test), Ok(Vec::new()), "the runbook itself passes");
    let mutants = mutants(&book);
    let names: BTreeSet<&str> = mutants.iter().map(|mutant| &*mutant.name).collect();
    assert_eq!(names.len(), mutants.len(), "each has a name of its own");
    let gone: Vec<&str> =
        KILLED.iter().chain(EQUIVALENT).map(|(name, _)| *name).filter(|name| !names.contains(name)).collect();
    assert!(EQUIVALENT.len() <= 4, "what no test can notice is rare");

    let gone: Vec<String> = gone.iter().map(|name| format!("{name:?} is in the table, and no mutant")).collect();
    let next = AtomicUsize::new(0);
    let wrong = Mutex::new(gone);
    let work = || {
        while let Some(mutant) = mutants.get(next.fetch_add(1, Ordering::Relaxed)) {
            if EQUIVALENT.iter().any(|(name, _)| *name == mutant.name) {
                continue;
            }
            let by = KILLED.iter().find(|(name, _)| *name == mutant.name).map(|(_, by)| *by);
            if by.is_none_or(|by| noticed(mutant, &test, Some(by)) != by) {
                let line = format!("{:?} is noticed by {:?}, not by {by:?}", mutant.name, noticed(mutant, &test, None));
                wrong.lock().expect("a list").push(line);
            }
        }
    };
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(2, usize::from) {
            scope.spawn(work);
        }
    });
    let wrong = wrong.into_inner().expect("a list");
    assert!(wrong.is_empty(), "{} of {}:\n{}", wrong.len(), mutants.len(), wrong.join("\n"));
}

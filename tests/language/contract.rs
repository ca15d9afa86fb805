//! The full texts that the contract of the language ends with, copied as they stand there: each is valid.

use std::path::Path;

use serde_json::Value;

use crate::support::{Capture as _, TestEnv};

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/language");

/// The texts, and what each is.
const TEXTS: &[&str] = &[
    "runbooks/consul/quorum-loss.yaml",
    "runbooks/consul/quorum-loss.drill.yaml",
    "runbooks/consul/quorum-loss.test.yaml",
    "runbooks/etcd/quorum-loss-restore.yaml",
    "runbooks/postgres/failover.yaml",
    "runbooks/web/rolling-restart.yaml",
    "inventory.yaml",
];

#[test]
fn every_text_of_the_contract_is_valid() {
    let env = TestEnv::new().with_cwd(FOLDER);
    for text in TEXTS {
        let output = env.refloat(&["validate", text, "-i", "inventory.yaml", "--output", "json"]);
        let document: Value = serde_json::from_str(&output.out).expect("JSON");
        let findings = document["diagnostics"]["diagnostics"].as_array().expect("a list");
        let errors: Vec<&Value> = findings.iter().filter(|finding| finding["severity"] == "error").collect();
        assert_eq!(errors, [] as [&Value; 0], "{text}");
    }
}

#[test]
fn contract_test_file_passes() {
    let env = TestEnv::new().with_cwd(FOLDER);
    env.refloat(&["test", "runbooks/consul/quorum-loss.test.yaml"]).is(0, "6 passed");
}

#[test]
fn every_copied_text_is_looked_at() {
    fn walk(folder: &Path, all: &mut Vec<String>, root: &Path) {
        for entry in std::fs::read_dir(folder).expect("a folder") {
            let path = entry.expect("an entry").path();
            if path.is_dir() {
                walk(&path, all, root);
            } else if path.extension().is_some_and(|ending| ending == "yaml") {
                all.push(path.strip_prefix(root).expect("below it").display().to_string());
            }
        }
    }
    let root = Path::new(FOLDER);
    let mut all = Vec::new();
    walk(root, &mut all, root);
    all.sort();
    let mut listed: Vec<&str> = TEXTS.to_vec();
    listed.sort_unstable();
    assert_eq!(all, listed);
}

/// The runbooks of the project that no lab of ours carries out: planned on an example inventory, and without a warning.
#[test]
fn the_runbooks_of_etcd_and_postgresql_are_planned() {
    let plans = [
        ("etcd/quorum-loss-restore", &[][..], "agree [confirm]", "type `main` to confirm"),
        ("postgres/failover", &["-p", "primary=db-1"], "follow [steps]", "in batches of 1"),
    ];
    for (name, params, step, words) in plans {
        let book = format!("runbooks/{name}.yaml");
        let output = TestEnv::in_repository()
            .command(&["plan", &book, "-i", "tests/fixtures/plans/inventory.yaml"])
            .args(params)
            .capture();
        let said = &output.err;
        assert!(output.success() && said.is_empty(), "{name}: {said}");
        let plan = output.out;
        let (_, from) = plan.split_once(step).unwrap_or_else(|| panic!("{name}: no {step} in {plan}"));
        assert!(from.lines().nth(1).is_some_and(|line| line.trim() == words), "{name}: {plan}");
    }
}

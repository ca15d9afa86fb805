//! The complete example files in `tests/fixtures/language` are valid.

use std::path::Path;

use serde_json::Value;

use crate::support::TestEnv;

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

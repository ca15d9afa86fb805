//! Ansible's inventories: compared with the real Ansible, and used by the verbs.

mod compare;
mod generate;
mod playbooks;
mod project;
mod vault;
mod verbs;

use std::ops::Deref;
use std::path::Path;
use std::process::Command;

use serde_json::Value;

use crate::support::{Capture as _, TestEnv, tier};

/// Files in a temporary folder.
struct Tree(TestEnv);

impl Deref for Tree {
    type Target = TestEnv;

    fn deref(&self) -> &TestEnv {
        &self.0
    }
}

impl Tree {
    /// Each file starts with a line `@@ PATH`.
    fn new(files: &str) -> Self {
        let tree = Self(TestEnv::new().isolated().with_home().with_state_flag());
        for (name, text) in files.split("@@ ").skip(1).filter_map(|file| file.split_once('\n')) {
            tree.write(name, text);
        }
        tree
    }

    /// All that a command prints, which must end with this exit code.
    #[track_caller]
    fn run(&self, code: i32, words: &str) -> String {
        self.ends(code, words).all()
    }

    /// The JSON of `refloat hosts`: a list of hosts, or the errors.
    fn hosts(&self, words: &str) -> Value {
        let output = self.line(&format!("hosts {words} --output json")).capture();
        serde_json::from_str(&output.out).unwrap_or_else(|_| panic!("{words}: {output:?}"))
    }
}

fn has_ansible() -> bool {
    let installed = Path::new("/usr/bin/ansible-inventory").exists();
    tier("ansible", installed.then_some(()).ok_or_else(|| "ansible-core is not installed".to_owned()))
}

#[track_caller]
fn has(text: &str, parts: &[&str]) {
    let words = text.split_whitespace().filter(|word| !["│", "|"].contains(word)).collect::<Vec<_>>().join(" ");
    assert!(parts.iter().all(|part| words.contains(part)) && !text.contains("hunter2"), "{parts:?} in\n{text}");
}

fn runbook(tree: &Tree, hosts: &str, vars: &str, run: &str) {
    let steps = format!("steps:\n  - id: a\n    hosts: {hosts}\n    run: {run}\n    undo: none\n    why: a test\n");
    tree.write("runbooks/t/r.yaml", &format!("runbook: t/r\nrisk: reversible\nvars: {{ {vars} }}\n{steps}"));
}

#[track_caller]
fn has_no_password(tree: &Tree, paths: &[&str]) {
    let found =
        Command::new("grep").args(["-r", "hunter2"]).args(paths).current_dir(tree.root()).output().expect("grep");
    assert_eq!(found.status.code(), Some(1), "{found:?}");
}

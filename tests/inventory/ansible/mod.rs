//! Ansible's inventories: compared with the real Ansible, and used by the verbs.

mod compare;
mod generate;
mod verbs;

use std::ops::Deref;

use serde_json::Value;

use crate::support::{Capture as _, TestEnv};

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

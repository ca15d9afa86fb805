//! Ansible's inventories: compared with the real Ansible, and used by the verbs.

mod compare;
mod generate;
mod verbs;

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use serde_json::Value;

/// Files in a temporary folder.
struct Tree(tempfile::TempDir);

impl Tree {
    /// Each file starts with a line `@@ PATH`.
    fn new(files: &str) -> Self {
        let tree = Self(tempfile::tempdir().expect("a folder"));
        for (name, text) in files.split("@@ ").skip(1).filter_map(|file| file.split_once('\n')) {
            tree.write(name, text);
        }
        tree
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::create_dir_all(self.path(name).parent().expect("a folder")).expect("made");
        fs::write(self.path(name), content).expect("written");
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap_or_default()
    }

    fn command(&self, words: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_refloat"));
        command.args(words.split(' ')).args(["--state", "state"]).current_dir(&self.0).stdin(Stdio::null());
        command.env_clear().env("PATH", std::env::var_os("PATH").unwrap_or_default()).env("HOME", self.0.path());
        command
    }

    /// All that a command prints, which must end with this exit code.
    #[track_caller]
    fn run(&self, code: i32, words: &str) -> String {
        let output = self.command(words).output().expect("the binary starts");
        let text = String::from_utf8([output.stdout, output.stderr].concat()).expect("UTF-8");
        assert_eq!(output.status.code(), Some(code), "refloat {words}\n{text}");
        text
    }

    /// The JSON of `refloat hosts`: a list of hosts, or the errors.
    fn hosts(&self, words: &str) -> Value {
        let output = self.command(&format!("hosts {words} --output json")).output().expect("the binary starts");
        serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{words}: {output:?}"))
    }
}

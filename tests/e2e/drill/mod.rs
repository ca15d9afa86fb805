//! Drills through the real binary: their output, their cleanup, and the results of this project's drills.

mod kits;
mod outages;
mod own_backup;
mod project;
mod small;
mod systems;
mod web;

use std::fs;
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};

use serde_json::Value;

use crate::support::lab::consul_program;
use crate::support::{CommandOutput, TestEnv, not_quick};

/// A folder in which drills are written, and all that they make.
struct Range {
    env: TestEnv,
}

impl Deref for Range {
    type Target = TestEnv;

    fn deref(&self) -> &TestEnv {
        &self.env
    }
}

impl Range {
    fn new() -> Self {
        let env = TestEnv::new().with_cwd("texts").with_state().with_control();
        let tmp = env.mkdir("tmp");
        let mut env = env.with_var("TMPDIR", tmp);
        if let Ok(consul) = consul_program() {
            env = env.with_var("REFLOAT_CONSUL", consul);
        }
        Self { env }
    }

    fn write(&self, name: &str, text: &str) {
        self.env.write(&format!("texts/{name}"), text);
    }

    fn start(&self, args: &[&str]) -> Child {
        self.command(args).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("the program starts")
    }

    /// One drill, and the document that it ends with.
    fn drill(&self, file: &str, variant: &str) -> (CommandOutput, Value) {
        not_quick("a lab");
        let said = self.refloat(&["drill", file, "--variant", variant, "--output", "json"]);
        let document = serde_json::from_str(&said.out).unwrap_or_else(|error| panic!("{error}: {said:?}"));
        self.nothing_is_left();
        (said, document)
    }

    /// No lab, no process, no mount, no socket.
    fn nothing_is_left(&self) {
        for name in ["tmp", "control"] {
            let left: Vec<_> = fs::read_dir(self.path(name)).expect("a folder").collect();
            assert!(left.is_empty(), "{name}: {left:?}");
        }
        let here = self.path("tmp").display().to_string();
        assert!(!fs::read_to_string("/proc/self/mountinfo").expect("mounts").contains(&here));
        // the warden of a shell on the controller sees the end of its input at its next tick, two seconds later at most
        crate::support::until("all processes of the drill end", || self.processes().is_empty());
    }

    /// The processes of its drills and labs.
    fn processes(&self) -> Vec<PathBuf> {
        let here = self.path("tmp").display().to_string();
        let shows = |path: &Path| {
            let text = |file: &str| fs::read(path.join(file)).unwrap_or_default();
            let mut all = text("cmdline");
            all.extend(text("environ"));
            String::from_utf8_lossy(&all).contains(&here)
        };
        let processes = fs::read_dir("/proc").expect("processes").flatten().map(|entry| entry.path());
        processes.filter(|path| shows(path)).collect()
    }
}

/// Removes the labs of a test, also if it fails.
struct Labs<'a>(&'a Range);

impl Labs<'_> {
    fn all(&self) -> Vec<String> {
        let entries = fs::read_dir(self.0.path("tmp")).expect("a folder").flatten();
        entries.map(|entry| entry.path().display().to_string()).collect()
    }
}

impl Drop for Labs<'_> {
    fn drop(&mut self) {
        self.all().iter().for_each(|lab| drop(self.0.refloat(&["lab", "--dir", lab, "down"])));
    }
}

/// The texts of a list.
fn words(list: &Value) -> Vec<&str> {
    list.as_array().into_iter().flatten().filter_map(Value::as_str).collect()
}

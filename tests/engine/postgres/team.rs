//! Machines with state folders of their own, one store, and one host whose home is the folder.

use std::fs;
use std::ops::Deref;
use std::process::{Child, Command};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

use crate::support::postgres::{PASSWORD, Postgres};
use crate::support::{TestEnv, until};

/// Each step adds a line to `steps`; the second waits for the file `go`.
const RUNBOOK: &str = r#"runbook: web/restart
risk: reversible
lock: web
steps:
  - { id: first, hosts: a, run: 'echo first${REFLOAT_STORE-} >>~/steps; seq 2000', undo: [ { run: echo undone >>~/steps } ] }
  - { id: keep, hosts: a, download: { path: HOME/steps, as: steps.txt } }
  - id: second
    hosts: a
    run: echo second >>~/steps; until [ -e ~/go ] || [ ! -e ~/steps ]; do sleep 0.1; done
    undo: [ { run: "true" } ]
  - { id: third, hosts: a, run: echo third >>~/steps, undo: [ { run: "true" } ] }
"#;

pub const RUN: &str = "run r.yaml -i i.yaml --yes";
pub const EACH_ONCE: &str = "first\nsecond\nthird\n";

pub struct Team {
    pub store: Postgres,
    env: TestEnv,
}

/// Dropped, it is killed.
pub struct Process {
    child: Child,
    output: tempfile::NamedTempFile,
}

impl Deref for Team {
    type Target = TestEnv;

    fn deref(&self) -> &TestEnv {
        &self.env
    }
}

impl Team {
    pub fn new() -> Option<Self> {
        let team = Self { store: Postgres::start()?, env: TestEnv::new().isolated().with_home() };
        team.write("r.yaml", &RUNBOOK.replace("HOME", &team.root().display().to_string()));
        team.write("i.yaml", "inventory: here\nhosts: { a: { connect: { via: local } } }\n");
        Some(team)
    }

    pub fn command(&self, machine: &str, words: &str) -> Command {
        let mut command = self.env.line(words);
        command.env("REFLOAT_STATE", self.path(machine)).env("REFLOAT_STORE", self.store.url());
        command.env("HOSTS", self.path("hosts"));
        command
    }

    pub fn on(&self, machine: &str, words: &str) -> Process {
        Process::start(&mut self.command(machine, words))
    }

    /// A run on the machine `one` that waits in its second step.
    pub fn half_way(&self) -> Process {
        let mut run = self.on("one", RUN);
        until("the second step runs", || {
            assert!(run.child.try_wait().expect("a child").is_none(), "{}", run.output());
            self.read("steps").contains("second")
        });
        run
    }

    /// A field of the newest run.
    pub fn newest(&self, field: &str) -> String {
        let runs: Value = serde_json::from_str(&self.on("two", "runs --output json").ends(0, "")).expect("JSON");
        runs[0][field].as_str().unwrap_or_else(|| panic!("{runs}")).to_owned()
    }
}

impl Process {
    pub fn start(command: &mut Command) -> Self {
        let output = tempfile::NamedTempFile::new().expect("a file");
        let file = || output.as_file().try_clone().expect("open");
        Self { child: command.stdout(file()).stderr(file()).spawn().expect("it starts"), output }
    }

    pub fn output(&self) -> String {
        fs::read_to_string(self.output.path()).unwrap_or_default()
    }

    pub fn signal(&self, signal: Signal) {
        kill_process(Pid::from_child(&self.child), signal).expect("sent");
    }

    /// Expects an exit code and words, and never the password. Returns the output.
    #[track_caller]
    pub fn ends(mut self, code: i32, words: &str) -> String {
        until(words, || self.child.try_wait().expect("a child").is_some());
        let status = self.child.wait().expect("ended");
        let output = self.output();
        assert!(status.code() == Some(code) && output.contains(words), "expected {code}, {words}: {status}\n{output}");
        assert!(!output.contains(PASSWORD), "{output}");
        output
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

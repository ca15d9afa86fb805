//! Each action through the real binary, on this machine: effects, refusals, idempotence and plans.

mod answers;
mod asides;
mod attributes;
mod backups;
mod causes;
mod checks;
mod conformance;
mod containers;
mod controller;
mod copies;
mod edits;
mod ends;
mod facts;
mod files;
mod gates;
mod http;
mod inspect;
mod kill_after;
mod links;
mod looks;
mod openrc;
pub mod over_ssh;
mod parts;
mod paths;
mod private_files;
mod quorum;
mod reach;
mod readers;
mod runs;
mod scripts;
mod secrets;
mod services;
mod shown;
mod silences;
mod statuses;
mod strict;
mod trees;
mod unreplaceable;
mod uses;
mod wholes;
mod wildcards;
mod written;

use std::path::PathBuf;
use std::process::Command;

use serde_json::Value;

use crate::support::{Capture as _, CommandOutput, TestEnv};

/// A folder with a runbook, a journal, and what the runbook works on (`OUT`). The host `a` is this
/// machine, as the controller is.
pub struct Bench {
    env: TestEnv,
}

/// The path of the first backup that the output or the report of a run names.
fn named_backup(shown: &str) -> &str {
    let found = shown.split([' ', '\n', '"']).find(|word| word.contains("/.refloat-backups"));
    found.unwrap_or_else(|| panic!("no backup is named in {shown}"))
}

/// A run that has ended.
#[derive(Debug)]
pub struct Ran {
    pub code: Option<i32>,
    pub shown: String,
    pub report: Value,
}

impl Bench {
    pub fn new() -> Self {
        Self { env: TestEnv::local() }
    }

    /// A path below `OUT`.
    pub fn out(&self, name: &str) -> PathBuf {
        self.env.path("out").join(name)
    }

    /// A path beside the runbook.
    pub fn beside(&self, name: &str) -> PathBuf {
        self.env.path(name)
    }

    fn command(&self, args: &[&str], steps: &str) -> Command {
        let steps = steps.replace("OUT", &self.env.path("out").display().to_string());
        self.env.write("book.yaml", &format!("runbook: test/actions\nrisk: reversible\nsteps:\n{steps}"));
        self.env.command(args)
    }

    fn refloat(&self, args: &[&str], steps: &str) -> CommandOutput {
        self.command(args, steps).capture()
    }

    /// `refloat plan` of these steps.
    pub fn plan(&self, steps: &str) -> String {
        let output = self.refloat(&["plan", "book.yaml", "-i", "inventory.yaml"], steps);
        assert_eq!(output.code, Some(0), "{output:?}");
        output.out
    }

    /// `refloat run` of these steps, and what was written down.
    pub fn run(&self, steps: &str) -> Ran {
        let ran = self.refloat(&["run", "book.yaml", "-i", "inventory.yaml"], steps);
        self.ran(&ran, steps)
    }

    /// `refloat check --diff` of these steps.
    pub fn check(&self, steps: &str) -> CommandOutput {
        self.refloat(&["check", "book.yaml", "-i", "inventory.yaml", "--diff"], steps)
    }

    /// `refloat undo` of a run.
    pub fn undo(&self, ran: &Ran) -> CommandOutput {
        self.env.refloat(&["undo", ran.report["run"].as_str().expect("an id"), "--yes"])
    }

    /// A run on hosts that another run has left locked.
    pub fn over(&self, owner: &Ran, steps: &str) -> Ran {
        let owner = owner.report["run"].as_str().expect("an id");
        let ran = self.refloat(&["run", "book.yaml", "-i", "inventory.yaml", "--takeover", owner], steps);
        self.ran(&ran, steps)
    }

    fn ran(&self, output: &CommandOutput, steps: &str) -> Ran {
        let shown = output.all();
        // a wrong text: there was no run
        if output.code == Some(3) {
            return Ran { code: Some(3), shown, report: Value::Null };
        }
        let report = self.refloat(&["report", "--format", "json"], steps);
        let report = serde_json::from_str(&report.out).unwrap_or_else(|e| panic!("{e}: {report:?}\n{shown}"));
        Ran { code: output.code, shown, report }
    }
}

impl Ran {
    /// The events of a kind.
    pub fn events<'r>(&'r self, kind: &'r str) -> impl Iterator<Item = &'r Value> {
        self.report["events"].as_array().into_iter().flatten().filter(move |event| event["event"] == kind)
    }

    /// It ended well, and these are the outcomes of its steps.
    pub fn well(&self, outcomes: &[&str]) {
        assert_eq!(self.code, Some(0), "{}", self.shown);
        let found: Vec<&str> = self.events("step_closed").filter_map(|event| event["outcome"].as_str()).collect();
        assert_eq!(found, outcomes, "{}", self.shown);
    }

    /// It failed, or was refused, also before it began, and says why.
    pub fn failed(&self, why: &str) {
        if self.code == Some(3) {
            let words: Vec<&str> = self.shown.split(|c: char| c.is_whitespace() || c == '│').collect();
            let said = words.into_iter().filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
            assert!(said.contains(why), "{why:?} is not in {said}");
            return;
        }
        let reason = self.events("run_closed").last().map(|event| event["reason"].to_string()).unwrap_or_default();
        assert!(matches!(self.code, Some(1 | 4)), "{}", self.shown);
        assert!(reason.contains(why), "{why:?} is not in {reason}\n{}", self.shown);
    }

    /// The notes in the timeline.
    pub fn notes(&self) -> Vec<&str> {
        self.events("noted").filter_map(|event| event["text"].as_str()).collect()
    }
}

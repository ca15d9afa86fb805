//! Runs stored by earlier versions can be reported, resumed and undone, and their duties carried out. Each folder of
//! `tests/fixtures/stored` was written by one version through `make.sh`.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::support::{CommandOutput, TestEnv};

/// The folder in which the runs were made, and the file there that one of them has changed.
const FOLDER: &str = "/tmp/refloat-stored";
const FILE: &str = "/tmp/refloat-stored/conf";

/// A copy of what a version has stored.
struct Stored(TestEnv);

pub fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("a folder");
    // as they were; git keeps no modes
    fs::set_permissions(to, fs::Permissions::from_mode(0o700)).expect("ours");
    for entry in fs::read_dir(from).expect("a folder").flatten() {
        let to = to.join(entry.file_name());
        if entry.path().is_dir() {
            copy(&entry.path(), &to);
        } else {
            fs::copy(entry.path(), &to).expect("a copy");
            fs::set_permissions(to, fs::Permissions::from_mode(0o600)).expect("ours");
        }
    }
}

impl Stored {
    fn all() -> Vec<Self> {
        let here = PathBuf::from(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/stored"));
        let versions = fs::read_dir(&here).expect("a folder").flatten().filter(|entry| entry.path().is_dir());
        let all: Vec<Self> = versions
            .map(|version| {
                let env = TestEnv::new().with_home().with_state().with_var("NO_COLOR", "1");
                copy(&version.path(), env.root());
                let hosts = env.path("hosts");
                Self(env.with_var("HOSTS", hosts))
            })
            .collect();
        assert!(!all.is_empty(), "nothing is stored in {}", here.display());
        all
    }

    fn refloat(&self, words: &[&str]) -> CommandOutput {
        self.0.refloat(words)
    }

    /// The run of a runbook.
    fn run(&self, runbook: &str) -> String {
        let runs = self.refloat(&["runs", "--output", "json"]);
        let runs: Vec<Value> = serde_json::from_str(&runs.out).unwrap_or_else(|error| panic!("{error}: {runs:?}"));
        let run = runs.iter().find(|run| run["runbook"] == runbook).expect("it is stored");
        run["run"].as_str().expect("an id").to_owned()
    }

    fn said_on(&self, host: &str, file: &str) -> String {
        self.0.read(&format!("hosts/{host}/{file}"))
    }
}

#[test]
fn what_an_earlier_version_has_stored_is_reported_and_goes_on() {
    for stored in Stored::all() {
        for runbook in ["stored/owes", "stored/changes", "stored/cut-off"] {
            stored.refloat(&["report", &stored.run(runbook), "--verify"]).is(0, "the history is intact");
        }
        // what was cut off goes on, and what the step before has found is there
        stored.refloat(&["resume", &stored.run("stored/cut-off")]).is(0, "every step is done");
        assert_eq!(stored.said_on("a", "steps"), "first\nsecond\nthird 1\n");
        // what a host is owed is what an earlier step has named
        let host = stored.0.path("hosts/b");
        fs::create_dir_all(&host).expect("a folder");
        fs::write(host.join("there"), "").expect("a file");
        stored.refloat(&["duty", &stored.run("stored/owes")]).is(0, "b/fence: done");
        assert_eq!(stored.said_on("b", "fenced"), "t-42\n");
        // a pinned plan, and what is kept on hosts for an undo
        fs::create_dir_all(FOLDER).expect("a folder");
        fs::write(FILE, "new\n").expect("a file");
        stored.refloat(&["undo", &stored.run("stored/changes"), "--yes"]).is(0, "undone on ");
        assert_eq!(fs::read_to_string(FILE).expect("a file"), "old\n");
        assert_eq!(stored.said_on("c", "marks"), "done\nundone\n");
        stored.refloat(&["run", "--plan", "plan.json", "--yes"]).is(0, "every step is done");
        assert_eq!(fs::read_to_string(FILE).expect("a file"), "new\n");
        fs::remove_dir_all(FOLDER).expect("ours");
    }
}

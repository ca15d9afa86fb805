//! With a damaged, missing or read-only journal, no host is changed and the error says how to continue.

use std::fs;
use std::os::unix::fs::FileExt as _;
use std::process::Command;

use serde_json::Value;

use crate::support::local_run::{LocalRun, WAITS};
use crate::support::{Capture as _, CommandOutput, tier};

const ONE: &str = "\n  - { id: first, hosts: a, run: echo x >>OUT/first }\n";
const RUN: [&str; 4] = ["run", "book.yaml", "-i", "inventory.yaml"];

fn changes(env: &LocalRun) -> usize {
    fs::read_to_string(env.path("out/first")).unwrap_or_default().lines().count()
}

/// It is refused before anything has changed, and names both ways on.
fn refused(env: &LocalRun, why: &str) {
    let before = changes(env);
    let said = env.refloat(&RUN);
    said.is(6, why);
    said.is(6, "repeat the command with --state FOLDER");
    said.is(6, "refloat runs --repair --state ");
    assert_eq!(changes(env), before, "{said:?}");
}

#[test]
fn no_host_is_changed_when_the_journal_is_damaged_and_it_is_saved() {
    let env = LocalRun::with(ONE);
    for _ in 0..4 {
        env.refloat(&RUN).is(0, "");
    }
    let ids = |said: &CommandOutput| -> Vec<String> {
        let runs: Value = serde_json::from_str(&said.out).unwrap_or_else(|error| panic!("{error}: {said:?}"));
        runs.as_array().expect("runs").iter().map(|run| run["run"].as_str().expect("an id").to_owned()).collect()
    };
    let before = ids(&env.refloat(&["runs", "--output", "json"]));
    let database = env.path("state/journal.db");
    let mut bytes = fs::read(&database).expect("a file");
    let middle = bytes.len() / 2 / 4096 * 4096;
    bytes[middle] = 0xff;
    fs::write(&database, bytes).expect("a file");

    refused(&env, "journal.db is corrupt");
    let listed = env.refloat(&["runs", "--output", "json"]);
    assert_eq!(ids(&listed), before, "what can be read is shown: {listed:?}");
    let aside = env.refloat(&[&RUN[..], &["--state", "elsewhere"]].concat());
    aside.is(0, "");

    let repaired = env.refloat(&["runs", "--repair"]);
    repaired.is(0, "4 of 4 runs are intact");
    assert!(before.iter().all(|run| repaired.out.contains(run)), "{repaired:?}");
    env.refloat(&["runs", "--repair"]).is(0, "nothing to repair");
    for run in &before {
        env.refloat(&["report", run, "--verify"]).is(0, "intact");
    }
    env.refloat(&RUN).is(0, "");
    assert_eq!(ids(&env.refloat(&["runs", "--output", "json"])).len(), 5);
}

#[test]
fn an_empty_journal_beside_the_output_of_runs_and_a_file_that_is_none_are_refused() {
    let env = LocalRun::with(ONE);
    env.refloat(&RUN).is(0, "");
    fs::write(env.path("state/journal.db"), "").expect("a file");
    refused(&env, "is empty, and the output of 1 run is still beside it");
    fs::write(env.path("state/journal.db"), "notes\n".repeat(1_000)).expect("a file");
    refused(&env, "file is not a database");
    env.refloat(&["runs", "--repair"]).is(0, "0 of 1 runs are intact");
    env.refloat(&RUN).is(0, "");
}

#[test]
fn a_folder_in_which_nothing_can_be_written_is_named_before_the_run() {
    let can = Command::new("unshare").args(["-rm", "mount", "-t", "tmpfs", "none", "/run"]).output();
    let can = if can.is_ok_and(|done| done.status.success()) { Ok(()) } else { Err("no mount namespaces".to_owned()) };
    if !tier("namespaces", can) {
        return;
    }
    let env = LocalRun::with(ONE);
    env.refloat(&RUN).is(0, "");
    let book = "\"$0\" run book.yaml -i inventory.yaml";
    for (mount, why) in [
        ("mount --bind state state && mount -o remount,ro,bind state", "Read-only file system"),
        (
            "mount -t tmpfs -o size=64k,mode=700 none state && head -c 64k /dev/zero >state/filler",
            "is full; free some space there",
        ),
        ("mount -t tmpfs -o size=640k,mode=700 none state", "is full; free some space there"),
    ] {
        let script = format!("{mount} || exit 99; {book}");
        let said = env.behind(&["unshare", "-rm", "sh", "-c", &script], &[]).capture();
        said.is(6, why);
        said.is(6, "repeat the command with --state FOLDER");
        assert_eq!(changes(&env), 1, "{said:?}");
    }
}

#[test]
fn a_run_can_be_ended_whose_journal_was_damaged_since() {
    let env = LocalRun::with(ONE);
    for _ in 0..12 {
        env.refloat(&RUN).is(0, "");
    }
    let text = fs::read_to_string(env.path("book.yaml")).expect("a file");
    let steps = WAITS.replace("OUT", &env.path("out").display().to_string());
    fs::write(env.path("book.yaml"), text.split_once("steps:").expect("steps").0.to_owned() + "steps:" + &steps)
        .expect("a file");
    let run = env.run();
    let id = env.id();
    // the first leaf: it holds the oldest run
    let bytes = fs::read(env.path("state/journal.db")).expect("a file");
    let leaf = (2..bytes.len() / 4096).map(|page| page * 4096).find(|at| bytes[*at] == 10).expect("a leaf");
    let file = fs::OpenOptions::new().write(true).open(env.path("state/journal.db")).expect("a file");
    file.write_all_at(&[0xff], leaf as u64).expect("written");
    env.refloat(&["check", "book.yaml", "-i", "inventory.yaml"]).is(6, "is corrupt");
    env.refloat(&["cancel", &id, "--now"]).is(0, &id);
    assert_eq!(run.end().code, Some(130));
}

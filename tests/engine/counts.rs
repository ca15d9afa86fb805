//! The cost of a step, measured by counts rather than time.

use std::fmt::Write as _;
use std::fs;
use std::process::Command;

use refloat::base::ids::RunId;
use refloat::journal::ChainHead;

use crate::support::history::events;
use crate::support::local_run::LocalRun;
use crate::support::{Capture as _, TestEnv, tier};

fn strace() -> bool {
    let found = Command::new("strace").arg("-V").output().map(|_| ()).map_err(|error| format!("strace: {error}"));
    tier("strace", found)
}

/// Waits for the disk in a run with so many claimed steps, which print something.
fn fsyncs(steps: usize) -> usize {
    let env = TestEnv::in_repository().with_home().with_state();
    let mut book = String::from("runbook: test/counts\nrisk: reversible\nsteps:\n");
    for n in 0..steps {
        write!(book, "  - id: step-{n}\n    hosts: controller\n    undo: none\n    why: counted\n    run: echo {n}\n")
            .expect("a string");
    }
    env.write("book.yaml", &book);
    env.write("inventory.yaml", "inventory: none\nhosts: { web: {} }\n");
    let trace = env.path("trace").display().to_string();
    let mut command = env.behind(&["strace", "-f", "-qq", "-e", "trace=fsync,fdatasync", "-o", &trace], &["run", "-i"]);
    command.args([env.path("inventory.yaml"), env.path("book.yaml")]).capture().is(0, "");
    fs::read_to_string(&trace).expect("a trace").lines().filter(|line| line.contains("sync(")).count()
}

/// The start of a step's units is on the disk before a host hears of it, and all that was seen before goes with it.
#[test]
fn a_claimed_step_waits_for_the_disk_once_for_the_journal_and_once_for_its_output() {
    if !strace() {
        return;
    }
    let few = fsyncs(2);
    let many = fsyncs(22);
    assert!(few >= 5, "the run, its plan, two starts, its end: {few}");
    assert!(many - few <= 40, "for 20 steps {} more", many - few);
    assert!(many - few >= 20, "for 20 steps only {} more", many - few);
}

/// The only run of a journal so many times more, all of them older.
fn multiply(env: &LocalRun, times: usize) {
    let mut db = rusqlite::Connection::open(env.path("state/journal.db")).expect("opens");
    let run = env.id();
    let rows = events(&env.path("state"), &run);
    let all = db.transaction().expect("begins");
    for n in 0..times {
        let id = format!("{n:026}");
        let mut head = ChainHead::start(&RunId::parse(&id).expect("an id"));
        for json in &rows {
            let json = json.replace(&run, &id);
            head = head.next(&json);
            let row = rusqlite::params![id, i64::try_from(head.seq).expect("few"), json, head.digest.to_string()];
            all.execute("INSERT INTO events (run, seq, json, head) VALUES (?1, ?2, ?3, ?4)", row).expect("inserts");
        }
    }
    all.commit().expect("commits");
    // the first long list adds them to the index
    env.refloat(&["runs", "-n", "100000"]).is(0, "");
}

/// How often a command opens the journal, and reads a piece of any file.
fn looks(env: &LocalRun, args: &[&str]) -> (usize, usize) {
    env.behind(&["strace", "-f", "-qq", "-e", "trace=openat,pread64", "-o", "trace"], args).capture().is(0, "");
    let trace = fs::read_to_string(env.path("trace")).expect("a trace");
    let count = |what: &str| trace.lines().filter(|line| line.contains(what)).count();
    (count("journal.db\""), count("pread64("))
}

/// Nightly checks fill a journal with thousands of runs.
#[test]
fn the_runs_before_cost_nothing() {
    if !strace() {
        return;
    }
    let env = LocalRun::with("\n  - { id: is, hosts: a, require: { path: OUT } }\n");
    fs::copy(env.path("book.yaml"), env.path("other.yaml")).expect("a file");
    let check = ["check", "book.yaml", "other.yaml", "-i", "inventory.yaml", "--since-last"];
    env.refloat(&["run", "book.yaml", "-i", "inventory.yaml"]).is(0, "");
    multiply(&env, 30);
    let few = [looks(&env, &["runs", "-n", "3"]), looks(&env, &["runs", "--duties"]), looks(&env, &check)];
    let again = LocalRun::with("\n  - { id: is, hosts: a, require: { path: OUT } }\n");
    fs::copy(again.path("book.yaml"), again.path("other.yaml")).expect("a file");
    again.refloat(&["run", "book.yaml", "-i", "inventory.yaml"]).is(0, "");
    multiply(&again, 2_000);
    let many = [looks(&again, &["runs", "-n", "3"]), looks(&again, &["runs", "--duties"]), looks(&again, &check)];
    assert!(few.iter().all(|(opened, _)| *opened > 0), "{few:?}");
    // the tree is deeper; one more look for each 500 runs
    assert!(many[0].0 == few[0].0 && many[0].1 <= 2 * few[0].1, "runs: {few:?} {many:?}");
    assert_eq!(many[1].0, few[1].0, "runs --duties: {few:?} {many:?}");
    assert!(many[2].0 <= few[2].0 + 8, "check: {few:?} {many:?}");
}

/// A run that is folded opens the journal once more.
#[test]
fn lists_and_readiness_fold_no_run() {
    if !strace() {
        return;
    }
    let check = ["check", "book.yaml", "-i", "inventory.yaml"];
    let [few, many] = [(30, 0), (1_000, 2)].map(|(old, new)| {
        let env = LocalRun::with("\n  - { id: is, hosts: a, require: { path: OUT } }\n");
        env.refloat(&check).is(0, "");
        multiply(&env, old);
        (0..new).for_each(|_| env.refloat(&check).is(0, ""));
        [&["runs", "-n", "5000"][..], &["runs", "--search", "absent"], &["readiness"]].map(|args| looks(&env, args))
    });
    assert_eq!(few.map(|(opened, _)| opened), many.map(|(opened, _)| opened));
    assert!(many[0].1 - few[0].1 < 400, "a page holds several runs: {few:?} {many:?}");
    assert!(many[2].1 - few[2].1 < 100, "readiness reads few rows: {few:?} {many:?}");
}

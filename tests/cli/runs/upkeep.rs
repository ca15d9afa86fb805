//! `runs --prune` and `--backup`, and the warning of a full disk.

use std::fs;

use serde_json::json;

use crate::support::history::{copy, env, has, ids, json, size};
use crate::support::local_run::{LocalRun, WAITS};
use crate::support::{Capture as _, TestEnv};

#[test]
fn prune_deletes_only_what_was_asked_for() {
    let env = env();
    env.ends(0, "run runbooks/one.yaml -i i.yaml");
    env.ends(0, "check -i i.yaml");
    let new = ids(&env, "runs");
    copy(&env, &new[1], "001", "2020-01-01", 1);
    for n in 100..300 {
        copy(&env, &new[0], &format!("00{n}"), "2020-01-02", 1);
    }
    has(&env.ends(2, "runs --prune").err, "needs an age");
    env.ends(2, "runs --dry-run");
    has(&env.ends(2, "runs --prune --until 6m").err, "for months write `mo`");
    let shown = env.ends(0, "runs --prune --until 30d --dry-run").out;
    has(&shown, "Would delete:\n run 001 2020-01-01 t/one\n 199 checks of t/one, 2020-01-02 to 2020-01-02\n");
    has(&shown, "Kept:\n 1 check: needed for readiness");
    has(&env.ends(0, "runs t/other --prune --until 30d").out, "Nothing to delete.");
    assert_eq!(ids(&env, "runs -n 999").len(), 203);

    let before = size(&env.path("state"));
    let readiness = json(&env, 0, "readiness")["runbooks"].take();
    for slip in ["6m", "60m", "120m"] {
        env.write("serve.yaml", &format!("retention: {{ runs: {slip} }}\n"));
        has(&env.ends(3, "runs --prune").err, "for months write `mo`");
    }
    env.write("serve.yaml", "retention: { runs: 99y, checks: 1200mo }\n");
    has(&env.ends(0, "runs --prune").out, "Nothing to delete.");
    env.write("serve.yaml", "retention: { checks: 30d }\n");
    assert_eq!(
        json(&env, 0, "runs --prune")["deleted"][0],
        json!({ "run": "00299", "runbook": "t/one", "kind": "check" })
    );
    assert_eq!(ids(&env, "runs"), [&new[0], &new[1], "00100", "001"]);
    assert_eq!(json(&env, 0, "readiness")["runbooks"], readiness);
    assert!(size(&env.path("state")) < before / 2, "the file shrinks from {before}");
}

#[test]
fn prune_keeps_a_run_with_a_duty() {
    let book = "runbook: t/late\nrisk: reversible\nsteps:
  - { id: fence, hosts: gone, reach: later, run: 'true', undo: none, why: it is a test }\n";
    let env = TestEnv::with_runbook(book);
    env.write("i.yaml", "inventory: here\nhosts: { gone: { connect: { via: exec, command: ['false'] } } }\n");
    env.ends(0, "run r.yaml -i i.yaml");
    let pruned = json(&env, 0, "runs --prune --until 2999-01-01");
    assert_eq!((&pruned["deleted"], &pruned["kept"][0]["why"]), (&json!([]), &json!("duties")));
}

#[test]
fn a_backup_of_a_journal_in_use_is_whole() {
    let env = LocalRun::with(WAITS);
    env.refloat(&["check", "book.yaml", "-i", "inventory.yaml"]).is(0, "");
    let going = env.run();
    env.refloat(&["runs", "--backup", "copy"]).is(0, "with 2 runs");
    env.refloat(&["runs", "--backup", "copy"]).is(6, "name a new folder");
    env.refloat(&["runs", "--backup", "other", "--store", "postgres:///none"]).is(2, "pg_dump");
    env.touch("go");
    going.end().is(0, "");
    fs::remove_dir_all(env.path("state")).expect("removed");
    fs::rename(env.path("copy"), env.path("state")).expect("restored");
    env.refloat(&["runs"]).is(0, "interrupted");
    for run in ["@1", "@2"] {
        env.refloat(&["report", run, "--verify"]).is(0, "intact");
    }
}

/// Their output is in files.
fn two_runs() -> TestEnv {
    let step = "{ id: say, hosts: a-1, run: echo hello, undo: none, why: a test }";
    let env = TestEnv::with_runbook(&format!("runbook: t/say\nrisk: reversible\nsteps: [{step}]\n"));
    for _ in 0..2 {
        env.ends(0, "run r.yaml -i i.yaml");
    }
    env
}

#[test]
fn backup_names_an_old_damaged_run() {
    let env = two_runs();
    has(&env.ends(0, "runs --verify").out, "2 of 2 runs intact");
    let old = ids(&env, "runs").remove(1);
    fs::remove_dir_all(env.path(&format!("state/blobs/{old}"))).expect("its files");
    has(&env.ends(1, "runs --backup copy").out, &format!("run {old} is corrupt"));
    fs::remove_dir_all(env.path("state")).expect("the journal");
    fs::rename(env.path("copy"), env.path("state")).expect("its backup");
    assert_eq!(json(&env, 1, "runs --verify")["damaged"][0]["run"], old);
}

#[test]
fn failed_prune_leaves_runs_whole_or_gone() {
    let env = two_runs();
    let prune = |code| env.ends(code, "runs --prune --until 2999-01-01");
    let database = rusqlite::Connection::open(env.path("state/journal.db")).expect("the journal");
    let sql = |text: &str| database.execute_batch(text).expect("it works");
    sql("CREATE TRIGGER full BEFORE DELETE ON runs BEGIN SELECT RAISE(ABORT, 'the disk is full'); END");
    prune(6);
    has(&env.ends(0, "runs --verify").out, "2 of 2 runs intact");
    sql("DROP TRIGGER full");

    // the events go, and then a file cannot
    let stuck = env.path(&format!("state/blobs/{}/stuck", ids(&env, "runs")[0]));
    fs::create_dir(&stuck).expect("made");
    prune(6);
    has(&env.ends(0, "runs --verify").out, "0 of 0 runs intact");
    fs::remove_dir(stuck).expect("removed");
    prune(0);
    assert_eq!(fs::read_dir(env.path("state/blobs")).expect("a folder").count(), 0);
}

#[test]
fn checks_runs_and_doctor_warn_of_a_disk_that_fills() {
    let env = env();
    assert!(!env.ends(0, "check -i i.yaml").err.contains("warning"));
    for (words, code) in [("check -i i.yaml", 0), ("run runbooks/one.yaml -i i.yaml", 0), ("doctor", 1)] {
        let said = env.line(words).env("REFLOAT_WARN_FREE", "9999TiB").capture();
        said.is(code, "the disk of state has only ");
        said.is(code, "refloat runs --prune");
    }
}

#[test]
fn a_repair_saves_packed_runs() {
    let env = env();
    env.ends(0, "run runbooks/one.yaml -i i.yaml");
    for _ in 0..3 {
        env.ends(0, "check -i i.yaml");
    }
    has(&env.ends(0, "runs --prune --kind check --until 2999-01-01").out, "Deleted:\n 1 check of");
    let before = ids(&env, "runs");
    let file = env.path("state/journal.db");
    let mut bytes = fs::read(&file).expect("a file");
    bytes[..4096].fill(0);
    fs::write(&file, bytes).expect("a file");
    has(&env.ends(0, "runs --repair").out, "3 of 3 runs are intact");
    assert_eq!(ids(&env, "runs"), before);
    for run in before {
        env.ends(0, &format!("report {run} --verify"));
    }
}

//! A journal that is restored from a backup knows less than the hosts.

use std::fs;
use std::process::Command;

use rustix::process::Signal;

use crate::support::local_run::{LocalRun, events};
use crate::support::until;

const STEPS: &str = "
  - id: one
    hosts: a
    run: echo one >>OUT/ran; touch OUT/started; while [ -d OUT ] && [ ! -e OUT/go ]; do sleep 0.05; done
  - { id: two, hosts: a, run: echo two >>OUT/ran }
";

#[test]
fn resume_stops_where_the_hosts_have_seen_the_end() {
    let env = LocalRun::with(STEPS);
    let going = env.run();
    going.signal(Signal::TERM);
    going.end().is(75, "");
    assert!(
        Command::new("cp").arg("-a").args(["state", "backup"].map(|it| env.path(it))).status().expect("cp").success()
    );
    env.touch("go");
    env.refloat(&["resume"]).is(0, "");
    fs::remove_dir_all(env.path("state")).expect("removed");
    fs::rename(env.path("backup"), env.path("state")).expect("restored");
    for _ in 0..2 {
        let said = env.refloat(&["resume"]);
        said.is(5, "its records on a are gone");
        said.is(5, "--mark one@a=ok");
    }
    env.refloat(&["resume", "--mark", "one@a=ok", "--skip", "two"]).is(0, "");
    assert_eq!(fs::read_to_string(env.path("out/ran")).expect("a file"), "one\ntwo\n");
}

#[test]
fn a_host_that_missed_the_lock_has_not_seen_the_end() {
    let env = LocalRun::with(
        "
  - { id: look, hosts: b, gather: { cut: { command: 'if mv OUT/up OUT/down; then kill -9 $(cat OUT/runner); fi' } } }
  - { id: one, hosts: a, run: echo one >>OUT/ran }
",
    );
    let out = env.path("out").display().to_string();
    // `b` ends all processes of the connection to `a`
    env.write("enter", &format!("[ -e {out}/up ] || exit 1; echo -$$ >{out}/runner; exec \"$@\""));
    let a = format!("{{ connect: {{ via: exec, command: [ sh, {} ] }} }}", env.path("enter").display());
    let b = format!("{{ connect: {{ via: exec, command: [ env, HOME={out} ] }} }}");
    env.write("inventory.yaml", &format!("inventory: two\nhosts:\n  a: {a}\n  b: {b}\n"));
    env.touch("up");
    let going = env.spawn("run", &mut env.command(&["run", "book.yaml", "-i", "inventory.yaml"]));
    until("the step starts", || fs::read_to_string(env.path("run.out")).is_ok_and(|said| said.contains("a  starts")));
    going.signal(Signal::KILL);
    assert!(going.end().out.contains("a: no answer; will be locked before its first change"));
    env.touch("up");
    env.refloat(&["resume"]).is(0, "every step is done");
    assert_eq!(fs::read_to_string(env.path("out/ran")).expect("a file"), "one\n");
}

const FAILS: &str = "
  - id: both
    hosts: a
    steps:
      - { id: one, run: echo one >>OUT/ran }
      - { id: fails, run: 'test -e OUT/go' }
      - { id: two, run: echo two >>OUT/ran }
";

/// The number of the last event of a kind.
fn last(env: &LocalRun, kind: &str) -> i64 {
    events(&env.report(), kind).last().and_then(|event| event["seq"].as_i64()).expect("an event")
}

/// Leaves the journal as a kill right after this event does.
fn cut_after(env: &LocalRun, seq: i64) {
    let journal = rusqlite::Connection::open(env.path("state/journal.db")).expect("a journal");
    journal.execute("DELETE FROM events WHERE seq > ?1", [seq]).expect("deleted");
}

/// The first process dies between its cleanup and its last event, and its resume after each of its events in turn.
#[test]
fn a_killed_resume_of_a_tidied_run_ends_like_the_run() {
    let env = LocalRun::with(FAILS);
    env.refloat(&["run", "book.yaml", "-i", "inventory.yaml"]).is(1, "exit 1");
    cut_after(&env, last(&env, "run_closed") - 1);
    env.refloat(&["resume"]).is(1, "it was interrupted");
    for seq in (last(&env, "run_resumed")..last(&env, "run_closed")).rev() {
        cut_after(&env, seq);
        env.refloat(&["resume"]).is(1, "exit 1");
    }
    assert_eq!(fs::read_to_string(env.path("out/ran")).expect("a file"), "one\n");
}

#[test]
fn resume_stops_where_the_hosts_have_seen_the_end_of_a_retry() {
    let env = LocalRun::with(FAILS);
    env.refloat(&["run", "book.yaml", "-i", "inventory.yaml"]).is(1, "exit 1");
    env.touch("go");
    env.refloat(&["resume", "--retry-failed"]).is(0, "");
    cut_after(&env, last(&env, "units_started") - 1);
    env.refloat(&["resume"]).is(5, "its records on a are gone");
    assert_eq!(fs::read_to_string(env.path("out/ran")).expect("a file"), "one\ntwo\n");
}

//! A group after its `always` or its undo, and the choice of the run.

use std::fs;

use rustix::process::Signal;

use crate::support::local_run::LocalRun;
use crate::support::terminal::Terminal;

const RUN: &str = "run book.yaml -i inventory.yaml";

fn locked(is_idempotent: bool, work: &str) -> LocalRun {
    LocalRun::with(&format!(
        "
  - id: all
    hosts: a
    steps:
      - {{ id: lock, run: {{ command: touch OUT/lock, idempotent: {is_idempotent} }}, undo: none, why: a test }}
      - {{ id: work, {work} }}
      - {{ id: copy, run: test -e OUT/lock && touch OUT/copy, undo: none, why: a test }}
    always:
      - {{ id: mail, run: test ! -e OUT/no-mail, undo: none, why: a test }}
      - {{ id: unlock, run: rm OUT/lock, undo: none, why: a test }}
"
    ))
}

const NEEDS_ROOM: &str = "run: test -e OUT/room, undo: none, why: a test";

#[test]
fn resume_takes_lock_again() {
    for (work, resume) in [(NEEDS_ROOM, "resume --retry-failed"), ("require: { path: OUT/room }", "resume")] {
        let env = locked(true, work);
        env.ends(1, RUN);
        env.touch("room");
        env.ends(0, resume);
        assert!(env.out("copy") && !env.out("lock"));
    }
}

#[test]
fn retry_without_lock_is_refused() {
    let env = locked(false, NEEDS_ROOM);
    env.ends(1, RUN);
    env.touch("room");
    env.ends(1, "resume --retry-failed").is(1, "--retry-failed --skip all/lock");
    env.touch("lock");
    env.ends(0, "resume --retry-failed --skip all/lock");
    assert!(env.out("copy") && !env.out("lock"));
}

#[test]
fn always_goes_past_its_failure() {
    let env = locked(false, "note: working");
    env.touch("no-mail");
    env.ends(1, RUN);
    assert!(env.out("copy") && !env.out("lock"));
}

#[test]
fn cancel_names_what_stays_locked() {
    let env = locked(false, "wait: { within: 5m, until: { command: touch OUT/started; false } }");
    let going = env.run();
    going.signal(Signal::INT);
    let said = going.end().all();
    assert!(said.contains(&format!("by hand on a: rm {}", env.path("out/lock").display())), "{said}");
    assert!(env.out("lock"));
}

#[test]
fn retry_judges_undone_group_anew() {
    let env = LocalRun::with(
        "
  - id: all
    hosts: a
    on_failure: undo
    steps:
      - { id: note, run: echo once >>OUT/log, undo: none, why: a test }
      - { id: write, file: { path: OUT/peers, content: x } }
      - { id: start, directory: { path: OUT/runs } }
      - { id: proof, require: { path: OUT/good } }
",
    );
    let runs = env.mkdir("out/runs");
    env.ends(1, RUN);
    fs::remove_dir(runs).unwrap();
    env.touch("good");
    env.ends(0, "resume --retry-failed");
    assert!(env.out("runs"));
    assert_eq!(env.read("out/log"), "once\n");
}

#[test]
fn bare_resume_asks_before_older_run() {
    let env = locked(true, NEEDS_ROOM);
    env.ends(1, RUN);
    env.write(
        "new.yaml",
        "runbook: test/new\nrisk: read-only\nsteps: [ { id: a, hosts: a, require: { path: /none } } ]\n",
    );
    env.ends(4, "run new.yaml -i inventory.yaml");
    env.touch("room");
    for (answer, code) in [("", 4), ("y", 0)] {
        let mut terminal = Terminal::start(&mut env.line("resume --retry-failed"));
        terminal.answers("[y/N] ", answer);
        assert_eq!((terminal.end().0, env.out("copy")), (Some(code), code == 0));
    }
}

#[test]
fn stalled_wait_keeps_lock() {
    let env = locked(false, "wait: { within: 1s, progress: { command: echo 1 }, until: { path: OUT/room } }");
    env.ends(1, RUN).is(1, "`all/unlock` is not done");
    env.touch("room");
    env.ends(0, "resume");
    assert!(env.out("copy") && !env.out("lock"));
}

#[test]
fn skip_is_not_offered_in_a_loop() {
    let env = locked(false, NEEDS_ROOM);
    env.write("book.yaml", &env.read("book.yaml").replace("hosts: a", "hosts: a\n    for_each: [ 1, 2 ]"));
    env.ends(1, RUN);
    let said = env.ends(1, "resume --retry-failed").all();
    assert!(said.contains("start a new run") && !said.contains("--retry-failed"), "{said}");
}

#[test]
fn inner_always_and_last_step_allow_retry() {
    let env = LocalRun::with(
        "
  - id: all
    hosts: a
    steps:
      - id: inner
        steps: [ { id: lock, run: { command: echo lock >>OUT/log, idempotent: true }, undo: none, why: a test } ]
        always: [ { id: unlock, run: echo unlock >>OUT/log, undo: none, why: a test } ]
      - { id: work, for_each: [ log, room ], run: 'test -e OUT/{{item}}; echo {{item}} >>OUT/log', undo: none, why: a test }
    always: [ { id: end, run: echo end >>OUT/log, undo: none, why: a test } ]
",
    );
    env.ends(1, RUN);
    env.touch("room");
    env.ends(0, "resume --retry-failed");
    assert_eq!(env.read("out/log").replace('\n', " "), "lock unlock log end lock unlock room end ");
}

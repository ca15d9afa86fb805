//! The operator's marks for unknown steps are checked against the host's records.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Stdio;

use rustix::process::Signal;

use crate::support::local_run::{Going, LocalRun, WAITS, events};
use crate::support::until;

/// What runs on hosts goes on.
fn killed(env: &LocalRun, run: &Going<'_>) {
    run.signal(Signal::KILL);
    until("it is gone", || env.status().contains("cut"));
}

fn lines(env: &LocalRun, name: &str) -> Vec<String> {
    fs::read_to_string(env.path("out").join(name)).unwrap_or_default().lines().map(str::to_owned).collect()
}

#[test]
fn what_still_runs_or_has_ended_well_is_not_begun_a_second_time() {
    let env = LocalRun::with(WAITS);
    let run = env.run();
    let id = env.id();
    killed(&env, &run);
    let again = ["resume", "--mark", "first@a=failed", "--retry-failed"];
    let said = env.refloat(&again);
    said.is(5, "marked attempt 1 as failed, but the host reports that it still runs");
    said.is(5, "when it has ended there: refloat resume");
    env.touch("go");
    until("it ends", || env.out("ended"));
    // its record is written just after it
    let mut last = env.refloat(&["resume", "--retry-failed"]);
    until("its end is known", || {
        let runs = format!("{}{}", last.out, last.err).contains("still runs");
        if runs {
            last = env.refloat(&["resume", "--retry-failed"]);
        }
        !runs
    });
    last.is(5, "the host reports that it succeeded");
    last.is(5, &format!("to continue without it: refloat resume {id} --skip first"));
    assert!(!env.out("second"));
    let done = env.refloat(&["resume", "--skip", "first"]);
    done.is(0, "every other step is done; skipped by ");
    assert!(env.out("second"));
    let report = env.report();
    let starts: Vec<_> = events(&report, "units_started");
    assert_eq!(starts.len(), 2, "{starts:?}");
    assert!(!env.path(".refloat").exists());
}

#[test]
fn what_a_cancelled_step_has_printed_is_kept() {
    let env = LocalRun::with(
        "\n  - { id: first, hosts: a, run: 'echo as far as this; echo $$ >OUT/pid; touch OUT/started; exec sleep 600' }\n",
    );
    let run = env.run();
    env.refloat(&["cancel", "--now", &env.id()]).is(0, "");
    run.end();
    let report = env.report();
    let printed: Vec<&str> = events(&report, "unit_output").iter().filter_map(|event| event["tail"].as_str()).collect();
    assert_eq!(printed, ["as far as this\n"]);
}

#[test]
fn what_cannot_be_asked_now_is_asked_when_its_host_is_back() {
    let env = LocalRun::with(
        "
  - id: first
    hosts: a:b
    tolerate: 1
    undo: none
    why: it only tells
    run: |
      echo begun >>OUT/{{host.name}}
      touch OUT/started
      while [ -d OUT ] && [ ! -e OUT/go ]; do sleep 0.05; done
      echo ended >>OUT/{{host.name}}
  - { id: second, hosts: b, undo: none, why: it only tells, run: echo second >>OUT/b }
",
    );
    let gate = env.path("gate");
    fs::write(&gate, format!("#!/bin/sh\n[ -e {} ] || exit 255\nexec \"$@\"\n", env.path("out/open").display()))
        .expect("a file");
    fs::set_permissions(&gate, fs::Permissions::from_mode(0o755)).expect("a mode");
    let inventory = format!(
        "inventory: test\nhosts: {{ a: {{ connect: {{ via: exec, command: [\"{}\"] }} }}, b: {{ connect: {{ via: local }} }} }}\n",
        gate.display()
    );
    fs::write(env.path("inventory.yaml"), inventory).expect("a file");
    env.touch("open");
    let run = env.run();
    let id = env.id();
    until("both have begun", || lines(&env, "a").len() + lines(&env, "b").len() == 2);
    killed(&env, &run);
    fs::remove_file(env.path("out/open")).expect("closed");
    for _ in 0..2 {
        let said = env.refloat(&["resume"]);
        said.is(5, "the outcome of `first` on a is unknown, and cannot be asked for now: ");
        said.is(5, &format!("when a can be reached: refloat resume {id}"));
    }
    env.touch("open");
    env.touch("go");
    env.refloat(&["resume"]).is(0, "every step is done");
    assert_eq!(lines(&env, "a"), ["begun", "ended"]);
    assert_eq!(lines(&env, "b"), ["begun", "ended", "second"]);
    env.refloat(&["report", "--verify"]).is(0, "");
    assert!(!env.path(".refloat").exists());
}

#[test]
fn an_undo_that_failed_is_not_done_again_without_a_word() {
    let env = LocalRun::with(
        "
  - id: both
    on_failure: undo
    steps:
      - { id: one, hosts: a, run: touch OUT/one, undo: [ { run: 'echo x >>OUT/undone; exit 9' } ] }
      - { id: two, hosts: a, run: exit 3, undo: none, why: it fails }
",
    );
    env.refloat(&["run", "book.yaml", "-i", "inventory.yaml"]).is(5, "by hand, in this order");
    assert_eq!(lines(&env, "undone").len(), 1);
    env.refloat(&["resume"]).is(5, "undoing it failed before, and is not retried automatically");
    assert_eq!(lines(&env, "undone").len(), 1);
    env.refloat(&["resume", "--retry-failed"]);
    assert_eq!(lines(&env, "undone").len(), 2);
}

#[test]
fn what_was_cancelled_stays_so_when_refloat_is_killed_meanwhile() {
    let env = LocalRun::with(
        "
  - id: first
    hosts: a
    run: |
      trap 'touch OUT/asked; until [ -e OUT/go ]; do sleep 0.05; done; exit 0' TERM
      touch OUT/started
      while [ -d OUT ]; do sleep 0.05; done
  - { id: second, hosts: a, run: touch OUT/second }
",
    );
    let run = env.run();
    env.refloat(&["cancel", "--now", &env.id()]).is(0, "");
    until("the step is asked to end", || env.out("asked"));
    killed(&env, &run);
    env.touch("go");
    env.refloat(&["resume"]).is(130, "stopped on the host before it finished");
    assert!(!env.out("second"));
}

#[test]
fn what_two_hosts_give_under_one_name_is_kept_twice() {
    let env =
        LocalRun::with("\n  - { id: get, hosts: 'a:b', download: { path: 'OUT/{{host.name}}.txt', as: copy } }\n");
    let inventory =
        "inventory: test\nhosts: { a: { connect: { via: local } }, b: { connect: { via: exec, command: [env] } } }\n";
    fs::write(env.path("inventory.yaml"), inventory).expect("a file");
    for host in ["a", "b"] {
        fs::write(env.path("out").join(format!("{host}.txt")), format!("from {host}")).expect("a file");
    }
    env.refloat(&["run", "book.yaml", "-i", "inventory.yaml"]).is(0, "");
    env.refloat(&["report", "--verify"]).is(0, "");
    let kept = events(&env.report(), "unit_output").len();
    assert_eq!(kept, 2);
}

#[test]
fn who_can_say_nothing_any_more_still_ends_with_the_right_code() {
    let env = LocalRun::with("\n  - { id: first, hosts: a, run: exit 3 }\n");
    let full = || Stdio::from(fs::File::options().write(true).open("/dev/full").expect("it is there"));
    let line = ["run", "book.yaml", "-i", "inventory.yaml"];
    let status = env.command(&line).stdout(full()).stderr(full()).status().expect("it starts");
    assert_eq!(status.code(), Some(1));
    let status = env.command(&["report", "nothing"]).stdout(full()).stderr(full()).status().expect("it starts");
    assert_eq!(status.code(), Some(6));
}

#[test]
fn what_is_only_asked_for_ends_with_who_asks() {
    let env = LocalRun::with(
        "
  - id: first
    hosts: a
    gather: { long: { command: 'echo $$ >OUT/pid; touch OUT/started; exec sleep 900', timeout: 30m } }
",
    );
    let run = env.run();
    killed(&env, &run);
    env.stopped_on_the_host();
}

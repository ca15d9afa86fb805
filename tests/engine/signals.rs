//! Ctrl-C, a lost terminal and other signals.

use std::fs::{self, OpenOptions};
use std::process::Stdio;

use rustix::process::Signal;
use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};

use crate::actions::over_ssh::inventory;
use crate::support::local_run::{Going, LocalRun, WAITS, events};
use crate::support::sshd::{self, Sshd};
use crate::support::tier;
use crate::support::until;

/// It was left: the journal says so, nothing was stopped on the host, and nothing new began.
fn left(env: &LocalRun, run: Going<'_>) {
    let said = run.end();
    said.is(75, "refloat resume");
    assert_eq!(env.status(), "detached");
    let report = env.report();
    let closed = events(&report, "run_closed");
    assert_eq!(closed.len(), 1);
    assert!(closed[0]["reason"].as_str().expect("a reason").contains("still runs on its host"), "{}", closed[0]);
    assert!(events(&report, "unit_ended").is_empty());
    env.touch("go");
    until("what was started goes on", || env.out("ended"));
    assert!(!env.out("second"));
}

#[test]
fn once_nothing_new_begins() {
    let env = LocalRun::with(WAITS);
    let run = env.run();
    run.signal(Signal::INT);
    run.says("err", "Cancelling after");
    env.touch("go");
    assert_eq!(run.end().code, Some(130));
    assert!(env.out("ended") && !env.out("second"));
}

#[test]
fn twice_it_is_stopped_on_the_host() {
    let env = LocalRun::with(WAITS);
    let run = env.run();
    run.signal(Signal::INT);
    run.says("err", "Cancelling after");
    run.signal(Signal::INT);
    run.says("err", "Stopping the running steps");
    assert_eq!(run.end().code, Some(130));
    assert!(!env.out("ended") && !env.out("second"));
    env.stopped_on_the_host();
}

#[test]
fn a_third_time_it_is_left() {
    let env = LocalRun::with(&WAITS.replace("      echo $$", "      trap '' TERM\n      echo $$"));
    let run = env.run();
    for words in ["Cancelling after", "Stopping the running steps", "Detached"] {
        run.signal(Signal::INT);
        run.says("err", words);
    }
    run.end().is(75, "refloat resume");
    assert_eq!(env.status(), "detached");
    assert!(!env.out("second"));
}

#[test]
fn a_process_that_is_ended_or_loses_its_terminal_leaves_its_run() {
    for signal in [Signal::TERM, Signal::HUP] {
        let env = LocalRun::with(WAITS);
        let run = env.run();
        run.signal(signal);
        left(&env, run);
    }
}

#[test]
fn a_closed_standard_output_stops_nothing() {
    let env = LocalRun::with(WAITS);
    let mut command = env.command(&["run", "book.yaml", "-i", "inventory.yaml"]);
    let (reader, writer) = std::io::pipe().expect("a pipe");
    drop(reader);
    let mut child = command.stdout(writer).stderr(Stdio::null()).spawn().expect("the program starts");
    until("the first step began", || env.out("started"));
    env.touch("go");
    assert_eq!(child.wait().expect("ours").code(), Some(0));
    assert!(env.out("second"));
    assert_eq!(env.status(), "recovered");
}

#[test]
fn a_run_that_was_stopped_for_a_while_goes_on() {
    let env = LocalRun::with(&WAITS.replace("hosts: a\n    run", "hosts: a\n    timeout: 60s\n    run"));
    let run = env.run();
    run.signal(Signal::STOP);
    env.touch("go");
    until("the host went on", || env.out("ended"));
    run.signal(Signal::CONT);
    assert_eq!(run.end().code, Some(0));
    assert!(env.out("second"));
}

/// The lid of a laptop: nobody sees the link die, and nobody is there when the work ends.
#[test]
fn a_run_that_was_stopped_while_its_link_died_goes_on_and_does_nothing_twice() {
    if !tier("sshd", sshd::available()) {
        return;
    }
    let mut server = Sshd::start("");
    let env = LocalRun::with(&WAITS.replace("touch OUT/started", "echo begun >>OUT/begun; touch OUT/started"));
    fs::write(env.path("inventory.yaml"), inventory(&server).replace("far:", "a:")).expect("a file");
    let run = env.run();
    run.signal(Signal::STOP);
    server.kill();
    env.touch("go");
    until("the host went on", || env.out("ended"));
    server.again();
    run.signal(Signal::CONT);
    let said = run.end();
    assert_eq!(said.code, Some(0), "{said:?}");
    assert!(env.out("second") && said.out.contains("a: connection lost"), "{said:?}");
    assert_eq!(fs::read_to_string(env.path("out/begun")).expect("effects"), "begun\n");
}

#[test]
fn a_terminal_that_goes_away_at_a_question_is_no_refusal() {
    let env = LocalRun::with(
        "\n  - { id: sure, confirm: { message: Sure?, type: yes } }\n  - { id: second, hosts: a, run: touch OUT/second }\n",
    );
    let keys = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY | OpenptFlags::CLOEXEC).expect("a terminal");
    grantpt(&keys).expect("ours");
    unlockpt(&keys).expect("open");
    let name = ptsname(&keys, Vec::new()).expect("a name").into_string().expect("a path");
    let screen = OpenOptions::new().read(true).write(true).open(name).expect("the other end");
    // a session of its own, so that it is its own terminal that goes
    let mut command = env.behind(&["setsid", "--ctty"], &["run", "book.yaml", "-i", "inventory.yaml"]);
    let run = env.spawn("run", command.stdin(screen));
    run.says("err", "or no to stop: ");
    drop(command);
    drop(keys);
    let said = run.end();
    assert_eq!(said.code, Some(75), "{said:?}");
    assert_eq!(env.status(), "detached");
    assert!(!env.out("second"));
}

//! Two controllers and one host: the second is refused, or takes over, and then the first can start nothing.

use std::fs;

use rustix::process::Signal;

use crate::support::local_run::{LocalRun, WAITS, events};
use crate::support::until;

impl LocalRun {
    /// Another runbook for the same host.
    fn other(&self) {
        let out = self.path("out").display().to_string();
        let text = format!(
            "runbook: test/other\nrisk: reversible\nsteps:\n  - {{ id: one, hosts: a, run: touch {out}/other }}\n"
        );
        fs::write(self.path("other.yaml"), text).expect("a file");
    }

    fn locked(&self) -> bool {
        self.path(".refloat/lock").exists()
    }
}

const OTHER: [&str; 4] = ["run", "other.yaml", "-i", "inventory.yaml"];

#[test]
fn the_second_controller_is_refused_and_after_a_takeover_the_first_can_start_nothing() {
    let env = LocalRun::with(WAITS);
    env.other();
    let first = env.run();
    let id = env.id();
    let refused = env.refloat(&OTHER);
    refused.is(4, &format!("a is locked by run {id} of "));
    refused.is(4, &format!("--takeover {id}"));
    assert!(!env.out("other") && env.locked());
    env.refloat(&[&OTHER[..], &["--takeover", "01another"]].concat()).is(4, "is locked by run");
    let over = env.refloat(&[&OTHER[..], &["--takeover", &id]].concat());
    over.is(0, &format!("taken over from run {id}: a"));
    assert!(env.out("other"));
    env.touch("go");
    let said = first.end();
    said.is(1, "another run took it over");
    assert!(env.out("ended") && !env.out("second"), "what had begun ends, and nothing begins");
    assert!(!env.path(".refloat").exists());
}

#[test]
fn a_run_that_is_not_ready_keeps_no_lock_and_takes_none_over() {
    let env = LocalRun::with(WAITS);
    env.write("other.yaml", "runbook: test/other\nrisk: reversible\nsteps:\n  - { id: one, hosts: a, run: no-such }\n");
    env.refloat(&OTHER).is(4, "no program no-such");
    assert!(!env.path(".refloat").exists());
    let first = env.run();
    env.refloat(&[&OTHER[..], &["--takeover", &env.id()]].concat()).is(4, "no program no-such");
    env.touch("go");
    first.end().is(0, "every step is done");
}

#[test]
fn a_lock_ends_with_its_run_and_with_nothing_else() {
    let env = LocalRun::with("\n  - { id: one, hosts: a, run: touch OUT/started }\n");
    env.other();
    assert_eq!(env.run().end().code, Some(0));
    assert!(!env.path(".refloat").exists());
    assert_eq!(env.refloat(&OTHER).code, Some(0));
    for signal in [Signal::KILL, Signal::TERM] {
        let env = LocalRun::with(WAITS);
        env.other();
        let run = env.run();
        run.signal(signal);
        run.end();
        let id = env.id();
        env.refloat(&OTHER).is(4, &format!("a is locked by run {id}"));
        env.refloat(&[&OTHER[..], &["--takeover", &id]].concat()).is(0, "taken over");
        env.touch("go");
    }
}

#[test]
fn who_only_looks_locks_nothing_and_is_not_held_up() {
    let env = LocalRun::with(WAITS);
    let out = env.path("out").display().to_string();
    let text = format!(
        "runbook: test/looks\nrisk: read-only\nsteps:\n  - {{ id: look, hosts: a, gather: {{ pid: {{ read: {out}/pid }} }} }}\n"
    );
    fs::write(env.path("other.yaml"), text).expect("a file");
    let run = env.run();
    let looked = env.refloat(&OTHER);
    assert_eq!(looked.code, Some(0), "{looked:?}");
    env.touch("go");
    assert_eq!(run.end().code, Some(0));
    assert_eq!(events(&env.report(), "run_closed").len(), 1);
}

/// `echo` of many shells ends a text at `\\c` and breaks it at `\\n`.
#[test]
fn the_lock_of_a_user_with_a_backslash_holds() {
    for user in [r"CORP\carol", r"CORP\nina", r"CORP\0bob"] {
        let env = LocalRun::with(WAITS);
        env.other();
        let mut command = env.command(&["run", "book.yaml", "-i", "inventory.yaml"]);
        let first = env.spawn("run", command.env_remove("SUDO_USER").env("USER", user));
        until("the first step began", || env.out("started"));
        let id = env.id();
        env.refloat(&OTHER).is(4, &format!("a is locked by run {id} of {user} on"));
        assert!(!env.out("other"));
        env.touch("go");
        assert_eq!(first.end().code, Some(0));
        assert!(!env.path(".refloat").exists());
    }
}

//! A later recovery replaces the duties of an earlier run.

use rustix::process::Signal;

use super::away_and_back;
use crate::support::local_run::LocalRun;
use crate::support::{Capture as _, CommandOutput, until};

const RECOVERY: &str = "risk: destructive\nlock: [other, shop]";
const FENCE: &str = "{ id: fence, hosts: b, reach: later, run: touch OUT/fenced, undo: none, why: a test }";
const CHANGE: &str = "{ id: keep, hosts: b, run: touch OUT/kept, undo: [ { run: rm OUT/kept } ] }";
const BOOK: &str = "book.yaml -i inventory.yaml";

fn write(env: &LocalRun, head: &str, steps: &str) {
    let steps = steps.replace("OUT", &env.path("out").display().to_string());
    env.write("book.yaml", &format!("runbook: test/recover\n{head}\nsteps: [ {steps} ]\n"));
}

fn run(env: &LocalRun, head: &str, steps: &str) -> CommandOutput {
    write(env, head, steps);
    env.agreed(BOOK).capture()
}

/// A run that owes `b` a fence, and its ID.
fn owing() -> (LocalRun, String) {
    let env = away_and_back(" []");
    run(&env, "risk: destructive\nlock: shop", FENCE).is(0, "b/fence");
    let id = env.id();
    (env, id)
}

fn is_listed(env: &LocalRun, id: &str) -> bool {
    env.refloat(&["duty", "--output", "json"]).out.contains(id)
}

#[test]
fn a_change_of_the_host_replaces_its_duty() {
    let (env, first) = owing();
    env.touch("b-is-there");
    run(&env, RECOVERY, CHANGE).is(0, "");
    let said = format!("b/fence: replaced by run {}", env.id());
    assert!(!is_listed(&env, &first));
    env.refloat(&["duty", &first]).is(0, &said);
    env.refloat(&["duty", &first, "b"]).is(0, &said);
    assert!(!env.out("fenced"));
    env.refloat(&["report", &first]).is(0, "closed without being done: b/fence");
    env.refloat(&["report", &first, "--verify"]).is(0, "");
}

#[test]
fn a_duty_of_the_later_run_replaces_the_earlier_one() {
    let (env, first) = owing();
    run(&env, RECOVERY, FENCE).is(0, "b/fence");
    assert!(!is_listed(&env, &first) && is_listed(&env, &env.id()));
}

#[test]
fn a_refused_run_replaces_nothing() {
    let (env, first) = owing();
    run(&env, RECOVERY, &format!("{FENCE}, {{ id: never, hosts: a, require: {{ path: /nowhere }} }}")).is(4, "");
    assert!(is_listed(&env, &first));
}

#[test]
fn other_runs_leave_the_duty_open() {
    let (env, first) = owing();
    env.touch("b-is-there");
    let undone = format!("{CHANGE}, {{ id: fails, hosts: a, run: 'false', undo: none, why: a test }}");
    for (head, steps, exit) in [
        ("risk: reversible\nlock: shop", CHANGE, 0),
        ("risk: destructive\nlock: other", CHANGE, 0),
        (RECOVERY, &CHANGE.replace("hosts: b", "hosts: a"), 0),
        (RECOVERY, "{ id: look, hosts: b, gather: { name: { command: echo } } }", 0),
        (&format!("{RECOVERY}\non_failure: undo"), &undone, 1),
    ] {
        run(&env, head, steps).is(exit, "");
        assert!(is_listed(&env, &first), "{head}: {steps}");
    }
    write(&env, RECOVERY, CHANGE);
    env.refloat(&["check", "book.yaml", "-i", "inventory.yaml"]).is(0, "");
    env.write("staging.yaml", &env.read("inventory.yaml").replace("inventory: test", "inventory: staging"));
    env.agreed("book.yaml -i staging.yaml").capture().is(0, "");
    env.refloat(&["duty", &first]).is(0, "b/fence: done");
}

#[test]
fn an_undo_of_the_later_run_gives_the_duty_back() {
    let (env, first) = owing();
    env.touch("b-is-there");
    run(&env, RECOVERY, CHANGE).is(0, "");
    assert!(!is_listed(&env, &first));
    let plan = env.report()["events"][0]["plan"].as_str().expect("a digest").to_owned();
    env.refloat(&["undo", &env.id(), "--confirm", &format!("undo@{plan}")]).is(0, "");
    assert!(is_listed(&env, &first));
    env.refloat(&["duty", &first]).is(0, "b/fence: done");
    env.refloat(&["report", &first]).is(0, "every step is done");
}

#[test]
fn a_later_run_that_was_killed_replaces_the_duty_too() {
    let (env, first) = owing();
    env.touch("b-is-there");
    let waits = "touch OUT/started; while [ -d OUT ] && [ ! -e OUT/go ]; do sleep 0.05; done";
    write(&env, RECOVERY, &format!("{CHANGE}, {{ id: waits, hosts: a, run: '{waits}', undo: none, why: a test }}"));
    let going = env.spawn("run", &mut env.agreed(BOOK));
    until("the last step began", || env.out("started"));
    going.signal(Signal::KILL);
    going.end();
    env.touch("go");
    env.refloat(&["duty", &first]).is(0, &format!("b/fence: replaced by run {}", env.id()));
    assert!(!env.out("fenced") && !is_listed(&env, &first));
}

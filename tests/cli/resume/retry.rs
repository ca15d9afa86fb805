//! A retry after an undo judges each step anew that describes a state, and repeats no command whose effect stands.

use crate::cli::undo::restarts::env;
use crate::support::TestEnv;

const RUN: &str = "run r.yaml -i i.yaml";
const DRAIN: &str = "{ id: drain, file: { path: HERE/mode, content: drained } }";
/// Something else puts the host back meanwhile.
const WORK: &str = "{ id: work, run: 'echo x >>HERE/worked; printf serving >HERE/mode', undo: none, why: a test }";
const SERVE: &str = "{ id: serve, file: { path: HERE/mode, content: serving } }";
const ANNOUNCE: &str = "{ id: announce, run: test -e HERE/mended, undo: none, why: a test }";

fn group(serve: &str) -> String {
    format!("{{ id: all, on_failure: undo, steps: [ {DRAIN}, {WORK}, {serve}, {ANNOUNCE} ] }}")
}

fn retry(env: &TestEnv) {
    env.write("mode", "serving");
    env.ends(1, RUN);
    env.write("mended", "");
    env.ends(0, "resume --retry-failed");
    assert_eq!((&*env.read("mode"), &*env.read("worked")), ("serving", "x\n"));
}

#[test]
fn step_that_had_nothing_to_do_is_judged_anew() {
    let done = "done_when: { command: grep serving HERE/mode }";
    let command = "run: printf serving >HERE/mode, undo: none, why: a test";
    let by_command = format!("{{ id: serve, {command}, {done} }}");
    let by_group = format!("{{ id: back, hosts: a, {done}, steps: [ {{ id: serve, {command} }} ] }}");
    for serve in [SERVE, &by_command, &by_group, &format!("{{ id: back, steps: [ {SERVE} ] }}")] {
        retry(&env(&group(serve)));
    }
}

#[test]
fn undo_of_the_whole_run_counts_too() {
    let env = env(&[DRAIN, WORK, SERVE, ANNOUNCE].join(", "));
    env.write("r.yaml", &format!("on_failure: undo\n{}", env.read("r.yaml")));
    retry(&env);
}

#[test]
fn skipped_step_stays_skipped() {
    let fails = "{ id: serve, run: exit 3, undo: none, why: a test }";
    let env = env(&group(fails));
    env.write("mode", "serving");
    env.ends(1, RUN);
    env.ends(1, "resume --skip all/serve").is(1, "announce");
    env.write("mended", "");
    env.ends(0, "resume --retry-failed");
}

#[test]
fn guard_between_redone_steps_is_asked_again() {
    let healthy = "{ id: healthy, require: { path: HERE/key } }";
    let env = env(&format!("{{ id: all, on_failure: undo, steps: [ {DRAIN}, {healthy}, {SERVE}, {ANNOUNCE} ] }}"));
    env.ends(1, RUN);
    env.write("mended", "");
    std::fs::remove_file(env.path("key")).expect("a file");
    env.ends(1, "resume --retry-failed").is(1, "at all/healthy");
}

#[test]
fn undo_with_nothing_to_take_back_counts_too() {
    let env = env(&format!("{{ id: all, on_failure: undo, steps: [ {SERVE}, {ANNOUNCE} ] }}"));
    env.write("mode", "serving");
    env.ends(1, RUN);
    env.write("mended", "");
    env.write("mode", "drained");
    env.ends(0, "resume --retry-failed");
    assert_eq!(env.read("mode"), "serving");
}

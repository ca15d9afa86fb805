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
    let (done, command) =
        ("done_when: { command: grep serving HERE/mode }", "run: printf serving >HERE/mode, undo: none, why: a test");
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

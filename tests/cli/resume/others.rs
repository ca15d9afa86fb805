//! Changes by Puppet or a colleague during a run, or before its resume.

use crate::cli::undo::restarts::env;

const RUN: &str = "run r.yaml -i i.yaml";
const STOP: &str = "{ id: stop, service: { name: web, state: stopped, check_stopped: true, check_start: false } }";
const START: &str = "{ id: start, service: { name: web, state: started } }";
const PUPPET: &str = "{ id: puppet, run: systemctl start web, undo: none, why: a test }";
const WRITE: &str = "{ id: write, file: { path: HERE/cert, content: new } }";
const HALTS: &str = "{ id: halts, require: { path: HERE/go } }";
const SYMPTOM: &str = "{ id: down, symptom: { path: HERE/mended, that: not result.exists } }";

#[test]
fn started_service_needs_new_run() {
    let env = env(&format!("{{ id: all, hosts: a, rolling: 1, steps: [ {STOP}, {PUPPET}, {WRITE} ] }}"));
    let said = env.ends(1, RUN).all();
    assert!(said.contains("something has started web") && !said.contains("refloat resume"), "{said}");
    assert_eq!((env.read("cert"), env.read("active")), ("old".into(), "active\n".into()));
    env.write("active", "inactive");
    env.ends(2, "resume --retry-failed");
}

#[test]
fn resume_sees_started_service() {
    let env = env(&format!("{STOP}, {HALTS}, {WRITE}"));
    env.ends(1, RUN);
    env.write("go", "");
    env.write("active", "active");
    env.ends(1, "resume").is(1, "something has started web");
}

#[test]
fn resume_names_the_service_that_has_made_its_data_anew() {
    let aside = "{ id: aside, move: { from: HERE/data, to: HERE/aside }, timeout: 2s, \
                 done_when: { path: HERE/data, that: not result.exists }, verify: { path: HERE/go } }";
    let env = env(&format!("{STOP}, {aside}"));
    env.write("data", "old");
    env.ends(1, RUN);
    for (name, text) in [("go", ""), ("active", "active"), ("data", "new")] {
        env.write(name, text);
    }
    env.ends(1, "resume --retry-failed").is(1, "something has started web");
    assert_eq!(env.read("aside"), "old");
}

#[test]
fn stop_guards_until_start_or_end_of_group() {
    for steps in [format!("{STOP}, {PUPPET}, {START}"), format!("{{ id: all, steps: [ {STOP}, {PUPPET} ] }}")] {
        let env = env(&format!("{steps}, {WRITE}"));
        env.ends(0, RUN);
        assert_eq!(env.read("cert"), "new");
    }
}

#[test]
fn undo_moves_nothing_under_started_service() {
    let aside = "{ id: aside, move: { from: HERE/data, to: HERE/aside } }";
    let env = env(&format!("{{ id: all, on_failure: undo, steps: [ {STOP}, {aside}, {PUPPET}, {WRITE} ] }}"));
    env.write("data", "");
    env.ends(5, RUN).is(5, "must be stopped first");
    assert!(env.path("aside").exists());
}

#[test]
fn plain_resume_does_not_go_on_without_undone_work() {
    let later = "{ id: later, file: { path: HERE/later, content: new } }";
    for last in [String::new(), format!(", {later}")] {
        let env = env(&format!("{{ id: all, on_failure: undo, steps: [ {WRITE}, {HALTS}{last} ] }}"));
        env.ends(1, RUN);
        env.write("go", "");
        for _ in 0..2 {
            env.ends(1, "resume").is(1, "`all/write` was undone");
        }
        assert!(!env.path("later").exists());
        env.ends(0, "resume --retry-failed");
        assert_eq!(env.read("cert"), "new");
    }
}

#[test]
fn plain_resume_needs_the_undone_work_of_a_host_that_has_left_another_group() {
    let tolerated = "{ id: other, hosts: a, tolerate: 1, steps: [ { id: fails, require: { path: HERE/never } } ] }";
    let env = env(&format!("{tolerated}, {{ id: all, on_failure: undo, steps: [ {WRITE}, {HALTS} ] }}"));
    env.ends(1, RUN);
    env.write("go", "");
    env.ends(1, "resume").is(1, "`all/write` was undone");
}

#[test]
fn resume_sees_ended_outage() {
    let env = env(&format!("{SYMPTOM}, {{ id: all, on_failure: undo, steps: [ {WRITE}, {HALTS} ] }}"));
    env.ends(1, RUN);
    env.write("go", "");
    env.write("mended", "");
    env.ends(1, "resume --retry-failed").is(1, "has ended or changed");
    assert_eq!(env.read("cert"), "old");
    env.ends(0, "resume --skip down");
}

#[test]
fn own_change_may_end_symptom() {
    let env = env(&format!("{SYMPTOM}, {{ id: mend, file: {{ path: HERE/mended, content: x }} }}, {HALTS}, {WRITE}"));
    env.ends(1, RUN);
    env.write("go", "");
    env.ends(0, "resume");
}

#[test]
fn resume_stops_at_unknown_symptom() {
    let symptom = "{ id: down, symptom: { read: HERE/leaders, parse: int, that: result.value == 0 } }";
    let env = env(&format!("{symptom}, {{ id: all, on_failure: undo, steps: [ {WRITE}, {HALTS} ] }}"));
    env.write("leaders", "0");
    env.ends(1, RUN);
    env.write("go", "");
    env.write("leaders", "timeout");
    env.ends(1, "resume --retry-failed").is(1, "may have ended");
    assert_eq!(env.read("cert"), "old");
}

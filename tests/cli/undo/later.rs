//! An undo that comes later: other runs have ended meanwhile, and the world has moved on.

use std::fs;

use super::restarts::env;
use crate::cli::resume::recheck::answer;

const RUN: &str = "run r.yaml -i i.yaml";
const HEALTHY: &str = "{ id: healthy, require: { path: HERE/healthy } }";
const CERT: &str = "{ id: cert, file: { path: HERE/cert, content: new } }";
const STOP: &str = "{ id: stop, service: { name: web, state: stopped, check_stopped: true, check_start: false } }";
const ASIDE: &str = "{ id: aside, move: { from: HERE/data, to: HERE/old } }";

#[test]
fn unrelated_run_takes_no_undo_away() {
    let env = env(&format!("{CERT}, {{ id: tidy, directory: {{ path: HERE/tree, state: absent, recursive: true }} }}"));
    env.write("tree/file", "data");
    env.ends(0, RUN);
    let motd = env.path("motd").display().to_string();
    let steps = format!("steps: [ {{ id: motd, hosts: a, file: {{ path: {motd}, content: x }} }} ]");
    env.write("other.yaml", &format!("runbook: web/motd\nrisk: reversible\n{steps}\n"));
    env.ends(0, "run other.yaml -i i.yaml");
    env.ends(0, "undo @2 --yes");
    assert_eq!([env.read("cert"), env.read("tree/file"), env.read("motd")], ["old", "data", "x"]);
}

#[test]
fn broken_guard_needs_its_own_answer() {
    let env = env(&format!("{HEALTHY}, {CERT}"));
    env.write("healthy", "");
    env.ends(0, RUN);
    fs::remove_file(env.path("healthy")).expect("a file");
    let said = env.ends(4, "undo @1 --yes");
    assert!(said.all().contains("`healthy` no longer holds") && env.read("cert") == "new", "{said:?}");
    env.ends(0, &format!("undo @1 {}", answer(&said)));
    assert_eq!(env.read("cert"), "old");
}

#[test]
fn guard_of_a_stage_that_is_over_asks_nothing() {
    let env =
        env(&format!("{HEALTHY}, {{ id: drain, run: rm HERE/healthy, undo: [ {{ run: touch HERE/healthy }} ] }}"));
    env.write("healthy", "");
    env.ends(0, RUN);
    env.ends(0, "undo @1 --yes");
    assert!(env.path("healthy").exists());
}

#[test]
fn unfinished_run_is_undone_whatever_its_guards_say() {
    let env = env(&format!("{HEALTHY}, {CERT}, {{ id: proof, require: {{ path: HERE/never }} }}"));
    env.write("healthy", "");
    env.ends(1, RUN);
    fs::remove_file(env.path("healthy")).expect("a file");
    env.ends(0, "undo @1 --yes");
    assert_eq!(env.read("cert"), "old");
}

#[test]
fn new_data_of_a_stopped_service_is_set_aside() {
    let env = env(&format!("{STOP}, {ASIDE}"));
    env.write("data/rows", "old");
    env.ends(0, RUN);
    env.write("data/rows", "empty");
    env.ends(0, "undo @1 --yes");
    let names = fs::read_dir(env.root()).expect("a folder").map(|entry| entry.expect("a file").file_name());
    let aside = names.filter_map(|name| name.into_string().ok()).find(|name| name.starts_with("data.undone-"));
    assert_eq!([env.read("data/rows"), env.read(&format!("{}/rows", aside.expect("it is kept")))], ["old", "empty"]);
}

#[test]
fn file_of_a_colleague_stays_in_its_place() {
    let env = env(ASIDE);
    env.write("data", "old");
    env.ends(0, RUN);
    env.write("data", "theirs");
    env.ends(5, "undo @1 --yes").is(5, "both ");
    assert_eq!([env.read("data"), env.read("old")], ["theirs", "old"]);
}

#[test]
fn check_finds_an_undo_in_a_folder_that_others_can_write() {
    let undos = ["file: { path: HERE/spool/dump, state: absent }", "link: { path: HERE/spool/dump, to: old }"];
    for undo in undos {
        let dump = format!("{{ id: dump, run: touch HERE/spool/dump, undo: [ {{ {undo} }} ] }}");
        let closes = "{ id: close, directory: { path: HERE/spool, mode: '0755' } }";
        for (steps, is_ready) in [(dump.clone(), false), (format!("{closes}, {dump}"), true)] {
            let env = env(&steps);
            env.mkdir("spool");
            env.chmod("spool", 0o1777);
            let said = env.refloat(&["check", "r.yaml", "-i", "i.yaml"]);
            assert_eq!(said.success(), is_ready, "{said:?}");
            assert!(is_ready || said.all().contains("for its undo: others can write"), "{said:?}");
        }
    }
}

//! An undo leaves the old state in force: a service reads its files again once they are restored.

use crate::support::{Capture as _, TestEnv};

/// A service manager whose service copies its two files into `served` at each start and reload.
const SYSTEMCTL: &str = r#"#!/bin/sh
cd "${0%/*}/.." || exit
case $1 in
show) printf 'LoadState=loaded\nActiveState=%s\nMainPID=%s\nUnitFileState=enabled\n' "$(cat active)" "$(wc -c <orders)"; exit;;
stop) echo inactive >active;;
start|restart|reload) echo active >active; cat key cert >served;;
*) exit 0;;
esac
echo "$1" >>orders
"#;

const KEY: &str = "{ id: key, file: { path: HERE/key, content: \"key \" } }";
const CERT: &str = "{ id: cert, file: { path: HERE/cert, content: new } }";
const FAILS: &str = "{ id: proof, require: { path: HERE/accepted } }";

/// A renewal that keeps its key, and writes a new certificate.
pub fn env(steps: &str) -> TestEnv {
    let env = TestEnv::new().with_home().with_state().with_control();
    let here = env.root().display().to_string();
    let files =
        [("key", "key "), ("cert", "old"), ("active", "active"), ("orders", "-\n"), ("bin/systemctl", SYSTEMCTL)];
    for (name, text) in files {
        env.write(name, text);
    }
    env.chmod("bin/systemctl", 0o755);
    let connect = format!("{{ via: local, service_manager: systemd, path: '{here}/bin:/usr/bin:/bin' }}");
    env.write("i.yaml", &format!("inventory: test\nhosts: {{ a: {{ connect: {connect} }} }}\n"));
    let book = format!("runbook: web/renew\nrisk: reversible\ndefaults: {{ hosts: a }}\nsteps: [ {steps} ]\n");
    env.write("r.yaml", &book.replace("HERE", &here));
    env
}

fn service(state: &str) -> String {
    format!("{{ id: load, service: {{ name: web, state: {state} }} }}")
}

#[test]
fn restart_is_repeated_after_the_files_are_restored() {
    let by_command = "{ id: load, run: systemctl reload web, undo: again }".to_owned();
    for (load, order) in [(service("restarted"), "restart"), (service("reloaded"), "reload"), (by_command, "reload")] {
        let env = env(&format!("{{ id: all, on_failure: undo, steps: [ {KEY}, {CERT}, {load}, {FAILS} ] }}"));
        env.ends(1, "run r.yaml -i i.yaml").is(1, "cert, load undone on a");
        assert_eq!((env.read("served"), env.read("orders")), ("key old".to_owned(), format!("-\n{order}\n{order}\n")));
    }
}

#[test]
fn restart_that_was_undone_first_is_repeated_too() {
    let env = env(&format!("{CERT}, {{ id: all, on_failure: undo, steps: [ {}, {FAILS} ] }}", service("restarted")));
    env.ends(1, "run r.yaml -i i.yaml");
    assert_eq!(env.read("served"), "key new");
    env.ends(0, "undo @1 --yes");
    assert_eq!((&*env.read("served"), &*env.read("orders")), ("key old", "-\nrestart\nrestart\n"));
}

#[test]
fn stop_and_start_are_undone_like_a_restart() {
    let env = env(&format!("{CERT}, {}, {}", service("stopped").replace("load", "halt"), service("started")));
    env.ends(0, "run r.yaml -i i.yaml");
    env.ends(0, "undo @1 --yes");
    assert_eq!((&*env.read("served"), &*env.read("orders")), ("key old", "-\nstop\nstart\nstop\nstart\n"));
}

#[test]
fn reload_by_a_command_is_not_called_needless() {
    let load = "{ id: load, run: systemctl reload web, undo: none, why: A test. }";
    let env = env(&format!("{{ id: all, on_failure: undo, steps: [ {CERT}, {load}, {FAILS} ] }}"));
    env.ends(1, "run r.yaml -i i.yaml").is(1, "load on a not undone");
}

#[test]
fn service_that_was_stopped_stays_stopped() {
    let env = env(&format!("{CERT}, {}", service("restarted")));
    env.write("active", "inactive");
    env.ends(0, "run r.yaml -i i.yaml");
    env.ends(0, "undo @1 --yes");
    assert_eq!((&*env.read("cert"), &*env.read("orders")), ("old", "-\nrestart\nstop\n"));
}

#[test]
fn summary_tells_a_needless_undo_from_a_missing_one() {
    let load = "{ id: load, service: { name: web, state: reloaded }, undo: none, why: A test. }";
    let reloads = |file: &str| file.replace("} }", "}, undo: [ auto, { service: { name: web, state: reloaded } } ] }");
    for (files, wanted, served) in [
        (format!("{KEY}, {}", reloads(CERT)), "load on a needed no undo", "key old"),
        (format!("{}, {CERT}", reloads(KEY)), "load on a not undone", "key new"),
    ] {
        let env = env(&format!("{{ id: all, on_failure: undo, steps: [ {files}, {load}, {FAILS} ] }}"));
        let allowed = "# refloat: allow(undo-unread) the summary is to show it\nsteps:";
        env.write("r.yaml", &env.read("r.yaml").replacen("steps:", allowed, 1));
        env.ends(1, "run r.yaml -i i.yaml").is(1, wanted);
        assert_eq!(env.read("served"), served);
    }
}

#[test]
fn new_run_names_the_one_that_failed_halfway() {
    let env = env(&format!("{CERT}, {FAILS}"));
    let warns = || env.line("run r.yaml -i i.yaml").capture().all().contains("stopped halfway (failed)");
    assert!(!warns());
    let listed = env.ends(0, "runs --output json").out;
    let said = env.line("run r.yaml -i i.yaml").capture().all();
    let (_, rest) = said.split_once("to do that instead: refloat resume ").unwrap_or_else(|| panic!("{said}"));
    assert!(listed.contains(rest.split(' ').next().expect("an ID")), "{said}");
    env.write("accepted", "");
    assert!(warns() && !warns());
}

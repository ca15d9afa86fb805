//! A cancelled check starts no further runbook, and every output says so.

use std::fs;

use rustix::process::Signal;
use serde_json::Value;

use crate::support::local_run::LocalRun;
use crate::support::until;

/// The first runbook is looked at until somebody lets it go on; the second would be ready at once.
fn env() -> LocalRun {
    let wait = "touch OUT/started; while [ -d OUT ] && [ ! -e OUT/go ]; do sleep 0.05; done; [ -e OUT/well ]";
    let env = LocalRun::with(&format!("\n  - {{ id: waits, hosts: a, require: {{ command: '{wait}' }} }}\n"));
    let other = "runbook: test/other\nrisk: read-only\nsteps: [ { id: is, hosts: a, require: { path: /etc } } ]\n";
    fs::write(env.path("other.yaml"), other).expect("a file");
    env
}

const CHECK: [&str; 5] = ["check", "book.yaml", "other.yaml", "-i", "inventory.yaml"];

#[test]
fn a_check_that_is_ended_calls_nothing_ready_that_it_did_not_look_at() {
    for signal in [Signal::TERM, Signal::INT, Signal::HUP] {
        let env = env();
        let more = ["--output", "json", "--textfile", "x.prom", "--junit", "x.xml", "--notify", "cat >>told"];
        // it was not well the last time, so that nothing in the way would be news
        env.touch("go");
        assert_eq!(env.refloat(&[&CHECK[..], &more].concat()).code, Some(1));
        for name in ["out/go", "out/started", "x.prom", "x.xml"] {
            fs::remove_file(env.path(name)).expect("a file");
        }
        let check = env.spawn("check", &mut env.command(&[&CHECK[..], &more].concat()));
        until("it looks", || env.out("started"));
        check.signal(signal);
        if signal == Signal::INT {
            check.says("err", "Cancelling after");
            check.signal(signal);
        }
        let said = check.end();
        said.is(130, "Not checked, because the check was cancelled: test/other");
        let document: Value = serde_json::from_str(&said.out).unwrap_or_else(|error| panic!("{error}: {said:?}"));
        assert_eq!((&document["ready"], &document["exit"]), (&Value::from(false), &Value::from(130)), "{document:#}");
        let first = &document["checks"][0];
        let second = &document["checks"][1];
        assert_eq!((&first["check"]["ready"], &second["check"]), (&Value::Null, &Value::Null), "{document:#}");
        assert_eq!(second["exit"], 130);
        let metrics = crate::support::without_inventory(&fs::read_to_string(env.path("x.prom")).expect("metrics"));
        for name in ["test/talk", "test/other"] {
            assert!(metrics.contains(&format!("refloat_check_ready{{runbook=\"{name}\"}} 0\n")), "{metrics}");
        }
        assert!(!metrics.contains("refloat_check_last_run_timestamp_seconds{"), "{metrics}");
        let junit = fs::read_to_string(env.path("x.xml")).expect("JUnit");
        assert_eq!(junit.matches("<error ").count(), 2, "{junit}");
        let told = fs::read_to_string(env.path("told")).expect("the first change");
        assert_eq!(told.lines().count(), 1, "what was not looked at has not changed: {told}");
        let runs: Value = serde_json::from_str(&env.refloat(&["runs", "--output", "json"]).out).expect("JSON");
        assert_eq!(runs.as_array().map(Vec::len), Some(3), "{runs:#}");
        env.touch("go");
    }
}

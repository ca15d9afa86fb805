//! Dry runs of the shipped runbooks reach the end with exactly the documented unknowns, and change nothing. The rolling restart
//! uses a real nginx and haproxy. The drills check the other runbooks.

use std::collections::BTreeSet;

use refloat::lab::LabSpec;
use serde_json::Value;

use super::touch::{PICTURE, strace_is_here, traced, untouched};
use crate::support::controller::{Controller, project};
use crate::support::lab::{TestLab, web};
use crate::support::until;

/// What a check of a runbook says for programs.
fn check(env: &Controller, inventory: &str, runbook: &str, more: &[&str]) -> Value {
    let runbook = project(runbook);
    let said = env.refloat(&[&["check", "--output", "json", "-i", inventory, &runbook], more].concat());
    let document: Value = serde_json::from_str(&said.out).unwrap_or_else(|error| panic!("{error}: {said:?}"));
    let check = document["checks"][0]["check"].clone();
    assert_eq!((said.code, &check["verdict"]), (Some(0), &Value::from("ready")), "{}\n{check:#}", said.err);
    check
}

/// Every step that is unknown, and until which.
fn unknown(check: &Value) -> BTreeSet<String> {
    let all = check["foreseen"].as_array().expect("forecasts").iter();
    let open = all.filter(|one| one["foreseen"]["forecast"] == "unknown_until");
    open.map(|one| format!("{} {}", one["step"], one["foreseen"]["step"]).replace('"', "")).collect()
}

fn of<'c>(check: &'c Value, step: &str) -> Vec<&'c Value> {
    let all = check["foreseen"].as_array().expect("forecasts").iter();
    all.filter(|one| one["step"] == step).map(|one| &one["foreseen"]).collect()
}

fn set(all: &[&str]) -> BTreeSet<String> {
    all.iter().map(|&one| one.to_owned()).collect()
}

#[test]
#[ignore = "needs a lab"]
fn a_rolling_restart_is_known_but_for_what_each_restart_leads_to() {
    if !strace_is_here() || !web() {
        return;
    }
    let lab = TestLab::up(LabSpec::built_in("web", 3));
    let env = Controller::at(&lab);
    let serves = "echo 'show servers state web' | socat stdio /run/haproxy/admin.sock | grep -c ' web-.* 2 0 '";
    until("all serve", || lab.try_say("lb-1", serves).1 == "3" && lab.try_say("lb-2", serves).1 == "3");
    let hosts = ["web-01", "web-02", "web-03", "lb-1", "lb-2"];
    let pictures = || hosts.map(|host| lab.say(host, PICTURE));
    let before = pictures();
    let traces = traced(&lab, &env.path(""), &hosts);
    let release = ["-p", "release=/srv/web/releases/2"];
    let check = check(&env, &env.inventory(), "runbooks/web/rolling-restart.yaml", &release);
    untouched(traces, &hosts);
    assert_eq!(pictures(), before);
    assert_eq!(unknown(&check), set(&["roll/idle drain", "roll/healthy restart", "all-up back"]), "{check:#}");
    let drain = of(&check, "roll/drain");
    assert_eq!(drain.len(), 6, "for each host on each balancer: {drain:#?}");
    assert_eq!(drain[0]["command"], "echo \"set server web/web-01 state drain\" | socat stdio /run/haproxy/admin.sock");
    for switch in of(&check, "roll/switch") {
        assert!(
            switch["diff"].as_str().is_some_and(|diff| diff.contains("/srv/web/releases/2, now releases/1")),
            "{switch:#}"
        );
    }
    assert_eq!((lab.say("lb-1", serves), lab.say("lb-2", serves)), ("3".to_owned(), "3".to_owned()));
}

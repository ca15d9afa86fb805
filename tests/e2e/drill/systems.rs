//! The drills of etcd, Nomad, PostgreSQL and Vault, on the real programs. Each commit runs the main outage of every
//! runbook that changes hosts. `make drills` runs all variants, and `make outages` the generated outages.

use std::fs;
use std::path::{Path, PathBuf};

use refloat::lab::Kit;
use serde_json::{Value, json};

use super::Range;
use crate::support::controller::project;
use crate::support::lab::{machine, systemd};
use crate::support::tier;

/// The folders whose drills other tests run: `project.rs` and `web.rs`.
const DRILLED_ELSEWHERE: [&str; 2] = ["consul", "web"];
/// Pods are no hosts of a lab. `recovery/pods.rs` runs this one on a real API server and real Consul.
const RUN_IN_PODS: &str = "consul/kubernetes-quorum-loss";

fn yaml(file: &Path) -> Value {
    serde_yaml::from_str(&fs::read_to_string(file).unwrap_or_default()).unwrap_or_default()
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    let mut all: Vec<PathBuf> = fs::read_dir(folder).into_iter().flatten().flatten().map(|one| one.path()).collect();
    all.sort();
    all
}

/// The runbooks in a folder that change hosts: their names, and the files that should be their drills.
fn changing(folder: &Path) -> Vec<(String, PathBuf)> {
    let book = |file: PathBuf| {
        let text = yaml(&file);
        let changes = text["steps"].is_array() && text["risk"] != "read-only";
        Some((text["runbook"].as_str().filter(|_| changes)?.to_owned(), file.with_extension("drill.yaml")))
    };
    entries(folder).into_iter().filter_map(book).collect()
}

/// The runbooks below a folder that change hosts, and that no test runs to their end against the real program.
fn undrilled(runbooks: &Path) -> Vec<String> {
    let mut found = Vec::new();
    for folder in entries(runbooks) {
        let is_run = SYSTEMS.iter().chain(&DRILLED_ELSEWHERE).any(|system| folder.ends_with(system));
        for (name, file) in changing(&folder) {
            let drill = yaml(&file);
            let is_real = drill["lab"]["kit"].as_str().is_some_and(|kit| kit != "bare");
            let recovers = drill["runbook"] == *name && drill["expect"]["outcome"] == "ok";
            if !(is_run && is_real && recovers || name == RUN_IN_PODS) {
                found.push(name);
            }
        }
    }
    found
}

#[test]
fn every_changing_runbook_is_drilled() {
    assert_eq!(undrilled(Path::new(&project("runbooks"))), [""; 0], "write NAME.drill.yaml beside each");
}

#[test]
fn a_drill_must_be_real_recover_and_run() {
    let range = Range::new();
    for (name, kit, outcome) in [
        ("etcd/good", "etcd", "ok"),
        ("etcd/none", "", ""),
        ("etcd/played", "bare", "ok"),
        ("etcd/refused", "etcd", "refused"),
        ("redis/never-run", "redis", "ok"),
    ] {
        range
            .write(&format!("{name}.yaml"), &json!({ "runbook": name, "risk": "reversible", "steps": [] }).to_string());
        let drill = json!({ "runbook": name, "lab": { "kit": kit }, "expect": { "outcome": outcome } });
        if !kit.is_empty() {
            range.write(&format!("{name}.drill.yaml"), &drill.to_string());
        }
    }
    assert_eq!(undrilled(&range.path("texts")), ["etcd/none", "etcd/played", "etcd/refused", "redis/never-run"]);
}

fn recovers(system: &str) {
    let missing = Kit::built_in(system).missing(&machine());
    if !systemd() || !tier(system, if missing.is_empty() { Ok(()) } else { Err(format!("{missing:?}")) }) {
        return;
    }
    let drills = changing(Path::new(&project(&format!("runbooks/{system}"))));
    assert!(!drills.is_empty(), "no runbook changes hosts");
    for (name, file) in drills {
        let (said, seen) = Range::new().drill(&file.display().to_string(), "main");
        assert_eq!((said.code, &seen["unmet"]), (Some(0), &json!([])), "{name}: {}", said.err);
        assert_eq!(seen["verdict"], "recovered", "{name}");
    }
}

macro_rules! systems {
    ($($system:ident),*) => {
        const SYSTEMS: &[&str] = &[$(stringify!($system)),*];

        $(#[test] fn $system() { recovers(stringify!($system)); })*
    };
}

systems!(etcd, nomad, postgres, vault);

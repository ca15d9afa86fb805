//! The drills of etcd, Nomad, PostgreSQL and Vault, on the real programs. The gate runs the main recovery of each system.
//! `make drills` runs all, and `make outages` the generated outages.

use std::fs;
use std::path::{Path, PathBuf};

use refloat::lab::Kit;
use refloat::project::companion;
use serde_json::{Value, json};

use super::{Labs, Range};
use crate::support::controller::project;
use crate::support::lab::{machine, systemd};
use crate::support::{TestEnv, tier, until};

/// The folders whose drills other tests run: `project.rs` and `web.rs`.
const DRILLED_ELSEWHERE: [&str; 2] = ["consul", "web"];
/// A drill has no inventory of pods, and no terminal. `recovery/pods.rs` and `cli/examples.rs` run these on the real programs.
const RUN_BY_TESTS: [&str; 2] = ["consul/kubernetes-quorum-loss", "examples/replace-resource"];

fn yaml(file: &Path) -> Value {
    serde_yaml::from_str(&fs::read_to_string(file).unwrap_or_default()).unwrap_or_default()
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    let mut all: Vec<PathBuf> = fs::read_dir(folder).into_iter().flatten().flatten().map(|one| one.path()).collect();
    all.sort();
    all
}

/// The runbooks in a folder that change hosts: their names, and their drills; an empty path for none.
fn changing(folder: &Path) -> Vec<(String, PathBuf)> {
    let book = |file: PathBuf| {
        let text = yaml(&file);
        let changes = text["steps"].is_array() && text["risk"] != "read-only";
        let drill = companion(&file, "drill.yaml").unwrap_or_default();
        if !changes {
            return None;
        }
        Some((text["runbook"].as_str()?.to_owned(), drill))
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
            if !(is_run && is_real && recovers || RUN_BY_TESTS.contains(&name.as_str())) {
                found.push(name);
            }
        }
    }
    found
}

#[test]
fn every_changing_runbook_is_drilled() {
    assert_eq!(undrilled(Path::new(&project("runbooks"))), [""; 0], "write tests/NAME.drill.yaml for each");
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

fn has(system: &str) -> bool {
    let missing = Kit::built_in(system).missing(&machine());
    systemd() && tier(system, if missing.is_empty() { Ok(()) } else { Err(format!("{missing:?}")) })
}

/// Runs the main outage of a runbook's drill.
fn drilled(system: &str, runbook: &str) {
    if !has(system) {
        return;
    }
    let drill = companion(Path::new(&project(&format!("runbooks/{runbook}.yaml"))), "drill.yaml").expect("a drill");
    let (said, seen) = Range::new().drill(&drill.display().to_string(), "main");
    assert_eq!((said.code, &seen["unmet"]), (Some(0), &json!([])), "{}", said.err);
    assert_eq!(seen["verdict"], "recovered");
}

macro_rules! systems {
    ($($system:ident: $runbook:literal,)*) => {
        const SYSTEMS: &[&str] = &["examples", $(stringify!($system)),*];

        $(#[test] #[ignore = "needs a lab"] fn $system() { drilled(stringify!($system), $runbook); })*
    };
}

systems! {
    etcd: "etcd/quorum-loss-restore",
    nomad: "nomad/quorum-loss",
    postgres: "postgres/failover",
    vault: "vault/quorum-loss",
}

#[test]
#[ignore = "needs a lab"]
fn founding_example_recovers() {
    drilled("consul", "examples/peers-json");
}

/// Two lost servers come back: nomad-3 starts by itself, twice, and nomad-2 by `nomad/rejoin`.
#[test]
#[ignore = "needs a lab"]
fn nomad_duty_spares_rejoined_server() {
    if !has("nomad") {
        return;
    }
    let range = Range::new();
    range.write("lost.drill.yaml", include_str!("../../fixtures/nomad-lost.drill.yaml"));
    let lab = |line: &str| range.ends(0, &format!("lab --dir ../tmp/lab {line}")).out;
    let _labs = Labs(&range);
    lab("up 3 --kit nomad");
    range.ends(0, "drill lost.drill.yaml --lab ../tmp/lab");
    lab("break power-on nomad-2");
    let refloat = |line: &str| lab(&format!("run -- {} {line}", TestEnv::bin()));
    let rejoin = "nomad/rejoin -i ../tmp/lab/inventory.yaml -p returning=nomad-2";
    let plan: Value = serde_json::from_str(&refloat(&format!("plan {rejoin} --output json"))).unwrap();
    refloat(&format!("run {rejoin} --confirm yes@{}", plan["plan"].as_str().expect("a digest")));
    lab("break power-on nomad-3");
    let ask = "lab --dir ../tmp/lab ssh nomad-1 -- sudo nomad-api operator/raft/configuration?stale";
    let servers = || -> Vec<Value> {
        let raft: Value = serde_json::from_str(&range.ends(0, ask).out).unwrap();
        raft["Servers"].as_array().expect("servers").iter().map(|one| json!([one["Node"], one["Voter"]])).collect()
    };
    let votes = || until("nomad-3 votes", || servers().contains(&json!(["nomad-3.global", true])));
    votes();

    // the first try cannot disable its service; the second finds it with a vote
    lab("ssh nomad-3 -- sudo ln -s /nowhere/down /etc/service/nomad/down");
    range.ends(1, &format!("lab --dir ../tmp/lab run -- {} duty @2", TestEnv::bin()));
    lab("ssh nomad-3 -- sudo rm /etc/service/nomad/down");
    lab("ssh nomad-3 -- sudo sv up nomad");
    votes();
    refloat("duty @2");
    assert_eq!(servers(), [json!(["nomad-1.global", true]), json!(["nomad-2.global", true])]);
    assert!(lab("ssh nomad-3 -- sudo ls /var/lib/nomad/server").contains("raft.fenced-"));
}

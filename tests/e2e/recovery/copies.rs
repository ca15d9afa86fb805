//! Data that a recovery has set aside, as a person without its journal finds it.

use refloat::lab::{Kit, LabSpec};
use serde_json::{Value, json};

use super::handover::Person;
use crate::support::controller::{api, fault};
use crate::support::lab::{TestLab, consul, machine, namespaces};
use crate::support::{tier, until};

const RUN: &str = "01mbd1ayd3a1sv1tmjs5xte9mx";

/// A restore has moved `store` aside on every server, and stopped. Something then starts the service.
fn empty_start(system: &str, store: &str, kind: &str, restore: &str) {
    let missing = Kit::built_in(system).missing(&machine());
    if !namespaces() || !tier(system, if missing.is_empty() { Ok(()) } else { Err(format!("{missing:?}")) }) {
        return;
    }
    let lab = TestLab::up(LabSpec::built_in(system, 3));
    let hosts = [1, 2, 3].map(|n| format!("{system}-{n}"));
    let [person, _] = Person::two(&lab, &[]);
    let copy = format!("{store}.{kind}-{RUN}");
    for host in &hosts {
        fault(&lab, &format!("kill {host} {system} keep-down"));
    }
    for host in &hosts {
        lab.say(host, &format!("sudo mv {store} {copy}"));
        fault(&lab, &format!("start {host} {system}"));
    }
    let mut found = Value::Null;
    until("the empty cluster is whole", || {
        found = person.json("diagnose");
        found["summary"].as_str().is_some_and(|it| it.contains("3 of 3"))
    });
    let cause = found["causes"].as_array().and_then(|all| all.iter().find(|it| it["code"] == "rolled_back"));
    let message = cause.and_then(|it| it["message"].as_str()).unwrap_or_else(|| panic!("{found}"));
    assert!(found["state"] == "degraded" && message.contains(&copy), "{found}");
    let delete = [&format!("{system}/delete-copies"), "-p", &format!("delete={RUN}")];
    person.runs(&delete, "delete discard").is(4, "not healthy");

    let params = message.split('`').nth(1).expect("params").split(' ');
    let word = if system == "etcd" { "main" } else { "replace" };
    person.runs(&std::iter::once(restore).chain(params).collect::<Vec<_>>(), word).is(0, "recovered");
    assert_eq!(person.json("diagnose")["state"], "healthy");
    person.runs(&delete, "delete").is(4, "discard@");
    lab.say(&hosts[0], &format!("sudo test -d {copy}"));
    person.runs(&delete, "delete discard").is(0, "recovered");
    lab.say(&hosts[0], &format!("sudo test ! -e {copy}"));
}

#[test]
#[ignore = "needs a lab"]
fn consul_has_started_empty() {
    if consul() {
        empty_start("consul", "/var/lib/consul/raft", "useless", "consul/snapshot-restore");
    }
}

#[test]
#[ignore = "needs a lab"]
fn nomad_has_started_empty() {
    empty_start("nomad", "/var/lib/nomad/server/raft", "replaced", "nomad/snapshot-restore");
}

#[test]
#[ignore = "needs a lab"]
fn etcd_has_started_empty() {
    empty_start("etcd", "/var/lib/etcd/default/member", "before", "etcd/backup-restore");
}

/// The block is lifted too early for one of the two.
#[test]
#[ignore = "needs a lab"]
fn colleague_fences_behind_the_block() {
    if !consul() {
        return;
    }
    let lab = TestLab::up(LabSpec::built_in("consul", 3));
    let [ana, ben] = Person::two(&lab, &["consul-1", "consul-2", "consul-3"]);
    let faults = |lines: &[&str]| lines.iter().for_each(|line| fault(&lab, line));
    faults(&["power-off consul-2", "power-off consul-3"]);
    until("nobody leads", || api(&lab, "consul-1", "/v1/status/leader") == "");
    let advice = "Before you power on consul-2 or consul-3, block ports 8300 and 8301 between them and consul-1";
    ana.runs(&["consul/quorum-loss", "-p", "lost=consul-[2:3]"], "dc1").is(0, &format!("caution   {advice}"));
    assert!(ben.json("diagnose")["causes"][0]["message"].as_str().is_some_and(|it| it.contains(advice)));

    faults(&["partition consul-1 / consul-2 consul-3", "power-on consul-2", "power-on consul-3"]);
    until("the old side takes a write", || lab.try_say("consul-2", "consul kv put theirs x").0 == Some(0));
    let offered = || {
        let found = ben.json("diagnose");
        assert!(
            !["Repair the network", "Decide which side"].iter().any(|it| found.to_string().contains(it)),
            "{found}"
        );
        json!([found["recommended"][0]["runbook"], found["recommended"][0]["params"]["lost"]])
    };
    assert_eq!(offered(), json!(["consul/fence-returned", "consul-2,consul-3"]));
    ben.runs(&["consul/fence-returned", "-p", "lost=consul-2"], "yes yes").is(0, "recovered");
    until("the old side has no leader", || api(&lab, "consul-3", "/v1/status/leader") == "");
    assert_eq!(offered(), json!(["consul/fence-returned", "consul-3"]));

    // with a log of a later term, the survivor wins every election
    let term = |host| lab.say(host, "consul info | sed -n 's/.*last_log_term = //p'").parse::<u64>().expect("a term");
    while term("consul-1") <= term("consul-3") {
        faults(&["restart consul-1 consul"]);
        until("it leads again", || lab.try_say("consul-1", "consul kv put ours x").0 == Some(0));
    }
    faults(&["heal"]);
    until("it joins", || lab.try_say("consul-3", "consul join 10.66.0.11").0 == Some(0));
    until("its log is overwritten", || term("consul-3") == term("consul-1"));
    until("the autopilot has judged the servers", || {
        let health = api(&lab, "consul-1", "/v1/operator/autopilot/health");
        health["Servers"].as_array().is_some_and(|all| all.len() == 2 && all.iter().all(|it| it["Healthy"] == true))
    });
    ben.runs(&["consul/fence-returned", "-p", "lost=consul-3"], "yes yes").is(0, "recovered");
    let copies = ben.json("copies")["services"][0]["copies"].take();
    let marks =
        copies.as_array().expect("a list").iter().map(|it| json!([it["host"], it["may_have_writes"], it["followed"]]));
    assert_eq!(
        marks.collect::<Value>(),
        json!([["consul-1", false, false], ["consul-2", true, false], ["consul-3", false, true]])
    );
    ben.says(&["copies"]).is(0, "has followed the new leader");
}

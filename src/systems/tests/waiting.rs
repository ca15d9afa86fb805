//! Advice needs evidence, and the advice to wait has an end.

use serde_json::{Value as Json, json};

use super::agreement::{assert_says, replacing, shown};
use super::etcd::printing;
use super::recording::Recording;

fn on_each(recording: Recording, change: impl Fn(Recording, &str) -> Recording) -> Recording {
    recording.hosts().iter().fold(recording, |all, host| change(all, host))
}

fn aged(seconds: u64) -> impl Fn(&mut Json) {
    move |answer| answer["launch"]["age_seconds"] = seconds.into()
}

/// All servers of Consul have run for an hour, and have no leader.
fn leaderless(last_contact: &str) -> Recording {
    on_each(Recording::of("consul", "healthy"), |all, host| {
        all.change(host, "settings", aged(3600))
            .change(host, "/v1/status/leader", |answer| answer["body"] = r#""""#.into())
            .change(host, "raft.sh", replacing("leader_addr = 10.66.0.13:8300", "leader_addr = "))
            .change(host, "raft.sh", replacing("last_contact = ", &format!("last_contact = {last_contact}\nwas = ")))
    })
}

#[test]
fn election_has_an_end() {
    assert_says(&leaderless("12.5s").survey()["messages"]["election"], "should end within 48 s");
    for (last_contact, time) in [("1m30.2s", "no leader for 90 s"), ("never", "no leader for 60 min")] {
        let found = leaderless(last_contact).survey();
        assert_eq!((shown(&found), &found["state"]), (vec!["not_serving"], &json!("outage")));
        assert_says(&found["messages"]["not_serving"], time);
        let mut ways = found["ways"].as_object().unwrap().iter();
        assert!(ways.all(|(name, way)| name == "start" || way["recommended"] == false));
    }
}

#[test]
fn next_step_is_not_refused() {
    let found = leaderless("never").ready_for_run().inspect(Some("restart"), json!({ "only": ["consul-1"] }));
    assert_eq!(found["refusal"], "");
}

#[test]
fn new_elector_begins_the_wait_anew() {
    let found = leaderless("never").change("consul-2", "settings", aged(20)).survey();
    assert_says(&found["messages"]["election"], "within 40 s");
}

#[test]
fn unknown_time_is_not_overdue() {
    let found = leaderless("5m0s").change("consul-2", "raft.sh", replacing("last_contact", "other")).survey();
    assert_eq!(shown(&found), ["election"]);
    assert_says(&found["messages"]["election"], "cannot tell since when");
}

#[test]
fn slow_timing_gets_longer() {
    let slow = |answer: &mut Json| answer["outline"] = json!({ "performance.raft_multiplier": "10" });
    assert_says(
        &leaderless("90s").change("consul-1", "settings", slow).survey()["messages"]["election"],
        "within 30 s",
    );
}

#[test]
fn overdue_etcd_quotes_its_log() {
    let error =
        format!("rejected connection: x509: certificate is valid for {}not 10.66.0.32", "10.66.0.11, ".repeat(40));
    let found = |since_start: bool| {
        let log = json!({
            "failed": false,
            "errors": [format!("{}…", &error[..400])],
            "groups": [{ "text": error, "count": 50 }],
            "leaderless": { "seconds": 9, "since_start": since_start },
        });
        let stuck = on_each(Recording::of("etcd", "healthy"), |all, host| {
            let status = [("works", json!(false)), ("leader", json!("")), ("serves", json!(""))];
            let all =
                status.into_iter().fold(all, |all, (key, value)| all.change(host, "state.sh", printing(key, value)));
            all.change(host, "settings", aged(300)).like(host, "last_exit", &log).ready_for_run()
        });
        stuck.survey()
    };
    assert_says(&found(false)["messages"]["election"], "within 51 s");
    assert_eq!(shown(&found(true)), ["not_serving"]);
    assert_says(&found(true)["messages"]["not_serving"], "no leader for 5 min");
    assert_says(&found(true)["messages"]["not_serving"], "not 10.66.0.32”");
    assert_says(&found(true)["remarks"][0], &error);
}

#[test]
fn vote_has_a_sign_or_an_end() {
    let said = |age: u64, index: &str| {
        let demoted = on_each(Recording::of("consul", "healthy"), |all, host| {
            all.change(host, "raft.sh", replacing("Voter ID:051c", "Nonvoter ID:051c"))
        });
        let own = demoted.change("consul-1", "raft.sh", replacing("_index = 12", &format!("_index = {index}")));
        own.change("consul-1", "settings", aged(age)).survey()["messages"]["catching_up"].take()
    };
    assert_says(&said(3600, "5"), "behind by 7");
    assert_says(&said(15, "12"), "should vote within 45 s");
    assert_says(&said(3600, "12"), "waiting will not help");
}

#[test]
fn flapping_blames_only_what_the_log_shows() {
    let said = |error: &str| {
        let log = json!({ "failed": false, "elections": [5, 10, 15, 20], "errors": [error] });
        Recording::of("consul", "healthy").like("consul-3", "last_exit", &log).survey()["messages"]["flapping"].take()
    };
    let of_leader = said("agent.server: failed to establish leadership: error=\"dial tcp 10.0.0.9:8200\"");
    assert_says(&of_leader, "10.0.0.9:8200");
    assert!(!of_leader.as_str().unwrap().contains("disks"));
    assert_says(&said("agent.server.raft: failed to contact: server-id=1 time=2.5s"), "the disks");
}

#[test]
fn only_a_hanging_leader_is_to_be_stopped() {
    let stops = |host: &str| {
        let hung = Recording::of("etcd", "healthy").change(host, "state.sh", printing("serves", json!("hung")));
        let said = hung.survey()["messages"]["requests_hang"].take();
        assert_says(&said, host);
        said.as_str().unwrap().contains("stop etcd")
    };
    assert_eq!(["etcd-1", "etcd-2"].map(stops), [false, true]);
}

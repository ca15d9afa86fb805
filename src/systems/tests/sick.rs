//! Servers that do not serve: a start, an overload and an error differ from silence, and only evidence blames data.

use serde_json::{Value as Json, json};

use super::recording::Recording;

fn printed(text: &str) -> Json {
    json!({ "exit": 0, "stdout": text, "stderr": "" })
}

fn has(text: &Json, words: &str) -> bool {
    text.as_str().unwrap().contains(words)
}

/// The codes of the causes that a survey shows.
fn shown(found: &Json) -> Vec<&str> {
    let all = found["messages"].as_object().unwrap().iter();
    all.filter(|(_, text)| *text != "").map(|(code, _)| &**code).collect()
}

/// consul-1 runs, and its API gives this answer.
pub fn replying(answer: &Json) -> Recording {
    let healthy = Recording::of("consul", "healthy");
    let mut log = healthy.survey()["each"]["consul-1"]["reading"]["log"].take();
    log["store"] = "raft.db".into();
    healthy
        .like("consul-1", "raft_log", &log)
        .like("consul-1", "last_exit", &json!({ "failed": false }))
        .change("consul-1", "raft.sh", |answer| *answer = Json::Null)
        .change("consul-1", "http", |recorded| *recorded = answer.clone())
}

#[test]
fn replies_differ_from_silence() {
    let causes = |answer: Json| shown(&replying(&answer).survey()).join(" ");
    let reply = |status: u16| json!({ "status": status, "body": "no" });
    assert_eq!([Json::Null, reply(429), reply(500)].map(causes), ["no_answer", "overloaded", "error_reply"]);
}

#[test]
fn loading_server_is_left_alone() {
    let loading = printed("1048576 4194304 /var/lib/consul/raft/snapshots/2-9/state.bin");
    let found = replying(&Json::Null).like("consul-1", "loading.sh", &loading).survey();
    assert_eq!(shown(&found), ["starting"]);
    assert!(has(&found["messages"]["starting"], "1.0 MiB of 4.0 MiB"), "{}", found["messages"]["starting"]);
    assert!(found["ways"].as_object().unwrap().values().all(|way| way["recommended"] == false));
}

#[test]
fn errors_from_all_are_an_outage() {
    let state = |status: u16| {
        let healthy = Recording::of("vault", "healthy");
        let fail = |answer: &mut Json| *answer = json!({ "status": status, "body": "{}" });
        healthy.hosts().iter().fold(healthy, |all, host| all.change(host, "http", fail)).survey()["state"].take()
    };
    assert_eq!([state(500), state(429)], ["outage", "unknown"]);
}

fn crashing(error: &str) -> Recording {
    Recording::of("consul", "crash-loop").change("consul-3", "last_exit", |answer| answer["reason"] = error.into())
}

#[test]
fn only_evidence_blames_data() {
    let blames = |error| has(&crashing(error).survey()["messages"]["crash"], "consul/failed-server-rejoin");
    assert_eq!(["invalid config key", "failed to start Raft: bolt"].map(blames), [false, true]);
}

#[test]
fn failed_upgrade_keeps_its_data() {
    let panics = crashing("panic: unknown message type");
    assert_eq!(panics.survey()["ways"]["replace"]["recommended"], true);
    let found = panics.change("consul-3", "consul version", |answer| *answer = printed("Consul v1.21.5")).survey();
    assert_eq!(found["ways"]["replace"]["recommended"], false);
    let said = &found["messages"]["crash"];
    assert!(has(said, "consul-3 has version 1.21.5, and the others 1.8.7") && !has(said, "discard_data"), "{said}");
}

#[test]
fn only_empty_metadata_is_set_aside() {
    let found = |size: u8| {
        let file = json!({ "exists": true, "size_bytes": size });
        let torn = crashing("error reading server metadata: unexpected end of JSON input");
        torn.like("consul-3", "server_metadata.json", &file).survey()
    };
    assert_eq!(shown(&found(0)), ["broken_file"]);
    assert_eq!(found(0)["survey"]["repair"]["files"], json!(["/var/lib/consul/server_metadata.json"]));
    assert_eq!([0, 30].map(|size| found(size)["ways"]["set_aside"]["recommended"].take()), [true, false]);
}

#[test]
fn client_state_costs_no_raft_data() {
    let error = "client setup failed: failed to open state database: failed to create state database: invalid database";
    let fail = |all: Recording, host| {
        all.change(host, "last_exit", |answer| *answer = json!({ "failed": true, "reason": error })).like(
            host,
            "client/state.db",
            &json!({ "exists": true }),
        )
    };
    let found = ["nomad-2", "nomad-3"].into_iter().fold(Recording::of("nomad", "stopped"), fail).survey();
    assert_eq!(shown(&found), ["broken_file"]);
    let recommended = ["set_aside", "force"].map(|way| found["ways"][way]["recommended"].clone());
    assert_eq!(recommended, [true, false]);
}

#[test]
fn unequal_expectations_get_no_restore() {
    let found = |third: &str| {
        let empty = printed(r#"{ "term": 0, "index": 0 }"#);
        let healthy = Recording::of("consul", "healthy");
        let new = healthy.hosts().iter().fold(healthy, |all, host| {
            all.change(host, "raft.sh", |answer| *answer = empty.clone())
                .change(host, "/v1/status/leader", |answer| answer["body"] = r#""""#.into())
        });
        new.change("consul-3", "settings", |answer| answer["values"]["bootstrap_expect"] = third.into()).survey()
    };
    assert!(has(&found("5")["messages"]["settings"], "3 on consul-2, 5 on consul-3"));
    assert_eq!(["5", "3"].map(|count| found(count)["ways"]["restore"]["verdict"].is_null()), [true, false]);
}

#[test]
fn audit_error_is_quoted() {
    let errors = ["failed to audit request: dial tcp 127.0.0.1:9090: connection refused"];
    let found = Recording::of("vault", "healthy")
        .like("vault-1", "last_exit", &json!({ "failed": false, "errors": errors }))
        .change("vault-1", "ui/mounts", |answer| answer["status"] = 500.into())
        .survey();
    assert!(has(&found["messages"]["requests_fail"], "failed to audit request"));
}

#[test]
fn line_during_the_request_is_quoted() {
    let line = |time: u64, text: &str| json!({ "time": time, "text": text });
    let log = |latest: Json| json!({ "failed": false, "latest": latest });
    let old = line(100, "core: cluster listener started");
    let said = |new: Json| {
        let healthy =
            Recording::of("vault", "healthy").change("vault-1", "ui/mounts", |answer| answer["status"] = 500.into());
        let healthy = healthy.like("vault-1", "last_exit", &log(json!([new, old])));
        healthy.like_at_first("vault-1", "last_exit", &log(json!([old]))).survey()["messages"]["requests_fail"].take()
    };
    assert!(has(&said(line(101, "storage is sealed off")), "Meanwhile it logged: “storage is sealed off”"));
    assert!(!has(&said(line(99, "storage is sealed off")), "Meanwhile"));
}

#[test]
fn nomad_error_beside_a_leader_is_trouble() {
    let state = |status: u16| {
        let fail = |answer: &mut Json| *answer = json!({ "status": status, "body": "rpc error: EOF" });
        let leader = json!({ "status": 200, "body": r#""10.66.0.11:4647""# });
        let led = Recording::of("nomad", "healthy").add("nomad-2", "http /v1/status/leader", &leader);
        led.change("nomad-2", "jwks.json", fail).survey()["state"].take()
    };
    // Nomad before 1.7 has no such path
    assert_eq!([state(500), state(404)], ["degraded", "healthy"]);
}

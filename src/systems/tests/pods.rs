//! Readings that matter most in pods: ports that cannot be tried, logs that grow, and limits of memory.

use serde_json::{Value as Json, json};

use super::recording::Recording;

#[track_caller]
fn says(found: &Json, code: &str, words: &str) {
    assert!(found["messages"][code].as_str().unwrap().contains(words), "{}", found["messages"]);
}

fn untried() -> Recording {
    Recording::of("vault", "lost").change("vault-1", "reach.sh", |answer| *answer = Json::Null)
}

#[test]
fn untried_port_does_not_answer() {
    let found = untried().survey();
    says(
        &found,
        "silent",
        "reached. Vault may still run on vault-2, vault-3, whose port could not be tried: no answer",
    );
    assert_eq!(found["force"]["refused"], "may_run");
}

#[test]
fn pod_without_node_does_not_run() {
    let vars = json!({ "no_node": "0/1 nodes are available" });
    let found = untried().set("vault-2", "vars", vars.clone()).set("vault-3", "vars", vars).survey();
    says(&found, "silent", "vault-3 has no node: 0/1 nodes are available.");
    assert_eq!(found["force"]["hosts"], json!(["vault-1"]));
}

#[test]
fn copy_is_newer_only_after_second_reading() {
    let stopped = Recording::of("consul", "crash-loop").change("consul-3", "last_exit", |answer| *answer = json!({}));
    let before = stopped.survey();
    let leader = before["leader"].as_str().unwrap();
    let term = &before["each"][leader]["reading"]["log"]["term"];
    let ahead = stopped.change("consul-3", "raft_log", |log| (log["term"], log["index"]) = (term.clone(), 410.into()));
    let newer = |now: Json| {
        let found = ahead.clone().add(leader, r#"{"raft_log":{"path":"/var/lib/consul/raft"}}"#, &now).survey();
        found["causes"]["newer_data"] == json!(["consul-3"])
    };
    let [behind, grown] = [397, 412].map(|index| json!({ "term": term, "index": index }));
    assert_eq!([behind, grown, json!({ "error": "no answer" })].map(newer), [true, false, false]);
}

#[test]
fn lack_of_memory_names_the_limit() {
    let kill = |exit: &mut Json| exit["reason"] = "it ran out of memory, and was killed (OOMKilled)".into();
    says(
        &Recording::of("consul", "crash-loop").change("consul-3", "last_exit", kill).survey(),
        "crash",
        "memory limit",
    );
}

/// One server with `file` storage, as its chart has by default.
fn standalone(initialized: bool, sealed: bool) -> Json {
    let status = json!({ "type": "shamir", "initialized": initialized, "sealed": sealed, "storage_type": "file" });
    let alone = Recording::of("vault", "healthy").without("vault-2").without("vault-3");
    let alone = alone.change("vault-1", "seal-status", |answer| answer["body"] = status.to_string().into());
    let alone = alone.change("vault-1", "sys/leader", |answer| answer["body"] = r#"{"ha_enabled":false}"#.into());
    let alone = alone.set("vault-1", "vars", json!({ "vault_expected_servers": 1 }));
    alone.change("vault-1", "raft_log", |log| *log = json!({ "state": "empty" })).survey()
}

#[test]
fn file_storage_gets_a_verdict() {
    let all @ [_, sealed, empty] = &[standalone(true, false), standalone(true, true), standalone(false, true)];
    assert_eq!(all.each_ref().map(|found| &found["state"]), ["healthy", "outage", "outage"]);
    assert_eq!(sealed["ways"]["start"]["recommended"], true);
    says(empty, "no_data", "no data in its storage");
    says(empty, "no_data", "Only if this Vault is new, run `vault operator init`");
}

#[test]
fn file_storage_has_no_snapshot() {
    let crash = Recording::of("vault", "crash").without("vault-1").without("vault-2");
    let file = |answer: &mut Json| {
        (answer["error"], answer["values"]["storages"]) = (Json::Null, json!([{ "label": "file" }]));
    };
    let found = crash.change("vault-3", "node_id", file).survey();
    assert!(found["messages"]["crash"].as_str().unwrap().ends_with("and start it."), "{}", found["messages"]);
}

#[test]
fn dev_mode_has_plain_http() {
    let dev = Recording::of("vault", "healthy")
        .change("vault-1", "node_id", |answer| answer["values"] = json!({ "dev": true }));
    assert_eq!(dev.survey()["each"]["vault-1"]["http_addr"], "http://127.0.0.1:8200");
}

#[test]
fn lone_pod_may_move() {
    let alone = Recording::of("consul", "healthy").without("consul-1").without("consul-2");
    let others = regex::Regex::new(r" ?\{[^}]*0\.1[12]:8300\} ?").unwrap();
    let moved = alone.change("consul-3", "raft.sh", |answer| {
        let text = others.replace_all(answer["stdout"].as_str().unwrap(), "");
        answer["stdout"] = text.replace("Address:10.66.0.13", "Address:10.66.9.13").into();
    });
    for (pod_state, state) in [("listed", "healthy"), ("", "degraded")] {
        let vars = json!({ "pod_state": pod_state, "consul_expected_servers": 1 });
        let found = moved.clone().set("consul-3", "vars", vars).survey();
        assert_eq!(found["state"], state, "{}", found["messages"]);
        assert!(found["summary"].as_str().unwrap().contains("1 of 1 servers vote"));
    }
}

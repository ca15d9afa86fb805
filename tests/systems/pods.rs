//! Readings that matter most in pods: ports that cannot be tried, logs that grow, and limits of memory.

use serde_json::{Value as Json, json};

use super::recording::Recording;

#[track_caller]
fn says(found: &Json, code: &str, words: &str) {
    assert!(found["messages"][code].as_str().unwrap().contains(words), "{}", found["messages"]);
}

fn untried() -> Recording {
    Recording::of("vault", "lost").change("vault-1", "reach.sh", |it| *it = Json::Null)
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
    let stopped = Recording::of("consul", "crash-loop").change("consul-3", "last_exit", |it| *it = json!({}));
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

//! Nomad 1.11. In `stopped`, only nomad-1 runs. In `damaged`, nomad-3 also crashes on its raft.db.

use serde_json::{Value as Json, json};

use super::recording::Recording;

fn nomad(name: &str) -> Recording {
    Recording::of("nomad", name)
}

fn refusal(recording: &Recording, way: &str, named: &[&str]) -> String {
    recording.inspect(Some(way), json!({ "named": named }))["refusal"].as_str().unwrap().to_owned()
}

#[test]
fn healthy() {
    let found = nomad("healthy").survey();
    assert_eq!((&found["state"], &found["region"]), (&json!("healthy"), &json!("global")));
    assert_eq!(found["each"]["nomad-2"]["own_rpc_address"], "10.66.0.12:4647");
}

#[test]
fn starts_sound_copies() {
    assert_eq!(nomad("stopped").survey()["more"]["to_start"], json!(["nomad-2", "nomad-3"]));
    let found = nomad("damaged").survey();
    assert_eq!((&found["more"]["to_start"], &found["are"]["damaged"]), (&json!(["nomad-2"]), &json!(["nomad-3"])));
}

#[test]
fn timeouts_hide_nothing() {
    for (asked, late) in ["stopped", "damaged"].into_iter().flat_map(|name| nomad(name).with_each_timeout()) {
        let found = late.survey();
        assert!(found["state"] == "outage" || found["state"] == "unknown", "{asked}");
        assert_eq!((&found["are"]["empty"], &found["force"]["hosts"]), (&json!([]), &json!([])), "{asked}");
    }
}

#[test]
fn health_needs_answers() {
    for asked in ["settings", "leader?stale", "jwks"] {
        let found = nomad("healthy").change("nomad-2", asked, |answer| *answer = Json::Null).survey();
        assert_ne!(found["state"], "healthy", "{asked}");
    }
}

#[test]
fn unknown_peers_file_refuses() {
    assert_eq!(refusal(&nomad("stopped"), "ask", &["nomad-2"]), "");
    let late = nomad("stopped").change("nomad-2", "peers.json", |answer| *answer = Json::Null);
    assert!(refusal(&late, "ask", &["nomad-2"]).contains("peers.json"));
}

#[test]
fn unknown_id_refuses() {
    let late = nomad("healthy").change("nomad-2", "node-id", |answer| *answer = Json::Null);
    assert!(refusal(&late, "rejoin", &["nomad-3"]).contains("nomad-2: its node-id is unknown: no answer in time"));
}

#[test]
fn stop_names_the_allocations() {
    let all = json!([{ "JobID": "web", "NodeID": "n2" }, { "JobID": "web", "NodeID": "n2" }, { "JobID": "db", "NodeID": "n1" }]);
    let both = nomad("healthy").change("nomad-2", "settings", |answer| answer["values"]["client"] = true.into()).like(
        "nomad-2",
        "client-id",
        &json!({ "value": "n2" }),
    );
    let work = |recording: Recording| {
        recording.ready_for_run().inspect(Some("remove"), json!({ "named": ["nomad-2"] }))["each"].take()
    };
    let told =
        work(both.clone().like("nomad-2", "/v1/allocations", &json!({ "status": 200, "body": all.to_string() })));
    assert!(told["nomad-2"]["work"].as_str().unwrap().contains("2 allocations of web,"));
    assert_eq!(told["nomad-1"]["work"], Json::Null);
    assert!(work(both)["nomad-2"]["work"].as_str().unwrap().contains("its allocations"));
}

#[test]
fn own_tls_fault_blames_no_server() {
    let messages = |why| nomad("healthy").failing("nomad-2", "leader?stale", why).survey()["messages"].take();
    let own = messages("SSL: no alternative certificate subject name matches");
    assert!(own["no_answer"] == "" && own["not_asked"].as_str().unwrap().contains("subject name"), "{own}");
    assert_ne!(messages("SSL connection timeout")["no_answer"], "");
}

#[test]
fn discarded_data_has_a_cause() {
    let corrupt = nomad("damaged").answer("nomad-3", "raft_log");
    let found = nomad("damaged").change("nomad-2", "raft_log", |answer| answer.clone_from(&corrupt)).survey();
    assert_eq!(found["force"]["hosts"], json!(["nomad-1"]), "{}", found["messages"]);
    assert!(found["messages"]["damaged"].as_str().unwrap().contains("discard_data=true"));
}

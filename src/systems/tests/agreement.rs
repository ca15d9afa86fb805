//! The servers must agree with each other, and with the saved inventory. In Consul's recording, consul-3 leads.

use serde_json::{Value as Json, json};

use super::recording::Recording;

pub fn assert_says(text: &Json, words: &str) {
    assert!(text.as_str().is_some_and(|text| text.contains(words)), "{text}");
}

/// The codes of the causes that a survey shows.
pub fn shown(found: &Json) -> Vec<&str> {
    let all = found["messages"].as_object().unwrap().iter();
    all.filter(|(_, text)| *text != "").map(|(code, _)| &**code).collect()
}

/// Replaces a text in what a script prints.
pub fn replacing(old: &str, new: &str) -> impl Fn(&mut Json) {
    move |answer| answer["stdout"] = answer["stdout"].as_str().unwrap().replace(old, new).into()
}

fn healthy() -> Recording {
    Recording::of("consul", "healthy")
}

#[test]
fn follower_must_not_be_ahead() {
    let found = healthy().change("consul-1", "raft.sh", replacing("_index = 12", "_index = 51")).survey();
    assert_eq!((shown(&found), &found["state"]), (vec!["diverged"], &json!("degraded")));
    assert_says(&found["messages"]["diverged"], "consul-1 has applied entries up to index 51");
}

/// The survey in which one host gives a changed answer only at first.
fn at_first(host: &str, change: impl Fn(&mut Json)) -> Json {
    let usual = healthy().answer(host, "raft.sh");
    let mut first = usual.clone();
    change(&mut first);
    healthy().forget(host, "raft.sh").like(host, "raft.sh", &usual).like_at_first(host, "raft.sh", &first).survey()
}

#[test]
fn second_reading_decides() {
    assert_eq!(at_first("consul-3", replacing("_index = 12", "_index = 9"))["state"], "healthy");
    assert_eq!(at_first("consul-1", replacing("Voter ID:ea90", "Nonvoter ID:ea90"))["state"], "healthy");
}

#[test]
fn servers_have_one_configuration() {
    let other = healthy().change("consul-1", "raft.sh", replacing("Voter ID:ea90", "Nonvoter ID:ea90"));
    assert_says(&other.survey()["messages"]["diverged"], "10.66.0.12:8300 (no vote)");
    let behind = other.change("consul-1", "raft.sh", replacing("_index = 12", "_index = 9"));
    assert_eq!(behind.survey()["messages"]["diverged"], "");
}

/// consul-1 leads a cluster of its own. The others have these members beside themselves.
fn apart(more: &[Json]) -> Recording {
    let each = healthy().survey()["each"].take();
    let member =
        |host: &str| json!({ "id": each[host]["node_id"], "address": each[host]["rpc_address"], "voter": true });
    let rest = [&[member("consul-2"), member("consul-3")], more].concat();
    let sides = [
        ("consul-1", "consul-1", vec![member("consul-1")]),
        ("consul-2", "consul-3", rest.clone()),
        ("consul-3", "consul-3", rest),
    ];
    let tell = |all: Recording, (host, leader, servers): (&str, &str, Vec<Json>)| {
        let stats = json!({ "term": 2, "index": 12, "leader": each[leader]["rpc_address"], "servers": servers });
        all.change(host, "raft.sh", |answer| answer["stdout"] = stats.to_string().into())
    };
    sides.into_iter().fold(healthy(), tell)
}

#[test]
fn unrelated_clusters_are_no_split_brain() {
    let found = apart(&[]).survey();
    assert_eq!((shown(&found), &found["state"]), (vec!["other_cluster"], &json!("unknown")));
    assert_says(&found["messages"]["other_cluster"], "consul-1; consul-2, consul-3");
    assert!(found["ways"].as_object().unwrap().values().all(|way| way["recommended"] == false));
    let split = apart(&[json!({ "id": "old", "address": "10.66.0.11:8300", "voter": true })]).survey();
    assert_eq!((shown(&split)[0], &split["state"]), ("two_leaders", &json!("outage")));
}

#[test]
fn shared_gossip_shows_a_split_brain() {
    let cause = |status: u8| {
        let members =
            json!([{ "Name": "consul-3", "Addr": "10.66.0.13", "Status": status, "Tags": { "role": "consul" } }]);
        let answer = json!({ "status": 200, "body": members.to_string() });
        let found = apart(&[]).like("consul-1", "/v1/agent/members", &answer).survey();
        shown(&found)[0].to_owned()
    };
    assert_eq!([1, 3].map(cause), ["two_leaders", "other_cluster"]);
}

fn saved(all: Recording, host: &str, folder: &str) -> Recording {
    all.set(host, "services", json!({ "consul": { "data": folder } }))
}

#[test]
fn only_all_new_ids_are_a_cause() {
    let old_id = json!({ "known_as": ["10.0.0.1", "00000000-1111-2222-3333-444444444444"] });
    let with_old_ids = |count: usize| {
        healthy().hosts().iter().take(count).fold(healthy(), |all, host| all.set(host, "vars", old_id.clone()))
    };
    let found = |count| {
        healthy().hosts().iter().fold(with_old_ids(count), |all, host| saved(all, host, "/var/lib/consul")).survey()
    };
    assert_eq!(found(2)["state"], "healthy");
    assert_says(&found(2)["remarks"][0], "The ID of consul-1, consul-2 is not");
    assert_eq!(shown(&found(3)), ["rolled_back"]);
    // those IDs may be Nomad's
    assert_eq!(with_old_ids(3).survey()["state"], "healthy");
}

#[test]
fn only_a_newer_old_folder_is_a_cause() {
    let found = |index: u64, is_link: bool| {
        saved(healthy(), "consul-1", "/srv/old")
            .like("consul-1", "same.sh", &json!({ "exit": 0, "stdout": is_link.to_string(), "stderr": "" }))
            .like("consul-1", "/srv/old/raft", &json!({ "state": "read", "term": 2, "index": index }))
            .survey()
    };
    assert_eq!(found(12, false)["state"], "healthy");
    assert_says(&found(12, false)["remarks"][0], "by the inventory in /srv/old");
    assert_says(&found(900, false)["messages"]["rolled_back"], "/srv/old, which has data up to index 900");
    assert_eq!(json!([found(900, true)["state"], found(900, true)["remarks"]]), json!(["healthy", []]));
}

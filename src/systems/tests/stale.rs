//! The rules of `quorum` for copies that were left behind, and for setups that the model lacks.

use refloat_quorum::advise_json;
use serde_json::{Value as Json, json};

fn copy(name: &str, voters: &str, [term, index, since]: [u64; 3]) -> Json {
    let servers: Json = voters.chars().map(|id| json!({ "id": id, "address": id, "voter": true })).collect();
    let log = json!({ "term": term, "index": index, "servers": servers });
    json!({ "name": name, "id": name, "address": name, "state": "stopped", "since": since, "log": log })
}

fn lead(server: &mut Json) {
    (server["state"], server["serves"], server["leader"]) = ("running".into(), "ok".into(), server["id"].clone());
}

/// `a` is alone, with a log up to this index.
fn split(index: u64) -> Json {
    json!({ "servers": [copy("a", "a", [4, index, 1]), copy("b", "abc", [5, 50, 40]), copy("c", "abc", [5, 50, 40])] })
}

fn advise(cluster: &Json, key: &str, value: Json) -> Json {
    let mut cluster = cluster.clone();
    cluster[key] = value;
    advise_json(cluster).unwrap()
}

#[test]
fn forced_side_stays() {
    let advice = advise_json(split(45)).unwrap();
    assert_eq!(json!([advice["are"]["stale"], advice["start"]["hosts"]]), json!([["b", "c"], ["a"]]));
    assert_eq!(advise(&split(45), "only", json!(["b", "c"]))["start"]["hosts"], json!([]));
}

#[test]
fn new_cluster_is_no_successor() {
    let advice = advise_json(split(30)).unwrap();
    assert_eq!(json!([advice["are"]["stale"], advice["next"]]), json!([[], null]));
}

#[test]
fn stale_leader_halts_all() {
    let mut cluster = split(45);
    for (leader, state) in [(1, "degraded"), (0, "outage")] {
        lead(&mut cluster["servers"][leader]);
        let advice = advise_json(cluster.clone()).unwrap();
        assert_eq!(json!([advice["state"], advice["next"]]), json!([state, null]));
    }
}

#[test]
fn findings_of_a_product() {
    let mut one = json!({ "servers": [copy("a", "a", [2, 9, 1])] });
    let concerns = json!({ "seal": ["a"] });
    assert_eq!(advise(&one, "concerns", concerns.clone())["next"], "start");
    assert_eq!(advise(&one, "halted", true.into())["next"], Json::Null);
    lead(&mut one["servers"][0]);
    assert_eq!(advise(&one, "halted", true.into())["state"], "healthy");
    assert_eq!(advise(&one, "concerns", concerns)["state"], "degraded");
    assert_eq!(advise(&one, "opaque", true.into())["state"], "unknown");
}

#[test]
fn data_elsewhere() {
    let servers = ["a", "b"].map(|name| json!({ "name": name, "id": name, "state": "stopped" }));
    let mut cluster = json!({ "servers": servers, "stores_elsewhere": true });
    assert_eq!(advise_json(cluster.clone()).unwrap()["start"]["loses"], json!([]));
    lead(&mut cluster["servers"][0]);
    let advice = advise_json(cluster.clone()).unwrap();
    assert_eq!(json!([advice["state"], advice["start"]["hosts"]]), json!(["degraded", ["b"]]));
    cluster["servers"][1] = json!({ "name": "b", "state": "running", "leader": "a", "serves": "ok" });
    assert_eq!(advise_json(cluster).unwrap()["state"], "healthy");
}

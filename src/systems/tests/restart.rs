//! A restart of servers one by one, and the comparison of a sick server with its peers.

use serde_json::{Value as Json, json};

use super::recording::Recording;
use super::sick::replying;

fn printed(text: &str) -> Json {
    json!({ "exit": 0, "stdout": text, "stderr": "" })
}

fn has(text: &Json, words: &str) -> bool {
    text.as_str().unwrap().contains(words)
}

fn order(recording: Recording, only: &[&str]) -> Json {
    let found = recording.ready_for_run().output(Some("restart"), json!({ "only": only }));
    assert!(found.refusals.is_empty(), "{}", found.outputs["refusal"]);
    json!(["sick", "followers", "last"].map(|key| &found.outputs["targets"][key]))
}

fn refusal(recording: Recording, only: &[&str]) -> String {
    let found = recording.ready_for_run().output(Some("restart"), json!({ "only": only }));
    found.refusals.iter().map(ToString::to_string).collect()
}

fn consul() -> Recording {
    Recording::of("consul", "healthy")
}

fn hanging() -> Recording {
    replying(&Json::Null)
}

#[test]
fn leader_goes_last() {
    assert_eq!(order(consul(), &[]), json!([[], ["consul-1", "consul-2"], ["consul-3"]]));
    assert_eq!(order(hanging(), &[]), json!([["consul-1"], ["consul-2"], ["consul-3"]]));
    assert_eq!(order(consul(), &["consul-2"]), json!([[], ["consul-2"], []]));
    for system in ["etcd", "nomad", "vault"] {
        let healthy = Recording::of(system, "healthy");
        assert_eq!(order(healthy.clone(), &[])[2], json!([healthy.survey()["leader"]]), "{system}");
    }
}

#[test]
fn restart_keeps_the_quorum() {
    assert!(refusal(hanging(), &["consul-2"]).contains("no majority"));
    assert!(refusal(consul().silent("consul-1"), &["consul-2"]).contains("no majority"));
    assert!(refusal(consul().silent("consul-1"), &[]).contains("cannot be reached"));
}

#[test]
fn dropped_server_gets_its_vote_back() {
    let drop_first = |answer: &mut Json| {
        let (before, list) = answer["stdout"].as_str().unwrap().split_once("latest_configuration = [").unwrap();
        let (list, after) = list.split_once(']').unwrap();
        let kept: String = list.split_inclusive('}').filter(|part| !part.contains("10.66.0.11")).collect();
        answer["stdout"] = format!("{before}latest_configuration = [{}]{after}", kept.trim()).into();
    };
    let dropped = hanging().change("consul-2", "raft.sh", drop_first).change("consul-3", "raft.sh", drop_first);
    assert_eq!(order(dropped.clone(), &[])[0], json!(["consul-1"]));
    assert!(refusal(dropped, &["consul-2"]).contains("a cluster of 2"));
}

#[test]
fn restart_needs_a_server_that_would_start() {
    let invalid = json!({ "exit": 1, "stdout": "", "stderr": "Config validation failed: invalid config key x" });
    let refuses = |recording: Recording, words: &str| {
        assert!(refusal(recording.clone(), &["consul-2"]).contains(words), "{words}");
        assert_eq!(refusal(recording, &["consul-1"]), "", "{words}");
    };
    refuses(consul().like("consul-2", " validate ", &invalid), "invalid config key x");
    refuses(consul().change("consul-2", "peers.json", |answer| answer["exists"] = true.into()), "would force a quorum");
    let loading = printed("1 4 /var/lib/consul/raft/snapshots/2-9/state.bin");
    assert!(refusal(hanging().like("consul-1", "loading.sh", &loading), &[]).contains("it is starting"));
}

/// consul-1 hangs, and has these traits. The others have the `usual` ones.
fn with_traits(own: &str, usual: [&str; 2]) -> Json {
    let all = [("consul-1", own), ("consul-2", usual[0]), ("consul-3", usual[1])];
    all.into_iter()
        .fold(hanging(), |recording, (host, traits)| recording.like(host, "traits.sh", &printed(traits)))
        .survey()
}

#[test]
fn only_shared_values_are_usual() {
    let limit = |count: u32| format!("the limit of open files={count}\n");
    let differs = |own: &str, usual: [&str; 2]| has(&with_traits(own, usual)["messages"]["no_answer"], "differs");
    let said = &with_traits(&limit(64), [&limit(4096); 2].map(String::as_str))["messages"]["no_answer"];
    assert!(has(said, "the limit of open files is 64 there, and 4096 on the others"), "{said}");
    assert!(!differs(&limit(64), [&limit(4096), &limit(8192)]));
    assert!(!differs("", [&limit(4096), &limit(4096)]));
}

#[test]
fn different_setting_is_named() {
    let set = |value: &'static str| move |answer: &mut Json| answer["outline"] = json!({ "limits.rpc_rate": value });
    let all = [("consul-1", "1"), ("consul-2", "500"), ("consul-3", "500")];
    let found = all
        .into_iter()
        .fold(hanging(), |recording, (host, value)| recording.change(host, "settings", set(value)))
        .survey();
    assert!(has(&found["messages"]["no_answer"], "limits.rpc_rate is 1 there, and 500 on the others"));
}

#[test]
fn restart_is_proposed_only_with_a_reason() {
    let is_proposed = |own: &str| with_traits(own, [""; 2])["ways"]["restart"]["recommended"] == true;
    assert!(!is_proposed(""));
    assert!(is_proposed("the limit of open files=100\nopen 99"));
    assert!(!is_proposed("the limit of open files=100\nopen 50"));
    // the process is 13 s old
    assert!(is_proposed("changed 3 /etc/consul.d/server.pem"));
    assert!(!is_proposed("changed 60 /etc/consul.d/server.pem"));

    let old = hanging().change("consul-1", "settings", |answer| answer["launch"]["age_seconds"] = 3600.into());
    let old = old.change("consul-1", r#"{"service""#, |answer| answer["age_seconds"] = 3600.into());
    assert_eq!(old.survey()["survey"]["to_restart"], json!(["consul-1"]));
}

#[test]
fn changed_file_is_named() {
    let said =
        |age: u32| with_traits(&format!("changed {age} /etc/consul.d/a.hcl"), [""; 2])["messages"]["no_answer"].take();
    assert!(has(&said(3), "and not restarted since: /etc/consul.d/a.hcl, 3 s ago"));
    assert!(has(&said(600), "Changed on consul-1: /etc/consul.d/a.hcl, 10 min ago"));
}

#[test]
fn change_on_all_servers_explains_nothing() {
    let changed = "changed 600 /etc/consul.d/a.hcl";
    let is_named = |usual| has(&with_traits(changed, usual)["messages"]["no_answer"], "a.hcl");
    assert_eq!([is_named([changed; 2]), is_named([changed, ""])], [false, true]);
}

#[test]
fn paused_process_is_named() {
    assert!(has(&with_traits("paused", [""; 2])["messages"]["no_answer"], "kill -CONT"));
}

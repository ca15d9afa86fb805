//! A diagnosis reads a log only if a decision needs it.

use serde_json::{Value as Json, json};

use super::etcd::printing;
use super::recording::Recording;

fn has(text: &Json, words: &str) -> bool {
    text.as_str().unwrap().contains(words)
}

/// Makes each log that is read show as damaged.
fn with_damaged(recording: Recording, question: &str) -> Recording {
    let damage = |answer: &mut Json| *answer = json!({ "state": "damaged", "damage": "the log was read" });
    recording.hosts().iter().fold(recording, |all, host| all.change(host, question, damage))
}

fn has_read(found: &Json) -> bool {
    found.to_string().contains("the log was read")
}

#[test]
fn running_nomad_needs_no_log() {
    let healthy = with_damaged(Recording::of("nomad", "healthy"), "raft_log");
    let found = healthy.survey();
    assert!(found["state"] == "healthy" && !has_read(&found));
    assert!(has_read(&healthy.clone().change("nomad-2", "raft.sh", |answer| *answer = Json::Null).survey()));
    assert!(has_read(&healthy.inspect(Some("force"), json!({}))));
}

#[test]
fn serving_vault_needs_no_log() {
    let healthy = Recording::of("vault", "healthy");
    let glanced = healthy.hosts().iter().fold(with_damaged(healthy.clone(), "raft_log"), |all, host| {
        all.like(host, r#""applied":true"#, &healthy.answer(host, "raft_log"))
    });
    let found = glanced.survey();
    assert!(found["state"] == "healthy" && !has_read(&found));
    assert!(has(&found["survey"]["summary"], "the files of the data"));
    let seal = |answer: &mut Json| {
        answer["body"] = answer["body"].as_str().unwrap().replace(r#""sealed":false"#, r#""sealed":true"#).into();
    };
    assert!(has_read(&glanced.clone().change("vault-2", "seal-status", seal).survey()));
    assert!(has_read(&glanced.inspect(Some("force"), json!({}))));
}

#[test]
fn lone_etcd_member_needs_no_log() {
    let lost = Recording::of("etcd", "lost").silent("etcd-3");
    let log = lost.answer("etcd-1", "etcd_log");
    let id = |hex: &Json| u64::from_str_radix(hex.as_str().unwrap(), 16).unwrap();
    let listed = |member: &Json| json!({ "ID": id(&member["id"]).to_string(), "name": member["name"], "peerURLs": member["urls"] });
    let list = json!({ "members": log["members"].as_array().unwrap().iter().map(listed).collect::<Json>() });
    let told = json!({ "cluster": id(&log["cluster"]), "member": id(&log["member"]), "term": 2, "index": 9, "has_files": true });
    let told = told.as_object().unwrap().iter();
    let lone = told
        .fold(lost, |all, (key, value)| all.change("etcd-1", "state.sh", printing(key, value.clone())))
        .change("etcd-1", "etcd_log", |answer| *answer = json!({ "state": "damaged", "error": "the log was read" }))
        .like("etcd-1", "member/list", &json!({ "status": 200, "body": list.to_string() }));
    let found =
        |status: u16| lone.clone().like("etcd-1", "kv/range", &json!({ "status": status, "body": "{}" })).survey();
    assert!(found(200)["next"] == "force" && !has_read(&found(200)));
    // only its files tell whether it has users
    assert!(has_read(&found(401)));
}

#[test]
fn limit_suggests_no_repair() {
    let said = |error: &str| {
        let unread = |log: &mut Json| *log = json!({ "state": "unknown", "error": error });
        Recording::of("nomad", "stopped").change("nomad-2", "raft_log", unread).survey()["messages"]["unread"].take()
    };
    let slow = said("too slow: only 140 MiB came within 120 s");
    let large = said("too large: refloat gave up");
    assert!(has(&slow, "140 MiB") && has(&slow, "--patience") && !has(&large, "--patience"), "{slow}");
    assert!(!has(&slow, "epair") && !has(&large, "epair") && has(&said("Permission denied"), "beyond repair"));
}

/// The survey of a lone etcd that is stopped, with this log and this note of a replay.
fn stopped_etcd(change: impl Fn(&mut Json), note: &str) -> Json {
    let stopped = |found: &mut Json| found["launch"]["running"] = false.into();
    Recording::of("etcd", "lost")
        .change("etcd-1", "settings", stopped)
        .like("etcd-1", "state.sh", &json!({ "exit": 0, "stdout": "{}", "stderr": "" }))
        .change("etcd-1", "etcd_log", change)
        .like("etcd-1", "replay-failed.sh", &json!({ "exit": 0, "stdout": note, "stderr": "" }))
        .survey()
}

#[test]
fn limit_of_etcd_suggests_no_repair() {
    let slow = |log: &mut Json| *log = json!({ "state": "unknown", "error": "too slow: only 9 MiB came within 300 s" });
    let said = stopped_etcd(slow, "")["messages"]["unread"].take();
    assert!(has(&said, "9 MiB") && has(&said, "--patience") && !has(&said, "epair"), "{said}");
}

#[test]
fn failed_replay_leads_to_the_database() {
    let skimmed = |log: &mut Json| (log["skimmed"], log["applied"]) = (true.into(), 9.into());
    let sound = stopped_etcd(skimmed, "");
    let corrupt = stopped_etcd(skimmed, "walpb: crc mismatch");
    assert!(sound["next"] == "force" && sound.to_string().contains("its long log was read in part"));
    assert!(corrupt["next"] != "force" && has(&corrupt["messages"]["damaged"], "sound database"), "{corrupt}");
}

#[test]
fn skimmed_log_is_said() {
    let found = Recording::of("nomad", "stopped").change("nomad-2", "raft_log", |log| log["skimmed"] = true.into());
    assert!(found.survey().to_string().contains("its long log was read in part"));
}

//! Vault 2.0: healthy, with a mistake in the settings of vault-3, and with only vault-1 left.

use refloat_systems::examine::ExitMeaning;
use refloat_systems::vault::ending;
use serde_json::{Value as Json, json};

use super::recording::Recording;

fn vault(name: &str) -> Recording {
    Recording::of("vault", name)
}

fn lost() -> Json {
    json!({ "lost": ["vault-2", "vault-3"] })
}

#[track_caller]
fn assert_refused(found: &Json, words: &str) {
    assert!(found["refusal"].as_str().unwrap().contains(words), "{}", found["refusal"]);
}

#[test]
fn healthy() {
    let found = vault("healthy").survey();
    assert_eq!(json!([found["state"], found["leader"], found["next"]]), json!(["healthy", "vault-1", null]));
}

#[test]
fn crash_needs_a_person() {
    let found = vault("crash").survey();
    assert_eq!(
        json!([found["state"], found["causes"]["crash"], found["next"]]),
        json!(["degraded", ["vault-3"], null])
    );
}

#[test]
fn lost_quorum() {
    let found = vault("lost").survey();
    assert_eq!(json!([found["state"], found["force"]["hosts"]]), json!(["outage", ["vault-1"]]));
}

#[test]
fn redirect_to_a_dead_server_is_no_leader() {
    let named = json!({ "ha_enabled": true, "leader_cluster_address": "https://10.66.0.12:8201" }).to_string();
    let now = vault("lost").change("vault-1", "sys/leader", |answer| answer["body"] = named.clone().into());
    let found =
        now.change("vault-1", "ui/mounts", |answer| answer["status"] = 307.into()).inspect(Some("force"), lost());
    assert_eq!(found["forced"]["needless"], "");
}

#[test]
fn timeouts_hide_nothing() {
    for (asked, late) in ["crash", "lost"].iter().flat_map(|name| vault(name).with_each_timeout()) {
        let found = late.survey();
        assert_ne!(found["state"], "healthy", "{asked}");
        assert_eq!(json!([found["are"]["empty"], found["are"]["damaged"]]), json!([[], []]), "{asked}");
    }
}

#[test]
fn timeouts_refuse_a_restore() {
    let params = json!({ "lost": lost()["lost"], "discard_data": true });
    assert_eq!(vault("lost").ready_for_run().inspect(Some("restore"), params.clone())["refusal"], "");
    for (asked, words) in [("resolve.sh", "resolving failed"), ("reach.sh", "repair SSH")] {
        let late = vault("lost").change("vault-1", asked, |answer| *answer = Json::Null);
        assert_refused(&late.inspect(Some("restore"), params.clone()), words);
    }
}

#[test]
fn endings() {
    assert_eq!(ending("panic: Page expected to be: 5", "shamir"), ExitMeaning::Damage);
    assert_eq!(ending("Seal: Error making API request: decryption failed", "transit"), ExitMeaning::ReadAnew);
    assert_eq!(ending("Error initializing storage of type raft: failed to create fsm", "shamir"), ExitMeaning::Storage);
    assert_eq!(ending("Error parsing Seal configuration", "awskms"), ExitMeaning::Other);
}

/// vault-3 is back after a recovery that kept index 50. vault-1 has so many members since that index.
fn returned(members: usize, since: u64) -> Recording {
    let mut now = vault("crash").change("vault-1", "raft_log", |log| {
        log["servers"].as_array_mut().unwrap().truncate(members);
        log["since"] = since.into();
    });
    now.before = vault("lost").inspect(Some("force"), lost());
    now.context.subject = Some("vault-3".into());
    now.add("vault-3", r#"{"read":"/var/lib/vault/refloat-joined"}"#, &json!({ "value": "" }))
}

fn fence(mut now: Recording) -> Json {
    now.context.run = "01".into();
    now.inspect(Some("fence"), lost())
}

#[test]
fn fence_spares_a_new_member() {
    for (now, due) in [(returned(1, 1), true), (returned(3, 60), false)] {
        let found = fence(now);
        assert_eq!(json!([found["refusal"], found["late"]["due"]]), json!(["", due]));
    }
}

#[test]
fn fence_needs_a_recovered_cluster() {
    assert_refused(&fence(returned(3, 40)), "old Raft configuration");
    assert_refused(&fence(returned(1, 1).change("vault-1", "raft_log", |answer| *answer = Json::Null)), "no Raft data");
    assert_refused(
        &fence(returned(1, 1).change("vault-1", "mounts", |answer| answer["status"] = 500.into())),
        "no leader",
    );
}

#[test]
fn fence_needs_our_data() {
    let other = json!([{ "id": "x", "address": "10.9.9.9:8201", "voter": true }]);
    let foreign = returned(1, 1).change("vault-3", "raft_log", |log| log["servers"] = other.clone());
    assert_refused(&fence(foreign), "another cluster");
}

#[test]
fn fence_stops_a_server_whose_data_is_hidden() {
    let unread = returned(1, 1).change("vault-3", "node_id", |answer| *answer = Json::Null);
    let unmounted = returned(1, 1).change("vault-3", "volume", |answer| answer["unmounted"] = "/opt".into());
    for found in [unread, unmounted].map(fence) {
        assert_eq!(json!([found["refusal"], found["late"]["due"]]), json!(["", true]));
        assert!(found["late"]["hidden"].as_str().unwrap().contains("may lie elsewhere"));
    }
    assert_eq!(fence(returned(1, 1))["late"]["hidden"], "");
}

#[test]
fn openbao_standby_must_forward() {
    let healthy = Recording::of("vault", "healthy");
    let standby = ["vault-1", "vault-2"].into_iter().find(|name| healthy.survey()["leader"] != *name).unwrap();
    let bao = healthy.change(standby, "settings", |answer| answer["launch"]["program"] = "/usr/bin/bao".into());
    let state = |status: u16| {
        bao.clone().add(standby, "http /v1/sys/mounts", &json!({ "status": status, "body": "" })).survey()["state"]
            .take()
    };
    assert_eq!([state(403), state(307)], ["healthy", "degraded"]);
}

#[test]
fn self_initializing_server_is_not_emptied() {
    let block = |answer: &mut Json| answer["values"]["initializers"] = json!([{ "label": "audit" }]);
    let all = Recording::of("vault", "healthy").change("vault-2", "node_id", block);
    let found = all.inspect(Some("rejoin"), json!({ "joining": ["vault-2"], "discard_data": true }));
    assert!(found["refusal"].as_str().unwrap().contains("`initialize` block"));
}

#[test]
fn server_that_stepped_down_is_no_leader() {
    let healthy = Recording::of("vault", "healthy");
    let old = healthy.survey()["leader"].take();
    let all = healthy.change(old.as_str().unwrap(), "sys/leader", |answer| answer["body"] = "{}".into());
    assert_eq!(all.inspect(Some("force"), json!({ "lost": ["vault-2", "vault-3"] }))["forced"]["needless"], "");
}

/// Changes a text in the seal status of each server.
fn with_status(recording: Recording, from: &str, to: &str) -> Recording {
    let replace = |answer: &mut Json| answer["body"] = answer["body"].as_str().unwrap().replace(from, to).into();
    recording.hosts().iter().fold(recording, |all, host| all.change(host, "seal-status", replace))
}

fn sealed() -> Recording {
    let all = with_status(vault("healthy"), r#""sealed":false"#, r#""sealed":true"#);
    all.hosts().iter().fold(all, |all, host| all.change(host, "sys/leader", |answer| answer["body"] = "{}".into()))
}

#[track_caller]
fn assert_says(found: &Json, cause: &str, words: &str) {
    assert!(found["messages"][cause].as_str().unwrap().contains(words), "{}", found["messages"]);
}

#[test]
fn seal_migration_has_a_next_step() {
    let migrating = |recording| with_status(recording, r#""migration":false"#, r#""migration":true"#).survey();
    let waiting = migrating(sealed());
    let begun = migrating(vault("healthy"));
    assert_eq!(json!([waiting["state"], waiting["ways"]["start"]["recommended"]]), json!(["outage", false]));
    assert_says(&waiting, "unsupported", "unseal -migrate");
    assert_eq!(begun["state"], "degraded");
    assert_says(&begun, "unsupported", "step-down");
}

#[test]
fn changed_id_has_a_cause() {
    let rename = |all: Recording, host: &String| {
        all.change(host, "node_id", |answer| answer["values"]["node_id"] = format!("new-{host}").into())
    };
    let found = sealed().hosts().iter().fold(sealed(), rename).survey();
    assert_eq!(found["survey"]["outsider"], true);
    assert_says(&found, "settings", "vault-2 has `new-vault-2` for `vault-2`");
    assert_eq!(sealed().survey()["messages"]["settings"], "");
}

#[test]
fn failing_auto_unseal_is_not_healthy() {
    let survey = |healthy: bool| {
        let health = json!({ "status": 200, "body": json!({ "healthy": healthy }).to_string() });
        with_status(vault("healthy"), "shamir", "awskms").like("vault-2", "seal-backend-status", &health).survey()
    };
    assert!(survey(true)["survey"]["summary"].as_str().unwrap().contains("Checked: reads, its seal"));
    assert_eq!(survey(false)["state"], "degraded");
    assert_says(&survey(false), "seal", "do not restart");
}

/// vault-1 alone, with a storage that it has failed to read for ten minutes.
fn stuck_on(values: &Json) -> Recording {
    let settle = |answer: &mut Json| {
        answer["launch"]["age_seconds"] = 600.into();
        answer["values"].as_object_mut().unwrap().extend(values.as_object().unwrap().clone());
    };
    let group = json!({ "text": "storage migration check error: no access", "count": 300 });
    vault("healthy")
        .without("vault-2")
        .without("vault-3")
        .change("vault-1", "node_id", settle)
        .absent("vault-1", "http /v1/sys")
        .forget("vault-1", "seal-status")
        .like("vault-1", "reach.sh 5", &json!({ "exit": 0, "stdout": "{}", "stderr": "" }))
        .like("vault-1", "last_exit", &json!({ "failed": false, "groups": [group] }))
}

#[test]
fn unreadable_storage_is_an_outage() {
    let remote = stuck_on(&json!({ "storages": [{ "label": "postgresql" }] })).survey();
    assert_says(&remote, "waits_for", "no access");
    let files = stuck_on(&json!({ "storages": [{ "label": "file" }], "file_dir": "/files" }));
    let local = files.like("vault-1", "/files/core", &json!({ "denied": "/files/core/_keyring" })).survey();
    assert_says(&local, "file_access", "cannot use its files");
    for found in [remote, local] {
        let seen = json!([found["state"], found["messages"]["no_answer"], found["ways"]["start"]["recommended"]]);
        assert_eq!(seen, json!(["outage", "", false]));
    }
}

//! The logs as a witness.

use serde_json::{Value as Json, json};

use super::recording::Recording;

const SYSTEMS: [&str; 5] = ["consul", "etcd", "nomad", "postgres", "vault"];

/// The survey of a healthy cluster whose first hosts have these errors in their logs, each with its count.
fn logging(system: &str, hosts: usize, errors: &[(&str, u32)]) -> Json {
    let group =
        |(text, count): &(&str, u32)| json!({ "text": text, "count": count, "first_seconds": 300, "last_seconds": 2 });
    let exit = json!({ "failed": false, "groups": errors.iter().map(group).collect::<Vec<_>>() });
    let healthy = Recording::of(system, "healthy");
    let logs = |recording: Recording, host: &String| recording.forget(host, "last_exit").like(host, "last_exit", &exit);
    healthy.hosts()[..hosts].iter().fold(healthy, logs).survey()
}

#[test]
fn healthy_cluster_quotes_its_dominant_error() {
    let line = r#"core: failed to renew the lease: error="dial tcp 10.0.0.9:8200: no leader""#;
    for system in SYSTEMS {
        let found = logging(system, 1, &[("raft: failed to heartbeat to: peer=a", 900), (line, 154), ("rare", 1)]);
        let expected = format!("{system}-1 has logged this error 154 times in the last 5 min, last 2 s ago: “{line}”.");
        let state = found.get("state").unwrap_or(&found["survey"]["state"]);
        assert_eq!(json!([state, found["remarks"]]), json!(["healthy", [expected]]), "{system}");
        assert!(!found["messages"].to_string().contains("renew"), "{system}");
    }
}

#[test]
fn servers_with_one_error_share_a_remark() {
    let found = logging("consul", 2, &[("agent: disk is slow", 3)]);
    let expected =
        "consul-1, consul-2 have logged this error 6 times in the last 5 min, last 2 s ago: “agent: disk is slow”.";
    assert_eq!(found["remarks"], json!([expected]));
}

#[test]
fn errors_of_a_start_are_not_quoted() {
    assert_eq!(logging("consul", 3, &[("agent: bootstrap_expect > 0", 2)])["remarks"], json!([]));
}

#[test]
fn wrapped_error_can_make_a_symptom_telling() {
    let remarks = |line| logging("consul", 1, &[(line, 9)])["remarks"].as_array().unwrap().len();
    let lines = ["raft: failed to heartbeat to: error=EOF", "raft: failed to heartbeat to: error=\"x509: expired\""];
    assert_eq!(lines.map(remarks), [0, 1]);
}

#[test]
fn healthy_cluster_names_edited_files() {
    for system in SYSTEMS {
        let edited = |recording: Recording, (number, lines): (u8, &str)| {
            let printed = json!({ "exit": 0, "stdout": lines, "stderr": "" });
            recording.like(&format!("{system}-{number}"), "edits.sh", &printed)
        };
        let edits = [(1, "900 /etc/old one.conf\n300 /etc/new.conf\n"), (2, "200 /etc/new.conf\n")];
        let found = edits.into_iter().fold(Recording::of(system, "healthy"), edited).survey();
        let expected = format!(
            "Edited lately: /etc/new.conf on {system}-1, {system}-2, 3 min ago; /etc/old one.conf on {system}-1, 15 min ago."
        );
        let state = found.get("state").unwrap_or(&found["survey"]["state"]);
        assert_eq!(json!([state, found["remarks"]]), json!(["healthy", [expected]]), "{system}");
    }
}

#[test]
fn new_start_with_own_settings_is_named() {
    let remarks = |system: &str, age: u32, limits: [&str; 3]| {
        let started = |recording: Recording, (place, limit): (usize, &str)| {
            recording.change(&format!("{system}-{}", place + 1), "settings", |answer| {
                if answer.get("launch").is_some() {
                    answer["outline"] = json!({ "limit": limit });
                    answer["launch"]["age_seconds"] = age.into();
                }
            })
        };
        limits.into_iter().enumerate().fold(Recording::of(system, "healthy"), started).survey()["remarks"].take()
    };
    for system in ["consul", "etcd", "nomad", "vault"] {
        let expected = format!(
            "{system}-2 was started 5 min ago, and differs from its peers: limit is 1 there, and 9 on the others."
        );
        assert_eq!(remarks(system, 300, ["9", "1", "9"]), json!([expected]));
        assert_eq!(remarks(system, 300, ["9", "1", "5"]), json!([]));
        assert_eq!(remarks(system, 200_000, ["9", "1", "9"]), json!([]));
    }
}

#[test]
fn quoted_result_comes_with_its_reason() {
    let remarks = |count: u32| {
        let result = "core: setup failed";
        let reason = "core: no audit file: permission denied";
        let group = |text, count| json!({ "text": text, "count": count, "first_seconds": 30, "last_seconds": 2 });
        let exit = json!({ "failed": false, "errors": [result], "groups": [group(result, 63), group(reason, count)] });
        let sick = Recording::of("consul", "healthy").change("consul-1", "raft.sh", |answer| *answer = Json::Null);
        let sick = sick.change("consul-1", "/v1/", |answer| *answer = Json::Null);
        sick.forget("consul-1", "last_exit").like("consul-1", "last_exit", &exit).survey()["remarks"].to_string()
    };
    assert!(remarks(62).contains("permission denied") && !remarks(9).contains("permission denied"));
}

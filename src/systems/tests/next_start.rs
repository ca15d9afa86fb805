//! No way stops a server that would not start again.

use serde_json::{Value as Json, json};

use super::recording::Recording;

const DURATION: &str = r#"raft_snapshot_interval: invalid duration: "5 minutes""#;

fn failed(exit: u8, error: &str) -> Json {
    json!({ "exit": exit, "stdout": "", "stderr": error })
}

/// The refusal of a way that is about the next start.
fn refusal(recording: &Recording, way: &str, params: Json) -> String {
    let found = recording.clone().ready_for_run().output(Some(way), params);
    found.refusals.iter().map(ToString::to_string).filter(|refusal| refusal.contains("skip_settings_check")).collect()
}

fn validated(system: &str, answer: &Json) -> Recording {
    Recording::of(system, "healthy").like(&format!("{system}-1"), " validate ", answer)
}

#[test]
fn validator_refuses_each_way_that_stops() {
    for (system, own) in [("consul", "change"), ("nomad", "force")] {
        let invalid = validated(system, &failed(1, DURATION));
        for way in ["force", "restart", "restore", own] {
            let said = refusal(&invalid, way, json!({}));
            assert!(said.starts_with(&format!("{system}-1: ")) && said.contains(DURATION), "{system} {way}: {said}");
            assert_eq!(refusal(&invalid, way, json!({ "skip_settings_check": true })), "", "{system} {way}");
        }
    }
}

#[test]
fn rejected_license_refuses_a_restart() {
    for system in ["consul", "nomad", "vault"] {
        let host = format!("{system}-1");
        let inspected = |exit: u8| {
            let said = json!({ "exit": exit, "stdout": "Source: /etc/a.hclic\nlicense is terminated\n", "stderr": "" });
            let licensed = Recording::of(system, "healthy")
                .change(&host, "settings", |answer| answer["values"]["license"] = "/etc/a.hclic".into());
            refusal(&licensed.like(&host, "license.sh", &said), "restart", json!({}))
        };
        assert!(inspected(1).contains("/etc/a.hclic: license is terminated"), "{system}: {}", inspected(1));
        assert_eq!([inspected(0), inspected(127)], ["", ""], "{system}");
    }
}

#[test]
fn unanswered_license_is_not_taken_for_valid() {
    let licensed = Recording::of("consul", "healthy")
        .change("consul-1", "settings", |answer| answer["values"]["license"] = "/etc/a.hclic".into());
    let said = refusal(&licensed.failing("consul-1", "license.sh", "no answer in time"), "restart", json!({}));
    assert!(said.contains("no answer in time"), "{said}");
}

#[test]
fn server_that_stays_up_or_stays_down_is_not_asked() {
    let invalid = validated("consul", &failed(1, DURATION));
    assert_eq!(refusal(&invalid, "force", json!({ "lost": ["consul-1"] })), "");
    assert_eq!(refusal(&invalid, "restart", json!({ "only": ["consul-2"] })), "");
    assert_eq!(refusal(&invalid, "restore", json!({ "beside_leader": true })), "");
}

#[test]
fn only_our_own_call_excuses_a_failure() {
    let counts = |recording: &Recording| !refusal(recording, "restart", json!({})).is_empty();
    let no_folder = validated("consul", &failed(1, "Config validation failed: data_dir cannot be empty"));
    assert!(!counts(&no_folder));
    assert!(counts(&no_folder.change("consul-1", "settings", |answer| answer["values"]["data_dir"] = Json::Null)));
    assert!(!counts(&validated("nomad", &failed(1, "Must specify either server, client or dev mode"))));
    assert!(!counts(&validated("nomad", &failed(1, "Usage: nomad [-version] [-help] <command> [args]"))));
    assert!(!counts(&validated("consul", &failed(127, "consul: not found"))));
    assert!(counts(&validated("consul", &failed(2, "panic: runtime error"))));
    assert!(counts(&validated("consul", &failed(1, ""))));
}

#[test]
fn warnings_do_not_hide_the_error() {
    let said = format!("{}data-dir must be given as an absolute path", "WARNING: mTLS is not configured\n".repeat(9));
    assert!(refusal(&validated("nomad", &failed(1, &said)), "restart", json!({})).contains("an absolute path"));
}

#[test]
fn file_that_is_gone_refuses_a_stop() {
    let gone = json!({ "exit": 0, "stdout": "/etc/ca.pem\n", "stderr": "" });
    let named = json!({ "rpc_ca": "/etc/ca.pem", "ca": "/etc/ca.pem", "tls_rpc_on": ["true"], "trusted_ca_file": "/etc/ca.pem" });
    for system in ["consul", "etcd", "nomad", "vault"] {
        let host = format!("{system}-1");
        let recording =
            Recording::of(system, "healthy").like(&host, "absent.sh", &gone).change(&host, "settings ", |answer| {
                let values = answer["values"].as_object_mut().unwrap().iter_mut();
                values.for_each(|(name, value)| *value = named.get(name).unwrap_or(value).clone());
            });
        for way in ["force", "restart", "restore"] {
            let said = refusal(&recording, way, json!({}));
            assert!(said.contains("/etc/ca.pem, which does not exist"), "{system} {way}: {said}");
        }
    }
}

#[test]
fn postgres_restart_needs_its_certificate() {
    let printed = |text: &str| json!({ "exit": 0, "stdout": text, "stderr": "" });
    let unbound = Recording::of("postgres", "healthy")
        .change("postgres-1", "live.sh", |answer| {
            answer["stdout"] =
                answer["stdout"].as_str().unwrap().replace("listen_addresses=*", "listen_addresses=db").into();
        })
        .like("postgres-1", "unbound.sh", &printed("unbound=10.0.0.9"));
    assert_eq!(refusal(&unbound, "restart", json!({})), "");
    let gone = unbound.like("postgres-1", "absent.sh", &printed("/etc/server.crt"));
    assert!(refusal(&gone, "restart", json!({})).contains("/etc/server.crt"));
    assert_eq!(refusal(&gone, "restart", json!({ "skip_settings_check": true })), "");
}

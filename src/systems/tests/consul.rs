//! Consul 1.8.7. In the recordings, consul-3 gets a mistake in its settings, which is mended after consul-2 has lost its
//! power. Then consul-3 loses its power too.

use refloat_systems::consul::{ConsulConfig, ending};
use refloat_systems::examine::ExitMeaning;
use refloat_systems::raft::read::RaftStats;
use refloat_systems::system::InspectionContext;
use serde_json::{Value as Json, json};

use super::recording::Recording;

fn recorded(name: &str) -> Recording {
    Recording::of("consul", name)
}

fn has(text: &Json, words: &str) -> bool {
    text.as_str().unwrap().contains(words)
}

fn printed(text: &str) -> Json {
    json!({ "exit": 0, "stdout": text, "stderr": "" })
}

#[test]
fn healthy_cluster() {
    let found = logging(&[]).survey();
    assert_eq!([&found["state"], &found["leader"], &found["datacenter"]], ["healthy", "consul-3", "dc1"]);
    let server = &found["each"]["consul-1"];
    assert_eq!([&server["version"], &server["store"], &server["rpc_address"]], ["1.8.7", "raft.db", "10.66.0.11:8300"]);
    assert_eq!(server["unknowns"], json!([]));
}

#[test]
fn crash_is_quoted_until_mended() {
    let found = recorded("crash-loop").survey();
    assert_eq!(found["causes"]["crash"], json!(["consul-3"]));
    assert!(has(&found["table"][2]["why"], "invalid config key log_levle"));
    assert_eq!(recorded("mended").survey()["causes"]["crash"], json!([]));
}

#[test]
fn timeout_never_flatters() {
    for name in ["crash-loop", "mended", "lost-quorum"] {
        for (question, late) in recorded(name).with_each_timeout() {
            let found = late.survey();
            assert_ne!(found["state"], "healthy", "{name}, {question}");
            assert_eq!(found["are"]["empty"], json!([]), "{name}, {question}");
        }
    }
}

#[test]
fn only_sound_copy_is_not_given_up() {
    let crashing = recorded("crash-loop").survey()["causes"]["crash"][0].clone();
    let others = ["consul-1", "consul-2", "consul-3"].into_iter().filter(|host| crashing != *host);
    let alone = others.fold(recorded("crash-loop"), Recording::silent);
    let offers_restore = |error: &str| {
        let found =
            alone.clone().change(crashing.as_str().unwrap(), "last_exit", |answer| answer["reason"] = error.into());
        found.survey()["messages"]["crash"].as_str().unwrap().contains("restore a backup")
    };
    assert_eq!(["invalid config key", "panic: failed to restore"].map(offers_restore), [false, true]);
}

#[test]
fn host_without_any_answer_may_still_vote() {
    let found = recorded("mended").change("consul-3", "", |answer| *answer = Json::Null).survey();
    let server = &found["each"]["consul-3"];
    assert_eq!((&server["reading"]["state"], &server["cause"]), (&json!("hung"), &Json::Null));
    assert_eq!(found["force"]["hosts"], json!([]));
}

#[test]
fn force_needs_a_fence_that_can_work() {
    assert_eq!(recorded("mended").survey()["next"], "force");
    let read_only = recorded("mended").change("consul-3", "volume", |answer| answer["writable"] = false.into());
    assert_eq!(read_only.survey()["force"]["refused"], "obstacle");
}

const VALIDATE: &str = r#"fed.sh {"data_dir":"/var/lib/consul","server":true,"bind_addr":"10.66.0.11"} /opt/lab/bin/consul validate -config-format=hcl /etc/consul.d/10-server.hcl /dev/stdin"#;

#[test]
fn force_is_refused_without_each_answer() {
    let room = json!({ "free_bytes": 1 << 30 });
    let answers = [
        ("agents.sh", printed("[46]")),
        ("du -sk /var/lib/consul /var/lib", printed("80")),
        (r#"{"disk":"/var/lib/consul"}"#, room.clone()),
        (r#"{"disk":"/var/lib"}"#, room),
        (r#"{"path":"/var/lib/consul/raft/peers.info"}"#, json!({ "exists": true })),
        (VALIDATE, printed("Configuration is valid!")),
    ];
    let whole = answers.iter().fold(recorded("lost-quorum"), |all, (asked, answer)| all.add("consul-1", asked, answer));
    let force = |recording: &Recording| recording.inspect(Some("force"), json!({ "lost": ["consul-2", "consul-3"] }));
    let found = force(&whole);
    assert_eq!([&found["refusal"], &found["forced"]["peers"][0]["address"]], ["", "10.66.0.11:8300"]);
    for (asked, _) in answers {
        let found = force(&whole.clone().change("consul-1", asked, |answer| *answer = Json::Null));
        assert!(has(&found["refusal"], "consul-1: cannot tell") && has(&found["refusal"], "in time"), "{asked}");
    }
}

/// The duty for a server of the healthy cluster, after a recovery that kept consul-1 at index 5.
fn fence(recording: Recording, host: &str, since: u64, joined: &str) -> Json {
    let voter = |n: u8| json!({ "Address": format!("10.66.0.1{n}:8300"), "Voter": true, "Healthy": true });
    let health = json!({ "status": 200, "body": json!({ "Servers": ([1, 2, 3].map(voter)) }).to_string() });
    let mut recording = recording
        .add("consul-1", "http /v1/operator/autopilot/health", &health)
        .add("consul-1", r#"{"raft_log":{"path":"/var/lib/consul/raft"}}"#, &json!({ "state": "read", "since": since }))
        .add(host, r#"{"read":"/var/lib/consul/refloat-joined"}"#, &json!({ "value": joined }));
    let forced = json!({ "entries": { "consul-1": { "term": 1, "index": 5 } } });
    recording.before = json!({ "targets": { "newest": "consul-1" }, "forced": forced, "lost": ["consul-2", "consul-3"],
        "each": recording.before["each"] });
    recording.context =
        InspectionContext { run: "run-2".into(), subject: Some(host.into()), ..InspectionContext::default() };
    recording.inspect(Some("fence"), json!({ "lost": [host] }))
}

#[test]
fn fence_takes_only_an_old_follower() {
    let found = fence(recorded("healthy"), "consul-2", 9, "run-1");
    assert_eq!((&found["refusal"], &found["late"]["due"]), (&json!(""), &json!(true)));
    assert_eq!(found["late"]["id"], found["each"]["consul-2"]["node_id"]);
    assert_eq!(fence(recorded("healthy"), "consul-2", 9, "run-3")["late"]["due"], false);
    assert!(has(&fence(recorded("healthy"), "consul-2", 1, "run-1")["refusal"], "the recovery did not take place"));
}

#[test]
fn fence_spares_a_pod_with_a_new_id() {
    let due = |(pod_state, old_id): (&str, &Json)| {
        let mut now = recorded("healthy").set("consul-2", "vars", json!({ "pod_state": pod_state }));
        let old = json!([{ "id": old_id, "address": "10.66.0.12:8300", "voter": true }]);
        now.before["each"]["consul-1"]["reading"] =
            json!({ "name": "consul-1", "state": "running", "log": { "servers": old } });
        fence(now, "consul-2", 9, "run-1")["late"]["due"].take()
    };
    let same = &recorded("healthy").survey()["each"]["consul-2"]["node_id"];
    let other = &json!("other");
    assert_eq!([("listed", other), ("listed", same), ("", other)].map(due), [false, true, true]);
}

#[test]
fn fence_spares_a_new_second_voter() {
    let mut now = recorded("healthy").without("consul-1").set("consul-2", "vars", json!({ "pod_state": "listed" }));
    now = now.set("consul-3", "host", "consul-1".into());
    for host in ["consul-1", "consul-2"] {
        let demote = |text: &str| text.replace("Voter ID:051c", "Nonvoter ID:051c");
        now =
            now.change(host, "raft.sh", |answer| answer["stdout"] = demote(answer["stdout"].as_str().unwrap()).into());
    }
    let old = json!([{ "id": "other", "address": "10.66.0.12:8300", "voter": true }]);
    now.before["each"]["consul-1"]["reading"] =
        json!({ "name": "consul-1", "state": "running", "log": { "servers": old } });
    let found = fence(now, "consul-2", 9, "run-1");
    assert_eq!([&found["leads"], &found["late"]["due"]], [false, false]);
}

#[test]
fn fence_names_the_whole_old_side() {
    let mut now = recorded("crash-loop");
    now.before["each"]["consul-2"]["rpc_address"] = "10.66.0.12:8300".into();
    assert_eq!(fence(now, "consul-3", 9, "run-1")["late"]["loses"], json!(["consul-3", "consul-2"]));
}

#[test]
fn fence_needs_the_members_of_the_survivor() {
    let blind = recorded("healthy").change("consul-1", "raft.sh", |answer| *answer = Json::Null);
    assert!(has(&fence(blind, "consul-2", 9, "run-1")["refusal"], "no Raft data that can be read"));
}

#[test]
fn fence_spares_a_leader_at_a_new_address() {
    let moved =
        recorded("healthy").change("consul-3", "settings", |answer| answer["values"]["address"] = "10.66.9.13".into());
    assert!(has(&fence(moved, "consul-3", 9, "run-1")["refusal"], "it leads the survivors"));
}

#[test]
fn short_election_is_no_outage() {
    let found = recorded("healthy")
        .at_first("raft.sh", "leader_addr = 10.66.0.13:8300", "leader_addr = ")
        .at_first("http /v1/status/leader", "10.66.0.13:8300", "")
        .survey();
    assert_eq!(found["state"], "healthy", "{}", found["causes"]);
}

#[test]
fn restore_names_a_left_out_host() {
    let mut two = recorded("mended").without("consul-3");
    two.context.others.insert("consul-3".into(), Vec::new());
    assert!(has(&two.inspect(Some("restore"), json!({}))["seed"]["left_out"], "consul-3 is left out"));
}

#[test]
fn restore_claims_nothing_of_an_unreachable_host() {
    let refusals =
        recorded("two-gone").ready_for_run().output(Some("restore"), json!({ "data_is_useless": true })).refusals;
    let said: Vec<String> = refusals.iter().map(ToString::to_string).collect();
    assert!(matches!(&said[..], [one] if one.starts_with("consul-2, consul-3: it cannot be reached")), "{said:?}");
}

#[test]
fn restore_stops_a_server_that_keeps_crashing() {
    let refuses = |has_crashed: bool| {
        let restarted = recorded("crash-loop")
            .change("consul-3", r#"{"service":"consul"}"#, |answer| answer["state"] = "running".into())
            .change("consul-3", "last_exit", |answer| answer["failed"] = has_crashed.into());
        let output = restarted.output(Some("restore"), json!({ "beside_leader": false, "data_is_useless": true }));
        output.refusals.iter().any(|refusal| refusal.to_string().contains("whether it has a leader"))
    };
    assert_eq!([true, false].map(refuses), [false, true]);
}

#[test]
fn stats_need_a_whole_position() {
    let log = "last_log_index = 3\nlast_log_term = 1\n";
    let stats = RaftStats::parse(&format!("{log}last_snapshot_index = 9\nlast_snapshot_term = 2")).unwrap();
    assert_eq!((stats.term, stats.index), (2, 9));
    assert!(RaftStats::parse(&format!("{log}last_snapshot_index = 9")).is_none());
}

/// Has the sections and keys that Consul 1.21 prints.
#[test]
fn stats_of_current_consul() {
    let text = "agent:\n\tchecks = 2\n\tservices = 2\nbuild:\n\tprerelease = \n\tversion = 1.21.5\n\tversion_metadata = \n\
        consul:\n\tacl = enabled\n\tleader = false\n\tleader_addr = [fd00::2]:8300\n\tserver = true\n\
        raft:\n\tapplied_index = 70001\n\tcommit_index = 70002\n\tlast_contact = 8.5ms\n\tlast_log_index = 70003\n\
        \tlast_log_term = 7\n\tlast_snapshot_index = 65540\n\tlast_snapshot_term = 6\n\
        \tlatest_configuration = [{Suffrage:Voter ID:b Address:[fd00::2]:8300} {Suffrage:Nonvoter ID:c Address:[fd00::3]:8300}]\n\
        \tlatest_configuration_index = 0\n\tnum_peers = 0\n\tstate = Follower\n\tterm = 8\n\
        runtime:\n\tversion = go1.25.1\nserf_lan:\n\tfailed = 1\n\tleft = 2\n\tmember_time = 90\n\tmembers = 40\n\
        serf_wan:\n\tfailed = 0\n\tleft = 0\n\tmembers = 2\n";
    let RaftStats { term, index, applied, leader, servers, alive, failed, .. } = RaftStats::parse(text).unwrap();
    assert_eq!((term, index, applied, &*leader, alive, failed), (7, 70003, Some(70001), "[fd00::2]:8300", 37, 1));
    let servers: Vec<_> = servers.iter().map(|server| (&*server.address, server.voter)).collect();
    assert_eq!(servers, [("[fd00::2]:8300", true), ("[fd00::3]:8300", false)]);
}

#[test]
fn force_names_the_work_that_it_stops() {
    let services = json!({ "status": 200, "body": r#"{ "web": {} }"# });
    let forced = logging(&[]).like("consul-2", "/v1/agent/services", &services).ready_for_run();
    let found = forced.inspect(Some("force"), json!({ "lost": ["consul-2", "consul-3"] })).to_string();
    assert!(found.contains("The fence of consul-2 also stops the health checks of web"));
    assert!(!found.contains("The fence of consul-3 also"));
}

#[test]
fn settings_and_errors() {
    let api =
        |given: &str| ConsulConfig { http: Some(given.into()), ..ConsulConfig::default() }.api("fd00::1").unwrap();
    assert_eq!(api("10.0.0.1 0.0.0.0"), "http://127.0.0.1:8500");
    assert_eq!(api("{{ GetPrivateIP }}"), "http://[fd00::1]:8500");
    assert_eq!(ConsulConfig { rejoin_age: Some("1h30m".into()), ..ConsulConfig::default() }.rejoin_seconds(), 5400);
    assert_eq!(ending("panic: failed to decode request: EOF"), ExitMeaning::Damage);
    assert_eq!(ending("recovery failed: failed to get log at index 70: log not found"), ExitMeaning::Damage);
}

/// The healthy cluster, in which consul-1 has these errors in its log.
fn logging(errors: &[&str]) -> Recording {
    let asked = r#"{"last_exit":{"service":"consul","log":"/var/log/consul/current"}}"#;
    recorded("healthy").add("consul-1", asked, &json!({ "failed": false, "errors": errors }))
}

fn without_api(recording: Recording) -> Recording {
    ["http", "raft.sh"]
        .iter()
        .fold(recording, |all, asked| all.change("consul-1", asked, |answer| *answer = Json::Null))
}

#[test]
fn sick_server_is_quoted() {
    let logged = logging(&["failed to sync remote state: error=\"No cluster leader\"", "accept: too many open files"]);
    assert!(!logged.survey()["messages"].to_string().contains("open files"), "it serves");
    let said = &without_api(logged).survey()["messages"]["no_answer"];
    assert!(has(said, "too many open files") && has(said, "no answer in time"), "{said}");
}

#[test]
fn rejoin_age_is_no_hang() {
    let waiting = without_api(logging(&["startup error: offline for more than server_rejoin_age_max"]));
    let found = waiting.add("consul-1", "off.sh /var/lib/consul", &printed("864000")).survey();
    let server = &found["each"]["consul-1"];
    assert_eq!([&server["reading"]["state"], &server["cause"]], ["stopped", "too_old"]);
}

#[test]
fn wrong_id_in_raft_needs_allow_outsider() {
    let lone = recorded("lost-quorum");
    assert_eq!(lone.survey()["survey"]["outsider"], false);
    assert_eq!(
        lone.change("consul-1", "node-id", |answer| answer["value"] = "new".into()).survey()["survey"]["outsider"],
        true
    );
}

#[test]
fn stopped_server_with_a_template_has_not_moved() {
    let template = |answer: &mut Json| {
        answer["values"]["address"] = "{{ GetPrivateIP }}".into();
        answer["addresses"] = json!([{ "interface": "eth1", "ip": "10.66.5.3" }]);
    };
    let second = |answer: &mut Json| {
        *answer = serde_json::from_str(&answer.to_string().replace("10.66.0.13", "10.66.5.3")).unwrap();
    };
    let all = recorded("mended").change("consul-3", "datacenter", template).change("consul-3", "raft_log", second);
    assert_eq!(all.survey()["each"]["consul-3"]["serf_address"], "10.66.5.3:8301");
    let alone = all.without("consul-1").without("consul-2");
    assert!(alone.inspect(Some("restore"), json!({}))["seed"].to_string().contains("10.66.5.3:8300"));
}

#[test]
fn failed_start_with_peers_json_is_damage() {
    let damaged = |reason: &str| {
        let waiting = recorded("crash-loop").change("consul-3", "raft_log", |answer| answer["pending"] = true.into());
        let failed = waiting.change("consul-3", "last_exit", |answer| answer["reason"] = reason.into());
        failed.survey()["messages"]["damaged"].take()
    };
    assert!(has(&damaged("panic: invalid page type: 0: 0"), "a resume would fail again"));
    assert_eq!(damaged("bind: address already in use"), "");
}

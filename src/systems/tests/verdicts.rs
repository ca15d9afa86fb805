//! The verdict of each way, and the findings that follow from it.

use refloat_quorum::{HostSet, QuorumHealth};
use refloat_systems::findings::Findings;
use refloat_systems::nomad::refusals::{NomadPartition, UnfitNomadToken, UnsupportedNomad};
use refloat_systems::proposal::{SurveyProposal, judge};
use refloat_systems::refusal::{RecoveryVerdict, Refusals};
use serde_json::{Value as Json, json};

use super::recording::Recording;

fn has(text: &Json, words: &str) -> bool {
    text.as_str().unwrap().contains(words)
}

/// Params that name this host for any way.
fn naming(host: &str) -> Json {
    ["lost", "named", "joining", "member", "server", "primary"].into_iter().map(|name| (name, json!([host]))).collect()
}

#[test]
fn each_refusal_is_listed() {
    let mut count = 0;
    for (name, case) in Recording::all() {
        let system = refloat_systems::all().iter().find(|system| system.name() == name).unwrap();
        let recording = Recording::of(&name, &case);
        for way in system.names().ways {
            for refusal in recording.output(Some(way), naming(&recording.hosts()[1])).refusals.iter() {
                assert!(
                    system.reasons(way).iter().any(|own| own.summary == refusal.reason.listed().summary),
                    "{name}, {way}: {refusal}"
                );
                count += 1;
            }
        }
    }
    assert!(count > 100);
}

fn under_repmgr(hosts: usize) -> Recording {
    let healthy = Recording::of("postgres", "healthy");
    let add = |answer: &mut Json| {
        answer["stdout"] = format!("{}\nprogram=repmgrd\n", answer["stdout"].as_str().unwrap()).into();
    };
    healthy.hosts().iter().take(hosts).fold(healthy, |all, host| all.change(host, "host.sh", add))
}

#[test]
fn healthy_cluster_has_no_symptom() {
    for system in ["consul", "etcd", "nomad", "postgres", "vault"] {
        let found = Recording::of(system, "healthy").survey();
        for (name, way) in found["ways"].as_object().unwrap() {
            let expected = json!(name.starts_with("patroni_").then_some("never_applies"));
            assert_eq!(way["verdict"], expected, "{system}, {name}");
        }
    }
    let healthy = |system| Recording::of(system, "healthy").ready_for_run();
    let all: [(Recording, &[&str]); 6] = [
        (healthy("consul"), &["force"]),
        (healthy("nomad"), &["force"]),
        (healthy("vault"), &["force", "start", "readdress", "rejoin", "remove"]),
        (healthy("etcd"), &["start", "replace", "compact", "restore"]),
        (healthy("postgres"), &["start", "rejoin", "synchronous"]),
        (under_repmgr(3).ready_for_run(), &["start", "rejoin", "synchronous", "failover"]),
    ];
    for (recording, ways) in all {
        let host = &recording.hosts()[1];
        for way in ways {
            let found = recording.inspect(Some(way), naming(host));
            let why = if *way == "force" { &found["forced"]["needless"] } else { &found["needless"] };
            assert_ne!(why.as_str().unwrap(), "", "{host}, {way}");
        }
    }
}

#[test]
fn only_a_wholly_managed_cluster_is_left_out() {
    assert!(has(&under_repmgr(3).survey()["ways"]["failover"]["left_out"], "repmgrd is in charge"));
    assert_eq!(
        [0, 1, 3].map(|hosts| under_repmgr(hosts).inspect(Some("start"), json!({}))["verdict"].take()),
        ["fits", "needs_repair", "never_applies"]
    );
}

#[test]
fn one_odd_server_needs_repair() {
    let mut refusals = Refusals::default();
    refusals.of_host("a", Some(UnsupportedNomad::Container));
    assert_eq!(refusals.verdict(&HostSet::of(["a"])), RecoveryVerdict::NeverApplies);
    assert_eq!(refusals.verdict(&HostSet::of(["a", "b"])), RecoveryVerdict::NeedsRepair);
}

#[test]
fn refused_way_becomes_a_cause() {
    let lone = Recording::of("consul", "lost-quorum");
    assert_eq!(lone.survey()["ways"]["force"]["recommended"], true);
    let found = lone.change("consul-1", "node-id", |answer| answer["value"] = "no uuid".into()).survey();
    assert_eq!(found["ways"]["force"]["recommended"], false);
    assert!(has(&found["messages"]["refused"], "consul-1: a survivor has no valid node-id"));
}

#[test]
fn last_resort_waits_for_a_repair() {
    let recommended = |refuse: fn(&mut Refusals)| {
        let ways = [
            SurveyProposal::new("mild", "", refuse, ()).when(true),
            SurveyProposal::new("harsh", "", (|_| ()) as fn(&mut Refusals), ()).when(true).last_resort(),
        ];
        let judged = judge(&ways, QuorumHealth::Outage, &HostSet::of(["a"]), &mut Findings::default(), |proposal| {
            let mut refusals = Refusals::default();
            (proposal.way)(&mut refusals);
            refusals
        });
        judged.values().map(|proposal| proposal.recommended).collect::<Vec<_>>()
    };
    assert_eq!(recommended(|refusals| refusals.add(NomadPartition::Cut)), [false, false]);
    assert_eq!(recommended(|refusals| refusals.add(UnfitNomadToken::Missing)), [true, true]);
}

#[test]
fn findings_of_one_cause_add_up() {
    let found = Recording::of("etcd", "healthy")
        .change("etcd-1", "tools.sh", |answer| *answer = Json::Null)
        .change("etcd-2", "state.sh", |answer| *answer = Json::Null)
        .survey();
    let said = &found["messages"]["not_managed"];
    assert!(has(said, "etcd-1: its programs are unknown") && has(said, "etcd-2: its state cannot be read"), "{said}");
}

#[test]
fn snapshots_without_a_log_are_damage() {
    for (system, name, host) in [("consul", "mended", "consul-3"), ("nomad", "stopped", "nomad-3")] {
        let found =
            Recording::of(system, name).change(host, "raft_log", |answer| answer["store"] = Json::Null).survey();
        assert_eq!(found["are"]["damaged"], json!([host]));
    }
}

/// Members of etcd without data, beside a database of 1 GB. etcd-2 has too little room for that.
fn with_small_disk() -> Recording {
    let mut all = Recording::of("etcd", "healthy");
    for host in ["etcd-2", "etcd-3"] {
        all = all.change(host, "etcd_log", |answer| *answer = json!({ "state": "empty", "db": false })).change(
            host,
            "state.sh",
            |answer| answer["stdout"] = "{}".into(),
        );
    }
    for (host, free) in [("etcd-1", 1_u64 << 40), ("etcd-2", 1 << 30), ("etcd-3", 1 << 40)] {
        all = all.change(host, "volume", |answer| answer["free_bytes"] = free.into());
    }
    all.change("etcd-1", "etcd_log", |answer| answer["db_size"] = (1 << 30).into())
}

#[test]
fn new_cluster_leaves_small_disk_out() {
    let lost = with_small_disk().change("etcd-1", "state.sh", |answer| answer["stdout"] = r#"{"answers":true}"#.into());
    let found = lost.ready_for_run().survey();
    assert_eq!(json!([found["ways"]["force"]["recommended"], found["plan"]["lost"]]), json!([true, ["etcd-2"]]));
}

#[test]
fn member_with_room_joins_first() {
    let alone = |answer: &mut Json| {
        let mut live: Json = serde_json::from_str(answer["stdout"].as_str().unwrap()).unwrap();
        live["members"].as_array_mut().unwrap().retain(|member| member["name"] == "etcd-1");
        live["leader"] = live["members"][0]["id"].clone();
        live["db_size"] = (1 << 30).into();
        answer["stdout"] = live.to_string().into();
    };
    let found = with_small_disk().change("etcd-1", "state.sh", alone).ready_for_run().survey();
    assert_eq!(
        json!([found["ways"]["replace"]["recommended"], found["plan"]["replace"]]),
        json!([true, ["etcd-3", "etcd-2"]])
    );
}

//! The machines of a cluster: how many there should be, which are missing, and which host is which member.

use refloat_systems::members::KnownMember;
use refloat_systems::raft::hints::GossipStanding::{Foreign, Left, Present};
use refloat_systems::raft::hints::{GossipStanding, MemberHints, joins};
use serde_json::{Value as Json, json};

use super::recording::Recording;

fn at(number: u8) -> KnownMember {
    KnownMember { address: format!("10.0.0.{number}"), ..KnownMember::default() }
}

fn all(numbers: &[u8]) -> Vec<KnownMember> {
    numbers.iter().copied().map(at).collect()
}

/// The hints of the server at 10.0.0.1.
fn hints(size: usize, listed: &[u8], gossip: &[(u8, GossipStanding)]) -> MemberHints {
    let gossip = gossip.iter().map(|(number, standing)| (at(*number), *standing)).collect();
    MemberHints { size, joins: all(listed), gossip, own: vec![at(1).address], ..MemberHints::default() }
}

#[test]
fn hints_name_the_missing() {
    for (case, hints, members, lacking, suspects) in [
        ("by size", hints(3, &[], &[]), 2, 1, &[][..]),
        ("by gossip", hints(3, &[], &[(5, Left)]), 4, 1, &[5]),
        ("by the list", hints(0, &[2, 3], &[]), 1, 2, &[2, 3]),
        ("failed", hints(0, &[], &[(4, Present), (5, Present)]), 3, 2, &[4, 5]),
        ("replaced", hints(3, &[7, 8, 9], &[(7, Left), (8, Left), (9, Present)]), 3, 0, &[]),
        ("dead beside replaced", hints(3, &[1, 2, 3], &[(3, Left), (8, Left)]), 2, 1, &[3]),
        ("only a balancer", hints(3, &[99], &[]), 2, 1, &[]),
        ("whole with a balancer", hints(3, &[1, 2, 3, 99], &[]), 3, 0, &[]),
        ("dead or a balancer", hints(3, &[1, 2, 3, 99], &[]), 2, 1, &[]),
        ("another region", hints(3, &[1, 2, 3, 8, 9], &[(8, Foreign), (9, Foreign)]), 3, 0, &[]),
        ("shrunk on purpose", MemberHints { given: Some(2), ..hints(3, &[1, 2, 3], &[(3, Left)]) }, 2, 0, &[]),
    ] {
        let known: Vec<KnownMember> = (1..=members).map(at).collect();
        let places = hints.expected(&known, known.len()).0.saturating_sub(known.len());
        assert_eq!((places, hints.suspects(&known, places)), (lacking, all(suspects)), "{case}");
    }
}

#[test]
fn a_name_and_its_address_count_once() {
    let mut hints = hints(0, &[2, 3], &[]);
    hints.joins.extend(joins(&["two", "three", "all", "also-all"].map(Into::into)));
    let names = [("two", &[2][..]), ("three", &[3]), ("all", &[6, 7]), ("also-all", &[8, 9])];
    hints.resolved = names.map(|(name, to)| (name.into(), to.iter().map(|n| at(*n).address).collect())).into();
    assert_eq!(hints.expected(&all(&[1, 2, 3]), 3).0, 3);
}

#[test]
fn join_lists_name_only_machines() {
    let list =
        ["a:8301", "[fd00::1]:1", "x=http://b:2380,y=https://c/", "provider=aws a=b,c", "exec=find", "-o", "{{ IP }}"];
    let found: Vec<String> = joins(&list.map(Into::into)).into_iter().map(|member| member.address).collect();
    assert_eq!(found, ["a", "fd00::1", "b", "c"]);
}

#[test]
fn too_few_servers_are_not_healthy() {
    let five: Vec<String> = (11..=15).map(|n| format!("10.66.0.{n}")).collect();
    for (system, asked) in [
        ("consul", r#"settings "consul agent": size, …"#),
        ("nomad", r#"settings "nomad agent": size, …"#),
        ("vault", r#"settings ["vault server","bao server"]: , …"#),
        ("etcd", r#"settings "etcd": , …"#),
    ] {
        let host = format!("{system}-2");
        let short = Recording::of(system, "healthy").add(&host, asked, &json!({ "values": { "joins": five } }));
        let found = short.survey();
        assert_eq!(found["state"], "degraded", "{system}");
        assert!(found["messages"]["missing"].as_str().unwrap().contains("10.66.0.14, 10.66.0.15"), "{system}");
        let meant = short.set(&host, "vars", json!({ format!("{system}_expected_servers"): 3 }));
        assert_eq!(meant.survey()["state"], "healthy", "{system}");
    }
}

#[test]
fn a_dead_server_is_listed_once() {
    for (system, name) in [("consul", "lost-quorum"), ("nomad", "stopped"), ("vault", "lost"), ("etcd", "lost")] {
        let host = format!("{system}-2");
        let alias =
            Recording::of(system, name).silent(&host).set(&host, "host", json!("x")).set("x", "address", json!("x"));
        let is_member = |found: Json| found["are"]["members"].as_array().unwrap().contains(&json!("x"));
        assert!(!is_member(alias.survey()), "{system}");
        assert!(is_member(alias.set("x", "vars", json!({ "known_as": ["10.66.0.12"] })).survey()), "{system}");
    }
}

#[test]
fn no_quorum_is_forced_past_the_inventory() {
    let silent =
        json!({ "exit": 0, "stdout": r#"{ "silent": ["10.66.0.13:8300", "10.66.0.12:8300"] }"#, "stderr": "" });
    let mut partial =
        Recording::of("consul", "lost-quorum").without("consul-2").like("consul-1", "reach.sh 3", &silent);
    assert_eq!(partial.survey()["next"], "force");
    partial.context.others.insert("consul-2".into(), vec!["10.66.0.12".into()]);
    assert_eq!(partial.survey()["next"], Json::Null);
    let forced = partial.inspect(Some("force"), json!({ "lost": ["consul-3"], "unlisted": ["10.66.0.12:8300"] }));
    assert!(forced["refusal"].as_str().unwrap().contains("consul-2, which the inventory has"));
}

#[test]
fn gossip_names_members_and_the_dropped_server() {
    let peer = |n: u8, status: u8| json!({ "Name": format!("c{n}"), "Addr": at(n).address, "Status": status, "Tags": { "role": "consul" } });
    let voter = |n: u8| json!({ "id": n.to_string(), "address": at(n).address + ":8300", "voter": true });
    let gossip = json!([peer(1, 1), peer(2, 1), peer(3, 3)]).to_string();
    let found = Recording::of("consul", "healthy")
        .add("consul-1", r#"settings "consul agent": size, …"#, &json!({ "launch": { "found": true } }))
        .add("consul-2", r#"settings "consul agent": size, …"#, &json!({ "launch": { "found": false } }))
        .add("consul-1", r#"{"raft_log":{"path":"/var/lib/consul/raft"}}"#, &json!({ "servers": [voter(1), voter(2)] }))
        .add("consul-1", "http /v1/agent/members", &json!({ "status": 200, "body": gossip }))
        .inspect(Some("members"), json!({}));
    let server = &found["servers"][0];
    assert_eq!([&server["members"][1]["name"], &server["hints"][0]["name"]], ["c2", "c3"]);
    assert_eq!(found["without"], json!(["consul-2"]));
}

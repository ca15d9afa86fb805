//! The survivors' note tells anybody which servers a forced quorum has given up.

use serde_json::{Value as Json, json};

use super::recording::Recording;

const RUN: &str = "01mbd1ayd3a1sv1tmjs5xte9mx";
const LATER: &str = "01mbd4ayd2a8001aqw9hbh0f7c";

/// A healthy cluster whose first server has a note that gives up the ID of the second.
fn noted(system: &str) -> (Recording, String) {
    let healthy = Recording::of(system, "healthy");
    let hosts = healthy.hosts();
    let found = healthy.survey();
    let id = |n: usize| &found["each"][&hosts[n]]["reading"]["id"];
    let note =
        json!({ "run": RUN, "kept": id(0), "entry": { "term": 2, "index": 5 }, "checksums": [], "lost": [id(1)] });
    let absent = healthy.absent(&hosts[1], "refloat-joined");
    (absent.like(&hosts[0], "given-up.json", &json!({ "value": note.to_string() })), hosts[1].clone())
}

fn fences(found: &Json) -> &Json {
    Some(&found["survey"]["fences"]).filter(|fences| !fences.is_null()).unwrap_or(&found["more"]["fences"])
}

#[test]
fn unfenced_voter_is_not_healthy() {
    for system in ["consul", "nomad"] {
        let (recording, back) = noted(system);
        let found = recording.survey();
        assert_eq!(json!([found["state"], fences(&found)["due"]]), json!(["degraded", [back]]), "{system}");
        assert!(found["messages"]["open_fence"].is_string() && found["ways"]["fence"]["recommended"] == true);
    }
}

#[test]
fn a_voter_of_vault_has_joined_anew_and_needs_no_fence() {
    let found = noted("vault").0.survey();
    assert_eq!(json!([fences(&found)["run"], fences(&found)["due"]]), json!([RUN, []]));
}

#[test]
fn nobody_waits_for_the_vote_of_an_unfenced_server() {
    let waits = |mut recording: Recording| {
        for host in recording.hosts() {
            let demote = |text: &str| text.replace("Voter ID:ea90", "Nonvoter ID:ea90");
            recording = recording.change(&host, "raft.sh", |answer| {
                answer["stdout"] = demote(answer["stdout"].as_str().unwrap()).into();
            });
        }
        recording.survey()["ways"]["wait"]["recommended"] == true
    };
    assert_eq!([Recording::of("consul", "healthy"), noted("consul").0].map(waits), [true, false]);
}

#[test]
fn later_run_settles_the_fence() {
    let (recording, back) = noted("consul");
    let joined = |run: &str| recording.clone().like(&back, "refloat-joined", &json!({ "value": run })).survey();
    assert_eq!(json!([joined(LATER)["state"], fences(&joined(LATER))["done"]]), json!(["healthy", [back]]));
    assert_eq!(joined("01aaaaaaaaaaaaaaaaaaaaaaaa")["state"], "degraded");
    let fenced = |run: &str| {
        let listed =
            json!({ "exit": 0, "stdout": format!("copy 1 - /var/lib/consul/raft.fenced-{run}"), "stderr": "" });
        fences(&recording.clone().like(&back, "copies.sh", &listed).survey()).clone()
    };
    assert_eq!(fenced(LATER), json!({ "run": RUN, "due": [], "done": [back], "waiting": [], "keep_away": null }));
    // the recovery's own duty may have more to do
    assert_eq!(fenced(RUN), json!({ "run": RUN, "due": [], "done": [], "waiting": [], "keep_away": null }));
}

#[test]
fn fence_needs_the_noted_id() {
    let (recording, back) = noted("consul");
    let found = |host: &str| recording.clone().ready_for_run().inspect(Some("returned"), json!({ "lost": [host] }));
    assert_eq!([&found(&back)["forced"]["needless"], &found(&back)["targets"]["newest"]], ["", "consul-1"]);
    assert!(found("consul-3")["forced"]["needless"].as_str().unwrap().contains("has not given up its ID"));
}

#[test]
fn damaged_note_is_not_checked() {
    let damaged = Recording::of("consul", "healthy").like("consul-1", "given-up.json", &json!({ "value": "{ \"run" }));
    assert!(damaged.survey()["summary"].as_str().unwrap().contains("the note of the last recovery"));
    let says = |way, words| {
        damaged.clone().ready_for_run().inspect(Some(way), json!({ "lost": ["consul-2"] })).to_string().contains(words)
    };
    assert!(says("returned", "cannot read the note") && says("force", "earlier recovery on consul-1 cannot be read"));
}

#[test]
fn waiting_peers_json_gives_nobody_up() {
    let stopped = Recording::of("nomad", "stopped");
    let note = json!({ "run": RUN, "kept": "a", "entry": { "term": 2, "index": 5 }, "checksums": [], "lost": ["b"] });
    let noted = stopped.like("nomad-2", "given-up.json", &json!({ "value": note.to_string() }));
    let waits = noted.clone().change("nomad-2", "peers.json", |answer| *answer = json!({ "exists": true }));
    let seen =
        |recording: &Recording| json!([fences(&recording.survey())["run"], fences(&recording.survey())["waiting"]]);
    assert_eq!([seen(&noted), seen(&waits)], [json!([RUN, []]), json!([null, ["nomad-2"]])]);
    assert_eq!(seen(&noted.like("nomad-2", "peers.draft", &json!({ "value": "[]" }))), seen(&waits));
}

#[test]
fn note_beside_a_draft_fences_nobody() {
    let found = noted("consul").0.like("consul-1", "peers.draft", &json!({ "value": "[]" })).survey();
    assert_eq!(json!([found["state"], fences(&found)["due"]]), json!(["healthy", []]));
}

#[test]
fn restore_gives_up_only_those_that_stay_away() {
    let params = json!({ "beside_leader": true, "token": "any" });
    for system in ["consul", "nomad", "vault"] {
        let (recording, back) = noted(system);
        let id = recording.survey()["each"][&back]["reading"]["id"].take();
        let lost =
            |recording: Recording| recording.inspect(Some("restore"), params.clone())["forced"]["note"]["lost"].take();
        assert_eq!(lost(recording.clone()), json!([]), "{system}");
        assert_eq!(lost(recording.silent(&back)), json!([id]), "{system}");
    }
}

#[test]
fn silent_lost_server_is_kept_away() {
    let entry = json!({ "term": 2, "index": 5 });
    let note = json!({ "run": RUN, "kept": "a", "entry": entry, "checksums": [], "lost": ["b"], "ports": [9300] });
    let noted =
        Recording::of("consul", "healthy").like("consul-1", "given-up.json", &json!({ "value": note.to_string() }));
    let recording = noted.silent("consul-2");
    assert_eq!(fences(&recording.survey())["keep_away"], Json::Null, "it is a member");

    let found = recording.set("consul-2", "address", "10.66.0.99".into()).survey();
    let advice = "Before you power on consul-2, block ports 8300, 8301 and 9300 between it and consul-1 and consul-3";
    let message = found["messages"]["silent"].as_str().unwrap();
    assert!(message.contains(advice) && !message.contains("loses nothing"), "{message}");
    assert!(message.contains(fences(&found)["keep_away"].as_str().unwrap()));
}

#[test]
fn lost_server_that_the_leader_lists_again_is_kept_away() {
    let (mut recording, lost) = noted("consul");
    assert_eq!(fences(&recording.clone().silent(&lost).survey())["keep_away"], Json::Null, "it has a vote");
    for host in recording.hosts() {
        recording = recording.change(&host, "raft.sh", |answer| {
            answer["stdout"] = answer["stdout"].as_str().unwrap().replace("Voter ID:ea90", "Nonvoter ID:ea90").into();
        });
    }
    let found = recording.silent(&lost).survey();
    let message = found["messages"]["silent"].as_str().unwrap();
    assert!(message.contains("Before you power on consul-2") && !message.contains("loses nothing"), "{message}");
}

#[test]
fn forced_quorum_says_how_to_keep_the_lost_away() {
    let advice = |system: &str, name: &str, way: &str, at: &str| {
        let recording = Recording::of(system, name);
        let found = recording.survey();
        let found = recording.ready_for_run().inspect(Some(way), json!({ "lost": found["lost"] }));
        found[at]["keep_away"].as_str().unwrap_or_default().to_owned()
    };
    assert_eq!(
        advice("consul", "two-gone", "force", "forced"),
        "Before you power on consul-2 or consul-3, block ports 8300 and 8301 between them and consul-1, and keep clients \
         away from them, until they are fenced."
    );
    assert!(advice("vault", "lost", "force", "forced").contains("block port 8201 between"));
    assert!(advice("etcd", "lost", "force", "plan").contains("block port 2380 between"));
}

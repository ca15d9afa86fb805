//! In `healthy`, nomad-1 leads. In `stopped`, only nomad-1 runs. In `damaged`, nomad-3 also has a corrupt log.

use serde_json::{Value as Json, json};

use super::{Recording, Scene, assert_lists_are_exact};

const HOSTS: [&str; 3] = ["nomad-1", "nomad-2", "nomad-3"];
const IDS: [&str; 3] = [
    "188af82e-e9ff-8912-f32d-c5ed27155c40",
    "d52dd1e5-c450-720b-b9c9-5e37fc8c4e05",
    "39fa97ef-712e-8272-3720-df1874fdba55",
];

#[test]
fn listed_refusals_are_provoked() {
    assert_lists_are_exact("nomad", &scenes());
}

pub fn scenes() -> Vec<Scene> {
    [sick_leaders(), sick_followers(), tokens(), restores(), full_disks(), starts(), lost_quorums(), returns()].concat()
}

fn nomad(name: &str) -> Recording {
    Recording::of("nomad", name).ready_for_run()
}

fn printed(text: &str) -> Json {
    json!({ "exit": 0, "stdout": text, "stderr": "" })
}

fn answered(status: u16, body: &Json) -> Json {
    json!({ "status": status, "body": body.to_string() })
}

/// A Raft configuration with so many voters. The inventory has the first three.
fn voters(count: usize) -> Json {
    let voter = |n: usize| {
        let id = IDS.get(n).map_or_else(|| format!("gone-{n}"), ToString::to_string);
        json!({ "id": id, "address": format!("10.66.0.{}:4647", 11 + n), "voter": true })
    };
    (0..count).map(voter).collect()
}

fn merge(answer: &mut Json, patch: &Json) {
    match patch.as_object() {
        Some(fields) if answer.is_object() => fields.iter().for_each(|(key, value)| merge(&mut answer[key], value)),
        _ => *answer = patch.clone(),
    }
}

trait NomadFaults {
    /// Changes some fields of an answer. Null stands for a timeout.
    fn with(self, host: &str, words: &str, patch: Json) -> Self;
    /// Sets the Raft figures of a running server.
    fn telling(self, host: &str, leader: &str, index: u64, servers: &Json) -> Self;
    /// Lets all hosts find a port open that the recording has not tried.
    fn answering(self, port: &str) -> Self;
    /// Makes it the duty of a lost server, after a recovery that has kept nomad-1.
    fn with_return_of(self, host: &str) -> Self;
    /// Lets the way `ask` go first, as nomad/start does.
    fn after_ask(self, params: Json) -> Scene;
}

impl NomadFaults for Recording {
    fn with(self, host: &str, words: &str, patch: Json) -> Self {
        self.change(host, words, move |answer| merge(answer, &patch))
    }

    fn telling(self, host: &str, leader: &str, index: u64, servers: &Json) -> Self {
        let stats = json!({ "term": 2, "index": index, "leader": leader, "servers": servers });
        self.with(host, "raft.sh", printed(&stats.to_string()))
    }

    fn answering(self, port: &str) -> Self {
        let ports = printed(&json!({ "open": [port], "not_down": [port] }).to_string());
        self.like("nomad-1", "reach.sh", &ports)
    }

    fn with_return_of(mut self, host: &str) -> Self {
        self.context.subject = Some(host.into());
        self.before = json!({ "targets": { "newest": "nomad-1" } });
        self
    }

    fn after_ask(mut self, params: Json) -> Scene {
        self.before = self.inspect(Some("ask"), params.clone());
        (self, params)
    }
}

/// Faults of the newest copy, which every way looks at.
fn sick_leaders() -> Vec<Scene> {
    let with = |words, patch| nomad("healthy").with("nomad-1", words, patch);
    let like = |words, answer| nomad("healthy").like("nomad-1", words, &answer);
    let in_container = with("settings", json!({ "launch": { "container": "docker" } }));
    let started_by_hand =
        with("settings", json!({ "launch": { "supervisor": null } })).with("nomad-1", "node-id", Json::Null);
    let unknown_role = with("settings", json!({ "error": "denied", "values": { "server": null, "server_on": [] } }));
    let partly_read = with("settings", json!({ "error": "denied" }));
    let without_service = with(r#"{"service""#, json!({ "state": "absent" }));
    let unmounted = with("volume", json!({ "unmounted": "/var/lib" }));
    let full = with("volume", json!({ "full": true }));
    let read_only = with("volume", json!({ "writable": false }));
    let hanging_disk = with("blocked.sh", printed("true"));
    let without_peers_info = like("peers.info", json!({ "exists": false }));
    let invalid = like(" validate ", json!({ "exit": 1, "stdout": "", "stderr": "Error loading server.hcl" }));
    let unchecked = nomad("healthy").absent("nomad-1", " validate ");
    let loading = nomad("stopped")
        .with("nomad-1", "leader?stale", Json::Null)
        .with("nomad-1", "raft_log", json!({ "index": 18 }))
        .like("nomad-1", "loading.sh", &printed("1 2 state.bin"));
    let all = [
        in_container,
        started_by_hand,
        unknown_role,
        partly_read,
        without_service,
        unmounted,
        full,
        read_only,
        hanging_disk,
        without_peers_info,
        invalid,
        unchecked,
        loading,
    ];
    all.map(|recording| (recording.with_return_of("nomad-1"), json!({ "named": ["nomad-1"] }))).into()
}

fn sick_followers() -> Vec<Scene> {
    let silent = nomad("healthy").silent("nomad-3");
    let of_other_region =
        nomad("healthy").with("nomad-3", "settings", json!({ "values": { "region": "eu" } })).with_return_of("nomad-3");
    let on_loopback = nomad("healthy").set("nomad-3", "vars", json!({ "nomad_address": "127.0.0.1" }));
    let with_peers_file = nomad("healthy").with("nomad-3", "peers.json", json!({ "exists": true }));
    let second_leader = nomad("healthy").telling("nomad-3", "10.66.0.13:4647", 8, &voters(3));
    let bootstrapping = nomad("damaged").with("nomad-3", "settings", json!({ "values": { "expect": "1" } }));
    let unreached = printed(r#"{ "silent": ["10.66.0.11:4647", "10.66.0.12:4647"] }"#);
    let cut_off = nomad("stopped").with("nomad-3", "reach.sh", unreached);
    let cloned = nomad("stopped").with("nomad-3", "node-id\"}", json!({ "value": IDS[1] }));
    let all = [silent, of_other_region, on_loopback, with_peers_file, second_leader, bootstrapping, cut_off, cloned];
    all.map(|recording| (recording, json!({ "named": ["nomad-3"] }))).into()
}

fn tokens() -> Vec<Scene> {
    let with_acls = |name| nomad(name).with("nomad-1", "settings", json!({ "values": { "acls_on": ["true"] } }));
    let refusing = with_acls("healthy").like("nomad-1", "raft/configuration", &answered(403, &json!("denied")));
    let redacted = json!({ "is_copy": true, "keys": "redacted" });
    vec![
        (with_acls("healthy"), json!({})),
        (refusing, json!({ "token": "of-a-reader", "saved": redacted })),
        (with_acls("stopped"), json!({ "token": "of-another-cluster" })),
    ]
}

/// With a leader that takes the snapshot, with one of a new cluster, and with none.
fn restores() -> Vec<Scene> {
    let with_files = |name| {
        let files = printed("/var/lib/nomad/server/keystore/a.nks.json\n/var/lib/nomad/server/raft.fenced-1");
        HOSTS.iter().fold(nomad(name), |recording, host| recording.like(host, "left.sh", &files))
    };
    let accepting = with_files("healthy").like("nomad-1", "raft/configuration", &answered(200, &json!({})));
    let formed_anew = with_files("healthy").like("nomad-1", "grep", &json!({ "exit": 1, "stdout": "", "stderr": "" }));
    let saved = json!({ "meta": { "Index": 9 }, "cluster": "old", "keys": "absent", "providers": ["transit"] });
    vec![
        (accepting, json!({ "saved": saved, "beside_leader": true })),
        (formed_anew, json!({ "saved": saved, "discard_data": true })),
        (with_files("damaged"), json!({ "saved": saved, "discard_data": true, "named": ["nomad-3"] })),
    ]
}

/// nomad-3 has entries that the others overrule, so a start backs it up.
fn full_disks() -> Vec<Scene> {
    let stale = json!({ "term": 1, "index": 5, "terms": [{ "term": 1, "index": 1 }] });
    let on_all = |words: &str, answer: Json| {
        let stopped = nomad("stopped").with("nomad-3", "raft_log", stale.clone());
        let recording = HOSTS.iter().fold(stopped, |recording, host| recording.like(host, words, &answer));
        recording.after_ask(json!({ "named": ["nomad-2", "nomad-3"], "safety_copy": true }))
    };
    vec![
        on_all(r#"{"disk""#, json!({ "free_bytes": 0 })),
        on_all("du -sk", printed("9000000000")),
        on_all("du -sk", printed("80\nunfit is not writable")),
        on_all("du -sk", printed("no number")),
    ]
}

fn starts() -> Vec<Scene> {
    let both = json!({ "named": ["nomad-2", "nomad-3"], "only": ["nomad-1"] });
    let lone_leader = nomad("stopped").telling("nomad-1", "10.66.0.11:4647", 30, &voters(1)).like(
        "nomad-1",
        "jwks",
        &answered(200, &json!({ "keys": [] })),
    );
    let one_is_full = nomad("stopped").with("nomad-3", "volume", json!({ "full": true }));
    let terms = json!([{ "term": 1, "index": 1 }, { "term": 2, "index": 2 }, { "term": 3, "index": 5 }]);
    let forked = nomad("stopped").with("nomad-3", "raft_log", json!({ "term": 3, "index": 9, "terms": terms }));
    [lone_leader, one_is_full, forked].map(|recording| recording.after_ask(both.clone())).into()
}

fn lost_quorums() -> Vec<Scene> {
    let lost = |hosts: &[&str]| json!({ "lost": hosts });
    let lost_is_newer = nomad("stopped").with("nomad-2", "raft_log", json!({ "index": 20 }));
    let three_of_seven = nomad("stopped")
        .telling("nomad-1", "", 18, &voters(7))
        .with("nomad-2", "raft_log", json!({ "servers": voters(7) }))
        .with("nomad-3", "raft_log", json!({ "servers": voters(7) }));
    let stranger_runs = three_of_seven.clone().answering("10.66.0.14:4647").like(
        "nomad-1",
        "settings",
        &json!({ "values": { "joins": ["10.66.0.14"] } }),
    );
    let unread = nomad("stopped").silent("nomad-1").with("nomad-2", "raft_log", Json::Null).with_return_of("nomad-3");
    let only_snapshot = nomad("damaged")
        .silent("nomad-1")
        .silent("nomad-2")
        .with("nomad-3", "raft_log", json!({ "floor": { "term": 2, "index": 9, "servers": voters(3), "since": 1 } }))
        .once("nomad-3", r#"{"raft_log":{"path":"/var/lib/nomad/server/raft"}}"#);
    let mut scaled_down = nomad("stopped")
        .without("nomad-2")
        .silent("nomad-3")
        .set("nomad-3", "vars", json!({ "pod_state": "stopped", "scale_up": "kubectl scale" }))
        .answering("10.66.0.13:4647");
    scaled_down.context.others.insert("nomad-2".into(), vec!["10.66.0.12".into()]);
    vec![
        (nomad("stopped"), lost(&HOSTS)),
        (lost_is_newer, lost(&["nomad-2", "nomad-3"])),
        (three_of_seven, lost(&[])),
        (stranger_runs, json!({ "unlisted": ["10.66.0.12:4647", "10.66.0.14:4647"] })),
        (unread, lost(&["nomad-1", "nomad-3"])),
        (only_snapshot, lost(&["nomad-1", "nomad-2"])),
        (scaled_down, lost(&["nomad-3"])),
    ]
}

fn returns() -> Vec<Scene> {
    let back = || nomad("healthy").absent("nomad-3", "refloat-joined").with_return_of("nomad-3");
    let mut joined_anew = back();
    joined_anew.before["forced"] = json!({ "entries": { "nomad-1": { "term": 1, "index": 0 } } });
    let health = json!({ "Servers": [{ "Address": "10.66.0.12:4647", "Voter": true, "Healthy": false }] });
    let unhealthy = joined_anew.clone().like("nomad-1", "autopilot/health", &answered(429, &health));
    let needed = back().silent("nomad-2");
    let survivor_unread = back().with("nomad-1", "raft.sh", Json::Null).with("nomad-1", "raft_log", Json::Null);
    let noted = |text: String| nomad("stopped").like("nomad-1", "given-up.json", &json!({ "value": text }));
    let note = json!({
        "run": "01mbd1ayd3a1sv1tmjs5xte9mx", "kept": IDS[0], "entry": { "term": 2, "index": 5 },
        "checksums": [], "lost": [IDS[1]],
    });
    let all = [back(), joined_anew, unhealthy, needed, survivor_unread, noted(note.to_string()), noted("{".into())];
    all.map(|recording| (recording, json!({ "lost": ["nomad-3"] }))).into()
}

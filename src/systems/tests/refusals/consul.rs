//! In `healthy`, consul-3 leads. In `crash-loop`, consul-2 leads and consul-3 does not start. In `lost-quorum`, only
//! consul-1 is left.

use serde_json::{Value as Json, json};

use super::{Recording, Scene, assert_lists_are_exact};

const HOSTS: [&str; 3] = ["consul-1", "consul-2", "consul-3"];
const IDS: [&str; 3] = [
    "051c7eee-d90d-03eb-52e8-1c6b48f4a6fb",
    "ea906867-4130-4802-7089-e352e9457878",
    "72e7a280-5d23-2cea-a27d-68da0e8590a5",
];

#[test]
fn listed_refusals_are_provoked() {
    assert_lists_are_exact("consul", &scenes());
}

pub fn scenes() -> Vec<Scene> {
    [sick_hosts(), wrong_targets(), tokens(), rosters(), full_disks(), starts(), lost_quorums(), returns()].concat()
}

fn consul(name: &str) -> Recording {
    Recording::of("consul", name).ready_for_run()
}

fn printed(text: &str) -> Json {
    json!({ "exit": 0, "stdout": text, "stderr": "" })
}

fn answered(body: &Json) -> Json {
    json!({ "status": 200, "body": body.to_string() })
}

/// A Raft configuration with so many voters. The inventory has the first three.
fn voters(count: usize) -> Json {
    let voter = |n: usize| {
        let id = IDS.get(n).map_or_else(|| format!("gone-{n}"), ToString::to_string);
        json!({ "id": id, "address": format!("10.66.0.{}:8300", 11 + n), "voter": true })
    };
    (0..count).map(voter).collect()
}

fn merge(answer: &mut Json, patch: &Json) {
    match patch.as_object() {
        Some(fields) if answer.is_object() => fields.iter().for_each(|(key, value)| merge(&mut answer[key], value)),
        _ => *answer = patch.clone(),
    }
}

/// The params of each way that name a server.
fn about(host: &str) -> Json {
    json!({
        "changed": [host], "new": [host], "agents": [host], "only": [host], "left": [host], "failed": [host],
        "safety_copy": true,
    })
}

trait ConsulFaults {
    /// Changes some fields of an answer. Null stands for a timeout.
    fn with(self, host: &str, words: &str, patch: Json) -> Self;
    fn with_values(self, hosts: &[&str], values: &Json) -> Self;
    /// Lets a running server name another leader.
    fn following(self, host: &str, leader: &str) -> Self;
    /// Lets a running server count only these of [`HOSTS`] as voters.
    fn counting(self, host: &str, voters: &[usize]) -> Self;
    /// Stops these servers, with equal logs.
    fn stopped(self, hosts: &[&str]) -> Self;
    fn with_log(self, host: &str, fields: Json) -> Self;
    /// Makes it the duty of a lost server, after a recovery that has kept consul-1.
    fn with_return_of(self, host: &str) -> Self;
    /// Lets the way `ask` go first, as consul/rejoin-after-leave does.
    fn after_ask(self, params: Json) -> Scene;
}

impl ConsulFaults for Recording {
    fn with(self, host: &str, words: &str, patch: Json) -> Self {
        self.change(host, words, move |answer| merge(answer, &patch))
    }

    fn with_values(self, hosts: &[&str], values: &Json) -> Self {
        hosts.iter().fold(self, |recording, host| recording.with(host, "settings", json!({ "values": values })))
    }

    fn following(self, host: &str, leader: &str) -> Self {
        self.with(host, "status/leader", answered(&leader.into())).change(host, "raft.sh", |answer| {
            let told = answer["stdout"].as_str().unwrap();
            answer["stdout"] = told.replace("leader_addr = 10.66.0.13:8300", &format!("leader_addr = {leader}")).into();
        })
    }

    fn counting(self, host: &str, voters: &[usize]) -> Self {
        let voter = |n: &usize| format!("{{Suffrage:Voter ID:{} Address:10.66.0.{}:8300}}", IDS[*n], 11 + n);
        let voters = voters.iter().map(voter).collect::<Vec<_>>().join(" ");
        self.change(host, "raft.sh", |answer| {
            let told = answer["stdout"].as_str().unwrap();
            let old = &told[told.find("{Suffrage").unwrap()..=told.find("}]").unwrap()];
            answer["stdout"] = told.replace(old, &voters).into();
        })
    }

    fn stopped(self, hosts: &[&str]) -> Self {
        let log = consul("crash-loop").answer("consul-3", "raft_log");
        hosts.iter().fold(self, |recording, host| {
            recording
                .with(host, "settings", json!({ "launch": { "running": false, "pid": null } }))
                .with(host, r#"{"service""#, json!({ "state": "stopped", "pid": null }))
                .forget(host, "http ")
                .forget(host, "raft.sh")
                .absent(host, "http ")
                .like(host, "last_exit", &json!({ "failed": false }))
                .add(host, r#"{"raft_log":{"path":"/var/lib/consul/raft"}}"#, &log)
                .like(host, "raft_log", &log)
        })
    }

    fn with_log(self, host: &str, fields: Json) -> Self {
        self.with(host, "raft_log", fields)
    }

    fn with_return_of(mut self, host: &str) -> Self {
        self.context.subject = Some(host.into());
        self.before = json!({ "targets": { "newest": "consul-1" } });
        self
    }

    fn after_ask(mut self, params: Json) -> Scene {
        self.before = self.inspect(Some("ask"), params.clone());
        (self, params)
    }
}

fn all_stopped() -> Recording {
    consul("healthy").stopped(&HOSTS)
}

/// Faults of consul-1, beside a leader and without one.
fn sick_hosts() -> Vec<Scene> {
    let faults = |sound: Recording| {
        let with = |words, patch| sound.clone().with("consul-1", words, patch);
        let values = |values| sound.clone().with_values(&["consul-1"], &values);
        let like = |words, answer| sound.clone().like("consul-1", words, &answer);
        let vars = |vars| sound.clone().set("consul-1", "vars", vars);
        let silent = sound.clone().silent("consul-1");
        let unmounted = with("volume", json!({ "unmounted": "/var/lib" }));
        let without_program = with("consul version", json!({ "exit": 127, "stdout": "" }));
        let without_folder = with(r#""/var/lib/consul"}"#, json!({ "exists": false }));
        let without_log = with("raft.db", json!({ "exists": false, "size_bytes": 0 }));
        let without_id = with("node-id", json!({ "value": "" }));
        let cloned = with("node-id", json!({ "value": IDS[1] }));
        let with_peers_file = with("peers.json", json!({ "exists": true }));
        let without_peers_info = like("peers.info", json!({ "exists": false }));
        let started_by_hand = like("agents.sh", printed("[7, 8]"));
        let unlisted_processes = like("agents.sh", printed("denied"));
        let invalid = like(" validate ", json!({ "exit": 1, "stdout": "", "stderr": "Config validation failed" }));
        let unchecked = sound.clone().absent("consul-1", " validate ");
        let mute = sound.clone().forget("consul-1", "http ").forget("consul-1", "raft.sh");
        let loading = mute.clone().like("consul-1", "loading.sh", &printed("1 2 state.bin"));
        let of_other_datacenter = values(json!({ "datacenter": "dc2" }));
        let of_old_protocol = values(json!({ "raft_protocol": "2" }));
        let expecting_five = values(json!({ "bootstrap_expect": "5" }));
        let on_loopback = values(json!({ "address": "127.0.0.1" }));
        let at_gossip_port = vars(json!({ "rpc_address": "10.66.0.11:8301" }));
        let in_pod = vars(json!({ "pod_state": "running" }));
        [
            sound.clone(),
            silent,
            unmounted,
            without_program,
            without_folder,
            without_log,
            without_id,
            cloned,
            with_peers_file,
            without_peers_info,
            started_by_hand,
            unlisted_processes,
            invalid,
            unchecked,
            mute,
            loading,
            of_other_datacenter,
            of_old_protocol,
            expecting_five,
            on_loopback,
            at_gossip_port,
            in_pod,
        ]
    };
    let leaderless = HOSTS.iter().fold(consul("healthy"), |recording, host| recording.following(host, ""));
    let all = [consul("healthy"), leaderless].into_iter().flat_map(faults);
    all.map(|recording| (recording.with_return_of("consul-1"), about("consul-1"))).collect()
}

fn wrong_targets() -> Vec<Scene> {
    let of_other_inventory = consul("healthy").set("consul-1", "vars", json!({ "consul_datacenter": "dc2" }));
    let nameless = HOSTS.iter().fold(consul("healthy"), |recording, host| {
        recording.with(host, "settings", json!({ "error": "denied", "values": { "datacenter": null } })).with(
            host,
            "agent/self",
            Json::Null,
        )
    });
    let without_key = HOSTS.iter().fold(consul("healthy"), |all, host| all.like(host, "holds.sh", &printed("no")));
    let second_leader = consul("healthy").following("consul-1", "10.66.0.11:8300");
    let led_by_stranger = consul("healthy").following("consul-1", "10.66.0.99:8300");
    let bootstrapping = all_stopped().with_values(&HOSTS, &json!({ "bootstrap": true }));
    let mut discarding = about("consul-1");
    discarding["discard_data"] = true.into();
    vec![
        (of_other_inventory, json!({ "datacenter": "dc3" })),
        (nameless.clone().following("consul-1", ""), json!({ "data_is_useless": true })),
        nameless.after_ask(about("consul-1")),
        (without_key, json!({ "canary_key": "app/version" })),
        (second_leader, json!({ "beside_leader": true })),
        (led_by_stranger, about("consul-1")),
        (bootstrapping, discarding),
        (consul("crash-loop"), about("consul-3")),
        (consul("crash-loop"), about("consul-1")),
        (consul("healthy").with("consul-2", "consul version", printed("Consul v1.9.0")), about("consul-1")),
    ]
}

fn tokens() -> Vec<Scene> {
    let guarded =
        consul("healthy").with_values(&HOSTS, &json!({ "acls": true, "acl_policy": "deny", "recovery": "r" }));
    let on_all = |words, answer: Json| HOSTS.iter().fold(guarded.clone(), |all, host| all.like(host, words, &answer));
    let unknown = on_all("holds.sh", printed("no"));
    let denied = on_all("acl/authorize", answered(&json!([{ "Allow": false }])));
    let only_first = on_all("acl/authorize", answered(&json!([{ "Allow": true }, { "Allow": false }])));
    let with = |token: Json| json!({ "token": token, "will_write": true, "beside_leader": true });
    vec![
        (guarded.clone(), with(Json::Null)),
        (guarded, with("r".into())),
        (unknown, with("of-another-cluster".into())),
        (denied, with("of-a-reader".into())),
        (only_first, with("of-an-operator".into())),
    ]
}

/// The members of gossip and of Raft, as consul-1 lists them.
fn rosters() -> Vec<Scene> {
    let listing = |words, answer| {
        let moved = consul("crash-loop").set("consul-3", "vars", json!({ "rpc_address": "10.66.0.99:8300" }));
        (moved.like("consul-1", words, &answer), json!({ "failed": ["consul-3"] }))
    };
    vec![
        listing("agent/members", json!({ "status": 403, "body": "denied" })),
        listing("agent/members", answered(&json!([{ "Addr": "10.66.0.13", "Tags": { "id": IDS[2] } }]))),
        listing("status/peers", answered(&json!(["10.66.0.13:8300"]))),
    ]
}

/// consul-1 has entries that the others overrule, so it is backed up.
fn full_disks() -> Vec<Scene> {
    let stale = json!({ "term": 1, "index": 5, "terms": [{ "term": 1, "index": 1 }] });
    let faults = [
        (r#"{"disk""#, json!({ "free_bytes": 0 })),
        ("du -sk", printed("9000000000")),
        ("du -sk", printed("80\nunfit is not writable")),
        ("du -sk", printed("no number")),
    ];
    let mut scenes = Vec::new();
    for (words, answer) in faults {
        for stopped in [&HOSTS[..], &HOSTS[..1]] {
            let recording = consul("healthy").stopped(stopped).with_log("consul-1", stale.clone());
            let recording = HOSTS.iter().fold(recording, |recording, host| recording.like(host, words, &answer));
            scenes.push(recording.after_ask(json!({ "left": stopped, "failed": ["consul-1"], "safety_copy": true })));
        }
    }
    scenes
}

fn starts() -> Vec<Scene> {
    let sums = |crc: u32| json!({ "checksums": [{ "term": 2, "index": 25, "crc": [crc] }] });
    let mut spoilt = all_stopped();
    for (host, crc) in HOSTS.into_iter().zip([1, 1, 2]) {
        let mut log = spoilt.answer(host, "raft_log");
        merge(&mut log, &sums(crc));
        spoilt = spoilt.like(host, "checksums", &log);
    }
    let terms = json!([{ "term": 1, "index": 1 }, { "term": 2, "index": 2 }, { "term": 9, "index": 5 }]);
    let forked = json!({ "term": 9, "index": 90, "terms": terms });
    let has_own_history = json!({ "term": 9, "index": 90, "terms": terms, "servers": [voters(3)[2]], "since": 5 });
    let without_log = all_stopped().with("consul-3", "raft.db", json!({ "size_bytes": 0 }));
    let no_longer_counted = HOSTS[..2]
        .iter()
        .fold(consul("healthy"), |recording, host| recording.following(host, "").counting(host, &[0, 1]))
        .stopped(&["consul-3"])
        .with_log("consul-3", json!({ "index": 5 }));
    let left = |hosts: &[&str]| json!({ "left": hosts, "failed": hosts });
    vec![
        spoilt.after_ask(left(&HOSTS)),
        no_longer_counted.after_ask(left(&["consul-3"])),
        without_log.after_ask(left(&["consul-3"])),
        all_stopped().with_log("consul-3", has_own_history).after_ask(left(&HOSTS)),
        consul("healthy").stopped(&["consul-1"]).with_log("consul-1", forked).after_ask(left(&["consul-1"])),
    ]
}

fn lost_quorums() -> Vec<Scene> {
    let lost = |hosts: &[&str]| json!({ "lost": hosts });
    let answering = |recording: Recording, port: &str| {
        recording.like("consul-1", "reach.sh", &printed(&json!({ "open": [port], "not_down": [port] }).to_string()))
    };
    let lost_is_newer = all_stopped().with_log("consul-2", json!({ "index": 30 }));
    let three_of_seven =
        HOSTS.iter().fold(all_stopped(), |all, host| all.with_log(host, json!({ "servers": voters(7) })));
    let older_may_win = three_of_seven.clone().with_log("consul-1", json!({ "index": 30 }));
    let stranger_runs = answering(three_of_seven, "10.66.0.14:8300").like(
        "consul-1",
        "settings",
        &json!({ "values": { "joins": ["10.66.0.14"] } }),
    );
    let alone = || all_stopped().silent("consul-2").silent("consul-3");
    let unread = alone().forget("consul-1", "raft_log");
    let damaged = json!({ "state": "damaged", "error": "a page is corrupt" });
    let only_snapshot = alone()
        .with_log("consul-1", damaged.clone())
        .with_log("consul-1", json!({ "floor": { "term": 2, "index": 9, "servers": voters(3), "since": 1 } }))
        .once("consul-1", r#"{"raft_log":{"path":"/var/lib/consul/raft"}}"#);
    let mut scaled_down = answering(all_stopped(), "10.66.0.13:8300").without("consul-2").silent("consul-3").set(
        "consul-3",
        "vars",
        json!({ "pod_state": "stopped", "scale_up": "kubectl scale" }),
    );
    scaled_down.context.others.insert("consul-2".into(), vec!["10.66.0.12".into()]);
    let lone_leader = consul("healthy").counting("consul-3", &[2]);
    vec![
        (all_stopped(), lost(&HOSTS)),
        (lost_is_newer, lost(&HOSTS[1..])),
        (older_may_win, lost(&[])),
        (stranger_runs, json!({ "unlisted": ["10.66.0.14:8300"] })),
        (unread, lost(&HOSTS[1..])),
        (alone().with_log("consul-1", damaged), lost(&HOSTS[1..])),
        (only_snapshot, lost(&HOSTS[1..])),
        (scaled_down, lost(&["consul-3"])),
        (lone_leader.without("consul-1").without("consul-2"), json!({})),
    ]
}

fn returns() -> Vec<Scene> {
    let log = consul("crash-loop").answer("consul-3", "raft_log");
    let back = |host: &str| {
        consul("healthy").like("consul-1", "raft_log", &log).absent(host, "refloat-joined").with_return_of(host)
    };
    let mut joined_anew = back("consul-2");
    joined_anew.before["forced"] = json!({ "entries": { "consul-1": { "term": 1, "index": 0 } } });
    joined_anew.before["each"] = consul("healthy").survey()["each"].clone();
    let health = json!({ "Servers": [{ "Address": "10.66.0.13:8300", "Voter": true, "Healthy": false }] });
    let unhealthy = joined_anew.clone().like("consul-1", "autopilot/health", &answered(&health));
    let first_is_down = |answer: &mut Json| *answer = printed(r#"{ "silent": ["10.66.0.11:8300"] }"#);
    let needed = back("consul-2").silent("consul-1");
    let needed = needed.change("consul-2", "reach.sh", first_is_down).change("consul-3", "reach.sh", first_is_down);
    let survivor_unread = back("consul-2").forget("consul-1", "raft.sh").forget("consul-1", "raft_log");
    let noted = |text: String| all_stopped().like("consul-1", "given-up.json", &json!({ "value": text }));
    let note = json!({
        "run": "01mbd1ayd3a1sv1tmjs5xte9mx", "kept": IDS[0], "entry": { "term": 2, "index": 5 }, "checksums": [],
        "lost": [IDS[1]],
    });
    let all = [
        back("consul-2"),
        back("consul-3"),
        joined_anew,
        unhealthy,
        needed,
        survivor_unread,
        noted(note.to_string()),
        noted("{".into()),
    ];
    all.map(|recording| (recording, json!({ "lost": ["consul-3"] }))).into()
}

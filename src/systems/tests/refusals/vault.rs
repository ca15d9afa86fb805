//! vault-1 is active in the recordings `healthy` and `crash`. In `crash`, vault-3 does not start. In `lost`, only
//! vault-1 is left.

use serde_json::{Value as Json, json};

use super::{Recording, Scene, assert_lists_are_exact};

const ALL: [&str; 3] = ["vault-1", "vault-2", "vault-3"];

#[test]
fn listed_refusals_are_provoked() {
    assert_lists_are_exact("vault", &scenes());
}

pub fn scenes() -> Vec<Scene> {
    [plain(), setups(), restarts(), unseals(), disks(), joins(), lost_quorums(), notes(), returns()].concat()
}

fn vault(name: &str) -> Recording {
    Recording::of("vault", name).ready_for_run()
}

fn printed(text: &str) -> Json {
    json!({ "exit": 0, "stdout": text, "stderr": "" })
}

/// The params of each way that name a server.
fn about(host: &str) -> Json {
    json!({ "only": [host], "joining": [host], "ids": [host] })
}

fn two_lost() -> Json {
    json!({ "lost": ["vault-2", "vault-3"] })
}

fn voter(number: u8) -> Json {
    json!({ "id": format!("vault-{number}"), "address": format!("10.66.0.1{number}:8201"), "voter": true })
}

/// The faults of a server.
trait VaultFaults {
    /// Changes a key in an answer of its API.
    fn says(self, host: &str, path: &str, key: &str, value: &Json) -> Self;
    fn sealed(self, hosts: &[&str]) -> Self;
    fn with_log(self, host: &str, fields: &Json) -> Self;
    fn with_settings(self, host: &str, change: impl Fn(&mut Json)) -> Self;
    fn with_volume(self, host: &str, key: &str, value: &Json) -> Self;
    /// No service runs it, and its settings are partly unread.
    fn unmanaged(self, host: &str) -> Self;
    /// Its host looks up the addresses in its log, and finds none.
    fn resolving(self, host: &str) -> Self;
}

impl VaultFaults for Recording {
    fn says(self, host: &str, path: &str, key: &str, value: &Json) -> Self {
        self.change(host, path, |answer| {
            let mut body: Json = serde_json::from_str(answer["body"].as_str().unwrap()).unwrap();
            body[key] = value.clone();
            answer["body"] = body.to_string().into();
        })
    }

    fn sealed(self, hosts: &[&str]) -> Self {
        hosts.iter().fold(self, |recording, host| {
            recording
                .says(host, "seal-status", "sealed", &true.into())
                .change(host, "sys/leader", |answer| answer["body"] = "{}".into())
        })
    }

    fn with_log(self, host: &str, fields: &Json) -> Self {
        self.change(host, "raft_log", |log| log.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone()))
    }

    fn with_settings(self, host: &str, change: impl Fn(&mut Json)) -> Self {
        self.change(host, "node_id", change)
    }

    fn unmanaged(self, host: &str) -> Self {
        self.with_settings(host, |settings| {
            settings["launch"]["supervisor"] = Json::Null;
            settings["error"] = "zz.hcl cannot be read".into();
        })
    }

    fn with_volume(self, host: &str, key: &str, value: &Json) -> Self {
        self.change(host, "volume", |volume| volume[key] = value.clone())
    }

    fn resolving(self, host: &str) -> Self {
        self.like(host, "resolve.sh", &printed("address host short ip own\n"))
    }
}

fn plain() -> Vec<Scene> {
    let kept_copy = json!({ "beside_leader": true, "token": "any", "snapshot": "/kept", "snapshot_host": ["vault-2"] });
    vec![
        (vault("healthy").like("vault-2", "is-copy.sh", &printed("")), kept_copy),
        (vault("healthy"), json!({})),
        (vault("healthy"), about("vault-2")),
        (vault("healthy"), json!({ "beside_leader": true })),
        (vault("crash"), json!({})),
        (vault("crash"), json!({ "only": ["vault-2"], "joining": ["vault-2"], "discard_data": true })),
        (vault("lost"), json!({ "joining": ["vault-2"] })),
        (vault("healthy"), json!({ "beside_leader": true, "token": "any" })),
    ]
}

fn setups() -> Vec<Scene> {
    let unsupported = vault("healthy")
        .with_settings("vault-1", |settings| settings["launch"]["container"] = "docker".into())
        .says("vault-2", "seal-status", "storage_type", &"consul".into())
        .says("vault-3", "seal-status", "migration", &true.into());
    let strangers = json!([voter(8), voter(9)]);
    let pair = json!({ "servers": [voter(1), voter(2)] });
    let outsider = vault("healthy")
        .with_log("vault-1", &pair)
        .with_log("vault-2", &pair)
        .with_log("vault-3", &json!({ "servers": strangers }))
        .resolving("vault-3");
    vec![
        (unsupported, json!({ "will_change": true, "needs_raft": true })),
        (outsider, json!({ "only": ["vault-2", "vault-3"], "joining": ["vault-3"] })),
    ]
}

/// The only voter, at a new address.
fn moved() -> Recording {
    let old = json!([{ "id": "vault-1", "address": "10.66.0.99:8201", "voter": true }]);
    let alone = vault("lost").without("vault-2").without("vault-3");
    alone.with_log("vault-1", &json!({ "servers": old })).resolving("vault-1")
}

fn restarts() -> Vec<Scene> {
    let broken = vault("healthy")
        .unmanaged("vault-3")
        .with_volume("vault-3", "unmounted", &"/var/lib".into())
        .with_volume("vault-3", "denied", &"/var/lib/vault/vault.db".into())
        .says("vault-3", "seal-status", "errors", &json!(["client address not authorized"]));
    let loading = vault("healthy")
        .change("vault-3", "seal-status", |answer| *answer = Json::Null)
        .with_settings("vault-3", |settings| settings["launch"]["age_seconds"] = 500.into())
        .like("vault-3", "loading.sh", &printed("1 9 /var/lib/vault/vault.db"));
    let two_leaders = vault("healthy")
        .says("vault-2", "sys/leader", "is_self", &true.into())
        .with_log("vault-3", &json!({ "pending": true }));
    let key_gone = printed("/etc/vault.d/tls/vault.key\n");
    vec![
        (broken.clone(), json!({ "joining": ["vault-3"] })),
        (broken, json!({ "lost": ALL })),
        (loading, json!({})),
        (two_leaders, json!({})),
        (moved().unmanaged("vault-1").like("vault-1", "absent.sh", &key_gone), json!({})),
        (moved().absent("vault-1", "absent.sh"), json!({})),
    ]
}

/// The log of a server that has forced a quorum of its own.
fn forced(number: u8) -> Json {
    json!({ "servers": [voter(number)], "since": 1 })
}

fn unseals() -> Vec<Scene> {
    let without_lock = ALL.iter().fold(vault("healthy").sealed(&ALL), |recording, host| {
        recording.says(host, "seal-status", "storage_type", &"mysql".into()).with_settings(host, |settings| {
            settings["values"]["storages"] = json!([{ "label": "mysql" }]);
        })
    });
    let left_behind = vault("healthy").sealed(&["vault-3"]).with_log("vault-2", &forced(2));
    let pending = vault("lost").sealed(&["vault-1"]).with_log("vault-1", &json!({ "pending": true }));
    let seal_is_down = vault("healthy")
        .sealed(&["vault-3"])
        .with_settings("vault-3", |settings| settings["values"]["seal"] = "transit".into())
        .like("vault-3", "address, …", &json!({ "values": { "address": "https://seal:8200" } }));
    let wiped = vault("healthy").sealed(&["vault-3"]).with_log("vault-3", &empty());
    vec![
        (without_lock, json!({})),
        (left_behind, json!({})),
        (pending, about("vault-1")),
        (seal_is_down, json!({})),
        (wiped, json!({})),
    ]
}

fn empty() -> Json {
    json!({ "state": "empty", "term": 0, "index": 0, "applied": 0, "terms": [], "servers": [] })
}

/// Each trouble with the room for a backup, on a server that is behind and on one that has moved.
fn disks() -> Vec<Scene> {
    let old = json!({ "term": 2, "index": 20, "applied": 20, "terms": [{ "term": 2, "index": 2 }] });
    let behind = vault("healthy").sealed(&["vault-3"]).with_log("vault-3", &old);
    let troubles = |(recording, host): (Recording, &str)| {
        [
            recording.clone().like(host, r#"{"disk""#, &json!({ "free_bytes": 0 })),
            recording.clone().like(host, "du -sk", &printed("9000000000")),
            recording.clone().like(host, "du -sk", &printed("80\nunfit is not writable")),
            recording.absent(host, "du -sk"),
        ]
    };
    let all = [(behind, "vault-3"), (moved(), "vault-1")].into_iter().flat_map(troubles);
    all.map(|recording| (recording, json!({ "safety_copy": true }))).collect()
}

fn joins() -> Vec<Scene> {
    let misconfigured = vault("healthy")
        .change("vault-3", "api_addr", |settings| settings["values"]["cluster_addr"] = "https://127.0.0.1:8201".into())
        .with_settings("vault-3", |settings| settings["values"]["initializers"] = json!([{ "label": "audit" }]))
        .resolving("vault-3");
    let twin = vault("healthy")
        .with_settings("vault-3", |settings| settings["values"]["node_id"] = "vault-2".into())
        .with_volume("vault-3", "full", &true.into())
        .resolving("vault-3");
    vec![(misconfigured, about("vault-3")), (twin, about("vault-3"))]
}

fn lost_quorums() -> Vec<Scene> {
    let stopped = || vault("healthy").sealed(&ALL);
    let newer = json!({ "index": 60 });
    let seven = json!({ "servers": (1..=7).map(voter).collect::<Vec<_>>() });
    let three_of_seven = ALL
        .iter()
        .fold(stopped(), |recording, host| recording.with_log(host, &seven))
        .with_log("vault-1", &newer)
        .like("vault-1", "reach.sh 2", &printed(r#"{ "not_down": ["10.66.0.14:8201"] }"#));

    let floor = json!({ "term": 3, "index": 40, "servers": [voter(1), voter(2), voter(3)], "since": 1 });
    let log = r#"{"raft_log":{"path":"/var/lib/vault/raft","state_file":"/var/lib/vault/vault.db"}}"#;
    let corrupt = vault("lost")
        .sealed(&["vault-1"])
        .with_log("vault-1", &json!({ "state": "damaged", "damage": "a bad page", "floor": floor }))
        .once("vault-1", log);

    let answering = r#"{ "open": ["10.66.0.12:8201"], "not_down": ["10.66.0.12:8201"] }"#;
    let only_ssh_fails = vault("lost").change("vault-1", "reach.sh", |answer| *answer = printed(answering));
    let stopped_pod = vault("lost").set("vault-2", "vars", json!({ "pod_state": "stopped" })).like(
        "vault-1",
        "reach.sh 2",
        &printed(answering),
    );
    let mut scaled_down =
        vault("lost").without("vault-3").set("vault-1", "vars", json!({ "scale_up": "kubectl scale" }));
    scaled_down.context.others.insert("vault-3".into(), vec!["vault-3".into()]);
    vec![
        (stopped().with_log("vault-3", &newer), json!({ "lost": ["vault-3"] })),
        (stopped().with_log("vault-2", &forced(2)), json!({})),
        (three_of_seven, json!({ "unlisted": ["10.66.0.14:8201"] })),
        (vault("lost").change("vault-1", "raft_log", |log| *log = Json::Null), two_lost()),
        (corrupt, two_lost()),
        (only_ssh_fails, two_lost()),
        (stopped_pod, two_lost()),
        (scaled_down, json!({ "lost": ["vault-2"] })),
    ]
}

/// The survivor has the note of a forced quorum.
fn notes() -> Vec<Scene> {
    let run = "01mbd1ayd3a1sv1tmjs5xte9mx";
    let note =
        json!({ "run": run, "kept": "vault-1", "entry": { "term": 3, "index": 50 }, "checksums": [], "lost": [] });
    let noted = |text: String| (vault("lost").like("vault-1", "given-up.json", &json!({ "value": text })), two_lost());
    vec![noted(note.to_string()), noted("{ corrupt".into())]
}

/// A lost server is `back`, after a recovery that has kept the data of `kept`.
fn returned(mut now: Recording, back: &str, kept: &str) -> Scene {
    now.before = json!({ "targets": { "newest": kept } });
    now.context.subject = Some(back.into());
    (now, json!({ "lost": [back] }))
}

fn returns() -> Vec<Scene> {
    let recovered = || vault("crash").with_log("vault-1", &forced(1));
    let foreign = recovered().with_log("vault-3", &json!({ "servers": [voter(9)] }));
    let leaderless = recovered().change("vault-1", "mounts", |answer| answer["status"] = 500.into());
    let overrun = vault("healthy").with_log("vault-2", &json!({ "servers": [voter(2), voter(3)] }));
    let needed = vault("crash").with_log("vault-3", &json!({ "servers": [voter(1), voter(3)] }));
    vec![
        returned(vault("crash"), "vault-3", "vault-1"),
        returned(vault("crash").change("vault-1", "raft_log", |log| *log = Json::Null), "vault-3", "vault-1"),
        returned(recovered().with_volume("vault-3", "unmounted", &"/var/lib".into()), "vault-3", "vault-1"),
        returned(foreign, "vault-3", "vault-1"),
        returned(leaderless, "vault-3", "vault-1"),
        returned(overrun, "vault-1", "vault-2"),
        returned(needed, "vault-2", "vault-3"),
    ]
}

//! In `healthy`, etcd-2 leads. In `lost`, etcd-1 runs without a leader, etcd-2 is off, and etcd-3 is damaged.

use serde_json::{Value as Json, json};

use super::{Scene, assert_lists_are_exact};
use crate::etcd::printing;
use crate::recording::Recording;

const HOSTS: [&str; 3] = ["etcd-1", "etcd-2", "etcd-3"];
const RUN: &str = "01arz3ndektsv4rrffq69g5fav";

#[test]
fn listed_refusals_are_provoked() {
    assert_lists_are_exact("etcd", &scenes());
}

pub fn scenes() -> Vec<Scene> {
    [unmanaged_members(), unfit_hosts(), starts(), restarts(), replacements(), new_clusters(), fences()].concat()
}

fn healthy() -> Recording {
    Recording::of("etcd", "healthy").ready_for_run()
}

fn lost() -> Recording {
    Recording::of("etcd", "lost").ready_for_run()
}

fn plain(recording: Recording) -> Scene {
    (recording, json!({}))
}

fn printed(text: &str) -> Json {
    json!({ "exit": 0, "stdout": text, "stderr": "" })
}

/// Faults that a member of etcd may have.
trait EtcdFaults: Sized {
    /// Sets a part of the answers to the questions that contain `words`.
    fn with(self, host: &str, words: &str, pointer: &str, value: Json) -> Self;
    /// Sets a field of what its process tells.
    fn telling(self, host: &str, key: &str, value: Json) -> Self;
    fn stopped(self, host: &str) -> Self;
    /// Lets it advertise another peer URL than the cluster has.
    fn moved(self, host: &str, url: &str) -> Self;
}

impl EtcdFaults for Recording {
    fn with(self, host: &str, words: &str, pointer: &str, value: Json) -> Self {
        self.change(host, words, |answer| answer.pointer_mut(pointer).into_iter().for_each(|old| *old = value.clone()))
    }

    fn telling(self, host: &str, key: &str, value: Json) -> Self {
        self.change(host, "state.sh", printing(key, value))
    }

    fn stopped(self, host: &str) -> Self {
        self.with(host, "settings", "/launch/running", json!(false))
            .with(host, "settings", "/launch/pid", Json::Null)
            .like(host, "state.sh false", &printed("{}"))
    }

    fn moved(self, host: &str, url: &str) -> Self {
        self.set(host, "vars", json!({ "peer_url": url })).like(host, "getent ahosts", &printed(""))
    }
}

/// Changes each member of `healthy`.
fn everywhere(change: impl Fn(Recording, &str) -> Recording) -> Recording {
    HOSTS.into_iter().fold(healthy(), change)
}

/// Changes the members that the process of a host lists.
fn listing(recording: Recording, host: &str, change: impl Fn(&mut Vec<Json>)) -> Recording {
    let mut members = healthy().answer(host, "etcd_log")["members"].as_array().unwrap().clone();
    change(&mut members);
    recording.telling(host, "members", members.into())
}

fn id_of(host: &str) -> Json {
    healthy().answer(host, "etcd_log")["member"].take()
}

/// `lost`, but etcd-3 is only stopped.
fn with_two_copies() -> Recording {
    lost().with("etcd-3", "etcd_log", "", healthy().answer("etcd-3", "etcd_log"))
}

fn unmanaged_members() -> Vec<Scene> {
    let faults = [
        ("volume", "/error", json!("input/output error")),
        ("volume", "/unmounted", json!("/var/lib/etcd")),
        ("volume", "/broken_link", json!("/var/lib/etcd")),
        ("tools.sh", "", Json::Null),
        ("tools.sh", "/stdout", json!("version=")),
        ("tools.sh", "/stdout", json!("manifest=/etc/kubernetes/manifests/etcd.yaml")),
        ("settings", "/launch/supervisor", json!("supervisord")),
        ("settings", "/launch/found", json!(false)),
        ("settings", "/launch/others", json!([""])),
        ("settings", "/error", json!("its flags are only worked out at its start")),
        ("settings", "/values/force", json!(true)),
    ];
    let contained = |recording: Recording, host: &str| {
        recording.with(host, "settings", "/launch/container", json!("docker")).like(host, "tools.sh", &printed(""))
    };
    let each = faults.map(|(words, pointer, value)| healthy().with("etcd-3", words, pointer, value));
    each.into_iter().chain([contained(healthy(), "etcd-3"), everywhere(contained)]).map(plain).collect()
}

fn as_user_with(rights: &str) -> Scene {
    (healthy().like("etcd-1", "roles.sh", &printed(rights)), json!({ "user": "app", "password": "secret" }))
}

#[test]
fn only_some_ways_need_the_role_root() {
    let lacks_role = |way, rights| {
        let (recording, params) = as_user_with(rights);
        recording.output(Some(way), params).refusals.iter().any(|refusal| refusal.to_string().contains("app lacks"))
    };
    let ways = ["restart", "start", "replace", "compact"];
    assert_eq!(ways.map(|way| lacks_role(way, "write")), [false, false, true, true]);
    assert_eq!(ways.map(|way| lacks_role(way, "root")), [false; 4]);
}

fn unfit_hosts() -> Vec<Scene> {
    let third = || json!({ "member": ["etcd-3"] });
    let with_key = || healthy().with("etcd-3", "settings", "/values/key_file", json!("/etc/etcd/key.pem"));
    let key_is_gone = with_key().like("etcd-3", "absent.sh", &printed("/etc/etcd/key.pem"));
    let key_is_unknown = with_key().absent("etcd-3", "absent.sh");
    let mut left_out = lost().without("etcd-2");
    left_out.context.others.insert("etcd-2".into(), vec!["10.66.0.12".into()]);
    vec![
        plain(everywhere(Recording::silent)),
        as_user_with("less"),
        plain(healthy().telling("etcd-3", "denied", json!(true))),
        plain(healthy().telling("etcd-3", "barred", json!(true))),
        (healthy().with("etcd-3", "etcd_log", "", Json::Null), third()),
        (healthy().moved("etcd-3", "http://127.0.0.1:2380"), third()),
        plain(key_is_gone),
        plain(key_is_unknown),
        plain(left_out),
    ]
}

fn starts() -> Vec<Scene> {
    let two_histories = healthy().with("etcd-3", "etcd_log", "/mark", json!("00"));
    let full_disk = healthy().stopped("etcd-3").with("etcd-3", "volume", "/full", json!(true));
    let stale_entries = healthy().stopped("etcd-3").change("etcd-3", "etcd_log", |log| {
        let terms = json!([{ "term": 1, "index": 1 }]);
        let old = json!({ "term": 1, "index": 5, "commit": 3, "terms": terms, "marks": {}, "mark": null });
        log.as_object_mut().unwrap().extend(old.as_object().unwrap().clone());
    });
    vec![
        plain(healthy()),
        plain(lost()),
        plain(with_two_copies()),
        plain(two_histories),
        plain(full_disk),
        plain(healthy().moved("etcd-3", "http://10.66.0.99:2380")),
        (stale_entries, json!({ "safety_copy": true, "copy_to": "/mnt/full" })),
    ]
}

fn restarts() -> Vec<Scene> {
    let proxy = healthy()
        .with("etcd-3", "settings", "/launch/found", json!(false))
        .stopped("etcd-3")
        .like("etcd-3", "etcd gateway", &json!({ "found": true }))
        .set("etcd-3", "address", json!("10.66.0.99"))
        .set("etcd-3", "host", json!("proxy"));
    let loading = healthy().with("etcd-3", "state.sh", "", printed("{}")).like(
        "etcd-3",
        "loading.sh",
        &printed("1 2 member/snap/db"),
    );
    let alone = listing(healthy(), "etcd-2", |members| members.retain(|member| member["name"] == "etcd-2"));
    vec![
        (proxy, json!({ "only": ["proxy"] })),
        plain(loading),
        plain(healthy().with("etcd-3", "etcd_log", "/state", json!("empty"))),
        plain(healthy().telling("etcd-3", "leader", id_of("etcd-3"))),
        plain(alone.without("etcd-1").without("etcd-3")),
    ]
}

fn replacements() -> Vec<Scene> {
    let third = || json!({ "member": ["etcd-3"] });
    let demote = |members: &mut Vec<Json>| {
        for member in members {
            member["learner"] = (member["name"] == "etcd-1").into();
        }
    };
    let cut_and_small = healthy().change("etcd-3", "reach.sh", printing("silent", json!(["10.66.0.11:2380"]))).with(
        "etcd-3",
        "volume",
        "/free_bytes",
        json!(2 << 20),
    );
    let corrupt_and_large =
        healthy().telling("etcd-3", "alarms", json!(["CORRUPT"])).telling("etcd-3", "db_size", json!(1_u64 << 40));
    vec![
        (healthy().silent("etcd-1"), json!({ "member": ["etcd-1"], "remove": ["etcd-2", "misspelt"] })),
        (healthy().silent("etcd-1"), third()),
        (everywhere(|recording, host| listing(recording, host, demote)), third()),
        (cut_and_small, third()),
        plain(corrupt_and_large),
    ]
}

fn new_clusters() -> Vec<Scene> {
    let second_answers = || lost().change("etcd-1", "reach.sh", printing("open", json!(["10.66.0.12:2380"])));
    let twin_without_etcdutl = lost().set("etcd-3", "vars", json!({ "etcd_name": "etcd-1" })).like(
        "etcd-3",
        "snapshot restore --help",
        &printed("Usage: etcdctl snapshot"),
    );
    let unlisted = lost().without("etcd-2").like("etcd-1", "reach.sh", &printed(r#"{"open":["10.66.0.12:2380"]}"#));
    vec![
        (lost(), json!({ "lost": HOSTS })),
        plain(second_answers()),
        plain(unlisted),
        plain(twin_without_etcdutl),
        plain(lost().silent("etcd-1")),
        (lost(), json!({ "copy_to": "/mnt/full" })),
    ]
}

/// The duty for `subject`, after etcd-1 has become a cluster of its own.
fn duty(recording: Recording, subject: &str) -> Scene {
    let mut recording = recording.with("etcd-1", "etcd_log", "/cluster", json!("new"));
    recording.before = lost().inspect(Some("force"), json!({}));
    recording.before["targets"]["known"] = json!(["etcd-1"]);
    recording.context.subject = Some(subject.into());
    plain(recording)
}

fn fences() -> Vec<Scene> {
    let with_note = |text: &str| lost().like("etcd-1", ".given-up.json", &json!({ "value": text }));
    let note = json!({ "run": RUN, "clusters": ["old"] }).to_string();
    let stranger = with_two_copies().with("etcd-3", "etcd_log", "/cluster", json!("other")).with(
        "etcd-3",
        "etcd_log",
        "/members",
        json!([]),
    );
    let mut id_unread = duty(lost(), "etcd-1");
    id_unread.0 = id_unread.0.with("etcd-1", "etcd_log", "", Json::Null).with("etcd-3", "etcd_log", "", Json::Null);
    let third_leads = everywhere(|recording, host| recording.telling(host, "leader", id_of("etcd-3")));
    vec![
        duty(stranger, "etcd-3"),
        id_unread,
        duty(third_leads, "etcd-3"),
        duty(healthy().stopped("etcd-1"), "etcd-3"),
        plain(with_note("corrupt")),
        (with_note(&note), json!({ "lost": ["etcd-3"] })),
    ]
}

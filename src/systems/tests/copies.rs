//! Copies that are damaged, that differ, or that cannot be compared.

use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use futures_util::FutureExt as _;
use refloat_base::BoxFuture;
use refloat_quorum::{ServerReading, advise_json};
use refloat_systems::host::{Asker, HostAnswer, HostQuestion, InspectedHost, RequestOptions, typed};
use refloat_systems::raft::digests::DigestQuestions;
use serde_json::{Value as Json, json};

use super::recording::Recording;

fn printed(text: &str) -> Json {
    json!({ "exit": 0, "stdout": text, "stderr": "" })
}

#[track_caller]
fn assert_says(text: &Json, words: &str) {
    assert!(text.as_str().unwrap().contains(words), "{text}");
}

/// nomad-1 is at index 17. The logs of the others are damaged, and nomad-2 has a snapshot.
fn with_snapshot(index: u64) -> Recording {
    Recording::of("nomad", "damaged").change("nomad-2", "raft_log", |log| {
        let floor = json!({ "term": 2, "index": index, "servers": log["servers"] });
        *log = json!({ "state": "damaged", "damage": "torn", "store": "raft.db", "applied": index, "floor": floor });
    })
}

#[test]
fn newer_snapshot_is_forced_alone() {
    let found = with_snapshot(52).survey();
    assert_eq!(json!([found["force"]["hosts"], found["lost"]]), json!([["nomad-2"], ["nomad-1", "nomad-3"]]));
    assert_eq!(json!([found["more"]["outsider"], found["at_risk"]["force"]]), json!([false, ["nomad-2", "nomad-3"]]));
    assert_says(&found["force"]["warning"], "all writes after the snapshot of nomad-2 at index 52");
    assert_eq!(with_snapshot(17).survey()["force"]["hosts"], json!(["nomad-1"]));
}

#[test]
fn snapshot_needs_consent_and_a_second_look() {
    let force = |recording: Recording| recording.inspect(Some("force"), json!({ "lost": ["nomad-1", "nomad-3"] }));
    let asked = r#"{"raft_log":{"path":"/var/lib/nomad/server/raft"}}"#;
    let store = "/var/lib/nomad/server/raft/wal";
    let found = force(with_snapshot(52).change("nomad-2", asked, |answer| answer["store"] = "wal".into()));
    assert_says(&found["refusal"], "give up all later writes, add `-p discard_data=true`");
    assert_eq!([&found["forced"]["moves"][0]["from"], &found["forced"]["moves"][1]["to"]], [store; 2]);
    assert_says(&force(with_snapshot(52).once("nomad-2", asked))["refusal"], "could not be read a second time");
}

#[test]
fn question_names_a_better_snapshot() {
    let found = with_snapshot(52).inspect(Some("force"), json!({ "lost": ["nomad-2", "nomad-3"] }));
    assert_says(&found["forced"]["question"], "nomad-2 has a sound snapshot up to index 52");
}

#[test]
fn fenced_copy_is_named_before_a_restore() {
    let tear = |all: Recording, host| {
        all.change(host, "raft_log", |log| *log = json!({ "state": "damaged", "damage": "torn" }))
    };
    let bare = ["nomad-1", "nomad-2", "nomad-3"].into_iter().fold(Recording::of("nomad", "stopped"), tear);
    let bare = bare.add("nomad-1", "raft.sh", &printed(r#"{ "term": 0, "index": 0 }"#));
    assert_says(&bare.survey()["messages"]["no_data"], "restore a backup");
    assert_says(&bare.survey()["messages"]["no_data"], "nomad-3: fenced copies not compared");
    let used = "/var/lib/nomad/server/raft";
    let aside = "/var/lib/nomad/server/raft.fenced-01";
    let backups = printed("/d.before-01.tar.gz\n/d.before-02.tar.gz.part");
    let said =
        &bare.clone().add("nomad-2", &format!("fenced.sh {used} /var/lib/nomad/server"), &backups).survey()["messages"];
    assert_says(&said["rolled_back"], "put the files of /d.before-01.tar.gz in place");
    let failed = |log: &mut Json| *log = json!({ "state": "damaged", "damage": "bad", "term": 2, "index": 25 });
    let beside = |index: u64| {
        let backup = json!({ "state": "read", "term": 2, "index": index, "skimmed": true });
        let all = bare.clone().change("nomad-2", "raft_log", failed).like("nomad-2", "before-01/raft", &backup);
        all.like("nomad-2", "fenced.sh", &printed("/d.before-01")).survey()["messages"].to_string()
    };
    assert!(beside(24).contains("put the files of") && !beside(25).contains("put the files of"));
    let log = json!({ "state": "read", "term": 2, "index": 25 });
    let fenced = bare.add(
        "nomad-3",
        &format!("fenced.sh {used} /var/lib/nomad/server"),
        &printed(&format!("{aside}\n{used}.fenced-02")),
    );
    assert_says(&fenced.survey()["messages"]["no_data"], &format!("not compared: {used}.fenced-02"));
    let later = json!({ "raft_log": { "path": format!("{used}.fenced-02") } }).to_string();
    let fenced = fenced.add("nomad-3", &later, &json!({ "state": "empty" }));
    let said = &fenced.add("nomad-3", &json!({ "raft_log": { "path": aside } }).to_string(), &log).survey()["messages"];
    assert_says(&said["rolled_back"], &format!("put {aside} in place of {used},"));
    assert_eq!(said["no_data"], "");
}

#[test]
fn two_histories_show_both_ways() {
    let forked = Recording::of("nomad", "damaged").change("nomad-2", "raft_log", |log| {
        (log["term"], log["index"], log["terms"]) = (5.into(), 12.into(), json!([{ "term": 5, "index": 10 }]));
    });
    let said = &forked.survey()["messages"]["two_histories"];
    assert_says(said, "To keep nomad-1, at index 17: `-p lost=nomad-2,nomad-3 ");
    assert_says(said, "To keep nomad-2, at index 12: `-p lost=nomad-1,nomad-3 ");
}

#[test]
fn dropped_vault_is_not_behind() {
    let dropped = |log: &mut Json| {
        log["servers"].as_array_mut().unwrap().pop();
        log["since"] = 49.into();
    };
    let now =
        Recording::of("vault", "crash").change("vault-1", "raft_log", dropped).change("vault-2", "raft_log", dropped);
    let found = now.change("vault-3", "last_exit", |exit| *exit = json!({})).survey();
    assert_eq!(found["at_risk"]["join"], json!(["vault-3"]));
    assert_says(&found["messages"]["stale"], "To keep them instead");
}

#[test]
fn wiped_leader_outgrows_nobody() {
    let member = |id: &str, address: &str| json!({ "id": id, "address": address, "voter": true });
    let old = json!({ "term": 2, "index": 30, "servers": [member("A", "a"), member("B", "b"), member("C", "c")] });
    let servers = json!([
        { "name": "a", "id": "new", "address": "a", "state": "running", "leader": "a", "serves": "ok",
          "log": { "term": 2, "index": 90, "servers": [member("new", "a")] } },
        { "name": "b", "id": "B", "address": "b", "state": "stopped", "log": old },
        { "name": "c", "id": "C", "address": "c", "state": "stopped", "log": old },
    ]);
    let advice = advise_json(json!({ "servers": servers })).unwrap();
    assert_eq!(json!([advice["causes"]["newer_data"], advice["next"]]), json!([["b", "c"], null]));
}

#[test]
fn wrong_peers_file_is_no_second_history() {
    let member = |id: &str, address: &str| json!({ "id": id, "address": address, "voter": true });
    let advice = |index: u64, states: [&str; 2], leader: Option<&str>| {
        let old = json!({ "term": 2, "index": 30, "servers": [member("A", "a"), member("B", "b"), member("C", "c")] });
        let servers = json!([
            { "name": "a", "id": "A", "address": "a", "state": "running", "leader": leader,
              "log": { "term": 2, "index": index, "servers": [member("wrong", "a")] } },
            { "name": "b", "id": "B", "address": "b", "state": states[0], "leader": leader, "log": old },
            { "name": "c", "id": "C", "address": "c", "state": states[1], "leader": leader, "log": old },
        ]);
        advise_json(json!({ "servers": servers })).unwrap()
    };
    for (index, kept, other) in [(35, "a", "b"), (30, "b", "a"), (25, "b", "a")] {
        let force = &advice(index, ["stopped", "silent"], None)["force"];
        assert_eq!(json!([force["hosts"], force["loses"]]), json!([[kept], [other, "c"]]), "{index}");
    }
    let replaced = |last| advice(31, ["running", last], Some("b"))["replace"]["hosts"].take();
    assert_eq!(["running", "silent"].map(replaced), [json!(["a"]), json!([])]);
}

#[test]
fn other_keys_are_not_healthy() {
    let survey = |digests: [&str; 3]| {
        let add = |all: Recording, (host, digest)| {
            all.add(host, "keys.sh 12", &printed(digest)).add(host, "settle.sh", &printed(""))
        };
        ["consul-1", "consul-2", "consul-3"]
            .into_iter()
            .zip(digests)
            .fold(Recording::of("consul", "healthy"), add)
            .survey()
    };
    assert_eq!(survey(["7", "7", "7"])["state"], "healthy");
    let found = survey(["8", "7", "7"]);
    assert_eq!(json!([found["state"], found["causes"]["diverged"]]), json!(["degraded", ["consul-1"]]));
    let is_tie = |found: Json| found["messages"]["diverged"].as_str().unwrap().contains("No majority");
    assert_eq!([found, survey(["8", "7", "6"])].map(is_tie), [false, true]);
}

#[test]
fn unconfirmed_difference_is_shown() {
    let add = |all: Recording, (host, digest)| all.add(host, "keys.sh 12", &printed(digest));
    let digests = [("consul-1", "8"), ("consul-2", "7"), ("consul-3", "7")];
    let found = digests.into_iter().fold(Recording::of("consul", "healthy"), add).survey();
    assert!(found.to_string().contains("data not compared: it seemed to differ"), "{found}");
}

#[test]
fn corrupt_tail_is_not_taken_for_compared() {
    let corrupt = json!({ "state": "damaged", "damage": "raft.db is corrupt in entry 9" });
    let found = Recording::of("nomad", "stopped").like("nomad-3", r#""tail":true"#, &corrupt).survey();
    assert_eq!([&found["are"]["damaged"][0], &found["table"][2]["why"]], ["nomad-3", "raft.db is corrupt in entry 9"]);
}

#[test]
fn spoilt_entry_holds_the_start() {
    let with = |last: Json| {
        let asked = json!({ "raft_log": { "path": "/var/lib/nomad/server/raft", "checksums": true, "tail": true } })
            .to_string();
        let usual = json!({ "term": 2, "index": 15, "crc": [5, 6, 7] });
        let logs = [("nomad-1", usual.clone()), ("nomad-2", usual), ("nomad-3", last)];
        let add = |all: Recording, (host, sums)| all.add(host, &asked, &json!({ "checksums": [sums] }));
        logs.into_iter().fold(Recording::of("nomad", "stopped"), add)
    };
    let survey = |last| with(last).survey();
    let may_start = |crc: u32| {
        let mut all = with(json!({ "term": 2, "index": 16, "crc": [crc] }));
        let params = json!({ "named": ["nomad-1", "nomad-2", "nomad-3"] });
        all.before = all.inspect(Some("ask"), params.clone());
        all.before["safe"] == true && all.inspect(Some("start"), params)["safe"] == true
    };
    assert_eq!([6, 9].map(may_start), [true, false]);
    assert_eq!(survey(json!({ "term": 2, "index": 16, "crc": [6, 7] }))["next"], "start");
    assert_eq!(survey(json!({ "term": 1, "index": 16, "crc": [9] }))["next"], "start");
    let found = survey(json!({ "term": 2, "index": 16, "crc": [9, 7] }));
    assert_eq!(found["next"], Json::Null);
    let said = found["messages"]["two_histories"].as_str().unwrap();
    assert!(said.contains("the wrong copy is that of nomad-3"), "{said}");
    let lost = json!({ "lost": ["nomad-2", "nomad-3"] });
    let forced = with(json!({ "term": 2, "index": 16, "crc": [9] })).inspect(Some("force"), lost);
    assert_says(&forced["forced"]["question"], "entry 16 of term 2: nomad-1, nomad-2 against nomad-3");
    let why = [0, 2].map(|row| &found["table"][row]["why"]);
    assert_eq!(why, ["it agrees with nomad-2", "its entry 16 of term 2 differs"]);
}

#[test]
fn failed_comparison_is_shown() {
    let why = |recording: Recording| recording.survey()["table"][0]["why"].take();
    let large = json!({ "exit": 3, "stdout": "", "stderr": "" });
    assert_eq!(
        why(Recording::of("consul", "crash-loop").add("consul-1", "keys.sh 31", &large)),
        "data not compared: the store is too large"
    );
    let asked =
        json!({ "raft_log": { "path": "/var/lib/nomad/server/raft", "checksums": true, "tail": true } }).to_string();
    let unread = Recording::of("nomad", "stopped").add("nomad-1", &asked, &json!({ "error": "I/O error" }));
    let found = unread.inspect(Some("force"), json!({ "lost": ["nomad-2", "nomad-3"] }));
    assert_says(&found["forced"]["question"], "nomad-1: entries not compared: I/O error.");
    assert_eq!(why(unread), "entries not compared: I/O error");
}

/// A server that gives a letter of `digests` each time that it is asked.
struct Changing {
    digests: &'static str,
    applied: u64,
    asked: AtomicUsize,
}

impl Asker for Changing {
    fn ask<'a>(&'a self, question: &'a HostQuestion<'a>, _: &'a RequestOptions) -> BoxFuture<'a, HostAnswer<Json>> {
        let answer = match question {
            HostQuestion::Program(_) => printed(&self.digests[self.asked.fetch_add(1, Relaxed)..][..1]),
            _ => printed(&json!({ "term": 2, "index": 20, "applied": self.applied }).to_string()),
        };
        Box::pin(async { Ok(answer) })
    }
}

#[test]
fn writes_and_lag_are_no_difference() {
    let differs = |digests, applied| {
        let servers =
            [("bbb", 20), (digests, applied)].map(|(digests, applied)| Changing { digests, applied, asked: 0.into() });
        let hosts = [InspectedHost::new("a", "", Some(&servers[0])), InspectedHost::new("b", "", Some(&servers[1]))];
        let reading = |name| json!({ "name": name, "state": "running", "serves": "ok", "log": { "applied": 9 } });
        let mut readings: [ServerReading; 2] = ["a", "b"].map(|name| typed(reading(name)).unwrap());
        let digests =
            DigestQuestions { stats: "", up_to: |host, _| Box::pin(async { host.program(&["digest"]).await?.text() }) };
        digests.compare(&hosts, &mut readings).now_or_never().unwrap();
        (readings[0].marks != readings[1].marks, readings[1].uncompared.is_some())
    };
    assert_eq!([differs("aaa", 20), differs("b", 20)], [(true, false), (false, false)]);
    // the server that is left out says so
    for (digests, applied) in [("ab", 20), ("aab", 20), ("aac", 20), ("aaa", 19)] {
        assert_eq!(differs(digests, applied), (false, true), "{digests} at {applied}");
    }
}

#[test]
fn log_store_settings_count() {
    let causes = |key: &str, value: &str| {
        Recording::of("consul", "mended")
            .change("consul-3", "settings", |answer| answer["values"][key] = value.into())
            .change("consul-3", "raft_log", |answer| answer["store"] = "wal".into())
            .change("consul-3", "raft.db", |answer| answer["size_bytes"] = 0.into())
            .change("consul-3", "wal-meta.db", |answer| answer["size_bytes"] = 1.into())
            .change("consul-3", "volume", |answer| answer["free_bytes"] = (100 << 20).into())
            .survey()["each"]["consul-3"]["cause"]
            .take()
    };
    assert_eq!([causes("log_store", "boltdb"), causes("segment_mb", "128")], ["log_store", "disk_full"]);
    assert_eq!(causes("log_store", "wal"), Json::Null);
}

#[test]
fn unwritten_node_id_is_no_damage() {
    let damaged = |why: &str| {
        Recording::of("consul", "crash-loop")
            .change("consul-3", "node-id", |answer| answer["value"] = "".into())
            .change("consul-3", "last_exit", |answer| {
                answer["reason"] = format!("failed to setup node ID: {why}").into();
            })
            .survey()["are"]["damaged"]
            .take()
    };
    assert_eq!(
        ["uuid string is wrong length", "failed to write NodeID to disk"].map(damaged),
        [json!(["consul-3"]), json!([])]
    );
}

#[test]
fn restore_warns_of_an_unread_join_list() {
    // the recording lacks that answer
    let found = Recording::of("nomad", "stopped").inspect(Some("restore"), json!({})).to_string();
    assert!(found.contains("The join list of nomad-1 was not read"), "{found}");
}

//! etcd 3.5.16. In `lost`, etcd-1 runs without a leader, etcd-2 is off, and the files of etcd-3 are damaged.

use serde_json::{Value as Json, json};

use super::recording::Recording;

fn healthy() -> Recording {
    Recording::of("etcd", "healthy")
}

fn lost() -> Recording {
    let help = json!({ "exit": 0, "stdout": "--data-dir --bump-revision", "stderr": "" });
    let add = |all: Recording, host| all.add(host, "snapshot restore --help", &help);
    ["etcd-1", "etcd-3"].into_iter().fold(Recording::of("etcd", "lost"), add)
}

/// Changes a field of the JSON that a script prints.
pub fn printing(key: &str, value: Json) -> impl Fn(&mut Json) {
    move |answer| {
        let mut printed: Json = serde_json::from_str(answer["stdout"].as_str().unwrap()).unwrap();
        printed[key] = value.clone();
        answer["stdout"] = printed.to_string().into();
    }
}

/// Gives etcd-3 of `lost` its sound copy back.
fn with_two_copies() -> Recording {
    let disk = healthy().survey()["each"]["etcd-3"]["disk"].take();
    lost().change("etcd-3", "etcd_log", |answer| *answer = disk.clone())
}

/// The duty for etcd-3, after etcd-1 has become a cluster of its own.
fn fence(change: impl Fn(&mut Json)) -> Json {
    let mut before = lost().inspect(Some("force"), json!({}));
    before["targets"]["known"] = json!(["etcd-1"]);
    let alone = json!([{ "id": "1", "name": "etcd-1", "urls": ["http://10.66.0.11:2380"] }]);
    let mut now = with_two_copies()
        .change("etcd-1", "etcd_log", |answer| (answer["cluster"], answer["member"]) = (json!("new"), json!("1")))
        .change("etcd-3", "etcd_log", change);
    for (key, value) in [("works", json!(true)), ("serves", json!("ok")), ("leader", json!("1")), ("members", alone)] {
        now = now.change("etcd-1", "state.sh", printing(key, value));
    }
    for host in ["etcd-1", "etcd-3"] {
        let asked = "reach.sh 3 10.66.0.11:2380 10.66.0.12:2380 10.66.0.13:2380 10.66.0.11:2379";
        now = now.add(host, asked, &json!({ "exit": 0, "stdout": "{}", "stderr": "" }));
    }
    (now.before, now.context.subject) = (before, Some("etcd-3".into()));
    now.inspect(Some("fence"), json!({}))
}

#[test]
fn alarm_is_an_outage() {
    assert_eq!(healthy().survey()["state"], "healthy");
    let found = healthy().change("etcd-2", "state.sh", printing("alarms", json!(["NOSPACE"]))).survey();
    assert_eq!(json!([found["state"], found["plan"]["over_quota"]]), json!(["outage", true]));
}

#[test]
fn health_needs_every_answer() {
    for question in ["settings", "tools.sh", "volume", "state.sh", "hashkv", "reach.sh"] {
        assert_ne!(
            healthy().change("etcd-2", question, |answer| *answer = Json::Null).survey()["state"],
            "healthy",
            "{question}"
        );
    }
}

#[test]
fn only_a_served_read_is_checked() {
    let found = |denied: bool, refusal: &str, params: Json| {
        let answer = |all: Recording, host: &String| {
            let all = all.change(host, "state.sh", printing("denied", json!(denied)));
            all.change(host, "state.sh", printing("refusal", json!(refusal)))
        };
        healthy().hosts().iter().fold(healthy(), answer).inspect(None, params)
    };
    let says = |text: &Json, words: &str| assert!(text.as_str().unwrap().contains(words), "{text}");
    let without = found(true, "", json!({}));
    assert_eq!(without["state"], "healthy");
    says(&without["summary"], "reads (no password)");
    let wrong = found(true, "authentication failed", json!({ "password": "x" }));
    assert_eq!(wrong["state"], "degraded");
    says(&wrong["messages"]["login"], "refuses the password that refloat was given: “authentication failed”");
    let broken = found(false, "invalid auth management", json!({ "password": "x" }));
    says(&broken["messages"]["requests_fail"], "invalid auth management");
}

#[test]
fn blocked_link_is_a_remark() {
    let found = healthy().change("etcd-1", "reach.sh", printing("silent", json!(["10.66.0.12:2380"]))).survey();
    let remarks = ["etcd-1 does not reach etcd-2 at 10.66.0.12:2380."];
    assert_eq!(json!([found["state"], found["remarks"]]), json!(["healthy", remarks]));
}

#[test]
fn timeouts_hide_nothing() {
    for (question, recording) in lost().with_each_timeout() {
        let found = recording.survey();
        assert!(found["state"] == "outage" || found["state"] == "unknown", "{question}");
        assert_eq!(json!([found["are"]["empty"], found["plan"]["no_data"]]), json!([[], false]), "{question}");
    }
}

#[test]
fn last_copy_is_forced() {
    assert_eq!(lost().survey()["plan"]["force"], true);
    let found = lost().inspect(Some("force"), json!({ "discard_data": true }));
    assert_eq!(json!([found["refusal"], found["targets"]["best"]]), json!(["", "etcd-1"]));
}

#[test]
fn partition_is_not_forced() {
    let cut = with_two_copies().change("etcd-1", "reach.sh", printing("silent", json!(["10.66.0.13:2380"])));
    let found = cut.survey();
    assert_eq!(json!([found["force"]["refused"], found["plan"]["force"]]), json!(["partition", false]));
    assert!(cut.inspect(Some("force"), json!({}))["refusal"].as_str().unwrap().contains("a majority has its data"));
    assert_eq!(cut.inspect(Some("force"), json!({ "lost": ["etcd-3"] }))["refusal"], "");
}

#[test]
fn newer_damaged_copy_is_kept() {
    let newer = lost().change("etcd-3", "etcd_log", |answer| (answer["term"], answer["index"]) = (json!(2), json!(99)));
    let found = newer.survey();
    assert_eq!(json!([found["force"]["refused"], found["plan"]["force"]]), json!(["damaged", false]));
    assert!(newer.inspect(Some("force"), json!({}))["refusal"].as_str().unwrap().contains("discard_data"));
}

#[test]
fn early_entry_tells_histories_apart() {
    let found = healthy().change("etcd-3", "etcd_log", |answer| answer["mark"] = json!("00")).survey();
    assert!(found["messages"]["two_histories"].as_str().unwrap().contains("etcd-3"));
}

#[test]
fn old_crash_counts() {
    let crash = json!({ "failed": true, "reason": "bad flag", "age_seconds": 60 });
    let found = with_two_copies().change("etcd-3", "last_exit", |answer| *answer = crash.clone()).survey();
    assert_eq!(json!([found["causes"]["crash"], found["plan"]["returning"]]), json!([["etcd-3"], []]));
}

#[test]
fn fence_names_its_loss() {
    let verdict = |found: Json| json!([found["refusal"], found["plan"]["due"], found["fence"]["loses"]]);
    assert_eq!(verdict(fence(|_| {})), json!(["", true, []]));
    assert_eq!(verdict(fence(|answer| answer["index"] = json!(99))), json!(["", true, ["etcd-3"]]));
    assert_eq!(verdict(fence(|answer| answer["mark"] = json!("00"))), json!(["", true, ["etcd-3"]]));
}

#[test]
fn fence_spares_others() {
    assert_eq!(fence(|answer| answer["cluster"] = json!("new"))["plan"]["due"], false);
    assert_eq!(fence(|answer| *answer = Json::Null)["safe"], false);
    let stranger = fence(|answer| (answer["cluster"], answer["members"]) = (json!("other"), json!([])));
    assert!(stranger["refusal"].as_str().unwrap().contains("does not know"));
}

#[test]
fn dropped_member_may_lose_writes() {
    let healthy = Recording::of("etcd", "healthy");
    assert_eq!(healthy.survey()["plan"]["replace_loses"], "");
    let old_id = |log: &mut Json| {
        *log = serde_json::from_str(&log.to_string().replace(log["member"].as_str().unwrap(), "abc")).unwrap();
    };
    let dropped = healthy
        .change("etcd-3", "etcd_log", old_id)
        .change("etcd-3", "state.sh", |answer| answer["stdout"] = "{}".into());
    let ports = "reach.sh 3 10.66.0.11:2380 10.66.0.12:2380 10.66.0.13:2380 10.66.0.11:2379 10.66.0.12:2379";
    let answer = json!({ "exit": 0, "stdout": "{}", "stderr": "" });
    let dropped = ["etcd-1", "etcd-2", "etcd-3"].iter().fold(dropped, |all, host| all.add(host, ports, &answer));
    assert_eq!(dropped.survey()["plan"]["replace_risks"], json!(["etcd-3"]));

    // its log ends at 9
    let removed_at = |index: u64| {
        let forced = |log: &mut Json| {
            (log["removed"], log["index"]) = (json!({ "abc": { "term": 2, "index": index } }), json!(20));
        };
        let found = dropped.clone().change("etcd-1", "etcd_log", forced).change("etcd-2", "etcd_log", forced).survey();
        found["plan"]["replace_risks"].clone()
    };
    assert_eq!([9, 10].map(removed_at), [json!(["etcd-3"]), json!([])]);
}

#[test]
fn sound_database_is_the_floor() {
    let with = |applied: u64| {
        lost()
            .change("etcd-3", "etcd_log", |answer| (answer["db"], answer["applied"]) = (json!(true), json!(applied)))
            .survey()
    };
    assert_eq!(with(2)["plan"]["force"], true);
    let found = with(500);
    assert_eq!(found["plan"]["force"], false);
    let said = found["messages"]["damaged"].as_str().unwrap();
    assert!(said.contains("-p backup_host=etcd-3 -p backup=/var/lib/etcd/default/member/snap/db"), "{said}");
}

#[test]
fn check_needs_every_member_until_the_outage() {
    let needs = |mut recording: Recording, is_check| {
        recording.context.is_check = is_check;
        recording.output(Some("force"), json!({})).needs.to_vec()
    };
    assert_eq!(needs(healthy().silent("etcd-2"), true), ["etcd-2"]);
    assert!(needs(healthy().silent("etcd-2"), false).is_empty());
    assert!(needs(lost(), true).is_empty());
}

#[test]
fn new_members_of_different_clusters_are_named() {
    let said = |ids: [&str; 3]| {
        let anew = |all: Recording, (host, id): (&str, &str)| {
            let empty = json!({ "state": "empty", "cluster": id, "term": 0, "index": 0, "members": [] });
            let mute = all.change(host, "state.sh", |answer| answer["stdout"] = "{}".into());
            let ports = json!({ "exit": 0, "stdout": "{}", "stderr": "" });
            mute.forget(host, "etcd_log").like(host, "etcd_log", &empty).like(host, "reach.sh", &ports)
        };
        let hosts = ["etcd-1", "etcd-2", "etcd-3"].into_iter().zip(ids);
        hosts.fold(healthy(), anew).survey()
    };
    let both = [["a1", "b2", "a1"], ["a1"; 3]].map(said);
    let [apart, alike] = both.each_ref().map(|found| found["messages"].to_string());
    assert!(apart.contains("with the IDs a1, b2") && !alike.contains("with the IDs"), "{apart}");
    assert_eq!(both.map(|found| found["plan"]["no_data"] == true), [false, true]);
}

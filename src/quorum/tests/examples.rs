//! Situations that have lost writes, and bad input, as a runbook passes them.

use refloat_quorum::advise_json;
use serde_json::{Value as Json, json};

fn log(term: u64, index: u64, voters: &[&str]) -> Json {
    let member = |name: &&str| json!({ "id": name, "address": format!("{name}:1"), "voter": true });
    json!({ "term": term, "index": index, "servers": voters.iter().map(member).collect::<Json>() })
}

fn server(name: &str, state: &str, log: &Json) -> Json {
    json!({ "name": name, "id": name, "address": format!("{name}:1"), "state": state, "log": log })
}

fn stopped(name: &str, term: u64, index: u64) -> Json {
    server(name, "stopped", &log(term, index, &["a", "b", "c"]))
}

fn led(name: &str, leader: &str, serves: &str, log: &Json) -> Json {
    let mut server = server(name, "running", log);
    (server["leader"], server["serves"]) = (leader.into(), serves.into());
    server
}

fn advice(servers: &[Json]) -> Json {
    advise_json(json!({ "servers": servers })).expect("advice")
}

#[test]
fn old_images_cannot_outvote_the_newest() {
    let start = &advice(&[stopped("a", 2, 5), stopped("b", 2, 5), stopped("c", 2, 9)])["start"];
    assert_eq!([&start["first"], &start["later"], &start["loses"]], [&json!(["a", "c"]), &json!(["b"]), &json!([])]);
}

#[test]
fn an_older_copy_waits_for_the_leader() {
    let start = &advice(&[stopped("a", 2, 5), stopped("b", 2, 9), stopped("c", 2, 9)])["start"];
    assert_eq!([&start["first"], &start["later"]], [&json!(["b", "c"]), &json!(["a"])]);
}

#[test]
fn a_full_disk_is_an_outage_once_it_lags() {
    let found = |index: u64| {
        let mut full = led("b", "a", "ok", &log(2, index, &["a", "b"]));
        full["full"] = true.into();
        let advice = advice(&[led("a", "a", "ok", &log(2, 9, &["a", "b"])), full]);
        json!([advice["state"], advice["causes"]["disk_full"], advice["causes"]["election"]])
    };
    assert_eq!([found(9), found(8)], [json!(["unknown", ["b"], []]), json!(["outage", ["b"], []])]);
}

#[test]
fn a_full_voter_with_a_forked_log_commits_nothing() {
    let mut ours = log(2, 2, &["a", "b", "c"]);
    let mut forked = log(1, 3, &["a", "b", "c"]);
    ours["terms"] = json!([{ "term": 1, "index": 1 }, { "term": 2, "index": 2 }]);
    (forked["terms"], forked["applied"]) = (json!([{ "term": 1, "index": 1 }]), 3.into());
    let mut full = led("a", "b", "ok", &forked);
    full["full"] = true.into();
    let state =
        |third| advice(&[full.clone(), led("b", "b", "ok", &ours), led("c", "b", third, &ours)])["state"].take();
    assert_eq!(["ok", "hung"].map(state), ["degraded", "outage"]);
}

#[test]
fn servers_join_a_leader_that_has_moved() {
    let mut moved = led("a", "a", "ok", &log(2, 9, &["a"]));
    moved["address"] = "elsewhere:1".into();
    let servers = [moved, server("b", "stopped", &json!({ "state": "empty" }))];
    let found = |votes: &str| {
        let advice = advise_json(json!({ "servers": servers, "moved_votes": votes })).expect("advice");
        json!([advice["readdress"]["hosts"], advice["join"]["hosts"], advice["causes"]["catching_up"]])
    };
    assert_eq!([found("always"), found("never")], [json!([["a"], ["b"], []]), json!([["a"], [], []])]);
}

#[test]
fn a_moved_voter_behind_the_snapshot_makes_no_majority() {
    let next = |snapshot: u64| {
        let mut newest = stopped("a", 2, 9);
        let mut moved = stopped("b", 2, 5);
        newest["log"]["snapshot"] = snapshot.into();
        moved["address"] = "elsewhere:1".into();
        let cluster = json!({ "servers": [newest, moved], "moved_votes": "with_unmoved" });
        advise_json(cluster).expect("advice")["next"].clone()
    };
    assert_eq!([next(5), next(6)], ["start", "force"]);
}

#[test]
fn a_start_warns_of_silent_members() {
    let start = |hosts: &[&str], voters: &[&str]| {
        let state = |name: &str| if name == "a" { "silent" } else { "stopped" };
        let servers: Vec<_> = hosts.iter().map(|name| server(name, state(name), &log(2, 9, voters))).collect();
        let mut start = advice(&servers)["start"].take();
        assert_eq!(start["loses"], json!([]));
        (start["silent"].take(), start["warning"].take())
    };
    let three = ["a", "b", "c"];
    let five = ["a", "b", "c", "d", "e"];
    let others = ["b", "c", "d"];
    let warning = json!("writes that only a may have, if another disk was restored from a backup or an image");
    assert_eq!(start(&three, &three), (json!(["a"]), warning.clone()));
    assert_eq!(start(&five, &five), (json!(["a"]), warning.clone()));
    // the disks of the others may be from before it joined
    assert_eq!(start(&five[..4], &others), (json!(["a"]), warning));
    // a member that the inventory lacks is named by its address
    assert_eq!(start(&others[..2], &others).0.as_array().map(Vec::len), Some(1));
}

#[test]
fn members_outside_the_inventory_count_in_the_summary() {
    let mut only = led("a", "a", "ok", &log(2, 9, &["a", "b", "c"]));
    only["ports"] = json!({ "open": ["b:1"], "silent": ["c:1"] });
    let summary = advice(&[only])["summary"].to_string();
    assert!(summary.contains("2 of 3 servers vote"), "{summary}");
}

#[test]
fn a_forced_quorum_warns_of_voters_outside_the_inventory() {
    assert_eq!(advice(&[stopped("a", 2, 9)])["force"]["warning"], "writes that only b:1, c:1 may have");
}

#[test]
fn an_empty_voter_is_stopped_first() {
    let empty = server("a", "running", &json!({ "state": "empty" }));
    let start = &advice(&[empty, stopped("b", 2, 5), stopped("c", 2, 9)])["start"];
    assert_eq!([&start["stop"], &start["first"]], [&json!(["a"]), &json!(["b", "c"])]);
}

#[test]
fn a_forced_copy_is_another_history() {
    let advice = advice(&[server("a", "stopped", &log(7, 20, &["a"])), stopped("b", 8, 9), stopped("c", 8, 9)]);
    assert_eq!([&advice["next"], &advice["causes"]["two_histories"]], [&Json::Null, &json!(["a"])]);
}

#[test]
fn election_by_a_wiped_voter_is_another_history() {
    let found = |id: &str, lost: Json| {
        let mut wiped = server("a", "running", &log(8, 23, &["b", "c"]));
        wiped["id"] = id.into();
        let servers = [wiped, stopped("b", 2, 27), server("c", "running", &log(8, 27, &["b", "c"]))];
        let advice = advise_json(json!({ "servers": servers, "lost": lost })).expect("advice");
        json!([advice["next"], advice["causes"]["two_histories"]])
    };
    assert_eq!(found("new", Json::Null), json!([null, ["b"]]));
    assert_eq!(
        [found("new", json!(["a", "c"])), found("new", json!(["a", "b"]))],
        [0; 2].map(|_| json!(["force", []]))
    );
    assert_eq!(found("a", Json::Null), json!(["start", []]));
}

#[test]
fn another_datacenter_is_not_fenced() {
    let mut other = led("x", "x", "ok", &log(9, 99, &["x"]));
    other["role"] = "outsider".into();
    let servers = [led("a", "a", "ok", &log(3, 9, &["a"])), stopped("b", 2, 5), other];
    let advice = advise_json(json!({ "servers": servers, "lost": ["b", "x"] })).expect("advice");
    assert_eq!(advice["fence"]["hosts"], json!(["b"]));
}

#[test]
fn a_fence_tells_of_later_writes() {
    let old = log(3, 8, &["a", "b", "c"]);
    let servers = [led("a", "a", "ok", &log(3, 9, &["a"])), led("b", "b", "ok", &old), led("c", "b", "ok", &old)];
    let duty = json!({ "servers": servers, "lost": ["b", "c"], "recovered_at": { "term": 2, "index": 5 } });
    assert_eq!(advise_json(duty).expect("advice")["fence"]["loses"], json!(["b", "c"]));
}

#[test]
fn follower_with_its_old_log_has_written() {
    let loses = |term, index| {
        let servers = [led("a", "a", "ok", &log(28, 68, &["a"])), led("b", "a", "ok", &log(term, index, &["a"]))];
        let duty = json!({ "servers": servers, "lost": ["b"], "recovered_at": { "term": 2, "index": 22 } });
        advise_json(duty).expect("advice")["fence"]["loses"].take()
    };
    assert_eq!([loses(2, 130), loses(28, 60)], [json!(["b"]), json!([])]);
}

#[test]
fn fence_tells_of_a_spoilt_entry() {
    let fence = |term, index, crc: &[u32]| {
        let mut returned = stopped("b", 2, 8);
        returned["checksums"] = json!([{ "term": term, "index": index, "crc": crc }]);
        let duty = json!({
            "servers": [led("a", "a", "ok", &log(4, 20, &["a"])), returned],
            "lost": ["b"],
            "recovered_at": { "term": 3, "index": 9 },
            "recovered_checksums": [{ "term": 2, "index": 5, "crc": [5, 6, 7] }, { "term": 3, "index": 8, "crc": [0, 9] }],
        });
        let fence = advise_json(duty).expect("advice")["fence"].take();
        assert_eq!(fence["loses"], fence["differ"]);
        fence["differ"] == json!(["b"])
    };
    assert!(fence(2, 4, &[4, 5, 66, 7]) && fence(2, 7, &[77, 8]));
    // entry 8 of term 2 was never committed
    assert!(!fence(2, 4, &[4, 5, 6, 7, 8]) && !fence(2, 6, &[6]) && !fence(2, 1, &[1]) && !fence(2, u64::MAX, &[1]));
}

#[test]
fn wiped_voters_may_have_had_writes() {
    let wiped = |name| server(name, "stopped", &json!({ "state": "empty" }));
    let force = &advice(&[wiped("a"), wiped("b"), stopped("c", 2, 9)])["force"];
    assert_eq!([&force["first"], &force["loses"], &force["gives_up"]], [&json!(["c"]), &json!(["a", "b"]), &json!([])]);
}

#[test]
fn the_only_writer_is_not_fenced() {
    let old = log(2, 4, &["a", "b", "c"]);
    let mut full = led("b", "a", "ok", &old);
    full["full"] = true.into();
    for ours in [old, Json::Null] {
        let servers = [led("a", "a", "ok", &ours), full.clone(), led("c", "c", "ok", &log(1, 1, &["c"]))];
        let advice = advise_json(json!({ "servers": servers, "lost": ["b", "c"] })).expect("advice");
        assert_eq!(advice["fence"]["refused"], "no_leader");
    }
}

#[test]
fn a_chosen_start_makes_no_second_leader() {
    let old = log(1, 2, &["a", "b", "c", "d", "e"]);
    let mut servers = vec![server("a", "stopped", &log(2, 4, &["a", "b"])), server("b", "hung", &old)];
    servers.extend([server("c", "stopped", &old), server("d", "running", &old), server("e", "running", &old)]);
    let advice = advise_json(json!({ "servers": servers, "only": ["a", "c"] })).expect("advice");
    assert_eq!(advice["start"]["hosts"], json!([]));
}

#[test]
fn silent_server_has_no_other_cause() {
    let silent = json!({ "name": "b", "state": "silent", "obstacle": "crash", "full": true });
    let causes = advice(&[stopped("a", 2, 9), silent, stopped("c", 2, 9)])["causes"].take();
    assert_eq!([&causes["crash"], &causes["disk_full"]], [&json!([]); 2]);
}

#[test]
fn start_warns_of_an_outgrown_copy() {
    let mut ours = log(3, 109, &["a", "b", "c"]);
    ours["terms"] = json!([{ "term": 2, "index": 4 }, { "term": 3, "index": 80 }]);
    let loses = |index| {
        let servers = [led("a", "a", "ok", &ours), led("b", "a", "ok", &ours), stopped("c", 2, index)];
        advice(&servers)["start"]["loses"].take()
    };
    assert_eq!([loses(3), loses(79), loses(80)], [json!([]), json!([]), json!(["c"])]);
    ours["terms"] = json!([{ "term": 3, "index": 80 }]);
    let unproven = advice(&[led("a", "a", "ok", &ours), led("b", "a", "ok", &ours), stopped("c", 2, 79)]);
    assert_eq!(unproven["start"]["loses"], json!(["c"]));
}

#[test]
fn outgrown_commits_are_newer_data() {
    let mut ours = log(4, 109, &["a", "b", "c"]);
    ours["terms"] = json!([{ "term": 2, "index": 4 }, { "term": 3, "index": 80 }, { "term": 4, "index": 100 }]);
    let newer = |applied: u64| {
        let mut old = stopped("c", 2, 91);
        old["log"]["applied"] = applied.into();
        advice(&[led("a", "a", "ok", &ours), led("b", "a", "ok", &ours), old])["causes"]["newer_data"].take()
    };
    assert_eq!([newer(79), newer(80)], [json!([]), json!(["c"])]);
}

#[test]
fn hanging_requests_are_an_outage() {
    let state = |serves| advice(&["a", "b", "c"].map(|name| led(name, "a", serves, &log(2, 5, &["a", "b", "c"]))));
    assert_eq!([&state("ok")["state"], &state("hung")["state"]], ["healthy", "outage"]);
}

#[test]
fn hanging_follower_does_not_speak_for_leader() {
    let servers = [
        led("a", "a", "ok", &Json::Null),
        led("b", "a", "ok", &log(1, 2, &["a", "b"])),
        led("c", "a", "hung", &log(2, 3, &["c"])),
    ];
    assert_eq!(advice(&servers)["newest"], "b");
}

#[test]
fn bad_input_is_named() {
    let one = stopped("a", 1, 1);
    for (input, reason) in [
        (json!({ "servers": [one, one] }), "two servers named a"),
        (json!({ "servers": [one], "lost": ["z"] }), "no reading of z"),
        (json!({ "servers": [{ "name": "a", "state": "asleep" }] }), "asleep"),
        (json!({ "servers": [{ "name": "", "state": "silent" }] }), "`name`"),
        (json!({ "hosts": [] }), "`hosts`"),
    ] {
        let error = advise_json(input).expect_err(reason).to_string();
        assert!(error.contains(reason), "{error}");
    }
}

#[test]
fn rolled_back_survivor_is_not_forced() {
    let found = |term, index, lost: Json| {
        let mut survivor = stopped("a", term, index);
        survivor["noted"] = json!({ "term": 2, "index": 9 });
        let servers = [survivor, json!({ "name": "b", "state": "silent" }), json!({ "name": "c", "state": "silent" })];
        let advice = advise_json(json!({ "servers": servers, "lost": lost })).expect("advice");
        json!([advice["force"]["hosts"], advice["causes"]["rolled_back"]])
    };
    for lost in [Json::Null, json!(["b", "c"])] {
        assert_eq!(found(2, 8, lost.clone()), json!([[], ["a"]]));
        assert_eq!(found(2, 9, lost.clone()), json!([["a"], []]));
        assert_eq!(found(3, 5, lost), json!([["a"], []]));
    }
}

#[test]
fn unread_note_is_not_none() {
    for note in [json!("unread"), json!({}), json!({ "term": "x", "index": 3 })] {
        let mut survivor = stopped("a", 2, 9);
        survivor["noted"] = note;
        let advice = advice(&[survivor, json!({ "name": "b", "state": "silent" })]);
        assert_eq!([&advice["force"]["hosts"], &advice["causes"]["unread_note"]], [&json!([]), &json!(["a"])]);
    }
}

#[test]
fn follower_of_hung_leader_is_not_added() {
    let old = log(1, 2, &["a", "b", "c"]);
    let advice =
        advice(&[led("a", "a", "ok", &log(2, 3, &["a"])), server("b", "hung", &old), led("c", "b", "hung", &old)]);
    assert_eq!([&advice["next"], &advice["causes"]["no_answer"]], [&Json::Null, &json!(["b"])]);
}

#[test]
fn overrun_survivor_has_newer_data() {
    let mut theirs = log(5, 199, &["a", "b", "c"]);
    let mut forced = log(3, 35, &["a"]);
    theirs["terms"] = json!([{ "term": 2, "index": 2 }, { "term": 4, "index": 19 }, { "term": 5, "index": 28 }]);
    let mut found = |applied: u64| {
        forced["applied"] = applied.into();
        let advice =
            advice(&[led("a", "c", "ok", &forced), led("b", "c", "ok", &theirs), led("c", "c", "ok", &theirs)]);
        json!([advice["state"], advice["causes"]["newer_data"], advice["next"]])
    };
    assert_eq!(found(35), json!(["degraded", ["a"], null]));
    // Raft replaces entries that were not committed
    assert_eq!(found(18)[1], json!([]));
}

fn with_snapshot(name: &str, index: u64) -> Json {
    server(name, "stopped", &json!({ "state": "damaged", "applied": index }))
}

#[test]
fn newer_snapshot_beside_a_damaged_log_stops_a_force() {
    let found = |index| {
        let advice = advice(&[with_snapshot("a", index), with_snapshot("b", 3), stopped("c", 2, 31)]);
        json!([advice["force"]["refused"], advice["causes"]["damaged"]])
    };
    assert_eq!(found(32), json!(["damaged", ["a"]]));
    assert_eq!(found(31), json!([null, []]));
}

#[test]
fn snapshot_beside_a_damaged_log_is_data() {
    let found = |index| {
        let advice = advice(&[with_snapshot("a", index)]);
        json!([advice["causes"]["damaged"], advice["causes"]["no_data"]])
    };
    assert_eq!(found(52), json!([["a"], []]));
    assert_eq!(found(0), json!([[], ["a"]]));
}

#[test]
fn equal_copy_of_a_lone_voter_is_no_second_history() {
    let same = log(1, 1, &["a"]);
    let found = advice(&[server("a", "hung", &same), server("b", "running", &same)]);
    assert_eq!([&found["are"]["ahead"], &found["causes"]["two_histories"]], [&json!([]), &json!([])]);
}

#[test]
fn one_way_link_beside_a_full_disk_is_no_proved_outage() {
    let same = log(1, 1, &["a", "b", "c"]);
    let mut cut = led("a", "c", "hung", &same);
    let mut full = led("b", "c", "hung", &same);
    (cut["ports"], full["full"]) = (json!({ "silent": ["c:1"] }), true.into());
    assert_eq!(advice(&[cut, full, led("c", "c", "ok", &same)])["state"], "unknown");
}

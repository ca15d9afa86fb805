//! The recordings are described in `tests/postgres.rs`.

use serde_json::{Value as Json, json};

use super::{Scene, assert_lists_are_exact};
use crate::patroni::PatroniScene;
use crate::postgres::{FIRST, SECOND, THIRD, prepend, printed, replace, without_wal};
use crate::recording::Recording;

#[test]
fn listed_refusals_are_provoked() {
    assert_lists_are_exact("postgres", &scenes());
}

pub fn scenes() -> Vec<Scene> {
    let twins = with_or_without_patroni().into_iter().map(|(cluster, params)| (under_patroni(cluster), params));
    [with_or_without_patroni(), twins.collect(), without_patroni(), with_patroni(), after_failover()].concat()
}

fn with_or_without_patroni() -> Vec<Scene> {
    let stranger = printed("name=postgres_3\nhosts=db\nupstream=db\nanswers=yes");
    let fed_by_stranger = recorded("stopped").change(THIRD, "login.sh", |said| *said = stranger.clone());
    let bad_disks = [FIRST, THIRD].into_iter().fold(recorded("stopped"), |cluster, host| {
        cluster.change(host, "volume", set("full", true)).change(host, "volume", set("writable", false))
    });
    let unmounted = recorded("stopped").change(FIRST, "volume", set("unmounted", "/var/lib")).change(
        THIRD,
        "files.sh",
        prepend("synchronous_standby_names=postgres_1,postgres_2,db_4"),
    );
    let two_clusters = recorded("healthy").change(THIRD, "files.sh", replace("identifier=", "identifier=1"));
    let overtaken = recorded("healthy").change(FIRST, "live.sh", live("overtaken_by", json!(["postgres_3"])));
    let newer_primary = recorded("stopped").change(FIRST, "wal.sh", replace("lsn: 0/009", "lsn: 0/00A")).like(
        FIRST,
        "wal.sh -n 1",
        &printed(""),
    );
    let other_commit = recorded("stopped").change(FIRST, "wal.sh", replace("02:02:58", "02:02:59"));
    vec![
        (two_clusters, json!({ "server": [SECOND], "required": true })),
        (overtaken, json!({ "server": [FIRST] })),
        (fed_by_stranger, json!({ "primary": [THIRD] })),
        (bad_disks, json!({ "server": [THIRD] })),
        (unmounted, json!({ "server": [FIRST] })),
        (recorded("stopped").without(THIRD), json!({})),
        (newer_primary, json!({})),
        (other_commit, json!({})),
        (stop(recorded("reset"), FIRST), json!({ "server": [SECOND] })),
    ]
}

fn without_patroni() -> Vec<Scene> {
    let restoring = recorded("healthy").change(FIRST, "files.sh", prepend("has=recovery.signal")).change(
        THIRD,
        "host.sh",
        |said| *said = Json::Null,
    );
    let unbound = |name| {
        let cluster = recorded(name).change(FIRST, "live.sh", replace("listen_addresses=*", "listen_addresses=db"));
        cluster.like(FIRST, "unbound.sh", &printed("unbound=10.0.0.9"))
    };
    let blocked = || recorded("stopped").change(THIRD, "live.sh", live("blocked", json!(true)));
    let queue = json!({ "sessions": 5, "seconds": 40, "blocker": { "pid": 7 } });
    let lock_queue = recorded("healthy").change(FIRST, "live.sh", live("lock_queue", queue));
    let stopped_witness = stop(recorded("healthy"), SECOND)
        .change(FIRST, "files.sh", prepend("synchronous_standby_names=postgres_2"))
        .change(FIRST, "live.sh", live("senders", json!(["postgres_3"])));
    let wal_unread = stop(recorded("healthy"), SECOND)
        .change(FIRST, "wal.sh", replace("lsn: 0/00902738", "lsn: 0/00902770"))
        .like(FIRST, "wal.sh -n 1", &printed("error=Permission denied"));
    let cannot_copy = recorded("forked").change(SECOND, "files.sh", prepend("lacks=pg_basebackup")).change(
        SECOND,
        "login.sh try",
        prepend("refusal=wrong password"),
    );
    let mut checked = recorded("healthy").change(THIRD, "volume", set("writable", false));
    checked.context.is_check = true;
    vec![
        (restoring, json!({})),
        (without_wal("").silent(THIRD), json!({})),
        (recorded("healthy").silent(FIRST).silent(SECOND).silent(THIRD), json!({})),
        (without_certificate(unbound("reset"), FIRST), json!({ "required": true })),
        (with_late_check(unbound("healthy"), FIRST), json!({})),
        (without_certificate(blocked(), THIRD), json!({})),
        (with_late_check(blocked(), THIRD), json!({})),
        (lock_queue, json!({ "pid": 8 })),
        (stopped_witness, json!({})),
        (wal_unread, json!({ "server": [SECOND] })),
        (cannot_copy, json!({ "server": [SECOND] })),
        (checked, json!({})),
    ]
}

fn with_patroni() -> Vec<Scene> {
    let no_store = json!({ "lines": ["ERROR: Error communicating with DCS"] });
    let mixed = patroni(recorded("healthy"), FIRST, true)
        .like(FIRST, r#"{"last_exit":{"service":"patroni""#, &no_store)
        .change(FIRST, "live.sh", |said| *said = printed("ready=yes"))
        .change(SECOND, "files.sh", prepend("needs=pg_waldump"));
    let resting = |host| patroni(under_patroni(recorded("stopped")), host, false);
    let members = json!({ "members": [{ "name": THIRD, "host": "10.66.0.13", "role": "leader" }] });
    let paused = resting(FIRST).change(THIRD, "files.sh", prepend("patroni=paused")).like(
        THIRD,
        "8008/cluster",
        &json!({ "status": 200, "body": members.to_string() }),
    );
    let ruled = [PatroniScene::leaderless(1), PatroniScene::standby_cluster(), PatroniScene::newest_is_barred()];
    let clusters = [mixed, resting(THIRD).silent(FIRST), resting(SECOND), paused];
    clusters.into_iter().chain(ruled.iter().map(PatroniScene::played)).map(|cluster| (cluster, json!({}))).collect()
}

/// The first server returns, after a failover in `stopped` has chosen the third.
fn after_failover() -> Vec<Scene> {
    let forked = |script, old, new| recorded("forked").change(FIRST, script, replace(old, new));
    let writing = forked("wal.sh", "lsn: 0/009", "lsn: 0/00A").change(FIRST, "files.sh", prepend("pid=132"));
    let clusters = [
        recorded("healthy"),
        recorded("reset"),
        recorded("forked").silent(FIRST),
        recorded("forked").change(FIRST, "files.sh", prepend("has=recovery.signal")),
        forked("wal.sh", "scan=00000001", "scan=00000003"),
        stop(forked("wal.sh", "scan=00000001", "scan=00000002"), THIRD),
        stop(writing.like(FIRST, "live.sh", &printed("recovery=f")), THIRD),
    ];
    let before = recorded("stopped").inspect(Some("failover"), json!({ "primary": [FIRST] }));
    let scene = |mut cluster: Recording| {
        cluster.before = before.clone();
        cluster.context.subject = Some(FIRST.to_owned());
        (cluster, json!({}))
    };
    clusters.map(scene).into()
}

fn recorded(name: &str) -> Recording {
    Recording::of("postgres", name).ready_for_run()
}

fn set(key: &str, value: impl Into<Json> + Clone) -> impl Fn(&mut Json) {
    move |answer| answer[key] = value.clone().into()
}

/// Changes what a server that runs says about itself.
fn live(key: &str, value: Json) -> impl Fn(&mut Json) {
    move |answer| {
        let (before, state) = answer["stdout"].as_str().unwrap().split_once("live=").unwrap();
        let mut state: Json = serde_json::from_str(state).unwrap();
        state[key] = value.clone();
        answer["stdout"] = format!("{before}live={state}").into();
    }
}

fn stop(cluster: Recording, host: &str) -> Recording {
    cluster.change(host, "files.sh", replace("\npid=", "\nformer_pid="))
}

fn without_certificate(cluster: Recording, host: &str) -> Recording {
    cluster.like(host, "absent.sh", &printed("/etc/server.crt"))
}

fn with_late_check(cluster: Recording, host: &str) -> Recording {
    let asked = "absent.sh /etc/postgresql/15/shop/server.crt";
    cluster.add(host, asked, &Json::Null).change(host, asked, |said| *said = Json::Null)
}

fn patroni(cluster: Recording, host: &str, runs: bool) -> Recording {
    let data = "/var/lib/postgresql/15/main";
    let settings = json!({ "launch": { "running": runs }, "values": { "data": data, "name": host, "api": ":8008" } });
    cluster.change(host, "host.sh", prepend("patroni=/etc/patroni.yml")).like(host, r#"settings "patroni""#, &settings)
}

fn under_patroni(cluster: Recording) -> Recording {
    cluster.hosts().iter().fold(cluster, |cluster, host| patroni(cluster, host, true))
}

//! Patroni's rules. The answers of its API have the form of Patroni 3.0.2, and are added to recordings of PostgreSQL.

use serde_json::{Value as Json, json};

use super::postgres::{FIRST, SECOND, THIRD, prepend, printed, replace, says};
use super::recording::Recording;

const NOW: u64 = 1_800_000_000;

/// A cluster under Patroni, as its APIs describe it.
#[derive(Clone)]
pub struct PatroniScene {
    pub recording: Recording,
    config: Json,
    /// The keys of `/patroni` and of `/cluster` for each member.
    members: Json,
    without_store: Vec<&'static str>,
    /// The settings that name the store.
    store: Json,
}

impl PatroniScene {
    /// The first server leads.
    pub fn healthy() -> Self {
        let member = |role| json!({ "role": role, "state": "running", "lag": 0, "dcs_last_seen": NOW });
        Self {
            recording: Recording::of("postgres", "healthy").ready_for_run(),
            config: json!({ "ttl": 20, "loop_wait": "2" }),
            members: json!({ FIRST: member("leader"), SECOND: member("replica"), THIRD: member("replica") }),
            without_store: Vec::new(),
            store: json!({ "etcd": ["e"] }),
        }
    }

    /// The first server is gone, and still has the lock.
    fn locked() -> Self {
        let mut scene = Self::healthy();
        scene.recording = scene.recording.silent(FIRST);
        scene
            .standbys_answer("login.sh upstream", &replace("answers=yes", ""))
            .standbys_answer("live.sh", &stop_stream())
    }

    /// The standbys have found the lock free so many seconds ago.
    pub fn leaderless(seconds: u64) -> Self {
        let mut scene = Self::locked().both("cluster_unlocked", &json!(true));
        scene.members.as_object_mut().unwrap().remove(FIRST);
        let times = format!("now={NOW}\nwritten={}", NOW - seconds);
        scene
            .standbys_answer("files.sh", &prepend(&times))
            .standbys_answer("login.sh upstream", &|said| said["stdout"] = "".into())
    }

    /// The second server leads a standby cluster, and streams from a server elsewhere.
    pub fn standby_cluster() -> Self {
        let mut scene = Self::healthy().set("standby_cluster", json!({ "host": "10.66.0.11" }));
        scene.members.as_object_mut().unwrap().remove(FIRST);
        scene.recording =
            scene.recording.without(FIRST).change(THIRD, "login.sh upstream", prepend("upstream=10.66.0.12"));
        scene.member(SECOND, "role", json!("standby_leader"))
    }

    /// The second server has `nofailover`, and commits that the third lacks. That one lags too much.
    pub fn newest_is_barred() -> Self {
        let scene = Self::leaderless(5).member(SECOND, "tags", json!({ "nofailover": true }));
        let mut scene = scene.member(THIRD, "lag", json!(2 << 20));
        let later = "record=lsn: 0/00902760\ncommit=lsn: 0/00902760";
        let lines = format!("{later}\nrecord=");
        let with_commit = replace("record=", &lines);
        scene.recording =
            scene.recording.change(SECOND, "wal.sh", with_commit).like(SECOND, "wal.sh -t", &printed(later));
        scene
    }

    fn standbys_answer(mut self, words: &str, change: &dyn Fn(&mut Json)) -> Self {
        self.recording = self.recording.change(SECOND, words, change).change(THIRD, words, change);
        self
    }

    fn set(mut self, key: &str, value: Json) -> Self {
        self.config[key] = value;
        self
    }

    fn member(mut self, host: &str, key: &str, value: Json) -> Self {
        self.members[host][key] = value;
        self
    }

    fn both(self, key: &str, value: &Json) -> Self {
        self.member(SECOND, key, value.clone()).member(THIRD, key, value.clone())
    }

    pub fn played(&self) -> Recording {
        let answer = |body: &Json| json!({ "status": 200, "body": body.to_string() });
        let listed = |(name, member): (&String, &Json)| {
            let role = &member["role"];
            let lag = &member["lag"];
            let api = format!("http://{name}:8009/patroni");
            json!({ "name": name, "host": name, "api_url": api, "role": role, "lag": lag })
        };
        let members = json!({ "members": self.members.as_object().unwrap().iter().map(listed).collect::<Json>() });
        let is_up = |host: &String| self.recording.is_up(host);
        self.recording.hosts().into_iter().filter(is_up).fold(self.recording.clone(), |cluster, host| {
            let mut values = self.store.clone();
            for (key, value) in [("data", "/var/lib/postgresql/15/main"), ("name", &host), ("api", ":8008")] {
                values[key] = value.into();
            }
            let cluster = cluster
                .change(&host, "host.sh", prepend(&format!("patroni=/etc/patroni.yml\nnow={NOW}")))
                .like(&host, r#"settings "patroni""#, &json!({ "launch": { "running": true }, "values": values }))
                .like(&host, "8008/patroni", &answer(&self.members[&host]));
            if self.without_store.contains(&&*host) {
                return cluster;
            }
            cluster.like(&host, "8008/cluster", &answer(&members)).like(&host, "8008/config", &answer(&self.config))
        })
    }

    fn survey(&self) -> Json {
        self.played().survey()
    }

    fn failover(&self, discard_data: bool) -> Json {
        self.played().inspect(Some("patroni_failover"), json!({ "primary": [FIRST], "discard_data": discard_data }))
    }

    /// Fails unless the cause has these words, and the proposal and the guard agree on whether to fail over.
    #[track_caller]
    fn expect(&self, code: &str, words: &str, fails_over: bool) {
        let found = self.survey();
        let causes = &found["survey"]["causes"];
        assert!(causes[code].as_str().unwrap().contains(words), "{causes:#}");
        assert_eq!(causes["election"] != "", code == "election", "{causes:#}");
        assert_eq!(found["ways"]["patroni_failover"]["recommended"], fails_over, "{causes:#}");
        assert_eq!(self.failover(found["survey"]["discard"] == true)["refusal"] == "", fails_over);
    }
}

fn stop_stream() -> impl Fn(&mut Json) {
    replace(r#""streaming": true"#, r#""streaming": false"#)
}

#[test]
fn lock_of_a_lost_leader_is_awaited() {
    PatroniScene::locked().expect("election", "over 20 s", false);
}

#[test]
fn leader_whose_api_answers_is_not_awaited() {
    let mut scene = PatroniScene::locked();
    let status = json!({ "status": 503, "body": r#"{ "state": "starting" }"# });
    scene.recording = scene.recording.like(THIRD, "postgres-1:8009/patroni", &status);
    scene.expect("cannot_lead", "only its Patroni does", false);
}

#[test]
fn lock_that_outlasts_its_ttl_is_renewed() {
    let connecting = |seconds: u32| {
        let field = format!(r#""connecting_seconds": {seconds}, "streaming""#);
        PatroniScene::locked().standbys_answer("live.sh", &replace(r#""streaming""#, &field))
    };
    connecting(23).expect("cannot_lead", "lasted 23 s, and it has renewed the lock in the last 20 s", false);
    connecting(22).expect("election", "over 20 s", false);
    let refused = |count: u32| {
        let text = "could not connect to the primary server: Connection refused";
        let log = json!({ "groups": [{ "text": text, "count": count, "first_seconds": 50, "last_seconds": 1 }] });
        let mut scene = PatroniScene::locked();
        scene.recording = scene.recording.like(SECOND, "last_exit", &log).like(THIRD, "last_exit", &log);
        scene
    };
    refused(10).expect("cannot_lead", "that has lasted 50 s", false);
    // so few errors are those of two outages
    refused(3).expect("election", "over 20 s", false);
}

#[test]
fn store_is_checked_only_with_the_log() {
    let summary = |third: Json| {
        let read = PatroniScene::healthy().played().like(FIRST, "last_exit", &json!({}));
        read.like(SECOND, "last_exit", &json!({})).like(THIRD, "last_exit", &third).survey()["survey"]["summary"].take()
    };
    says(&summary(json!({})), "Checked: reads, Patroni's store.");
    says(&summary(json!({ "error": "no journal" })), "Not checked: writes, Patroni's store");
}

#[test]
fn store_behind_a_proxy_is_named() {
    let store = json!({ "etcd_elsewhere": "http://localhost:23790" });
    let scene = PatroniScene { without_store: vec![THIRD], store, ..PatroniScene::healthy() };
    let found = scene.member(THIRD, "dcs_last_seen", json!(NOW - 60)).survey();
    assert_eq!(found["survey"]["waits_for"], json!(["etcd/survey"]));
}

#[test]
fn election_ends_by_patronis_settings() {
    PatroniScene::leaderless(20).expect("election", "at most 4 s", false);
    PatroniScene::leaderless(24).expect("cannot_lead", "no leader for 24 s", true);
    PatroniScene::leaderless(24).set("ttl", json!(60)).expect("election", "at most 40 s", false);
}

#[test]
fn standby_that_still_follows_has_its_round_ahead() {
    let mut scene = PatroniScene::leaderless(900);
    scene.recording = scene.recording.change(THIRD, "login.sh upstream", prepend("upstream=10.66.0.12"));
    scene.expect("election", "at most 24 s", false);
    scene.member(THIRD, "tags", json!({ "replicatefrom": SECOND })).expect("cannot_lead", "no leader for 15 min", true);
}

#[test]
fn unknown_time_justifies_no_failover() {
    let untimed = PatroniScene::leaderless(900).standbys_answer("files.sh", &replace("written=", "other="));
    untimed.expect("managed", "cannot tell since when", false);
}

#[test]
fn synchronous_mode_elects_only_its_standby() {
    let scene = PatroniScene::leaderless(5).set("synchronous_mode", json!("on"));
    scene.expect("cannot_lead", "postgres-3 is no synchronous standby", true);
    scene.member(THIRD, "role", json!("sync_standby")).expect("election", "about to elect", false);
    PatroniScene::locked().set("synchronous_mode", json!(true)).expect("cannot_lead", "will promote no standby", false);
}

#[test]
fn lag_is_read_from_the_store() {
    let scene = PatroniScene::leaderless(5).both("lag", &json!(2 << 20));
    scene.expect("cannot_lead", "maximum_lag_on_failover", true);
    scene.set("maximum_lag_on_failover", json!(4 << 20)).expect("election", "about to elect", false);
}

#[test]
fn rejected_failover_is_not_offered() {
    for (key, value, words) in [
        ("tags", json!({ "nofailover": true }), "Remove that tag"),
        ("tags", json!({ "failover_priority": 0 }), "Remove that tag"),
        ("watchdog_failed", json!(true), "watchdog"),
    ] {
        PatroniScene::leaderless(90).both(key, &value).expect("cannot_lead", words, false);
    }
}

#[test]
fn next_best_is_offered_with_its_loss() {
    let equal = PatroniScene::leaderless(90).member(SECOND, "tags", json!({ "nofailover": true })).survey();
    assert_eq!([&equal["patroni"]["promote"], &equal["survey"]["discard"]], [&json!(THIRD), &json!(false)]);
    let scene = PatroniScene::newest_is_barred();
    scene.expect("cannot_lead", "needs discard_data=true", true);
    assert_eq!(scene.survey()["survey"]["failover_loses"], json!([FIRST, SECOND]));
    says(&scene.failover(false)["refusal"], "postgres-2 has commits that postgres-3 lacks");
    says(&scene.failover(true)["question"], "postgres-2 has newer commits");
}

#[test]
fn strict_mode_is_named() {
    let strict = |scene: PatroniScene| {
        let scene = scene.set("synchronous_mode", json!(true)).set("synchronous_mode_strict", json!(true));
        scene.both("tags", &json!({ "nosync": true }))
    };
    says(&strict(PatroniScene::leaderless(5)).failover(false)["question"], "synchronous_mode_strict");
    let waiting =
        strict(PatroniScene::healthy()).played().change(FIRST, "files.sh", prepend("synchronous_standby_names=x"));
    says(&waiting.survey()["survey"]["causes"]["commits_wait"], "remove the tag nosync from postgres-2, postgres-3");
}

#[test]
fn standby_cluster_is_healthy() {
    let scene = PatroniScene::standby_cluster();
    let found = &scene.survey()["survey"];
    assert_eq!(found["state"], "healthy", "{found:#}");
    says(&scene.failover(true)["refusal"], "standby cluster");
    let cut = &scene.played().change(SECOND, "live.sh", stop_stream()).survey()["survey"];
    assert_eq!(cut["state"], "degraded");
    says(&cut["causes"]["partition"], "does not stream from");
}

#[test]
fn lost_store_beside_a_primary_is_degraded() {
    let lost = |hosts: &[&'static str], key, value: Json| {
        let scene = PatroniScene { without_store: hosts.into(), ..PatroniScene::healthy() };
        scene.member(THIRD, key, value).survey()["survey"].take()
    };
    let all = lost(&[FIRST, SECOND, THIRD], "failsafe_mode_is_active", json!(true));
    assert_eq!([&all["state"], &all["waits_for"][0]], ["degraded", "etcd/survey"]);
    says(&lost(&[THIRD], "dcs_last_seen", json!(NOW - 60))["causes"]["waits_for"], "It answers postgres-1, postgres-2");
    // one late answer shows nothing
    says(&lost(&[THIRD], "dcs_last_seen", json!(NOW - 5))["summary"], "Not checked: writes, Patroni's store");
}

#[test]
fn store_that_refuses_is_named() {
    let logging = |scene: PatroniScene, text: &str, count: u32, last_seconds: u32| {
        let log = json!({ "groups": [{ "text": text, "count": count, "last_seconds": last_seconds }] });
        scene.played().like(SECOND, "last_exit", &log).like(THIRD, "last_exit", &log).survey()
    };
    let refusal = "patroni.dcs.etcd3.InvalidArgument: <InvalidArgument error: 'None', code: 3>";
    for (scene, state) in [(PatroniScene::healthy(), "degraded"), (PatroniScene::leaderless(90), "outage")] {
        let found = logging(scene, refusal, 19, 2);
        assert_eq!(found["survey"]["state"], state);
        says(&found["survey"]["causes"]["waits_for"], &format!("error from etcd: “{refusal}”"));
        assert_eq!(found["ways"]["patroni_failover"]["recommended"], false);
    }
    for (text, count, last_seconds) in [
        (refusal, 19, 30),
        (refusal, 1, 2),
        ("watchprefix failed: <Unavailable error: 'transport is closing', code: 14>", 19, 2),
        ("relation \"etcd_consultants\" does not exist", 19, 2),
    ] {
        assert_eq!(logging(PatroniScene::healthy(), text, count, last_seconds)["survey"]["state"], "healthy", "{text}");
    }
}

#[test]
fn standby_that_patroni_cannot_query_is_not_offered() {
    let scene = PatroniScene::leaderless(90).member(SECOND, "state", json!("unknown"));
    assert_eq!(scene.survey()["patroni"]["promote"], THIRD);
    scene.member(THIRD, "state", json!("unknown")).expect("cannot_lead", "its state as “unknown”", false);
}

#[test]
fn no_server_succeeds_itself() {
    let found = PatroniScene::leaderless(90).played().without(FIRST).survey();
    assert_eq!(found["survey"]["failed"], found["patroni"]["promote"]);
    assert_eq!(found["ways"]["patroni_failover"]["recommended"], false);
}

#[test]
fn closed_standbys_without_a_primary_are_an_outage() {
    let closed = |said: &mut Json| *said = printed("ready=yes\npsql: connection failed: FATAL:  no pg_hba.conf entry");
    let found = &PatroniScene::leaderless(90).standbys_answer("live.sh", &closed).survey()["survey"];
    assert_eq!(found["state"], "outage", "{found:#}");
    says(&found["causes"]["not_asked"], "postgresql.pg_hba");
}

#[test]
fn shared_bar_is_named_once() {
    let scene = PatroniScene::leaderless(90).both("watchdog_failed", &json!(true));
    scene.expect("cannot_lead", "itself: each of postgres-2, postgres-3 cannot use the watchdog", false);
}

#[test]
fn exits_of_patroni_are_its_own() {
    let exit = json!({ "failed": false, "restarts": [20, 50] });
    let found = &PatroniScene::healthy().played().like(THIRD, "last_exit", &exit).survey()["survey"];
    assert_eq!(found["state"], "degraded");
    says(&found["causes"]["crash"], "Patroni itself has failed on postgres-3");
    assert!(!found["causes"].to_string().contains("PostgreSQL keeps crashing"));
}

#[test]
fn guessed_login_blames_no_primary() {
    let mut scene = PatroniScene::healthy().standbys_answer("live.sh", &stop_stream());
    let refused = printed("reaches=true\nrefusal=no password supplied");
    scene.recording = scene.recording.like(THIRD, "login.sh try", &refused).like(FIRST, "knock.sh", &printed("exit=0"));
    says(&scene.survey()["survey"]["causes"]["login"], "in the settings of postgres-3");
    let without_login = scene.standbys_answer("login.sh upstream", &|said| said["stdout"] = "".into());
    assert_eq!(without_login.survey()["survey"]["causes"]["login"], "");
}

#[test]
fn members_are_complete_with_the_lost_leader() {
    let is_partial =
        |cluster: Recording| cluster.inspect(Some("members"), json!({}))["members"]["servers"][0]["partial"].take();
    assert_eq!(is_partial(PatroniScene::leaderless(90).played()), false);
    assert_eq!(is_partial(PatroniScene::leaderless(90).played().without(FIRST)), true);
}

#[test]
fn choice_of_an_endpoint_is_no_complaint() {
    let store = |line: &str| {
        let starting = PatroniScene::healthy().played().forget(THIRD, "8008/");
        starting.like(THIRD, "last_exit", &json!({ "lines": [line] })).survey()["survey"]["waits_for"].take()
    };
    assert_eq!(store("INFO: Selected new etcd server http://e:2379"), json!([]));
    assert_eq!(store("INFO: waiting on etcd"), json!(["etcd/survey"]));
}

#[test]
fn newer_patroni_is_told() {
    let untested = |version| {
        let scene = PatroniScene::healthy().member(SECOND, "patroni", json!({ "version": version }));
        scene.played().output(Some("failover"), json!({})).untested
    };
    assert_eq!(untested("4.1.9"), []);
    assert_eq!(untested("4.2.0")[0].name, "Patroni 4.2");
}

//! PostgreSQL 15 in the kit `postgres-secure`. In `stopped`, the primary is stopped and the second server is damaged. In
//! `forked`, the third has been promoted since, and a start of the first has failed. In `reset`, the primary runs after
//! `pg_resetwal`. In `panic`, the second leads, the first has an old password, and the third panics on its data.

use serde_json::{Value as Json, json};

use super::recording::Recording;

pub const FIRST: &str = "postgres-1";
pub const SECOND: &str = "postgres-2";
pub const THIRD: &str = "postgres-3";

fn recorded(name: &str) -> Recording {
    Recording::of("postgres", name)
}

pub fn replace(old: &str, new: &str) -> impl Fn(&mut Json) {
    move |answer| answer["stdout"] = answer["stdout"].as_str().unwrap().replace(old, new).into()
}

/// The reading of the first server, with these lines in front of what a script has printed.
fn first_with(name: &str, script: &str, lines: &str) -> Json {
    recorded(name).change(FIRST, script, prepend(lines)).survey()["each"][FIRST].take()
}

#[track_caller]
fn has(found: &Json, expected: &Json) {
    for (key, value) in expected.as_object().unwrap() {
        assert_eq!(&found[key], value, "{key}");
    }
}

#[test]
fn healthy_cluster() {
    let found = recorded("healthy").survey();
    has(&found["survey"], &json!({ "state": "healthy", "primary": FIRST }));
    has(&found["each"][SECOND], &json!({ "unit": "postgresql@15-shop", "port": 5433, "standby_name": "postgres_2" }));
    // the newest segment waits for reuse, and the three before it have no commit
    has(&found["each"][FIRST], &json!({ "lsn": "0/902738", "last_commit": 0x6F_FFFF, "oldest": 0x60_0000 }));
}

#[test]
fn stopped_primary_is_started() {
    let found = recorded("stopped").survey();
    has(&found["survey"], &json!({ "state": "outage", "to_start": [FIRST], "promote": null }));
    assert_eq!(found["each"][SECOND]["role"], "damaged");
}

#[test]
fn start_is_awaited_with_progress_or_while_young() {
    let causes = |status: &str, seconds: u32, last: u32| {
        let files = format!("startup=77\nstatus={status}\nnow=9000\nstarted={}", 9000 - seconds);
        let rejects = |said: &mut Json| *said = printed("psql: failed: FATAL:  the database system is starting up");
        let cluster = recorded("healthy").change(FIRST, "files.sh", prepend(&files)).change(FIRST, "live.sh", rejects);
        let replay = printed(&format!("first={:024}\nlast={last:024}", 5));
        cluster.like(FIRST, "replay.sh 77", &replay).survey()["survey"]["causes"].take()
    };
    says(&causes("starting", 600, 6)["starting"], "starting for 10 min, and its replay has just gone on");
    says(&causes("ready", 600, 6)["starting"], "recovering from a crash");
    says(&causes("starting", 20, 5)["starting"], "Diagnose again in 40 s");
    let stands = causes("starting", 600, 5);
    says(&stands["no_answer"], "starting for 10 min, and has stayed at the segment");
    assert_eq!([&stands["starting"], &causes("standby", 20, 6)["starting"]], ["", ""]);
}

#[test]
fn standby_that_stands_in_for_the_primary_loses_nothing() {
    let unfed = |cluster: Recording, host| cluster.change(host, "login.sh upstream", replace("answers=yes", ""));
    let found = [SECOND, THIRD].into_iter().fold(recorded("healthy").without(FIRST), unfed).survey();
    has(&found["survey"], &json!({ "failed": SECOND, "promote": SECOND, "failover_loses": [] }));
}

#[test]
fn last_members_of_multixacts_degrade() {
    let left = replace(r#""ids_left""#, r#""members_left": 900, "ids_left""#);
    let found = &recorded("healthy").change(FIRST, "live.sh", left).survey()["survey"];
    assert_eq!(found["state"], "degraded");
    says(&found["causes"]["wraparound"], "about 900 more members");
}

#[test]
fn old_primary_can_follow() {
    has(&recorded("forked").survey()["survey"], &json!({ "primary": THIRD, "to_point": FIRST, "to_rebuild": SECOND }));
}

#[test]
fn error_is_quoted_from_the_collector() {
    let crash = |exit: &mut Json| (exit["failed"], exit["reason"]) = (true.into(), "wrong magic".into());
    let found = recorded("stopped").change(FIRST, "main/log", crash).survey();
    has(&found["each"][FIRST], &json!({ "crashed": true, "why": "wrong magic" }));
}

#[test]
fn crash_counts_until_a_file_changes() {
    assert_eq!(recorded("forked").survey()["each"][FIRST]["crashed"], true);
    let mended = recorded("forked").change(FIRST, "unchanged.sh", replace("73", "5"));
    assert_eq!(mended.survey()["each"][FIRST]["crashed"], false);
}

#[test]
fn unreadable_is_not_damaged() {
    let denied = recorded("stopped").change(FIRST, "wal.sh", replace("find a valid record", "open a file"));
    assert_eq!(denied.survey()["each"][FIRST]["role"], "unknown");
    assert_eq!(first_with("stopped", "files.sh", "control_error=Permission denied")["role"], "unknown");
    assert_eq!(first_with("stopped", "files.sh", "control_error=wrong CRC\nmade_by=14")["role"], "unknown");
}

#[test]
fn files_tell_the_role() {
    for (file, role) in [("standby.signal", "fenced"), ("backup_label", "damaged"), (".rewinding", "damaged")] {
        assert_eq!(first_with("stopped", "files.sh", &format!("has={file}"))["role"], role, "{file}");
    }
}

#[test]
fn replicated_cluster_is_chosen() {
    assert_eq!(first_with("healthy", "host.sh", "cluster=15/main\n15/main start=auto")["unit"], "postgresql@15-shop");
    let tie = first_with("healthy", "host.sh", "cluster=15/blog\nreplicated=15/blog\n15/blog start=auto");
    assert!(tie["problem"].as_str().unwrap().contains("several clusters"));
}

#[test]
fn managers_are_seen() {
    for (lines, manager) in [
        ("cgroup=0::/system.slice/pacemaker.service", "Pacemaker"),
        ("cgroup=0::/system.slice/db.service", "the unit db.service (see pg_service)"),
        ("cgroup=0::/system.slice/sshd.service", ""),
        ("cgroup=0::/docker/1f\nnamespace=other", "a container"),
        ("cgroup=0::/docker/1f", ""),
        ("has=recovery.signal", "a restore (recovery.signal)"),
    ] {
        assert_eq!(first_with("healthy", "files.sh", lines)["manager"], manager, "{lines}");
    }
}

#[test]
fn synchronous_names_are_parsed() {
    for (setting, needed) in [("a, \"B\"", 1), ("ANY 2 (a,b)", 2), ("2(a, b) ", 2)] {
        let found = first_with("healthy", "files.sh", &format!("synchronous_standby_names={setting}"));
        has(&found, &json!({ "needed": needed, "sync_names": ["a", "b"] }));
    }
}

#[test]
fn late_fence_needs_a_promoted_copy() {
    let fence = |mut now: Recording| {
        now.before = recorded("stopped").inspect(Some("failover"), json!({ "primary": [FIRST] }));
        now.context.subject = Some(FIRST.to_owned());
        now.inspect(Some("fence"), json!({}))
    };
    let plan = |written| json!({ "safe": true, "plan": { "due": true, "has_written": written, "loses": written } });
    let first = |script, old, new| recorded("forked").change(FIRST, script, replace(old, new));
    has(&fence(recorded("forked")), &plan(false));
    has(&fence(first("wal.sh", "lsn: 0/009", "lsn: 0/00A")), &plan(true));
    for (now, words) in [
        (recorded("stopped"), "no promoted copy"),
        (first("files.sh", "identifier=", "identifier=1"), "another cluster"),
        (first("wal.sh", "scan=00000001", "scan=00000003"), "promoted after"),
        (recorded("forked").change(FIRST, "wal.sh", |answer| *answer = Json::Null), "cannot be read"),
    ] {
        assert!(fence(now)["refusal"].as_str().unwrap().contains(words), "{words}");
    }
}

#[test]
fn no_timeout_hides_an_outage_or_a_copy() {
    for (question, late) in ["stopped", "forked"].into_iter().flat_map(|name| recorded(name).with_each_timeout()) {
        let found = late.survey();
        assert!(found["survey"]["state"] != "healthy" && found["survey"]["promote"].is_null(), "{question}");
        for host in [FIRST, THIRD] {
            let role = found["each"][host]["role"].as_str().unwrap();
            assert!(!["blank", "absent", "damaged"].contains(&role), "{question}: {host} is {role}");
            assert_ne!(found["survey"]["to_rebuild"], host, "{question}");
        }
    }
}

pub fn prepend(lines: &str) -> impl Fn(&mut Json) {
    move |answer| answer["stdout"] = format!("{lines}\n{}", answer["stdout"].as_str().unwrap()).into()
}

pub fn printed(text: &str) -> Json {
    json!({ "exit": 0, "stdout": text, "stderr": "" })
}

#[track_caller]
pub fn says(text: &Json, words: &str) {
    assert!(text.as_str().is_some_and(|text| text.contains(words)), "{text} lacks `{words}`");
}

pub fn without_wal(said: &str) -> Recording {
    recorded("stopped").change(FIRST, "wal.sh", |answer| *answer = printed(said)).add(
        FIRST,
        "login.sh upstream",
        &printed(""),
    )
}

fn failover(recording: &Recording, discard_data: bool) -> Json {
    recording.inspect(Some("failover"), json!({ "primary": [FIRST], "discard_data": discard_data }))
}

#[test]
fn reset_primary_overrules_nobody() {
    let found = &recorded("reset").survey()["survey"];
    has(found, &json!({ "to_rebuild": null, "to_point": null, "release_commits": false }));
    for words in ["pg_resetwal", "postgres/failover", "postgres/rejoin"] {
        says(&found["causes"]["two_histories"], words);
    }
    says(&recorded("reset").inspect(Some("rejoin"), json!({ "server": [SECOND] }))["refusal"], "discard_data");
}

#[test]
fn behind_needs_proof() {
    let outrun = recorded("reset").change(FIRST, "wal.sh", replace("prev 0/00000000", "prev 0/00A00028"));
    let found = &outrun.survey()["survey"];
    has(found, &json!({ "to_rebuild": SECOND, "uncompared": true }));
    says(&found["causes"]["not_compared"], "postgres/failover");
    let steady = outrun.change(FIRST, "live.sh", replace("up_since\": \"2027", "up_since\": \"2026"));
    has(&steady.survey()["survey"], &json!({ "to_rebuild": SECOND, "uncompared": false }));
}

#[test]
fn reset_standby_is_damaged() {
    let reset = recorded("stopped").change(FIRST, "files.sh", prepend("has=standby.signal"));
    let found = reset.change(FIRST, "wal.sh", prepend("first=lsn: 0/009178A8, prev 0/00000000, desc: ")).survey();
    assert_eq!(found["each"][FIRST]["role"], "damaged");
}

#[test]
fn deleted_wal_has_a_way_on() {
    let with = |text| without_wal(text).survey()["survey"].take();
    has(&with("emptied=yes"), &json!({ "promote": THIRD, "discard": true }));
    says(&with("emptied=yes")["causes"]["damaged"], "Do not run pg_resetwal");
    assert!(with("")["promote"].is_null());
    says(&with("")["causes"]["unread"], "postgres/failover with primary=postgres-1 and discard_data=true");
}

#[test]
fn panicking_standby_gets_a_new_copy() {
    has(&recorded("panic").survey()["survey"], &json!({ "to_start": [], "to_rebuild": THIRD, "new_copy": true }));
    let denied = recorded("panic").change(THIRD, "main/log", |answer| answer["reason"] = "a: Permission denied".into());
    has(&denied.survey()["survey"], &json!({ "to_start": [THIRD], "to_rebuild": null }));
}

#[test]
fn translated_logs_are_read() {
    let found = recorded("panic")
        .change(THIRD, "/var/log", |answer| {
            answer["lines"] = json!(["LOG:  Logausgabe wird an Logsammelprozess umgeleitet"]);
        })
        .change(THIRD, "main/log", |answer| answer["lines"] = json!(["[7] PANIK:  falsche magische Zahl"]))
        .survey();
    assert_eq!(found["each"][THIRD]["why"], "falsche magische Zahl");
    has(&found["survey"], &json!({ "to_start": [THIRD], "to_rebuild": THIRD }));
    let full = |answer: &mut Json| *answer = printed("FATAL:  tut mir leid, schon zu viele Verbindungen\nready=yes");
    assert_eq!(recorded("healthy").change(FIRST, "live.sh", full).survey()["each"][FIRST]["crowded"], true);
}

#[test]
fn reserve_of_ids_goes_by_version() {
    let low = recorded("healthy").change(FIRST, "live.sh", replace("2147483634", "2000000"));
    assert_eq!(low.survey()["survey"]["state"], "outage");
    assert_eq!(low.change(FIRST, "files.sh", prepend("version=13")).survey()["survey"]["state"], "degraded");
}

#[test]
fn named_standby_is_missed() {
    let with = |names| {
        recorded("healthy").change(FIRST, "files.sh", prepend(&format!("synchronous_standby_names=postgres_2,{names}")))
    };
    let resolving = with("db_4").add(FIRST, "names.sh db-4 db_4", &printed("db-4=10.66.0.14"));
    // a name of no host may be the primary's own
    for (cluster, state) in [(with("db_4"), "healthy"), (with("postgres_1,db_4"), "degraded"), (resolving, "degraded")]
    {
        assert_eq!(cluster.survey()["survey"]["state"], state);
    }
}

#[test]
fn failover_misses_a_synchronous_standby() {
    let cluster = without_wal("emptied=yes").change(
        THIRD,
        "files.sh",
        prepend("synchronous_standby_names=postgres_1,postgres_2,db_4"),
    );
    assert!(cluster.survey()["survey"]["promote"].is_null());
    says(&failover(&cluster, false)["refusal"], "db_4");
    says(&failover(&cluster, true)["question"], "db_4");
}

#[test]
fn end_of_synchronous_commits_is_told() {
    let strict = || prepend("synchronous_standby_names=*");
    says(&failover(&recorded("stopped").change(FIRST, "files.sh", strict()), true)["question"], "wait for no standby");
    for host in [FIRST, SECOND] {
        says(
            &recorded("healthy").change(host, "files.sh", strict()).survey()["survey"]["causes"]["asynchronous"],
            SECOND,
        );
    }
}

#[test]
fn full_disk_comes_before_a_start() {
    let full = recorded("stopped").change(FIRST, "volume", |answer| answer["full"] = true.into());
    says(&failover(&full, true)["question"], "If you can repair it");
    says(&full.survey()["survey"]["causes"]["disk_full"], "postgres/failover");
}

#[test]
fn new_password_is_offered() {
    let found = recorded("panic").change(FIRST, "login.sh try", prepend("refusal=wrong password")).survey();
    says(&found["survey"]["causes"]["login"], "POSTGRES_REPLICATION_PASSWORD");
}

#[test]
fn crashes_under_one_postmaster_are_seen() {
    for (said, state) in [("crashes=1", "healthy"), ("crashes=3", "degraded")] {
        let cluster = recorded("healthy")
            .change(FIRST, "live.sh", replace("live={", "live={\"recovered\": true, "))
            .add(FIRST, "crashes.sh /var/lib/postgresql/15/main/log", &printed(said));
        assert_eq!(cluster.survey()["survey"]["state"], state);
    }
}

#[test]
fn members_come_from_each_hint() {
    for (script, line, is_hint) in [
        ("files.sh", "hba=10.66.0.14/32", true),
        ("files.sh", "hba=10.66.0.14/24", false),
        ("files.sh", "hba=10.66.0.12/32\nhba=127.0.0.1/32\nhba=samenet", false),
        ("files.sh", "synchronous_standby_names=db_4", true),
        ("login.sh", "hosts=10.66.0.14", true),
        ("host.sh", "sibling=postgres-4 10.66.0.14", true),
    ] {
        let cluster = recorded("healthy").add(FIRST, "names.sh db-4 db_4", &printed("db-4=10.66.0.14"));
        let found = cluster.change(FIRST, script, prepend(line)).inspect(Some("members"), json!({}));
        let entry = &found["members"]["servers"][0];
        assert_eq!([entry["hints"][0]["address"] == "10.66.0.14", entry["partial"] == true], [is_hint; 2], "{line}");
    }
}

#[test]
fn a_problem_alone_is_no_server() {
    let cluster = recorded("healthy").change(THIRD, "host.sh", |answer| *answer = printed("")).change(
        THIRD,
        "settings",
        |answer| answer["error"] = "no space left".into(),
    );
    assert_eq!(cluster.inspect(Some("members"), json!({}))["members"]["without"], json!([THIRD]));
}

#[test]
fn mute_server_is_quoted() {
    let errors = json!(["the database system is starting up", "no WAL in the archive"]);
    let cluster = recorded("stopped").change(THIRD, "live.sh", |answer| *answer = printed("exit=2"));
    let found = cluster.change(THIRD, "main/log", |answer| answer["errors"] = errors.clone()).survey();
    says(&found["survey"]["causes"]["no_answer"], "no WAL in the archive");
}

#[test]
fn restarts_and_limits_are_named() {
    let exit = json!({ "failed": false, "restarts": [20, 50], "memory_limit": "64 MiB" });
    let asked = r#"{"last_exit":{"service":"postgresql@15-shop","log":"/var/lib/postgresql/15/main/log"}}"#;
    let found = recorded("healthy").add(SECOND, asked, &exit).survey();
    assert_eq!(found["survey"]["state"], "degraded");
    says(&found["each"][SECOND]["why"], "64 MiB");
}

#[test]
fn unread_primary_at_work_is_not_given_up() {
    let found = recorded("healthy").change(FIRST, "files.sh", prepend("needs=pg_waldump")).survey();
    says(&found["survey"]["causes"]["unread"], "go on by hand");
}

#[test]
fn failover_names_hosts_left_out() {
    let mut some = Recording::of("postgres", "stopped").without("postgres-2");
    some.context.others.insert("postgres-2".into(), Vec::new());
    let found = some.inspect(Some("failover"), json!({ "primary": ["postgres-1"] }));
    assert!(found["question"].as_str().unwrap().contains("leaves out postgres-2."), "{}", found["question"]);
}

#[test]
fn silent_host_may_still_stream() {
    let found = recorded("healthy").silent(SECOND).survey();
    assert!(
        found["survey"]["causes"]["silent"].as_str().unwrap().contains("still lists postgres-2"),
        "{}",
        found["survey"]
    );
    assert_eq!(recorded("healthy").silent(FIRST).survey()["survey"]["hosts"][0]["follows"], Json::Null);
}

#[test]
fn check_needs_every_standby_fit() {
    let failover = |mut recording: Recording, is_check| {
        recording.context.is_check = is_check;
        recording.ready_for_run().output(Some("failover"), json!({ "primary": [FIRST] }))
    };
    for standby in [SECOND, THIRD] {
        let frozen = || recorded("healthy").change(standby, "volume", |answer| answer["writable"] = false.into());
        let refusal = failover(frozen(), true).outputs["refusal"].to_string();
        assert!(refusal.contains("its disk is read-only"), "{refusal}");
        assert_eq!(failover(frozen(), false).outputs["refusal"], "");
        assert!(failover(recorded("healthy").silent(standby), true).needs.contains(&standby.to_owned()));
        assert!(failover(recorded("healthy").silent(standby), false).needs.is_empty());
    }
}

#[test]
fn closed_database_is_degraded_until_accepted() {
    let closed = r#"live={"closed_databases": [{"name": "shop", "setting": "allow_connections false"}], "#;
    let cluster = recorded("healthy").change(FIRST, "live.sh", replace("live={", closed));
    let found = &cluster.survey()["survey"];
    assert_eq!(found["state"], "degraded");
    says(&found["causes"]["read_only"], "shop has allow_connections false");
    for (accepted, state) in [("shop", "healthy"), ("blog", "degraded")] {
        let listed = cluster.clone().set(FIRST, "vars", json!({ "pg_read_only": [accepted] }));
        assert_eq!(listed.survey()["survey"]["state"], state);
    }
}

#[test]
fn read_only_postgres_database_is_no_outage() {
    let with = |live| recorded("healthy").change(FIRST, "live.sh", replace(r#""read_only": false"#, live)).survey();
    assert_eq!(with(r#""read_only": true"#)["survey"]["serves"], false);
    assert_eq!(with(r#""read_only": true, "writes_elsewhere": true"#)["survey"]["serves"], true);
}

#[test]
fn unread_log_is_not_checked() {
    let with_log = |cluster: Recording, host| cluster.like(host, "main/log", &json!({ "failed": false }));
    let two = [FIRST, SECOND].into_iter().fold(recorded("healthy"), with_log);
    says(&two.survey()["summary"], "Not checked: writes, the logs.");
    says(&with_log(two, THIRD).survey()["summary"], "Not checked: writes.");
}

#[test]
fn standby_between_two_connections_is_read_again() {
    let healthy = recorded("healthy").ready_for_run();
    let mut between = healthy.answer(THIRD, "live.sh");
    replace(r#""streaming": true"#, r#""streaming": false"#)(&mut between);
    let once = healthy.clone().forget(THIRD, "live.sh").like(THIRD, "live.sh", &healthy.answer(THIRD, "live.sh"));
    let once = once.like_at_first(THIRD, "live.sh", &between);
    assert_eq!(once.survey()["survey"]["state"], "healthy");
    assert_eq!(healthy.add(THIRD, "live.sh", &between).survey()["survey"]["to_point"], THIRD);
}

#[test]
fn refused_own_user_gets_the_advice_of_its_error() {
    for (error, advice) in [("Peer authentication is off", "pg_hba.conf"), ("could not access file", "Correct what")] {
        let said = printed(&format!("psql: error: connection failed: FATAL:  {error}\nready=yes"));
        let found = recorded("healthy").change(FIRST, "live.sh", |answer| *answer = said.clone()).survey();
        says(&found["survey"]["causes"]["not_asked"], error);
        says(&found["survey"]["causes"]["not_asked"], advice);
    }
}

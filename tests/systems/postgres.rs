//! PostgreSQL 15 in the kit `postgres-secure`. In `stopped`, the primary is stopped and the second server is damaged. In
//! `forked`, the third has been promoted since, and a start of the first has failed.

use serde_json::{Value as Json, json};

use super::recording::Recording;

const FIRST: &str = "postgres-1";
const SECOND: &str = "postgres-2";
const THIRD: &str = "postgres-3";

fn recorded(name: &str) -> Recording {
    Recording::of("postgres", name)
}

fn replace(old: &str, new: &str) -> impl Fn(&mut Json) {
    move |answer| answer["stdout"] = answer["stdout"].as_str().unwrap().replace(old, new).into()
}

/// The reading of the first server, with these lines in front of what a script has printed.
fn first_with(name: &str, script: &str, lines: &str) -> Json {
    let add = |answer: &mut Json| answer["stdout"] = format!("{lines}\n{}", answer["stdout"].as_str().unwrap()).into();
    recorded(name).change(FIRST, script, add).survey()["each"][FIRST].take()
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
        now.context.before = recorded("stopped").inspect(Some("failover"), json!({ "primary": [FIRST] }));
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
        (recorded("forked").change(FIRST, "wal.sh", |it| *it = Json::Null), "cannot be read"),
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

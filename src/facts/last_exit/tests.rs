//! Ends of real servers, whose logs are in `samples`, under each supervisor.

use std::sync::atomic::{AtomicUsize, Ordering};

use proptest::prelude::*;

use super::{LastExit, read};
use crate::testing::{Local, finish};
use crate::{FactHost, PodFacts, ReadFailure};
use refloat_base::BoxFuture;

const CONSUL_STOPPED: &str = include_str!("samples/consul-stopped.txt");
const CONSUL_SNAPSHOT: &str = include_str!("samples/consul-snapshot.txt");
const NOMAD_RELOAD: &str = include_str!("samples/nomad-reload.txt");
const VAULT_STOPPED: &str = include_str!("samples/vault-stopped.txt");
const VAULT_MLOCK: &str = include_str!("samples/vault-mlock.txt");
const ETCD_PANIC: &str = include_str!("samples/etcd-panic.txt");
const ADDRESSES: &str =
    "==> Multiple private IPv4 addresses found. Please configure one with 'bind' and/or 'advertise'.\n";
const NO_LEADER: &str =
    "    2026-12-28T05:58:50.900Z [ERROR] agent: Coordinate update error: error=\"No cluster leader\"\n";

/// The second in which each log was last written: 2026-12-28T06:00:00Z.
const WRITTEN: u32 = 1_798_437_600;

/// A host that gives these answers, and then repeats the last.
struct Says(Vec<String>, AtomicUsize);

impl FactHost for Says {
    fn run<'a>(&'a self, _: &'a str, _: &'a [&'a str]) -> BoxFuture<'a, Result<Vec<u8>, ReadFailure>> {
        let at = self.1.fetch_add(1, Ordering::Relaxed).min(self.0.len() - 1);
        Box::pin(async move { Ok(self.0[at].clone().into_bytes()) })
    }
}

fn ask(looks: &[String]) -> LastExit {
    finish(read(&Says(looks.to_vec(), AtomicUsize::new(0)), "it", None))
}

/// A look under runit. The times are seconds after the last line.
fn runit(phase: u8, want: u8, since: u32, now: u32, log: &str) -> String {
    let [a, b, c, d] = (WRITTEN + since + 10).to_be_bytes();
    let status = format!("status= 64 0 0 0 {a} {b} {c} {d} 1 0 0 0 0 0 0 0 0 {want} 0 {phase}");
    let written = "written=2026-12-28 07:00:00.010000000 +0100";
    format!("{status}\nkind=runit\nuptime=900.00\nlog=/log\nnow={}.5\n{written}\n\n{log}", WRITTEN + now)
}

fn down(log: &str) -> LastExit {
    ask(&[runit(0, b'd', 0, 60, log)])
}

/// A look under systemd, at a process that ran from second 100 to 200 of the boot.
fn systemd(properties: &str, log: &str) -> LastExit {
    let time = format!("{WRITTEN}000000");
    let entry = |line| serde_json::json!({ "MESSAGE": line, "__REALTIME_TIMESTAMP": time }).to_string() + "\n";
    let times = "ExecMainStartTimestampMonotonic=100000000\nExecMainExitTimestampMonotonic=200000000";
    let head = format!("kind=systemd\nuptime=260\nlog=journal:it\nnow={}\nActiveState=failed\n{times}", WRITTEN + 60);
    ask(&[format!("{head}\n{}\n\n{}", properties.replace(' ', "\n"), log.lines().map(entry).collect::<String>())])
}

fn running_consul() -> String {
    CONSUL_STOPPED.split_inclusive('\n').take(7).collect()
}

#[test]
fn failed_starts_have_their_reason() {
    let capnslog = "2026-12-28 05:58:10.556129 C | etcdmain: walpb: crc mismatch\n";
    let flags = "{\"level\":\"warn\",\"msg\":\"failed to verify flags\",\"error\":\"--election-timeout[7ms]\"}\n";
    for (log, reason) in [
        (flags, "failed to verify flags: --election-timeout"),
        (CONSUL_SNAPSHOT, "any existing snapshots\"; before that: agent.server.snapshot: failed to open state file"),
        (&ADDRESSES.repeat(2), "Multiple private IPv4"),
        (VAULT_MLOCK, "disable_mlock must be configured 'true' or 'false': Mlock prevents memory"),
        (include_str!("samples/nomad-database.txt"), "Failed to start Raft: invalid database"),
        (ETCD_PANIC, "failed to open database: invalid database"),
        (include_str!("samples/postgres-panic.txt"), "replication checkpoint has wrong magic"),
        (capnslog, "etcdmain: walpb: crc mismatch"),
    ] {
        let stamped = log.lines().flat_map(|line| ["2026-12-28_06:00:00.01000 ", line, "\n"]).collect::<String>();
        let forgotten = systemd("Result=success ExecMainExitTimestampMonotonic=0", log);
        for fact in [down(&format!("{CONSUL_STOPPED}{log}")), down(&stamped), forgotten] {
            assert!(fact.failed == Some(true) && fact.reason.as_ref().unwrap().contains(reason), "{fact:#?}");
            assert!(!fact.lines.concat().contains("Endpoints down"), "{fact:#?}");
        }
    }
}

#[test]
fn stops_and_kills_are_no_failures() {
    let leaderless = running_consul() + NO_LEADER;
    let sealed = running_consul() + "==> Vault shutdown triggered\n";
    let mended = format!("{CONSUL_SNAPSHOT}{}", running_consul());
    for log in [CONSUL_STOPPED, NOMAD_RELOAD, VAULT_STOPPED, &leaderless, &sealed, &mended, ""] {
        for fact in [down(log), systemd("Result=success ExecMainExitTimestampMonotonic=0", log)] {
            assert_eq!((fact.failed, fact.reason, fact.error), (Some(false), None, None), "{log}");
        }
    }
}

#[test]
fn a_later_kill_is_not_the_failed_reload() {
    let log = NOMAD_RELOAD.split("==> Caught signal: terminated").next().unwrap();
    assert_eq!(ask(&[runit(0, b'd', 2, 60, log)]).failed, Some(false));
    let after_power_cut = systemd("Result=success ExecMainExitTimestampMonotonic=0", log);
    assert!(after_power_cut.failed.is_none() && after_power_cut.error.is_some());
}

#[test]
fn a_usage_text_is_unclear() {
    assert_eq!(down("flag provided but not defined: -nope\nUsage:\n\n  etcd [flags]\n").failed, None);
}

#[test]
fn a_crash_loop_counts_in_each_phase() {
    let log = CONSUL_SNAPSHOT.to_owned() + "==> Starting Consul agent...\n";
    assert_eq!(ask(&[runit(0, b'u', 0, 0, CONSUL_SNAPSHOT)]).failed, Some(true));
    let fact = ask(&[runit(1, b'u', 0, 0, &log), runit(1, b'u', 0, 4, &log), runit(1, b'u', 5, 5, &log)]);
    assert!(fact.reason.unwrap().contains("permission denied"));
    assert_eq!(ask(&[runit(1, b'u', 0, 0, &log), runit(1, b'u', 0, 11, &log)]).failed, Some(false));
    assert_eq!(ask(&[0, 1, 2].map(|at| runit(1, b'u', at, at, ""))).failed, Some(true));
    assert!(ask(&[runit(1, b'u', 0, 0, "")]).error.is_some());
}

#[test]
fn systemd_tells_stops_from_failures() {
    let exited = "Result=exit-code ExecMainCode=1 ExecMainStatus=1";
    for (properties, log, failed) in [
        (exited, "", true),
        (exited, CONSUL_SNAPSHOT, true),
        (exited, CONSUL_STOPPED, false),
        (&format!("{exited} ActiveExitTimestampMonotonic=199000000"), "", false),
        (&format!("{exited} ActiveExitTimestampMonotonic=200000100"), "", true),
        ("Result=signal ExecMainCode=2 ExecMainStatus=9", NO_LEADER, false),
        ("Result=signal", CONSUL_STOPPED, false),
        ("Result=signal", CONSUL_SNAPSHOT, true),
        ("Result=oom-kill ExecMainCode=2 ExecMainStatus=9", "", true),
        ("Result=core-dump ExecMainCode=3 ExecMainStatus=11", "", true),
        ("Result=timeout ExecMainCode=2 ExecMainStatus=15", "", true),
        ("Result=timeout ExecMainCode=2 ExecMainStatus=9 ActiveExitTimestampMonotonic=110000000", "", false),
        ("Result=protocol", "", true),
        ("Result=start-limit-hit", "", true),
        ("Result=success ActiveState=active", CONSUL_SNAPSHOT, false),
    ] {
        let fact = systemd(properties, log);
        assert_eq!((fact.failed, fact.reason.is_some()), (Some(failed), failed), "{properties}: {fact:?}");
    }
    let fact = systemd("Result=signal ExecMainCode=2 ExecMainStatus=9", "");
    assert_eq!((fact.signal.as_deref(), fact.code, fact.age_seconds), (Some("KILL"), None, Some(60)));
}

#[test]
fn pg_ctl_keeps_the_servers_error() {
    let start = |second: u8, error: &str| {
        let at = format!("2026-12-28 05:59:{second}.639 GMT [181]");
        format!("{at} FATAL:  {error}\n{at} DETAIL:  More.\npg_ctl: could not start server\nExamine the log output.\n")
    };
    let fact = systemd("Result=protocol", &(start(58, "an earlier error") + &start(59, "invalid permissions")));
    assert_eq!(fact.lines.len(), 4, "{fact:?}");
    assert!(fact.reason.as_ref().unwrap().contains("invalid permissions"), "{fact:?}");
}

#[test]
fn lines_are_fit_to_show() {
    let fact = down(&format!("\x1b[31mError: password='a b' at pg://u:pw@h\x07{}\x1b[0m\n", "x".repeat(900)));
    assert!(fact.lines[0].starts_with("Error: password=*** at pg://u:***@h x") && fact.lines[0].len() < 410);
    assert_eq!(fact.reason.as_ref(), fact.lines.first());
    let lines = down(&format!("{ETCD_PANIC}{}", "main.main()\n".repeat(99))).lines;
    assert!(lines.len() <= 20 && lines.contains(&"panic: failed to open database".into()));
}

#[test]
fn unread_is_not_sound() {
    let denied = ask(&[runit(0, b'd', 0, 60, "").replace("kind=", "unread=/log: permission denied\nkind=")]);
    assert_eq!((denied.failed, denied.error.as_deref()), (None, Some("/log: permission denied")));
    let hidden =
        "kind=systemd\nnow=9\nuptime=1\nlog=journal:it\nActiveState=inactive\nResult=success\n\nNo permission\n";
    assert_eq!(ask(&[hidden.into()]).error.as_deref(), Some("the journal of it: No permission"));
    assert_eq!(ask(&[runit(0, b'd', 0, 60, "").replace("= 64", "= 1 64")]).failed, None);
}

#[test]
fn the_script_finds_a_log_that_was_set_aside() {
    struct In(String);
    impl FactHost for In {
        fn run<'a>(&'a self, script: &'a str, args: &'a [&'a str]) -> BoxFuture<'a, Result<Vec<u8>, ReadFailure>> {
            let script = script.replace("/run/systemd/system", "/no/systemd");
            Box::pin(async move { Local.run(&format!("SVDIR={}\n{script}", self.0), args).await })
        }
    }
    let folder = tempfile::tempdir().unwrap();
    let host = In(folder.path().display().to_string());
    let logs = folder.path().join("some-server/log");
    assert_eq!(finish(read(&host, "some-server", None)).failed, Some(false));
    std::fs::create_dir_all(&logs).unwrap();
    assert_eq!(finish(read(&host, "some-server", None)).failed, None);
    std::fs::write(logs.join("run"), "exec svlogd -tt .\n").unwrap();
    assert_eq!(finish(read(&host, "some-server", None)).failed, Some(false));
    std::fs::write(logs.join("current"), "").unwrap();
    std::fs::write(logs.join("@40.u"), VAULT_MLOCK).unwrap();
    assert_eq!(finish(read(&host, "some-server", None)).failed, Some(true));
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 32, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn any_log_gives_an_answer(picks in prop::collection::vec((0..80_usize, "\\PC{0,3}"), 0..40)) {
        let all = [CONSUL_SNAPSHOT, NOMAD_RELOAD, VAULT_MLOCK, ETCD_PANIC].concat();
        let lines: Vec<&str> = all.lines().collect();
        let log: String = picks.iter().flat_map(|(at, noise)| [lines[at % lines.len()], noise, "\n"]).collect();
        let fact = down(&log);
        prop_assert!(fact.lines.len() <= 20 && fact.failed.is_none() == fact.error.is_some());
        prop_assert_eq!(fact.reason.is_some(), fact.failed == Some(true));
    }
}

#[test]
fn repeated_error_comes_first() {
    let line = |time: &str, text: &str| format!("    2026-12-28T05:{time}.000Z {text}\n");
    let old = line("57:50", "[ERROR] old").repeat(5);
    let new = ["[ERROR] bad key from 1", "[WARN]  once", "[ERROR] bad key from 22", "[ERROR] rare"];
    let log = running_consul() + &old + &new.map(|text| line("59:50", text)).concat();
    assert_eq!(ask(&[runit(1, b'u', 0, 60, &log)]).errors, ["bad key from 22", "rare"]);
}

#[test]
fn errors_are_grouped_by_their_own_message() {
    let line = |time: &str, text: &str| format!("    2026-12-28T05:{time}.000Z [ERROR] {text}\n");
    let log = [
        line("55:00", "agent.server: failed to establish leadership: error=\"no route\""),
        line("55:10", "long over"),
        line("55:20", "long over"),
        line("59:40", &format!("agent: rare: {} password=hunter2", "é".repeat(3000))),
        line("59:50", "agent.server: failed to establish leadership: error=\"dial tcp 10.0.0.9:8200: refused\""),
    ];
    let groups = ask(&[runit(1, b'u', 0, 60, &(running_consul() + &log.concat()))]).groups;
    let [most, rare] = &groups[..] else { panic!("{groups:?}") };
    assert!(most.text.ends_with("10.0.0.9:8200: refused\""));
    assert_eq!((most.count, most.first_seconds - most.last_seconds), (2, 290));
    assert!((2040..=2048).contains(&rare.text.len()) && rare.text.ends_with('…'));
}

#[test]
fn own_message_drops_logger_fields_and_wrapped_error() {
    let lines = [
        (
            r#"agent.server: failed to establish leadership: error="dial tcp: refused""#,
            "failed to establish leadership",
        ),
        ("raft: Failed to heartbeat to 10.0.0.2:8300: dial tcp: timeout", "Failed to heartbeat to 10.0.0.2:8300"),
        ("agent.server.raft: heartbeat timeout reached last-leader=a", "heartbeat timeout reached"),
        ("cannot execute INSERT in a read-only transaction", "cannot execute INSERT in a read-only transaction"),
        ("", ""),
    ];
    assert_eq!(lines.map(|(line, _)| super::own_message(line)), lines.map(|(_, message)| message));
}

#[test]
fn exception_is_its_own_message() {
    let raised = "patroni.dcs.etcd3.InvalidArgument: <InvalidArgument error: 'None', code: 3>";
    assert_eq!(super::own_message(raised), raised);
    assert_eq!(super::own_message(&format!("Error communicating with DCS: {raised}")), "Error communicating with DCS");
}

#[test]
fn lack_of_files_counts_at_any_level() {
    let line = "    2026-12-28T05:59:50.000Z [INFO]  http: accept4: too many open files; retrying in 1s\n";
    let errors = ask(&[runit(1, b'u', 0, 60, &(running_consul() + line))]).errors;
    assert_eq!(errors, ["http: accept4: too many open files; retrying in 1s"]);
}

#[test]
fn only_recent_elections_count() {
    let won =
        |time| format!("    2026-12-28T05:{time}.000Z [INFO]  agent.server.raft: entering leader state: term=3\n");
    let slow = "{\"level\":\"warn\",\"ts\":\"2026-12-28T05:59:55.000Z\",\"msg\":\"slow fdatasync\"}\n";
    let log = running_consul() + &["58:55", "59:30", "59:50"].map(won).concat() + slow;
    let fact = ask(&[runit(1, b'u', 0, 60, &log)]);
    assert_eq!((fact.elections, fact.slow_writes), (vec![70, 90], vec![65]));
}

#[test]
fn port_check_hides_no_rejection() {
    let rejected = |error| {
        format!(r#"{{"level":"warn","ts":"2026-12-28T05:59:55.000Z","msg":"rejected connection","error":"{error}"}}"#)
            + "\n"
    };
    let log = running_consul() + &["bad name", "bad name", "EOF", "EOF", "EOF"].map(rejected).concat();
    let groups = ask(&[runit(1, b'u', 0, 60, &log)]).groups;
    assert_eq!((&*groups[0].text, groups[0].count), ("rejected connection: bad name", 2));
}

#[test]
fn election_lasts_since_its_first_round() {
    let line =
        |(time, words): &(&str, &str)| format!("    2026-12-28T{time}.000Z [WARN]  agent.server.raft: {words}\n");
    let leaderless = |lines: &[(&str, &str)]| {
        let log = running_consul() + &lines.iter().map(line).collect::<String>();
        ask(&[runit(1, b'u', 0, 60, &log)]).leaderless.map(|found| (found.seconds, found.since_start))
    };
    let round = |time| (time, "Election timeout reached, restarting election");
    // it is 06:01:00
    let [old, first, second, last] = ["05:59:00", "06:00:10", "06:00:30", "06:00:50"].map(round);
    assert_eq!(leaderless(&[old, first, second, last]), Some((50, false)));
    assert_eq!(leaderless(&[first, ("06:00:20", "entering follower state"), second, last]), Some((30, false)));
    assert_eq!(leaderless(&[first, ("06:00:20", "failed to publish local member"), second, last]), Some((50, true)));
    assert_eq!(leaderless(&[first]), None);
}

#[test]
fn ordered_starts_are_no_restarts() {
    let start = |time| format!("==> Starting Consul agent...\n\n    2026-12-28T{time}.100Z [INFO]  agent: Started\n");
    let look = runit(1, b'u', 0, 15, &["05:59:20", "05:59:40", "06:00:00"].map(start).concat());
    let restarts = |order: u32| ask(&[format!("ordered={}\n{look}", WRITTEN - order)]).restarts;
    assert_eq!([restarts(40), restarts(0)], [vec![15, 35], vec![]]);
    let booted = format!("ordered={}\n{}", WRITTEN - 40, look.replace("uptime=900", "uptime=20"));
    assert_eq!(ask(&[booted]).restarts, [15]);
}

#[test]
fn end_with_the_node_is_no_crash() {
    let starts = |reason: &str| {
        let mut look = super::Look::parse(b"now=1\nuptime=1").unwrap();
        let end = serde_json::json!({ "reason": reason, "startedAt": "2026-12-28T05:59:40Z" });
        let (spec, status, words) = Default::default();
        look.add(&PodFacts { spec, status, end, ordered: None, is_running: true, words, log: Ok(String::new()) });
        look.log.unwrap().starts.len()
    };
    assert_eq!(["Error", "Unknown"].map(starts), [1, 0]);
}

#[test]
fn limits_of_a_unit() {
    let unit = "Result=oom-kill MemoryMax=209715200 StartLimitBurst=3 StartLimitIntervalUSec=10min";
    let held = systemd(&format!("{unit} NRestarts=3"), "");
    assert_eq!(held.start_limit.unwrap(), "3 starts in 10min");
    assert!(held.memory_limit.unwrap().starts_with("200"));
    assert_eq!(systemd(&format!("{unit} NRestarts=0"), "").start_limit, None);
}

#[test]
fn critical_line_of_patroni_is_the_reason() {
    let log = "2026-12-28 05:59:59,526 INFO: No PostgreSQL configuration items changed, nothing to reload.\n\
        2026-12-28 05:59:59,532 CRITICAL: system ID mismatch, node db-3 belongs to a different cluster: 77 != 78\n";
    let records = super::record::parse(log, 0);
    assert!(super::ending::reason(&records).unwrap().starts_with("system ID mismatch"));
}

#[test]
fn error_has_the_exception_of_its_traceback() {
    let traceback =
        |raised| format!("Traceback (most recent call last):\n  File \"a.py\", line 1\n    put()\n{raised}\n");
    let log = [
        "2026-12-28 05:59:50,000 ERROR:\n",
        &traceback("KeyError: 1"),
        "During handling of the above exception, another exception occurred:\n",
        &traceback("store.Refused: no user"),
        "2026-12-28 05:59:51,000 ERROR: touch\n",
        &traceback("OSError: closed"),
    ];
    let groups = ask(&[runit(1, b'u', 0, 60, &log.concat())]).groups;
    let texts: Vec<&str> = groups.iter().map(|group| &*group.text).collect();
    assert_eq!(texts, ["touch: OSError: closed", "store.Refused: no user"]);
}

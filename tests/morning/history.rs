//! `runs` with filters, the chart, and past drills.

use refloat::journal::DrillResult;
use serde_json::json;

use super::index::open;
use super::{block, book, copy, desk, has, ids, json, sql};
use crate::talk;

#[test]
fn filters_choose_the_same_runs_with_and_without_the_index() {
    let desk = desk();
    book(&desk, "two", "");
    desk.ends(0, "run runbooks/one.yaml -i i.yaml --reason Ärger-100%");
    block(&desk);
    desk.ends(1, "check runbooks/one.yaml -i i.yaml");
    desk.ends(4, "run runbooks/two.yaml -i i.yaml");
    let (all, runs) = (ids(&desk, "runs"), json(&desk, 0, "runs"));
    let field = |name: &str| runs[1][name].as_str().expect("a text");
    for _ in ["indexed", "stale"] {
        for (filter, wanted) in [
            ("t/one", &[1, 2][..]),
            ("t/one -n 1", &[1]),
            ("--kind run", &[0, 2]),
            ("--kind check", &[1]),
            ("--kind drill", &[]),
            ("--status done,not-ready", &[1, 2]),
            ("--by nobody-else", &[]),
            (&format!("--since {}", field("opened")), &[0, 1]),
            (&format!("--until {}", field("opened")), &[2]),
            ("--since 6mo", &[0, 1, 2]),
            ("--until 2020-01-01", &[]),
            ("--search äRGER", &[2]),
            ("--search %", &[2]),
            ("--search ';--", &[]),
            ("--before @1 -n 1", &[1]),
        ] {
            let wanted: Vec<_> = wanted.iter().map(|at: &usize| all[*at].clone()).collect();
            assert_eq!(ids(&desk, &format!("runs {filter}")), wanted, "{filter}");
        }
        assert_eq!(desk.refloat(&["runs", "--by", field("operator")]).out.lines().count(), 3);
        sql(&desk).execute("UPDATE events SET json = json", []).expect("makes all stale");
    }
    assert!(desk.ends(0, "runs --kind check").out.starts_with("@2 "));
    has(&desk.ends(0, "runs t/none").out, "No runs match");
    has(&desk.ends(2, "runs --status broken").err, "not-ready, failed");
    has(&desk.ends(2, "runs --since soon").err, "such as 12h");
}

#[test]
fn a_run_in_progress_is_running_and_has_no_duration() {
    let desk = talk::Desk::with(talk::WAITS);
    let run = desk.run();
    has(&desk.refloat(&["runs", "--status", "running"]).out, "run running - ");
    desk.refloat(&["runs", "--status", "interrupted"]).is(0, "No runs match");
    desk.refloat(&["cancel", &desk.id(), "--now"]).is(0, "");
    run.end();
    desk.refloat(&["runs", "--status", "cancelled"]).is(0, &desk.id());
}

#[tokio::test]
async fn recovery_times_come_from_runs_and_from_drills_of_any_version() {
    let desk = desk();
    desk.ends(0, "check -i i.yaml");
    desk.ends(0, "run runbooks/one.yaml -i i.yaml");
    block(&desk);
    desk.ends(4, "run runbooks/one.yaml -i i.yaml");
    let runs = ids(&desk, "runs");
    for (id, day, seconds) in
        [("001", "01-05", 20), ("002", "01-06", 90), ("003", "01-31", 40), ("d1", "03-01", 10), ("d2", "03-02", 99)]
    {
        copy(&desk, &runs[1], id, &format!("2020-{day}"), seconds);
    }
    copy(&desk, &runs[0], "004", "2020-02-01", 5);
    let old = json!({ "at": "2020-03-01T03:00:10.000Z", "drill": "t/lab", "variant": "main", "run": "d1", "kit": "bare",
        "hosts": 2, "as_expected": true, "recovery_seconds": 10.0, "version": "0.1.0" });
    desk.write("state/drills.jsonl", &format!("{old}\ntorn"));
    has(&desk.ends(0, "readiness").out, " 10 s, ");

    let old =
        DrillResult { runbook: Some("t/one".into()), recovered: true, ..serde_json::from_value(old).expect("a drill") };
    let failed = DrillResult {
        at: "2020-03-02T03:00:00.000Z".into(),
        run: Some("d2".into()),
        as_expected: false,
        ..old.clone()
    };
    let other = DrillResult {
        at: "2020-03-02T04:00:00.000Z".into(),
        variant: "other".into(),
        recovery_seconds: Some(7.0),
        ..old
    };
    for drill in [failed, other] {
        open(&desk).add_drill(&drill).await.expect("stored");
    }
    let wanted =
        json!({ "at": "2020-03-02T03:00:00Z", "passed": false, "run": "d2", "recovery_millis": [10_000, 7_000] });
    assert_eq!(json(&desk, 0, "readiness")["runbooks"][0]["drill"], wanted);
    has(&desk.ends(0, "drill --history").out, "10.0 s 10.0 s 1 of 2");

    has(&desk.ends(0, "runs").out, "002 2020-01-06T03:00Z run done 1 min 30 s ");
    let chart = "t/one
  month    from     median  slowest
  2020-01  3 runs   40 s    1 min 30 s  ████████████████████████████████
  2020-03  1 drill  10 s    10 s        ░░░░░░░░
";
    assert_eq!(desk.ends(0, "runs --chart --until 2021-01-01").out, chart);
    assert_eq!(json(&desk, 0, "runs --chart")[0]["months"][0]["runs"]["median_millis"], 40_000);
}

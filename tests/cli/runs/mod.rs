//! `runs` with filters, the chart, and past drills.

mod index;
mod upkeep;

use refloat::journal::DrillResult;
use serde_json::json;

use crate::support::history::{block, book, copy, env, has, ids, json, sql};
use crate::support::local_run::{LocalRun, WAITS};
use index::open;

#[test]
fn filters_choose_the_same_runs_with_and_without_the_index() {
    let env = env();
    book(&env, "two", "");
    env.ends(0, "run runbooks/one.yaml -i i.yaml --reason Ärger-100%");
    block(&env);
    env.ends(1, "check runbooks/one.yaml -i i.yaml");
    env.ends(4, "run runbooks/two.yaml -i i.yaml");
    let all = ids(&env, "runs");
    let runs = json(&env, 0, "runs");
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
            assert_eq!(ids(&env, &format!("runs {filter}")), wanted, "{filter}");
        }
        assert_eq!(env.refloat(&["runs", "--by", field("operator")]).out.lines().count(), 3);
        sql(&env).execute("UPDATE events SET json = json", []).expect("makes all stale");
    }
    assert!(env.ends(0, "runs --kind check").out.starts_with("@2 "));
    has(&env.ends(0, "runs t/none").out, "No runs match");
    has(&env.ends(2, "runs --status broken").err, "not-ready, failed");
    has(&env.ends(2, "runs --since soon").err, "such as 12h");
}

#[test]
fn a_run_in_progress_is_running_and_has_no_duration() {
    let env = LocalRun::with(WAITS);
    let run = env.run();
    has(&env.refloat(&["runs", "--status", "running"]).out, "run running - ");
    env.refloat(&["runs", "--status", "interrupted"]).is(0, "No runs match");
    env.refloat(&["cancel", &env.id(), "--now"]).is(0, "");
    run.end();
    env.refloat(&["runs", "--status", "cancelled"]).is(0, &env.id());
}

#[tokio::test]
async fn recovery_times_come_from_runs_and_from_drills_of_any_version() {
    let env = env();
    env.ends(0, "check -i i.yaml");
    env.ends(0, "run runbooks/one.yaml -i i.yaml");
    block(&env);
    env.ends(4, "run runbooks/one.yaml -i i.yaml");
    let runs = ids(&env, "runs");
    for (id, day, seconds) in
        [("001", "01-05", 20), ("002", "01-06", 90), ("003", "01-31", 40), ("d1", "03-01", 10), ("d2", "03-02", 99)]
    {
        copy(&env, &runs[1], id, &format!("2020-{day}"), seconds);
    }
    copy(&env, &runs[0], "004", "2020-02-01", 5);
    let old = json!({ "at": "2020-03-01T03:00:10.000Z", "drill": "t/lab", "variant": "main", "run": "d1", "kit": "bare",
        "hosts": 2, "as_expected": true, "recovery_seconds": 10.0, "version": "0.1.0" });
    env.write("state/drills.jsonl", &format!("{old}\ntorn"));
    has(&env.ends(0, "readiness").out, " 10 s, ");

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
        open(&env).add_drill(&drill).await.expect("stored");
    }
    let wanted =
        json!({ "at": "2020-03-02T03:00:00Z", "passed": false, "run": "d2", "recovery_millis": [10_000, 7_000] });
    assert_eq!(json(&env, 0, "readiness")["runbooks"][0]["drill"], wanted);
    has(&env.ends(0, "drill --history").out, "10.0 s 10.0 s 1 of 2");

    has(&env.ends(0, "runs").out, "002 2020-01-06T03:00Z run done 1 min 30 s ");
    let chart = "t/one
  month    from     median  slowest
  2020-01  3 runs   40 s    1 min 30 s  ████████████████████████████████
  2020-03  1 drill  10 s    10 s        ░░░░░░░░
";
    assert_eq!(env.ends(0, "runs --chart --until 2021-01-01").out, chart);
    assert_eq!(json(&env, 0, "runs --chart")[0]["months"][0]["runs"]["median_millis"], 40_000);
}

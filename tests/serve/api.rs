//! Errors, pages, events and metrics of the API.

use std::sync::Arc;

use refloat::base::clock::SystemClock;
use refloat::base::secret::Redactor;
use refloat::journal::{DrillResult, Journal};
use serde_json::{Value, json};

use super::server::{Server, Team, token};
use crate::support::postgres::Postgres;
use crate::support::until;

pub const QUICK: &str = "{ id: touch, hosts: web, run: 'true', undo: none, why: harmless }";
pub const ASKS: &str = "{ id: sure, confirm: { message: 'Continue?', type: web } }";

/// Adds a runbook with these steps.
pub fn runbook(team: &Team, name: &str, steps: &str) {
    team.write(&format!("runbooks/{name}.yaml"), &format!("runbook: {name}\nrisk: reversible\nsteps: [{steps}]\n"));
}

/// Waits until a run takes `web` for an answer. A resumed run asks again, under a new number.
pub fn answer_question(server: &Server, run: &str) {
    let path = format!("/runs/{run}");
    until("the answer counts", || {
        let question = server.wait_for(&path, |run| run["question"].is_object())["question"]["question"].take();
        server.post("ruth", &format!("{path}/answer"), &json!({ "question": question, "text": "web" })).status == 200
    });
}

pub fn metrics(server: &Server, who: &str) -> String {
    let headers = [("Authorization", &*format!("Bearer {}", token(who)))];
    server.send("GET", "/metrics", &headers, "").expect("an answer").body
}

#[test]
fn the_command_line_prints_the_document_of_the_server() {
    let team = Team::new("");
    let printed = team.refloat(&["schema", "openapi"]).out;
    let printed: Value = serde_json::from_str(&printed).expect("JSON");
    assert_eq!(printed, team.serve(&[]).get("vera", "/openapi.json").json());
    assert_eq!(printed["paths"]["/runs"]["post"]["operationId"], "start_run");
}

#[test]
fn every_error_is_json_and_says_what_is_wrong() {
    let team = Team::new("");
    runbook(&team, "web/invalid", "{ id: typo, hosts: web, rnu: 'true' }");
    let server = team.serve(&[]);
    for (method, path, body, status, words) in [
        ("GET", "", "", 404, "openapi.json"),
        ("GET", "/runs/1/nothing", "", 404, "openapi.json"),
        ("GET", "/runs/zzz", "", 404, "zzz"),
        ("DELETE", "/runs", "", 405, "DELETE"),
        ("GET", "/runs/%ff", "", 422, "invalid path"),
        ("GET", "/runs?search=%00", "", 422, "NUL"),
        ("GET", "/runs?limit=0", "", 422, "1 to 1000"),
        ("GET", "/runs?limit=1001", "", 422, "1 to 1000"),
        ("GET", "/runs?limit=many", "", 422, "limit"),
        ("GET", "/runs?staus=failed", "", 422, "staus"),
        ("GET", "/runs?status=fine", "", 422, "not-ready"),
        ("POST", "/plans", r#"{"runbook": "web/invalid"}"#, 422, "rnu"),
        ("POST", "/checks", "{", 400, "not JSON"),
        ("POST", "/checks", "[]", 422, "object"),
        ("POST", "/checks?runbooks=db/health", "{}", 422, "no query"),
        ("POST", "/checks", r#"{"runbook": "db/health"}"#, 422, "`runbooks`"),
        ("POST", "/checks", r#"{"runbooks": ["\u0000"]}"#, 422, "NUL"),
        ("POST", "/checks", "\u{feff}{\"runbooks\": [1]}", 422, "runbooks[0]"),
    ] {
        let answer = server.api("ruth", method, path, body).expect("an answer");
        answer.refused(status, words);
        assert!(answer.head.contains("application/json") && answer.body.starts_with("{\"error\":"), "{answer:?}");
    }
    let headers = [("Authorization", &*format!("Bearer {}", token("ruth")))];
    server.send("POST", "/api/v1/checks", &headers, "{}").expect("an answer").refused(415, "Content-Type");
}

#[test]
fn pages_have_each_item_once() {
    let team = Team::new("");
    let names = ["web/a", "web/b", "web/c"];
    for name in names {
        runbook(&team, name, ASKS);
    }
    let server = team.serve(&[]);
    let runs = names.map(|name| {
        let run = server.start_run("ruth", name);
        server.wait_for(&format!("/runs/{run}"), |run| run["question"].is_object());
        run
    });
    for (list, cursor) in [("runs", "before"), ("jobs", "offset"), ("acts", "before")] {
        let all = server.get("vera", &format!("/{list}?limit=3")).json();
        let first = server.get("vera", &format!("/{list}?limit=2")).json();
        let next = first["next"].to_string().replace('"', "");
        let second = server.get("vera", &format!("/{list}?limit=2&{cursor}={next}")).json();
        assert_eq!(first[list], json!([all[list][0], all[list][1]]));
        assert_eq!(second[list], json!([all[list][2]]));
        assert!(all["next"].is_null() && second["next"].is_null(), "{all} {second}");
    }
    let events = |after: usize| server.get("vera", &format!("/runs/{}/events?after={after}", runs[0]));
    let count = events(0).json()["events"].as_array().expect("a list").len();
    assert_eq!(events(count - 1).json()["events"][0]["event"], "asked");
    assert_eq!(events(count).json(), json!({ "events": [], "end": null }));
    events(count + 1).refused(409, "has only");
}

#[tokio::test]
async fn metrics_have_readiness_drills_and_work_of_the_callers_areas() {
    let team = Team::new("");
    team.ends(0, "check db/health -i inventory.yaml");
    let journal = Journal::open(&team.path("state"), Arc::new(SystemClock::default()), Redactor::default());
    let drill = DrillResult {
        at: "2026-01-01T00:00:00Z".to_owned(),
        runbook: Some("db/health".to_owned()),
        as_expected: true,
        recovered: true,
        recovery_seconds: Some(12.062_5),
        ..DrillResult::default()
    };
    journal.expect("a journal").add_drill(&drill).await.expect("added");
    let server = team.serve(&[]);
    server.start_run("ruth", "web/restart");
    let all = metrics(&server, "vera");
    for line in [
        r#"refloat_check_ready{runbook="db/health",inventory="default"} 1"#,
        r#"refloat_check_ready{runbook="web/restart",inventory="default"} 0"#,
        r#"refloat_check_state{runbook="web/restart",inventory="default",state="not_checked"} 1"#,
        r#"refloat_check_age_seconds{runbook="db/health",inventory="default"} "#,
        r#"refloat_drill_passed{runbook="db/health"} 1"#,
        r#"refloat_drill_last_run_timestamp_seconds{runbook="db/health"} 1767225600"#,
        r#"refloat_drill_recovery_seconds{runbook="db/health"} 12.062"#,
        r#"refloat_jobs{state="running"} 1"#,
        r#"refloat_runs_running{kind="run"} 1"#,
        "# TYPE refloat_check_ready gauge",
    ] {
        assert_eq!(all.matches(line).count(), 1, "{line} in {all}");
    }
    let own = metrics(&server, "dora");
    assert!(own.contains("db/health") && own.contains(r#"{kind="run"} 0"#) && !own.contains("web/"), "{own}");
    assert_eq!(server.send("GET", "/metrics", &[], "").expect("an answer").status, 401);
}

#[test]
fn health_is_public_and_follows_the_journal() {
    let Some(database) = Postgres::start() else { return };
    let team = Team::new("");
    let server = team.serve(&["--store", &database.url()]);
    let health = || server.send("GET", "/healthz", &[], "").map(|it| format!("{} {}", it.status, it.body));
    until("it is healthy", || health().as_deref() == Some("200 ok\n"));
    database.stop();
    assert_eq!(health().as_deref(), Some("503 unavailable\n"));
    database.start_again();
    until("it is healthy again", || health().as_deref() == Some("200 ok\n"));
}

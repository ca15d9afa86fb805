//! Nomad's scheduler and its named clients, with and without a token.

use serde_json::{Value as Json, json};

use super::recording::Recording;

const NOW: u64 = 1_800_000_000;

fn body(json: &Json) -> Json {
    json!({ "status": 200, "body": json.to_string() })
}

fn denied() -> Json {
    json!({ "status": 403, "body": "Permission denied" })
}

fn ago(seconds: u64) -> u64 {
    (NOW - seconds) * 1_000_000_000
}

#[track_caller]
fn assert_has(text: &Json, words: &str) {
    assert!(text.to_string().contains(words), "{text}");
}

fn on_all(recording: Recording, words: &str, answer: &Json) -> Recording {
    recording.hosts().iter().fold(recording, |all, host| all.like(host, words, answer))
}

/// A healthy region with a ready client, and the service job `web`.
fn working() -> Recording {
    let answers = [
        ("clock.sh", json!({ "exit": 0, "stdout": NOW.to_string(), "stderr": "" })),
        ("/v1/nodes", body(&json!([{ "Status": "ready", "SchedulingEligibility": "eligible" }]))),
        ("/v1/jobs?n", body(&json!([{ "ID": "web", "Type": "service", "Status": "running" }]))),
        ("/v1/evaluations", body(&json!([]))),
        ("scheduler/configuration", body(&json!({ "SchedulerConfig": {} }))),
        ("schedulers/config", body(&json!({ "num_schedulers": 1, "enabled_schedulers": ["service", "_core"] }))),
    ];
    answers.iter().fold(Recording::of("nomad", "healthy"), |all, (words, answer)| on_all(all, words, answer))
}

fn with(words: &str, answer: &Json) -> Json {
    working().like("nomad-1", words, &body(answer)).survey()
}

#[test]
fn verdict_names_the_scheduler() {
    let found = working().survey();
    assert_eq!(json!([found["state"], found["remarks"]]), json!(["healthy", []]));
    assert_has(&found["summary"], "clients, jobs, the scheduler. Not checked");
}

#[test]
fn scheduler_that_is_off_is_not_healthy() {
    for (setting, words) in [("PauseEvalBroker", "is paused"), ("RejectJobRegistration", "rejects new jobs")] {
        let found = with("scheduler/configuration", &json!({ "SchedulerConfig": { setting: true } }));
        assert_eq!(found["state"], "degraded");
        assert_has(&found["messages"]["jobs"], words);
    }
}

#[test]
fn one_server_must_schedule_each_used_type() {
    let batch = json!({ "num_schedulers": 1, "enabled_schedulers": ["batch", "_core"] });
    assert_eq!(with("schedulers/config", &batch)["state"], "healthy");
    let none = on_all(working(), "schedulers/config", &body(&batch));
    assert_has(&none.survey()["messages"]["jobs"], "of the type service");
    assert_eq!(none.like("nomad-2", "schedulers/config", &denied()).survey()["state"], "healthy");
}

#[test]
fn old_pending_evaluation_is_not_healthy() {
    let pending = |seconds, until: Option<&str>| {
        with("status=pending", &json!([{ "JobID": "web", "ModifyTime": ago(seconds), "WaitUntil": until }]))
    };
    assert_has(&pending(75, None)["messages"]["jobs"], "Evaluations of web");
    assert_eq!(pending(75, Some("0001-01-01T00:00:00Z"))["state"], "degraded");
    assert_eq!(pending(5, None)["state"], "healthy");
    assert_eq!(pending(75, Some("2027-02-01T00:00:00Z"))["state"], "healthy");
}

#[test]
fn remark_says_why_a_job_finds_no_place() {
    let placement = json!({ "NodesEvaluated": 1, "DimensionExhausted": { "cpu": 1 }, "ConstraintFiltered": null });
    let found = with("status=blocked", &json!([{ "JobID": "report", "FailedTGAllocs": { "main": placement } }]));
    assert_eq!(found["state"], "healthy");
    assert_eq!(found["remarks"], json!(["Nomad finds no place for report: “cpu” is exhausted."]));
}

#[test]
fn remark_quotes_a_recent_failure() {
    let events = json!([
        { "Type": "Driver Failure", "DisplayMessage": "no https://app:hunter2@repo/x" },
        { "Type": "Not Restarting", "DisplayMessage": "Policy allows no restarts", "FailsTask": true }
    ]);
    let remarks = |seconds| {
        let tasks = json!({ "main": { "Events": events } });
        let failed = json!({ "ClientStatus": "failed", "ModifyTime": ago(seconds), "TaskStates": tasks });
        with("/v1/allocations", &json!([failed]))["remarks"].take()
    };
    assert_has(&remarks(20), "Driver Failure: no https://app:***@repo/x");
    assert_eq!(remarks(3600), json!([]));
}

#[test]
fn failed_setup_of_a_down_job_is_not_healthy() {
    let found = |kind: &str, running: u8| {
        let failed = |id: &str| {
            let event =
                json!({ "Type": kind, "DisplayMessage": format!("mkdir /alloc/{id}: read-only"), "FailsTask": true });
            json!({ "JobID": "web", "ClientStatus": "failed", "ModifyTime": ago(9), "TaskStates": { "main": { "Events": [event] } } })
        };
        let job = json!({ "ID": "web", "Type": "service", "JobSummary": { "Summary": { "web": { "Failed": 2, "Running": running } } } });
        let down = working().like("nomad-1", "/v1/jobs?n", &body(&json!([job])));
        down.like("nomad-1", "/v1/allocations", &body(&json!([failed("e30b-aa"), failed("7c-f")]))).survey()
    };
    let states = [("Setup Failure", 0), ("Setup Failure", 1), ("Terminated", 0)]
        .map(|(kind, running)| found(kind, running)["state"].take());
    assert_eq!(states, ["degraded", "healthy", "healthy"]);
    assert_has(&found("Terminated", 0)["remarks"][0], "2 failed");
}

#[test]
fn error_of_a_list_is_not_healthy() {
    let found = working().like("nomad-1", "/v1/jobs?n", &json!({ "status": 500, "body": "rpc error" })).survey();
    assert_eq!(found["state"], "degraded");
    assert_has(&found["messages"]["requests_fail"], "rpc error");
}

fn with_acls(recording: Recording) -> Recording {
    let turn_on = |answer: &mut Json| answer["values"]["acls"] = true.into();
    recording.hosts().iter().fold(recording, |all, host| all.change(host, "settings", turn_on))
}

#[test]
fn token_without_a_right_is_said() {
    let limited = with_acls(working()).like("nomad-1", "scheduler/configuration", &denied());
    let found = limited.inspect(None, json!({ "token": "any" }));
    assert_eq!(found["state"], "healthy");
    assert_has(&found["remarks"], "the scheduler on nomad-1: it refuses the token");
}

/// Each server refuses all that needs a token, and its log keeps changing.
fn closed() -> Recording {
    let peers = body(&json!(["10.66.0.11:4647", "10.66.0.12:4647", "10.66.0.13:4647"]));
    let all = with_acls(working()).like("nomad-1", "status/peers", &peers);
    let paths = ["/v1/nodes", "/v1/jobs", "/v1/evaluations", "scheduler"];
    let all = paths.into_iter().fold(all, |all, words| on_all(all, words, &denied()));
    all.hosts().iter().fold(all, |all, host| {
        all.change(host, "raft.sh", |answer| answer["exit"] = 1.into())
            .change(host, "raft_log", |answer| *answer = json!({ "state": "unknown", "error": "it kept changing" }))
    })
}

#[test]
fn sound_region_needs_no_token() {
    let found = closed().survey();
    assert_eq!(json!([found["state"], found["messages"]["token"]]), json!(["healthy", ""]));
    assert_has(&found["summary"], "jobs (no token), the scheduler (no token)");
    assert!(!found.to_string().contains("kept changing"));
}

#[test]
fn wrong_token_is_said_once() {
    let found = closed().inspect(None, json!({ "token": "wrong" }));
    assert_eq!(json!([found["state"], found["remarks"]]), json!(["unknown", []]));
    assert_has(&found["summary"], "refuses the token");
    assert_has(&found["messages"]["token"], "refuses");
}

#[test]
fn fault_shows_without_a_token() {
    let fewer = closed().like("nomad-1", "status/peers", &body(&json!(["10.66.0.11:4647", "10.66.0.12:4647"])));
    for found in [fewer.survey(), closed().silent("nomad-3").survey()] {
        assert_ne!(found["state"], "healthy");
        assert_has(&found["messages"]["token"], "ACLs on");
    }
}

#[test]
fn named_client_is_examined() {
    let as_client = |answer: &mut Json| {
        answer["values"] = json!({ "client": true, "data_dir": "/var/lib/nomad" });
    };
    let survey = |status: &str| {
        let error = "client.rpc: error performing RPC to server: Permission denied";
        working()
            .with_copy_of("nomad-3", "web-1", "10.66.0.20")
            .change("web-1", "settings", as_client)
            .change("web-1", "raft_log", |answer| *answer = json!({ "state": "empty" }))
            .like("web-1", "client-id", &json!({ "value": "n1" }))
            .like("web-1", "last_exit", &json!({ "failed": false, "errors": [error] }))
            .like("nomad-1", "/v1/node/n1", &body(&json!({ "Status": status })))
            .survey()
    };
    let ready = survey("ready");
    let down = survey("down");
    assert_eq!(json!([ready["state"], ready["table"][3]["running"]]), json!(["healthy", true]));
    assert_eq!(down["state"], "degraded");
    assert_has(&down["messages"]["clients"], "web-1 runs, and the servers count it as down");
    assert_has(&down["messages"]["clients"], "Permission denied");
}

//! Every route of the API's own document: with each role, and with generated requests.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::{Value, json};

use super::alerts::{FULL, full};
use super::api::{ASKS, QUICK, answer_question, runbook};
use super::server::{Server, Team, token};
use crate::support::{diagnosis, tier};

/// Each has one role in all areas, but dora has all roles in another area.
const ANYBODY: &[&str] = &["vera", "chris", "april", "ruth", "dora"];
const VIEW: &[&str] = &["vera", "chris", "april", "ruth"];
const NOTE: &[&str] = &["chris", "april", "ruth"];
const CHECK: &[&str] = &["chris", "ruth"];
const APPROVE: &[&str] = &["april"];
const RUN: &[&str] = &["ruth"];

/// A request about the area `web`, and for whom it succeeds.
struct Case {
    method: &'static str,
    route: &'static str,
    id: String,
    body: Option<Value>,
    allowed: &'static [&'static str],
}

impl Case {
    /// A part of the route, with real values for its parameters.
    fn fill(&self, route: &str) -> String {
        route.replace("{id}", &self.id).replace("{area}", "web").replace("{name}", "restart").replace("{number}", "1")
    }
}

/// A server with a run in each state that a route needs.
fn scene() -> (Team, Server, Vec<Case>) {
    let team = Team::new("");
    let download =
        format!("{{ id: keep, hosts: web-1, download: {{ path: {}, as: kept }} }}", team.path("serve.yaml").display());
    runbook(&team, "web/quick", &format!("{QUICK}, {download}"));
    runbook(&team, "web/fails", "{ id: fail, hosts: web, run: 'false', undo: none, why: harmless }");
    runbook(&team, "web/asks", ASKS);
    runbook(&team, "web/long", ASKS);
    runbook(&team, "web/votes", &ASKS.replace("type:", "approvers: 1, type:"));
    // invalid, so its job ends without a lab
    team.write("runbooks/web/quick.drill.yaml", "drill: quick\n");
    runbook(&team, "web/changes", "{ id: touch, hosts: web-1, run: 'true', undo: [{ run: 'true' }] }");
    let probe = "{ timeout: 5m, command: 'while [ -d ~ ]; do sleep 1; done' }";
    runbook(&team, "web/slow", &format!("{{ id: look, hosts: web-1, gather: {{ up: {probe} }} }}"));
    // its duties stay open, whatever is tried
    team.write(
        "inventory.yaml",
        &format!("{}  gone: {{ connect: {{ via: exec, command: ['false'] }} }}\n", team.read("inventory.yaml")),
    );
    runbook(&team, "web/owes", &QUICK.replace("hosts: web", "hosts: gone, reach: later"));
    team.write("runbooks/web/full.yaml", FULL);
    diagnosis::write_runbooks(&team);
    let server = team.serve(&[]);
    server
        .post("chris", "/alerts", &json!({ "alerts": [{ "labels": { "refloat_area": "wbe" } }] }))
        .refused(404, "wbe");
    server.post("chris", "/alerts", &json!({ "alerts": [full("web-1", "/srv")] })).json();
    let board = server.wait_for("/board", |board| board["clusters"][0].is_object());
    let [done, failed, changed, owes, closes] =
        ["web/quick", "web/fails", "web/changes", "web/owes", "web/owes"].map(|name| {
            let run = server.start_run("ruth", name);
            server.wait_for(&format!("/runs/{run}"), |run| run["summary"]["state"] != "running");
            run
        });
    let job = server.post("chris", "/checks", &json!({ "runbooks": ["web/quick"] })).json();
    let job = job["id"].as_str().expect("an ID");
    server.wait_for(&format!("/jobs/{job}"), |job| job["state"] == "ended");
    let [asks, long, waits, votes] = ["web/asks", "web/long", "web/restart", "web/votes"].map(|name| {
        let run = server.start_run("ruth", name);
        server.wait_for(&format!("/runs/{run}"), |run| run["question"].is_object());
        run
    });
    let answer = json!({ "question": 1, "text": "web" });
    let [_, gate] = [&waits, &votes].map(|run| {
        answer_question(&server, run);
        server.wait_for(&format!("/runs/{run}/approval"), |_| true)
    });
    let vote = json!({ "question": gate["gate"]["question"], "approved": true, "reason": "looks right" });
    let slow = server.post("chris", "/checks", &json!({ "runbooks": ["web/slow"] })).json();
    let subject = json!({ "runbook": "web/quick" });
    let alerts = json!({ "alerts": [{ "labels": { "refloat_area": "web" } }] });
    let plan = server.post("ruth", "/plans", &subject).json();
    let get = |route, id: &str, allowed| Case { method: "GET", route, id: id.to_owned(), body: None, allowed };
    let post = |route, id: &str, body, allowed| Case { method: "POST", body: Some(body), ..get(route, id, allowed) };
    let cases = vec![
        get("/openapi.json", "", ANYBODY),
        get("/me", "", ANYBODY),
        get("/board", "", ANYBODY),
        get("/jobs", "", ANYBODY),
        get("/runs", "", ANYBODY),
        get("/approvals", "", ANYBODY),
        get("/recovery-times", "", ANYBODY),
        get("/acts", "", ANYBODY),
        get("/runbooks/{area}/{name}", "", VIEW),
        get("/alerts/{id}", board["runbook_alerts"][0]["id"].as_str().expect("an ID"), VIEW),
        get("/jobs/{id}", job, VIEW),
        get("/runs/{id}", &asks, VIEW),
        get("/runs/{id}/options", &failed, VIEW),
        get("/runs/{id}/report", &failed, VIEW),
        get("/runs/{id}/events", &done, VIEW),
        get("/runs/{id}/output", &asks, VIEW),
        get("/runs/{id}/log", &done, VIEW),
        get("/runs/{id}/downloads", &done, VIEW),
        get("/runs/{id}/downloads/{number}", &done, RUN),
        get("/runs/{id}/approval", &waits, VIEW),
        post("/checks", "", json!({ "runbooks": ["web/quick"] }), CHECK),
        post("/diagnoses", "", json!({ "area": "web" }), CHECK),
        post("/alerts", "", alerts.clone(), CHECK),
        Case { method: "PUT", ..post("/alerts", "", alerts, CHECK) },
        post("/runs/{id}/dismiss", &failed, json!({}), RUN),
        post("/mutes", "", json!({ "survey": "web/survey", "duration": "1h", "reason": "new disks" }), RUN),
        post("/dismissals", "", json!({ "id": board["alarms"][0]["id"] }), RUN),
        post("/drills", "", subject.clone(), CHECK),
        post("/plans", "", subject.clone(), RUN),
        post("/runs", "", json!({ "subject": subject, "plan": plan["plan"] }), RUN),
        post("/runs/{id}/answer", &asks, answer, RUN),
        post("/runs/{id}/notes", &done, json!({ "text": "seen" }), NOTE),
        post("/runs/{id}/cancel", &long, json!({ "now": false }), RUN),
        post("/runs/{id}/resume", &failed, json!({ "retry_failed": true }), RUN),
        post("/runs/{id}/undo", &changed, json!({}), RUN),
        post("/runs/{id}/duties", &owes, json!({}), RUN),
        post("/runs/{id}/duties/close", &closes, json!({ "duties": ["gone"], "reason": "sold" }), RUN),
        post("/jobs/{id}/cancel", slow["id"].as_str().expect("an ID"), json!({}), CHECK),
        post("/runs/{id}/votes", &votes, vote, APPROVE),
    ];
    (team, server, cases)
}

#[test]
fn each_route_is_tried_with_each_role_another_area_and_no_token() {
    let (_team, server, cases) = scene();
    let document = server.get("vera", "/openapi.json").json();
    let mut documented = BTreeSet::new();
    for (route, methods) in document["paths"].as_object().expect("paths") {
        documented.extend(methods.as_object().expect("methods").keys().map(|it| (it.to_uppercase(), route.as_str())));
    }
    let tried: BTreeSet<_> = cases.iter().map(|case| (case.method.to_owned(), case.route)).collect();
    assert_eq!(documented, tried, "each route needs a case");
    for case in &cases {
        let path = case.fill(case.route);
        let body = case.body.as_ref().map(Value::to_string).unwrap_or_default();
        let anonymous = server.send(case.method, &format!("/api/v1{path}"), &[], &body);
        anonymous.expect("an answer").refused(401, "{\"error\":");
        server.api("nobody", case.method, &path, &body).expect("an answer").refused(401, "{\"error\":");
        // first, while the request could still succeed
        for who in ANYBODY.iter().filter(|who| !case.allowed.contains(*who)) {
            let answer = server.api(who, case.method, &path, &body).expect("an answer");
            assert!(answer.status == 403 && answer.body.contains("lacks the role"), "{who} {path}: {answer:?}");
        }
        for who in case.allowed {
            let answer = server.api(who, case.method, &path, &body).expect("an answer");
            assert_eq!(answer.status, 200, "{who} {path}: {answer:?}");
            if case.allowed == ANYBODY && !["/openapi.json", "/me"].contains(&case.route) {
                assert_eq!(answer.body.contains("web/"), *who != "dora", "{who} {path}: {answer:?}");
            }
        }
    }
}

#[test]
#[ignore = "needs a download"]
fn schemathesis_finds_no_answer_that_differs_from_the_document() {
    let python = install();
    if !tier("schemathesis", python.clone().map(drop)) {
        return;
    }
    let (team, server, cases) = scene();
    // only examples are added: no generator guesses an ID or a digest
    let mut document = server.get("ada", "/openapi.json").json();
    for case in &cases {
        let operation = &mut document["paths"][case.route][case.method.to_lowercase()];
        for parameter in operation["parameters"].as_array_mut().expect("a list") {
            if parameter["in"] == "path" {
                let name = format!("{{{}}}", parameter["name"].as_str().expect("a name"));
                parameter["example"] = case.fill(&name).into();
            }
        }
        if let Some(body) = &case.body {
            operation["requestBody"]["content"]["application/json"]["example"] = body.clone();
        }
    }
    team.write("openapi.json", &document.to_string());
    let ids: BTreeSet<&str> = cases.iter().map(|case| case.id.as_str()).filter(|id| !id.is_empty()).collect();
    let settings = fs::read_to_string(source("schemathesis.toml")).expect("read");
    team.write("schemathesis.toml", &format!("{settings}\n[dictionaries.ids]\nvalues = {}\n", json!(ids)));
    let mut command = Command::new(python.expect("installed"));
    command.args(["-m", "schemathesis.cli", "run", "openapi.json", "--report-har-path=requests.har"]);
    command.current_dir(team.root()).env_clear().env("URL", &server.url).env("TOKEN", token("ada"));
    eprintln!("{}", succeed(&mut command).unwrap_or_else(|why| panic!("{why}")));
    let log: Value = serde_json::from_str(&team.read("requests.har")).expect("JSON");
    let entries = log["log"]["entries"].as_array().expect("entries");
    for case in &cases {
        let url = format!("{}/api/v1{}", server.url, case.fill(case.route));
        let succeeded = |entry: &Value| {
            let asked = entry["request"]["url"].as_str().and_then(|url| url.split('?').next());
            asked == Some(&*url) && entry["request"]["method"] == case.method && entry["response"]["status"] == 200
        };
        assert!(entries.iter().any(succeeded), "no success of {} {} was checked", case.method, case.route);
    }
}

fn source(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/serve").join(name)
}

/// Installs the pinned packages into the build folder, unless they are there. Returns their Python.
fn install() -> Result<PathBuf, String> {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("schemathesis");
    let lock = File::create(folder.with_extension("lock")).expect("a file");
    lock.lock().expect("locked");
    let python = folder.join("bin/python");
    let pinned = source("requirements.txt");
    let installed = folder.join("installed");
    if !python.exists() || fs::read(&installed).ok() != fs::read(&pinned).ok() {
        succeed(Command::new("python3").args(["-m", "venv", "--clear"]).arg(&folder))?;
        succeed(Command::new(&python).args(["-m", "pip", "install", "--quiet", "--no-compile", "-r"]).arg(&pinned))?;
        fs::copy(pinned, installed).expect("copied");
    }
    Ok(python)
}

fn succeed(command: &mut Command) -> Result<String, String> {
    let output = command.output().map_err(|error| format!("python3: {error}"))?;
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    if output.status.success() { Ok(printed) } else { Err(printed) }
}

//! Roles that are limited to inventories.

use serde_json::{Value, json};

use crate::serve::server::{Server, Team};

fn values(list: &Value, key: &str) -> Vec<Value> {
    list.as_array().expect("a list").iter().map(|one| one[key].clone()).collect()
}

fn subject(runbook: &str, inventory: &str) -> Value {
    json!({ "runbook": runbook, "inventory": inventory })
}

/// Starts a run, and returns the paths of its job and of itself.
fn start(server: &Server, who: &str, subject: &Value) -> (String, String) {
    let plan = server.post(who, "/plans", subject).json();
    let job = server.post(who, "/runs", &json!({ "subject": subject, "plan": plan["plan"] })).json();
    let job = format!("/jobs/{}", job["id"].as_str().expect("an ID"));
    let run = server.wait_for(&job, |job| job["runs"][0].is_string())["runs"][0].clone();
    (job, format!("/runs/{}", run.as_str().expect("an ID")))
}

#[test]
fn a_role_on_staging_reaches_nothing_of_production() {
    let team = Team::new("inventories: { staging: inventory.yaml, production: production.yaml }\n");
    let settings = team.read("serve.yaml").replace("areas: [db]", "inventories: staging");
    team.write(
        "serve.yaml",
        &settings.replace("[ada], may: [run, approve]", "[ada], may: [run, approve], inventories: production"),
    );
    team.write("production.yaml", &team.read("inventory.yaml"));
    let server = team.serve(&[]);
    let (job, own) = start(&server, "dora", &subject("db/health", "staging"));
    server.wait_for(&job, |job| job["state"] == "ended");
    let production = subject("web/restart", "production");
    let (job, run) = start(&server, "ada", &production);
    server.wait_for(&run, |run| run["question"].is_object());

    let words = "on the inventory `production`";
    for path in [job, run.clone(), format!("{run}/report"), format!("{run}/events"), format!("{run}/approval")] {
        server.get("dora", &path).refused(403, words);
    }
    for (path, body) in [
        ("/plans".to_owned(), production.clone()),
        ("/runs".to_owned(), json!({ "subject": production, "plan": "any" })),
        ("/checks".to_owned(), json!({ "runbooks": ["db/health"], "inventory": "production" })),
        (format!("{run}/answer"), json!({ "question": 1, "text": "web" })),
        (format!("{run}/votes"), json!({ "question": "any", "approved": true, "reason": "fine" })),
        (format!("{run}/cancel"), json!({})),
    ] {
        server.post("dora", &path, &body).refused(403, words);
    }

    let list = |who: &str, path: &str, key: &str| server.get(who, path).json()[key].clone();
    assert_eq!(values(&list("dora", "/board", "rows"), "inventory"), ["staging", "staging"]);
    assert_eq!(list("dora", "/runbooks/web/restart", "inventories"), json!(["staging"]));
    assert_eq!(list("dora", "/runs?limit=1", "runs")[0]["run"], own["/runs/".len()..], "a newer run is hidden");
    assert!(!list("dora", "/jobs", "jobs").to_string().contains("production"));
    assert!(list("ada", "/jobs", "jobs").to_string().contains("production"));
    assert!(values(&list("dora", "/acts", "acts"), "by").iter().all(|by| by == "dora"));
    assert!(values(&list("vera", "/acts", "acts"), "by").iter().any(|by| by == "ada"));
    server.post("ada", &format!("{run}/cancel"), &json!({})).json();
    server.wait_for(&run, |run| run["summary"]["state"] == "cancelled");
}

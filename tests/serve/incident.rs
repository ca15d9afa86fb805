//! Board, channels, metrics and prune tell one story, and people get what they need to answer and approve.

use std::fs;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};

use super::api::{ASKS, QUICK, answer_question, metrics, runbook};
use super::notices::Inbox;
use super::pages::page;
use super::server::{Server, Team, token};
use crate::support::{diagnosis, until};

fn idle(server: &Server) -> Value {
    server.wait_for("/jobs", |open| open["jobs"] == json!([]));
    server.get("vera", "/board").json()
}

fn check(server: &Server, name: &str) -> Value {
    server.post("chris", "/checks", &json!({ "runbooks": [name] })).json();
    idle(server)
}

fn add_dead_host(team: &Team) {
    team.write(
        "inventory.yaml",
        &(team.read("inventory.yaml") + "  gone: { connect: { via: exec, command: ['false'] } }\n"),
    );
}

/// Approves as `april`, and returns what she has read.
fn approve(server: &Server, run: &str) -> Value {
    let gate = server.wait_for(&format!("/runs/{run}/approval"), |_| true)["gate"].take();
    let vote = json!({ "question": gate["question"], "approved": true, "reason": "read it" });
    server.post("april", &format!("/runs/{run}/votes"), &vote).json();
    gate
}

#[test]
fn failure_ends_everywhere_at_once() {
    let (mut inbox, team, _silent) = Inbox::with_team("");
    let step = "{ id: it, hosts: web-1, run: 'test {{params.db}} = b', undo: none, why: a test }";
    runbook(&team, "web/fix", step);
    team.write(
        "runbooks/web/fix.yaml",
        &(team.read("runbooks/web/fix.yaml") + "params: { db: { type: string, default: a } }"),
    );
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/fix");
    let failed = inbox.message(": failed");
    let is_open = || {
        let pruned = team.ends(0, "runs --prune --until 2999-01-01 --dry-run --output json").out;
        [
            idle(&server)["attention"][0]["run"]["run"] == run,
            metrics(&server, "vera").contains("refloat_run_failed{runbook=\"web/fix\",inventory=\"default\"} 1"),
            serde_json::from_str::<Value>(&pruned).expect("JSON")["kept"][0]["why"] == "open",
        ]
    };
    team.ends(0, "run runbooks/web/fix.yaml -i inventory.yaml -p db=b");
    inbox.message(": done");
    assert_eq!((is_open(), inbox.about("").len()), ([true; 3], 2), "another database was fixed");

    team.ends(0, &format!("runs --dismiss {run}"));
    let resolved = inbox.message("the failure was dismissed");
    assert_eq!((&resolved["status"], &resolved["key"], is_open()), (&json!("resolved"), &failed["key"], [false; 3]));
    team.ends(4, "runs --dismiss @1");
}

#[test]
fn outage_ends_while_its_host_stays_away() {
    let (mut inbox, team, _silent) = Inbox::with_team("watch: { for: 0s }\n");
    add_dead_host(&team);
    let symptom = "{ id: down, hosts: web-1, symptom: { command: test -e ~/down } }";
    runbook(&team, "web/fix", &format!("{symptom}, {}", QUICK.replace("hosts: web", "hosts: gone")));
    team.write("web-1/down", "");
    let server = team.serve(&[]);
    check(&server, "web/fix");
    let outage = inbox.message("Outage: gone is unreachable");
    fs::remove_file(team.path("web-1/down")).expect("a file");
    check(&server, "web/fix");
    let over = inbox.message("the outage on default is over");
    let rest = inbox.message("gone is unreachable: web/fix");
    assert_eq!((&over["status"], &over["key"]), (&json!("resolved"), &outage["key"]));
    assert_eq!((&rest["status"], &rest["topics"]), (&json!("firing"), &json!(["unreachable"])));
    assert_ne!(rest["key"], outage["key"]);
}

#[test]
fn degraded_is_no_outage() {
    let (mut inbox, team, _silent) = Inbox::with_team("watch: { for: 0s }\n");
    diagnosis::write_runbooks(&team);
    let server = team.serve(&[]);
    let diagnose = || {
        server.post("chris", "/diagnoses", &json!({ "area": "web" })).json();
        idle(&server)
    };
    diagnosis::lose(&team, &["web-2"]);
    diagnose();
    let outage = inbox.message("Outage on default");
    diagnosis::found(&team, &json!({ "state": "degraded", "summary": "One is stopped.", "stopped": ["web-2"] }));
    assert_eq!(diagnose()["findings"][0]["found"]["state"], "degraded");
    assert_eq!(inbox.message("Resolved")["key"], outage["key"]);
    assert_eq!(inbox.message("Degraded")["topics"], json!(["degraded"]));
    assert_eq!(inbox.about("").len(), 3);
    assert!(
        metrics(&server, "vera")
            .contains(r#"refloat_survey_trouble{survey="web/survey",inventory="default",state="degraded"} 1"#)
    );
}

#[test]
fn outage_is_told_before_other_checks() {
    let (mut inbox, team, _silent) = Inbox::with_team("watch: { for: 0s }\n");
    diagnosis::write_runbooks(&team);
    let probe = "{ command: 'until [ -e ~/go ]; do sleep 0.1; done', timeout: 10m }";
    runbook(&team, "db/slow", &format!("{{ id: slow, hosts: web-1, require: {probe} }}, {QUICK}"));
    diagnosis::lose(&team, &["web-2"]);
    let server = team.serve(&[]);
    server.post("chris", "/checks", &json!({ "runbooks": ["db/slow", "web/force"] })).json();
    inbox.message("Outage on default");
    team.write("web-1/go", "");
    idle(&server);
    assert_eq!(inbox.about("").len(), 1);
}

#[test]
fn rehearsal_is_not_told_as_a_fact() {
    let team = Team::new("");
    diagnosis::write_runbooks(&team);
    let guard = "  - { id: safe, require: { that: len(targets.lost) == 0, message: nobody leads } }\n  - { id: agree";
    team.write("runbooks/web/force.yaml", &team.read("runbooks/web/force.yaml").replace("  - { id: agree", guard));
    let check = || team.ends(1, "check runbooks/web/force.yaml runbooks/web/start.yaml -i inventory.yaml").out;
    assert!(check().contains("nobody leads"));
    diagnosis::found(&team, &json!({ "state": "degraded", "summary": "One is stopped.", "stopped": ["web-1"] }));
    let out = check();
    assert!(!out.contains("nobody leads") && out.contains("cannot be rehearsed"), "{out}");
}

#[test]
fn firing_alert_is_never_all_clear() {
    let team = Team::new("");
    let server = team.serve(&[]);
    check(&server, "db/health");
    // as Grafana may send it
    let login = format!("Basic {}", STANDARD.encode(format!("grafana:{}", token("chris"))));
    let headers = [("Authorization", login.as_str()), ("Content-Type", "application/json")];
    let board = |status: &str| {
        let alerts =
            json!({ "alerts": [{ "status": status, "labels": { "alertname": "Slow", "refloat_area": "db" } }] });
        server.send("PUT", "/api/v1/alerts", &headers, &alerts.to_string()).expect("an answer").json();
        idle(&server);
        page(&server, "vera", "/")
    };
    let shown = board("firing");
    assert!(
        shown.contains("An alert fires") && shown.contains("alert Slow") && !shown.contains("All clear"),
        "{shown}"
    );
    assert!(board("resolved").contains("All clear"));
    assert_eq!(server.send("GET", "/api/v1/board", &headers, "").expect("an answer").status, 401);
}

#[test]
fn refusal_stands_beside_the_question() {
    let (mut inbox, team, _silent) = Inbox::with_team("");
    let ask = "{ id: key, sensitive: true, ask: { message: 'Next key?' } }";
    let wrong = "{ id: wrong, when: 'outputs.key.answer != \"the-right-key\"', note: The safe did not take it }";
    let until_right = "{ at_most: 5, delay: 10ms, until: { that: 'outputs.key.answer == \"the-right-key\"' } }";
    runbook(&team, "web/open", &format!("{{ id: keys, repeat: {until_right}, steps: [{ask}, {wrong}] }}, {QUICK}"));
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/open");
    let waits = inbox.message("web/open waits for an answer");
    let answer = |number: usize, text: &str| {
        server.wait_for(&format!("/runs/{run}"), |run| run["question"]["question"] == number);
        let shown = page(&server, "ruth", &format!("/runs/{run}"));
        server.post("ruth", &format!("/runs/{run}/answer"), &json!({ "question": number, "text": text })).json();
        shown
    };
    let first = answer(1, "half-of-a-key");
    assert!(first.contains("<label class=\"grow\">Your answer<") && first.contains("<title>waiting: "), "{first}");
    let second = answer(2, "the-right-key");
    assert!(second.contains("The safe did not take it</p></div></div><p class=\"lines\">Next key?"), "{second}");
    assert!(second.contains("answered by ruth") && !second.contains("accepted by"), "{second}");
    assert_eq!(inbox.message("no longer waits for an answer")["key"], waits["key"]);
    assert_eq!(inbox.about("an answer").len(), 2, "all rounds are one wait");
}

#[test]
fn setting_requires_a_second_person() {
    let (mut inbox, team, _silent) = Inbox::with_team("approvals: [{ areas: [web] }]\n");
    let change = "{ id: mark, hosts: web-1, run: echo once >> ~/marks, undo: none, why: a test }";
    runbook(&team, "web/asks", &format!("{ASKS}, {change}"));
    runbook(&team, "web/silent", &format!("{change}, {QUICK}"));
    runbook(&team, "db/free", QUICK);
    runbook(&team, "db/wraps", "{ id: inner, use: { runbook: web/silent } }");
    let server = team.serve(&[]);
    let is_done = |run: &str| server.wait_for(&format!("/runs/{run}"), |run| run["summary"]["state"] == "done");
    is_done(&server.start_run("ruth", "db/free"));

    let run = server.start_run("ruth", "web/asks");
    answer_question(&server, &run);
    inbox.message("web/asks waits for approval");
    assert!(!team.path("web-1/marks").exists());
    assert_eq!(approve(&server, &run)["step"], "sure");
    is_done(&run);
    assert_eq!(inbox.message("approved by april")["text"], "april: read it");

    let run = server.start_run("ruth", "db/wraps");
    server.wait_for(&format!("/runs/{run}/approval"), |_| true);
    approve(&server, &run);
    is_done(&run);

    let run = server.start_run("ruth", "web/silent");
    server.wait_for(&format!("/runs/{run}/approval"), |_| true);
    // the run keeps the rule that it began with
    drop(server);
    until("the run has detached", || team.ends(0, "runs").out.contains("detached"));
    team.write("serve.yaml", &team.read("serve.yaml").replace("approvals: [{ areas: [web] }]", ""));
    let server = team.serve(&[]);
    assert_eq!(approve(&server, &run)["step"], "mark");
    server.wait_for(&format!("/runs/{run}"), |run| run["summary"]["state"] == "done");
    assert_eq!(team.read("web-1/marks"), "once\nonce\nonce\n");

    team.write("serve.yaml", "approvals: [{ inventories: [prod] }]");
    assert!(team.ends(3, "validate serve.yaml").all().contains("unknown inventory `prod`"));
    team.write("serve.yaml", "approvals: [{ areas: [consul, wbe] }]");
    let said = team.ends(3, "validate serve.yaml").all();
    assert!(said.contains("unknown area `wbe`") && !said.contains("unknown area `consul`"), "{said}");
}

#[test]
fn record_has_whole_commands_and_no_colours() {
    let team = Team::new("");
    let script = format!(r": {}\nprintf '\\033[32mfine\\033[0m\\n' # the-last-words", "word ".repeat(50));
    runbook(&team, "web/long", &format!("{{ id: it, hosts: web, run: \"{script}\", undo: none, why: a test }}"));
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/long");
    idle(&server);
    let pages = ["", "/log", "/report.html"].map(|part| page(&server, "vera", &format!("/runs/{run}{part}")));
    for shown in &pages {
        assert!(
            shown.contains("the-last-words") && (shown.contains("\nfine\n") || shown.contains(">fine<")),
            "{shown}"
        );
        assert!(!shown.contains("u{1b}"), "{shown}");
    }
    let report: Value = serde_json::from_str(&team.ends(0, "report --format json").out).expect("JSON");
    for host in 0..2 {
        assert!(report["done"][host]["note"].to_string().contains("the-last-words"), "{report}");
    }
    assert_eq!(report["events"].to_string().matches("the-last-words").count(), 1, "hosts share a command");
}

#[test]
fn pause_stays_unless_it_is_named() {
    let team = Team::new("");
    for (name, run) in [("pause", "touch ~/paused"), ("lift", "rm -f ~/paused")] {
        runbook(
            &team,
            &format!("agent/{name}"),
            &format!("{{ id: it, hosts: hosts, run: {run}, undo: none, why: a test }}"),
        );
        let file = format!("runbooks/agent/{name}.yaml");
        team.write(&file, &(team.read(&file) + "params: { hosts: { type: hosts } }\n"));
    }
    team.write(
        "refloat.yaml",
        "hooks: { agent: { around: web/out, hosts: web, pause: agent/pause, lift: agent/lift } }\n",
    );
    runbook(&team, "web/out", "{ id: fence, hosts: web-2, run: test -e ~/paused, undo: none, why: a test }");
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/out");
    let paused = || ["web-1/paused", "web-2/paused"].map(|file| team.path(file).exists());
    assert_eq!(idle(&server)["duties"][0]["run"]["run"], run);
    assert!(page(&server, "ruth", &format!("/runs/{run}")).contains("Lift the pause now"));
    server.post("ruth", &format!("/runs/{run}/duties"), &json!({})).json();
    idle(&server);
    assert_eq!(paused(), [false, true]);
    server.post("ruth", &format!("/runs/{run}/duties"), &json!({ "duties": ["web-2/agent.pause"] })).json();
    assert_eq!((&idle(&server)["duties"], paused()), (&json!([]), [false, false]));
}

#[test]
fn restore_in_another_folder_keeps_duties() {
    let team = Team::new(
        "  - { users: [dora], may: [run], inventories: [production] }\ninventories: { production: inventory.yaml }\n",
    );
    add_dead_host(&team);
    runbook(&team, "web/owes", "{ id: fence, hosts: gone, reach: later, run: 'true', undo: none, why: a test }");
    let server = team.serve(&[]);
    let run = server.start_run("dora", "web/owes");
    idle(&server);
    team.ends(0, "runs --backup copy");
    drop(server);
    for file in ["serve.yaml", "inventory.yaml", "runbooks/db/health.yaml", "runbooks/web/owes.yaml"] {
        team.write(&format!("new/{file}"), &team.read(file));
    }
    let server = Server::start(team.line("serve --listen 127.0.0.1:0 --state ../copy").current_dir(team.path("new")));
    assert_eq!(server.get("dora", "/board").json()["duties"][0]["run"]["run"], run);
    server
        .post("dora", &format!("/runs/{run}/duties/close"), &json!({ "duties": ["gone"], "reason": "rebuilt" }))
        .json();
    assert_eq!(idle(&server)["duties"], json!([]));
}

#[test]
fn default_param_repairs_a_failure_without_it() {
    let team = Team::new("");
    runbook(&team, "web/fix", "{ id: it, hosts: web-1, run: 'test -e ~/{{params.db}}', undo: none, why: a test }");
    team.write(
        "runbooks/web/fix.yaml",
        &(team.read("runbooks/web/fix.yaml") + "params: { db: { type: string, default: a } }"),
    );
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/fix");
    assert_eq!(idle(&server)["attention"][0]["run"]["run"], run);
    team.write("web-1/a", "");
    team.ends(0, "run web/fix -i inventory.yaml -p db=a");
    assert_eq!(idle(&server)["attention"], json!([]));
}

#[test]
fn refused_run_offers_no_duty() {
    let team = Team::new("");
    add_dead_host(&team);
    let fence = QUICK.replace("hosts: web", "hosts: gone, reach: later");
    runbook(&team, "web/owes", &format!("{fence}, {{ id: safe, hosts: web-1, require: {{ command: 'false' }} }}"));
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/owes");
    let refused = server.wait_for(&format!("/runs/{run}"), |run| run["summary"]["state"] == "refused");
    assert_eq!(refused["summary"]["duties"], serde_json::json!([]), "it has changed nothing");
    for path in [&format!("/runs/{run}"), "/history"] {
        let shown = page(&server, "ruth", path);
        assert!(!shown.contains("Carry out") && !shown.contains("Pending "), "{shown}");
    }
}

#[test]
fn export_warns_of_a_password() {
    let team = Team::new("");
    runbook(&team, "web/url", "{ id: it, hosts: web-1, run: 'echo {{params.url}}', undo: none, why: a test }");
    team.write("runbooks/web/url.yaml", &(team.read("runbooks/web/url.yaml") + "params: { url: { type: string } }"));
    for line in ["run web/url -i inventory.yaml -v -p url=postgres://shop:Ab3/xY9zQ7@db/shop", "report --format json"] {
        assert!(!team.ends(0, line).all().contains("xY9zQ7"), "{line}");
    }
    assert!(team.ends(0, "runs --export @1 file").all().contains("has the password of a URL"));
}

#[test]
fn failed_rehearsal_raises_no_alert() {
    let (mut inbox, team, _silent) = Inbox::with_team("");
    diagnosis::write_runbooks(&team);
    let steps = "  - { id: safe, require: { that: len(targets.lost) == 0 } }
  - { id: next, hosts: web-1, gather: { it: { command: 'false' } } }\n  - { id: agree";
    team.write("runbooks/web/force.yaml", &team.read("runbooks/web/force.yaml").replace("  - { id: agree", steps));
    diagnosis::found(&team, &json!({ "state": "degraded", "summary": "One is stopped.", "stopped": ["web-1"] }));
    team.ends(1, "check web/force web/start -i inventory.yaml --config serve.yaml");
    assert_eq!(inbox.about("").iter().map(|one| &one["topics"][0]).collect::<Vec<_>>(), ["degraded"]);
}

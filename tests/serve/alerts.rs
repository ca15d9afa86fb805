//! Alerts that a runbook is for: their looks, pages and messages. `e2e::alerts` has them with Prometheus and a browser.

use std::fs;

use serde_json::{Value, json};

use super::api::{ASKS, QUICK, answer_question, runbook};
use super::notices::Inbox;
use super::pages::{location, page, send};
use super::processes;
use super::server::{Response, Server, Team};
use crate::support::postgres::Postgres;
use crate::support::{diagnosis, until};

/// A host is full while it has the file `full`. Each look adds a line to `looks`, and waits while there is a file `hold`.
pub const FULL: &str = r#"runbook: web/full
title: Free the disk
risk: reversible
alert:
  match: { alertname: Full }
  params: { host: labels.instance, mount: labels.mountpoint }
params:
  host: { type: host }
  mount: { type: string }
defaults: { hosts: host }
steps:
  - { id: full, symptom: { command: test -e ~/full } }
  - id: see
    look:
      usage:
        command: echo {{params.mount}} >> ~/looks; while [ -e ~/hold ]; do sleep 0.1; done; echo "used $((6 * 7))"
        timeout: 10m
  - { id: free, run: rm ~/full, undo: none }
"#;

fn prepare(team: Team) -> Team {
    team.write("runbooks/web/full.yaml", FULL);
    team.write("web-2/full", "");
    team
}

pub fn full(host: &str, mount: &str) -> Value {
    json!({ "labels": { "alertname": "Full", "instance": host, "mountpoint": mount } })
}

fn post(server: &Server, who: &str, status: &str, alerts: &[Value]) -> Response {
    server.post(who, "/alerts", &json!({ "status": status, "alerts": alerts }))
}

fn firing(server: &Server) -> Vec<Value> {
    serde_json::from_value(server.get("vera", "/board").json()["runbook_alerts"].take()).expect("a list")
}

/// Waits until the board has so many alerts, and none of them waits for a look.
fn looked(server: &Server, count: usize) -> Vec<Value> {
    let is_done = |all: &Vec<Value>| all.len() == count && all.iter().all(|one| one["queued"].is_null());
    server.wait_for("/board", |board| board["runbook_alerts"].as_array().is_some_and(is_done));
    firing(server)
}

fn path(alert: &Value) -> String {
    format!("/alerts/{}", alert["id"].as_str().expect("an ID"))
}

/// The mounts that were looked at on web-2.
fn looks(team: &Team) -> Vec<String> {
    fs::read_to_string(team.path("web-2/looks")).unwrap_or_default().lines().map(str::to_owned).collect()
}

/// The hidden fields of a form, as a browser sends them.
fn form(page: &str, action: &str) -> String {
    let (_, form) = page.split_once(&format!("action=\"{action}\"")).unwrap_or_else(|| panic!("no {action}: {page}"));
    let fields = form.split("</form>").next().expect("an end").split("type=\"hidden\" name=\"").skip(1);
    let fields = fields.map(|field| field.split('"').collect::<Vec<_>>());
    url::form_urlencoded::Serializer::new(String::new()).extend_pairs(fields.map(|it| (it[0], it[2]))).finish()
}

#[test]
fn alert_leads_to_its_host_and_a_run() {
    let (mut inbox, team, _silent) = Inbox::with_team("watch: { for: 0s }\n");
    let team = prepare(team);
    let server = team.serve(&[]);
    let alerts = [full("web-2:9100", "/srv")];
    assert_eq!(post(&server, "chris", "firing", &alerts).json()["jobs"], json!([]), "no diagnosis");
    let alert = looked(&server, 1).remove(0);
    assert_eq!(
        (&alert["verdict"], &alert["params"]),
        (&json!("present"), &json!({ "host": "web-2", "mount": "/srv" }))
    );
    assert!(team.path("web-2/full").exists() && !team.path("web-1/looks").exists());
    let board = page(&server, "vera", "/");
    let path = path(&alert);
    assert!(board.contains("Full (web-2, /srv)") && board.contains("1 firing alert"), "{board}");
    assert!(!board.contains("no cause so far") && !board.contains("All clear"), "{board}");
    let message = inbox.message("Alert Full (web-2, /srv) on default: symptom present");
    assert_eq!(message["status"], "info", "no pager takes that");
    assert!(message["text"].to_string().contains(&format!("{}{path}", server.url)), "{message}");
    assert!(!message.to_string().contains("used 42"), "{message}");

    post(&server, "chris", "firing", &alerts).json();
    looked(&server, 1);
    assert_eq!(looks(&team), ["/srv"], "a repetition waits");
    assert_eq!(send(&server, "vera", "POST", &path, "").status, 403);
    assert_eq!(send(&server, "chris", "POST", &path, "").status, 303);
    looked(&server, 1);
    assert_eq!(looks(&team), ["/srv", "/srv"]);

    let read = page(&server, "vera", &path);
    assert!(read.contains("used 42") && read.contains("needs the role") && !read.contains("Show the plan"), "{read}");
    let plan = send(&server, "ruth", "POST", "/plans", &form(&page(&server, "ruth", &path), "/plans")).body;
    let started = send(&server, "ruth", "POST", "/runs", &form(&plan, "/runs"));
    let job = server.wait_for(location(&started), |job| job["state"] == "ended");
    assert!(!team.path("web-2/full").exists(), "{job}");
    let report = page(&server, "vera", &format!("/runs/{}/report.html", job["runs"][0].as_str().expect("a run")));
    assert!(report.contains("alert Full (web-2, /srv)"), "{report}");
    // the run has overtaken the findings
    inbox.message("symptom absent");
    assert_eq!(inbox.about("Alert Full").len(), 2);
    assert!(read.contains("then comes to") && !page(&server, "vera", &path).contains("then comes to"));

    post(&server, "chris", "resolved", &alerts).json();
    assert!(firing(&server).is_empty());
    assert!(page(&server, "vera", &path).contains("<b>Resolved</b>"));
}

#[test]
fn later_start_is_a_new_alert() {
    let team = prepare(Team::new(""));
    let server = team.serve(&[]);
    let tell = |status: &str, starts: u8, ends: Option<u8>| {
        let mut alert = full("web-2", "/srv");
        let at = |hour: u8| format!("2026-01-05T{hour:02}:00:00Z");
        (alert["startsAt"], alert["endsAt"]) = (json!(at(starts)), json!(ends.map(at)));
        post(&server, "chris", status, &[alert]).json();
    };
    tell("firing", 1, None);
    assert_eq!(looked(&server, 1)[0]["verdict"], "present");
    fs::remove_file(team.path("web-2/full")).expect("removed");
    tell("firing", 3, None);
    assert_eq!(looked(&server, 1)[0]["verdict"], "absent");
    for ends in [Some(2), None] {
        tell("resolved", 1, ends);
        assert_eq!(firing(&server).len(), 1, "{ends:?}");
    }
    tell("resolved", 1, Some(4));
    assert!(firing(&server).is_empty());
}

#[test]
fn ended_alert_hides_the_inventory_without_its_host() {
    let team = prepare(Team::new("inventories: { production: inventory.yaml, staging: staging.yaml }\n"));
    team.write("staging.yaml", "inventory: staging\nhosts: { other: { connect: { via: local } } }\n");
    let server = team.serve(&[]);
    post(&server, "chris", "firing", &[full("web-2", "/srv")]).json();
    let alert = looked(&server, 1).remove(0);
    let id = alert["id"].as_str().expect("an ID");
    assert_eq!(send(&server, "ruth", "POST", "/dismissals", &format!("id={id}")).status, 303);
    // its look needs a round of the server, which also archives
    post(&server, "chris", "firing", &[full("web-1", "/srv")]).json();
    server.wait_for("/board", |board| {
        board["runbook_alerts"].as_array().is_some_and(|all| all.iter().all(|one| one["queued"].is_null()))
    });
    assert_eq!(firing(&server).iter().map(|one| &one["inventory"]).collect::<Vec<_>>(), ["production"]);
}

#[test]
fn repeated_alert_gets_a_look_after_a_mended_file() {
    let team = prepare(Team::new(""));
    team.write("runbooks/web/full.yaml", &FULL.replace("run: rm", "hosts: nobody, run: rm"));
    let server = team.serve(&[]);
    let alerts = [full("web-2", "/srv")];
    for verdict in ["invalid", "present"] {
        post(&server, "chris", "firing", &alerts).json();
        assert_eq!(looked(&server, 1)[0]["verdict"], verdict);
        team.write("runbooks/web/full.yaml", FULL);
    }
}

#[test]
fn hostile_labels_do_nothing() {
    let team = prepare(Team::new(""));
    let server = team.serve(&[]);
    let accepted = ["$(touch ~/hit)", "'; touch ~/hit; '", "\"`touch ~/hit`", "<img src=x onerror=alert(1)>"];
    let refused = [("-rf", "begins with a dash"), ("/srv/../etc", "has `..`"), ("a\nb", "control character")];
    let mut alerts: Vec<Value> =
        accepted.iter().chain(refused.iter().map(|one| &one.0)).map(|it| full("web-2", it)).collect();
    alerts.extend(["web", "all", "web-*", "controller"].map(|host| full(host, "/")));
    alerts[0]["labels"]["<script>"] = json!("</dd><script>alert(1)</script>");
    post(&server, "chris", "firing", &alerts).json();
    for alert in looked(&server, alerts.len()) {
        let shown = page(&server, "ruth", &path(&alert));
        let mount = &alert["labels"]["mountpoint"];
        let expected = match refused.iter().find(|(value, _)| mount == value) {
            Some((_, why)) => {
                assert!(shown.contains(why) && shown.contains("Nothing has run"), "{shown}");
                "refused"
            }
            None if mount == "/" => "no_such_host",
            None => "present",
        };
        assert_eq!(alert["verdict"], expected, "{alert}");
        assert_eq!(shown.contains("Show the plan"), expected == "present", "{shown}");
        assert!(!shown.contains("<img") && !shown.contains("<script>"), "{shown}");
    }
    assert!(["/", "/alerts"].iter().all(|path| !page(&server, "ruth", path).contains("<img")));
    let mut seen = looks(&team);
    let mut accepted = accepted;
    seen.sort();
    accepted.sort_unstable();
    assert_eq!(seen, accepted);
    assert!(!team.path("web-2/hit").exists() && !team.path("web-1/looks").exists());
}

#[test]
fn label_with_a_password_fills_no_param() {
    let team = prepare(Team::new(""));
    let server = team.serve(&[]);
    post(&server, "ruth", "firing", &[full("web-2", "nfs://shop:Marten-12@nas/data")]).json();
    let alert = looked(&server, 1).remove(0);
    assert_eq!((&alert["verdict"], &alert["params"]), (&json!("refused"), &Value::Null));
    assert!(looks(&team).is_empty());
    let found = server.get("vera", &path(&alert)).body;
    assert!(found.contains("has a password") && !found.contains("Marten-12"), "{found}");
}

#[test]
fn roles_limit_the_reach_of_an_alert() {
    let roles = "  - { users: [april], may: [check], inventories: [test] }\n";
    let team = prepare(Team::new(&format!("{roles}inventories: {{ prod: inventory.yaml, test: test.yaml }}\n")));
    team.write("test.yaml", &team.read("inventory.yaml").replace("web-2", "web-3"));
    let server = team.serve(&[]);
    let alerts = [full("web-2", "/srv")];
    post(&server, "vera", "firing", &alerts).refused(403, "lacks the role `check`");
    post(&server, "dora", "firing", &alerts).json();
    assert!(firing(&server).is_empty(), "her roles are in another area");

    post(&server, "april", "firing", &alerts).json();
    let alert = looked(&server, 1).remove(0);
    assert_eq!((&alert["inventory"], &alert["verdict"]), (&json!("test"), &json!("no_such_host")));
    assert!(looks(&team).is_empty());

    post(&server, "chris", "firing", &alerts).json();
    let alert = looked(&server, 1).remove(0);
    assert_eq!((&alert["inventory"], &alert["verdict"]), (&json!("prod"), &json!("present")));
    post(&server, "april", "resolved", &alerts).json();
    assert_eq!(firing(&server)[0]["id"], alert["id"], "she cannot end it on prod");
    assert_eq!(server.get("dora", "/board").json()["runbook_alerts"], json!([]));
    assert!(
        ["", "/live"]
            .iter()
            .all(|live| send(&server, "dora", "GET", &format!("{live}{}", path(&alert)), "").status == 403)
    );
    server.post("chris", "/dismissals", &json!({ "id": alert["id"] })).refused(403, "lacks the role `run`");
    assert_eq!(server.post("ruth", "/dismissals", &json!({ "id": alert["id"] })).json()["runbook_alerts"], json!([]));
}

#[test]
fn other_alerts_rehearse_nothing_and_keep_their_names() {
    let team = prepare(Team::new(""));
    let server = team.serve(&[]);
    let named = |name: &str| [json!({ "labels": { "alertname": name } })];
    let jobs = post(&server, "chris", "firing", &named("Slow")).json();
    assert_eq!(jobs["jobs"][0]["work"]["runbooks"], json!(["db/health", "web/restart"]));
    post(&server, "chris", "firing", &named("Hot")).json();
    let cause = || server.get("vera", "/board").json()["alerts"][0]["cause"].to_string();
    assert!(cause().contains("Slow") && cause().contains("Hot"), "{}", cause());
    post(&server, "chris", "resolved", &named("Hot")).json();
    assert_eq!(cause(), "\"alert Slow\"");

    let mut both = full("web-2", "/srv");
    both["labels"]["refloat_area"] = json!("db");
    assert_eq!(post(&server, "chris", "firing", &[both]).json()["jobs"][0]["work"]["runbooks"], json!(["db/health"]));
    looked(&server, 1);

    for other in ["db/health", "web/restart"] {
        fs::remove_file(team.path(&format!("runbooks/{other}.yaml"))).expect("a file");
    }
    for name in ["Cold", "Wet"] {
        assert_eq!(post(&server, "chris", "firing", &named(name)).json()["jobs"], json!([]));
    }
    let alarms = server.get("vera", "/board").json()["alarms"].to_string();
    assert!(["Cold", "Wet", "fits nothing"].iter().all(|words| alarms.contains(words)), "{alarms}");
}

#[test]
fn alarm_names_the_label_that_a_runbook_needs() {
    let team = Team::new("runbooks: [ web/full, db/big ]\n");
    team.write(
        "runbooks/db/big.yaml",
        &FULL.replace("web/full", "db/big").replace("alertname: Full", "alertname: Big"),
    );
    team.write("runbooks/web/full.yaml", &FULL.replace("alertname: Full", "alertname: Full, severity: [ high, top ]"));
    let server = team.serve(&[]);
    post(&server, "chris", "firing", &[full("web-2", "/srv"), json!({ "labels": { "alertname": "Other" } })]).json();
    let board = server.get("vera", "/board").json();
    let alarms = board["alarms"].as_array().expect("a list").iter().map(Value::to_string);
    let told: Vec<String> =
        alarms.filter(|one| one.contains("web/full has its name, but needs severity=high|top.")).collect();
    assert!(matches!(told.as_slice(), [one] if one.contains("alert Full") && !one.contains("Other")), "{board:#}");
}

#[test]
fn alert_without_a_runbook_pages_nobody() {
    let (mut inbox, team, _silent) = Inbox::with_team("watch: { for: 0s }\nrunbooks: [ web/full, db/full ]\n");
    let team = prepare(team);
    team.write("runbooks/db/full.yaml", &FULL.replace("web/full", "db/full"));
    let server = team.serve(&[]);
    post(&server, "chris", "firing", &[json!({ "labels": { "alertname": "Plain" } })]).json();
    post(&server, "chris", "firing", &[json!({ "labels": { "alertname": "Astray", "refloat_area": "typo" } })]);
    inbox.message("Astray");
    assert!(inbox.about("Plain").is_empty());
    assert!(page(&server, "vera", "/").contains("Plain"));
}

#[test]
fn mute_holds_the_message_back() {
    let (mut inbox, team, _silent) = Inbox::with_team("");
    let team = prepare(team);
    diagnosis::write_runbooks(&team);
    team.write(
        "runbooks/db/full.yaml",
        &FULL.replace("web/full", "db/full").replace("alertname: Full", "alertname: Big"),
    );
    let server = team.serve(&[]);
    server.wait_for("/board", |board| board["clusters"][0].is_object());
    let mute = |duration| json!({ "survey": "web/survey", "duration": duration, "reason": "new disks" });
    server.post("ruth", "/mutes", &mute("1h")).json();
    let mut alert = full("web-2", "/srv");
    post(&server, "chris", "firing", std::slice::from_ref(&alert)).json();
    looked(&server, 1);
    alert["labels"]["alertname"] = json!("Big");
    post(&server, "chris", "firing", &[alert]).json();
    inbox.message("Alert Big");
    assert!(inbox.about("Alert Full").is_empty());
    server.post("ruth", "/mutes", &mute("0s")).json();
    inbox.message("Alert Full");
}

#[test]
fn slow_look_ends_and_old_alert_goes() {
    let team = prepare(Team::new("watch: { timeout: 1s }\njobs: { keep: 1s }\n"));
    team.write("web-2/hold", "");
    let server = team.serve(&[]);
    let alerts = [full("web-2", "/srv")];
    post(&server, "chris", "firing", &alerts).json();
    let alert = looked(&server, 1).remove(0);
    let shown = page(&server, "ruth", &path(&alert));
    assert!(shown.contains("Cannot tell") && shown.contains("it took more than 1s"), "{shown}");
    assert!(!shown.contains("Show the plan"), "its host was not found: {shown}");
    fs::remove_file(team.path("web-2/hold")).expect("a file");
    post(&server, "chris", "resolved", &alerts).json();
    until("it is removed", || server.get("vera", &path(&alert)).status == 404);
}

#[test]
fn alerts_that_were_left_out_raise_an_alarm() {
    let team = prepare(Team::new(""));
    let server = team.serve(&[]);
    let has_alarm = |group: &str, left_out: u32| {
        server
            .post("chris", "/alerts", &json!({ "alerts": [], "groupKey": group, "truncatedAlerts": left_out }))
            .json();
        page(&server, "vera", "/").contains("has left alerts out")
    };
    assert_eq!([has_alarm("disks", 300), has_alarm("pods", 0), has_alarm("disks", 0)], [true, true, false]);
}

#[test]
fn looks_make_way_for_a_run() {
    let team = prepare(Team::new(""));
    runbook(&team, "web/asks", &format!("{ASKS}, {QUICK}"));
    team.write("web-2/hold", "");
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/asks");
    post(&server, "chris", "firing", &["/a", "/b", "/c"].map(|mount| full("web-2", mount))).json();
    until("the first look has begun", || !looks(&team).is_empty());
    assert_eq!(processes::count(&server, "alert"), 1);
    answer_question(&server, &run);
    until("the others have begun", || looks(&team).len() == 3);
    fs::remove_file(team.path("web-2/hold")).expect("a file");
}

/// Sends 500 alerts, and restarts the server while they wait. All but `kept` are resolved before their look.
fn storm(kept: usize) {
    let (mut inbox, team, _silent) = Inbox::with_team("watch: { for: 0s }\n");
    let team = prepare(team);
    runbook(&team, "web/quick", QUICK);
    team.write("web-2/hold", "");
    let server = team.serve(&[]);
    let alerts: Vec<Value> = (0..500).map(|number| full("web-2", &format!("/srv/{number}"))).collect();
    post(&server, "chris", "firing", &alerts).json();
    until("the first looks have begun", || looks(&team).len() >= 4);
    let run = server.start_run("ruth", "web/quick");
    server.wait_for(&format!("/runs/{run}"), |run| run["summary"]["state"] == "done");
    let board = page(&server, "vera", "/");
    assert!(board.contains("All 500 alerts") && board.matches("href=\"/alerts/").count() == 8, "{board}");
    assert_eq!((looks(&team).len(), processes::count(&server, "alert")), (4, 4));

    drop(server);
    let server = team.serve(&[]);
    assert_eq!(firing(&server).len(), 500);
    post(&server, "chris", "resolved", &alerts[kept..]).json();
    fs::remove_file(team.path("web-2/hold")).expect("a file");
    for step in (0..kept).step_by(20) {
        until("the looks go on", || looks(&team).len() >= step);
    }
    assert!(looked(&server, kept).iter().all(|alert| alert["verdict"] == "present"));
    let told = |inbox: &mut Inbox| -> Vec<usize> {
        let count = |one: Value| one["subject"].as_str().and_then(|it| it.split(' ').next()?.parse().ok()).unwrap_or(1);
        inbox.about("symptom present").into_iter().map(count).collect()
    };
    until("all are told", || told(&mut inbox).iter().sum::<usize>() == kept);
    assert!(told(&mut inbox).len() <= 2, "{:?}", told(&mut inbox));
}

#[test]
fn storm_waits_and_outlasts_a_restart() {
    storm(10);
}

#[test]
#[ignore = "starts 500 processes"]
fn storm_loses_no_alert() {
    storm(500);
}

#[test]
fn controllers_share_an_alert() {
    let Some(postgres) = Postgres::start() else { return };
    let team = prepare(Team::new(""));
    let store = postgres.url();
    let mut servers = vec![team.serve(&["--store", &store]), team.serve(&["--store", &store])];
    for server in &servers {
        post(server, "chris", "firing", &[full("web-2", "/srv")]).json();
    }
    for server in &servers {
        assert!(page(server, "vera", &path(&looked(server, 1)[0])).contains("used 42"));
    }
    assert_eq!(looks(&team), ["/srv"]);
    servers.remove(0);
    post(&servers[0], "chris", "firing", &[full("web-2", "/var")]).json();
    looked(&servers[0], 2);
}

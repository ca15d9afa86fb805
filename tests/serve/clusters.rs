//! The state of each cluster, and the alarms about the watch itself.

use std::fmt::Write as _;
use std::fs;
use std::net::TcpListener;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use refloat::base::clock::{Clock as _, SystemClock, Timestamp};
use refloat::base::health::Health;
use refloat::base::secret::Redactor;
use refloat::journal::{Journal, SurveyReading};
use serde_json::{Value, json};

use super::api::{QUICK, metrics, runbook};
use super::notices::Inbox;
use super::pages::{page, send};
use super::server::{Response, Server, Team};
use crate::support::postgres::Postgres;
use crate::support::until;

/// Reports the word in the file `state`, and counts its readings.
const SURVEY: &str = "runbook: app/survey
risk: read-only
applies_to: { group: web }
steps: [{ id: see, hosts: web, gather: { state: { command: 'echo >> ~/reads; cat ~/state' } } }]
targets: { one: web }
outputs: { state: targets.one.one.outputs.see.state, summary: 'concat(\"It is \", targets.one.one.outputs.see.state)' }
";

/// Its check waits while the file `slow` exists.
const MEND: &str = "runbook: app/mend
risk: reversible
applies_to: { group: web }
diagnose: { survey: app/survey, rank: start, when: found.state == \"outage\", does: Mend it }
steps:
  - { id: down, hosts: web, symptom: { command: grep -q outage ~/state } }
  - { id: slow, hosts: web, require: { command: 'while [ -e ~/slow ]; do sleep 0.1; done', timeout: 10m } }
  - { id: fit, hosts: web, require: { command: test ! -e ~/unfit } }
  - { id: mend, hosts: web, run: printf healthy > ~/state, undo: none, why: a test }
";

const QUICKLY: &str = "watch: { for: 0s, trouble: 1s }";
const ALWAYS: &str = "watch: { for: 0s, healthy: 1s }";
const CLUSTER: &str = "/cluster?inventory=production&survey=app/survey";

/// The system `app` on `production` and `staging`, with a bot that hears all, and a pager for outages on `production`.
fn site(more: &str) -> (Team, Inbox, Inbox) {
    let mut settings = "inventories: { production: production.yaml, staging: staging.yaml }\nnotify:\n".to_owned();
    let [bot, pager] =
        [("bot", ""), ("pager", ", only: outage, inventories: production, areas: app")].map(|(name, limits)| {
            let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
            let address = listener.local_addr().expect("an address");
            let _ = writeln!(
                settings,
                "  {name}: {{ webhook: {{ url: 'http://{address}/', secret: {{ file: key }} }}{limits} }}"
            );
            Inbox::on(listener)
        });
    let team = Team::new(&format!("{settings}{more}\n"));
    for name in ["production", "staging"] {
        let host =
            json!({ "connect": { "via": "exec", "command": ["env", format!("HOME={}", team.path(name).display())] } });
        team.write(
            &format!("{name}.yaml"),
            &format!("inventory: {name}\ngroups: {{ web: {{ hosts: box }} }}\nhosts: {{ box: {host} }}\n"),
        );
        set(&team, name, "healthy");
    }
    for (file, text) in
        [("key", "key-of-the-hook"), ("runbooks/app/survey.yaml", SURVEY), ("runbooks/app/mend.yaml", MEND)]
    {
        team.write(file, text);
    }
    (team, bot, pager)
}

fn set(team: &Team, inventory: &str, state: &str) {
    team.write(&format!("{inventory}/next"), state);
    fs::rename(team.path(&format!("{inventory}/next")), team.path(&format!("{inventory}/state"))).expect("moved");
}

fn alert(server: &Server, status: &str, inventory: &str) -> Response {
    let labels = json!({ "alertname": "Few", "refloat_inventory": inventory, "refloat_area": "app" });
    // an end may name another start
    let start = format!("2026-01-0{}T00:00:00Z", status.len());
    server.post("chris", "/alerts", &json!({ "status": status, "alerts": [{ "labels": labels, "startsAt": start }] }))
}

fn check(server: &Server, inventory: &str, runbook: &str) {
    server.post("chris", "/checks", &json!({ "runbooks": [runbook], "inventory": inventory })).json();
    server.wait_for("/jobs", |open| open["jobs"] == json!([]));
}

/// Waits until the server reports on `production`. Only then do other processes leave that cluster to it.
fn until_reported(team: &Team, server: &Server, bot: &mut Inbox) {
    set(team, "production", "unknown");
    check(server, "production", "app/mend");
    bot.message("Unknown state on production");
}

/// Waits until the cluster on `production` has a state, and returns it.
fn becomes(server: &Server, state: &str) -> Value {
    let is_it = |one: &&Value| one["inventory"] == "production" && one["found"]["state"] == state;
    let find = |board: &Value| board["clusters"].as_array()?.iter().find(is_it).cloned();
    find(&server.wait_for("/board", |board| find(board).is_some())).expect("found")
}

#[track_caller]
fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "no {part} in {text}");
}

#[test]
fn state_follows_the_cluster_under_one_alert() {
    let (team, mut bot, mut pager) = site(QUICKLY);
    let server = team.serve(&[]);
    set(&team, "production", "degraded");
    // the rehearsal of the alert's diagnosis never ends
    team.write("production/slow", "");
    alert(&server, "firing", "production").json();
    bot.message("Degraded on production (app)");
    set(&team, "production", "outage");
    let paged = pager.message("Outage on production (app)");
    assert_has(
        &metrics(&server, "vera"),
        r#"refloat_cluster_state{survey="app/survey",inventory="production",state="outage"} 1"#,
    );
    assert_has(&page(&server, "ruth", CLUSTER), "Start app/mend");
    assert_eq!(server.get("dora", "/board").json()["clusters"], json!([]));
    set(&team, "production", "healthy");
    assert_eq!(pager.message("is healthy again")["key"], paged["key"]);
    assert_eq!((pager.about("").len(), &server.get("vera", "/board").json()["findings"]), (2, &json!([])));
    alert(&server, "resolved", "production").json();
    assert_eq!(server.get("vera", "/board").json()["alerts"], json!([]));
    assert!(!team.path("staging/reads").exists(), "nothing asks for a survey there");
    let report = team.ends(0, "report --incident").out;
    assert_has(&report, "app was without service for");
    assert_has(&report, "It was last seen down at");
}

#[test]
fn run_at_a_terminal_renews_the_state() {
    let (team, mut bot, mut pager) = site("watch: { for: 0s, trouble: 1d }");
    let server = team.serve(&[]);
    set(&team, "production", "outage");
    check(&server, "production", "app/mend");
    pager.message("Outage");
    team.ends(0, "check app/mend -i production.yaml --config serve.yaml");
    team.ends(0, "run app/mend -i production.yaml");
    pager.message("is healthy again");
    assert_eq!((pager.about("").len(), bot.about("Outage").len()), (2, 1), "the terminal's check pages no second time");
    let history =
        |query: &str| page(&server, "vera", &format!("/history?{query}")).matches("type=\"checkbox\"").count();
    assert_eq!([history(""), history("inventory=production"), history("inventory=staging")], [1, 1, 0]);
    assert!(history("kind=all") > 2);
}

#[test]
fn limited_check_leaves_its_symptom_to_the_survey() {
    let (team, mut bot, mut pager) = site("watch: { for: 0s, trouble: 1d }");
    team.write("runbooks/app/mend.yaml", &MEND.replace("grep -q outage", "grep -qv healthy"));
    let server = team.serve(&[]);
    until_reported(&team, &server, &mut bot);
    for (state, subject) in [("degraded", "Degraded on production (app)"), ("outage", "Outage on production (app)")] {
        set(&team, "production", state);
        team.ends(0, "check app/mend -i production.yaml --limit box --config serve.yaml");
        assert_eq!(bot.about("symptom").len(), 0);
        bot.message(subject);
    }
    pager.message("Outage on production (app)");
    assert_eq!(pager.about("").len(), 1);
}

#[test]
fn other_path_to_an_inventory_pages_once() {
    let (team, mut bot, mut pager) = site("watch: { for: 0s, trouble: 1d }");
    symlink("production.yaml", team.path("live.yaml")).expect("a link");
    let server = team.serve(&[]);
    until_reported(&team, &server, &mut bot);
    set(&team, "production", "outage");
    team.ends(0, "check app/mend -i live.yaml --config serve.yaml");
    assert_eq!(pager.message("")["survey"], "app/survey");
    assert_eq!(pager.about("").len(), 1);
}

#[test]
fn healing_overtakes_a_symptom() {
    let (team, ..) = site(QUICKLY);
    runbook(&team, "app/other", &format!("{{ id: is, hosts: web, symptom: {{ path: / }} }}, {QUICK}"));
    set(&team, "production", "outage");
    let server = team.serve(&[]);
    check(&server, "production", "app/mend");
    team.ends(0, "check app/other -i production.yaml");
    // no new check can replace that one
    team.write("production/slow", "");
    team.write(
        "runbooks/app/other.yaml",
        &team.read("runbooks/app/other.yaml").replace("path: /", "command: 'while [ -e ~/slow ]; do sleep 0.1; done'"),
    );
    assert!(!page(&server, "vera", CLUSTER).contains("was present"));
    set(&team, "production", "healthy");
    becomes(&server, "healthy");
    assert_has(&page(&server, "vera", CLUSTER), "was present");
}

#[test]
fn hanging_survey_is_unknown() {
    let (team, mut bot, _pager) = site("");
    let hangs = "; while [ -e ~/slow ]; do sleep 0.1; done; cat ~/state', timeout: 2m";
    team.write("runbooks/app/survey.yaml", &SURVEY.replace("; cat ~/state'", hangs));
    let server = team.serve(&[]);
    check(&server, "production", "app/mend");
    team.write("production/slow", "");
    team.write("serve.yaml", &(team.read("serve.yaml") + "watch: { for: 0s, healthy: 1s, timeout: 2s }"));
    assert_has(&bot.message("Unknown state on production")["subject"].to_string(), "it took more than 2s");
}

#[test]
fn dynamic_inventory_is_asked_for_each_reading() {
    let (team, mut bot, _pager) = site(ALWAYS);
    team.write("hosts.sh", "#!/bin/sh\ncat hosts.json\n");
    fs::set_permissions(team.path("hosts.sh"), fs::Permissions::from_mode(0o755)).expect("set");
    let list = |name: &str| {
        let hosts = json!({ "web": [name], "_meta": { "hostvars": { name: { "ansible_connection": "local" } } } });
        team.write("next.json", &hosts.to_string());
        fs::rename(team.path("next.json"), team.path("hosts.json")).expect("moved");
    };
    let survey = "runbook: app/survey\nrisk: read-only\napplies_to: { group: web }\ntargets: { one: web }
steps: [{ id: see, hosts: web, gather: { state: { command: 'test {{host.name}} = new && echo outage || echo healthy' } } }]
outputs: { state: targets.one.one.outputs.see.state, summary: targets.one.one.name }";
    team.write("runbooks/app/survey.yaml", survey);
    team.write("serve.yaml", &team.read("serve.yaml").replace("production.yaml", "hosts.sh"));
    list("old");
    let server = team.serve(&[]);
    becomes(&server, "healthy");
    list("new");
    bot.message("Outage on production (app): new");
}

/// Ends the waits of `for: 1h` soon.
fn shorten_wait(team: &Team) {
    team.write("next.yaml", &team.read("serve.yaml").replace("for: 1h", "for: 2s"));
    fs::rename(team.path("next.yaml"), team.path("serve.yaml")).expect("moved");
}

/// Waits until the server has made so many checks, and is idle.
fn until_checked(server: &Server, checks: usize) {
    server.wait_for("/runs?kind=check", |all| all["runs"][checks - 1].is_object());
    server.wait_for("/jobs", |open| open["jobs"] == json!([]));
}

#[test]
fn alarms_wait() {
    let (team, mut bot, _pager) = site("watch: { for: 1h, healthy: 1s }");
    team.write("production/reads", "");
    team.write("staging.yaml", "hosts: [");
    let server = team.serve(&[]);
    alert(&server, "firing", "prod").refused(404, "production");
    server.wait_for("/board", |board| board["alarms"][1].is_object());
    let reads = || team.read("production/reads").len();
    let before = reads();
    until("later rounds have passed", || reads() > before + 3);
    assert_eq!(bot.about(""), [Value::Null; 0]);
    shorten_wait(&team);
    bot.message("fits nothing");
    assert_has(&bot.message("The inventory staging cannot be read")["text"].to_string(), "staging.yaml:1: ");
}

#[test]
fn failed_check_is_repeated_before_it_is_told() {
    let (team, mut bot, _pager) = site("watch: { for: 1h }");
    let server = team.serve(&[]);
    team.write("production/unfit", "");
    team.write("staging/unfit", "");
    check(&server, "production", "app/mend");
    check(&server, "staging", "app/mend");
    assert!(server.get("vera", "/runs?kind=check").json()["runs"][3].is_object(), "each was repeated at once");
    team.ends(1, "check app/mend -i staging.yaml --config serve.yaml");
    assert_eq!(bot.about(""), [Value::Null; 0]);
    // the wait outlasts its server, and two others share it
    drop(server);
    fs::remove_file(team.path("staging/unfit")).expect("a file");
    shorten_wait(&team);
    let servers = [team.serve(&[]), team.serve(&[])];
    assert_eq!(bot.message("app/mend is not ready")["inventory"], "production");
    until_checked(&servers[0], 7);
    assert_eq!(bot.about("").len(), 1);
}

#[test]
fn check_that_waits_under_a_mute_is_told_after_it() {
    let (team, mut bot, _pager) = site("watch: { for: 1h }");
    let server = team.serve(&[]);
    team.write("production/unfit", "");
    check(&server, "production", "app/mend");
    let mute = |server: &Server, duration: &str| {
        let new = json!({ "inventory": "production", "survey": "app/survey", "duration": duration, "reason": "work" });
        server.post("ruth", "/mutes", &new).json()
    };
    mute(&server, "1h");
    drop(server);
    shorten_wait(&team);
    let server = team.serve(&[]);
    until_checked(&server, 3);
    assert_eq!(bot.about("not ready"), [Value::Null; 0]);
    // it ends while no server runs
    let end: jiff::Timestamp = mute(&server, "1s")["mute"]["until"].as_str().expect("a time").parse().expect("a time");
    drop(server);
    until("the mute has ended", || jiff::Timestamp::from(SystemClock::default().now()) > end);
    let _server = team.serve(&[]);
    bot.message("app/mend is not ready");
}

#[test]
fn symptom_in_a_healthy_cluster_must_last() {
    let (team, _bot, mut pager) = site("watch: { for: 1h }");
    team.write("runbooks/app/mend.yaml", &MEND.replace("grep -q outage ~/state", "test -e ~/state"));
    let server = team.serve(&[]);
    check(&server, "production", "app/mend");
    assert_eq!(pager.about(""), [Value::Null; 0]);
    shorten_wait(&team);
    pager.message("Outage: the symptom of app/mend");
}

#[test]
fn symptom_without_a_survey_pages_at_once_and_ends_late() {
    let (team, _bot, mut pager) = site("watch: { for: 1h }");
    let symptom = "{ id: is, hosts: web, symptom: { command: 'test -e ~/{{params.file}}' } }";
    runbook(&team, "app/other", &format!("{symptom}, {QUICK}"));
    let book = team.read("runbooks/app/other.yaml") + "params: { file: { type: string, default: state } }";
    team.write("runbooks/app/other.yaml", &book);
    team.write("production/full", "");
    let server = team.serve(&[]);
    let check = |checks| {
        let new = json!({ "runbooks": ["app/other"], "inventory": "production", "params": { "file": "full" } });
        server.post("ruth", "/checks", &new).json();
        until_checked(&server, checks);
    };
    check(1);
    let paged = pager.message("Outage: the symptom of app/other");
    fs::remove_file(team.path("production/full")).expect("a file");
    check(2);
    assert_eq!(pager.about("Resolved"), [Value::Null; 0]);
    shorten_wait(&team);
    assert_eq!(pager.message("Resolved: the symptom of app/other")["key"], paged["key"]);
}

#[test]
fn checks_are_quiet_during_trouble() {
    let (team, mut bot, _pager) = site(QUICKLY);
    runbook(&team, "app/other", &format!("{{ id: is, hosts: web, symptom: {{ path: / }} }}, {QUICK}"));
    team.write("production/unfit", "");
    set(&team, "production", "degraded");
    let server = team.serve(&[]);
    check(&server, "production", "app/mend");
    check(&server, "production", "app/other");
    bot.message("Outage: the symptom of app/other");
    assert_eq!(bot.about("not ready"), [Value::Null; 0]);
    set(&team, "production", "healthy");
    bot.message("app/mend is not ready");
}

#[test]
fn unknown_state_pages_during_an_alert() {
    let (team, mut bot, mut pager) = site(ALWAYS);
    let server = team.serve(&[]);
    becomes(&server, "healthy");
    team.write("production.yaml", "hosts: [");
    bot.message("Unknown state on production");
    bot.message("The inventory production cannot be read");
    assert_eq!(pager.about("").len(), 0);
    alert(&server, "firing", "production").json();
    pager.message("Possible outage on production");
    assert_has(&metrics(&server, "vera"), r#"refloat_alarms{kind="unreachable"} 1"#);
    let id = server.get("vera", "/board").json()["alerts"][0]["id"].take();
    assert_eq!(server.post("ruth", "/dismissals", &json!({ "id": id })).json()["alerts"], json!([]));
    pager.message("Resolved: the alert on production");
}

#[test]
fn refusing_pager_is_an_alarm_and_pages_not_late() {
    let (team, mut bot, mut pager) = site(ALWAYS);
    pager.refuses.store(true, Ordering::Relaxed);
    set(&team, "production", "outage");
    let server = team.serve(&[]);
    assert_has(&bot.message("The channel `pager` fails")["text"].to_string(), "HTTP 400");
    assert_has(&metrics(&server, "vera"), r#"refloat_channel_failing{channel="pager"} 1"#);
    assert_has(&page(&server, "vera", "/"), "HTTP 400");
    set(&team, "production", "healthy");
    bot.message("is healthy again");
    pager.refuses.store(false, Ordering::Relaxed);
    team.ends(0, "notify --config serve.yaml");
    bot.message("Resolved: The channel `pager`");
    assert_eq!(pager.about("").iter().map(|one| &one["status"]).collect::<Vec<_>>(), ["resolved"]);
}

#[test]
fn alert_that_fits_nothing_is_an_alarm() {
    let (team, _bot, mut pager) = site("watch: { for: 0s, healthy: 1h }");
    let server = team.serve(&[]);
    let is_clear = || page(&server, "vera", "/").contains("All clear");
    for inventory in ["production", "staging"] {
        check(&server, inventory, "app/mend");
    }
    until("all is clear", is_clear);
    alert(&server, "firing", "prod").refused(404, "production");
    assert!(!is_clear());
    assert_has(&pager.message("The alert Few fits nothing")["text"].to_string(), "refloat_inventory is `prod`");
    assert_has(&metrics(&server, "vera"), r#"refloat_alarms{kind="alert"} 1"#);
    alert(&server, "resolved", "prod").refused(404, "production");
    pager.message("Resolved: The alert Few");
    assert!(is_clear());
}

#[test]
fn reading_of_a_cluster_is_no_check() {
    let (team, ..) = site("watch: { healthy: 1h }");
    let server = team.serve(&[]);
    server.wait_for("/board", |board| [0, 1].iter().all(|at| board["clusters"][at]["found"]["state"] == "healthy"));
    let says = || ["Nothing was checked yet", "All clear"].map(|words| page(&server, "vera", "/").contains(words));
    assert_eq!(says(), [true, false]);
    check(&server, "production", "app/mend");
    assert_eq!(says(), [false, false]);
    check(&server, "staging", "app/mend");
    until("all is clear", || says() == [false, true]);
}

#[test]
fn stray_alert_keeps_to_its_inventory() {
    let (team, mut bot, mut pager) = site(QUICKLY);
    let server = team.serve(&[]);
    let labels = json!({ "alertname": "Few", "refloat_inventory": "staging", "refloat_area": "apq" });
    server.post("chris", "/alerts", &json!({ "status": "firing", "alerts": [{ "labels": labels }] }));
    assert_eq!(bot.message("fits nothing")["inventory"], "staging");
    set(&team, "production", "outage");
    check(&server, "production", "app/mend");
    assert_has(&pager.message("")["text"].to_string(), "Recovery: Mend it");
}

#[test]
fn change_is_read_again_until_it_has_lasted() {
    let (team, _bot, mut pager) = site("watch: { for: 3s, trouble: 1d }");
    let server = team.serve(&[]);
    set(&team, "production", "outage");
    check(&server, "production", "app/mend");
    pager.message("Outage");
    assert!(team.read("production/reads").lines().count() > 1);
}

#[test]
fn run_overtakes_a_failed_check() {
    let (team, ..) = site("");
    runbook(&team, "app/other", QUICK);
    team.write("production/unfit", "");
    let server = team.serve(&[]);
    check(&server, "production", "app/mend");
    assert_has(&page(&server, "vera", CLUSTER), "not ready");
    team.ends(0, "run app/other -i production.yaml");
    assert_has(&page(&server, "vera", CLUSTER), "overtaken by a run");
}

#[tokio::test]
async fn undecodable_reading_is_unknown() {
    let team = Team::bare();
    let clock = Arc::new(SystemClock::default());
    let journal = Journal::open(&team.path("state"), clock, Redactor::default()).expect("a journal");
    let mut reading = SurveyReading::failed(&["prod.yaml".to_owned()], "app/survey", "", Timestamp(5));
    reading.found.state = Health::Outage;
    journal.add_reading(reading).await.expect("stored");
    let (key, mut stored) = journal.documents("reading").await.expect("read").remove(0);
    stored["found"]["state"] = json!("of a later version");
    journal.put("reading", &key, &stored).await.expect("stored");
    let found: Vec<_> = journal.readings().await.expect("read").iter().map(|it| (it.found.state, it.at)).collect();
    assert_eq!(found, [(Health::Unknown, Timestamp(0))]);
}

#[test]
fn incident_has_a_page() {
    let (team, _bot, mut pager) = site(&format!("{QUICKLY}\napprovals: [{{ areas: [app] }}]"));
    set(&team, "production", "outage");
    let server = team.serve(&[]);
    let subject = json!({ "runbook": "app/mend", "inventory": "production" });
    check(&server, "production", "app/mend");
    pager.message("Outage");
    assert_has(&page(&server, "vera", CLUSTER), "for under 1 min");
    let plan = server.post("ruth", "/plans", &subject).json();
    server.post("ruth", "/runs", &json!({ "subject": subject, "plan": plan["plan"] })).json();
    let gate = server.wait_for("/approvals", |all| all["waiting"][0].is_object())["waiting"][0]["gate"].take();
    let run = gate["run"].as_str().expect("an ID");
    assert_has(&page(&server, "april", &format!("/approvals/{run}")), r#"id="lead">Mend it"#);
    let vote = json!({ "question": gate["question"], "approved": true, "reason": "<b>go" });
    server.post("april", &format!("/runs/{run}/votes"), &vote).json();
    pager.message("is healthy again");
    team.ends(0, &format!("note {run} disk-was-full"));
    for path in [format!("/incident?run={run}"), CLUSTER.replace("/cluster", "/incident")] {
        let shown = page(&server, "vera", &path);
        for words in ["was without service for", "april approved app/mend: &lt;b&gt;go", "disk-was-full", "<rect"] {
            assert_has(&shown, words);
        }
        let link = shown.split('"').find(|part| part.starts_with("/incident/report.html")).expect("a download");
        let [file, refused] = ["vera", "dora"].map(|who| send(&server, who, "GET", &link.replace("&amp;", "&"), ""));
        assert_has(&file.head, "attachment; filename=\"refloat-incident-2");
        assert_has(&file.body, "april approved app/mend: &lt;b&gt;go");
        assert!(refused.status >= 400 && !refused.body.contains("april"), "{refused:?}");
    }
}

#[test]
fn truncated_alerts_diagnose_everything() {
    let (team, ..) = site("");
    let jobs = team.serve(&[]).post("chris", "/alerts", &json!({ "alerts": [], "truncatedAlerts": 3 })).json();
    assert_eq!([0, 1].map(|n| &jobs["jobs"][n]["work"]["inventory"]), ["production", "staging"]);
}

#[test]
fn unchecked_cluster_is_an_alarm() {
    let (team, mut bot, _pager) = site(QUICKLY);
    let server = team.serve(&[]);
    check(&server, "production", "app/mend");
    bot.message("No recent check has read staging (app)");
    assert!(!page(&server, "vera", "/").contains("All clear"));
    check(&server, "staging", "app/mend");
    bot.message("Resolved: No recent check has read staging");
    assert_has(&page(&server, "vera", "/"), "All clear");
}

#[test]
fn limits_and_mutes_keep_the_pager_quiet() {
    let (team, mut bot, mut pager) = site(ALWAYS);
    let server = team.serve(&[]);
    becomes(&server, "healthy");
    let mute = |duration: &str, reason: &str| {
        let new = json!({ "inventory": "production", "survey": "app/survey", "duration": duration, "reason": reason });
        server.post("ruth", "/mutes", &new)
    };
    mute("1h", " ").refused(422, "reason");
    mute("31d", "long").refused(422, "at most 30d");
    mute("1h", "<b>new disks").json();
    set(&team, "production", "outage");
    assert_eq!(becomes(&server, "outage")["mute"]["by"], "ruth");
    set(&team, "staging", "outage");
    assert_eq!(bot.message("Outage")["inventory"], "staging");
    assert_has(&page(&server, "vera", "/"), "&lt;b&gt;new disks");
    mute("1s", "almost done").json();
    assert_eq!(pager.message("")["inventory"], "production");

    let settings = team.read("serve.yaml");
    team.write("serve.yaml", &settings.replace("areas: app", "areas: apq"));
    bot.message("`pager` is limited to `apq`");
    assert_eq!(pager.message("No longer watched")["key"], pager.message("Outage")["key"]);
    team.write("serve.yaml", &settings);
    until("the corrected channel hears of the outage", || pager.about("Outage").len() == 2);
    team.write("serve.yaml", &settings.replace("inventories: production", "inventories: prod"));
    assert_has(&team.ends(3, "validate serve.yaml").all(), "unknown inventory `prod`");
}

#[test]
fn waiting_question_is_repeated() {
    let (team, mut bot, _pager) = site("watch: { for: 0s, trouble: 1s, remind: 1s }\napprovals: [{ areas: [app] }]");
    set(&team, "production", "outage");
    let server = team.serve(&[]);
    let subject = json!({ "runbook": "app/mend", "inventory": "production" });
    let plan = server.post("ruth", "/plans", &subject).json();
    server.post("ruth", "/runs", &json!({ "subject": subject, "plan": plan["plan"] })).json();
    assert_eq!(bot.message("Reminder: app/mend waits")["key"], bot.message("waits for approval")["key"]);
    set(&team, "production", "healthy");
    let run = server.wait_for("/approvals", |all| all["waiting"][0].is_object())["waiting"][0]["gate"]["run"].take();
    let path = format!("/approvals/{}", run.as_str().expect("an ID"));
    until("the approver sees that it has healed", || page(&server, "april", &path).contains(">healthy<"));
    assert!(!page(&server, "april", &path).contains("What may be lost"));
}

#[test]
fn alerts_outlast_a_move() {
    let (team, mut bot, mut pager) = site(QUICKLY);
    set(&team, "production", "outage");
    team.write("staging/unfit", "");
    let server = team.serve(&[]);
    check(&server, "production", "app/mend");
    check(&server, "staging", "app/mend");
    let paged = pager.message("Outage");
    let blocked = bot.message("is not ready");
    let id = becomes(&server, "outage")["id"].take();
    drop(server);
    team.write("new/serve.yaml", &team.read("serve.yaml").replace("staging.yaml", "stage.yaml"));
    for file in ["key", "runbooks", "production.yaml", "staging.yaml"] {
        fs::rename(team.path(file), team.path("new").join(file.replace("staging", "stage"))).expect("moved");
    }
    set(&team, "production", "healthy");
    fs::remove_file(team.path("staging/unfit")).expect("a file");
    let server = Server::start(team.line("serve --listen 127.0.0.1:0").current_dir(team.path("new")));
    assert_eq!((&pager.message("is healthy again")["key"], &becomes(&server, "healthy")["id"]), (&paged["key"], &id));
    check(&server, "staging", "app/mend");
    until("the other alert ends", || bot.about("Resolved").iter().any(|one| one["key"] == blocked["key"]));
}

#[test]
fn lost_group_hides_no_cluster() {
    let (team, mut bot, _pager) = site(ALWAYS);
    let server = team.serve(&[]);
    becomes(&server, "healthy");
    team.write("next.yaml", &team.read("production.yaml").replace("web:", "other:"));
    fs::rename(team.path("next.yaml"), team.path("production.yaml")).expect("moved");
    bot.message("it no longer applies");
    server.post("ruth", "/dismissals", &json!({ "id": becomes(&server, "unknown")["id"] })).json();
    bot.message("No longer watched: production (app)");
    assert!(!page(&server, "vera", "/").contains("app/mend"));
}

#[test]
fn one_of_several_controllers_surveys() {
    let Some(database) = Postgres::start() else { return };
    let (team, mut bot, _pager) = site("");
    set(&team, "production", "outage");
    // a survey lasts until each controller has had time to start another
    team.write(
        "runbooks/app/survey.yaml",
        &SURVEY.replace("; cat ~/state'", "; while [ -e ~/slow ]; do sleep 0.1; done; cat ~/state', timeout: 2m"),
    );
    team.write("production/slow", "");
    let servers = [(); 3].map(|()| team.serve(&["--store", &database.url()]));
    team.write("serve.yaml", &(team.read("serve.yaml") + "watch: { for: 0s, trouble: 1d, healthy: 1d }"));
    for server in &servers {
        server.wait_for("/board", |board| {
            board["alarms"] == json!([]) && board["clusters"][1]["found"]["state"] == "healthy"
        });
    }
    alert(&servers[0], "firing", "prod");
    bot.message("fits nothing");
    fs::remove_file(team.path("production/slow")).expect("a file");
    bot.message("Outage");
    assert_eq!((team.read("production/reads"), team.read("staging/reads")), ("\n".to_owned(), "\n".to_owned()));
}

#[test]
fn board_lists_only_what_applies() {
    let team = Team::new("runbooks: [runbooks, consul, postgres]\n");
    team.write(
        "inventory.yaml",
        &team.read("inventory.yaml").replace("groups: {", "groups: { consul_servers: { hosts: web-1 },"),
    );
    let server = team.serve(&[]);
    server.wait_for("/board", |board| board["clusters"][0]["survey"] == "consul/survey");
    let board = page(&server, "vera", "/");
    let cluster = page(&server, "vera", "/cluster?inventory=default&survey=consul/survey");
    assert!(board.contains("db/health") && !board.contains("postgres") && !board.contains("single-server"), "{board}");
    assert!(cluster.contains("consul/single-server-restart") && !cluster.contains("consul/members"), "{cluster}");
}

#[test]
fn diagnosis_at_a_terminal_renews_the_state() {
    let (team, _bot, mut pager) = site("");
    let server = team.serve(&[]);
    check(&server, "production", "app/mend");
    set(&team, "production", "outage");
    team.ends(1, "diagnose app -i production.yaml");
    assert_eq!(pager.message("Outage")["survey"], "app/survey");
}

#[test]
fn symptom_that_was_kept_back_pages_later() {
    let (team, _bot, mut pager) = site(QUICKLY);
    runbook(&team, "app/other", &format!("{{ id: is, hosts: web, symptom: {{ path: / }} }}, {QUICK}"));
    set(&team, "production", "outage");
    let server = team.serve(&[]);
    check(&server, "production", "app/mend");
    pager.message("Outage on");
    check(&server, "production", "app/other");
    assert_eq!(pager.about("").len(), 1);
    set(&team, "production", "degraded");
    pager.message("the symptom of app/other");
}

#[test]
fn risks_show_and_notify_nobody() {
    let (team, mut bot, _pager) = site(QUICKLY);
    let step =
        "{ id: my, set: { risks: { old: { message: '<b>Old</b>', remedy: Renew it, spoils: app/mend }, few: Few } } }";
    let survey = SURVEY
        .replace("steps: [", &format!("steps: [{step}, "))
        .replace("outputs: {", "outputs: { risks: outputs.my.risks,");
    team.write("runbooks/app/survey.yaml", &survey);
    let inventory = fs::read_to_string(team.path("production.yaml")).expect("written");
    team.write(
        "production.yaml",
        &format!("{inventory}vars: {{ app_accepted_risks: {{ few: On purpose, odd: x }} }}\n"),
    );
    let server = team.serve(&[]);
    check(&server, "production", "app/mend");
    assert_eq!(becomes(&server, "healthy")["found"]["risks"][0]["code"], "old");
    assert_has(&page(&server, "chris", "/"), ">1 risk<");
    let cluster = page(&server, "chris", CLUSTER);
    for part in ["&lt;b&gt;Old", "Renew it", "Accepted: On purpose", "at risk", "there is no risk `odd`"] {
        assert_has(&cluster, part);
    }
    let series = r#"refloat_risk{survey="app/survey",inventory="production",code="few",host="",accepted="true"} 1"#;
    assert_has(&metrics(&server, "chris"), series);
    set(&team, "production", "degraded");
    check(&server, "production", "app/mend");
    bot.message("Degraded on production (app)");
}

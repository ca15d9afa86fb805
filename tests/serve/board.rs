//! From an alert to a green board, and a board that follows its files.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpListener;
use std::os::unix::fs::symlink;
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

use serde_json::{Value, json};

use super::api::{ASKS, QUICK, answer_question, runbook};
use super::pages::{page, send};
use super::server::{Server, Team};
use crate::support::postgres::Postgres;
use crate::support::{diagnosis, until};

/// A chat on loopback: the settings that notify it, and the texts that it gets.
fn chat() -> (String, Receiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let (sender, texts) = channel();
    let settings =
        format!("notify: {{ chat: {{ slack: {{ url: 'http://{}/' }} }} }}\n", listener.local_addr().expect("bound"));
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let mut reader = BufReader::new(&stream);
            let head: Vec<String> =
                (&mut reader).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
            let length =
                head.iter().find_map(|line| line.to_lowercase().strip_prefix("content-length: ")?.parse().ok());
            let mut body = String::new();
            let _ = reader.take(length.unwrap_or(0)).read_to_string(&mut body);
            let _ = (&stream).write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok");
            let _ = sender.send(body);
        }
    });
    (settings, texts)
}

fn alert(status: &str, labels: &Value) -> Value {
    let alert = json!({ "status": status, "labels": labels, "annotations": {}, "startsAt": "2026-01-05T10:00:00.5Z" });
    json!({ "version": "4", "status": status, "receiver": "refloat", "truncatedAlerts": 0, "alerts": [alert] })
}

fn idle(server: &Server) -> Value {
    server.wait_for("/jobs", |open| open["jobs"] == json!([]));
    server.get("vera", "/board").json()
}

fn check(server: &Server, name: &str) -> Value {
    server.post("chris", "/checks", &json!({ "runbooks": [name] })).json();
    idle(server)
}

#[test]
fn alert_leads_to_the_filled_in_form() {
    let (settings, texts) = chat();
    let team = Team::new(&format!("{settings}\nwatch: {{ for: 0s }}\n"));
    diagnosis::write_runbooks(&team);
    // as a user may write it: only the survey knows the param
    team.write("runbooks/web/start.yaml", &team.read("runbooks/web/start.yaml").replace("rehearse:", "# rehearse:"));
    let hosts = json!([{ "server": "web-2", "running": false }]);
    diagnosis::found(&team, &json!({ "state": "outage", "summary": "<Down>.", "stopped": ["web-2"], "hosts": hosts }));
    let servers = [team.serve(&[]), team.serve(&[])];
    let server = &servers[0];
    let firing = alert("firing", &json!({ "alertname": "WebDown" }));
    server.post("vera", "/alerts", &firing).refused(403, "lacks the role `check`");
    server.post("chris", "/alerts", &alert("firing", &json!({ "refloat_inventory": "prod" }))).refused(404, "default");
    server.post("chris", "/alerts", &alert("firing", &json!({ "refloat_area": "wbe" }))).refused(404, "`wbe`");
    let jobs: Vec<Value> = std::thread::scope(|threads| {
        let firing = &firing;
        let sent =
            [0, 1, 0, 1].map(|at| &servers[at]).map(|to| threads.spawn(move || to.post("ada", "/alerts", firing)));
        sent.into_iter()
            .filter_map(|one| one.join().expect("sent").json()["jobs"].as_array().cloned())
            .flatten()
            .collect()
    });
    assert_eq!(jobs.len(), 1, "{jobs:?}");
    assert_eq!(
        jobs[0]["work"]["runbooks"],
        json!(["db/health", "web/force", "web/start"]),
        "an area without a survey too"
    );
    let board = idle(server);
    assert_eq!(servers[1].post("chris", "/alerts", &firing).json()["jobs"], json!([]));
    assert_eq!(server.get("vera", "/runs?runbook=web/start").json()["runs"].as_array().map(Vec::len), Some(1));
    assert!(!team.path("started").exists(), "no alert starts a recovery");
    assert_eq!(board["findings"][0]["found"]["recoveries"][0]["params"], json!({ "stopped": "web-2" }), "{board}");

    let path = "/runbooks/web/start?inventory=default&param.stopped=web-2";
    let mut texts = std::iter::from_fn(|| texts.recv_timeout(Duration::from_mins(1)).ok());
    let text = texts.find(|text| text.contains("Outage")).expect("a message");
    assert!(servers.iter().any(|either| text.contains(&format!("{}{path}#start", either.url))), "{text}");
    let shown = page(server, "ruth", "/");
    assert!(shown.contains(&path.replace('&', "&amp;")) && shown.contains(r#"<tr class="dead">"#), "{shown}");
    assert!(shown.find("&lt;Down&gt;.").expect("the summary") < shown.find("Last check").expect("the runbooks"));
    assert!(!page(server, "vera", "/").contains("param.stopped"), "she may not start it");
    let form = page(server, "ruth", path);
    assert!(form.contains(r#"value="web-2" checked>"#) && form.contains(r#"value="web-1">"#), "{form}");
    let mixed = page(server, "ruth", &path.replace("web-2", "all,web-1"));
    assert!(mixed.contains(r#"value="all,web-1""#), "the order stays: {mixed}");
    assert!(!page(server, "ruth", &path.replace("default", "prod")).contains("Show the plan"));
    let digest = |params: Value| {
        let plan = server.post("ruth", "/plans", &json!({ "runbook": "web/start", "params": params })).json();
        plan["plan"].as_str().expect("a digest").to_owned()
    };
    let both = send(server, "ruth", "POST", "/plans", "runbook=web/start&param.stopped=web-1&param.stopped=web-2");
    assert!(both.body.contains(&digest(json!({ "stopped": "web-1,web-2" }))), "{both:?}");

    diagnosis::found(&team, &json!({}));
    team.write("runbooks/web/start.yaml", &team.read("runbooks/web/start.yaml").replace("# rehearse:", "rehearse:"));
    let start = format!("runbook=web/start&param.stopped=web-2&plan={}", digest(json!({ "stopped": "web-2" })));
    assert_eq!(send(server, "ruth", "POST", "/runs", &start).status, 303);
    assert_eq!(idle(server)["findings"], json!([]), "the end of the run starts a diagnosis");
}

#[test]
fn filled_in_form_keeps_line_breaks() {
    let team = Team::new("");
    let server = team.serve(&[]);
    let form = page(&server, "ruth", "/runbooks/web/restart?inventory=default&param.word=one%0Atwo");
    assert!(form.contains("\none\ntwo</textarea>"), "{form}");
    let plan = server.post("ruth", "/plans", &json!({ "runbook": "web/restart", "params": { "word": "one\ntwo" } }));
    let sent = send(&server, "ruth", "POST", "/plans", "runbook=web/restart&param.word=one%0D%0Atwo");
    assert!(sent.body.contains(plan.json()["plan"].as_str().expect("a digest")), "{sent:?}");
}

#[test]
fn board_lists_runs_until_they_are_settled() {
    let team = Team::new("");
    team.write(
        "inventory.yaml",
        &format!("{}  gone: {{ connect: {{ via: exec, command: ['false'] }} }}\n", team.read("inventory.yaml")),
    );
    let later = "{ id: fence, hosts: gone, reach: later, run: 'true', undo: none, why: harmless }";
    runbook(&team, "web/owes", &format!("{ASKS}, {QUICK}, {later}"));
    runbook(&team, "web/fails", "{ id: fail, hosts: web-1, run: test -e ~/mended, undo: none, why: harmless }");
    team.write(
        "runbooks/web/fails.yaml",
        &(team.read("runbooks/web/fails.yaml") + "\nparams: { turn: { type: string, default: one } }\n"),
    );
    runbook(&team, "web/halfway", &format!("{QUICK}, {ASKS}"));
    let server = team.serve(&[]);
    assert!(page(&server, "vera", "/").contains("Nothing was checked yet"));
    check(&server, "db/health");
    assert!(page(&server, "vera", "/").contains("All clear"));

    let [first, second] = [(); 2].map(|()| {
        let run = server.start_run("ruth", "web/fails");
        idle(&server);
        run
    });
    server.post("ruth", &format!("/runs/{second}/dismiss"), &json!({})).json();
    let board = idle(&server);
    assert!(board["attention"][0]["run"]["run"] == first && board["attention"][1].is_null(), "{board}");
    assert_eq!(server.get("dora", "/board").json()["attention"], json!([]));
    team.write("web-1/mended", "");
    team.ends(0, "run runbooks/web/fails.yaml -i inventory.yaml -p turn=two");
    assert_eq!(idle(&server)["attention"][0]["run"]["run"], first, "other params may mean other hosts");
    server.start_run("ruth", "web/fails");
    assert_eq!(idle(&server)["attention"], json!([]), "a later run has succeeded");

    let halfway = server.start_run("ruth", "web/halfway");
    server.wait_for("/board", |board| board["attention"][0]["waits_for"] == "answer");
    server.post("ruth", &format!("/runs/{halfway}/cancel"), &json!({ "now": false })).json();
    assert_eq!(idle(&server)["attention"][0]["run"]["state"], "cancelled");
    let pruned = team.ends(0, "runs web/halfway --prune --until 2999-01-01 --output json").out;
    let pruned: Value = serde_json::from_str(&pruned).expect("JSON");
    assert_eq!((&pruned["deleted"], &pruned["kept"][0]["why"]), (&json!([]), &json!("open")));

    let owes = server.start_run("ruth", "web/owes");
    server.wait_for("/board", |board| board["attention"][0]["waits_for"] == "answer");
    answer_question(&server, &owes);
    assert_eq!(idle(&server)["duties"][0]["run"]["duties"][0]["host"], "gone");
    let shown = page(&server, "ruth", "/");
    assert!(shown.contains(&format!("/runs/{owes}#duties")) && !shown.contains("All clear"), "{shown}");
}

#[test]
fn symptom_that_remains_needs_attention() {
    let team = Team::new("");
    let head = "runbook: web/vain\nrisk: reversible\nparams: { one: { type: host, default: web-1 } }";
    let steps = "{ hosts: one, clears_within: 0s, symptom: { command: test -e ~/sick } }, { hosts: one, run: 'true', undo: none }";
    team.write("runbooks/web/vain.yaml", &format!("{head}\nsteps: [ {steps} ]\n"));
    team.write("web-1/sick", "");
    let server = team.serve(&[]);
    check(&server, "db/health");
    let [first, second] = [(); 2].map(|()| {
        let run = server.start_run("ruth", "web/vain");
        idle(&server);
        run
    });
    assert!(!page(&server, "vera", "/").contains("All clear"));
    server.post("ruth", &format!("/runs/{second}/dismiss"), &json!({})).json();
    team.refloat(&["run", "web/vain", "-i", "inventory.yaml", "-p", "one=web-2"]);
    let board = idle(&server);
    assert!(board["attention"][0]["run"]["run"] == first && board["attention"][1].is_null(), "{board}");
    std::fs::remove_file(team.path("web-1/sick")).expect("removed");
    server.start_run("ruth", "web/vain");
    assert_eq!(idle(&server)["attention"], json!([]));
}

#[test]
fn pending_fence_has_one_button() {
    let team = Team::new("watch: { healthy: 1s }\n");
    diagnosis::write_runbooks(&team);
    // the survey does not ask it, and so takes it for reachable
    team.write(
        "inventory.yaml",
        &format!("{}  gone: {{ connect: {{ via: exec, command: ['false'] }} }}\n", team.read("inventory.yaml")),
    );
    let later = "{ id: fence, hosts: gone, reach: later, run: 'true', undo: none }";
    runbook(&team, "web/owes", &format!("{QUICK}, {later}"));
    let fence = team.read("runbooks/web/force.yaml").replace("web/force", "web/fence-returned");
    let fence = fence.replace("outage\"'", "degraded\"'").replace(", discard: false, note: null", "");
    team.write("runbooks/web/fence-returned.yaml", &fence);
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/owes");
    idle(&server);

    let buttons = |lost: &[&str]| {
        let found =
            json!({ "state": "degraded", "summary": "Unfenced.", "hosts": [{ "server": "gone" }], "lost": lost });
        diagnosis::found(&team, &found);
        server.wait_for("/board", |board| {
            board["findings"][0]["found"]["recoveries"][0]["params"]["lost"] == lost.join(",")
        });
        ["/", "/cluster?inventory=default&survey=web/survey"].map(|path| {
            let shown = page(&server, "ruth", path);
            [&format!("/runs/{run}#duties"), " the pending fence</a>", "Start web/fence-returned"]
                .map(|it| shown.matches(it).count())
        })
    };
    assert_eq!(buttons(&["gone"]), [[1, 1, 0]; 2]);
    assert_eq!(buttons(&["gone", "web-2"]), [[1, 1, 1]; 2], "no duty fences web-2");
    assert!(page(&server, "ruth", "/").contains("Then: "));
}

#[test]
fn open_run_outlives_its_runbook_and_a_migration() {
    let Some(database) = Postgres::start() else { return };
    let team = Team::new("");
    runbook(&team, "db/asks", &format!("{ASKS}, {QUICK}"));
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "db/asks");
    server.wait_for(&format!("/runs/{run}"), |run| run["question"].is_object());
    drop(server);
    until("the run has detached", || team.ends(0, "runs").out.contains("detached"));

    // a role names this area
    fs::remove_dir_all(team.path("runbooks/db")).expect("removed");
    team.refloat(&["runs", "--migrate", "--store", &database.url()]).is(0, "");
    let server = team.serve(&["--store", &database.url()]);
    answer_question(&server, &run);
    server.wait_for(&format!("/runs/{run}"), |run| run["summary"]["state"] == "done");

    team.write("serve.yaml", &team.read("serve.yaml").replace("areas: [db]", "areas: [wbe]"));
    team.refloat(&["serve", "--listen", "127.0.0.1:0", "--store", &database.url()]).is(3, "unknown area `wbe`");
}

#[test]
fn board_and_runs_follow_a_release_link() {
    let team = Team::new("");
    runbook(&team, "web/asks", &format!("{ASKS}, {QUICK}"));
    let deploy = |release: &str| {
        for file in ["serve.yaml", "inventory.yaml", "runbooks/db/health.yaml", "runbooks/web/asks.yaml"] {
            team.write(&format!("releases/{release}/{file}"), &team.read(file));
        }
        symlink(format!("releases/{release}"), team.path("next")).expect("linked");
        fs::rename(team.path("next"), team.path("current")).expect("moved");
    };
    let serve = || Server::start(team.line("serve --listen 127.0.0.1:0").current_dir(team.path("current")));
    let health = |server: &Server| server.get("vera", "/board").json()["rows"][0].take();
    deploy("1");
    let server = serve();
    check(&server, "db/health");
    let run = server.start_run("ruth", "web/asks");
    server.wait_for(&format!("/runs/{run}"), |run| run["question"].is_object());

    let good = team.read("runbooks/db/health.yaml");
    team.write("runbooks/db/health.yaml", &good.replace("echo yes", "echo no"));
    deploy("2");
    let row = health(&server);
    assert!(row["changed"] == true && row["last"]["outdated"] == true, "{row}");
    team.write("current/runbooks/db/health.yaml", &good.replace("gather", "gahter"));
    assert_eq!(health(&server)["last"]["state"], "invalid");

    drop(server);
    team.write("runbooks/db/health.yaml", &good);
    deploy("3");
    fs::remove_dir_all(team.path("releases/1")).expect("removed");
    let server = serve();
    let row = health(&server);
    assert!(row["changed"] == false && row["last"]["state"] == "ready", "{row}");
    answer_question(&server, &run);
    server.wait_for(&format!("/runs/{run}"), |run| run["summary"]["state"] == "done");

    let inventories = "inventories: { default: inventory.yaml, other: 'web-9,' }\n";
    team.write("current/serve.yaml", &(team.read("serve.yaml") + inventories));
    until("the new inventory", || server.get("vera", "/board").json()["rows"][1]["inventory"] == "other");
    team.write("current/inventory.yaml", &team.read("inventory.yaml").replace("web-2", "web-3"));
    assert_eq!(health(&server)["changed"], true);
}

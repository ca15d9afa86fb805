//! Notifications that a server sends without a check: runs, duties, gates and stale settings.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpListener;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, channel};

use serde_json::{Value, json};

use super::processes::crash;
use super::server::{Server, Team, token};
use crate::support::until;

/// Leaves a duty on `gone`, and then fails until the file `mended` exists.
const FIX: &str = "runbook: web/fix
risk: reversible
steps:
  - { id: fence, hosts: gone, reach: later, run: 'true', undo: none, why: a test }
  - { id: first, hosts: web-1, run: 'true', undo: none, why: a test }
  - { id: second, hosts: web-1, run: test -e ~/mended, undo: none, why: a test }
";

const SICK: &str = "runbook: web/sick\nrisk: read-only\nsteps: [{ id: is, hosts: web-1, symptom: { path: / } }]\n";

/// A webhook that keeps its messages.
pub(super) struct Inbox {
    new: Receiver<Value>,
    all: Vec<Value>,
    pub(super) refuses: Arc<AtomicBool>,
}

impl Inbox {
    /// A team whose second channel it is. The first accepts connections and never answers.
    pub(super) fn with_team(more: &str) -> (Self, Team, TcpListener) {
        let [listener, silent] = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").expect("a port"));
        let hook = |to: &TcpListener| {
            format!("webhook: {{ url: 'http://{}/', secret: {{ file: key }} }}", to.local_addr().expect("an address"))
        };
        let channels =
            format!("  silent: {{ {}, only: [run, approval] }}\n  bot: {{ {} }}", hook(&silent), hook(&listener));
        let team = Team::new(&format!("notify:\n{channels}\n{more}"));
        team.write("key", "key-of-the-hook");
        (Self::on(listener), team, silent)
    }

    pub(super) fn on(listener: TcpListener) -> Self {
        let (sender, new) = channel();
        let refuses = Arc::new(AtomicBool::new(false));
        let inbox = Self { new, all: Vec::new(), refuses: Arc::clone(&refuses) };
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let mut request = BufReader::new(stream);
                let head = (&mut request).lines().map_while(Result::ok).take_while(|line| !line.is_empty());
                let length = head.filter_map(|line| line.strip_prefix("content-length: ")?.parse().ok()).last();
                let mut body = vec![0; length.unwrap_or_default()];
                if let (Ok(()), Ok(message)) = (request.read_exact(&mut body), serde_json::from_slice(&body)) {
                    if refuses.load(Ordering::Relaxed) {
                        let _ = request.get_mut().write_all(b"HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n");
                        continue;
                    }
                    let _ = sender.send(message);
                    let _ = request.get_mut().write_all(b"HTTP/1.1 204 No Content\r\n\r\n");
                }
            }
        });
        inbox
    }

    /// Waits for a message with these words in its subject.
    pub(super) fn message(&mut self, words: &str) -> Value {
        until(words, || !self.about(words).is_empty());
        self.about(words).remove(0)
    }

    /// Those that have come. One that a killed server sent again counts once.
    pub(super) fn about(&mut self, words: &str) -> Vec<Value> {
        // on a slow machine, a test outlasts the timeout of that channel
        self.all.extend(self.new.try_iter().filter(|one| one["channel"] != "silent"));
        self.all.dedup();
        self.all.iter().filter(|one| one["subject"].to_string().contains(words)).cloned().collect()
    }
}

#[track_caller]
fn assert_metrics(server: &Server, failed: u8, duties: u8) {
    let login = format!("Bearer {}", token("vera"));
    let metrics = server.send("GET", "/metrics", &[("Authorization", &login)], "").expect("an answer").body;
    for (name, value) in [("refloat_run_failed", failed), ("refloat_duties_open", duties)] {
        let series = format!("{name}{{runbook=\"web/fix\",inventory=\"default\"}} {value}\n");
        assert!(metrics.contains(&series), "{series}{metrics}");
    }
}

#[test]
fn failure_end_and_duties_are_told() {
    let (mut inbox, team, _silent) = Inbox::with_team("");
    team.write(
        "inventory.yaml",
        &(team.read("inventory.yaml") + "  gone: { connect: { via: exec, command: ['false'] } }\n"),
    );
    team.write("runbooks/web/fix.yaml", FIX);
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/fix");
    let failed = inbox.message("web/fix on default: failed");
    let owed = inbox.message(": 1 pending fence");
    assert_eq!((&failed["status"], &failed["topics"]), (&json!("firing"), &json!(["run", "failure"])));
    assert!(failed["text"].to_string().contains(&format!("{}/runs/{run}", server.url)), "{failed}");
    assert_eq!(owed["hosts"], json!(["gone"]));
    assert_metrics(&server, 1, 1);

    team.write("web-1/mended", "");
    team.ends(0, &format!("resume {run} --retry-failed"));
    team.ends(0, &format!("duty {run} gone --close --reason scrapped"));
    for (end, beginning) in
        [(inbox.message("web/fix on default: done"), failed), (inbox.message("no pending work"), owed)]
    {
        assert_eq!((&end["status"], &end["key"]), (&json!("resolved"), &beginning["key"]));
    }
    assert_metrics(&server, 0, 0);
    assert_eq!(inbox.about("").len(), 4, "{:#?}", inbox.all);
}

#[test]
fn remaining_symptom_is_a_failure_until_it_is_gone() {
    let (mut inbox, team, _silent) = Inbox::with_team("");
    let steps = "[ { hosts: web-1, symptom: { command: test -e ~/down } } ]";
    team.write("runbooks/web/fix.yaml", &format!("runbook: web/fix\nrisk: read-only\nsteps: {steps}\n"));
    team.write("web-1/down", "");
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/fix");
    let told = inbox.message("web/fix on default: symptom remains");
    assert_eq!(
        json!([told["status"], told["topics"], told["code"]]),
        json!(["firing", ["run", "failure"], "symptom-remains"])
    );
    assert_metrics(&server, 1, 0);
    fs::remove_file(team.path("web-1/down")).expect("a file");
    server.wait_for("/jobs", |open| open["jobs"] == json!([]));
    server.post("ruth", &format!("/runs/{run}/resume"), &json!({})).json();
    assert_eq!(inbox.message("web/fix on default: done")["status"], "resolved");
}

#[test]
fn hand_over_is_told_and_stays_on_the_board() {
    let (mut inbox, team, _silent) = Inbox::with_team("");
    let steps = "[ { manual: { instructions: Look., optional: true } }, { end: { as: handed-over, message: Page the owner. } } ]";
    team.write("runbooks/web/fix.yaml", &format!("runbook: web/fix\nrisk: read-only\nsteps: {steps}\n"));
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/fix");
    server.wait_for(&format!("/runs/{run}"), |run| run["question"]["choices"] == json!(["done", "skip"]));
    server.post("ruth", &format!("/runs/{run}/answer"), &json!({ "question": 1, "text": "skip" })).json();
    let told = inbox.message("web/fix on default: handed over");
    assert_eq!(
        json!([told["status"], told["topics"], told["code"]]),
        json!(["firing", ["run", "failure"], "handed-over"])
    );
    assert!(told["text"].to_string().contains("Page the owner; skipped by ruth"), "{told}");
    assert_metrics(&server, 1, 0);
    assert!(server.get("vera", "/board").json().to_string().contains("\"verdict\":\"handed_over\""));
    server.post("ruth", &format!("/runs/{run}/resume"), &json!({})).refused(409, "handed over");
}

#[test]
fn broken_settings_silence_nothing() {
    let (mut inbox, team, _silent) =
        Inbox::with_team("schedules:\n  weekly: { cron: '0 3 29 2 *', check: db/health }\n");
    team.write("runbooks/web/sick.yaml", SICK);
    fs::remove_file(team.path("runbooks/db/health.yaml")).expect("a file");
    team.write("runbooks/db/other.yaml", &SICK.replace("web/sick", "db/other"));
    let server = team.serve(&[]);
    assert_eq!(inbox.message("schedule `weekly`: `db/health` matches no runbook")["topics"], json!(["invalid"]));

    let settings = team.read("serve.yaml");
    team.write("serve.yaml", &format!("<<<<<<< HEAD\n{settings}"));
    inbox.message("serve.yaml is invalid");
    server.post("chris", "/checks", &json!({ "runbooks": ["web/sick"] })).json();
    inbox.message("Outage: the symptom of web/sick");

    team.write("serve.yaml", &settings.replace("'0 3 29 2 *', check: db/health", "'@every 3s', check: db/other"));
    for words in
        ["Outage: the symptom of db/other", "Resolved: serve.yaml is invalid", "Resolved: serve.yaml: schedule"]
    {
        inbox.message(words);
    }
}

#[test]
fn restart_at_a_gate_tells_nothing() {
    let (mut inbox, team, _silent) = Inbox::with_team("");
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/restart");
    server.wait_for(&format!("/runs/{run}"), |run| run["question"].is_object());
    server.post("ruth", &format!("/runs/{run}/answer"), &json!({ "question": 1, "text": "web" })).json();
    inbox.message("waits for approval");
    crash(server);
    let server = team.serve(&[]);
    let gate = server.wait_for(&format!("/runs/{run}/approval"), |_| true)["gate"].take();
    let vote = json!({ "question": gate["question"], "approved": true, "reason": "read" });
    server.post("april", &format!("/runs/{run}/votes"), &vote).json();
    inbox.message("no longer waits: approved by april");
    inbox.message(": recovered");
    assert_eq!(inbox.about("").len(), 3, "{:#?}", inbox.all);
}

#[test]
fn a_disk_that_fills_is_told_and_resolved() {
    let (mut inbox, team, _silent) = Inbox::with_team("");
    let mut serve = team.command(&["serve", "--listen", "127.0.0.1:0"]);
    let server = Server::start(serve.env("REFLOAT_WARN_FREE", "9999TiB"));
    let told = inbox.message("has almost no disk space left");
    assert_eq!((&told["status"], &told["topics"]), (&json!("firing"), &json!(["storage"])));
    drop(server);
    team.ends(0, "check db/health -i inventory.yaml --config serve.yaml");
    assert_eq!(inbox.message("Resolved: The journal on")["key"], told["key"]);
}

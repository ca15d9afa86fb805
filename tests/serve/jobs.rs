//! Jobs and schedules of a server with a local journal.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use refloat::base::secret::Redactor;
use rustix::process::{Pid, Signal, getpgid, kill_process, kill_process_group};
use serde_json::{Value, json};

use super::processes::{self, crash, has_lab};
use super::server::{Server, Team};
use crate::support::lab::namespaces;
use crate::support::postgres::Postgres;
use crate::support::until;

/// Its first step lasts as long as the file `hold` exists.
const SLOW: &str = "runbook: web/slow
title: Two steps
risk: reversible
params: { word: { type: string, default: second } }
steps:
  - id: first
    hosts: web-1
    run: echo $PPID $$ > ~/pid; echo first >> ~/effects; while [ -e ~/hold ]; do sleep 0.1; done
    undo: none
  - { id: second, hosts: web-1, run: 'echo {{params.word}} >> ~/effects', undo: none }
";

/// So does its check.
const PROBE: &str = "runbook: web/probe
title: A slow probe
risk: read-only
steps:
  - id: look
    hosts: web-2
    gather: { up: { timeout: 5m, command: 'echo look >> ~/looks; while [ -e ~/../web-1/hold ]; do sleep 0.1; done' } }
";

/// Adds `lab/mend`, and its drill on one host with more keys.
pub fn add_drill(team: &Team, more: &str) {
    let steps = "steps: [ { id: mend, hosts: web, sudo: true, run: rm /var/lib/broken, undo: none } ]";
    team.write("runbooks/lab/mend.yaml", &format!("runbook: lab/mend\ntitle: Mend\nrisk: destructive\n{steps}\n"));
    let drill = "drill: lab/mend
title: Broken
runbook: lab/mend
lab: { kit: bare, hosts: { lab-1: { groups: [ web ] } } }
faults: [ { run: { hosts: web, command: touch /var/lib/broken } } ]
expect: { outcome: ok, changed: [ mend ] }
";
    team.write("runbooks/lab/mend.drill.yaml", &format!("{drill}{more}"));
}

fn team(settings: &str) -> Team {
    let team = Team::new(settings);
    team.write("runbooks/web/slow.yaml", SLOW);
    team.write("runbooks/web/probe.yaml", PROBE);
    team.write("web-1/hold", "");
    team
}

fn release(team: &Team) {
    fs::remove_file(team.path("web-1/hold")).expect("removed");
}

fn path(job: &Value) -> String {
    format!("/jobs/{}", job["id"].as_str().expect("an ID"))
}

fn ended(server: &Server, job: &Value) -> Value {
    server.wait_for(&path(job), |job| job["state"] == "ended")
}

/// Starts `web/slow`, and waits until its first step runs. Returns the job and the path of the run.
fn in_first_step(team: &Team, server: &Server) -> (Value, String) {
    let run = server.start_run("ruth", "web/slow");
    until("the first step", || team.read("web-1/effects") == "first\n");
    (server.get("vera", "/jobs").json()["jobs"][0].take(), format!("/runs/{run}"))
}

fn check(server: &Server, runbooks: &[&str]) -> Value {
    server.post("chris", "/checks", &json!({ "runbooks": runbooks })).json()
}

fn runs(server: &Server) -> Vec<Value> {
    server.get("vera", "/runs").json()["runs"].as_array().expect("runs").clone()
}

fn output(team: &Team, words: &[&str]) -> String {
    team.refloat(words).all()
}

#[test]
fn a_run_goes_on_however_its_server_ends() {
    for signal in [Some(Signal::INT), Some(Signal::TERM), Some(Signal::KILL), None] {
        let team = team("");
        let mut server = team.serve(&[]);
        let (job, _) = in_first_step(&team, &server);
        if let Some(signal) = signal {
            kill_process_group(Pid::from_child(&server.process), signal).expect("sent");
            assert_eq!(server.process.wait().expect("it ends").success(), signal != Signal::KILL);
            until("the run is detached", || output(&team, &["runs"]).contains("detached"));
        } else {
            crash(server);
        }
        let server = team.serve(&[]);
        release(&team);
        let end = ended(&server, &job);
        assert_eq!((&end["exit"], &end["runs"]), (&json!(0), &job["runs"]), "{signal:?}: {end}");
        assert_eq!((team.read("web-1/effects").as_str(), runs(&server).len()), ("first\nsecond\n", 1));
        let report = output(&team, &["report", "--output=json"]);
        assert!(report.contains("after an interruption") && !report.contains("olga"), "{report}");
    }
}

#[test]
fn a_gate_still_waits_after_its_process_was_killed() {
    let team = team("");
    let server = team.serve(&[]);
    let run = format!("/runs/{}", server.start_run("ruth", "web/restart"));
    server.wait_for(&run, |run| run["question"].is_object());
    kill_process(processes::of(&server)[0].pid, Signal::KILL).expect("sent");
    until("it is resumed", || output(&team, &["report", "--output=json"]).contains("after an interruption"));
    server.wait_for(&run, |run| run["question"]["question"] == 2);
    let answer =
        |number: usize| server.post("ruth", &format!("{run}/answer"), &json!({ "question": number, "text": "web" }));
    answer(1).refused(409, "look at it again");
    answer(2).json();
    server.wait_for(&format!("{run}/approval"), |_| true);
    assert_eq!(team.read("web-1/restarts"), "");
}

#[test]
fn a_cancelled_or_long_interrupted_run_is_left_to_a_person() {
    for (settings, why) in [("", "was being cancelled"), ("jobs: { resume_within: 1ms }", "more than 1ms ago")] {
        let team = team(settings);
        let server = team.serve(&[]);
        let (job, run) = in_first_step(&team, &server);
        if settings.is_empty() {
            server.post("ruth", &format!("{run}/cancel"), &json!({ "now": false })).json();
        }
        crash(server);
        release(&team);
        let server = team.serve(&[]);
        assert!(ended(&server, &job)["error"].to_string().contains(why));
        assert!(server.get("vera", &format!("{run}/report")).body.contains(why));
        assert_eq!(team.read("web-1/effects"), "first\n");

        let job = server.post("ada", &format!("{run}/resume"), &json!({ "retry_failed": false })).json();
        assert_eq!(ended(&server, &job)["exit"], 0);
        assert_eq!(team.read("web-1/effects"), "first\nsecond\n");
    }
}

#[test]
fn the_run_of_a_removed_user_is_left_to_others() {
    let team = team("");
    let server = team.serve(&[]);
    let (job, run) = in_first_step(&team, &server);
    crash(server);
    release(&team);
    let settings = team.read("serve.yaml");
    team.write("serve.yaml", &settings.lines().filter(|line| !line.contains("ruth")).collect::<Vec<_>>().join("\n"));
    let server = team.serve(&[]);
    assert!(ended(&server, &job)["error"].to_string().contains("ruth no longer has the role `run`"));
    assert_eq!(team.read("web-1/effects"), "first\n");
    assert_eq!(ended(&server, &server.post("ada", &format!("{run}/resume"), &json!({})).json())["exit"], 0);
}

#[test]
fn an_unknown_outcome_is_left_to_a_person() {
    let team = team("");
    let server = team.serve(&[]);
    let (job, run) = in_first_step(&team, &server);
    crash(server);
    // the step dies with whatever would record its end
    for pid in team.read("web-1/pid").split_whitespace() {
        let group = getpgid(Pid::from_raw(pid.parse().expect("a number"))).expect("it runs");
        assert_ne!(Ok(group), getpgid(None));
        kill_process_group(group, Signal::KILL).expect("sent");
    }
    release(&team);
    let server = team.serve(&[]);
    assert_eq!(ended(&server, &job)["exit"], 5);
    assert_eq!(team.read("web-1/effects"), "first\n");
    assert!(super::pages::page(&server, "ruth", &run).contains("Set the outcome…"));
    let job = server.post("ruth", &format!("{run}/resume"), &json!({ "marks": { "first@web-1": "ok" } })).json();
    assert_eq!(ended(&server, &job)["exit"], 0);
    assert_eq!(team.read("web-1/effects"), "first\nsecond\n");
}

/// The backup is from before the first change, so the hosts cannot tell.
#[test]
fn a_restored_journal_repeats_nothing() {
    for database in [None].into_iter().chain(Postgres::start().map(Some)) {
        let team = team("");
        let waits = "  - { id: waits, hosts: web-1, wait: { within: 5m, until: { command: 'touch ~/waits; [ ! -e ~/hold ]' } } }\n";
        team.write("runbooks/web/slow.yaml", &SLOW.replace("steps:\n", &format!("steps:\n{waits}")));
        let url = database.as_ref().map(Postgres::url);
        let store: Vec<&str> = url.as_ref().map_or_else(|| vec!["--state", "journal"], |url| vec!["--store", url]);
        let shell = |command: &str| {
            let status = std::process::Command::new("sh").args(["-ec", command]).current_dir(team.root()).status();
            assert!(status.expect("a shell").success(), "{command}");
        };
        let stop = |mut server: Server| {
            kill_process_group(Pid::from_child(&server.process), Signal::TERM).expect("sent");
            assert!(server.process.wait().expect("it ends").success());
        };
        let server = team.serve(&store);
        ended(&server, &check(&server, &["db/health"]));
        server.start_run("ruth", "web/slow");
        until("the run waits", || team.path("web-1/waits").exists());
        let job = server.get("vera", "/jobs").json()["jobs"][0].take();
        match (&database, &url) {
            (Some(database), Some(url)) => drop(database.run("pg_dump", &["--format=custom", "--file=backup", url])),
            _ => drop(team.ends(0, "runs --backup backup --state journal")),
        }
        release(&team);
        assert_eq!(ended(&server, &job)["exit"], 0);
        stop(server);
        match (&database, &url) {
            (Some(database), Some(url)) => {
                database.sql("DROP SCHEMA refloat, apalis CASCADE; DROP EXTENSION IF EXISTS hstore, pgcrypto");
                database.run("pg_restore", &["--no-owner", "--single-transaction", "--dbname", url, "backup"]);
            }
            _ => shell("mv journal journal.old; cp -a backup journal"),
        }
        let end = ended(&team.serve(&store), &job);
        assert!(end["error"].to_string().contains("the journal was restored"), "{end}");
        for run in ["@1", "@2"] {
            team.refloat(&[&["report", run, "--verify"], &store[..]].concat()).is(0, "intact");
        }
        assert_eq!(team.read("web-1/effects"), "first\nsecond\n");
    }
}

#[test]
fn a_run_that_a_person_has_resumed_stays_theirs() {
    let team = team("");
    let server = team.serve(&[]);
    let (job, _) = in_first_step(&team, &server);
    crash(server);
    until("the run is interrupted", || output(&team, &["runs"]).contains("interrupted"));
    let mut terminal = team.command(&["resume"]).stdout(std::process::Stdio::null()).spawn().expect("it starts");
    until("olga has it", || output(&team, &["report", "--output=json"]).contains("olga"));
    let server = team.serve(&[]);
    terminal.kill().and_then(|()| terminal.wait()).expect("it ends");
    assert_eq!(ended(&server, &job)["error"], "olga has taken over this run");
}

#[test]
fn a_plan_that_changes_after_the_request_is_refused() {
    // so that the server does not ask the inventory for its systems
    let team = team("runbooks: [ runbooks ]");
    // no cache at first; the third answer, which is for the run, has another address
    let program = r#"#!/bin/sh
[ "$1" = --list ] || exit 1
echo >> asked
[ "$(wc -l < asked)" -lt 3 ] && last=1 || last=2
echo '{"web": ["web-1"], "_meta": {"hostvars": {"web-1": {"ansible_connection": "local", "ansible_host": "127.0.0.'$last'"}}}}'
"#;
    team.write("hosts.sh", program);
    fs::set_permissions(team.path("hosts.sh"), fs::Permissions::from_mode(0o755)).expect("set");
    let server = team.serve(&["-i", "hosts.sh"]);
    let subject = json!({ "runbook": "web/slow" });
    let plan = server.post("ruth", "/plans", &subject).json();
    let job = server.post("ruth", "/runs", &json!({ "subject": subject, "plan": plan["plan"] })).json();
    let end = ended(&server, &job);
    assert!(end["exit"] == 4 && end["error"].to_string().contains("the plan has changed"), "{end}");
    assert_eq!(end["code"], "plan-changed");
    assert!(runs(&server).is_empty());
}

#[test]
fn a_job_gets_its_text_as_typed_and_the_password_file() {
    let team = team("jobs: { become_pass_file: sudo.txt }");
    release(&team);
    let server = team.serve(&["--state", "elsewhere"]);
    let subject = json!({ "runbook": "web/slow", "params": { "word": "--yes $HOME" } });
    let plan = server.post("ruth", "/plans", &subject).json();
    let new = json!({ "subject": subject, "plan": plan["plan"], "reason": "--from=second" });
    let run = || ended(&server, &server.post("ruth", "/runs", &new).json());
    assert!(run()["error"].to_string().contains("sudo.txt"));
    team.write("sudo.txt", "hunter2-hunter2\n");
    assert_eq!(run()["exit"], 0);
    assert_eq!(team.read("web-1/effects"), "first\n--yes $HOME\n");
    assert_eq!(runs(&server)[0]["reason"], "--from=second");
}

#[test]
fn a_run_waits_for_no_other_job_and_open_jobs_have_a_limit() {
    let team = team("jobs: { checks: 1, max_open: 2, keep: 1ms }");
    let server = team.serve(&[]);
    check(&server, &["web/probe"]);
    until("the probe runs", || !team.read("web-2/looks").is_empty());
    let waiting = check(&server, &["db/health"]);
    server.post("chris", "/checks", &json!({})).refused(429, "limit of 2 open checks");
    server.start_run("ruth", "web/restart");
    let run = server.start_run("ruth", "db/health");
    server.wait_for(&format!("/runs/{run}"), |run| run["summary"]["verdict"] == "recovered");
    assert_eq!(server.get("vera", &path(&waiting)).json()["state"], "queued");
    release(&team);
    assert_eq!(ended(&server, &waiting)["exit"], 0);
    // once the next one has ended, that one is archived
    ended(&server, &check(&server, &["db/health"]));

    crash(server);
    let server = team.serve(&[]);
    until("the ended job is pruned", || server.get("vera", &path(&waiting)).status == 404);
    assert_eq!(server.get("vera", "/jobs").json()["jobs"][0]["work"]["runbook"], "web/restart");
}

#[test]
fn only_the_interrupted_check_is_repeated_and_only_by_a_server_of_its_project() {
    let team = team("");
    let server = team.serve(&[]);
    let job = check(&server, &["db/health", "web/probe"]);
    until("the probe runs", || !team.read("web-2/looks").is_empty());
    crash(server);
    release(&team);
    team.write("staging.yaml", &team.read("inventory.yaml"));
    team.serve(&["-i", "staging.yaml"]).get("vera", &path(&job)).refused(404, "no job");
    let server = team.serve(&[]);
    let end = ended(&server, &job);
    assert!(end["exit"] == 0 && end["runs"].as_array().is_some_and(|runs| runs.len() == 2), "{end}");
    let all: Value = runs(&server).iter().map(|run| json!([run["runbook"], run["state"]])).collect();
    assert_eq!(all, json!([["web/probe", "ready"], ["web/probe", "interrupted"], ["db/health", "ready"]]));
}

#[test]
fn a_check_notifies_the_channels_of_the_server() {
    let (_socket, port) = crate::support::closed(0);
    let team =
        team(&format!("notify:\n  chat: {{ slack: {{ url: 'http://127.0.0.1:{port}/' }} }}\nwatch: {{ for: 0s }}\n"));
    team.write("runbooks/web/probe.yaml", &format!("{PROBE}titel: not for viewers\n"));
    let server = team.serve(&[]);
    let error = ended(&server, &check(&server, &["web/probe"]))["error"].to_string();
    assert!(error.contains("unknown key `titel`") && !error.contains("not for viewers"), "{error}");
    assert!(error.contains("notifying `chat` failed"), "{error}");
}

#[test]
#[ignore = "needs a lab"]
fn only_the_interrupted_drill_is_repeated_and_its_lab_is_removed() {
    if !namespaces() {
        return;
    }
    let team = team("");
    let tmp = tempfile::tempdir().expect("a folder");
    add_drill(&team, "variants: [ { name: other } ]\n");
    let serve = || Server::start(team.command(&["serve", "--listen", "127.0.0.1:0"]).env("TMPDIR", tmp.path()));
    let server = serve();
    let drill = |runbook: &str| server.post("chris", "/drills", &json!({ "runbook": runbook })).json();
    assert!(ended(&server, &drill("db/health"))["error"].to_string().contains("has no drill"));
    let job = drill("lab/mend");
    let first = server.wait_for(&path(&job), |job| job["runs"][0].is_string());
    let is_up = |lab: fs::DirEntry| lab.path().join("state").exists();
    until("the second lab", || fs::read_dir(tmp.path()).expect("a folder").flatten().any(is_up));
    crash(server);
    let server = serve();
    let end = ended(&server, &job);
    assert!(end["exit"] == 0 && end["runs"].as_array().is_some_and(|runs| runs.len() == 2), "{end}");
    assert_eq!(end["runs"][0], first["runs"][0]);
    until("no lab is left", || !has_lab(tmp.path()));
}

#[test]
#[ignore = "needs a lab"]
fn a_cancelled_drill_removes_its_lab() {
    if !namespaces() {
        return;
    }
    let team = team("");
    let tmp = tempfile::tempdir().expect("a folder");
    add_drill(&team, "");
    team.write(
        "runbooks/lab/mend.yaml",
        &team.read("runbooks/lab/mend.yaml").replace("rm /var/lib/broken", "sleep 600"),
    );
    let server = Server::start(team.command(&["serve", "--listen", "127.0.0.1:0"]).env("TMPDIR", tmp.path()));
    let drill = || server.post("chris", "/drills", &json!({ "runbook": "lab/mend" })).json();
    let running = drill();
    let run =
        server.wait_for("/runs?kind=drill", |list| list["runs"][0]["state"] == "running")["runs"][0]["run"].take();
    let queued = drill();
    assert!(super::pages::page(&server, "chris", &path(&queued)).contains(">Cancel the drill</button>"));
    server.post("chris", &format!("{}/cancel", path(&queued)), &json!({})).json();
    assert_eq!(server.get("vera", &path(&queued)).json()["error"], "cancelled by chris");
    server.post("ruth", &format!("/runs/{}/cancel", run.as_str().expect("an ID")), &json!({})).json();
    assert_eq!(ended(&server, &running)["error"], "cancelled by ruth");
    until("no lab is left", || !has_lab(tmp.path()));
    assert_eq!(runs(&server).len(), 1);
}

#[test]
fn a_schedule_does_not_overlap_itself() {
    let team = team("schedules:\n  often: { cron: '@every 1s', check: web/probe }\n");
    let server = team.serve(&[]);
    let other = team.serve(&[]);
    until("three slots are skipped", || (server.output() + &other.output()).matches("often skips").count() >= 3);
    let jobs = server.get("vera", "/jobs").json()["jobs"].take();
    assert!(jobs[0]["by"] == "schedule often" && jobs[1].is_null(), "{jobs}");
    release(&team);
    until("the next slot", || runs(&server).len() > 1);
}

/// Makes a schedule miss all its slots since 2020.
async fn rewind(journal: &refloat::journal::Journal, team: &Team, name: &str) {
    let folder = team.root().canonicalize().expect("a folder").display().to_string();
    let project = refloat::base::digest::Digest::of_parts([folder.as_str(), &format!("{folder}/serve.yaml")]).short();
    let state = json!({ "handled": "2020-01-01T00:00:00Z", "pending": [] });
    journal.put(&format!("schedule {project}"), &format!("schedule {name}"), &state).await.expect("stored");
}

#[tokio::test]
async fn missed_slots_are_caught_up_once_and_a_new_schedule_waits() {
    let team = team(
        "schedules:
  old: { cron: '0 9 29 2 *', timezone: Asia/Tokyo, check: db }
  new: { cron: '0 9 29 2 *', check: web/restart }
jobs: { checks: 1 }",
    );
    let server = team.serve(&[]);
    let _other = team.serve(&[]);
    let clock = std::sync::Arc::new(refloat::base::clock::SystemClock::default());
    let journal = refloat::journal::Journal::open(&team.path("state"), clock, Redactor::default());
    rewind(&journal.expect("a journal"), &team, "old").await;
    let board = server.wait_for("/board", |board| board["rows"][0]["last"].is_object());
    assert!(board["rows"][0]["next_check"].to_string().contains("-02-29T00:00:00Z"), "{board}");
    assert!(board["rows"][1]["next_check"].is_null(), "{board}");
    ended(&server, &check(&server, &["db/health"]));
    assert_eq!(runs(&server).iter().map(|run| &run["operator"]).collect::<Vec<_>>(), ["chris", "schedule old"]);
}

#[test]
fn all_mistakes_of_schedules_are_found_at_once() {
    let team = team(
        "schedules:
  a: { cron: '0 3 * * *', run: web/restart }
  b: { cron: '61 3 * * *', check: wbe }
  c: { cron: '0 3 30 2 *', drill: db/health }
  d: { cron: '@daily', timezone: Europe/Bern, inventories: prod }
jobs: { checks: 0 }",
    );
    let said = output(&team, &["validate", "serve.yaml"]);
    for wanted in [
        "a schedule cannot start a run",
        "invalid cron expression",
        "`wbe` matches no runbook",
        "never comes",
        "`db/health` matches no drill",
        "unknown time zone",
        "does nothing",
        "no inventory `prod`",
        "expected 1 to",
    ] {
        assert!(said.contains(wanted), "{wanted}: {said}");
    }
}

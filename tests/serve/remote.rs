//! `refloat --server`, from a folder without runbooks, inventory or journal.

use std::fs::{self, File};
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::process::{Child, Command};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

use super::api::{ASKS, QUICK, answer_question, runbook};
use super::server::{Server, Team, token};
use crate::support::postgres::Postgres;
use crate::support::terminal::Terminal;
use crate::support::{closed, until};

fn local(team: &Team, line: &str) -> Command {
    team.command(&line.split(' ').collect::<Vec<_>>())
}

fn remote(team: &Team, url: &str, who: &str, line: &str) -> Command {
    let mut command = local(team, &format!("--server {url} {line}"));
    let laptop = team.path("laptop");
    fs::create_dir_all(&laptop).expect("made");
    command.current_dir(&laptop).env("REFLOAT_STATE", laptop.join("state")).env("REFLOAT_TOKEN", token(who));
    command
}

/// Expects an exit code, and words on either stream. Returns the standard output.
#[track_caller]
fn ends(command: &mut Command, code: i32, words: &str) -> String {
    let output = command.output().expect("it runs");
    let [out, err] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).expect("UTF-8"));
    let all = format!("{out}{err}");
    let fits = output.status.code() == Some(code) && all.contains(words) && !all.contains('\u{1b}');
    assert!(fits, "{:?}: expected {code} and `{words}`, got {}:\n{all}", command.get_args(), output.status);
    out
}

fn parsed(text: &str) -> Value {
    serde_json::from_str(text).expect("JSON")
}

/// Starts a command that prints to the files `NAME.out` and `NAME.err`.
fn start(team: &Team, name: &str, mut command: Command) -> Child {
    let file = |stream: &str| File::create(team.path(&format!("{name}.{stream}"))).expect("a file");
    command.stdout(file("out")).stderr(file("err")).spawn().expect("it starts")
}

fn code(mut child: Child) -> Option<i32> {
    until("the command ends", || child.try_wait().expect("a child").is_some());
    child.wait().expect("a child").code()
}

#[test]
fn runs_and_attach_print_what_they_print_locally() {
    let team = Team::new("");
    runbook(&team, "web/quick", QUICK);
    runbook(&team, "web/fails", "{ id: fail, hosts: web, run: 'false', undo: none, why: harmless }");
    ends(&mut local(&team, "run web/quick -i inventory.yaml --reason a&b=+%"), 0, "");
    ends(&mut local(&team, "check db/health -i inventory.yaml"), 0, "");
    ends(&mut local(&team, "run web/fails -i inventory.yaml"), 1, "");
    let server = team.serve(&[]);
    let there = |line: &str| remote(&team, &server.url, "vera", line);
    let all = parsed(&ends(&mut there("runs --output json"), 0, ""));
    let id = |n: usize| all[n]["run"].as_str().expect("an ID");
    for (options, count) in [
        ("-n 5000", 3),
        ("-n 2", 2),
        ("web/quick", 1),
        ("--kind check", 1),
        ("--status failed,not-ready", 1),
        ("--by ruth", 0),
        ("--since 2999-01-01", 0),
        ("--until 1d", 0),
        ("--search a&b=+%", 1),
        ("--duties", 0),
        ("--chart", 1),
        (&*format!("--before {}", &id(1)[..20]), 1),
    ] {
        let line = format!("runs --output json {options}");
        let printed = ends(&mut there(&line), 0, "");
        assert_eq!(printed, ends(&mut local(&team, &line), 0, ""), "{line}");
        assert_eq!(parsed(&printed).as_array().map(Vec::len), Some(count), "{line}");
    }
    assert_eq!(format!("@1  {}", ends(&mut there("runs -n 1"), 0, "")), ends(&mut local(&team, "runs -n 1"), 0, ""));
    let first = format!("attach {}", id(2));
    for (line, code) in [("attach", 1), ("attach --output json", 1), ("attach --from-now", 1), (&*first, 0)] {
        assert_eq!(ends(&mut there(line), code, ""), ends(&mut local(&team, line), code, ""), "{line}");
    }
    ends(&mut there("attach zzz"), 6, "zzz");
    ends(&mut there("attach @1"), 2, "expected the ID");
    ends(&mut remote(&team, &server.url, "dora", &first), 4, "lacks the role");
    assert!(!team.path("laptop/state").exists());
}

#[test]
fn attach_shows_each_event_once_across_a_kill_of_the_server() {
    let team = Team::new("");
    runbook(&team, "web/asks", &format!("{ASKS}, {QUICK}"));
    // no other test uses this address, so the port stays free
    let server = Server::start(&mut local(&team, "serve --listen 127.27.5.1:0"));
    let run = server.start_run("ruth", "web/asks");
    let url = server.url.clone();
    let [stays, leaves] = ["stays", "leaves"].map(|name| {
        let child = start(&team, name, remote(&team, &url, "vera", "attach --output json"));
        until("the question is shown", || team.read(&format!("{name}.out")).contains("\"asked\""));
        child
    });
    kill_process(Pid::from_child(&leaves), Signal::INT).expect("sent");
    assert_eq!(code(leaves), Some(75));
    assert!(team.read("leaves.err").contains(&format!("attach {run}")));
    drop(server);
    until("the loss is reported", || team.read("stays.err").contains("retrying"));
    let server = Server::start(&mut local(&team, &url.replace("http://", "serve --listen ")));
    // between the two processes of the run, it must not look ended
    until("the run is resumed", || {
        let page = server.get("vera", &format!("/runs/{run}/events")).json();
        let count = page["events"].as_array().expect("a list").len();
        assert!(server.get("vera", &format!("/runs/{run}/events?after={count}")).json()["end"].is_null());
        page.to_string().contains("run_resumed")
    });
    answer_question(&server, &run);
    assert_eq!(code(stays), Some(0), "{}", team.read("stays.err"));
    assert_eq!(team.read("stays.out"), ends(&mut local(&team, "attach --output json"), 0, "run_resumed"));
}

#[test]
fn attach_follows_a_run_to_the_controller_that_takes_it_over() {
    let Some(database) = Postgres::start() else { return };
    let team = Team::new("");
    runbook(&team, "web/asks", &format!("{ASKS}, {QUICK}"));
    let first = team.serve(&["--store", &database.url()]);
    let run = first.start_run("ruth", "web/asks");
    let second = team.serve(&["--store", &database.url(), "--state", "second"]);
    let mut child = start(&team, "attach", remote(&team, &second.url, "vera", "attach --output json"));
    until("the question is shown", || team.read("attach.out").contains("\"asked\""));
    drop(first);
    until("the takeover is shown", || {
        assert!(child.try_wait().expect("a child").is_none(), "{}", team.read("attach.err"));
        team.read("attach.out").contains("run_resumed")
    });
    answer_question(&second, &run);
    assert_eq!(code(child), Some(0), "{}", team.read("attach.err"));
}

#[test]
fn attach_ends_when_nobody_will_resume_the_run() {
    let team = Team::new("");
    runbook(&team, "web/quick", QUICK);
    let killed = local(&team, "run web/quick -i inventory.yaml").env("REFLOAT_KILL_AT", "5").output().expect("it runs");
    assert_eq!(killed.status.code(), None);
    let server = team.serve(&[]);
    ends(&mut remote(&team, &server.url, "vera", "attach"), 75, "was interrupted");
    ends(&mut remote(&team, &server.url, "vera", "runs"), 0, &format!("interrupted run: {}/runs/", server.url));
}

#[test]
fn approve_lists_shows_refuses_and_approves() {
    let team = Team::new("");
    let server = team.serve(&[]);
    let there = |who: &str, line: &str| remote(&team, &server.url, who, line);
    let waiting = || {
        server.wait_for("/jobs", |open| open["jobs"] == json!([]));
        let run = server.start_run("ada", "web/restart");
        answer_question(&server, &run);
        server.wait_for(&format!("/runs/{run}/approval"), |_| true);
        run
    };
    ends(&mut there("april", "approve"), 0, "No run waits");
    let run = waiting();
    ends(&mut there("april", &format!("approve {run} --refuse --reason later")), 0, "Refused.");
    ends(&mut there("april", "attach"), 4, "later");
    let run = waiting();
    ends(&mut there("april", "approve"), 0, &format!("{} approve {run}", server.url));
    let gates = parsed(&ends(&mut there("april", "approve --output json"), 0, ""));
    let confirm = format!("approve {run} --confirm {} --reason TEXT", gates[0]["question"].as_str().expect("an ID"));
    assert!(ends(&mut there("april", &format!("approve {run}")), 4, &confirm).contains("web-2: echo restarted"));
    ends(&mut there("april", &format!("approve {run} --confirm 0 --reason fine")), 4, "another question");
    ends(&mut there("vera", &confirm), 4, "lacks the role");
    ends(&mut there("ada", &confirm), 4, "error: ada");
    assert_eq!(team.read("web-1/restarts"), "");
    let mut terminal = Terminal::start(&mut there("april", &format!("approve {run} --reason fine")));
    terminal.shows("Type approve or refuse");
    terminal.types("approve");
    assert_eq!(terminal.end().0, Some(0));
    ends(&mut there("april", "attach"), 0, "april");
    assert_eq!(team.read("web-1/restarts"), "restarted\n");
    ends(&mut there("april", &confirm), 4, "has ended");
}

#[test]
fn check_has_the_results_and_exit_codes_of_a_local_one() {
    let team = Team::new("");
    runbook(&team, "web/blocked", "{ id: edit, hosts: web, file: { path: /no/such/folder/x, content: x } }");
    runbook(&team, "web/invalid", "{ id: typo, hosts: web, rnu: 'true' }");
    // the children of the server inherit the variable
    let (_socket, port) = closed(0);
    let server = Server::start(
        local(&team, "serve --listen 127.0.0.1:0").env("REFLOAT_SERVER", format!("http://127.0.0.1:{port}")),
    );
    let there = |who: &str, line: &str| remote(&team, &server.url, who, line);
    for (name, code) in [("db/health", 0), ("web/blocked", 1), ("web/invalid", 3)] {
        let line = format!("check {name} --output json");
        let theirs = parsed(&ends(&mut there("chris", &line), code, ""));
        let ours = parsed(&ends(local(&team, &line).args(["-i", "inventory.yaml"]), code, ""));
        for key in ["/ready", "/exit", "/checks/0/check/plan", "/runbooks/0/state", "/runbooks/0/reason"] {
            assert_eq!(theirs.pointer(key), ours.pointer(key), "{name} {key}");
        }
    }
    ends(&mut there("chris", "check -i default --junit all.xml --textfile all.prom"), 3, "not ready");
    assert!(team.read("laptop/all.xml").contains("web/blocked"));
    let metrics = team.read("laptop/all.prom");
    let ready = metrics.lines().find(|line| line.starts_with("refloat_check_ready{runbook=\"db/health\",inventory="));
    assert!(ready.is_some_and(|line| line.ends_with("} 1")), "{metrics}");
    assert!(!ends(&mut there("dora", "check"), 0, "db/health").contains("web/"));
    ends(&mut there("ruth", "check web/restart -p word=again"), 0, "echo again");
    ends(&mut there("vera", "check"), 4, "lacks the role");
    ends(&mut there("chris", "check -i inventory.yaml"), 3, "inventories: default");
}

#[test]
fn what_a_server_cannot_do_is_refused_and_the_variable_leaves_local_work_alone() {
    let team = Team::bare();
    let (_socket, port) = closed(0);
    let url = format!("http://127.0.0.1:{port}");
    for (line, code, words) in [
        ("run db/health -i inventory.yaml", 2, "`refloat run` does not work with --server"),
        ("runs --repair", 2, "--repair"),
        ("--state here runs", 2, "--state"),
        ("check -l web-1", 2, "--limit"),
        ("check --now", 2, "--now"),
        ("check -i a -i b", 2, "one of its inventories"),
        ("runs", 6, "cannot reach the server"),
    ] {
        ends(&mut remote(&team, &url, "vera", line), code, words);
    }
    for (line, code, words) in [
        ("run db/health -i inventory.yaml", 0, ""),
        ("report", 0, "db/health"),
        ("runs", 2, "REFLOAT_TOKEN"),
        ("runs --server=", 0, "db/health"),
        ("--server= runs", 0, "db/health"),
        ("--state state runs", 0, "db/health"),
        ("check --server=", 0, "Using the inventory inventory.yaml"),
        (&*format!("--server {url} report"), 2, "does not work"),
    ] {
        ends(local(&team, line).env("REFLOAT_SERVER", &url), code, words);
    }
}

#[test]
fn a_private_ca_and_a_token_file() {
    let tls = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/tls");
    let team = Team::new(&format!("tls: {{ cert: '{tls}/server.pem', key: '{tls}/server.key' }}\n"));
    let server = team.serve(&[]);
    let mut command = remote(&team, &server.url, "nobody", "runs");
    ends(&mut command, 6, "REFLOAT_SERVER_CA");
    ends(command.env("REFLOAT_SERVER_CA", format!("{tls}/ca.pem")), 4, "does not accept the token");
    team.write("laptop/token", &format!("\u{feff}{}\r\n", token("vera")));
    ends(command.env_remove("REFLOAT_TOKEN").env("REFLOAT_TOKEN_FILE", "token"), 0, "No runs yet.");
}

#[test]
fn text_from_a_server_does_not_steer_the_terminal() {
    let team = Team::bare();
    let text = "\u{1b}[2J";
    let run = json!({
        "run": text, "seq": 1, "runbook": text, "mode": "check", "drill": false, "partial": false, "inventory": [],
        "operator": text, "reason": text, "opened": 0, "updated": 0, "state": text, "undone": false, "duties": [],
    });
    for (verb, status, body, code) in [
        ("runs", 403, json!({ "error": text }), 4),
        ("runs", 200, json!({ "runs": [run] }), 0),
        ("approve", 200, json!({ "waiting": [], "silent": [text] }), 0),
    ] {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let url = format!("http://{}", listener.local_addr().expect("an address"));
        let mock = std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().expect("a client");
            BufReader::new(&stream).lines().map_while(Result::ok).find(String::is_empty).expect("a request");
            write!(stream, "HTTP/1.0 {status} -\r\n\r\n{body}").expect("sent");
        });
        ends(remote(&team, &url, "vera", verb).env("CLICOLOR_FORCE", "1"), code, "\\u{1b}[2J");
        mock.join().expect("answered");
    }
}

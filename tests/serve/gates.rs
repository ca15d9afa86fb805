//! Answers and votes that come through a server.

use std::process::Stdio;

use serde_json::{Value, json};

use super::server::{Response, Server, Team};
use crate::support::until;

/// Waits for the question with this number, and answers it.
fn answer(server: &Server, who: &str, run: &str, question: usize, text: &str) -> Response {
    server.wait_for(&format!("/runs/{run}"), |run| run["question"]["question"] == question);
    server.post(who, &format!("/runs/{run}/answer"), &json!({ "question": question, "text": text }))
}

/// Waits for the gate, and votes.
fn vote(server: &Server, who: &str, run: &str, approved: bool) -> Response {
    let question = &server.wait_for(&format!("/runs/{run}/approval"), |_| true)["gate"]["question"];
    let vote = json!({ "question": question, "approved": approved, "reason": "I read it" });
    server.post(who, &format!("/runs/{run}/votes"), &vote)
}

fn ends(server: &Server, run: &str, state: &str) -> Value {
    server.wait_for(&format!("/runs/{run}"), |run| run["summary"]["state"] == state)
}

fn edit(team: &Team, old: &str, new: &str) {
    const FILE: &str = "runbooks/web/restart.yaml";
    assert!(team.read(FILE).contains(old));
    team.write(FILE, &team.read(FILE).replace(old, new));
}

#[test]
fn terminal_is_a_task_with_its_command() {
    let team = Team::new("");
    let step = "{ hosts: web-1, terminal: true, run: 'touch ~/ran *_a_*' }";
    team.write("runbooks/web/console.yaml", &format!("runbook: web/console\nrisk: destructive\nsteps: [ {step} ]\n"));
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/console");
    let waiting = server.wait_for(&format!("/runs/{run}"), |run| run["question"].is_object());
    assert_eq!(waiting["question"]["message"], "Run this in a terminal on web-1:\n\ntouch ~/ran *_a_*");
    answer(&server, "ruth", &run, 1, "done").json();
    ends(&server, &run, "recovered");
    assert!(!team.path("web-1/ran").exists());
}

#[test]
fn a_run_needs_the_typed_word_and_a_second_person() {
    let team = Team::new("");
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/restart");
    answer(&server, "ruth", &run, 1, "wbe").refused(409, "expected `web`, got `wbe`");
    let other = json!({ "question": 2, "text": "web" });
    server.post("ruth", &format!("/runs/{run}/answer"), &other).refused(409, "does not wait at this question");
    answer(&server, "ada", &run, 1, "web").json();
    vote(&server, "ada", &run, true).refused(409, "ada answered this gate");
    vote(&server, "dora", &run, true).refused(403, "in the area `web`");
    let other = json!({ "question": "00000000", "approved": true, "reason": "unread" });
    server.post("april", &format!("/runs/{run}/votes"), &other).refused(409, "another question");
    assert!(team.refloat(&["report"]).out.contains("open Approvals on the server"));
    assert_eq!(server.get("dora", "/approvals").json()["waiting"], json!([]));
    assert_eq!(team.read("web-1/restarts"), "");

    assert_eq!(vote(&server, "april", &run, true).json()["gate"]["missing"], 0);
    assert_eq!(ends(&server, &run, "recovered")["summary"]["operator"], "ruth");
    assert_eq!([team.read("web-1/restarts"), team.read("web-2/restarts")], ["restarted\n"; 2]);
    let acts = server.get("vera", "/acts").json();
    let done = acts["acts"].as_array().expect("acts").iter().filter(|act| act["error"].is_null());
    let done: Value = done.map(|act| json!([act["by"], act["what"]])).collect();
    assert_eq!(done, json!([["april", "approve"], ["ada", "answer"], ["ruth", "run"]]));
    assert_eq!(server.get("dora", "/acts").json()["acts"], json!([]));
}

#[test]
fn a_run_from_a_terminal_is_refused_by_one_of_its_approvers() {
    let team = Team::new("");
    edit(&team, "approvers: 1", "approvers: { users: [april] }");
    let server = team.serve(&[]);
    let plan = server.post("ruth", "/plans", &json!({ "runbook": "web/restart" })).json();
    let confirm = format!("web@{}", plan["plan"].as_str().expect("a digest"));
    let mut command = team.command(&["run", "web/restart", "-i", "inventory.yaml", "--confirm", &confirm]);
    let terminal = command.env("USER", "April@example.com").stdout(Stdio::piped()).spawn().expect("it starts");
    let waiting = &server.wait_for("/approvals", |all| all["waiting"][0].is_object())["waiting"][0];
    assert_eq!(waiting["plan"], plan);
    let run = waiting["gate"]["run"].as_str().expect("an ID");
    vote(&server, "ada", run, false).refused(409, "ada is not among the approvers");
    vote(&server, "april", run, true).refused(409, "april started or resumed this run");
    vote(&server, "april", run, false).json();
    let ended = terminal.wait_with_output().expect("it ends");
    assert_eq!(ended.status.code(), Some(4));
    assert!(String::from_utf8_lossy(&ended.stdout).contains("refused by april: I read it"));
    assert_eq!(team.read("web-1/restarts"), "");
}

#[test]
fn a_list_found_in_the_run_is_offered_as_choices() {
    let team = Team::new("");
    let list =
        "{ id: list, hosts: controller, gather: { names: { command: 'echo one; echo \"<b>\"', parse: lines } } }";
    let ask = "{ id: which, ask: { message: Which?, values: '{{outputs.list.names}}' } }";
    edit(&team, "steps:\n", &format!("steps:\n  - {list}\n  - {ask}\n"));
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/restart");
    answer(&server, "ruth", &run, 1, "two").refused(409, "expected one of `one`, `<b>`");
    assert_eq!(server.get("ruth", &format!("/runs/{run}")).json()["question"]["choices"], json!(["one", "<b>"]));
    let page = super::pages::page(&server, "ruth", &format!("/runs/{run}"));
    assert!(page.contains(r#"<option value="&lt;b&gt;">&lt;b&gt;</option>"#), "{page}");
    answer(&server, "ruth", &run, 1, "<b>").json();
    let next = server.wait_for(&format!("/runs/{run}"), |run| run["question"]["question"] == 2);
    assert!(next["question"]["choices"].is_null(), "{next}");
}

#[test]
fn a_secret_param_cannot_be_sent() {
    let team = Team::new("");
    edit(&team, "params:\n", "params:\n  key: { type: secret, optional: true }\n");
    let server = team.serve(&[]);
    let subject = json!({ "runbook": "web/restart", "params": { "key": "hunter2-hunter2" } });
    server.post("ruth", "/plans", &subject).refused(422, "`key` is a secret");
}

#[test]
fn two_servers_tell_once_that_a_gate_waits_and_once_that_it_is_over() {
    use std::io::{BufRead as _, BufReader, Read as _, Write as _};
    let chat = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    chat.set_nonblocking(true).expect("set");
    let next_message = || {
        let mut stream = None;
        until("a message", || {
            stream = chat.accept().ok();
            stream.is_some()
        });
        let mut request = BufReader::new(stream.expect("accepted").0);
        let head = (&mut request).lines().map_while(Result::ok).take_while(|line| !line.is_empty());
        let length = head.filter_map(|line| line.to_lowercase().strip_prefix("content-length: ")?.parse().ok()).last();
        let mut body = vec![0; length.expect("a length")];
        request.read_exact(&mut body).expect("a body");
        request.get_mut().write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok").expect("answered");
        String::from_utf8(body).expect("text")
    };
    let address = chat.local_addr().expect("an address");
    let team =
        Team::new(&format!("notify:\n  chat: {{ slack: {{ url: 'http://{address}/hook' }}, only: approval }}\n"));
    let server = team.serve(&[]);
    let _other = team.serve(&[]);
    let run = server.start_run("ruth", "web/restart");
    answer(&server, "ruth", &run, 1, "web").json();
    let first = next_message();
    assert!(
        first.contains("web/restart waits for approval") && first.contains(&format!("/approvals/{run}")),
        "{first}"
    );
    vote(&server, "april", &run, true).json();
    assert!(next_message().contains("web/restart no longer waits"));
}

#[test]
fn another_server_can_cancel_an_interrupted_run_but_cannot_continue_it() {
    let team = Team::new("");
    team.write("staging.yaml", &team.read("inventory.yaml"));
    let server = team.serve(&[]);
    let staging = team.serve(&["-i", "staging.yaml"]);
    let run = server.start_run("ruth", "web/restart");
    answer(&staging, "ruth", &run, 1, "web").refused(409, "continue it where it was started");
    drop(server);
    ends(&staging, &run, "detached");
    let post = |what: &str, body: Value| staging.post("ruth", &format!("/runs/{run}/{what}"), &body);
    post("resume", json!({ "retry_failed": true })).refused(409, "continue it where it was started");
    post("cancel", json!({ "now": false })).json();
    let server = team.serve(&[]);
    server.wait_for("/jobs", |open| open["jobs"] == json!([]));
    assert!(server.get("vera", &format!("/runs/{run}/report")).body.contains("was being cancelled"));
}

#[test]
fn forms_have_a_checkbox_for_each_item_of_a_list() {
    use super::pages::{page, send};

    let team = Team::new("");
    team.write(
        "runbooks/db/tidy.yaml",
        r#"runbook: db/tidy
risk: read-only
params: { kinds: { type: list, values: [ logs, cache ], default: [ logs ] } }
steps:
  - { id: list, hosts: controller, gather: { files: { command: "echo a; echo b,c; echo d", parse: lines } } }
  - { id: which, ask: { message: Which?, type: list, values: "{{outputs.list.files}}" } }
  - { id: both, require: { that: 'outputs.which.answer == ["a", "b,c"]' } }
"#,
    );
    let server = team.serve(&[]);
    assert!(page(&server, "ruth", "/runbooks/db/tidy").contains(r#"type="checkbox" name="param.kinds" value="cache""#));
    let plan = server.post("ruth", "/plans", &json!({ "runbook": "db/tidy", "params": { "kinds": "logs,cache" } }));
    let form = send(&server, "ruth", "POST", "/plans", "runbook=db/tidy&param.kinds=logs&param.kinds=cache");
    assert!(form.body.contains(plan.json()["plan"].as_str().expect("a digest")), "{form:?}");

    let run = server.start_run("ruth", "db/tidy");
    server.wait_for(&format!("/runs/{run}"), |run| run["question"]["several"] == true);
    let shown = page(&server, "ruth", &format!("/runs/{run}"));
    assert!(shown.contains(r#"type="checkbox" name="item" value="[&quot;b,c&quot;]""#), "{shown}");
    let answer = |form: &str| send(&server, "ruth", "POST", &format!("/runs/{run}/answer"), form).status;
    assert_eq!([answer("question=1"), answer("question=1&item=a&item=%5B%22b,c%22%5D")], [409, 303]);
    ends(&server, &run, "done");
}

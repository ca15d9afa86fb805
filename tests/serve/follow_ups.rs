//! Retry, skip, undo, duties and typed secrets, through the pages and the API.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use super::api::{answer_question, runbook};
use super::pages::{location, page, send};
use super::server::{Server, Team};
use crate::support::{Capture as _, history, until};

/// Waits for the end of a job, by its path, and returns its exit code.
fn exit(server: &Server, job: &str) -> Value {
    server.wait_for(job, |job| job["state"] == "ended")["exit"].take()
}

/// Sends a form of a run's page as ruth, and returns the path of its job.
fn press(server: &Server, run: &str, act: &str, form: &str) -> String {
    location(&send(server, "ruth", "POST", &format!("/runs/{run}/{act}"), form)).to_owned()
}

fn state(server: &Server, run: &str) -> Value {
    let ended = |run: &Value| run["summary"]["state"] != "running";
    server.wait_for(&format!("/runs/{run}"), ended)["summary"]["state"].take()
}

fn options(server: &Server, run: &str) -> Value {
    server.get("vera", &format!("/runs/{run}/options")).json()
}

/// The page of a run, which must name no command for a terminal.
fn shown(server: &Server, who: &str, run: &str) -> String {
    let html = page(server, who, &format!("/runs/{run}"));
    for verb in ["resume", "undo", "duty"] {
        assert!(!html.contains(&format!("refloat {verb}")), "{html}");
    }
    html
}

/// Answers the open question of a run. Returns its message.
fn answer(server: &Server, run: &str, text: &str) -> String {
    let path = format!("/runs/{run}");
    let mut asked = Value::Null;
    until("the answer counts", || {
        asked = server.wait_for(&path, |run| run["question"].is_object())["question"].take();
        let answer = json!({ "question": asked["question"], "text": text });
        server.post("ruth", &format!("{path}/answer"), &answer).status == 200
    });
    asked["message"].to_string()
}

#[test]
fn a_failed_run_is_retried_skipped_and_undone() {
    let team = Team::new("");
    let file = team.path("web-1/config").display().to_string();
    let steps = format!(
        "{{ id: write, hosts: web-1, file: {{ path: '{file}', content: new }} }},
         {{ id: reload, hosts: web-1, run: 'test -e ~/fixed', undo: none, why: harmless }},
         {{ id: prove, hosts: web-1, require: {{ command: 'false' }} }}"
    );
    runbook(&team, "web/edit", &steps);
    runbook(&team, "web/other", &format!("{{ id: write, hosts: web-1, file: {{ path: '{file}2', content: x }} }}"));
    team.write("web-1/config", "old");
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/edit");
    assert_eq!(state(&server, &run), "failed");
    let runner = shown(&server, "ruth", &run);
    let reader = shown(&server, "chris", &run);
    assert!(runner.contains("If you have mended that, use Run again"), "{runner}");
    for button in [">Retry<", r#"name="retry_failed""#, ">Skip the step…<", ">Undo…<", ">Run again<"] {
        assert!(runner.contains(button) && !reader.contains(button), "{button}: {runner}");
    }
    let resume = |body| server.post("ruth", &format!("/runs/{run}/resume"), &body);
    resume(json!({ "skip": ["prove"] })).refused(409, "only a step that has failed can be skipped");
    resume(json!({ "marks": { "reload@web-1": "ok" } })).refused(409, "no unknown step");

    team.write("web-1/fixed", "");
    assert_eq!(exit(&server, &press(&server, &run, "resume", "retry_failed=on")), 1);
    assert_eq!(options(&server, &run)["skip"], json!([{ "step": "prove", "guard": true }]));
    assert_eq!(exit(&server, &press(&server, &run, "resume", "skip=prove&reason=--a+typo")), 0);
    assert!(shown(&server, "vera", &run).contains("skipped by ruth: --a typo"));

    let declined = press(&server, &run, "undo", "");
    assert!(answer(&server, &run, "no").contains("write on web-1"));
    assert_eq!((exit(&server, &declined), team.read("web-1/config")), (json!(4), "new".to_owned()));
    assert!(shown(&server, "ruth", &run).contains("Nothing was undone: not confirmed"));
    let confirmed = press(&server, &run, "undo", "");
    answer(&server, &run, "undo");
    assert_eq!((exit(&server, &confirmed), team.read("web-1/config")), (json!(0), "old".to_owned()));
    server.post("ruth", &format!("/runs/{run}/undo"), &json!({})).refused(409, "no changes that can be undone");
    let acts = server.get("vera", "/acts").json();
    let done = acts["acts"].as_array().expect("acts").iter().filter(|act| act["error"].is_null());
    let done: Value = done.map(|act| act["what"].clone()).collect();
    assert_eq!(done, json!(["answer", "undo", "answer", "undo", "skip", "resume", "run"]));

    // a later run leaves the backups of a failed one
    let run = server.start_run("ruth", "web/edit");
    state(&server, &run);
    state(&server, &server.start_run("ruth", "web/other"));
    assert!(shown(&server, "ruth", &run).contains("Undo…"));

    // its retry names the later one, and asks
    let resume = press(&server, &run, "resume", "skip=prove&reason=a+typo");
    let asked = server.wait_for(&format!("/runs/{run}"), |run| run["question"].is_object())["question"].take();
    assert!(answer(&server, &run, asked["expects"].as_str().expect("a word")).contains("has changed web-1 since"));
    assert_eq!(exit(&server, &resume), 0);

    // a run that has ended well keeps its backups too
    team.write("web-1/config2", "old");
    state(&server, &server.start_run("ruth", "web/other"));
    assert!(shown(&server, "ruth", &run).contains("Undo…"));
    let undo = press(&server, &run, "undo", "");
    answer(&server, &run, "undo");
    assert_eq!((exit(&server, &undo), team.read("web-1/config")), (json!(0), "old".to_owned()));
}

/// Makes `web-2` unreachable while its home has the file `down`.
fn unplug(team: &Team) {
    let home = team.path("web-2").display().to_string();
    let guard = format!(r#"[sh, -c, 'test ! -e {home}/down && exec "$@"', web-2, env, 'HOME={home}']"#);
    team.write("inventory.yaml", &team.read("inventory.yaml").replace(&format!("[env, 'HOME={home}']"), &guard));
    team.write("web-2/down", "");
}

#[test]
fn duties_are_carried_out_or_closed() {
    let team = Team::new("");
    unplug(&team);
    let late = |id| format!("{{ id: {id}, hosts: web, reach: later, run: 'echo {id} >> ~/done', undo: none }}");
    let head = "runbook: web/owe\nrisk: destructive\nparams: { word: { type: string, default: a } }\n\
        outputs: { keep_away: '\"Block <web-2> first.\"' }";
    team.write("runbooks/web/owe.yaml", &format!("{head}\nsteps: [{}, {}]\n", late("fence"), late("wipe")));
    let server = team.serve(&[]);
    team.agreed("web/owe -i inventory.yaml -p word=a&b=c").capture().is(0, "");
    let run = server.get("vera", "/runs").json()["runs"][0]["run"].as_str().expect("an ID").to_owned();
    let html = shown(&server, "ruth", &run);
    assert!(html.contains("Carry out the pending work") && html.contains("param.word=a%26b%3Dc#start"), "{html}");
    let board = page(&server, "ruth", "/");
    assert!([&html, &board].iter().all(|page| page.contains("Block &lt;web-2&gt; first.")), "{board}");
    let post = |act: &str, body| server.post("ruth", &format!("/runs/{run}/{act}"), &body);
    post("duties", json!({ "duties": ["web-1"] })).refused(409, "no pending work `web-1`");
    post("duties/close", json!({ "duties": ["web-2"], "reason": " " })).refused(422, "give a reason");

    assert_eq!(exit(&server, &press(&server, &run, "duties", "")), 6);
    assert!(shown(&server, "vera", &run).contains("web-2/fence: still open: host unreachable"));
    assert_eq!(exit(&server, &press(&server, &run, "close-duty", "duty=web-2/wipe&reason=rebuilt")), 0);
    fs::remove_file(team.path("web-2/down")).expect("removed");
    let job = press(&server, &run, "duties", "");
    assert!(answer(&server, &run, "duty").contains("Due on web-2:"));
    assert_eq!((exit(&server, &job), team.read("web-2/done")), (json!(0), "fence\n".to_owned()));
    let html = shown(&server, "ruth", &run);
    assert!(
        html.contains("rebuilt")
            && !html.contains("id=\"duties\"")
            && !html.contains("still open: host unreachable</p>")
    );
}

#[test]
fn nobody_skips_a_gate_or_approves_their_own_retry() {
    let team = Team::new("");
    let fails = "{ id: look, hosts: web-1, run: 'false', outputs: { said: result.stdout }, undo: none, why: harmless }";
    let gate = r#"{ id: sure, when: 'outputs.look.said == "busy"', confirm: { message: 'Sure?', approvers: 1 } }"#;
    runbook(&team, "web/maybe", &format!("{fails}, {gate}"));
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/maybe");
    assert_eq!(state(&server, &run), "failed");
    server.post("ruth", &format!("/runs/{run}/resume"), &json!({ "skip": ["look"] })).refused(409, "cannot skip");

    let run = server.start_run("ruth", "web/restart");
    let vote = |who: &str, approved: bool| {
        let question = &server.wait_for(&format!("/runs/{run}/approval"), |_| true)["gate"]["question"];
        let vote = json!({ "question": question, "approved": approved, "reason": "I read it" });
        server.post(who, &format!("/runs/{run}/votes"), &vote)
    };
    answer_question(&server, &run);
    vote("april", false).json();
    assert_eq!(state(&server, &run), "refused");
    let resume = |body| server.post("ada", &format!("/runs/{run}/resume"), &body);
    resume(json!({ "skip": ["sure"] })).refused(409, "never a gate");
    resume(json!({})).json();
    answer_question(&server, &run);
    vote("ada", true).refused(409, "ada started or resumed this run");
    assert_eq!(team.read("web-1/restarts"), "");
}

/// Whether a file in a folder has a text.
fn has(folder: &Path, text: &str) -> bool {
    fs::read_dir(folder).expect("a folder").flatten().map(|entry| entry.path()).any(|path| {
        if path.is_dir() {
            return has(&path, text);
        }
        path.is_file() && String::from_utf8_lossy(&fs::read(path).unwrap_or_default()).contains(text)
    })
}

#[test]
fn secrets_of_two_people_reach_only_the_host() {
    let team = Team::new("");
    let steps = "{ id: pin, sensitive: true, ask: { message: 'The PIN?', type: int } },
        { id: key, sensitive: true, ask: { message: 'The key?' } },
        { id: give, hosts: web-1, undo: none, why: a test,
          run: { command: 'tee ~/keys', stdin: '{{outputs.pin.answer}} {{outputs.key.answer}}' } }";
    runbook(&team, "web/unseal", steps);
    let words = ["-vv"];
    let first = team.serve(&words);
    let run = first.start_run("ruth", "web/unseal");
    // the first server has the run
    let second = team.serve(&words);
    let path = format!("/runs/{run}");
    assert_eq!(second.wait_for(&path, |run| run["question"].is_object())["question"]["sensitive"], true);
    assert!(page(&second, "ruth", &path).contains("type=\"password\""));
    let typed =
        |text: &str| send(&second, "ruth", "POST", &format!("{path}/answer"), &format!("question=1&secret={text}"));
    let wrong = typed("mistyped-hunter2");
    wrong.refused(409, "does not fit");
    assert!(!wrong.body.contains("hunter2"));
    assert_eq!(typed("7310582946").status, 303);
    second.wait_for(&path, |run| run["question"]["question"] == 2);
    typed("key-too-late-hunter2").refused(409, "does not wait at this question");
    let answer = json!({ "question": 2, "text": "key-of-ada-hunter2" });
    until("the answer counts", || second.post("ada", &format!("{path}/answer"), &answer).status == 200);
    assert_eq!(state(&second, &run), "done");
    assert_eq!(team.read("web-1/keys"), "7310582946 key-of-ada-hunter2");
    let journal = team.path("state");
    let stored = history::unpacked(&journal);
    let logs = first.output() + &second.output();
    assert!(has(stored, "The key?"));
    for secret in ["hunter2", "7310582946"] {
        assert!(!has(stored, secret) && !logs.contains(secret), "{secret}");
    }
}

#[test]
fn step_that_was_held_up_cannot_be_skipped() {
    let team = Team::new("");
    let steps = "{ id: first, hosts: web-1, run: 'true', undo: none }, { id: later, hosts: web-1, run: no-such-program, undo: none }";
    runbook(&team, "web/lacks", steps);
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/lacks");
    assert_eq!(state(&server, &run), "refused");
    assert!(!shown(&server, "ruth", &run).contains("Skip the step"));
}

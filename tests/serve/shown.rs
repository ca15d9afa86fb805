//! The display of a run: at its gate, while a step runs, and afterwards.

use std::fs;
use std::process::Command;

use serde_json::{Value, json};

use super::api::{answer_question, runbook};
use super::pages::page;
use super::server::{Server, Team};
use crate::support::postgres::Postgres;
use crate::support::until;

const SECRET: &str = "hunter2-hunter2";

const DROP: &str = r"runbook: web/drop
risk: destructive
params:
  name: { type: string, default: customers }
  key: { type: secret, from: { file: KEY } }
steps:
  - { id: see, hosts: web, gather: { port: { command: 'echo 54$((16 * 2))' } } }
  - { id: never, hosts: web, when: params.name == 'other', gather: { flag: { command: 'echo --force' } } }
  - { id: warn, confirm: { message: Orders since noon are lost., type: web } }
  - { id: which, ask: { message: Which copy?, type: string, approvers: 1 } }
  - id: work
    hosts: web
    steps:
      - { id: later, gather: { owner: { command: 'echo postgres' } } }
      - id: drop
        title: Drop the database
        env: { COPY: '{{outputs.which.answer}}', KEY: '{{params.key}}' }
        run: |
          : FILLER
          echo dropdb -p {{outputs.see.port}} {{outputs.never.flag ?? '-i'}} -U {{outputs.later.owner}} {{params.name}}
        undo: none
";

/// Prints on both streams, and waits for the file `go`.
const SLOW: &str = r#"runbook: web/slow
risk: reversible
params:
  key: { type: secret, from: { file: KEY } }
steps:
  - id: all
    hosts: web-1
    steps:
      - id: slow
        env: { KEY: '{{params.key}}' }
        run: |
          seq 20000; echo "<b>$((6 * 7)) $KEY"; echo "warned $((3 + 4))" >&2
          while [ -d ~ ] && [ ! -e ~/go ]; do sleep 0.1; done
        undo: none
        why: harmless
      - { id: keep, download: { path: KEY, as: the.key } }
"#;

fn write_with_key(team: &Team, name: &str, text: &str) {
    team.write("key", SECRET);
    let key = team.path("key").display().to_string();
    let text = text.replace("file: KEY", &format!("file: {key}")).replace("path: KEY", &format!("path: {key}"));
    team.write(&format!("runbooks/{name}.yaml"), &text);
}

/// Commits the runbooks and the inventory, and returns the ID of the commit.
fn commit(team: &Team) -> String {
    let git = |words: &str| {
        let mut git = Command::new("git");
        git.current_dir(team.root()).env("GIT_CONFIG_GLOBAL", "/dev/null").args(words.split(' '));
        let output = git.output().expect("git is installed");
        assert!(output.status.success(), "{output:?}");
        String::from_utf8_lossy(&output.stdout).trim().to_owned()
    };
    git("init -b trunk");
    git("add runbooks inventory.yaml");
    git("-c user.name=a -c user.email=a@example.com commit -m first");
    git("rev-parse HEAD")
}

fn step<'a>(pending: &'a Value, path: &str) -> &'a Value {
    let mut steps = pending["plan"]["steps"].as_array().expect("steps").iter();
    steps.find(|step| step["step"] == path).unwrap_or_else(|| panic!("no {path}: {pending}"))
}

#[test]
fn approvers_see_what_they_approve() {
    let team = Team::new("inventories: { production: inventory.yaml }\n");
    write_with_key(&team, "web/drop", &DROP.replace("FILLER", &"x".repeat(200)));
    let commit = commit(&team);
    team.write("inventory.yaml", &format!("{}# edited\n", team.read("inventory.yaml")));
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/drop");
    answer_question(&server, &run);
    server.wait_for(&format!("/runs/{run}"), |run| run["question"]["question"] == 2);
    server.post("ruth", &format!("/runs/{run}/answer"), &json!({ "question": 2, "text": "nightly" })).json();

    let pending = server.wait_for(&format!("/runs/{run}/approval"), |_| true);
    let gate = &pending["gate"];
    let drop = &step(&pending, "work/drop")["hosts"][0];
    assert_eq!(gate["facts"]["inventory"], "production");
    assert_eq!(gate["facts"]["commit"], format!("{commit} on trunk, with uncommitted changes in inventory.yaml"));
    assert_eq!(gate["params"], json!({ "name": "customers", "key": "[secret]" }));
    assert_eq!(gate["losses"], json!(["Cannot be undone: Drop the database."]));
    assert_eq!(drop["sends"], "env: COPY=nightly\nenv: KEY=KEY");
    assert_eq!((&step(&pending, "see")["done"], &pending["plan"]["step_count"]), (&json!(true), &json!(6)));
    let shown = page(&server, "april", &format!("/approvals/{run}"));
    let command = "echo dropdb -p 5432 -i -U OWNER customers";
    for text in [pending.to_string(), shown] {
        let plain = text.replace('\'', "");
        for wanted in [command, "production", &commit, "Orders since noon are lost."] {
            assert!(plain.contains(wanted), "no {wanted}: {text}");
        }
        assert!(!text.contains(SECRET), "{text}");
    }
    let brief = serde_json::from_value::<refloat::view::PendingApproval>(pending).expect("read").brief("LINK");
    for wanted in
        ["LINK", "inventory: production", &commit, "name: customers", "Cannot be undone", "work/drop on web-1"]
    {
        assert!(brief.contains(wanted), "no {wanted}: {brief}");
    }
    let shown = page(&server, "vera", &format!("/runs/{run}"));
    assert!(shown.contains("<b>production</b>") && shown.contains("Step 4 of 6"), "{shown}");
}

#[test]
fn a_gate_in_a_loop_shows_only_its_own_pass() {
    let team = Team::new("");
    let steps = "{ id: each, hosts: web, rolling: 1, steps: [
        { id: before, gather: { name: { command: 'basename ~' } } },
        { id: sure, confirm: { message: 'Continue?', type: web, approvers: 1 } },
        { id: after, gather: { name: { command: 'basename ~' } } },
        { id: say, run: 'echo {{outputs.before.name}} {{outputs.after.name}}', undo: none, why: harmless } ] }";
    runbook(&team, "web/each", &steps.replace('\n', ""));
    let server = team.serve(&[]);
    let run = server.start_run("ruth", "web/each");
    for host in ["web-1", "web-2"] {
        answer_question(&server, &run);
        let pending = server.wait_for(&format!("/runs/{run}/approval"), |it| it["gate"]["facts"]["batch"] == host);
        let said = step(&pending, "each/say")["hosts"].to_string().replace('\'', "");
        assert_eq!(
            said,
            json!([{ "host": host, "user": null, "what": format!("echo {host} AFTER_NAME") }]).to_string()
        );
        let vote = json!({ "question": pending["gate"]["question"], "approved": true, "reason": "read" });
        server.post("april", &format!("/runs/{run}/votes"), &vote).json();
    }
}

/// `server` starts the run, and `other` shows it.
fn follow_output(team: &Team, server: &Server, other: &Server) {
    let run = server.start_run("ruth", "web/slow");
    let live = other.wait_for(&format!("/runs/{run}/output"), |it| it["running"][1].is_object());
    assert!(live["running"][0]["text"].as_str().expect("text").ends_with("\n20000\n<b>42 [secret]"), "{live}");
    assert_eq!(
        live["running"][1],
        json!({ "step": "all/slow", "host": "web-1", "stream": "stderr", "text": "warned 7" })
    );
    let path = format!("/runs/{run}");
    until("the page has it", || page(other, "vera", &path).contains("&lt;b&gt;42 [secret]"));
    assert!(other.get("vera", &format!("{path}/log")).body.contains("warned 7"));
    assert!(page(other, "vera", &path).contains("Step 1 of 2"));

    fs::write(team.path("web-1/go"), "").expect("written");
    other.wait_for(&path, |run| run["summary"]["state"] == "done");
    let shown = page(other, "ruth", &path);
    let link = format!("{path}/log?step=all%2Fslow&amp;host=web-1");
    assert!(shown.contains(&link) && shown.contains("2 of 2") && !shown.contains("\n10000\n"), "{shown}");
    for log in [page(other, "vera", &link.replace("&amp;", "&")), other.get("vera", &format!("{path}/log")).body] {
        assert_eq!(log.lines().filter(|line| line.parse::<u32>().is_ok()).count(), 20_000);
        assert!(log.contains("<b>42 [secret]") && !log.contains(SECRET));
    }
    other.get("vera", &format!("{path}/log?host=web-2")).refused(404, "no output");

    let file = format!("{path}/downloads/1");
    assert!(shown.contains(&file) && !page(other, "vera", &path).contains(&file));
    assert_eq!(other.get("vera", &format!("{path}/downloads")).json()["downloads"][0]["name"], "the.key");
    assert_eq!(page(other, "ruth", &file), SECRET);
    assert!(page(other, "vera", &file).contains("lacks the role"));
    assert!(other.get("ruth", &file).head.contains("attachment; filename=\"web-1-the.key\""));
    other.get("ruth", &format!("{path}/downloads/2")).refused(404, "no download");
    assert!(other.get("vera", "/acts").body.contains("\"download\""));
}

#[test]
fn output_is_live_then_whole() {
    let team = Team::new("");
    write_with_key(&team, "web/slow", SLOW);
    let server = team.serve(&[]);
    follow_output(&team, &server, &server);
}

#[test]
fn another_controller_shows_the_output() {
    let Some(database) = Postgres::start() else { return };
    let team = Team::new("");
    write_with_key(&team, "web/slow", SLOW);
    let [server, other] = [(); 2].map(|()| team.serve(&["--store", &database.url()]));
    follow_output(&team, &server, &other);
}

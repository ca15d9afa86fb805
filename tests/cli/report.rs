//! Reports of real runs and checks: as HTML in the browser (`report.js`), as Markdown and as `JUnit`.

use std::fs;
use std::process::{Command, Stdio};

use serde_json::{Value, json};

use crate::support::browser::{Browser, publish};
use crate::support::{Capture as _, TestEnv, until};

const RUN: &str = "run r.yaml -i i.yaml --yes --reason INC-2041";
const REPLAYS: &str = "echo \"logged in with $TOKEN\"; seq -f 'segment %g replayed' 40; echo flowing >~/status";
const FAILS: &str = "echo 'segment 17: checksum mismatch at offset 40960' >&2; echo 'replay stopped' >&2; exit 1";

/// A stuck queue on so many hosts; the second does this instead of its replay.
fn queue(hosts: usize, second: &str) -> TestEnv {
    let env = TestEnv::with_runbook(include_str!("../fixtures/browser/queue.yaml"));
    let mut inventory =
        json!({ "inventory": "production", "groups": { "queue": { "hosts": [format!("queue-[1:{hosts}]")] } } });
    for n in 1..=hosts {
        let name = format!("queue-{n}");
        let home = env.path(&name);
        fs::create_dir(&home).expect("made");
        let replay = if n == 2 { second } else { REPLAYS };
        let files = [
            ("status", "stuck"),
            ("private", "downloaded-key"),
            ("queue.conf", "port 7400\nworkers 2\n"),
            ("replay", replay),
        ];
        for (file, text) in files {
            env.write(&format!("{name}/{file}"), text);
        }
        let connect = json!({ "via": "exec", "command": ["env", format!("HOME={}", home.display())] });
        inventory["hosts"][name] = json!({ "connect": connect, "vars": { "home": home } });
    }
    env.write("i.yaml", &inventory.to_string());
    env
}

fn command(env: &TestEnv, user: &str, line: &str) -> Command {
    let mut command = env.command(&line.split(' ').collect::<Vec<_>>());
    command.env("USER", user).env("TOKEN", "secret-token");
    command
}

fn by(env: &TestEnv, user: &str, code: i32, line: &str) {
    let output = command(env, user, line).capture();
    assert_eq!(output.code, Some(code), "{line}: {output:?}");
}

fn report(env: &TestEnv, format: &str) -> String {
    let text = env.ends(0, &format!("report --format {format}")).out;
    assert!(!text.contains("secret-token") && !text.contains("downloaded-key"), "a secret is in the {format}");
    text
}

/// Opens the report of the last run in a scene of `report.js`.
fn look(browser: &Browser, env: &TestEnv, scene: &str) {
    env.write("report.html", &report(env, "html"));
    browser.run("report.js", &[scene, env.path("report.html").to_str().expect("UTF-8")]);
}

/// The cases that did not pass, as another program reads them.
fn not_passed(env: &TestEnv) -> String {
    env.write("report.xml", &report(env, "junit"));
    let parse = "import xml.etree.ElementTree as e\nfor c in e.parse('report.xml').iter('testcase'):\n  for x in c: print(c.get('name'), x.tag)";
    let read = Command::new("python3").args(["-c", parse]).current_dir(env.root()).output().expect("python3");
    assert!(read.status.success(), "{read:?}");
    String::from_utf8(read.stdout).expect("UTF-8")
}

#[test]
#[ignore = "needs a browser"]
fn a_failed_run_reads_on_a_desktop_a_phone_and_paper() {
    let Some(browser) = Browser::find() else { return };
    let env = queue(3, FAILS);
    by(&env, "ada", 1, RUN);
    look(&browser, &env, "failed");
}

#[test]
#[ignore = "needs a browser"]
fn a_recovery_shows_its_time_its_people_and_every_attempt() {
    let Some(browser) = Browser::find() else { return };
    let env = queue(3, FAILS);
    by(&env, "ada", 1, RUN);
    env.write("queue-2/replay", REPLAYS);
    by(&env, "bob", 0, "note @1 Copied segment 17 from queue-1.");
    by(&env, "bob", 0, "resume --retry-failed --yes");
    assert_eq!(not_passed(&env), "");
    look(&browser, &env, "recovered");
    publish("report.png");
}

#[test]
#[ignore = "needs a browser"]
fn a_check_shows_its_diffs_and_groups_hosts_that_are_alike() {
    let Some(browser) = Browser::find() else { return };
    let env = queue(8, REPLAYS);
    env.write("queue-5/queue.conf", "port 7400\nworkers 8\n");
    by(&env, "ada", 0, "check r.yaml -i i.yaml --now");
    look(&browser, &env, "check");
}

#[test]
#[ignore = "needs a browser"]
fn hostile_names_and_output_stay_text() {
    let Some(browser) = Browser::find() else { return };
    let hostile = format!(
        "\"'></title></pre><script>document.body.remove()</script><img src=x.png>]]>\u{1b}[2J\u{202e}{}",
        "W".repeat(120)
    );
    let run = "printf '%s\\377\\0' {{params.text}} {{vars.text}}; exit 1";
    let runbook = json!({
        "runbook": "test/hostile", "title": hostile, "risk": "reversible",
        "params": { "text": { "type": "string", "default": hostile } }, "vars": { "text": { "type": "string" } },
        "steps": [{ "id": "say", "note": hostile }, { "id": "print", "title": hostile, "why": hostile, "hosts": "all", "run": run, "undo": "none" }],
    });
    let env = TestEnv::with_runbook(&runbook.to_string());
    let host = json!({ "connect": { "via": "local" }, "vars": { "text": hostile } });
    env.write("i.yaml", &json!({ "inventory": "here", "hosts": { "w".repeat(60): host } }).to_string());
    by(&env, &hostile, 1, RUN);
    assert!(not_passed(&env).ends_with("w failure\nend failure\n"));
    let markdown = report(&env, "markdown");
    assert!(markdown.lines().all(|line| line.starts_with("    ") || !line.contains('<')), "{markdown}");
    look(&browser, &env, "hostile");
}

#[test]
fn markdown_and_junit_tell_the_failure_and_not_the_routine() {
    let env = queue(3, FAILS);
    by(&env, "ada", 1, RUN);
    let markdown = report(&env, "markdown");
    for wanted in ["| ✗ 1 failed, 2 changed |", "**replay on queue-2**", "\n    segment 17: checksum", "- workers: 8"]
    {
        assert!(markdown.contains(wanted), "{wanted}\n{markdown}");
    }
    assert!(!markdown.contains("starts:") && !markdown.contains("- recovery:"), "{markdown}");
    let skipped = "prove on queue-1 skipped\nprove on queue-2 skipped\nprove on queue-3 skipped";
    assert_eq!(not_passed(&env), format!("replay on queue-2 failure\n{skipped}\nend failure\n"));
}

#[test]
fn a_guard_fails_only_where_it_did_not_hold() {
    let env = queue(3, "true");
    by(&env, "ada", 1, RUN);
    let cases = not_passed(&env);
    let failed: Vec<_> = cases.lines().filter_map(|case| case.strip_suffix(" failure")).collect();
    assert_eq!(failed, ["prove on queue-2", "end"]);
}

#[test]
fn a_run_that_goes_on_is_running_and_a_killed_one_may_have_run() {
    let env = queue(2, "touch ~/waits; while [ -e ~/waits ]; do sleep 0.1; done");
    let mut run = command(&env, "ada", RUN).stdout(Stdio::null()).spawn().expect("it starts");
    until("the replay", || env.path("queue-2/waits").exists());
    let running = report(&env, "html");
    run.kill().and_then(|()| run.wait()).expect("killed");
    assert!(running.contains("<title>queue/stuck: running<") && !running.contains("may have run"), "{running}");
    assert!(report(&env, "html").contains("<dt>may have run<"));
    assert!(not_passed(&env).contains("replay on queue-2 error\n"));
}

#[test]
fn long_output_keeps_both_ends_and_lost_files_are_named() {
    let env = queue(2, "seq -f 'line %g.' 30000; exit 1");
    by(&env, "ada", 1, RUN);
    let has = |words: [&str; 4]| {
        let html = report(&env, "html");
        words.map(|words| html.contains(words))
    };
    assert_eq!(has(["line 1.", "line 15000.", "line 30000.", "the middle is left out"]), [true, false, true, true]);
    fs::remove_dir_all(env.path("state/blobs")).expect("removed");
    assert_eq!(has(["line 1.", "line 30000.", "output is missing", "plan cannot be read"]), [false, true, true, true]);
}

#[test]
fn a_later_duty_is_no_part_of_the_recovery_time() {
    let env = queue(2, REPLAYS);
    let fence = "  - { id: fence, hosts: gone, reach: later, run: 'true', undo: none, why: it is a test }\n";
    env.write("r.yaml", &format!("{}{fence}", include_str!("../fixtures/browser/queue.yaml")));
    env.write(
        "gone.yaml",
        "inventory: production\nhosts: { gone: { connect: { via: exec, command: [ 'false' ] } } }\n",
    );
    by(&env, "ada", 0, &format!("{RUN} -i gone.yaml"));
    let json = || serde_json::from_str::<Value>(&report(&env, "json")).expect("JSON");
    let before = json();
    let html = report(&env, "html");
    assert!(html.contains("<dt>pending<") && html.contains("recovered, but 1 fence is pending"));
    by(&env, "bob", 0, "duty @1 --close gone/fence --reason scrapped");
    assert!(!report(&env, "html").contains("<dt>pending<"));
    assert_eq!(json()["recovery_millis"], before["recovery_millis"].as_u64().expect("a time"));
}

#[test]
fn a_batch_whose_host_failed_gets_no_tick_even_after_a_retry() {
    let env = queue(3, FAILS);
    let replay = "{ id: replay, run: sh ~/replay, undo: none, why: it is a test }";
    let roll = format!("{{ id: roll, hosts: all, rolling: {{ batches: [ 1 ] }}, steps: [ {replay} ] }}");
    env.write("r.yaml", &format!("runbook: test/roll\nrisk: reversible\nsteps: [ {roll} ]\n"));
    by(&env, "ada", 1, RUN);
    env.write("queue-2/replay", REPLAYS);
    by(&env, "ada", 0, "resume --retry-failed --yes");
    let text = report(&env, "text");
    assert_eq!(text.matches("✗ roll/replay  failed on queue-2").count(), 1, "{text}");
}

#[test]
fn output_past_four_mebibytes_is_left_out_but_not_that_of_the_failure() {
    let env = queue(1, "");
    let step = |n| {
        let run = format!("seq -f 'step {n} line %g.' 3000; seq 9000 >&2; test {n} != 70");
        json!({ "id": format!("s{n}"), "hosts": "all", "run": run, "undo": "none", "why": "it is a test" })
    };
    let steps: Vec<Value> = (1..=70).map(step).collect();
    env.write("r.yaml", &json!({ "runbook": "test/long", "risk": "reversible", "steps": steps }).to_string());
    by(&env, "ada", 1, RUN);
    let html = report(&env, "html");
    assert_eq!([1, 60, 69, 70].map(|n| html.contains(&format!("step {n} line 1."))), [true, true, false, true]);
    assert!(html.contains("the report is at its size limit"));
}

//! `refloat diagnose`, and checks that use its findings.

use std::fs;

use serde_json::{Value, json};

use crate::support::diagnosis::{found, lose, write_runbooks};
use crate::support::terminal::Terminal;
use crate::support::{Capture as _, TestEnv};

const DIAGNOSE: &str = "diagnose -i i.yaml";

/// `web-1` and `web-2` are this machine, and `web-3` is unreachable.
fn env() -> TestEnv {
    let env = TestEnv::with_runbook("");
    let host = |n: usize, command: &str| format!("  web-{n}: {{ connect: {{ via: exec, command: [{command}] }} }}\n");
    let hosts = [host(1, "env, N=1"), host(2, "env, N=2"), host(3, "'false'")].concat();
    let groups = "groups: { web: { hosts: 'web-*' }, pair: { hosts: [web-1, web-2] } }";
    env.write("i.yaml", &format!("inventory: shop\nhosts:\n{hosts}{groups}\n"));
    write_runbooks(&env);
    env
}

#[track_caller]
fn document(env: &TestEnv, code: i32, line: &str) -> Value {
    serde_json::from_str(&env.ends(code, &format!("{line} --output json")).out).expect("JSON")
}

#[track_caller]
fn edit(env: &TestEnv, runbook: &str, old: &str, new: &str) {
    let file = format!("runbooks/web/{runbook}.yaml");
    let text = env.read(&file);
    assert!(text.contains(old), "{old}");
    env.write(&file, &text.replace(old, new));
}

#[test]
fn healthy_recommends_nothing() {
    let env = env();
    found(&env, &json!({ "stopped": ["web-1"] }));
    let said = env.ends(0, DIAGNOSE);
    assert_eq!((said.out.as_str(), said.err.as_str()), ("✓ healthy: All is well.\n", ""));
    assert_eq!(env.read("reads"), "read\n", "one survey for both runbooks");
    assert!(!env.path("state").exists(), "a survey is no run");
}

#[test]
fn survey_goes_on_after_gather_that_may_fail() {
    let env = env();
    found(&env, &json!({}));
    let ask = "  - { id: ask, hosts: pair, gather: { n: { command: 'test $N = 1' } } }
  - { id: sort, pick: { mute: { from: pair, where: outcomes.ask == 'failed', at_least: 0 } } }
outputs:";
    edit(&env, "survey", "outputs:", ask);
    edit(&env, "survey", "outputs.see.all.summary", "join(targets.mute)");
    assert_eq!(document(&env, 1, DIAGNOSE)["state"], "unknown");
    edit(&env, "survey", "id: ask,", "id: ask, on_failure: continue,");
    assert_eq!(document(&env, 0, DIAGNOSE)["summary"], "web-2");
}

#[test]
fn mildest_recovery_comes_first() {
    let env = env();
    let hosts = json!([{ "server": "web-1", "up": true }]);
    let causes = json!({ "silent": "Look.", "crash": "", "full": null });
    let outputs = json!({
        "state": "outage", "summary": "No leader.", "hosts": hosts, "causes": causes,
        "stopped": ["web-2"], "lost": ["web-2", "web-3"],
    });
    found(&env, &outputs);
    let mut all = document(&env, 1, DIAGNOSE);
    assert_eq!(all["surveys"][0]["survey"], "web/survey");
    all.as_object_mut().expect("a map").remove("surveys");
    let start = json!({
        "survey": "web/survey",
        "runbook": "web/start", "params": { "stopped": "web-2" }, "does": "Start web-2", "loses": null,
        "loses_hosts": [],
        "command": "refloat run web/start -i i.yaml -p stopped=web-2 --state state",
    });
    let force = json!({
        "survey": "web/survey",
        "runbook": "web/force", "params": { "lost": "web-2,web-3" }, "does": "Go on without web-2, web-3",
        "loses": "writes that only they have", "loses_hosts": ["web-2", "web-3"],
        "command": "refloat run web/force -i i.yaml -p lost=web-2,web-3 --state state",
    });
    let wanted = json!({
        "state": "outage", "summary": "No leader.", "hosts": hosts, "causes": [{ "code": "silent", "message": "Look." }],
        "risks": [], "duties": [], "recommended": [start, force],
    });
    assert_eq!(all, wanted);
    assert!(!env.path("started").exists() && !env.path("forced").exists());
}

#[test]
fn hosts_at_risk_warn_without_a_sentence() {
    let env = env();
    lose(&env, &["web-2"]);
    let book = "runbooks/web/force.yaml";
    env.write(book, &env.read(book).replace("    loses: writes that only they have\n", ""));
    env.ends(1, "diagnose web -i i.yaml").is(1, "May lose: writes that only web-2 may have");
}

#[test]
fn params_are_passed_on() {
    let env = env();
    lose(&env, &["web-2"]);
    let params = ["-p", "servers=pair", "-p", "note=it's $HOME", "-p", "token=hunter22", "-p", "discard=true"];
    let said = env.refloat(&[&["diagnose", "web", "-i", "i.yaml"], &params[..]].concat());
    said.is(
        1,
        r"  refloat run web/force -i i.yaml -p servers=pair -p 'note=it'\''s $HOME' -p lost=web-2 --state state",
    );
    assert!(said.out.contains("# add again: -p token") && !said.all().contains("hunter22"), "{said:?}");
    env.ends(2, "diagnose -i i.yaml -p nothing=1").is(2, "has a param `nothing`");
    env.ends(2, "diagnose wbe -i i.yaml").is(2, "no runbook of `wbe`");
}

#[test]
fn failed_survey_is_unknown() {
    let env = env();
    let unknown = |words: &str| {
        let all = document(&env, 1, DIAGNOSE);
        assert_eq!((&all["state"], &all["recommended"]), (&json!("unknown"), &json!([])), "{all:#}");
        assert!(all["summary"].as_str().is_some_and(|summary| summary.contains(words)), "{all:#}");
    };
    found(&env, &json!({ "state": "fine", "stopped": ["web-1"] }));
    unknown("found \"fine\"");
    found(&env, &json!({}));
    edit(&env, "survey", " reach: best-effort,", "");
    unknown("web-3");
    edit(&env, "survey", "hosts: servers", "hosts: srevers");
    unknown("srevers");
}

#[test]
fn worst_survey_counts() {
    let env = env();
    let survey = "runbook: db/survey\nrisk: read-only\nsteps: [{ id: is, set: { state: degraded, words: Slow. } }]\n\
                  outputs: { state: outputs.is.state, summary: outputs.is.words }\n";
    env.write("runbooks/db/survey.yaml", survey);
    let proposal = "diagnose: { survey: db/survey, rank: start, when: false, does: Nothing }";
    env.write(
        "runbooks/db/fix.yaml",
        &format!("runbook: db/fix\nrisk: read-only\n{proposal}\nsteps: [{{ id: a, note: a }}]\n"),
    );
    let wanted = "! db: degraded: Slow.\n\n✓ web: healthy: All is well.\n\nNo runbook fits these findings.\n";
    assert_eq!(env.ends(1, DIAGNOSE).out, wanted);
    env.ends(0, "diagnose web -i i.yaml");
}

/// Adds a service in an outage, with a mild recovery that may fit.
fn add_service(env: &TestEnv, name: &str, waits_for: &str, fits: bool) {
    let survey = format!(
        "runbook: {name}/survey\nrisk: read-only\nsteps: [{{ id: is, set: {{ state: outage, words: Down., first: {waits_for} }} }}]\n\
         outputs: {{ state: outputs.is.state, summary: outputs.is.words, waits_for: outputs.is.first }}\n"
    );
    env.write(&format!("runbooks/{name}/survey.yaml"), &survey);
    let proposal = format!("diagnose: {{ survey: {name}/survey, rank: start, when: {fits}, does: Mend it }}");
    let fix = format!("runbook: {name}/fix\nrisk: read-only\n{proposal}\nsteps: [{{ id: a, note: a }}]\n");
    env.write(&format!("runbooks/{name}/fix.yaml"), &fix);
}

/// The lines of a diagnosis that begin its advice.
fn advice(env: &TestEnv) -> Vec<String> {
    let out = env.ends(1, DIAGNOSE).out;
    out.lines().filter(|line| line.starts_with(char::is_alphabetic)).map(str::to_owned).collect()
}

#[test]
fn each_service_has_its_own_recommendation() {
    let env = env();
    found(&env, &json!({ "state": "outage", "stopped": ["web-1"], "lost": ["web-3"] }));
    add_service(&env, "worker", "[]", true);
    add_service(&env, "db", "['', null, gone/survey]", false);
    let wanted = [
        "Recommended for web: Start web-1",
        "Otherwise for web: Go on without web-3",
        "Recommended for worker: Mend it",
        "No runbook fits the findings for db.",
    ];
    assert_eq!(advice(&env), wanted);
}

#[test]
fn the_service_that_others_wait_for_comes_first() {
    let env = env();
    lose(&env, &["web-3"]);
    add_service(&env, "api", "[db/survey]", true);
    add_service(&env, "cron", "web/survey", false);
    add_service(&env, "db", "[web/survey]", true);
    let wanted = [
        "Recommended for web: Go on without web-3",
        "Recommended for db, after web: Mend it",
        "Recommended for api, after db: Mend it",
        "cron waits for web; diagnose again afterwards.",
    ];
    assert_eq!(advice(&env), wanted);
    let all = document(&env, 1, DIAGNOSE);
    assert_eq!([&all["surveys"][0]["survey"], &all["recommended"][0]["survey"]], ["web/survey"; 2]);
    assert_eq!(all["surveys"][3]["waits_for"], json!(["db/survey"]));
    found(&env, &json!({}));
    assert_eq!(advice(&env)[0], "Recommended for db: Mend it");
}

#[test]
fn services_that_wait_for_each_other_are_both_recommended() {
    let env = env();
    add_service(&env, "api", "[db/survey, api/survey]", true);
    add_service(&env, "db", "[api/survey]", true);
    assert_eq!(advice(&env), ["Recommended for api, after db: Mend it", "Recommended for db, after api: Mend it"]);
}

#[test]
fn dropped_survey_is_not_healthy() {
    let env = env();
    found(&env, &json!({ "state": "healthy", "stopped": [], "lost": [] }));
    env.ends(0, DIAGNOSE);
    env.write("runbooks/db/torn.yaml", "runbook: [\n");
    env.ends(1, DIAGNOSE).is(1, "unknown: A system may be missing");
}

#[test]
fn bad_proposals_are_warnings() {
    let env = env();
    env.write("runbooks/web/torn.yaml", "runbook: [\n");
    found(&env, &json!({ "state": "outage", "stopped": ["web-9"], "lost": ["web-3"] }));
    let said = env.ends(1, DIAGNOSE);
    said.is(1, "warning: runbooks/web/torn.yaml is invalid");
    said.is(1, "warning: cannot recommend web/start: ");
    said.is(1, "Recommended: Go on without web-3\n");
    // an output that is unknown is no text, so it is not "not empty"
    edit(&env, "survey", "lost: outputs.see.all.lost", "lost: outputs.see.all.nothing");
    edit(&env, "force", "'{{found.lost}}'", "web-3");
    let said = env.ends(1, DIAGNOSE);
    assert!(said.err.contains("cannot recommend web/force") && !said.out.contains("refloat run"), "{said:?}");
}

#[test]
fn nothing_applies() {
    let env = env();
    env.write("i.yaml", &env.read("i.yaml").replace("{ web:", "{ other:"));
    // without the area, the built-in surveys would search this machine
    env.ends(3, "diagnose web -i i.yaml").is(3, "web/survey: no group web");
    env.ends(0, "diagnose web -i i.yaml -p servers=pair");
}

#[test]
fn duties_come_before_recoveries() {
    let env = env();
    let fence = "{ id: fence, hosts: 'web-[2:3]', reach: later, run: 'true', undo: none, why: a test }";
    let refuse = "{ id: never, hosts: web-1, require: { path: /nowhere } }";
    let refused = format!("runbook: web/fence\nrisk: reversible\nsteps: [{}, {refuse}]\n", fence.replace("[2:3]", "3"));
    env.write("r.yaml", &refused);
    env.ends(4, "run r.yaml -i i.yaml");
    assert_eq!(document(&env, 0, DIAGNOSE)["duties"], json!([]));

    env.write("r.yaml", &format!("runbook: web/fence\nrisk: reversible\nsteps: [{fence}]\n"));
    env.ends(0, "run r.yaml -i i.yaml");
    lose(&env, &["web-3"]);
    let duty = document(&env, 1, DIAGNOSE)["duties"][0].take();
    assert_eq!((&duty["host"], &duty["step"]), (&json!("web-3"), &json!("fence")));
    let command =
        format!("  refloat duty {} -i i.yaml --state state\n\nRecommended: ", duty["run"].as_str().expect("an ID"));
    env.ends(1, DIAGNOSE).is(1, &command);

    env.write("j.yaml", &env.read("i.yaml").replace("web-3", "web-4"));
    assert_eq!(document(&env, 1, "diagnose -i j.yaml")["duties"], json!([]));

    env.write("state/journal.db", &"damaged ".repeat(1000));
    let said = env.ends(1, DIAGNOSE);
    assert!(said.err.contains("cannot list pending work") && said.out.contains("refloat run web/force"), "{said:?}");
}

/// What a terminal of 80 by 24 shows of an outage of so many hosts, and the note that its command sets.
fn screen(hosts: usize) -> (String, String) {
    let env = env();
    let row = |n: usize| {
        let why = if n < 5 { format!("\x1b[2Jerror {n}: {}", "the log is long ".repeat(20)) } else { String::new() };
        json!({
            "server": format!("server-{n}"), "reachable": true, "running": n > 4, "voter": true, "leader": null,
            "index": 1000 + n, "why": why,
        })
    };
    let outputs = json!({
        "state": "outage", "summary": "There is no leader, since most servers are gone. ".repeat(3), "lost": ["web-3"],
        "hosts": (1..=hosts).map(row).collect::<Vec<_>>(),
        "causes": { "silent": "Bring them back if you can. ".repeat(5), "crash": "Read the log. ".repeat(9) },
    });
    found(&env, &outputs);
    let note = "so long that the command needs more than one line";
    let mut terminal = Terminal::start(&mut env.command(&["diagnose", "-i", "i.yaml", "-p", &format!("note={note}")]));
    terminal.shows("Start web/force? [y/N] ");
    terminal.types("");
    terminal.answers("Wait for web-3? [Y/n] ", "n");
    let (code, text) = terminal.end();
    assert_eq!(code, Some(1), "the default is no\n{text}");
    let screen = text.strip_prefix("Reading the hosts of web…\n").expect("a progress line");
    let screen = screen.split("Wait for").next().unwrap();
    assert!(screen.lines().count() < 24 && screen.lines().all(|line| line.chars().count() <= 80), "{screen}");
    assert!(!screen.contains('\x1b'), "{screen}");
    (screen.to_owned(), note.to_owned())
}

#[test]
fn seven_hosts_fit_a_screen() {
    let (screen, note) = screen(7);
    assert!((1..=7).all(|n| screen.contains(&format!("  server-{n}  yes"))), "{screen}");
    let command =
        screen.split_once("  refloat ").and_then(|(_, rest)| rest.split_once("\nStart")).expect("a command").0;
    assert!(command.contains(" \\\n"), "{screen}");
    let pasted = TestEnv::new().program("sh", &["-c", &format!("printf '%s|' {command}")]).capture().out;
    assert_eq!(pasted, format!("run|web/force|-i|i.yaml|-p|note={note}|-p|lost=web-3|--state|state|"));
}

#[test]
fn many_hosts_are_folded() {
    let (screen, _) = screen(40);
    assert!(
        screen.contains("server-5 +35") && screen.contains("1005..1040") && screen.contains("server-4 "),
        "{screen}"
    );
}

#[test]
fn accepted_offer_still_confirms() {
    let env = env();
    lose(&env, &["web-2", "web-3"]);
    let mut terminal = Terminal::start(&mut env.line(DIAGNOSE));
    terminal.shows("[y/N] ");
    terminal.types("y");
    terminal.shows("Type force to continue");
    assert!(!env.path("forced").exists());
    found(&env, &json!({}));
    terminal.types("force");
    let (code, text) = terminal.end();
    assert_eq!((code, env.read("forced").as_str()), (Some(0), "web-2, web-3\n"), "{text}");
}

#[test]
fn validate_checks_proposals() {
    for (runbook, old, new, words) in [
        ("force", "survey: web/survey", "survey: web/none", "no runbook `web/none`"),
        ("force", "empty found.lost", "empty found.lots", "has no output `lots`"),
        ("force", "empty found.lost", "empty params.lost", "there is no name `params` in a proposal"),
        ("force", "empty found.lost", "emtpy found.lost", "emtpy"),
        ("force", "note: null", "nota: x", "there is no param `nota`"),
        ("force", "note: null", "token: abcdef", "cannot set the secret `token`"),
        ("force", "discard: false", "discard: maybe", "maybe"),
        ("survey", "risk: read-only", "risk: reversible", "is not read-only"),
        ("survey", "  summary: ", "  words: ", "has no output `summary`"),
    ] {
        let env = env();
        edit(&env, runbook, old, new);
        env.ends(3, "validate web/force").is(3, words);
    }
}

#[test]
fn runs_need_no_survey() {
    let env = env();
    env.ends(0, "validate");
    let plan = || document(&env, 0, "plan web/force -i i.yaml -p lost=web-3")["plan"].take();
    let before = plan();
    fs::remove_file(env.path("runbooks/web/survey.yaml")).expect("removed");
    assert!(before.is_string());
    assert_eq!(plan(), before);
}

/// The symptoms of `web/force` and `web/start`, and the whole document.
fn symptoms(env: &TestEnv, code: i32, more: &str) -> ([Value; 2], Value) {
    let all = document(env, code, &format!("check web/force web/start -i i.yaml{more}"));
    ([0, 1].map(|n| all["checks"][n]["check"]["symptom"].clone()), all)
}

#[test]
fn check_uses_the_findings() {
    let env = env();
    // rehearsed, `web/force` needs the unreachable host
    assert_eq!(symptoms(&env, 1, "").0, ["present", "present"]);
    assert_eq!(env.read("reads"), "read\n");

    lose(&env, &["web-3"]);
    let (found_out, all) = symptoms(&env, 0, "");
    assert_eq!(found_out, ["present", "absent"]);
    assert_eq!((&all["checks"][0]["rehearsed"], &all["checks"][1]["rehearsed"]), (&json!([]), &json!(["stopped"])));
    let command = all["surveys"][0]["command"].as_str().expect("a command");
    assert!(
        command.starts_with("refloat run web/force -i /") && command.ends_with("i.yaml -p lost=web-3"),
        "{command}"
    );
    let lead = format!("✗ web: outage: There is no leader.\n  recommended: {command}\n");
    env.ends(0, "readiness").is(0, &format!("{lead}  runbook "));
    // the recovery is named although it was not checked
    env.ends(0, "check web/start -i i.yaml").is(0, &lead);
    assert!(!env.ends(0, "runs --kind check").out.contains("web/survey"));

    assert_eq!(symptoms(&env, 1, " -p stopped=web-2").0, ["present", "present"]);
    found(&env, &json!({ "state": "unknown", "lost": ["web-3"] }));
    assert_eq!(symptoms(&env, 1, "").0, ["unknown", "unknown"]);
}

#[test]
fn check_takes_areas_and_built_in_runbooks() {
    let env = env();
    env.ends(1, "check web -i i.yaml").is(1, "2 ready, 1 not ready");
    fs::remove_dir_all(env.path("runbooks")).expect("removed");
    // a search of this machine would find the servers of other tests
    env.write("off.yaml", &env.read("i.yaml").replace("env, N=", "'false', N="));
    let said = env.ends(3, "check -i off.yaml");
    said.is(3, "left out (no servers)");
    said.is(3, "cannot look for servers on web-1, web-2, web-3");
    env.write("j.yaml", &env.read("i.yaml").replace("pair: { hosts: [web-1, web-2]", "etcd: { hosts: [web-3]"));
    for line in ["check -i j.yaml", "check etcd -i j.yaml"] {
        env.ends(1, line).is(1, "✗ etcd/quorum-loss-restore ");
    }
}

#[test]
fn failed_recovery_is_not_new_advice() {
    let env = env();
    found(&env, &json!({ "state": "outage", "stopped": ["web-1"] }));
    edit(&env, "start", "run: touch", "run: false && touch");
    env.ends(1, "run web/start -i i.yaml -p stopped=web-1 --yes");
    env.ends(1, DIAGNOSE).is(1, "min ago: ");
    env.write("other.yaml", &env.read("i.yaml"));
    assert_eq!(document(&env, 1, "diagnose -i other.yaml")["recommended"][0]["failed"], Value::Null);
    edit(&env, "start", "false && ", "");
    env.ends(0, "run web/start -i i.yaml -p stopped=web-1 --yes");
    assert_eq!(document(&env, 1, DIAGNOSE)["recommended"][0]["failed"], Value::Null);
}

#[test]
fn missing_param_gets_a_placeholder() {
    let env = env();
    lose(&env, &["web-3"]);
    edit(&env, "force", "note: { type: string, optional: true }", "note: { type: string }");
    env.ends(1, DIAGNOSE).is(1, "refloat run web/force -i i.yaml -p lost=web-3 -p note=NOTE ");
    let all = document(&env, 1, DIAGNOSE);
    assert_eq!((&all["recommended"], &all["needs_input"][0]["runbook"]), (&json!([]), &json!("web/force")));
    assert_eq!(document(&env, 1, &format!("{DIAGNOSE} -p note=x"))["recommended"][0]["params"]["note"], "x");
}

#[test]
fn reset_waits_behind_a_restore() {
    let env = env();
    found(&env, &json!({ "state": "outage", "stopped": ["web-1"], "lost": ["web-2"] }));
    edit(&env, "start", "rank: start", "rank: reset");
    let names = |list: &str| {
        let all = document(&env, 1, DIAGNOSE);
        all[list].as_array().into_iter().flatten().map(|it| it["runbook"].clone()).collect::<Value>()
    };
    assert_eq!(names("recommended"), json!(["web/force", "web/start"]));
    edit(&env, "force", "note: { type: string, optional: true }", "note: { type: string }");
    assert_eq!([names("recommended"), names("needs_input")], [json!([]), json!(["web/force", "web/start"])]);
}

#[test]
fn recovery_ends_with_a_diagnosis() {
    let env = env();
    found(&env, &json!({ "state": "degraded", "summary": "One client waits.", "stopped": ["web-1"] }));
    let run = "run web/start -i i.yaml -p stopped=web-1 --yes";
    env.ends(0, run).is(0, "degraded: One client waits.");
    assert!(!env.ends(0, &format!("{run} --output json")).out.contains("One client waits."));
}

#[test]
fn write_is_tried_only_on_request() {
    let env = env();
    found(&env, &json!({}));
    let try_write = format!("{DIAGNOSE} --try-write");
    env.ends(0, &try_write).is(0, "there is no runbook web/try-write");
    let book = |command: &str| {
        let step = format!("{{ id: write, hosts: web-1, run: '{command}', undo: none, why: It is ours }}");
        env.write(
            "runbooks/web/try-write.yaml",
            &format!("runbook: web/try-write\ntitle: Write\nrisk: reversible\nsteps: [ {step} ]\n"),
        );
    };
    book(&format!("touch {}", env.path("written").display()));
    env.ends(0, DIAGNOSE);
    assert!(!env.path("written").exists());
    env.ends(0, &try_write);
    assert!(env.path("written").exists());
    book("exit 1");
    env.ends(1, &try_write);
    found(&env, &json!({ "state": "outage" }));
    env.ends(1, &try_write).is(1, "no write was tried");
}

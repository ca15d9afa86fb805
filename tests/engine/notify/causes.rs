//! One message for each cause and change.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::process::Stdio;

use super::team::{ALL, Team, has, needs};
use crate::support::{diagnosis, until};

const NOTHING: [&str; 0] = [];

fn assert_fits_a_phone(text: &str) {
    let rows: usize = text.lines().map(|line| line.chars().count().div_ceil(40).max(1)).sum();
    assert!(rows <= 26 && !text.contains('{'), "{rows} rows of 40 columns:\n{text}");
}

#[test]
fn a_dead_host_that_blocks_seven_runbooks_is_one_message_and_one_when_it_is_back() {
    let Some(team) = Team::new() else { return };
    for name in ["drain", "fail-over", "restart", "roll-back"] {
        team.runbook(name, &needs("flag", "all"));
    }
    team.runbook("count", "{ id: a, require: { count: { hosts: all, path: $HERE/flag, at_least: 3 } } }");
    team.runbook("agree", "{ id: a, require: { agree: { hosts: all, read: $HERE/flag, value: result.value } } }");
    team.runbook("gather", "{ id: a, hosts: all, gather: { name: { command: echo } } }");
    team.runbook("unaffected", &needs("flag", "web-1"));
    team.env.write("flag", "");
    assert_eq!(team.night(0, ""), NOTHING);
    team.dead(&[3]);
    assert_eq!(team.night(1, ""), ["web-3 is unreachable: 7 runbooks are not ready"]);
    assert_eq!(team.night(1, ""), NOTHING);
    assert_eq!(team.counts(), [1; 4]);
    let text = &team.field("slack", "/text")[0];
    assert_fits_a_phone(text);
    has(text, &["web-3: ", "refused", "Not ready:\n- web/agree\n", &team.field("mail", "/text")[0]]);
    let (_, details) = text.split_once("Details: refloat ").expect("a command");
    has(&team.ends(0, details).out, &["web-3"]);

    team.dead(&[]);
    assert_eq!(team.night(0, ""), ["web-3 is reachable again"]);
    assert_eq!(team.night(0, ""), NOTHING);
    assert_eq!(team.field("pagerduty", "/event_action"), ["trigger", "resolve"]);
    assert_eq!(team.field("webhook", "/status"), ["firing", "resolved"]);
    for (service, key) in [("pagerduty", "/dedup_key"), ("webhook", "/key"), ("mail", "/References")] {
        assert_eq!(team.field(service, key)[0], team.field(service, key)[1]);
    }
}

#[test]
fn alert_leads_with_the_diagnosis() {
    let Some(team) = Team::new() else { return };
    let dead = |hosts: &[usize]| {
        team.dead(hosts);
        team.env.write("i.yaml", &(team.env.read("i.yaml") + "groups: { web: { hosts: 'web-*' } }\n"));
    };
    diagnosis::write_runbooks(&team.env);
    // without symptoms, a healthy system raises no alert
    for name in ["force", "start"] {
        let file = format!("runbooks/web/{name}.yaml");
        team.env.write(&file, &team.env.read(&file).replace("symptom: { that: gt", "require: { that: gt"));
    }
    team.runbook("whole", "{ id: a, hosts: all, gather: { name: { command: echo } } }");
    dead(&[]);
    assert_eq!(team.night(0, ""), NOTHING);

    dead(&[3]);
    diagnosis::lose(&team.env, &["web-3"]);
    // the outage does not wait for the check of web/whole
    let told = ["Outage: the symptom of web/force is present", "web-3 is unreachable: web/whole is not ready"];
    assert_eq!(team.night(1, ""), told);
    assert_eq!(team.night(1, ""), NOTHING);
    let text = &team.field("webhook", "/text")[0];
    assert!(text.starts_with("There is no leader.\nRecommended: refloat run web/force -i /"), "{text}");
    has(text, &["i.yaml -p lost=web-3\n"]);

    dead(&[]);
    diagnosis::found(&team.env, &serde_json::json!({}));
    assert_eq!(team.night(0, ""), ["Resolved: the symptom of web/force is gone", "web-3 is reachable again"]);
}

#[test]
fn outage_without_a_proposal_alerts() {
    let Some(team) = Team::new() else { return };
    team.env.write("i.yaml", &(team.env.read("i.yaml") + "groups: { web: { hosts: 'web-*' } }\n"));
    diagnosis::write_runbooks(&team.env);
    let file = "runbooks/web/start.yaml";
    team.env.write(file, &team.env.read(file).replace("symptom: { that: gt", "require: { that: gt"));
    let night = |state: &str| {
        diagnosis::found(&team.env, &serde_json::json!({ "state": state, "summary": "The disks are full." }));
        team.night(0, "web/start")
    };
    assert_eq!(night("outage"), ["Outage: web/survey finds the system down"]);
    has(&team.field("webhook", "/text")[0], &["The disks are full.", "No runbook fits"]);
    assert_eq!(team.field("pagerduty", "/payload/severity"), ["critical"]);
    assert_eq!(night("unknown"), NOTHING);
    assert_eq!(night("healthy"), ["Resolved: web/survey no longer finds an outage"]);
}

#[test]
fn only_the_lock_of_a_dead_run_alerts() {
    let Some(team) = Team::new() else { return };
    let root = team.env.root().display();
    let command = format!("touch {root}/began; while [ -e {root}/began ]; do sleep 0.1; done");
    let step = format!("{{ id: a, hosts: web-1, run: '{command}', undo: none, why: a test }}");
    team.env.write("runbooks/a.yaml", &format!("runbook: web/a\nrisk: reversible\nsteps: [{step}]\n"));
    let mut run = team.command("run runbooks/a.yaml -i i.yaml").stdout(Stdio::null()).spawn().expect("it starts");
    until("the step runs", || team.env.path("began").exists());
    assert_eq!(team.night(1, ""), NOTHING);
    run.kill().and_then(|()| run.wait()).expect("it ends");
    has(&team.night(1, "")[0], &["locked by run"]);
}

#[test]
fn separate_calls_share_a_cause_also_at_the_same_time() {
    let Some(team) = Team::new() else { return };
    let names = ["a", "b", "c", "d"];
    for name in names {
        team.runbook(name, &needs("flag", "all"));
    }
    team.runbook("unaffected", &needs("flag", "web-1"));
    team.env.write("flag", "");
    assert_eq!(team.night(0, "unaffected"), NOTHING);
    team.dead(&[3]);
    let start = |name| team.command(&format!("check -i i.yaml {name}")).stdout(Stdio::null()).spawn();
    for call in names.map(start) {
        assert_eq!(call.and_then(|mut call| call.wait()).expect("it runs").code(), Some(1));
    }
    assert_eq!(team.counts(), [1; 4]);
    assert_eq!(team.night(0, "unaffected"), NOTHING);
    team.dead(&[2, 3]);
    assert_eq!(team.night(1, "b"), ["web-2 is unreachable: web/b is not ready"]);
    team.dead(&[]);
    assert_eq!(team.night(0, "a"), ["web-3 is reachable again", "web-2 is reachable again"]);
    assert_eq!(team.night(0, "b"), NOTHING);
}

#[test]
fn a_lost_network_is_one_short_message() {
    let Some(team) = Team::new() else { return };
    team.runbook("a", &needs("flag", "all"));
    team.dead(&(1..=30).collect::<Vec<_>>());
    assert_eq!(team.night(1, "--no-notify"), NOTHING);
    assert_eq!(team.night(1, ""), ["30 hosts are unreachable: web/a is not ready"]);
    assert_fits_a_phone(&team.field("slack", "/text")[0]);
    // most have left the inventory, so nobody knows whether they are reachable
    team.dead(&[]);
    team.env.write("flag", "");
    assert_eq!(team.night(0, ""), ["Resolved: 30 hosts are unreachable"]);
}

#[test]
fn a_problem_ends_only_when_a_check_sees_that_and_the_next_reason_follows() {
    let Some(team) = Team::new() else { return };
    team.runbook("a", &[needs("backup", "web-3"), needs("key", "web-1")].join(", "));
    assert_eq!(team.night(1, ""), ["web/a is not ready: no backup (web-3)"]);
    has(&team.field("mail", "/text")[0], &["Also:\nweb-1: no key"]);
    team.dead(&[3]);
    assert_eq!(team.night(1, ""), ["web-3 is unreachable: web/a is not ready"]);
    team.dead(&[]);
    assert_eq!(team.night(1, ""), ["web-3 is reachable again"]);
    has(&team.field("mail", "/text")[2], &["Not ready for another reason:\n- web/a"]);
    team.env.write("backup", "");
    assert_eq!(team.night(1, "a"), ["Resolved: no backup (web-3)", "web/a is not ready: no key (web-1)"]);
}

#[test]
fn a_problem_that_nobody_checks_any_more_ends_after_five_weeks() {
    let Some(team) = Team::new() else { return };
    team.runbook("a", &needs("backup", "web-1"));
    team.runbook("b", "{ id: a, note: hello }");
    assert_eq!(team.night(1, "").len(), 1);
    assert_eq!(team.night(0, "b"), NOTHING);
    let age = "UPDATE documents SET json = json_set(json, '$[0].findings[0].seen', unixepoch('now', '-36 days') * 1000) \
               WHERE kind = 'alerts'";
    rusqlite::Connection::open(team.env.path("state/journal.db")).and_then(|db| db.execute(age, [])).expect("SQL");
    assert_eq!(team.night(0, "b"), ["No longer checked: no backup (web-1)"]);
}

#[test]
fn an_outage_pages_and_stays_open_while_nobody_can_tell() {
    let Some(team) = Team::new() else { return };
    team.settings(&ALL.replace("{ pagerduty:", "{ only: outage, pagerduty:"));
    team.runbook("a", "{ id: a, hosts: web-3, symptom: { path: $HERE/broken } }");
    team.env.write("broken", "");
    assert_eq!(team.night(0, ""), ["Outage: the symptom of web/a is present"]);
    team.dead(&[3]);
    assert_eq!(team.night(1, ""), ["web-3 is unreachable: web/a is not ready"]);
    team.dead(&[]);
    fs::remove_file(team.env.path("broken")).expect("a file");
    assert_eq!(team.night(0, ""), ["Resolved: the symptom of web/a is gone", "web-3 is reachable again"]);
    assert_eq!(team.field("pagerduty", "/event_action"), ["trigger", "resolve"]);
    assert_eq!(team.field("pagerduty", "/payload/severity"), ["critical"]);
}

#[test]
fn an_outage_stays_open_when_the_group_of_its_symptom_loses_its_host() {
    let Some(team) = Team::new() else { return };
    team.runbook("a", "{ id: group, hosts: web-3, steps: [{ id: a, symptom: { path: $HERE } }] }");
    assert_eq!(team.night(0, ""), ["Outage: the symptom of web/a is present"]);
    team.dead(&[3]);
    assert_eq!(team.night(1, ""), ["web-3 is unreachable: web/a is not ready"]);
}

#[test]
fn an_outage_that_comes_with_a_dead_host_is_in_its_message_and_pages() {
    let Some(team) = Team::new() else { return };
    team.settings(&ALL.replace("{ pagerduty:", "{ only: outage, pagerduty:"));
    team.env.write("flag", "");
    team.runbook(
        "a",
        &format!("{{ id: a, hosts: web-1, symptom: {{ path: $HERE/broken }} }}, {}", needs("flag", "all")),
    );
    team.env.write("broken", "");
    team.dead(&[3]);
    assert_eq!(team.night(1, ""), ["Outage: web-3 is unreachable; web/a is not ready"]);
    has(&team.field("mail", "/text")[0], &["web/a matches this outage"]);
    assert_eq!(team.night(1, ""), NOTHING);
    team.dead(&[]);
    fs::remove_file(team.env.path("broken")).expect("a file");
    assert_eq!(team.night(0, ""), ["web-3 is reachable again"]);
    assert_eq!(team.field("pagerduty", "/event_action"), ["trigger", "resolve"]);
    assert_eq!(team.field("pagerduty", "/payload/severity"), ["critical"]);
}

#[test]
fn a_broken_inventory_is_one_message_and_so_is_a_broken_journal() {
    let Some(team) = Team::new() else { return };
    for name in ["a", "b"] {
        team.runbook(name, "{ id: a, hosts: web-1, note: hello }");
    }
    let other =
        "runbook: db/a\nrisk: read-only\napplies_to: { group: db }\nsteps: [{ id: a, hosts: db, note: hello }]\n";
    team.env.write("runbooks/other.yaml", other);
    assert_eq!(team.night(0, ""), NOTHING);
    team.env.write("i.yaml", "inventory: shop\nhosts: [\n");
    has(&team.night(3, "")[0], &["3 runbooks are not ready"]);
    assert_eq!(team.night(3, ""), NOTHING);
    team.dead(&[]);
    has(&team.night(0, "")[0], &["Resolved"]);
    assert_eq!(team.field("webhook", "/topics/0"), ["invalid"; 2]);
    fs::set_permissions(team.env.path("state"), Permissions::from_mode(0o777)).expect("a folder");
    has(&team.night(6, "")[0], &["cannot use their journal"]);
}

#[test]
fn reworded_message_is_same_cause() {
    let Some(team) = Team::new() else { return };
    team.runbook("a", &needs("backup", "web-1"));
    assert_eq!(team.night(1, ""), ["web/a is not ready: no backup (web-1)"]);
    assert_eq!(team.field("webhook", "/code"), ["guard-failed"]);
    team.runbook("a", &needs("backup", "web-1").replace("no backup", "make a backup first"));
    assert_eq!(team.night(1, ""), NOTHING);
    has(&team.ends(1, "check -i i.yaml --since-last").out, &["no changes"]);
    team.runbook("a", &needs("backup", "web-1").replace("$HERE/backup", "$HERE/copy"));
    assert_eq!(team.night(1, ""), ["Resolved: no backup (web-1)", "web/a is not ready: no backup (web-1)"]);
}

#[test]
fn an_alert_without_a_code_is_replaced_once() {
    let Some(team) = Team::new() else { return };
    team.runbook("a", &needs("backup", "web-1"));
    assert_eq!(team.night(1, "").len(), 1);
    // as a release without codes stored it
    let db = rusqlite::Connection::open(team.env.path("state/journal.db")).expect("a journal");
    let write = "UPDATE documents SET json = json_remove(json_set(json, '$[0].findings[0].cause', 'no backup'), \
                 '$[0].code', '$[0].findings[0].code') WHERE kind = 'alerts'";
    assert_eq!(db.execute(write, []), Ok(1));

    assert_eq!(team.night(1, ""), ["Resolved: no backup (web-1)", "web/a is not ready: no backup (web-1)"]);
    assert_eq!(team.night(1, ""), NOTHING);
    team.env.write("backup", "");
    assert_eq!(team.night(0, ""), ["Resolved: no backup (web-1)"]);
}

#[test]
fn blames_dead_vantage_host() {
    let Some(team) = Team::new() else { return };
    team.runbook("from", "{ id: a, hosts: web-1, require: { command: 'true', from: web-3 } }");
    team.runbook("gather", "{ id: a, hosts: web-1, gather: { x: { command: echo, from: web-3 } } }");
    team.runbook("run-on", "{ id: a, hosts: web-1, run_on: web-3, require: { command: 'true' } }");
    team.dead(&[3]);
    assert_eq!(team.night(1, ""), ["web-3 is unreachable: 3 runbooks are not ready"]);
    assert_eq!(team.field("webhook", "/code"), ["unreachable"]);
}

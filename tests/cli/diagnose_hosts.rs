//! Diagnoses and checks of inventories without the groups of the runbooks, and what they do about slow hosts.

use std::os::unix::fs::PermissionsExt as _;

use serde_json::{Value, json};

use crate::support::diagnosis::{found, lose, write_runbooks};
use crate::support::terminal::Terminal;
use crate::support::{Capture as _, TestEnv};

/// Each host says in a file `N.json` what it would say of its server.
const MEMBERS: &str = "runbook: web/members
risk: read-only
params: { hosts: { type: hosts } }
steps:
  - { id: reach, pick: { up: { from: hosts, reachable: true, at_least: 0 } } }
  - { id: see, hosts: up, gather: { it: { read: 'HERE/{{host.name}}.json', parse: json, optional: true } } }
outputs:
  servers: targets.up.map(h => h.outputs.see.it).filter(it => it != null)
";

/// Four hosts on this machine. Each runs `before` when it connects; `web-3` is unreachable after that.
fn env(groups: &str, before: &str) -> TestEnv {
    let env = TestEnv::with_runbook("");
    let here = env.root().display().to_string();
    let host = |n: usize| {
        let then = if n == 3 { "exit 1" } else { "exec \"$@\"" };
        let script = format!("N={n}; cd {here}; echo >>connects-$N; {before}; {then}");
        format!("  web-{n}: {{ address: 10.0.0.{n}, connect: {{ via: exec, command: [sh, -c, '{script}', sh] }} }}\n")
    };
    env.write(
        "i.yaml",
        &format!("inventory: shop\nhosts:\n{}groups: {{ {groups} }}\n", [1, 2, 3, 4].map(host).concat()),
    );
    write_runbooks(&env);
    env.write("runbooks/web/members.yaml", &MEMBERS.replace("HERE", &here));
    env
}

fn runs_server(env: &TestEnv, n: usize, members: &[usize]) {
    let members: Vec<Value> = members.iter().map(|n| json!({ "address": format!("10.0.0.{n}:80") })).collect();
    let server = json!({ "host": format!("web-{n}"), "addresses": [format!("10.0.0.{n}")], "members": members });
    env.write(&format!("web-{n}.json"), &server.to_string());
}

#[track_caller]
fn document(env: &TestEnv, code: i32, line: &str) -> Value {
    serde_json::from_str(&env.ends(code, &format!("{line} --output json")).out).expect("JSON")
}

#[test]
fn servers_are_found_without_their_group() {
    let env = env("", ":");
    env.ends(3, "diagnose web -i i.yaml").is(3, "-p servers=GROUP");
    runs_server(&env, 1, &[1, 3]);
    lose(&env, &["web-3"]);
    let params = &document(&env, 1, "diagnose web -i i.yaml")["recommended"][0]["params"];
    assert_eq!(params, &json!({ "servers": "web-1,web-3", "lost": "web-3" }));
}

#[test]
fn a_member_that_the_inventory_lacks_is_not_given_up() {
    let env = env("", ":");
    runs_server(&env, 1, &[1, 8, 9]);
    lose(&env, &["web-3"]);
    let found = document(&env, 1, "diagnose web -i i.yaml");
    assert_eq!(
        [&found["state"], &found["causes"][0]["code"], &found["recommended"]],
        [&json!("unknown"), &json!("unasked"), &json!([])]
    );
}

#[test]
fn two_clusters_are_not_taken_for_one() {
    let env = env("", ":");
    runs_server(&env, 1, &[1, 2]);
    runs_server(&env, 2, &[1, 2]);
    runs_server(&env, 4, &[4]);
    env.ends(3, "diagnose web -i i.yaml").is(3, "-p servers=web-1,web-2\n");
}

#[test]
fn live_hosts_are_read_while_one_is_silent() {
    let env =
        env("web: { hosts: 'web-*' }", "[ $N != 3 ] || { until [ -e reads ]; do sleep 0.1; done; touch waited; }");
    env.ends(0, "diagnose -i i.yaml");
    assert!(env.path("waited").exists());
}

#[test]
fn a_late_host_is_read_after_all() {
    let env = env("web: { hosts: 'web-*' }", "[ $N != 2 ] || until [ -e reads ]; do sleep 0.1; done");
    env.ends(0, "diagnose -i i.yaml --save found");
    let saved: Value = serde_json::from_str(&env.read("found")).expect("JSON");
    let readings = saved["readings"]["web/survey"].as_array().expect("a list");
    assert!(readings.iter().any(|one| one["host"] == "web-2" && one["found"]["name"] == ""), "{saved:#}");
}

#[test]
fn the_run_keeps_the_connections() {
    let env = env("web: { hosts: [web-1, web-2] }", ":");
    lose(&env, &["web-2"]);
    let mut terminal = Terminal::start(&mut env.line("diagnose -i i.yaml"));
    terminal.shows("[y/N] ");
    let before = env.read("connects-1");
    terminal.types("y");
    terminal.shows("Type force to continue");
    assert_eq!(env.read("connects-1"), before);
    found(&env, &json!({}));
    terminal.types("force");
    assert_eq!(terminal.end().0, Some(0));
    env.ends(0, "report --verify");
}

#[test]
fn saved_evidence_has_no_secret() {
    let env = env("web: { hosts: [web-1] }", ":");
    let long = format!("{} hunter2-hunter2", "long ".repeat(100));
    found(&env, &json!({ "log": long }));
    env.ends(0, "diagnose -i i.yaml -p token=hunter2-hunter2 --save saved.json");
    let saved = env.read("saved.json");
    assert!(saved.contains(&"long ".repeat(100)) && !saved.contains("hunter2"), "{saved}");
    assert_eq!(env.path("saved.json").metadata().expect("a file").permissions().mode() & 0o777, 0o600);
    env.ends(2, "diagnose -i i.yaml --save saved.json").is(2, "exists already");
}

#[test]
fn a_check_leaves_out_what_cannot_apply() {
    let env = env("web: { hosts: [web-1, web-2] }", ":");
    let force = env.read("runbooks/web/force.yaml");
    env.write(
        "runbooks/web/force.yaml",
        &force.replace("    rank: force\n", "    rank: force\n    left_out: '{{found.summary}}'\n"),
    );
    let line = "check runbooks/web/start.yaml runbooks/web/force.yaml -i i.yaml";
    assert!(!env.ends(0, line).out.contains("left out"), "it was named");
    env.write(
        "runbooks/web/members.yaml",
        &MEMBERS.replace("type: hosts", "type: hosts, default: web").replace("HERE", "/none"),
    );
    let said =
        env.command(&["check", "-i", "i.yaml", "-p", "servers=web-1,web-2"]).env_remove("REFLOAT_EVENTS").capture().out;
    assert!(said.contains("left out (All is well.): web/force") && said.lines().count() < 10, "{said}");
}

#[test]
fn built_in_runbooks_take_any_groups() {
    let env = TestEnv::with_runbook("");
    let groups =
        ["servers", "up", "lost", "survivors", "primary", "hosts"].map(|group| format!("[{group}]\nother\n")).concat();
    env.write("hosts.ini", &format!("{groups}[mine]\nnode-[1:3]\n"));
    for (runbook, more) in [
        ("consul/quorum-loss", " -p lost=node-3"),
        ("consul/server", ""),
        ("nomad/survey", ""),
        ("vault/survey", ""),
        ("etcd/survey", ""),
        ("postgres/failover", " -p primary=node-1"),
    ] {
        let plan = env.ends(0, &format!("plan {runbook} -i hosts.ini -p servers=mine{more}")).out;
        assert!(plan.contains("node-2") && !plan.contains("other,") && !plan.contains(", other\n"), "{plan}");
    }
    env.ends(3, "plan consul/proof -i hosts.ini").is(3, "-p servers=GROUP");
}

#[test]
fn dead_ends_name_the_line_to_type() {
    let env = TestEnv::with_runbook("");
    env.write("hosts.ini", "[mine]\nnode-1\n");
    for (code, line, words) in [
        (2, "diagnose", "refloat diagnose HOST"),
        (2, "init", "refloat diagnose HOST"),
        (2, "status", "refloat diagnose HOST"),
        (2, "recover", "refloat diagnose HOST"),
        (2, "list", "`refloat runbooks`"),
        (2, "rollback", "refloat undo RUN"),
        (2, "history", "refloat runs"),
        (3, "run consul/quorum-los", "did you mean `consul/quorum-loss`?"),
        (3, "run quorum-loss -i hosts.ini", "did you mean `consul/quorum-loss` or `nomad/quorum-loss`"),
        (3, "show nothing/like-it", "`refloat runbooks` lists all"),
        (3, "diagnose -i consul-1", "-i consul-1,"),
        (2, "diagnose hosts.ini", "-i hosts.ini"),
        (3, "check -i hosts.ini -p servers=mine", "refloat check consul -i INVENTORY -p servers=GROUP"),
    ] {
        env.ends(code, line).is(code, words);
    }
}

#[test]
fn only_verbs_that_read_take_the_saved_inventory() {
    let env = crate::support::history::env();
    std::fs::rename(env.path("i.yaml"), env.path("inventory.yaml")).expect("an inventory");
    for verb in ["check", "hosts"] {
        env.ends(0, verb).is(0, "Using the inventory inventory.yaml.");
    }
    env.ends(2, "run runbooks/one.yaml").is(2, "try -i inventory.yaml");
}

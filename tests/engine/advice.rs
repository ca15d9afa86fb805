//! The engine holds a run to the way of `quorum` that it follows.

use serde_json::{Value, json};

use crate::support::{Capture as _, CommandOutput, TestEnv};

/// `a-1` runs with entries of an old term that `a-2` lacks, so its copy needs a backup and a question.
const BOOK: &str = r#"runbook: db/start
risk: reversible
steps:
  - id: advice
    quorum:
      servers:
        - { name: a-1, state: running, id: A, address: "a:1", log: { term: 1, index: 9, servers: &members [
            { id: A, address: "a:1", voter: true }, { id: B, address: "b:1", voter: true } ] } }
        - { name: a-2, state: stopped, id: B, address: "b:1", log: { term: 2, index: 5, servers: *members } }
  - { id: agree, confirm: { message: "Go on?", loses: outputs.advice.start.loses } }
  - id: backup
    hosts: pair
    when: host.name in outputs.advice.start.backup
    file: { path: &copy "HERE/{{host.name}}.backup", content: data }
    backed_up: { path: *copy }
  - { id: follow, follow: outputs.advice.start }
  - { id: start, hosts: a-2, file: { path: HERE/started, content: x } }
"#;

fn planted(old: &str, new: &str) -> TestEnv {
    assert!(BOOK.contains(old), "{old}");
    let env = TestEnv::with_runbook("");
    env.write("r.yaml", &BOOK.replace(old, new).replace("HERE", &env.root().display().to_string()));
    env
}

fn run(env: &TestEnv) -> CommandOutput {
    let plan: Value = serde_json::from_str(&env.ends(0, "plan r.yaml -i i.yaml --output json").out).unwrap();
    env.line(&format!("run r.yaml -i i.yaml --confirm yes@{}", plan["plan"].as_str().unwrap())).capture()
}

const WHEN: &str = "when: host.name in outputs.advice.start.backup";

#[test]
fn kept_promises_let_the_run_go_on() {
    let env = planted(WHEN, WHEN);
    run(&env).is(0, "May lose: writes that only a-1 may have.");
    assert!(env.path("started").exists() && env.path("a-1.backup").exists());
}

#[test]
fn missing_backup_stops_the_run() {
    let follow = "  - { id: follow,";
    for (old, new) in [
        (WHEN, format!("{WHEN} and host.name in outputs.advice.start.hosts")),
        (WHEN, "when: host.name == \"a-2\"".to_owned()),
        ("    backed_up: { path: *copy }\n", String::new()),
        (follow, format!("  - {{ id: tidy, hosts: a-1, run: rm HERE/a-1.backup, undo: none, why: x }}\n{follow}")),
    ] {
        let env = planted(old, &new);
        let said = run(&env);
        assert!(said.all().contains("may overrule the data of a-1, and there is no backup"), "{new}\n{said:?}");
        assert!(!said.success() && !env.path("started").exists(), "{new}");
    }
}

#[test]
fn failed_backup_does_not_count() {
    let whole = r#"file: { path: &copy "HERE/{{host.name}}.backup", content: data }
    backed_up: { path: *copy }"#;
    let half = "run: touch HERE/half; exit 2\n    backed_up: { path: HERE/half }\n    undo: none\n    why: x";
    for goes_on in ["on_failure: continue", "tolerate: 1"] {
        let env = planted(whole, &format!("{half}\n    {goes_on}"));
        let said = run(&env);
        assert!(said.all().contains("a-1, and there is no backup"), "{goes_on}\n{said:?}");
        assert!(env.path("half").exists() && !env.path("started").exists(), "{goes_on}");
    }
}

#[test]
fn refusal_names_all_that_a_skip_would_waive() {
    let env = planted("{ id: agree,", "{ id: agree, when: 'false',");
    env.write("r.yaml", &env.read("r.yaml").replace(WHEN, "when: 'false'"));
    let said = run(&env).all().split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(said.contains("no question has said so; it may overrule the data of a-1"), "{said}");
}

#[test]
fn follow_after_the_last_change_gets_the_warning() {
    let follow = "  - { id: follow, follow: outputs.advice.start }\n";
    let env = planted(follow, "");
    env.write("r.yaml", &(env.read("r.yaml") + follow));
    env.ends(0, "validate r.yaml").is(0, "advice-not-followed");
}

#[test]
fn follow_is_refused_among_parallel_steps() {
    let follow = "{ id: follow, follow: outputs.advice.start }";
    let env =
        planted(follow, &format!("{{ id: both, parallel_steps: true, steps: [ {follow}, {{ id: say, note: x }} ] }}"));
    env.ends(3, "validate r.yaml").is(3, "`follow` cannot be used inside `parallel_steps`");
}

#[test]
fn unnamed_loss_stops_the_run() {
    let loses = "loses: outputs.advice.start.loses";
    for (old, new) in [(loses, "loses: '[\"a-2\"]'"), ("{ id: agree,", "{ id: agree, when: 'false',")] {
        let env = planted(old, new);
        let said = run(&env);
        assert!(said.all().contains("only a-1 may have, and no question has said so"), "{new}\n{said:?}");
        assert!(!said.success() && !env.path("started").exists(), "{new}");
    }
}

#[test]
fn resume_keeps_the_promises_unless_a_person_skips_them() {
    let env = planted(WHEN, "when: host.name == \"a-2\"");
    run(&env).is(1, "there is no backup");
    env.ends(1, "resume @1").is(1, "there is no backup");
    env.write("a-1.backup", "by hand");
    env.ends(0, "resume @1");
    let env = planted(WHEN, "when: host.name == \"a-2\"");
    run(&env).is(1, "there is no backup");
    env.ends(0, "resume @1 --skip follow");
    assert!(env.path("started").exists());
}

#[test]
fn way_in_a_skipped_group_is_not_followed() {
    let follow = "{ id: follow, follow: outputs.advice.start }";
    let env = planted(follow, &format!("{{ id: other, when: 'false', steps: [ {follow} ] }}"));
    env.write("r.yaml", &env.read("r.yaml").replace(WHEN, "when: 'false'"));
    assert!(run(&env).success() && env.path("started").exists());
}

#[test]
fn runbook_without_follow_runs_with_a_warning() {
    let env = planted("  - { id: follow, follow: outputs.advice.start }\n", "");
    env.ends(0, "validate r.yaml").is(0, "advice-not-followed");
    assert!(run(&env).success() && env.path("started").exists());
}

#[test]
fn follow_needs_a_way_of_a_quorum_step() {
    for (way, why) in
        [("[]", "needs a way"), ("outputs.advice.table", "is no way of"), ("outputs.agree.start", "`agree` is none")]
    {
        planted("follow: outputs.advice.start", &format!("follow: {way}")).ends(3, "validate r.yaml").is(3, why);
    }
}

#[test]
fn leader_puts_only_started_copies_at_stake() {
    let due = |leads: bool, acting: &str| {
        let start = json!({ "hosts": ["b", "c"], "backup": ["a", "b", "c"], "loses": ["a", "c"] });
        let advice = json!({ "leads": leads, "start": start, "are": { "unknown": ["c"] } });
        let due = refloat::quorum::due(&advice, "start", &[acting.to_owned()]).unwrap();
        [due.backup.concat(), due.loses.concat()]
    };
    assert_eq!(due(false, "b"), ["abc", "ac"]);
    assert_eq!(due(true, "b"), ["b", ""]);
    assert_eq!(due(true, "c"), ["ac", "ac"]);
    assert_eq!(due(true, "a"), ["", ""]);
}

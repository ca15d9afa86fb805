//! `--limit`: restricts the hosts of steps, but weakens no guard.

use std::fs;

use crate::support::TestEnv;

const MARK: &str =
    r#"{ id: mark, hosts: pair, run: 'echo {{host.name}} >>"$HOME/marks"', undo: [ { run: 'rm "$HOME/marks"' } ] }"#;

fn env(steps: &[&str]) -> TestEnv {
    TestEnv::with_runbook(&format!(
        "runbook: test/limit\nrisk: reversible\ntargets: {{ both: pair }}\nsteps:\n  - {}\n",
        steps.join("\n  - ")
    ))
}

/// What was marked on a-1 and a-2.
fn marks(env: &TestEnv) -> [String; 2] {
    ["marks", "other-home/marks"].map(|file| fs::read_to_string(env.path(file)).unwrap_or_default())
}

#[test]
fn other_hosts_are_not_even_asked() {
    for limit in ["a-1", "!a-2", "pair:!a-2", "!a-2,both", "a-1,"] {
        let env = env(&["{ id: safe, hosts: pair, require: { path: / } }", MARK]);
        let inventory = fs::read_to_string(env.path("i.yaml")).expect("a file");
        env.write("i.yaml", &inventory.replace("[env,", "[/bin/false,"));
        for verb in ["check", "run"] {
            let said = env.ends(0, &format!("{verb} r.yaml -i i.yaml --limit {limit}"));
            assert!(!said.out.replace(limit, "").contains("a-2"), "{}", said.out);
        }
        assert_eq!(marks(&env), ["a-1\n", ""]);
    }
}

#[test]
fn a_saved_plan_a_resumed_run_and_its_undo_keep_the_limit() {
    let env = env(&[r#"{ id: go, hosts: pair, run: 'test -e "$HOME/go"', undo: [ { run: "true" } ] }"#, MARK]);
    let plan = env.ends(0, "plan r.yaml -i i.yaml -l a-2 --out plan.json").out;
    assert!(plan.contains("a-2: ") && !plan.contains("a-1: "), "{plan}");
    env.ends(1, "run --plan plan.json");
    env.write("other-home/go", "");
    env.ends(0, "resume @1 --retry-failed");
    assert_eq!(marks(&env), ["", "a-2\n"]);
    let report = env.ends(0, "report @1").out;
    assert!(report.lines().any(|line| line.contains("limit") && line.ends_with("a-2")), "{report}");
    env.ends(0, "undo @1 --yes");
    assert_eq!(marks(&env), ["", ""]);
}

#[test]
fn a_step_about_a_host_still_runs_where_run_on_says() {
    let env = env(&[&MARK.replace("hosts: pair", "hosts: pair, run_on: a-2")]);
    env.ends(0, "run r.yaml -i i.yaml -l a-1");
    assert_eq!(marks(&env), ["", "a-1\n"]);
}

#[test]
fn what_needs_the_other_hosts_is_refused_before_anything_runs() {
    for (what, step) in [
        ("guard", "require: { quorum: { hosts: a-1, of: pair } }"),
        ("guard", "require: { count: { hosts: pair, path: /, at_least: 1 } }"),
        ("guard", "wait: { within: 1s, until: { every: { hosts: both, path: / } } }"),
        ("guard", "hosts: a-2, require: { path: / }"),
        ("guard", "require: { that: gt (len targets.both) 1 }"),
        ("approval", "hosts: a-2, steps: [ { id: sure, confirm: { message: Go?, approvers: 1 } } ]"),
        ("pick", "pick: { one: { from: pair, highest: host.name } }"),
        ("watch", "hosts: pair, watch: { log: /x, since: mark, expect: [ { line: y, at_most: 1 } ] }"),
    ] {
        let env = env(&[MARK, &format!("{{ id: then, {step} }}")]);
        for verb in ["check", "run"] {
            let said = env.ends(3, &format!("{verb} r.yaml -i i.yaml -l a-1"));
            assert!(said.err.contains(&format!("leaves out a-2, which this {what} needs")), "{step}: {}", said.err);
        }
        assert_eq!(marks(&env), ["", ""]);
        env.ends(0, "plan r.yaml -i i.yaml -l pair");
    }
}

#[test]
fn a_limit_that_cannot_be_meant_is_refused() {
    let env = env(&[&MARK.replace("pair", "a-1")]);
    assert!(env.ends(3, "run r.yaml -i i.yaml -l a-2").err.contains("matches no host"));
    assert!(env.ends(3, "run r.yaml -i i.yaml -l pari").err.contains("`pair`"));
    let book = fs::read_to_string(env.path("r.yaml")).expect("a file");
    env.write("r.yaml", &book.replace("reversible", "destructive"));
    assert!(env.ends(3, "run r.yaml -i i.yaml -l a-1").err.contains("cannot run with --limit"));
}

/// The outputs of a step on one host are read from everywhere, but not if only the limit makes it one.
#[test]
fn outputs_of_a_host_that_is_left_out_are_unknown() {
    let env = env(&[
        "{ id: see, hosts: pair, gather: { home: { command: 'echo $HOME' } } }",
        r#"{ id: tell, hosts: a-1, run: 'echo {{join (pluck targets.both "outputs.see.home") ","}} >"$HOME/marks"', undo: [ { run: "true" } ] }"#,
    ]);
    let said = env.refloat(&["run", "r.yaml", "-i", "i.yaml", "-l", "a-1"]);
    assert!(
        said.code.is_some_and(|code| code != 0) && (said.out.clone() + &said.err).contains("--limit leaves out a-2"),
        "{}{}",
        said.out,
        said.err
    );
    assert_eq!(marks(&env), ["", ""]);
}

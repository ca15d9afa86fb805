//! A duty checks its guards before it acts, asks for confirmation, and repeats the run's proof.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use super::away_and_back;
use crate::support::local_run::LocalRun;
use crate::support::terminal::Terminal;
use crate::support::{Capture as _, CommandOutput};

const RUN: [&str; 4] = ["run", "book.yaml", "-i", "inventory.yaml"];

/// Takes the leader away.
const FENCE: &str = "\n  - { id: fence, hosts: b, reach: later, run: rm -f OUT/leader; touch OUT/fenced }";
const RECOVER: &str = "\n  - { id: recover, hosts: a, run: touch OUT/leader }";
const PROOF: &str = "\n  - { id: proof, hosts: a, wait: { within: 1s, until: { path: OUT/leader } } }";

/// A destructive run that has recovered without `b`, which is back now.
fn recovered(steps: &[&str]) -> LocalRun {
    let env = away_and_back(&steps.concat());
    let book = fs::read_to_string(env.path("book.yaml")).expect("a file");
    fs::write(env.path("book.yaml"), book.replace("reversible", "destructive")).expect("a file");
    env.agreed("book.yaml -i inventory.yaml").capture().is(0, "recovered");
    env.touch("b-is-there");
    env
}

fn duty(env: &LocalRun) -> CommandOutput {
    env.refloat(&["duty", "@1"])
}

fn for_plan(env: &LocalRun, answer: &str) -> String {
    format!("{answer}@{}", env.report()["events"][0]["plan"].as_str().expect("a plan"))
}

#[test]
fn a_broken_proof_needs_attention_until_it_holds_again() {
    let env = recovered(&[FENCE, RECOVER, PROOF]);
    let said = duty(&env);
    said.is(5, "the verification of this run no longer holds");
    assert!(
        !said.out.contains("recovered") && said.out.contains("to repeat the verification: refloat duty"),
        "{said:?}"
    );
    // no other verb brings the good end back
    for words in [&["undo", "@1"][..], &["resume", "@1"], &["duty", "@1"]] {
        assert_ne!(env.refloat(words).code, Some(0), "{words:?}");
        assert_eq!(env.status(), "needs attention", "{words:?}");
    }
    env.touch("leader");
    duty(&env).is(0, "recovered");
    assert_eq!(env.status(), "recovered");
}

#[test]
fn every_form_of_proof_is_repeated() {
    let gathered = "
  - id: after
    hosts: a
    steps:
      - { id: see, gather: { leader: { path: OUT/leader, optional: true, value: result.exists } } }
      - { id: sum, set: { well: '{{outputs.see.leader}}' } }
      - { id: judge, require: { that: outputs.sum.well } }";
    let canary = "\n  - { id: canary, hosts: a, run: touch OUT/canary }";
    let verified = "\n  - { id: recover, hosts: a, run: touch OUT/leader, verify: { path: OUT/leader } }";
    for steps in [
        &[FENCE, RECOVER, gathered][..],
        &[FENCE, RECOVER, PROOF, canary],
        &[RECOVER, PROOF, FENCE],
        &[FENCE, verified],
    ] {
        let env = recovered(steps);
        duty(&env).is(5, "no longer holds");
        duty(&env).is(5, "no longer holds");
    }
}

#[test]
fn a_passing_stage_is_no_proof() {
    let fence = "\n  - { id: fence, hosts: b, reach: later, run: touch OUT/fenced }";
    let stopped =
        "\n  - { id: stopped, hosts: a, wait: { within: 1s, until: { path: OUT/leader, that: not result.exists } } }";
    duty(&recovered(&[fence, stopped, RECOVER, PROOF])).is(0, "b/fence: done");
}

#[test]
fn a_destructive_duty_asks_at_a_terminal() {
    let env = recovered(&[FENCE, RECOVER]);
    for (answer, code) in [("no", 4), ("duty", 0)] {
        let mut terminal = Terminal::start(&mut env.command(&["duty", "@1"]));
        terminal.shows("Due on b: | - rm -f");
        terminal.shows("Type duty to continue");
        assert!(!env.out("fenced"));
        terminal.types(answer);
        assert_eq!((terminal.end().0, env.out("fenced")), (Some(code), code == 0));
    }
}

#[test]
fn an_earlier_guard_that_fails_now_calls_for_a_person() {
    let guard = "{ path: OUT/leader, that: not result.exists, message: there is a leader }";
    let around = "
  - id: all
    still: [ first ]
    steps:
      - id: fence
        hosts: b
        reach: later
        steps: [ { id: own, require: { path: OUT } }, { id: stop, run: touch OUT/fenced } ]";
    let own = "\n  - { id: fence, hosts: b, reach: later, still: [ first ], run: touch OUT/fenced }";
    for (kind, fence) in [("require", FENCE), ("require", around), ("symptom", own)] {
        let env = recovered(&[&format!("\n  - {{ id: first, hosts: a, {kind}: {guard} }}"), fence, RECOVER]);
        let said = duty(&env);
        said.is(4, "`first` no longer holds: there is a leader");
        said.is(4, "--confirm 'duty@");
        assert!(!env.out("fenced"));
        env.refloat(&["duty", "@1", "--confirm", &for_plan(&env, "duty")]).is(0, "fence: done");
        assert!(env.out("fenced"));
    }
}

#[test]
fn the_hint_of_a_gate_answers_it() {
    let fence = "
  - id: fence
    hosts: b
    reach: later
    steps: [ { id: agree, confirm: { message: Go on? } }, { id: stop, run: touch OUT/fenced } ]";
    let env = recovered(&[fence, RECOVER]);
    duty(&env).is(4, "--confirm 'yes@");
    env.refloat(&["duty", "@1", "--confirm", &for_plan(&env, "yes")]).is(0, "fence: done");
}

#[test]
fn a_guard_in_the_group_reads_other_hosts_afresh() {
    let fence = "
  - id: fence
    hosts: b
    reach: later
    steps:
      - { id: see, hosts: a, gather: { votes: { path: OUT/votes, optional: true, value: result.exists } } }
      - { id: safe, hosts: a, require: { that: not outputs.see.votes, message: it votes again } }
      - { id: remove, hosts: a, run: touch OUT/removed }
      - { id: stop, run: touch OUT/fenced }
  - { id: wipe, hosts: b, reach: later, run: touch OUT/wiped }";
    let env = recovered(&[fence, RECOVER]);
    env.touch("votes");
    let said = env.refloat(&["duty", "@1", "--confirm", &for_plan(&env, "duty")]);
    said.is(4, "b/fence: still open: refused: fence/safe: it votes again");
    assert!(!env.out("fenced") && !env.out("wiped"));
    fs::remove_file(env.path("out/votes")).expect("there");
    duty(&env).is(0, "b/wipe: done");
    assert!(env.out("removed") && env.out("fenced"));
}

/// The runbook of the manual, with a command in place of its service.
#[test]
fn the_manuals_fence_spares_a_voter() {
    let manual = include_str!("../../../docs/cluster-runbooks.md");
    let book = &manual[manual.find("runbook: examples/fence").expect("the example")..];
    let book =
        book[..book.find("```").expect("its end")].replace("/var/tmp", "OUT").replace("web status", "OUT/web status");
    let book = book.replace(
        "sudo: true, service: { name: web, state: stopped, enabled: false, kill_after: 30s }",
        "run: touch OUT/fenced",
    );
    let env = LocalRun::with("");
    let write = |name: &str, text: &str| {
        fs::write(env.path(name), text.replace("OUT", &env.path("out").display().to_string())).expect("a file");
    };
    let host = |name: &str| {
        format!(r#"{name}: {{ connect: {{ via: exec, command: [ sh, -c, 'test -e OUT/{name} && exec "$@"', x ] }} }}"#)
    };
    let groups = "groups: { web: { hosts: [ web-1, web-12 ] } }";
    write(
        "inventory.yaml",
        &format!("inventory: test\n{groups}\nhosts: {{ {}, {} }}\n", host("web-1"), host("web-12")),
    );
    write("book.yaml", &book);
    write("out/web", "#!/bin/sh\ncat OUT/status\n");
    fs::set_permissions(env.path("out/web"), fs::Permissions::from_mode(0o755)).expect("a mode");
    let voters = |list: &str| write("out/status", &format!(r#"{{ "leader": "web-1", "voters": {list} }}"#));
    voters(r#"["web-1"]"#);
    env.touch("web-1");
    let mut terminal = Terminal::start(&mut env.command(&RUN));
    terminal.shows("Type yes to continue");
    terminal.types("yes");
    let (code, screen) = terminal.end();
    assert!(code == Some(0) && !screen.contains("late-unguarded"), "{screen}");

    env.touch("web-12");
    voters(r#"["web-1", "web-12"]"#);
    duty(&env).is(4, "web-12 votes in a working cluster");
    voters(r#"["web-1"]"#);
    fs::remove_file(env.path("out/web-1")).expect("there");
    duty(&env).is(6, "web-12/fence: still open");
    assert!(!env.out("fenced"));
    env.touch("web-1");
    duty(&env).is(0, "web-12/fence: done");
    assert!(env.out("fenced"));
}

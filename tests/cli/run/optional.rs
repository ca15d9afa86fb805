//! `confirm` with `optional: true`: a person at a terminal is asked, and an unattended run continues.

use crate::support::local_run::{LocalRun, events};
use crate::support::terminal::Terminal;

const STEPS: &str = "
  - { id: sure, confirm: { message: Really?, optional: true } }
  - { id: one, hosts: a, run: echo x >> OUT/one }
";

const RUN: [&str; 4] = ["run", "book.yaml", "-i", "inventory.yaml"];

#[test]
fn unattended_run_skips_it() {
    let env = LocalRun::with(STEPS);
    env.refloat(&RUN).is(0, "nobody is there to ask: Really?");
    assert!(env.out("one"));
    assert_eq!(events(&env.report(), "step_closed")[0]["code"], "unattended");
}

#[test]
fn person_can_refuse() {
    for (answer, goes_on) in [("no", false), ("yes", true)] {
        let env = LocalRun::with(STEPS);
        let mut run = Terminal::start(&mut env.command(&RUN));
        run.shows("Type yes to continue");
        run.types(answer);
        let (code, screen) = run.end();
        assert_eq!([code == Some(0), env.out("one")], [goes_on; 2], "{screen}");
    }
}

#[test]
fn resume_keeps_a_refusal() {
    let env = LocalRun::with(&format!("\n  - {{ id: zero, hosts: a, run: echo x >> OUT/zero }}{STEPS}"));
    let mut run = Terminal::start(&mut env.command(&RUN));
    run.shows("Type yes to continue");
    run.types("no");
    run.end();
    let resumed = env.refloat(&["resume"]);
    assert!(resumed.all().contains("not confirmed") && !env.out("one"), "{resumed:?}");
}

#[test]
fn given_answer_reaches_it() {
    let env = LocalRun::with(STEPS);
    let plan = env.refloat(&["plan", "book.yaml", "-i", "inventory.yaml", "--output", "json"]);
    let plan: serde_json::Value = serde_json::from_str(&plan.out).expect("a plan");
    let answer = format!("no@{}", plan["plan"].as_str().expect("a digest"));
    let run = env.refloat(&[&RUN[..], &["--confirm", &answer]].concat());
    assert!(run.all().contains("not confirmed") && !env.out("one"), "{run:?}");
}

#[test]
fn it_takes_no_approvers() {
    let env = LocalRun::with(&STEPS.replace("optional: true", "optional: true, approvers: 1"));
    env.refloat(&["validate", "book.yaml"]).is(3, "cannot be optional");
}

#[test]
fn it_guards_no_destructive_change() {
    let env = LocalRun::with(STEPS);
    for (optional, warns) in [(true, true), (false, false)] {
        let steps = STEPS.replace("true", &optional.to_string());
        env.write("wipe.yaml", &format!("runbook: test/wipe\nrisk: destructive\nsteps:{steps}"));
        let said = env.refloat(&["validate", "wipe.yaml"]).all();
        assert_eq!(said.contains("destructive-unguarded"), warns, "{said}");
    }
}

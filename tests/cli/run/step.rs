//! `run --step`: the operator chooses go, skip or stop before each change, and the journal records their name.

use std::fs;

use serde_json::Value;

use crate::support::local_run::{LocalRun, events};
use crate::support::terminal::Terminal;
use crate::support::until;

const STEPS: &str = "
  - { id: look, hosts: a, gather: { name: { command: hostname } } }
  - { id: one, hosts: a, run: echo x >> OUT/one }
  - { id: sure, confirm: { message: Really?, type: sure } }
  - { id: two, hosts: a, run: echo x >> OUT/two }
  - { id: three, hosts: a, run: 'echo x >> OUT/three; echo 3' }
  - { id: four, hosts: a, run: 'echo {{outputs.three.value}} >> OUT/four' }
";

const RUN: [&str; 4] = ["run", "book.yaml", "-i", "inventory.yaml"];

fn at_a_terminal(env: &LocalRun, args: &[&str]) -> Terminal {
    Terminal::start(&mut env.command(args))
}

/// Who was asked what, and what they said, as `step answer text`.
fn answers(report: &Value) -> Vec<String> {
    let said = events(report, "answered");
    let word = |event: &Value, key: &str| event[key].as_str().expect("a word").to_owned();
    said.iter().map(|event| ["step", "answer", "text"].map(|key| word(event, key)).join(" ")).collect()
}

#[test]
fn each_change_is_asked_about_and_one_that_nobody_needs_can_be_left_out() {
    let env = LocalRun::with(STEPS);
    let mut run = at_a_terminal(&env, &[&RUN[..], &["--step"]].concat());
    run.shows("a: echo x >> ");
    run.shows("Type go, skip or stop: ");
    run.types("yes");
    // a slip is no answer
    run.shows("expected go, skip or stop, got `yes`");
    run.shows("Type go, skip or stop: ");
    assert!(!env.out("one"));
    run.types("go");
    run.shows("Type sure to continue");
    run.types("sure");
    run.shows("/two");
    run.shows("Type go, skip or stop: ");
    run.types("skip");
    run.shows("It cannot be skipped: `four` reads its outputs.");
    run.shows("Type go or stop: ");
    run.types("skip");
    run.shows("Type go or stop: ");
    run.types("go");
    run.shows("Type go, skip or stop: ");
    run.types("go");
    let (code, screen) = run.end();
    assert_eq!(code, Some(0), "{screen}");
    assert_eq!(["one", "two", "three", "four"].map(|name| env.out(name)), [true, false, true, true], "{screen}");
    let report = env.report();
    let said = ["one accepted go", "sure accepted sure", "two accepted skip", "three accepted go", "four accepted go"];
    assert_eq!(answers(&report), said);
    assert_eq!(report["skipped"][0]["step"], "two");
    assert!(report["skipped"][0]["note"].as_str().is_some_and(|note| note.contains("skipped by ")), "{report:#}");
}

#[test]
fn a_run_that_is_stopped_at_a_step_goes_on_step_by_step() {
    let env = LocalRun::with(STEPS);
    let mut run = at_a_terminal(&env, &[&RUN[..], &["--step", "--yes"]].concat());
    run.shows("Type go, skip or stop: ");
    run.types("go");
    // `--yes` answers the gate, and no step
    run.shows("/two");
    run.shows("Type go, skip or stop: ");
    run.types("stop");
    let (code, screen) = run.end();
    assert_eq!(code, Some(130), "{screen}");
    let id = env.id();
    let next = format!("refloat resume {id} --step");
    assert!(screen.contains("before this step") && screen.contains(&next), "{screen}");
    let mut again = at_a_terminal(&env, &["resume", &id, "--step"]);
    // what is done is not asked about, nor is the gate
    again.shows("/two");
    again.shows("Type go, skip or stop: ");
    again.types("skip");
    for _ in ["three", "four"] {
        again.shows("stop: ");
        again.types("go");
    }
    let (code, screen) = again.end();
    assert_eq!(code, Some(0), "{screen}");
    assert!(env.out("one") && !env.out("two") && env.out("four"), "{screen}");
    assert_eq!(fs::read_to_string(env.path("out/one")).expect("there"), "x\n");
}

#[test]
fn it_begins_where_it_is_told_to_and_is_refused_without_a_terminal() {
    let env = LocalRun::with(STEPS);
    let said = env.refloat(&[&RUN[..], &["--step"]].concat());
    said.is(4, "--step needs a terminal to ask at");
    env.refloat(&["resume", "--step"]).is(4, "leave out --step");
    assert!(!env.path("state").exists(), "no run began");
    let mut run = at_a_terminal(&env, &[&RUN[..], &["--step", "--yes", "--from", "three"]].concat());
    run.shows("/three");
    run.shows("Type go or stop: ");
    run.types("stop");
    assert_eq!(run.end().0, Some(130));
    assert!(!env.out("one") && !env.out("three"));
}

/// Another attempt belongs to the step that was agreed to; an answer outlives the process that was told.
#[test]
fn what_was_agreed_to_is_not_asked_again() {
    let env = LocalRun::with(
        "
  - id: tries
    hosts: a
    retry: { attempts: 3, delay: 10ms }
    run: { command: 'echo x >> OUT/tries; [ $(wc -l < OUT/tries) = 3 ]', idempotent: true }
  - { id: left, hosts: a, run: touch OUT/left }
  - { id: waits, hosts: a, run: 'touch OUT/started; while [ -d OUT ] && [ ! -e OUT/go ]; do sleep 0.05; done' }
  - { id: last, hosts: a, run: touch OUT/last }
",
    );
    let mut run = at_a_terminal(&env, &[&RUN[..], &["--step"]].concat());
    for word in ["go", "skip", "go"] {
        run.shows("Type go, skip or stop: ");
        run.types(word);
    }
    until("the third step began", || env.out("started"));
    // killed: it says nothing more
    drop(run);
    env.touch("go");
    let said = env.refloat(&["resume"]);
    said.is(0, "");
    assert!(!env.out("left") && env.out("last"), "{said:?}");
    assert_eq!(answers(&env.report()), ["tries accepted go", "left accepted skip", "waits accepted go"]);
}

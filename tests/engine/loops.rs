//! Items and batches, when a run is cancelled, retried or asks a question.

use serde_json::Value;

use super::parallel::{RUN, env, log};
use crate::support::local_run::{LocalRun, events};
use crate::support::{Capture as _, CommandOutput};

const RESUME: [&str; 2] = ["resume", "@1"];
const ITEMS: &str = r#"for_each: 'split "x y" " "'"#;

pub fn answering(env: &LocalRun, verb: &[&str], answers: &[&str]) -> CommandOutput {
    let plan = env.refloat(&["plan", "book.yaml", "-i", "inventory.yaml", "--output", "json"]);
    let plan: Value = serde_json::from_str(&plan.out).unwrap_or_else(|error| panic!("{error}: {plan:?}"));
    let digest = plan["plan"].as_str().expect("a digest");
    let answers = answers.iter().map(|answer| format!("--confirm={answer}@{digest}"));
    env.command(verb).args(answers).capture()
}

#[test]
fn a_cancel_starts_no_further_item_or_host() {
    for keys in [format!("hosts: a, {ITEMS}"), "hosts: 'a:b', parallel: 1".to_owned()] {
        let env = env(&format!(" [{{ id: many, {keys}, run: 'LOG once; touch OUT/started; AWAIT go' }}]"));
        let run = env.run();
        env.refloat(&["cancel", "@1"]).is(0, "");
        env.touch("go");
        run.end().is(130, "remaining items or hosts");
        assert_eq!(log(&env), "once", "{keys}");
        env.refloat(&RESUME).is(0, "every step is done");
        assert_eq!(log(&env), "once once", "{keys}");
    }
}

#[test]
fn a_retried_host_is_back_for_good_however_deep_it_failed() {
    let bad = "{ id: bad, run: 'test -e OUT/mended' }";
    for step in [
        bad.to_owned(),
        "{ id: bad, require: { path: OUT/mended } }".to_owned(),
        format!("{{ id: outer, steps: [{{ id: inner, steps: [{bad}] }}] }}"),
        format!("{{ id: both, parallel_steps: true, steps: [{bad}, {{ id: other, run: 'true' }}] }}"),
    ] {
        let env = env(&"
  - id: roll
    hosts: a:b
    rolling: 1
    steps:
      - { id: first, run: 'LOG first-{{host.name}}' }
      - STEP
      - { id: gate, confirm: { message: Go? } }
      - { id: last, run: 'LOG last-{{host.name}}' }
"
        .replace("STEP", &step));
        env.refloat(&RUN).is(1, "1 host failed");
        env.touch("mended");
        env.refloat(&["resume", "@1", "--retry-failed"]).is(1, "not confirmed");
        let end = env.refloat(&["resume", "@1", "--yes"]);
        end.is(0, "every step is done");
        assert!(!end.out.contains("left behind"), "{end:?}");
        assert_eq!(log(&env), "first-a last-a first-b last-b", "{step}");
    }
}

#[test]
fn each_batch_reads_its_own_answer() {
    let env = env("
  - id: roll
    hosts: a:b
    rolling: 1
    steps:
      - { id: which, ask: { message: Which? } }
      - { id: uses, run: 'LOG {{outputs.which.answer}}', undo: [{ run: 'LOG {{host.name}}-{{outputs.which.answer}}' }] }
");
    answering(&env, &RUN, &["one"]).is(1, "not answered");
    answering(&env, &RESUME, &["two"]).is(0, "");
    assert_eq!(log(&env), "one two");
    env.refloat(&["undo", "@1", "--yes"]).is(0, "");
    assert!(log(&env).contains("a-one") && log(&env).contains("b-two"), "{}", log(&env));
}

#[test]
fn a_step_without_hosts_reads_the_answer_of_a_group() {
    let env = env("
  - { id: group, hosts: 'a:b', steps: [{ id: which, ask: { message: Which? } }] }
  - { id: say, note: 'got {{outputs.which.answer}}' }
");
    answering(&env, &RUN, &["one"]).is(0, "got one");
}

#[test]
fn a_resume_asks_only_the_items_without_an_answer() {
    let steps = " [{ id: which, ITEMS, ask: { message: Which? } }, { id: say, note: '{{json outputs.which.answer}}' }]";
    let env = env(&steps.replace("ITEMS", ITEMS));
    answering(&env, &RUN, &["one"]).is(4, "not answered");
    answering(&env, &RESUME, &["two"]).is(0, r#"["one","two"]"#);
}

#[test]
fn an_answer_that_the_run_would_not_use_is_refused() {
    let env = env("
  - id: roll
    hosts: a:b
    rolling: 2
    steps:
      - { id: bad, run: 'test {{host.name}} = a || test -e OUT/mended' }
      - { id: which, ask: { message: Which? } }
      - { id: uses, run: 'LOG {{host.name}}-{{outputs.which.answer}}' }
");
    answering(&env, &RUN, &["one"]).is(1, "1 host failed");
    env.touch("mended");
    answering(&env, &["resume", "@1", "--retry-failed"], &["two"]).is(1, "already uses the answer `one`");
    answering(&env, &RESUME, &["one"]).is(0, "every step is done");
    assert_eq!(log(&env), "a-one b-one");
}

#[test]
fn ids_that_are_made_up_do_not_collide() {
    let env = env("
  - { id: one, steps: [ { note: a }, { title: Look, note: b } ] }
  - { id: two, steps: [ { note: c }, { title: Look, note: d }, { note: e } ] }
  - { id: step-3, note: f }
  - { note: g }
");
    env.refloat(&RUN).is(0, "");
    let report = env.report();
    let steps: Vec<&str> = events(&report, "noted").iter().filter_map(|event| event["step"].as_str()).collect();
    assert_eq!(steps, ["one/step-1", "one/look", "two/step-1-2", "two/look-2", "two/step-3-2", "step-3", "step-4"]);
}

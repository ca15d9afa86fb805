//! Tests generated from a run, and runbooks replayed against a run's observations.

use std::fs;

use crate::support::TestEnv;

const BOOK: &str = r#"
runbook: test/recorded
title: As it was
risk: reversible
params: { place: { type: path } }
steps:
  - { id: see, hosts: pair, gather: { size: { command: "echo {{host.name}} | tail -c 2", parse: int } } }
  - id: enough
    require: { every: { hosts: pair, that: gt outputs.see.size 0 }, message: there is nothing }
  - { id: choose, pick: { best: { from: pair, highest: outputs.see.size } } }
  - { id: sure, confirm: { message: "Really?", type: "now" } }
  - { id: secret, hosts: a-1, sensitive: true, why: It changes nothing., run: "echo hidden-$((6*7))", undo: none }
  - id: work
    on_failure: undo
    steps:
      - { id: conf, hosts: best, file: { path: "{{params.place}}/conf", content: "new\n" } }
      - { id: breaks, hosts: best, why: It changes nothing., run: "grep old {{params.place}}/conf", undo: none }
"#;

/// A run that was put back, and its id.
fn ran() -> (TestEnv, String) {
    ends(1, BOOK)
}

/// A run of this runbook with this exit code, and its id.
fn ends(code: i32, book: &str) -> (TestEnv, String) {
    let env = TestEnv::with_runbook(book);
    fs::write(env.path("conf"), "old\n").expect("written");
    let place = format!("place={}", env.root().display());
    let plan = env.refloat(&["plan", "r.yaml", "-i", "i.yaml", "-p", &place, "--output", "json"]).out;
    let plan: serde_json::Value = serde_json::from_str(&plan).expect("JSON");
    let confirm = format!("now@{}", plan["plan"].as_str().expect("a digest"));
    let said = env.refloat(&["run", "r.yaml", "-i", "i.yaml", "-p", &place, "--confirm", &confirm]);
    assert_eq!(said.code, Some(code), "{}\n{}", said.out, said.err);
    let report = env.ends(0, "report --output json").out;
    let report: serde_json::Value = serde_json::from_str(&report).expect("JSON");
    let run = report["run"].as_str().expect("a run").to_owned();
    (env, run)
}

#[test]
fn a_run_becomes_a_test_that_passes_as_it_is() {
    let (env, run) = ran();
    let text = env.ends(0, &format!("report {run} --as-test")).out;
    assert!(!text.contains("hidden-42") && !text.contains(&run), "{text}");
    for words in ["test: test/recorded", "sure: now", "outcome: failed", "step: breaks", "undone: [ conf ]"] {
        assert!(text.contains(words), "{words}\n{text}");
    }
    fs::create_dir_all(env.path("runbooks/test")).expect("a folder");
    env.write("runbooks/test/recorded.yaml", BOOK);
    env.write("runbooks/test/recorded.test.yaml", &text);
    assert!(env.ends(0, "test test/recorded").out.contains("1 passed"));
    // nothing of it touches this machine
    fs::remove_file(env.path("conf")).expect("removed");
    env.ends(0, "test test/recorded");
    assert!(!env.path("conf").exists());
}

#[test]
fn what_was_undone_later_is_no_part_of_the_test() {
    let (env, run) = ends(0, &BOOK.replace("grep old", "grep new"));
    env.ends(0, &format!("undo {run} --yes"));
    let text = env.ends(0, &format!("report {run} --as-test")).out;
    assert!(text.contains("outcome: ok") && text.contains("undone: []") && !text.contains(": undo"), "{text}");
    assert!(env.ends(0, &format!("test --from {run}")).out.contains("behaves as in run"));
}

#[test]
fn what_changed_after_an_unchanged_file_is_replayed_in_order() {
    let book = r#"
runbook: test/recorded
risk: reversible
params: { place: { type: path } }
steps:
  - { id: sure, confirm: { message: "Really?", type: "now" } }
  - { id: before, hosts: a-1, require: { command: &count "cd {{params.place}}; echo >>n; wc -l <n", parse: int, that: eq result.value 1 } }
  - { id: conf, hosts: a-1, file: { path: "{{params.place}}/conf", content: "old\n" } }
  - { id: later, hosts: a-1, require: { command: *count, parse: int, that: eq result.value 2 } }
"#;
    let (env, run) = ends(0, book);
    assert!(env.ends(0, &format!("test --from {run}")).out.contains("behaves as in run"));
}

#[test]
fn download_is_replayed_with_its_outcome() {
    let book = r#"
runbook: test/recorded
risk: reversible
params: { place: { type: path } }
steps:
  - { id: sure, confirm: { message: "Really?", type: "now" } }
  - { id: pack, hosts: a-1, why: It is a test., run: "touch {{params.place}}/packed {{params.place}}/gone; rm {{params.place}}/gone", undo: none }
  - { id: keep, hosts: a-1, download: { path: "{{params.place}}/NAME", as: kept } }
"#;
    for (code, name) in [(0, "packed"), (1, "gone")] {
        let (env, run) = ends(code, &book.replace("NAME", name));
        assert!(env.ends(0, &format!("test --from {run}")).out.contains("behaves as in run"));
    }
}

#[test]
fn an_edit_that_matters_is_reported_and_one_that_does_not_is_not() {
    let (env, run) = ran();
    let again = format!("test --from {run}");
    assert!(env.ends(0, &again).out.contains("behaves as in run"));
    env.write("r.yaml", &BOOK.replace("As it was", "As it may be"));
    env.ends(0, &again);
    env.write("r.yaml", &BOOK.replace("gt outputs.see.size 0", "gt outputs.see.size 1"));
    let said = env.ends(1, &again).out;
    assert!(said.contains("enough: was ok, is now refused") && said.contains("there is nothing"), "{said}");
    // another runbook than that of the run, with a command of which the run cannot know what it says
    env.write("other.yaml", &BOOK.replace("grep old", "grep new"));
    let said = env.ends(0, &format!("test other.yaml --from {run}")).out;
    assert!(said.contains("commands that the run did not") && said.contains("command grep new"), "{said}");
}

#[test]
fn a_run_that_was_exported_is_tried_on_another_machine() {
    let (env, run) = ran();
    let file = env.path("run.refloat").display().to_string();
    env.ends(0, &format!("runs --export {run} {file}"));
    let other = TestEnv::with_runbook(BOOK);
    other.ends(0, &format!("runs --import {file}"));
    assert!(other.ends(0, &format!("test --from {run}")).out.contains("behaves as in run"));
}

//! `until` of a watch: the system decides, and the lines of its log are evidence.

use crate::support::CommandOutput;
use crate::support::local_run::{LocalRun, events};

/// A service that says little and does what it should.
const STARTS: &str = "
  - id: start
    hosts: a
    run: |
      printf 'found the file\\n' >>OUT/log
      touch OUT/leads
    watch:
      log: LOG
      within: 60s
      settle: 200ms
      until: { path: OUT/leads }
      expect:
        - { matches: 'found the (?<what>\\w+)', exactly: 1 }
        - { line: leadership acquired }
      never: [ { line: panic } ]
";

fn run(env: &LocalRun) -> CommandOutput {
    env.refloat(&["run", "book.yaml", "-i", "inventory.yaml"])
}

fn notes(env: &LocalRun) -> Vec<String> {
    let report = env.report();
    events(&report, "noted").iter().map(|event| event["text"].as_str().expect("a text").to_owned()).collect()
}

#[test]
fn what_the_system_says_decides_and_a_silent_log_is_told() {
    let env = LocalRun::with(&STARTS.replace("LOG", "OUT/log"));
    env.touch("log");
    run(&env).is(0, "");
    let report = env.report();
    let matched: Vec<_> = events(&report, "log_matched").iter().map(|event| event["line"].clone()).collect();
    assert_eq!(matched, ["found the file"]);
    assert_eq!(notes(&env), ["not seen in the log: \"leadership acquired\" on a"]);
    assert!(events(&report, "guard_judged").iter().any(|event| event["verdict"] == "holds"), "{report}");
}

#[test]
fn a_log_that_cannot_be_read_does_not_fail_what_holds() {
    let env = LocalRun::with(&STARTS.replace("LOG", "/nowhere/log"));
    run(&env).is(0, "");
    let notes = notes(&env);
    let why =
        "not seen in the log: \"leadership acquired\" on a (the log of a cannot be read: its folder is not there)";
    assert!(notes.iter().any(|note| note == why), "{notes:#?}");
}

#[test]
fn a_line_that_must_never_come_ends_a_false_hope_at_once() {
    let steps = STARTS.replace("LOG", "OUT/log").replace("touch OUT/leads", "echo panic: no leader >>OUT/log");
    let env = LocalRun::with(&steps);
    env.touch("log");
    run(&env).is(1, "a: its log says \"panic: no leader\", which it must never say");
    // the line ended it, and not the time
    let step = env.report()["steps"][0].clone();
    assert!(step["seconds"].as_f64().is_none_or(|seconds| seconds < 30.0), "{step}");
}

#[test]
fn guards_that_never_hold_fail_it_whatever_the_log_says() {
    let steps = STARTS.replace("LOG", "OUT/log").replace("touch OUT/leads", "echo leadership acquired >>OUT/log");
    let env = LocalRun::with(&steps.replace("within: 60s", "within: 8s"));
    env.touch("log");
    run(&env).is(1, "not met within 8s: ");
    assert_eq!(events(&env.report(), "log_matched").len(), 2, "the log is told all the same");
}

#[test]
fn a_guard_may_take_its_time_to_hold() {
    let guard = "[ $(wc -l <OUT/asked) -ge 3 ]";
    let steps = format!(
        "
  - {{ id: comes, hosts: a, require: {{ command: 'echo x >>OUT/asked; {guard}', within: 1m }} }}
  - {{ id: never, hosts: a, require: {{ command: 'echo x >>OUT/never; false', within: 10s, message: it stays away }} }}
"
    );
    let env = LocalRun::with(&steps);
    run(&env).is(4, "it stays away");
    let asked = |name: &str| std::fs::read_to_string(env.path("out").join(name)).expect("it was asked").lines().count();
    assert!(asked("asked") == 3 && asked("never") > 1);
}

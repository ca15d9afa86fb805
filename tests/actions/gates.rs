//! `ask` and `manual`: answers, their validation, and gates that pass by themselves.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::process::Stdio;

use super::{Bench, Ran};
use crate::support::CommandOutput;

const CHOICE: &str = r"
  - id: which
    ask: { message: Where to?, values: [ live, trial ], default: trial }
  - id: told
    note: 'to {{outputs.which.answer}}'
";

impl Bench {
    /// `refloat run` with an answer for this very plan.
    fn answered(&self, steps: &str, answer: &str) -> Ran {
        let plan = self.refloat(&["plan", "--output", "json", "book.yaml", "-i", "inventory.yaml"], steps);
        let plan: serde_json::Value = serde_json::from_str(&plan.out).expect("JSON");
        let digest = plan["plan"].as_str().expect("a digest");
        let confirm = format!("{answer}@{digest}");
        let ran = self.refloat(&["run", "book.yaml", "-i", "inventory.yaml", "--confirm", &confirm], steps);
        self.ran(&ran, steps)
    }
}

#[test]
fn an_answer_is_an_output_and_stands_in_the_journal() {
    let bench = Bench::new();
    let ran = bench.run(CHOICE);
    ran.well(&["ok", "ok"]);
    assert_eq!(ran.notes(), ["to trial"]);
    let said = ran.events("answered").last().expect("an answer");
    assert_eq!((said["text"].as_str(), said["answer"].as_str()), (Some("trial"), Some("accepted")));
    assert!(said["by"].as_str().expect("who").ends_with("(the default)"), "{said}");
    let kept = ran.events("unit_ended").last().expect("a unit");
    assert_eq!(kept["outputs"]["answer"], "trial");

    let ran = bench.answered(CHOICE, "live");
    ran.well(&["ok", "ok"]);
    assert_eq!(ran.notes(), ["to live"]);
    let ran = bench.answered(CHOICE, "lvie");
    ran.failed("not answered: expected one of `live`, `trial`, found `lvie`");
    assert_eq!(ran.code, Some(4));

    let open = "  - { id: many, ask: { message: How many?, type: int } }\n  - { id: said, note: '{{add outputs.many.answer 1}}' }\n";
    bench.run(open).failed("no terminal to ask at; answer with --confirm 'VALUE@");
    let ran = bench.answered(open, "41");
    assert_eq!(ran.notes(), ["42"]);
    bench.answered(open, "some").failed("expected a whole number, found `some`");
}

#[test]
fn what_is_done_by_hand_is_said_to_be_done_and_is_looked_at() {
    let bench = Bench::new();
    let steps = "  - id: pull\n    manual: { instructions: Pull the plug. }\n    verify: { path: OUT/pulled }\n    hosts: controller\n";
    bench.run(steps).failed("not done by hand: no terminal to ask at; answer with --confirm 'done@");
    bench.answered(steps, "yes").failed("expected `done`, got `yes`");
    bench.answered(steps, "done").failed("ran, but the check of its result failed");
    fs::write(bench.out("pulled"), "").expect("a file");
    bench.answered(steps, "done").well(&["ok"]);
}

#[test]
fn done_when_passes_manual_gate() {
    let bench = Bench::new();
    let steps = "  - id: pull\n    hosts: controller\n    done_when: { path: OUT/pulled }\n    manual: { instructions: Pull the plug., deadline: 2m }\n";
    let mut command = bench.command(&["run", "--output", "json", "book.yaml", "-i", "inventory.yaml"], steps);
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("the program starts");
    let mut lines = BufReader::new(child.stdout.take().expect("a pipe")).lines();
    assert!(lines.any(|line| line.expect("text").contains("\"asked\"")));
    fs::write(bench.out("pulled"), "").expect("a file");
    // it must be able to say all the rest
    lines.by_ref().for_each(drop);
    let ran = bench.ran(&CommandOutput::of(&child.wait_with_output().expect("it ends")), steps);
    ran.well(&["ok"]);
    assert_eq!(ran.events("answered").last().expect("an answer")["by"], "its `done_when`");
    // seen before anybody is asked
    let ran = bench.run(steps);
    ran.well(&["ok"]);
    assert_eq!(ran.events("asked").count(), 0);

    fs::remove_file(bench.out("pulled")).expect("removed");
    let ran = bench.run(&steps.replace("2m", "1s"));
    ran.failed("not done by hand in time");
    assert_eq!(ran.events("answered").last().expect("an answer")["answer"], "expired");
}

#[test]
fn a_plan_says_what_people_are_asked() {
    let steps = format!("{CHOICE}  - {{ id: pull, manual: {{ instructions: 'Pull the {{{{run.mode}}}} plug.' }} }}\n");
    let plan = Bench::new().plan(&steps);
    for line in ["answer: one of live, trial", "by hand: Pull the plan plug."] {
        assert!(plan.contains(line), "{line:?} is not in\n{plan}");
    }
}

#[test]
fn a_plan_says_what_is_not_carried_out_and_what_that_depends_on() {
    let step = |id: &str, when: &str| {
        format!("  - {{ id: {id}, hosts: a, when: '{when}', undo: none, why: it may, run: echo {id} }}\n")
    };
    let steps = "  - { id: see, hosts: a, gather: { up: { command: uptime } } }\n".to_owned()
        + &step("never", "ne host.name \"a\"")
        + &step("perhaps", "empty outputs.see.up");
    let plan = Bench::new().plan(&steps);
    for line in ["a: skipped: `ne host.name \"a\"` is false", "only when `empty outputs.see.up`", "a: echo perhaps"] {
        assert!(plan.contains(line), "{line:?} is not in\n{plan}");
    }
    assert!(!plan.contains("echo never"), "{plan}");
}

#[test]
fn every_step_that_failed_on_the_way_is_named_at_the_end() {
    let step = |id: &str, text: &str| {
        format!("  - {{ id: {id}, hosts: a, on_failure: continue, undo: none, why: it may, run: {text} }}\n")
    };
    let ran = Bench::new().run(&(step("first", "exit 3") + &step("fine", "echo") + &step("last", "exit 4")));
    ran.failed("and 2 failed (first, last), the first: a: exit 3");
}

#[test]
fn a_person_decides_what_a_failure_does() {
    let steps = "  - id: both\n    on_failure: ask\n    hosts: a\n    steps:\n      - { id: write, file: { path: OUT/x, content: x } }\n      - { id: bad, undo: none, why: it fails, run: exit 3 }\n  - { id: after, note: went on }\n";
    let bench = Bench::new();
    let ran = bench.answered(steps, "undo");
    ran.failed("exit");
    assert!(!bench.out("x").exists(), "{}", ran.shown);
    let asked = ran.events("asked").last().expect("a question");
    assert_eq!(asked["step"], "both/bad");
    assert_eq!(asked["expects"], "one of undo, stop, continue; default stop");

    let ran = bench.answered(steps, "continue");
    ran.failed("every step was tried, and one failed");
    assert_eq!(ran.notes(), ["went on"]);
    assert!(bench.out("x").exists());

    // nobody is there
    let ran = bench.run(steps);
    ran.failed("exit");
    assert!(bench.out("x").exists() && !ran.notes().contains(&"went on"), "{}", ran.shown);

    let whole =
        steps.replace("    on_failure: ask\n", "").replace("  - { id: after, note: went on }\n", "on_failure: ask\n");
    std::fs::remove_file(bench.out("x")).expect("removed");
    bench.answered(&whole, "undo").failed("exit");
    assert!(!bench.out("x").exists());
}

#[test]
fn ask_says_how_each_host_gets_its_own_list() {
    let book = |ask: &str| {
        let see = "{ id: see, hosts: both, set: { logs: [ '{{host.name}}' ] } }";
        format!("runbook: t/a\nrisk: read-only\ntargets: {{ both: pair }}\nsteps: [ {see}, {{ id: a, {ask} }} ]\n")
    };
    // only the run finds that `all` has several hosts
    for (code, hosts, values) in
        [(3, "pair", "outputs.see.logs"), (4, "all", "outputs.see.logs"), (3, "pair", "host.groups")]
    {
        let ask = format!("hosts: both, ask: {{ message: Which?, values: '{{{{{values}}}}}' }}");
        let said = crate::support::TestEnv::with_runbook(&book(&ask).replace("pair", hosts))
            .ends(code, "run r.yaml -i i.yaml")
            .all();
        assert!(said.contains("`for_each:"), "{said}");
    }
    let ask = "for_each: targets.both, ask: { message: Which?, values: '{{item.outputs.see.logs}}', default: '{{item.name}}' }";
    crate::support::TestEnv::with_runbook(&book(ask)).ends(0, "run r.yaml -i i.yaml");
}

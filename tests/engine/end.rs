//! `end` finishes a run early, and a person may skip an optional `manual`.

use serde_json::{Value, json};

use crate::support::terminal::Terminal;
use crate::support::{Capture as _, CommandOutput, TestEnv};

pub(super) const RUN: &str = "run r.yaml -i i.yaml";
const DONE: &str = "end: { as: done, message: All is well. }";
const OVER: &str = "end: { as: handed-over, message: Page the owner. }";

/// A reversible runbook. `LOG(x)` is the action that appends `x` to the file `log`.
pub(super) fn env(steps: &[&str]) -> TestEnv {
    let env = TestEnv::with_runbook("");
    write(&env, "r.yaml", "runbook: web/fix\nrisk: reversible\ntargets: { both: pair }", steps);
    env
}

pub(super) fn write(env: &TestEnv, file: &str, head: &str, steps: &[&str]) {
    let log = regex::Regex::new(r"LOG\(([^)]*)\)").expect("a pattern");
    let steps = steps.iter().map(|step| format!("  - {{ {step} }}\n")).collect::<Vec<_>>().concat();
    let steps = log.replace_all(&steps, "run: 'echo $1 >>HERE/log', undo: [ { run: 'echo undo >>HERE/log' } ]");
    let steps = steps.replace("DONE", DONE).replace("OVER", OVER).replace("HERE", &env.root().display().to_string());
    env.write(file, &format!("{head}\nsteps:\n{steps}"));
}

fn log(env: &TestEnv) -> String {
    env.read("log").split_whitespace().collect::<Vec<_>>().join(" ")
}

pub(super) fn report(env: &TestEnv) -> Value {
    serde_json::from_str(&env.ends(0, "report --format json").out).expect("JSON")
}

/// The options that give these answers.
pub(super) fn answers(env: &TestEnv, words: &[&str]) -> String {
    let plan: Value = serde_json::from_str(&env.ends(0, "plan r.yaml -i i.yaml --output json").out).expect("JSON");
    let plan = &plan["plan"].as_str().expect("a digest")[..12];
    words.iter().map(|word| format!(" --confirm {word}@{plan}")).collect::<Vec<_>>().concat()
}

fn validate(steps: &[&str]) -> CommandOutput {
    let env = env(steps);
    write(&env, "runbooks/web/escalate.yaml", "runbook: web/escalate\nrisk: read-only", &["OVER"]);
    env.line("validate r.yaml -i i.yaml").capture()
}

#[test]
fn done_skips_the_later_steps() {
    let env = env(&[
        "when: 'false', OVER",
        "hosts: a-1, LOG(first)",
        "id: enough, when: 'true', DONE",
        "id: later, hosts: a-1, LOG(later)",
    ]);
    env.ends(0, RUN).is(0, "ended early at `enough`: All is well.");
    let report = report(&env);
    assert_eq!(
        (log(&env).as_str(), &report["verdict"], &report["code"]),
        ("first", &json!("recovered"), &json!("done"))
    );
    assert!(report["skipped"].to_string().contains("after the end at `enough`"), "{report}");
}

#[test]
fn hand_over_has_its_own_verdict_and_can_be_undone() {
    let env = env(&["hosts: a-1, LOG(first)", "id: escalate, when: 'true', OVER", "hosts: a-1, LOG(later)"]);
    let said = env.ends(7, RUN);
    for words in ["handed over after", "Page the owner.", "refloat undo"] {
        said.is(7, words);
    }
    assert!(!said.all().contains("refloat resume"), "{said:?}");
    let report = report(&env);
    assert_eq!(json!([report["verdict"], report["code"], report["exit"]]), json!(["handed_over", "handed-over", 7]));
    env.ends(0, "runs --status handed-over").is(0, "web/fix");
    env.ends(2, "resume @1").is(2, "was handed over");
    env.ends(0, "undo @1 --yes");
    assert_eq!(log(&env), "first undo");
}

#[test]
fn end_leaves_groups_loops_and_batches_through_always() {
    let always = "always: [ { hosts: controller, LOG(always) } ]";
    for (around, when, wanted) in [
        ("hosts: a-1, verify: { path: HERE/never }", "'true'", "work always"),
        ("hosts: a-1, for_each: [ 1, 2, 3 ]", "item == 2", "work rest always work always"),
        (
            "hosts: a-1, repeat: { until: { path: HERE/never }, at_most: 5, delay: 1ms }",
            "index == 1",
            "work rest always work always",
        ),
        ("hosts: pair, rolling: { batches: 1, confirm_after: 1 }", "host.name == 'a-1'", "work always"),
    ] {
        let group =
            format!("{around}, steps: [ {{ LOG(work) }}, {{ when: {when}, OVER }}, {{ LOG(rest) }} ], {always}");
        let env = env(&[&group, "hosts: a-1, steps: [ { LOG(later) } ], always: [ { LOG(never) } ]"]);
        env.ends(7, RUN);
        assert_eq!(log(&env), wanted, "{around}");
    }
}

#[test]
fn one_host_is_enough_to_hand_over() {
    env(&["hosts: pair, when: host.name == 'a-2', OVER"]).ends(7, RUN).is(7, "a-2: Page the owner.");
}

#[test]
fn used_runbook_returns_or_hands_the_whole_run_over() {
    for (end, code, wanted) in [("DONE", 0, "inner outer"), ("OVER", 7, "inner")] {
        let env = env(&["use: { runbook: web/inner }", "hosts: a-1, LOG(outer)"]);
        let steps = ["hosts: a-1, LOG(inner)", &format!("when: 'true', {end}"), "hosts: a-1, LOG(never)"];
        write(&env, "runbooks/web/inner.yaml", "runbook: web/inner\nrisk: reversible", &steps);
        assert!(!env.ends(code, RUN).all().contains("ended early"));
        assert_eq!(log(&env), wanted);
    }
}

#[test]
fn resume_keeps_the_end() {
    for (end, code) in [("DONE", 0), ("OVER", 7)] {
        let release = "always: [ { run: { command: test -e HERE/go, idempotent: true }, undo: none, why: a test } ]";
        let group = format!("hosts: a-1, steps: [ {{ when: 'true', {end} }}, {{ LOG(rest) }} ], {release}");
        let env = env(&[&group, "hosts: a-1, LOG(later)"]);
        env.ends(1, RUN);
        env.write("go", "");
        env.ends(code, "resume @1 --retry-failed");
        assert_eq!(log(&env), "");
    }
}

#[test]
fn failed_always_keeps_the_message_of_a_hand_over() {
    let env = env(&["steps: [ { OVER } ], always: [ { hosts: a-1, require: { path: HERE/never } } ]"]);
    env.ends(4, RUN).is(4, "was to be handed over");
    let reason = report(&env)["reason"].to_string();
    assert!(reason.contains("never") && reason.contains("Page the owner."), "{reason}");
}

#[test]
fn check_shows_an_end_that_holds() {
    let env = env(&["when: 'false', DONE", "hosts: pair, when: host.name == 'a-2', OVER"]);
    let said = env.ends(0, "check r.yaml -i i.yaml");
    said.is(0, "ends here, and hands over: Page the owner.");
    assert!(!said.all().contains("All is well"), "{said:?}");
}

#[test]
fn only_a_hand_over_answers_a_failure() {
    let fails = "id: fix, hosts: a-1, run: 'false', undo: none, why: a test, on_failure: continue";
    env(&[fails, "when: outcomes.fix == 'failed', OVER"]).ends(7, RUN).is(7, "Page the owner; failed: fix");
    env(&[fails, "when: outcomes.fix == 'failed', DONE"]).ends(1, RUN);
}

#[test]
fn duties_stay_open() {
    for (end, code) in [("DONE", 0), ("OVER", 7)] {
        let fence = "id: fence, hosts: gone, reach: later, LOG(fence)";
        let env = env(&[
            "hosts: a-1, require: { path: / }",
            fence,
            &format!("when: 'true', {end}"),
            "hosts: a-1, LOG(later)",
        ]);
        let enter = format!("[ sh, -c, 'test -e {}/back && exec \"$@\"', sh ]", env.root().display());
        env.write(
            "gone.yaml",
            &format!("inventory: gone\nhosts: {{ gone: {{ connect: {{ via: exec, command: {enter} }} }} }}\n"),
        );
        env.ends(code, &format!("{RUN} -i gone.yaml")).is(code, "when gone is back");
        env.ends(0, "duty").is(0, "fence");
        env.write("back", "");
        env.ends(0, "duty @1 --yes");
        assert_eq!((log(&env).as_str(), &report(&env)["exit"]), ("fence", &json!(code)));
    }
}

#[test]
fn later_obstacle_does_not_keep_a_run_from_its_end() {
    let ask = "id: what, ask: { message: What now?, values: [ fix, escalate ] }";
    let env = env(&[
        ask,
        "when: outputs.what.answer == 'escalate', OVER",
        "hosts: a-1, run: no-such-program, undo: none, why: a test",
    ]);
    env.ends(7, &format!("{RUN}{}", answers(&env, &["escalate"])));
    env.ends(4, &format!("{RUN}{}", answers(&env, &["fix"]))).is(4, "not ready");
}

#[test]
fn check_looks_past_an_end() {
    let see = "id: see, hosts: a-1, gather: { files: { command: 'true', parse: lines } }";
    let guard = "when: empty(outputs.see.files), DONE";
    let which = "id: which, ask: { message: Which?, values: '{{outputs.see.files}}' }";
    let check = |last: &str| env(&[see, guard, which, last]).line("check r.yaml -i i.yaml").capture();
    check("hosts: a-1, LOG(later)").is(0, "echo later");
    check("hosts: a-1, run: no-such-program, undo: none, why: a test").is(1, "no-such-program");
    let open = [
        "id: go, ask: { message: Go? }",
        "when: outputs.go.answer == 'no', DONE",
        "hosts: a-1, require: { path: HERE/never }",
    ];
    env(&open).ends(1, "check r.yaml -i i.yaml");
}

#[test]
fn resumed_run_asks_if_an_end_holds_by_now() {
    let env = env(&[]);
    let steps = [
        "id: see, gather: { role: { read: HERE/role } }",
        "id: primary, when: outputs.see.role == 'primary', OVER",
        "id: first, LOG(first)",
        "id: halts, require: { path: HERE/go }",
        "id: wipe, run: echo wipe >>HERE/log, undo: none",
    ];
    write(&env, "r.yaml", "runbook: web/fix\nrisk: destructive\ndefaults: { hosts: a-1 }", &steps);
    env.write("role", "standby");
    env.ends(1, &format!("{RUN} --confirm {}", env.yes(&["r.yaml", "-i", "i.yaml"])));
    env.write("go", "");
    env.write("role", "primary");
    env.ends(1, "resume @1").is(1, "A new run would end at \"primary\"");
    assert_eq!(log(&env), "first");
}

#[test]
fn unclear_end_is_refused() {
    for (step, words) in [
        ("steps: [ { note: a } ], always: [ { OVER } ]", "inside `always`"),
        ("steps: [ { note: a } ], always: [ { use: { runbook: web/escalate } } ]", "a runbook that hands over"),
        ("parallel_steps: true, steps: [ { note: a }, { DONE } ]", "inside `parallel_steps`"),
        ("hosts: a-1, reach: later, steps: [ { DONE } ]", "inside `reach: later`"),
        ("hosts: pair, when: host.name == 'a-1', DONE", "for all hosts"),
        ("hosts: pair, when: host.name == 'a-1', steps: [ { DONE } ]", "for all hosts"),
        ("hosts: pair, rolling: 1, steps: [ { DONE } ]", "for all hosts"),
        ("for_each: [ 1 ], DONE", "`for_each` cannot be used with `end`"),
        ("end: { as: failed }", "handed-over"),
    ] {
        validate(&[step]).is(3, words);
    }
    validate(&["DONE", "note: a"]).is(3, "never runs");
}

#[test]
fn end_rules_out_null() {
    let see = "id: see, hosts: a-1, gather: { pid: { read: /x, optional: true }, all: { command: ls, parse: lines } }";
    let maybe = "id: maybe, when: run.operator != 'x', set: { word: a }";
    for (when, reader) in [
        ("empty(outputs.see.pid)", "note: 'It is {{outputs.see.pid}}.'"),
        ("empty(outputs.see.all)", "note: 'It is {{first(outputs.see.all)}}.'"),
        ("run.operator == 'x'", "note: 'It is {{outputs.maybe.word}}.'"),
    ] {
        let warns = |guard: &str| validate(&[see, maybe, guard, reader]).all().contains("null");
        assert!(!warns(&format!("when: {when}, DONE")), "{when}");
        assert!(warns(&format!("when: run.id == 'x', steps: [ {{ when: {when}, DONE }} ]")), "{when}");
    }
}

#[test]
fn show_plan_and_test_know_an_end() {
    let env = env(&["id: escalate, when: run.operator != '', OVER"]);
    env.ends(0, "show r.yaml").is(0, "hands over");
    env.ends(0, "plan r.yaml -i i.yaml").is(0, "hands over");
    env.write("runbooks/web/fix.yaml", &env.read("r.yaml"));
    let test = "test: web/fix\ninventory: { a-1: { groups: [ pair ] } }\ncases:\n  - name: it escalates\n    expect: ";
    env.write("r.test.yaml", &format!("{test}{{ outcome: handed-over, step: escalate, code: handed-over }}\n"));
    env.ends(0, "test r.test.yaml");
    env.write("r.test.yaml", &format!("{test}{{ outcome: ok }}\n"));
    env.ends(1, "test r.test.yaml").is(1, "handed");
}

#[test]
fn person_may_skip_an_optional_manual() {
    let tell =
        "id: tell, hosts: a-1, manual: { instructions: Tell them., optional: true }, verify: { path: HERE/told }";
    let env = env(&[tell, "hosts: a-1, LOG(later)"]);
    env.ends(4, RUN).is(4, "--confirm 'skip@");
    env.ends(4, &format!("{RUN}{}", answers(&env, &["done"])));
    let mut terminal = Terminal::start(&mut env.line(RUN));
    terminal.answers("skip to leave it out", "skip");
    assert_eq!((terminal.end().0, log(&env).as_str()), (Some(0), "later"));
    let report = report(&env);
    assert!(report["reason"].to_string().contains("every other step is done; skipped by"), "{report}");
    assert_eq!(report["skipped"][0]["step"], "tell");

    env.write("r.yaml", &env.read("r.yaml").replace(", optional: true", ""));
    env.ends(4, &format!("{RUN}{}", answers(&env, &["skip"]))).is(4, "expected `done`");
}

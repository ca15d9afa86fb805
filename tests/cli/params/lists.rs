//! A list with `values`, as a param and as the answer to an `ask`.

use serde_json::Value;

use crate::support::TestEnv;
use crate::support::terminal::Terminal;

const BOOK: &str = r#"runbook: host/tidy
risk: read-only
params: { kinds: { type: list, values: [ logs, cache, 7 ], default: [ logs, cache ] } }
defaults: { hosts: controller }
steps:
  - { id: told, note: "kinds {{json(params.kinds)}}" }
  - { id: full, clears_within: never, symptom: { command: test -e full } }
  - { id: list, gather: { files: { command: cat files, parse: lines } } }
  - { id: which, ask: { message: Which files?, type: list, values: "{{outputs.list.files}}" } }
  - { id: chosen, note: "files {{json(outputs.which.answer)}}" }
"#;

fn project() -> TestEnv {
    let env = TestEnv::local();
    env.write("book.yaml", BOOK);
    env.write("full", "");
    env.write("files", "a.log\nb.log\nc,d.log\n");
    env
}

fn confirm(env: &TestEnv, answer: &str) -> String {
    let plan: Value = serde_json::from_str(&env.refloat(&["plan", "book.yaml", "--output", "json"]).out).expect("JSON");
    format!("{answer}@{}", plan["plan"].as_str().expect("a digest"))
}

#[test]
fn param_takes_several_values() {
    let env = project();
    env.refloat(&["check", "book.yaml", "-v", "-p", "kinds=cache, 7,cache"]).is(0, r#"kinds ["cache",7]"#);
    env.refloat(&["check", "book.yaml", "-v", "-p", "kinds="]).is(0, "kinds []");
    let refused = "expected one or more of `logs`, `cache`, `7`, found `data`";
    env.refloat(&["plan", "book.yaml", "-p", "kinds=logs,data"]).is(3, refused);
}

#[test]
fn whole_lists_stay_allowed() {
    let env = project();
    env.write("book.yaml", &BOOK.replace("[ logs, cache, 7 ]", "[ [ logs, cache ], [ data ] ]"));
    env.refloat(&["plan", "book.yaml", "-p", "kinds=logs,cache"]).is(0, "");
    env.refloat(&["plan", "book.yaml", "-p", "kinds=logs"]).is(3, "one or more of `logs,cache`, `data`");
}

#[test]
fn confirm_takes_several_values() {
    let env = project();
    for (answer, code, words) in [
        ("b.log,a.log", 0, r#"files ["b.log","a.log"]"#),
        (r#"["c,d.log", "a.log"]"#, 0, r#"files ["c,d.log","a.log"]"#),
        ("c,d.log", 0, r#"files ["c,d.log"]"#),
        ("a.log,c", 4, "found `c`"),
    ] {
        env.refloat(&["run", "book.yaml", "--confirm", &confirm(&env, answer)]).is(code, words);
    }
}

#[test]
fn terminal_asks_until_all_items_are_listed() {
    let env = project();
    let mut terminal = Terminal::start(&mut env.command(&["run", "book.yaml"]));
    terminal.answers("Type one or more of a.log, b.log", "a.log, x.log");
    terminal.shows("found `x.log`");
    terminal.answers("Type one or more", "a.log, b.log");
    let (code, shown) = terminal.end();
    assert!(code == Some(0) && shown.contains(r#"files ["a.log","b.log"]"#), "{shown}");
}

#[test]
fn test_answers_with_a_list() {
    let env = project();
    let require = r#"  - { id: both, require: { that: 'outputs.which.answer == ["a.log", "b.log"]' } }"#;
    env.write("runbooks/host/tidy.yaml", &format!("{BOOK}{require}\n"));
    env.write(
        "runbooks/host/tidy.test.yaml",
        r#"test: host/tidy
inventory: { web-1: {} }
world:
  controller: { commands: { test -e full: { exit: 0 }, cat files: { stdout: "a.log\nb.log\n" } } }
cases:
  - { name: as typed, answers: { which: "a.log,b.log" }, expect: { outcome: ok } }
  - { name: as a list, answers: { which: [ a.log, b.log ] }, expect: { outcome: ok } }
"#,
    );
    env.refloat(&["test", "runbooks/host/tidy.test.yaml"]).is(0, "");
}

#[test]
fn nothing_to_choose_from_is_an_obstacle_only_in_the_outage() {
    let env = project();
    env.write("files", "\n");
    env.refloat(&["check", "book.yaml"]).is(1, "nothing to choose from");
    std::fs::remove_file(env.path("full")).expect("removed");
    env.refloat(&["check", "book.yaml", "-v"]).is(0, "Which files?");
}

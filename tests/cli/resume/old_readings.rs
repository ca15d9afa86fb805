//! Readings that a later step uses: a file that is written from its own content, and a secret that the journal lacks.

use super::recheck::answer;
use crate::cli::undo::restarts::env;
use crate::support::TestEnv;

const RUN: &str = "run r.yaml -i i.yaml";
const SEE: &str = "{ id: see, gather: { all: { read: HERE/blocked.json, parse: json, value: result.value.ids } } }";
const EDIT: &str =
    "{ id: free, edit: { path: HERE/blocked.json, key: ids, value: '{{outputs.see.all.filter(id => id != 1)}}' } }";
const FILE: &str = r#"{ id: free, file: { path: HERE/blocked.json, content: '{"ids": {{outputs.see.all.filter(id => id != 1)}} }' } }"#;

/// A colleague adds an entry while the run waits.
const WAIT: &str = "{ id: person, wait: { within: 1m, until: { command: sh HERE/colleague.sh } } }";

/// The same, while a command of the run does something else.
const COMMAND: &str = "{ id: other, run: sh HERE/colleague.sh, undo: none }";

fn blocked(steps: &[&str]) -> TestEnv {
    let env = env(&steps.join(", "));
    env.write("blocked.json", r#"{"ids": [1, 2]}"#);
    let path = env.path("blocked.json").display().to_string();
    env.write("colleague.sh", &format!("echo '{{\"ids\": [1, 2, 3]}}' >{path}\n"));
    env
}

fn ids(env: &TestEnv) -> serde_json::Value {
    serde_json::from_str::<serde_json::Value>(&env.read("blocked.json")).expect("JSON")["ids"].take()
}

#[test]
fn entry_of_a_colleague_is_kept() {
    for write in [EDIT, FILE] {
        let env = blocked(&[SEE, WAIT, write]);
        env.ends(0, RUN);
        assert_eq!(ids(&env), serde_json::json!([2, 3]), "{write}");
    }
}

#[test]
fn run_that_has_begun_asks_before_it_drops_an_entry() {
    let env = blocked(&[SEE, COMMAND, EDIT]);
    let said = env.ends(1, RUN);
    said.is(1, "blocked.json has changed since it was read, and going on overwrites that");
    assert_eq!(ids(&env), serde_json::json!([1, 2, 3]));
    assert!(answer(&said).starts_with("--confirm go-"));
}

#[test]
fn value_that_the_run_has_changed_is_put_back() {
    let back = "{ id: back, edit: { path: HERE/blocked.json, key: ids, value: '{{outputs.see.all}}' } }";
    for change in [EDIT, "{ id: free, run: sed -i s/1/7/ HERE/blocked.json, undo: none }"] {
        let env = blocked(&[SEE, change, back]);
        env.ends(0, RUN);
        assert_eq!(ids(&env), serde_json::json!([1, 2]), "{change}");
    }
}

/// A run that has read a token and made a change, and has failed before it uses the token.
fn halted(change: &str) -> TestEnv {
    let env = env(&format!(
        "{{ id: token, sensitive: true, gather: {{ it: {{ read: HERE/token }} }} }}, \
         {{ id: change, run: {change}, undo: none }}, {{ id: halts, require: {{ path: HERE/go }} }}, \
         {{ id: revoke, env: {{ TOKEN: '{{{{outputs.token.it}}}}' }}, run: 'printf %s \"$TOKEN\" >HERE/revoked', undo: none }}"
    ));
    env.write("token", "first-s3cret");
    env.ends(1, RUN).is(1, "halts");
    env.write("go", "");
    env
}

#[test]
fn sensitive_gather_is_read_again() {
    let env = halted("touch HERE/changed");
    let said = env.ends(0, "resume");
    assert_eq!(env.read("revoked"), "first-s3cret");
    assert!(!said.all().contains("s3cret") && !env.ends(0, "report @1 --output json").all().contains("s3cret"));
}

#[test]
fn secret_that_has_changed_is_not_taken_for_the_old_one() {
    let env = halted("echo second-s3cret >HERE/token");
    env.ends(1, "resume").is(1, "`token` no longer reads what it read");
    assert!(!env.path("revoked").exists());
}

#[test]
fn mistake_in_a_runbook_points_to_a_new_run() {
    let env = blocked(&[SEE, COMMAND, "{ id: tenth, run: 'echo {{outputs.see.all[9]}}', undo: none }"]);
    env.ends(1, RUN).is(1, "if you mend the runbook, start a new run");
}

const CURRENT: &str = "{ id: see, gather: { current: { command: cat HERE/current } } }";
const HALTS: &str = "{ id: halts, require: { path: HERE/go } }";

/// A run that has read the current release and run a command, and has failed before its last step.
fn before(command: &str, last: &str) -> TestEnv {
    let env = env(&format!("{CURRENT}, {{ id: command, run: {command}, undo: none }}, {HALTS}, {last}"));
    env.write("current", "v2");
    env.ends(1, RUN).is(1, "halts");
    env.write("go", "");
    env
}

#[test]
fn unrelated_command_explains_no_new_reading() {
    let command = "{ id: last, run: 'echo {{outputs.see.current}} >HERE/note', undo: none }";
    let content = "{ id: last, file: { path: HERE/note, content: '{{outputs.see.current}}' } }";
    for last in [command, content] {
        let env = before("touch HERE/marker", last);
        env.write("current", "v1");
        env.ends(1, "resume").is(1, "New readings would change");
        assert!(!env.path("note").exists(), "{last}");

        let env = before("echo v3 >HERE/current", last);
        env.ends(0, "resume");
        assert_eq!(env.read("note").trim(), "v2");
    }
}

#[test]
fn answers_to_two_questions_count_one_after_the_other() {
    let env = before("touch HERE/marker", "{ id: last, run: 'echo {{outputs.see.current}} >HERE/note', undo: none }");
    let first = env.ends(0, "report @1 --output json").out;
    let first: serde_json::Value = serde_json::from_str(&first).expect("JSON");
    let resume = format!("resume {}", first["run"].as_str().expect("an ID"));
    env.write("current", "v1");
    env.ends(0, RUN);
    let overtaken = env.ends(1, &resume);
    let differs = env.ends(1, &format!("{resume} {}", answer(&overtaken)));
    env.ends(0, &format!("{resume} {}", answer(&differs)));
}

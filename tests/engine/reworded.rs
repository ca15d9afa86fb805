//! No decision reads a sentence: a run resumes after its sentences have changed, and so does one that has only sentences.

use std::fs;

use refloat::base::digest::Digest;
use refloat::base::ids::RunId;
use refloat::event::{EventKind, legacy};
use refloat::journal::ChainHead;
use serde_json::{Value, json};

use crate::support::local_run::{LocalRun, events};

const RUN: &str = "run book.yaml -i inventory.yaml";

const QUESTIONS: &str = "
  - { id: bad, hosts: a, on_failure: ask, run: exit 1 }
  - { id: sure, confirm: { message: Sure?, type: sure } }
  - { id: after, note: went on }
";

/// Alters every sentence of an event.
fn reword(event: &mut Value) {
    for key in ["reason", "message", "expects", "summary", "text"] {
        // the text of an answer is what a person typed
        if let Some(sentence) = event[key].as_str()
            && event["event"] != "answered"
        {
            event[key] = format!("in other words, {}", sentence.to_uppercase()).into();
        }
    }
    if let Some(units) = event.get_mut("units").and_then(Value::as_array_mut) {
        units.iter_mut().for_each(reword);
    }
}

/// Makes an event what a version without codes and keys wrote.
fn untype(event: &mut Value) {
    let typed = event["event"] == "noted" || event["event"] == "asked" || event["outcome"] == "skipped";
    let fields = event.as_object_mut().expect("an event");
    fields.retain(|key, _| !(typed && ["code", "question_key", "host", "lines"].contains(&key.as_str())));
}

/// The latest run on another machine, cut off after its last event of a kind, with its events edited.
fn moved(run: &LocalRun, last: &str, edit: impl FnOnce(&mut Vec<Value>)) -> LocalRun {
    let _ = fs::remove_file(run.path("export"));
    run.ends(0, "runs --export @1 export");
    let export = run.read("export");
    let (title, rest) = export.split_once('\n').expect("a title");
    let mut title: Value = serde_json::from_str(title).expect("JSON");
    let count: usize = serde_json::from_value(title["events"].clone()).expect("a number");
    let mut lines: Vec<&str> = rest.splitn(count + 1, '\n').collect();
    let files = lines.pop().expect("the files");
    let mut events: Vec<Value> = lines.iter().map(|line| serde_json::from_str(line).expect("JSON")).collect();
    events.truncate(events.iter().rposition(|event| event["event"] == last).expect("such an event") + 1);
    edit(&mut events);
    let rows: Vec<String> = events.iter().map(Value::to_string).collect();
    let start = ChainHead::start(&RunId::parse(title["run"].as_str().expect("a run")).expect("an ID"));
    title["head"] = json!(rows.iter().fold(start, |head, row| head.next(row)).digest);
    title["events"] = rows.len().into();
    let other = LocalRun::with("");
    other.write("import", &format!("{title}\n{}\n{files}", rows.join("\n")));
    other.ends(0, "runs --import import");
    other
}

fn confirm(run: &LocalRun, answer: &str) -> String {
    let plan = run.ends(0, "plan book.yaml -i inventory.yaml --output json").out;
    let plan: Value = serde_json::from_str(&plan).expect("JSON");
    format!("--confirm {answer}@{}", plan["plan"].as_str().expect("a digest"))
}

fn answered() -> LocalRun {
    let run = LocalRun::with(QUESTIONS);
    run.ends(1, &format!("{RUN} {} {}", confirm(&run, "continue"), confirm(&run, "sure")));
    run
}

#[test]
fn answers_count_after_resume() {
    for edit in [reword, untype] {
        let run = moved(&answered(), "answered", |events| events.iter_mut().for_each(edit));
        run.ends(1, "resume").is(1, "went on");
        assert_eq!(events(&run.report(), "asked").len(), 2);
    }
}

#[test]
fn other_question_is_asked_again() {
    let other_values = |event: &mut Value| event["question_key"]["values"] = json!(Digest::of("other hosts"));
    let other_batch = |event: &mut Value| event["question_key"]["pass"] = json!([1]);
    let other_old_wording = |event: &mut Value| {
        untype(event);
        reword(event);
    };
    for edit in [other_values, other_batch, other_old_wording] {
        let run = moved(&answered(), "answered", |events| {
            edit(events.iter_mut().rfind(|event| event["event"] == "asked").expect("a question"));
        });
        run.refloat(&["resume"]);
        let report = run.report();
        assert_eq!((events(&report, "asked").len(), events(&report, "noted").len()), (3, 0));
    }
}

/// Runs to the last step, with `continue` for a failure, and resumes from there without a person.
fn asked_after_resume(steps: &str) -> usize {
    let run = LocalRun::with(steps);
    run.refloat(&format!("{RUN} {}", confirm(&run, "continue")).split(' ').collect::<Vec<_>>());
    let run = moved(&run, "noted", |_| {});
    assert_eq!(events(&run.report(), "asked").len(), 1);
    run.refloat(&["resume"]);
    events(&run.report(), "asked").len()
}

#[test]
fn failed_guard_is_asked_again() {
    let steps = "
  - { id: bad, hosts: a, on_failure: ask, require: [ { command: 'false' } ] }
  - { id: after, note: went on }
";
    assert_eq!(asked_after_resume(steps), 2);
}

#[test]
fn answer_for_step_is_not_for_runbook() {
    let steps = "
  - { id: bad, hosts: a, on_failure: ask, run: exit 1 }
  - { id: after, note: went on }
on_failure: ask
";
    assert_eq!(asked_after_resume(steps), 2);
}

#[test]
fn skip_by_operator_is_reported() {
    for edit in [reword, untype] {
        let run = LocalRun::with("\n  - { id: bad, hosts: a, run: exit 1 }\n");
        run.ends(1, RUN);
        run.ends(0, "resume --skip bad --reason obsolete");
        let run = moved(&run, "step_closed", |events| events.iter_mut().for_each(edit));
        run.ends(0, "resume").is(0, "every other step is done");
        assert_eq!(events(&run.report(), "step_closed").last().expect("a step")["code"], "by-operator");
    }
}

#[test]
fn votes_count_after_resume() {
    let run = LocalRun::with("\n  - { id: sure, confirm: { message: Sure?, type: sure, approvers: 1 } }\n");
    let going = run.spawn("run", &mut run.line(&format!("{RUN} {}", confirm(&run, "sure"))));
    going.says("out", "refloat approve");
    drop(going);
    let run = moved(&run, "approval_asked", |events| {
        let asked = events.last().expect("an event").clone();
        events.iter_mut().for_each(reword);
        events.push(json!({
            "seq": events.len() + 1, "at": asked["at"], "event": "voted", "step": "sure", "by": "april",
            "question": asked["question"], "approved": true, "reason": "I read it",
        }));
    });
    run.spawn("resume", &mut run.line("resume")).end().is(0, "every step is done");
}

#[test]
fn old_sentences_get_codes() {
    let note = |by: Option<&str>, text: &str| json!({ "event": "noted", "step": null, "by": by, "text": text });
    let skip = |reason: &str| json!({ "event": "step_closed", "step": "s", "phase": "apply", "outcome": "skipped", "reason": reason });
    let cancel = "another process asked to cancel: no new step starts";
    let resumed = |reason: &str| json!({ "event": "run_resumed", "operator": "ada", "controller": "c", "version": "0.1.0", "verb": "resume", "reason": reason });
    let mut typed = note(Some("ada"), cancel);
    typed["code"] = "plain".into();
    for (mut old, added) in [
        (note(Some("ada"), cancel), json!({ "code": "cancel-requested" })),
        (note(None, cancel), json!({ "code": "plain" })),
        (typed, json!({})),
        (note(Some("the drill"), "the drill was not as expected: x"), json!({ "code": "drill-failed" })),
        (note(None, "taken over from run r1: a, b"), json!({ "code": "taken-over", "run": "r1" })),
        (note(Some("ada"), "taken over from run r1: a"), json!({ "code": "plain" })),
        (
            note(None, "left out, b: ssh: refused"),
            json!({ "code": "host-skipped", "host": "b", "reason": "ssh: refused" }),
        ),
        (note(None, "a: last lines of the log:\nx\ny"), json!({ "code": "log-tail", "host": "a", "lines": "x\ny" })),
        (note(None, "a: the last lines of the log:\nx"), json!({ "code": "log-tail", "host": "a", "lines": "x" })),
        (skip("`when` is false"), json!({ "code": "when-false" })),
        (skip("no such hosts, or `when` is false for all"), json!({ "code": "no-hosts" })),
        (skip("no items"), json!({ "code": "no-items" })),
        (skip("unreachable: b"), json!({ "code": "unreachable" })),
        (skip("the run began at `x`"), json!({ "code": "before-start" })),
        (skip("skipped by ada: obsolete"), json!({ "code": "by-operator" })),
        (skip("undo: none. "), json!({ "code": "no-undo" })),
        (resumed("the server resumed job j1 after an interruption"), json!({ "job": "job j1" })),
        (resumed("job j1"), json!({ "job": "job j1" })),
        (resumed("the disk is back"), json!({})),
        (skip("who knows"), json!({ "code": "other" })),
    ] {
        let mut event: EventKind = serde_json::from_value(old.clone()).expect("an event");
        legacy::upgrade(&mut event);
        old.as_object_mut().expect("an event").extend(added.as_object().expect("fields").clone());
        assert_eq!(json!(event), old);
    }
}

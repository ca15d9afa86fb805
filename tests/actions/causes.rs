//! `causes`: each code gets the message of its first entry that holds.

use serde_json::{Value, json};

use crate::support::local_run::LocalRun;

/// A run with a step `why` of these entries. `outputs.see.n` is 3, and `outputs.see.lost` is unknown.
fn with(entries: &str) -> LocalRun {
    let env = LocalRun::with(&format!(
        "
  - id: see
    hosts: a
    on_failure: continue
    gather: {{ n: {{ command: echo 3, parse: int }}, lost: {{ raft_log: /proc/uptime, value: result.index }} }}
  - {{ id: why, hosts: a, causes: [ {entries} ] }}
outputs: {{ why: outputs.why }}
"
    ));
    env.write("book.yaml", &env.read("book.yaml").replace("risk: reversible", "risk: read-only"));
    env
}

const RUN: &str = "run book.yaml -i inventory.yaml";

fn found(entries: &str) -> Value {
    let env = with(entries);
    env.ends(0, RUN);
    env.report()["outputs"]["why"].take()
}

#[test]
fn the_first_entry_of_a_code_that_holds_counts() {
    let entries = "
      { code: many, when: outputs.see.n > 5, message: Far too many. },
      { code: many, when: [ outputs.see.n > 1, outputs.see.n < 5 ], message: '{{outputs.see.n}} are too many.' },
      { code: many, when: outputs.see.n > 0, message: Some. },
      { code: none, when: [ outputs.see.n > 1, outputs.see.n == 0 ], message: '{{outputs.see.lost}}' }";
    assert_eq!(found(entries), json!({ "many": "3 are too many.", "none": "" }));
}

#[test]
fn an_unknown_condition_claims_nothing() {
    let why = found(
        "{ code: open, when: outputs.see.lost > 1, message: Behind. },
      { code: ruled_out, when: [ outputs.see.lost > 1, outputs.see.n == 0 ], message: Behind. }",
    );
    assert_eq!(why["ruled_out"], "");
    assert!(why["open"].to_string().contains("unknown"), "{why}");
}

#[test]
fn a_condition_that_is_no_truth_names_its_cause() {
    let env = with("{ code: many, when: outputs.see.n, message: Many. }");
    env.ends(4, RUN).is(4, "cause `many`: `outputs.see.n` is a");
}

#[test]
fn wrong_entries_say_what_to_write() {
    for (entry, words) in [
        ("{ code: disk-full, when: 1 < 2, message: Full. }", "disk_full"),
        ("{ code: full, message: Full. }", "missing key `when`"),
        ("{ code: full, when: 1 < 2, mesage: Full. }", "did you mean `message`"),
        ("{ code: full, when: outputs.see.m > 1, message: Full. }", "`m`"),
        ("{ code: full, when: 1 < 2, message: '{{outputs.sea.n}}' }", "did you mean `see`"),
    ] {
        with(entry).ends(3, "validate book.yaml").is(3, words);
    }
    let env = with("{ code: full, when: 1 < 2, message: Full. }");
    env.write("book.yaml", &env.read("book.yaml").replace("why: outputs.why", "why: outputs.why.ful"));
    env.ends(3, "validate book.yaml").is(3, "did you mean `full`");
}

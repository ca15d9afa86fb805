//! The drills of this project. `make drills` runs all; these tests also look at what a drill leaves behind.

use std::fs;

use serde_json::json;

use super::{Range, words};
use crate::support::lab::consul;

const FILE: &str = "quorum-loss.drill.yaml";

/// The runbooks of this project, below the folder of a range.
fn texts(range: &Range) {
    crate::support::copy_runbooks(&range.path("texts"));
}

#[test]
#[ignore = "needs a lab"]
fn drill_leaves_no_lab_and_no_duty() {
    if !consul() {
        return;
    }
    let range = Range::new();
    texts(&range);
    let (said, seen) = range.drill(&format!("runbooks/consul/tests/{FILE}"), "main");
    assert_eq!((said.code, &seen["unmet"]), (Some(0), &json!([])), "{}", said.err);
    // nothing is owed to hosts that are gone
    let duties = range.refloat(&["runs", "--duties", "--output", "json"]);
    assert_eq!(duties.out.trim(), "[]", "{duties:?}");
}

/// What fencing is for: without it, the lost majority elects a leader of its own when it returns.
#[test]
#[ignore = "needs a lab"]
fn without_fencing_there_are_two_leaders_and_the_drill_is_red() {
    if !consul() {
        return;
    }
    let range = Range::new();
    texts(&range);
    let path = range.path("texts/runbooks/raft/parts/fence-reachable.part.yaml");
    let text = fs::read_to_string(&path).expect("a text");
    let (before, after) = text.split_once("  - id: fence-now\n").expect("the step that fences");
    fs::write(&path, format!("{before}  - id: fence-now\n    when: empty(run.id)\n{after}")).expect("a file");
    let drill = range.path("texts/runbooks/consul/tests").join(FILE);
    let text = fs::read_to_string(&drill).expect("a text");
    // what is expected of the fencing itself would be a wrong text now
    let lines = text.lines().map(|line| if line.contains("expect: {") { "" } else { line });
    fs::write(&drill, lines.filter(|line| !line.starts_with("expect: ")).collect::<Vec<_>>().join("\n"))
        .expect("a file");
    let (said, seen) =
        range.drill(&format!("runbooks/consul/tests/{FILE}"), "a fenced majority that returns elects no leader");
    assert_eq!((said.code, &seen["verdict"]), (Some(1), &json!("recovered")), "{said:?}");
    // a check cannot tell: its lost servers are only imagined, and a guard that wants them down holds only in an outage
    let unmet = words(&seen["unmet"]);
    let [after] = &unmet[..] else { panic!("{unmet:#?}") };
    assert!(after.starts_with("verify: step `no-second-leader`") && after.contains("8300"), "{after}");
}

//! Small drills on hosts without services, covering every fault timing and every expectation.

use std::io::{BufRead as _, BufReader};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;

use super::{Range, words};
use crate::support::lab::{consul, namespaces};
use crate::support::{CommandOutput, TestEnv, until};

const RUNBOOK: &str = "
runbook: test/mend
title: Mend what is broken
risk: reversible
lock: mend
params: { web: { type: hosts, of: fleet } }
steps:
  - id: broken
    hosts: web
    symptom:
      - { path: /var/lib/broken, message: nothing is broken }
  - id: agree
    confirm: { message: Shall it be mended?, type: mend, approvers: 1 }
  - id: mend
    hosts: web
    sudo: true
    run: { command: rm /var/lib/broken, provides: [ /var/lib/late ] }
  - id: late
    hosts: web
    require: { path: /var/lib/late }
  - id: not-wanted
    when: eq 1 2
    hosts: web
    run: touch /var/lib/never
";

const DRILL: &str = "
drill: test/mend
title: Something is broken
runbook: test/mend
params: { web: \"web-[1:2]\" }
answers: { agree: mend }
approvals: { agree: { bob: approve } }
lab: { kit: bare, hosts: { \"web-[1:2]\": { groups: [ fleet ] } } }
setup:
  - id: data
    hosts: web
    sudo: true
    run: echo kept >/var/lib/data
faults:
  - &broken { run: { hosts: web, command: touch /var/lib/broken } }
  - { before: late, run: { hosts: web, command: touch /var/lib/late } }
  - { after: late, run: { hosts: web-1, command: echo -n x >/var/lib/after } }
verify:
  - id: whole
    hosts: web
    gather: { data: { read: /var/lib/data } }
expect:
  outcome: ok
  within: 5m
  changed: [ mend ]
  skipped: [ not-wanted ]
  undone: []
  duties: []
  files: { web-1: { /var/lib/after: x, /var/lib/broken: null }, web-2: { /var/lib/after: null } }
variants:
  - name: nothing is broken
    faults: []
    expect: { outcome: refused, step: broken, message: nothing is broken, unchanged: [ web-1, web-2 ] }
  - name: nobody agrees
    answers: { agree: no thanks }
    faults: [ *broken ]
    expect: { outcome: refused, step: agree }
  - name: all is otherwise
    faults: [ { before: late, power_off: web-1 } ]
    expect:
      outcome: failed
      step: late
      message: too late
      changed: [ mend ]
      skipped: [ broken ]
      duties: [ web-2/mend ]
      files: { web-2: { /var/lib/data: lost } }
  - name: a fault that cannot be
    faults: [ *broken, { before: mend, run: { hosts: web-2, command: echo not so >&2; exit 1 } } ]
  - name: it cannot be set up
    setup: [ { id: no-way, hosts: web-2, run: exit 3 } ]
  - name: a fault takes a while
    faults: [ { run: { hosts: web-1, command: sleep 3600, timeout: 2h } } ]
  - name: hosts move
    faults:
      - *broken
      - new_address: { hosts: web }
      - reboot: web-1
      - wait: 10ms
      - wait: { hosts: web, until: grep 10.66.1.12 /etc/hosts }
      - { before: late, run: { hosts: web, command: touch /var/lib/late } }
      - { after: late, new_address: { hosts: web-2, address: 10.66.7.7 } }
    expect: { outcome: symptom-remains, changed: [ mend ] }   # the run cannot ask web-2 again; verify can
  - name: it takes a while
    setup:
      - id: never
        hosts: web-1
        wait: { within: 1h, until: { path: /never } }
";

fn range() -> Range {
    let range = Range::new();
    range.write("test/mend.yaml", RUNBOOK);
    range.write("test/mend.drill.yaml", DRILL);
    range
}

#[test]
#[ignore = "needs a lab"]
fn a_drill_breaks_a_lab_and_tells_how_it_was_mended() {
    if !namespaces() {
        return;
    }
    let range = range();
    let valid = range.refloat(&["validate", "test"]);
    assert_eq!(valid.code, Some(0), "{valid:?}");
    let (said, seen) = range.drill("test/mend.drill.yaml", "main");
    assert_eq!(said.code, Some(0), "{said:?}");
    assert_eq!((&seen["as_expected"], &seen["recovered"], &seen["unmet"]), (&json!(true), &json!(true), &json!([])));
    let phases: Vec<_> = seen["phases"].as_array().unwrap().iter().map(|phase| &phase[0]).collect();
    assert_eq!(phases, ["lab", "setup", "check", "break", "check", "recover", "verify"]);
    let kept = |host: &str| json!({ "host": host, "outputs": { "data": "kept" } });
    assert_eq!(seen["after"]["whole"], json!([kept("web-1"), kept("web-2")]));
    assert!(seen["recovery_seconds"].as_f64().unwrap() > 0.0);
    let steps: Vec<_> = seen["steps"].as_array().unwrap().iter().map(|step| &step["step"]).collect();
    assert_eq!(steps, ["broken", "agree", "mend", "late", "not-wanted"]);
    assert_eq!(seen["events"].as_array().unwrap().last().unwrap()["event"], "run_closed");
    assert!(said.err.contains("test/mend: recovered in"), "{said:?}");

    // the run is one like any other, and its time is kept
    let report = range.refloat(&["report", seen["run"].as_str().unwrap()]);
    assert!(report.code == Some(0) && report.out.contains("drill test/mend"), "{report:?}");
    let page = range.refloat(&["report", "--format", "html"]).out;
    for wanted in ["Drill of test/mend", "<dt>Recovery time<", "approved by bob", "<code>web-1, web-2<"] {
        assert!(page.contains(wanted) && !page.contains("Warning"), "{wanted}: {page}");
    }
    let again = range.refloat(&["drill", "test/mend.drill.yaml", "--variant", "main", "-q", "-n", "2"]);
    assert_eq!(again.code, Some(0), "{again:?}");
    range.nothing_is_left();
    assert!(again.out.contains("of 3\n"), "{again:?}");
    let history = range.refloat(&["drill", "--history", "--format", "markdown"]);
    assert!(history.out.contains("| test/mend | ") && history.out.contains(" | 3 of 3 |"), "{history:?}");
}

#[test]
#[ignore = "needs a lab"]
fn a_refusal_can_be_what_is_expected() {
    if !namespaces() {
        return;
    }
    let range = range();
    for variant in ["nothing is broken", "nobody agrees"] {
        let (said, seen) = range.drill("test/mend.drill.yaml", variant);
        assert_eq!((said.code, &seen["unmet"]), (Some(0), &json!([])), "{said:?}");
        assert_eq!((&seen["as_expected"], &seen["recovered"]), (&json!(true), &json!(false)));
    }
}

#[test]
#[ignore = "needs a lab"]
fn a_lab_that_is_kept_can_be_used_as_the_drill_says() {
    if !namespaces() {
        return;
    }
    let range = range();
    let said = range.refloat(&["drill", "test/mend.drill.yaml", "--variant", "nothing is broken", "--keep"]);
    let run = |line: &str| {
        let line = line.replace(" -- refloat ", &format!(" -- {} ", TestEnv::bin()));
        let words = shlex::split(&line).expect("a command line");
        range.refloat(&words.iter().map(String::as_str).collect::<Vec<_>>())
    };
    let ended: Vec<CommandOutput> =
        said.out.lines().filter_map(|line| line.strip_prefix("  refloat ")).map(run).collect();
    range.nothing_is_left();
    assert!(said.out.contains("  the outage is absent, so a run would be refused\n"), "{said:?}");
    assert_eq!(ended.iter().map(|said| said.code).collect::<Vec<_>>(), [Some(0); 4], "{ended:?}");
    assert!(ended[1].out.contains("web-2") && ended[1].out.contains("yes, as ops"), "{ended:?}");
}

#[test]
#[ignore = "needs a lab"]
fn what_is_not_as_expected_is_listed_all_at_once_with_what_was_seen() {
    if !namespaces() {
        return;
    }
    let range = range();
    let (said, seen) = range.drill("test/mend.drill.yaml", "all is otherwise");
    assert_eq!((said.code, &seen["as_expected"]), (Some(1), &json!(false)), "{said:?}");
    let unmet = words(&seen["unmet"]);
    let expected = [
        "fault not caused: power-off web-1: the run never reached `late`",
        "expected outcome failed, got refused at broken: nothing is broken",
        "expected the run to end at `late`, but it ended at broken: nothing is broken",
        "expected a reason with `too late`, got: nothing is broken",
        "changed: expected mend, got: none",
        "skipped: expected broken, got: none",
        "duties: expected web-2/mend, got: none",
        "web-2 /var/lib/data: expected \"lost\", found \"kept\\n\"",
    ];
    assert_eq!(unmet.len(), expected.len(), "{unmet:#?}");
    for (unmet, expected) in unmet.iter().zip(expected) {
        assert!(unmet.starts_with(expected), "{unmet}\n{expected}");
        assert!(said.err.contains(unmet), "{said:?}");
    }
    let page = range.refloat(&["report", "--format", "html"]).out;
    assert!(page.contains("Warning: </b>the drill was not as expected: fault not caused"), "{said:?}");
}

#[test]
#[ignore = "needs a lab"]
fn a_drill_that_cannot_be_carried_out_says_why() {
    if !namespaces() {
        return;
    }
    let range = range();
    let (said, seen) = range.drill("test/mend.drill.yaml", "a fault that cannot be");
    assert_eq!(said.code, Some(1), "{said:?}");
    assert!(words(&seen["unmet"]).iter().any(|why| why.starts_with("run web-2") && why.contains("not so")), "{seen:#}");
    // the run was ended before the step that the fault belongs to
    assert_eq!(seen["steps"].as_array().unwrap().last().unwrap()["step"], "agree");
    let (said, seen) = range.drill("test/mend.drill.yaml", "it cannot be set up");
    assert_eq!((said.code, &seen["run"]), (Some(1), &json!(null)), "{said:?}");
    let unmet = words(&seen["unmet"]);
    assert!(unmet.len() == 1 && unmet[0].starts_with("setup: step `no-way`"), "{unmet:?}");
}

#[test]
#[ignore = "needs a lab"]
fn ctrl_c_takes_the_lab_down() {
    if !namespaces() {
        return;
    }
    let range = range();
    let mut child = range.start(&["drill", "test/mend.drill.yaml", "--variant", "it takes a while"]);
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
    let up = lines.find(|line| line.as_ref().is_ok_and(|line| line.trim_start().starts_with("lab ")));
    assert!(up.is_some());
    let pid = Pid::from_raw(child.id().try_into().unwrap()).unwrap();
    kill_process(pid, Signal::INT).unwrap();
    let ended = child.wait().unwrap();
    assert_eq!(ended.code(), Some(130));
    range.nothing_is_left();
    let history = range.refloat(&["drill", "--history", "--output", "json"]);
    assert_eq!(history.out.trim(), "[]", "what was ended by a person says nothing of how long it takes");
}

#[test]
#[ignore = "needs a lab"]
fn killed_drill_removes_its_lab() {
    if !namespaces() {
        return;
    }
    let range = range();
    let mut child = range.start(&["drill", "test/mend.drill.yaml", "--variant", "a fault takes a while"]);
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
    assert!(lines.any(|line| line.is_ok_and(|line| line.contains("break: run web-1"))));
    child.kill().unwrap();
    child.wait().unwrap();
    until("the lab is gone", || std::fs::read_dir(range.path("tmp")).unwrap().next().is_none());
    until("its processes have ended", || range.processes().is_empty());
    range.nothing_is_left();
}

#[test]
#[ignore = "needs a lab"]
fn run_and_verify_follow_new_addresses() {
    if !namespaces() {
        return;
    }
    let (said, seen) = range().drill("test/mend.drill.yaml", "hosts move");
    assert_eq!((said.code, &seen["unmet"]), (Some(0), &json!([])), "{said:?}");
}

/// A drill whose variants run a command on the controller, in the folder of the test.
fn queued(range: &Range, name: &str, variants: &[(&str, &str)]) {
    let runbook = "runbook: queue/do\nrisk: reversible\nparams: { script: { type: string } }\n\
                   steps: [ { id: do, hosts: controller, run: 'sh {{params.script}}', undo: none, why: a test } ]\n";
    range.write("queue/do.yaml", runbook);
    let params = |(variant, command): (&str, &str)| {
        let script = format!("{name}-{variant}.sh");
        range.env.write(&script, &format!("cd {} && {command}", range.path("").display()));
        json!({ "script": range.path(&script) })
    };
    let others: Vec<_> = variants[1..].iter().map(|&one| json!({ "name": one.0, "params": params(one) })).collect();
    let drill = json!({
        "drill": format!("queue/{name}"), "runbook": "queue/do", "lab": { "kit": "bare", "hosts": { "a": {} } },
        "faults": [], "params": params(variants[0]), "variants": others,
    });
    range.write(&format!("queue/{name}.drill.yaml"), &drill.to_string());
}

#[test]
#[ignore = "needs a lab"]
fn drills_of_all_files_run_at_once_and_those_that_passed_can_be_left_out() {
    if !namespaces() {
        return;
    }
    let range = Range::new();
    let meet =
        |own: &str, other: &str| format!("echo >>{own} && timeout 90 sh -c 'until [ -e {other} ]; do sleep 0.1; done'");
    queued(&range, "one", &[("main", &meet("one", "two")), ("fails", "test -e mended")]);
    queued(&range, "two", &[("main", &meet("two", "one"))]);
    let first = range.refloat(&["drill", "queue"]);
    range.nothing_is_left();
    assert_eq!(first.code, Some(1), "{first:?}");
    assert!(first.out.contains("\n2 of 3 drills were as expected"), "{first:?}");
    assert!(first.out.contains("\n  failed: queue/one · fails\n"), "{first:?}");
    let is_landmark = |word: &&str| ["lab", "recover"].contains(word);
    let phases = first.out.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
    assert_eq!(phases.filter(is_landmark).collect::<Vec<_>>(), ["lab", "recover"].repeat(3), "{first:?}");

    range.env.write("mended", "");
    let second = range.refloat(&["drill", "queue", "--skip-passed", "--output", "json"]);
    let document: serde_json::Value = serde_json::from_str(&second.out).expect("JSON");
    let variants: Vec<_> = document["drills"].as_array().unwrap().iter().map(|drill| &drill["variant"]).collect();
    assert!(second.code == Some(0) && variants == ["fails"], "{second:?}");
    range.refloat(&["drill", "queue", "--skip-passed"]).is(0, "All of these drills have passed already.");
    assert_eq!([range.read("one"), range.read("two")], ["\n", "\n"]);
}

#[test]
#[ignore = "needs a lab"]
fn ctrl_c_takes_all_labs_down_and_starts_no_further() {
    if !namespaces() {
        return;
    }
    let range = Range::new();
    let waits = "echo >>begun && sleep 3600";
    queued(&range, "one", &[("main", waits), ("second", waits), ("third", waits)]);
    let mut child = range.start(&["drill", "queue", "--jobs", "2"]);
    let begun = || std::fs::read_to_string(range.path("begun")).unwrap_or_default().len();
    until("two drills run", || begun() == 2);
    kill_process(Pid::from_child(&child), Signal::INT).unwrap();
    assert_eq!(child.wait().unwrap().code(), Some(130));
    range.nothing_is_left();
    assert_eq!(begun(), 2);
}

const STALE: &str = "
drill: test/stale
runbook: test/look
lab: { kit: consul, hosts: { consul-1: { groups: [ consul_servers ] } } }
setup:
  - id: data
    hosts: consul-1
    run: consul kv put drill/new x
faults: [ { stale_data: { hosts: consul-1 } } ]
verify:
  - id: older
    hosts: consul-1
    wait:
      within: 2m
      until: { command: consul kv get drill/new, optional: true, that: contains result.stderr \"No key exists\" }
";

#[test]
#[ignore = "needs a lab"]
fn an_older_copy_of_the_data_is_put_back() {
    if !consul() {
        return;
    }
    let range = Range::new();
    range.write(
        "test/look.yaml",
        "runbook: test/look\nrisk: read-only\nsteps:\n  - id: look\n    note: It is looked at.\n",
    );
    range.write("test/stale.drill.yaml", STALE);
    let (said, seen) = range.drill("test/stale.drill.yaml", "main");
    assert_eq!((said.code, &seen["unmet"]), (Some(0), &json!([])), "{said:?}");
}

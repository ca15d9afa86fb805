//! Waits that follow progress, and `--patience`.

use crate::support::Capture as _;
use crate::support::local_run::LocalRun;
use crate::support::terminal::Terminal;

const RUN: &str = "run book.yaml -i inventory.yaml";

/// A start that a failure would undo, and this wait after it.
fn after_start(wait: &str) -> LocalRun {
    let env = LocalRun::with(&format!(
        "
  - id: all
    hosts: a
    rolling: 1
    on_failure: undo
    steps:
      - {{ id: start, file: {{ path: OUT/runs, content: x }} }}
      - {{ id: loads, {wait} }}
"
    ));
    env.touch("log");
    env
}

fn stalled() -> LocalRun {
    after_start("wait: { within: 1s, progress: { command: echo 7 }, until: { path: OUT/ready } }")
}

/// The limit has room for eight readings, and the work takes ten.
fn outlasts_limit(wait: &str) {
    let advance = "n=$(($(wc -l <OUT/log) + 1)); echo at $n >>OUT/log; echo $n";
    let env = after_start(&wait.replace("LIMIT", &format!("within: 10s, progress: {{ command: '{advance}' }}")));
    env.ends(0, RUN).is(0, "a is making progress: 2");
}

#[test]
fn progress_extends_wait() {
    outlasts_limit("wait: { LIMIT, until: { command: grep -q 10 OUT/log } }");
}

#[test]
fn progress_extends_watch() {
    outlasts_limit("watch: { LIMIT, log: OUT/log, since: start, expect: [ { line: at 10 } ] }");
}

#[test]
fn stall_undoes_nothing() {
    let env = stalled();
    env.ends(1, RUN).is(1, "to keep waiting: refloat resume");
    assert!(env.out("runs"));
    env.touch("ready");
    env.ends(0, "resume");
}

#[test]
fn person_can_keep_waiting() {
    let env = stalled();
    let mut terminal = Terminal::start(&mut env.line(RUN));
    terminal.shows("Keep waiting?");
    env.touch("ready");
    terminal.prompt();
    terminal.types("go");
    assert_eq!(terminal.end().0, Some(0));
}

#[test]
fn forbidden_line_still_undoes() {
    let progress = "progress: { command: 'echo panic >>OUT/log; echo 1' }";
    let env = after_start(&format!(
        "watch: {{ {progress}, log: OUT/log, since: start, expect: [ {{ line: up }} ], never: [ {{ line: panic }} ] }}"
    ));
    env.ends(1, RUN);
    assert!(!env.out("runs"));
}

#[test]
fn patience_stretches_limits_of_same_plan() {
    let env = LocalRun::with(
        "
  - { id: work, hosts: a, timeout: 1s, run: sleep 2, undo: none, why: a test }
  - { id: read, hosts: a, require: { command: sleep 2, timeout: 1s } }
  - { id: wait, hosts: a, wait: { within: 1s, until: { command: 'echo >>OUT/n; [ $(wc -l <OUT/n) = 5 ]' } } }
",
    );
    env.ends(0, "plan book.yaml -i inventory.yaml --out plan.json");
    env.ends(1, "run --plan plan.json");
    env.ends(0, "resume --retry-failed --patience 60");
    env.touch("n");
    env.ends(0, "run --plan plan.json --patience 60");
}

#[test]
fn bad_connect_timeout_is_refused() {
    stalled().line(RUN).env("REFLOAT_CONNECT_TIMEOUT", "soon").capture().is(2, "must be a duration");
}

#[test]
fn finished_host_does_not_extend_wait() {
    let grows = "[ {{host.name}} != a ] || echo >>OUT/log; [ {{host.name}} != a ] && echo 0 || wc -l <OUT/log";
    let until = "[ {{host.name}} = a ] || [ $(wc -l <OUT/log) -gt 40 ]";
    let env = LocalRun::with(&format!(
        "\n  - {{ id: all, hosts: [ a, controller ], wait: {{ within: 2s, progress: {{ command: '{grows}' }}, until: {{ command: '{until}' }} }} }}\n"
    ));
    env.touch("log");
    env.ends(4, RUN).is(4, "after the last progress");
}

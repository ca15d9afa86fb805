//! `parallel_steps`. No test measures time: steps wait for each other, or for the test.

use std::fs;

use regex::Regex;
use rustix::process::Signal;

use super::{Desk, Going, events, until};
use crate::support::terminal::Terminal;

pub(super) const RUN: [&str; 4] = ["run", "book.yaml", "-i", "inventory.yaml"];

/// `AWAIT name` waits for a file, and `LOG word` adds a line to the log. The host `b` is there unless `away` is.
pub(super) fn desk(steps: &str) -> Desk {
    let waits = "until [ ! -d OUT ] || [ -e OUT/$1 ]; do sleep 0.05; done";
    let steps = Regex::new(r"AWAIT ([\w{}.-]+)").expect("a pattern").replace_all(steps, waits);
    let desk = Desk::with(&Regex::new(r"LOG ([\w{}.-]+)").expect("a pattern").replace_all(&steps, "echo $1 >>OUT/log"));
    let (away, home) = (desk.path("out/away"), desk.path("home-b"));
    fs::create_dir(&home).expect("a folder");
    let command =
        format!(r#"[ env, HOME={}, sh, -c, 'test ! -e {} && exec "$@"', b ]"#, home.display(), away.display());
    let hosts = format!("a: {{ connect: {{ via: local }} }}, b: {{ connect: {{ via: exec, command: {command} }} }}");
    fs::write(desk.path("inventory.yaml"), format!("inventory: test\nhosts: {{ {hosts} }}\n")).expect("a file");
    desk
}

pub(super) fn log(desk: &Desk) -> String {
    fs::read_to_string(desk.path("out/log")).unwrap_or_default().trim().replace('\n', " ")
}

/// Waits until the journal has an event of a kind for a step.
fn recorded(desk: &Desk, kind: &str, step: &str) {
    until(step, || events(&desk.report(), kind).iter().any(|event| event["step"] == step));
}

/// Kills the run and resumes it.
fn resumed<'d>(desk: &'d Desk, run: Going<'d>) -> Going<'d> {
    run.signal(Signal::KILL);
    run.end();
    desk.spawn("resume", &mut desk.command(&["resume"]))
}

const MEET: &str = "
  - id: both
    hosts: b
    reach: later
    timeout: 1m
    parallel_steps: true
    steps:
      - { id: one, run: 'touch OUT/one; AWAIT two; AWAIT three; echo 1' }
      - id: inner
        parallel_steps: true
        steps:
          - id: two
            run: touch OUT/two; AWAIT one; AWAIT three; echo up 2 >>OUT/two.log
            watch: { log: OUT/two.log, expect: [ { matches: 'up (?<n>.)' } ] }
          - { id: three, run: 'touch OUT/three; AWAIT one; AWAIT two' }
    always:
      - { id: sum, run: 'LOG {{outputs.one.value}}-{{outputs.two.n}}' }
";

#[test]
fn steps_on_one_host_wait_for_each_other_and_later_steps_read_their_outputs() {
    let desk = desk(MEET);
    desk.touch("two.log");
    desk.refloat(&RUN).is(0, "every step is done");
    assert_eq!(log(&desk), "1-2");
}

#[test]
fn they_overlap_in_a_duty_too() {
    let desk = desk(MEET);
    desk.touch("two.log");
    desk.touch("away");
    desk.refloat(&RUN).is(0, "when the host is back: b/both");
    fs::remove_file(desk.path("out/away")).expect("a file");
    desk.refloat(&["duty", &desk.id()]).is(0, "b/both: done");
    assert_eq!(log(&desk), "1-2");
}

const FAILS: &str = "
  - id: both
    hosts: a
    parallel_steps: true
    on_failure: undo
    steps:
      - id: slow
        on_failure: continue
        steps:
          - { id: first, run: 'LOG first', undo: [ { run: 'LOG unfirst' } ] }
          - { id: waits, run: 'touch OUT/started; AWAIT go; LOG waited', undo: [ { run: 'LOG unwaited' } ] }
          - { id: next, run: 'LOG next', undo: [ { run: 'LOG unnext' } ] }
        always: [ { id: tidy, run: 'LOG tidy; touch OUT/tidy' } ]
      - id: other
        steps:
          - { id: later, wait: { until: { path: OUT/started, that: result.exists }, within: 1m, every: 100ms } }
          - { id: bad, run: 'LOG bad; test -e OUT/mended', undo: [ { run: 'LOG unbad' } ] }
        always: [ { id: lingers, run: 'AWAIT tidy' } ]
";

const UNDONE: &str = "first bad waited tidy unbad unwaited unfirst";

#[test]
fn a_failure_lets_running_steps_end_starts_nothing_new_and_then_undoes_newest_first() {
    let desk = desk(FAILS);
    let run = desk.run();
    recorded(&desk, "step_opened", "both/other/lingers");
    desk.touch("go");
    run.end().is(1, "stopped, since `both/other/bad` did not succeed");
    assert_eq!(log(&desk), UNDONE);
    assert_eq!(desk.report()["not_started"][0]["step"], "both/slow/next");

    desk.touch("mended");
    desk.refloat(&["resume", &desk.id(), "--retry-failed"]).is(0, "every step is done");
    let again = log(&desk).replace(UNDONE, "").replace(" bad", "");
    assert_eq!(again, " first waited next tidy");
}

#[test]
fn a_resume_takes_up_what_ran_beside_a_failure_and_starts_nothing_new() {
    // killed while the slow step runs, and when it is over
    for (steps, last) in [(FAILS.to_owned(), "other/lingers"), (FAILS.replace("AWAIT tidy", "AWAIT end"), "slow/tidy")]
    {
        let desk = desk(&steps);
        let run = desk.run();
        recorded(&desk, "step_opened", "both/other/lingers");
        if last == "slow/tidy" {
            desk.touch("go");
        }
        recorded(&desk, "step_opened", &format!("both/{last}"));
        let run = resumed(&desk, run);
        desk.touch("go");
        desk.touch("end");
        run.end().is(1, "both/other/bad");
        assert_eq!(log(&desk), UNDONE, "{last}");
    }
}

#[test]
fn a_failure_ends_items_batches_waves_and_retries() {
    for (keys, exit) in [
        ("for_each: 'split \"x y\" \" \"'", 0),
        ("hosts: 'a:b', rolling: { batches: 1, pause: 1h }", 0),
        ("hosts: 'a:b', parallel: 1", 0),
        ("retry: { attempts: 3, delay: 10ms }", 7),
    ] {
        let desk = desk(&format!(
            "
  - id: both
    hosts: a
    parallel_steps: true
    steps:
      - {{ id: bad, run: 'AWAIT started; exit 3' }}
      - {{ id: many, {keys}, run: {{ command: 'LOG once; touch OUT/started; AWAIT go; exit {exit}', idempotent: true }} }}
"
        ));
        let run = desk.run();
        recorded(&desk, "step_closed", "both/bad");
        desk.touch("go");
        run.end().is(1, if exit == 0 { "a: exit 3" } else { "; `both/many`: a: exit 7" });
        assert_eq!(log(&desk), "once", "{keys}");
    }
}

#[test]
fn a_failure_that_a_branch_continues_over_stops_no_other() {
    let desk = desk(
        "
  - id: both
    hosts: a
    parallel_steps: true
    steps:
      - { id: bears, on_failure: continue, steps: [ { id: bad, run: exit 3 } ] }
      - { id: slow, steps: [ { id: waits, run: 'touch OUT/started; AWAIT go' }, { id: next, run: 'LOG next' } ] }
",
    );
    let run = desk.run();
    recorded(&desk, "step_closed", "both/bears");
    desk.touch("go");
    run.end().is(1, "every step was tried");
    assert_eq!(log(&desk), "next");
}

#[test]
fn a_host_that_fails_in_one_branch_leaves_all_of_them() {
    for killed in [false, true] {
        let desk = desk(
            "
  - id: both
    hosts: a:b
    tolerate: 1
    parallel_steps: true
    steps:
      - { id: bad, run: 'AWAIT started; test {{host.name}} = a' }
      - id: slow
        steps:
          - { id: waits, run: 'touch OUT/started; AWAIT go' }
          - { id: next, run: 'LOG next-{{host.name}}' }
        always: [ { id: tidy, run: 'LOG tidy' } ]
",
        );
        let run = desk.run();
        recorded(&desk, "step_closed", "both/bad");
        let run = if killed { resumed(&desk, run) } else { run };
        desk.touch("go");
        run.end().is(0, "left behind: b");
        assert_eq!(log(&desk), "next-a tidy tidy");
    }
}

#[test]
fn a_host_that_is_retried_gets_the_steps_that_it_missed_in_other_branches() {
    let desk = desk(
        "
  - id: both
    hosts: a:b
    rolling: 1
    parallel_steps: true
    steps:
      - { id: bad, run: 'AWAIT started; test -e OUT/mended' }
      - id: slow
        steps:
          - { id: waits, run: 'touch OUT/started; AWAIT go; LOG waited-{{host.name}}' }
          - { id: next, run: 'LOG next-{{host.name}}' }
",
    );
    let run = desk.run();
    recorded(&desk, "step_closed", "both/bad");
    desk.touch("go");
    run.end().is(1, "1 host failed");
    assert_eq!(log(&desk), "waited-a");
    desk.touch("mended");
    desk.refloat(&["resume", &desk.id(), "--retry-failed"]).is(0, "every step is done");
    assert_eq!(log(&desk), "waited-a next-a waited-b next-b");
}

const TWO: &str = "
  - id: both
    hosts: a
    parallel_steps: true
    steps:
      - { id: one, run: 'touch OUT/one; AWAIT go; LOG ended' }
      - id: slow
        steps:
          - { id: two, run: 'AWAIT one; touch OUT/started; AWAIT go; LOG ended' }
          - { id: next, run: 'LOG next' }
";

#[test]
fn a_cancel_lets_all_running_steps_end_and_a_resume_does_the_rest() {
    let desk = desk(TWO);
    let run = desk.run();
    desk.refloat(&["cancel", &desk.id()]).is(0, "no new step starts");
    desk.touch("go");
    run.end().is(130, "cancelled");
    assert_eq!(log(&desk), "ended ended");
    desk.refloat(&["resume", &desk.id()]).is(0, "every step is done");
    assert_eq!(log(&desk), "ended ended next");
}

#[test]
fn cancel_now_stops_all_of_them() {
    let desk = desk(TWO);
    let run = desk.run();
    desk.refloat(&["cancel", "--now", &desk.id()]).is(0, "");
    run.end().is(130, "`both/slow/two`: a: cancelled");
    assert_eq!(log(&desk), "");
}

#[test]
fn what_a_later_step_lacks_refuses_every_branch() {
    let desk = desk(
        "
  - id: both
    hosts: a
    parallel_steps: true
    steps:
      - { id: one, file: { path: OUT/one, content: x } }
      - { id: two, file: { path: OUT/two, content: x } }
  - { id: lacks, hosts: b, file: { path: OUT/no/such/folder, content: x } }
",
    );
    desk.refloat(&RUN).is(4, "not ready");
    assert!(!desk.out("one") && !desk.out("two"));
}

#[test]
fn the_live_screen_names_each_running_step() {
    let desk = desk(TWO);
    let words = [&["TERM=xterm", env!("CARGO_BIN_EXE_refloat")], &RUN[..]].concat();
    let mut run = Terminal::start(&mut desk.program("env", &words));
    run.shows("running   one");
    run.shows("running   two");
    desk.touch("go");
    assert_eq!(run.end().0, Some(0));
}

#[test]
fn step_by_step_they_run_one_after_the_other() {
    let desk = desk(TWO);
    desk.touch("go");
    let mut run = Terminal::start(&mut desk.command(&[&RUN[..], &["--step"]].concat()));
    for (before, word) in [("", "go"), ("ended", "skip"), ("ended", "go")] {
        run.shows("Type go, skip or stop: ");
        assert_eq!(log(&desk), before);
        run.types(word);
    }
    assert_eq!(run.end().0, Some(0));
    assert_eq!(log(&desk), "ended next");
}

#[test]
fn the_other_verbs_know_it() {
    let desk = desk(TWO);
    let verb = |verb: &str, more: &[&str]| desk.refloat(&[&[verb], &RUN[1..], more].concat());
    verb("show", &[]).is(0, "Its steps run at the same time.");
    verb("plan", &[]).is(0, "its steps run at the same time");
    verb("check", &[]).is(0, "ready");
    verb("run", &["--from", "two"]).is(4, "which runs its steps at the same time; start at `both`");
    assert!(!desk.out("one"));
}

#[test]
fn they_overlap_on_simulated_hosts() {
    let desk = desk(
        "
  - id: both
    hosts: a
    parallel_steps: true
    steps:
      - { id: waits, wait: { until: { path: /ready, that: result.exists }, within: 1m } }
      - { id: writes, file: { path: /ready, content: x } }
",
    );
    fs::create_dir_all(desk.path("runbooks/test")).expect("a folder");
    fs::rename(desk.path("book.yaml"), desk.path("runbooks/test/talk.yaml")).expect("a file");
    let test = "test: test/talk\ninventory: { a: {} }\ncases: [ { name: meet, expect: { changed: [ writes ] } } ]\n";
    fs::write(desk.path("runbooks/test/talk.test.yaml"), test).expect("a file");
    desk.refloat(&["test", "runbooks/test/talk.test.yaml"]).is(0, "meet");
}

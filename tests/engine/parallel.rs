//! `parallel_steps`. No test measures time: steps wait for each other, or for the test.

use std::fs;

use regex::Regex;
use rustix::process::Signal;

use crate::support::local_run::{Going, LocalRun, events};
use crate::support::terminal::Terminal;
use crate::support::until;

pub const RUN: [&str; 4] = ["run", "book.yaml", "-i", "inventory.yaml"];

/// `AWAIT name` waits for a file, and `LOG word` adds a line to the log. The host `b` is there unless `away` is.
pub fn env(steps: &str) -> LocalRun {
    let waits = "until [ ! -d OUT ] || [ -e OUT/$1 ]; do sleep 0.05; done";
    let steps = Regex::new(r"AWAIT ([\w{}.-]+)").expect("a pattern").replace_all(steps, waits);
    let env =
        LocalRun::with(&Regex::new(r"LOG ([\w{}.-]+)").expect("a pattern").replace_all(&steps, "echo $1 >>OUT/log"));
    let away = env.path("out/away");
    let home = env.path("home-b");
    fs::create_dir(&home).expect("a folder");
    let command =
        format!(r#"[ env, HOME={}, sh, -c, 'test ! -e {} && exec "$@"', b ]"#, home.display(), away.display());
    let hosts = format!("a: {{ connect: {{ via: local }} }}, b: {{ connect: {{ via: exec, command: {command} }} }}");
    fs::write(env.path("inventory.yaml"), format!("inventory: test\nhosts: {{ {hosts} }}\n")).expect("a file");
    env
}

pub fn log(env: &LocalRun) -> String {
    fs::read_to_string(env.path("out/log")).unwrap_or_default().trim().replace('\n', " ")
}

/// Waits until the journal has an event of a kind for a step.
fn recorded(env: &LocalRun, kind: &str, step: &str) {
    until(step, || events(&env.report(), kind).iter().any(|event| event["step"] == step));
}

/// Kills the run and resumes it.
fn resumed<'d>(env: &'d LocalRun, run: Going<'d>) -> Going<'d> {
    run.signal(Signal::KILL);
    run.end();
    env.spawn("resume", &mut env.command(&["resume"]))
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
    let env = env(MEET);
    env.touch("two.log");
    env.refloat(&RUN).is(0, "every step is done");
    assert_eq!(log(&env), "1-2");
}

#[test]
fn they_overlap_in_a_duty_too() {
    let env = env(MEET);
    env.touch("two.log");
    env.touch("away");
    env.refloat(&RUN).is(0, "when the host is back: b/both");
    fs::remove_file(env.path("out/away")).expect("a file");
    env.refloat(&["duty", &env.id()]).is(0, "b/both: done");
    assert_eq!(log(&env), "1-2");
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
    let env = env(FAILS);
    let run = env.run();
    recorded(&env, "step_opened", "both/other/lingers");
    env.touch("go");
    run.end().is(1, "stopped, since `both/other/bad` did not succeed");
    assert_eq!(log(&env), UNDONE);
    assert_eq!(env.report()["not_started"][0]["step"], "both/slow/next");

    env.touch("mended");
    env.refloat(&["resume", &env.id(), "--retry-failed"]).is(0, "every step is done");
    let again = log(&env).replace(UNDONE, "").replace(" bad", "");
    assert_eq!(again, " first waited next tidy");
}

#[test]
fn a_resume_takes_up_what_ran_beside_a_failure_and_starts_nothing_new() {
    // killed while the slow step runs, and when it is over
    for (steps, last) in [(FAILS.to_owned(), "other/lingers"), (FAILS.replace("AWAIT tidy", "AWAIT end"), "slow/tidy")]
    {
        let env = env(&steps);
        let run = env.run();
        recorded(&env, "step_opened", "both/other/lingers");
        if last == "slow/tidy" {
            env.touch("go");
        }
        recorded(&env, "step_opened", &format!("both/{last}"));
        let run = resumed(&env, run);
        env.touch("go");
        env.touch("end");
        run.end().is(1, "both/other/bad");
        assert_eq!(log(&env), UNDONE, "{last}");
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
        let env = env(&format!(
            "
  - id: both
    hosts: a
    parallel_steps: true
    steps:
      - {{ id: bad, run: 'AWAIT started; exit 3' }}
      - {{ id: many, {keys}, run: {{ command: 'LOG once; touch OUT/started; AWAIT go; exit {exit}', idempotent: true }} }}
"
        ));
        let run = env.run();
        recorded(&env, "step_closed", "both/bad");
        env.touch("go");
        run.end().is(1, if exit == 0 { "a: exit 3" } else { "; `both/many`: a: exit 7" });
        assert_eq!(log(&env), "once", "{keys}");
    }
}

#[test]
fn a_failure_that_a_branch_continues_over_stops_no_other() {
    let env = env("
  - id: both
    hosts: a
    parallel_steps: true
    steps:
      - { id: bears, on_failure: continue, steps: [ { id: bad, run: exit 3 } ] }
      - { id: slow, steps: [ { id: waits, run: 'touch OUT/started; AWAIT go' }, { id: next, run: 'LOG next' } ] }
");
    let run = env.run();
    recorded(&env, "step_closed", "both/bears");
    env.touch("go");
    run.end().is(1, "every step was tried");
    assert_eq!(log(&env), "next");
}

#[test]
fn a_host_that_fails_in_one_branch_leaves_all_of_them() {
    for killed in [false, true] {
        let env = env("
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
");
        let run = env.run();
        recorded(&env, "step_closed", "both/bad");
        let run = if killed { resumed(&env, run) } else { run };
        env.touch("go");
        run.end().is(0, "left behind: b");
        assert_eq!(log(&env), "next-a tidy tidy");
    }
}

#[test]
fn a_host_that_is_retried_gets_the_steps_that_it_missed_in_other_branches() {
    let env = env("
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
");
    let run = env.run();
    recorded(&env, "step_closed", "both/bad");
    env.touch("go");
    run.end().is(1, "1 host failed");
    assert_eq!(log(&env), "waited-a");
    env.touch("mended");
    env.refloat(&["resume", &env.id(), "--retry-failed"]).is(0, "every step is done");
    assert_eq!(log(&env), "waited-a next-a waited-b next-b");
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
    let env = env(TWO);
    let run = env.run();
    env.refloat(&["cancel", &env.id()]).is(0, "no new step starts");
    env.touch("go");
    run.end().is(130, "cancelled");
    assert_eq!(log(&env), "ended ended");
    env.refloat(&["resume", &env.id()]).is(0, "every step is done");
    assert_eq!(log(&env), "ended ended next");
}

#[test]
fn cancel_now_stops_all_of_them() {
    let env = env(TWO);
    let run = env.run();
    env.refloat(&["cancel", "--now", &env.id()]).is(0, "");
    run.end().is(130, "`both/slow/two`: a: cancelled");
    assert_eq!(log(&env), "");
}

#[test]
fn what_a_later_step_lacks_refuses_every_branch() {
    let env = env("
  - id: both
    hosts: a
    parallel_steps: true
    steps:
      - { id: one, file: { path: OUT/one, content: x } }
      - { id: two, file: { path: OUT/two, content: x } }
  - { id: lacks, hosts: b, file: { path: OUT/no/such/folder, content: x } }
");
    env.refloat(&RUN).is(4, "not ready");
    assert!(!env.out("one") && !env.out("two"));
}

#[test]
fn the_live_screen_names_each_running_step() {
    let env = env(TWO);
    let mut run = Terminal::start(&mut env.behind(&["env", "TERM=xterm"], &RUN));
    run.shows("running   one");
    run.shows("running   two");
    env.touch("go");
    assert_eq!(run.end().0, Some(0));
}

#[test]
fn step_by_step_they_run_one_after_the_other() {
    let env = env(TWO);
    env.touch("go");
    let mut run = Terminal::start(&mut env.command(&[&RUN[..], &["--step"]].concat()));
    for (before, word) in [("", "go"), ("ended", "skip"), ("ended", "go")] {
        run.shows("Type go, skip or stop: ");
        assert_eq!(log(&env), before);
        run.types(word);
    }
    assert_eq!(run.end().0, Some(0));
    assert_eq!(log(&env), "ended next");
}

#[test]
fn the_other_verbs_know_it() {
    let env = env(TWO);
    let verb = |verb: &str, more: &[&str]| env.refloat(&[&[verb], &RUN[1..], more].concat());
    verb("show", &["--full"]).is(0, "Its steps run at the same time.");
    verb("plan", &[]).is(0, "its steps run at the same time");
    verb("check", &[]).is(0, "ready");
    verb("run", &["--from", "two"]).is(4, "which runs its steps at the same time; start at `both`");
    assert!(!env.out("one"));
}

#[test]
fn they_overlap_on_simulated_hosts() {
    let env = env("
  - id: both
    hosts: a
    parallel_steps: true
    steps:
      - { id: waits, wait: { until: { path: /ready, that: result.exists }, within: 1m } }
      - { id: writes, file: { path: /ready, content: x } }
");
    fs::create_dir_all(env.path("runbooks/test")).expect("a folder");
    fs::rename(env.path("book.yaml"), env.path("runbooks/test/talk.yaml")).expect("a file");
    let test = "test: test/talk\ninventory: { a: {} }\ncases: [ { name: meet, expect: { changed: [ writes ] } } ]\n";
    fs::write(env.path("runbooks/test/talk.test.yaml"), test).expect("a file");
    env.refloat(&["test", "runbooks/test/talk.test.yaml"]).is(0, "meet");
}

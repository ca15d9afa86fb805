//! `repeat`: rounds until guards hold, also when the run is killed, retried, undone or only checked.

use rustix::process::Signal;

use super::loops::answering;
use super::parallel::{RUN, env, log};
use crate::support::local_run::{LocalRun, events};
use crate::support::terminal::Terminal;

const RESUME: [&str; 2] = ["resume", "@1"];
const RETRY: [&str; 3] = ["resume", "@1", "--retry-failed"];

/// `UNTIL words` repeats at most three times, until the log has a line with them.
fn repeating(steps: &str) -> LocalRun {
    let until = "repeat: { until: { command: 'grep -q $1 OUT/log' }, at_most: 3, delay: 1ms }";
    env(&regex::Regex::new(r"UNTIL ([\w{}.-]+)").expect("a pattern").replace_all(steps, until))
}

/// The lines of the log about a host.
fn of(env: &LocalRun, host: &str) -> String {
    log(env).split(' ').filter(|line| line.starts_with(host)).collect::<Vec<_>>().join(" ")
}

/// `a` is done after its first round, and `b` after its third.
const TWO: &str =
    "repeat: { until: { command: 'test {{host.name}} = a || grep -q b-2 OUT/log' }, at_most: 5, delay: 1ms }";

#[test]
fn a_host_is_done_once_the_guards_hold_for_it() {
    let run = "run: 'LOG {{host.name}}-{{index}}; echo {{index}}'";
    for step in [format!("id: try, {run}"), format!("id: all, steps: [ {{ id: try, {run} }} ]")] {
        let last = "{ id: last, hosts: 'a:b', run: 'LOG {{host.name}}-last-{{outputs.try.value}}' }";
        let env = env(&format!(" [ {{ hosts: 'a:b', {TWO}, {step} }}, {last} ]"));
        let ran = env.refloat(&RUN);
        ran.is(0, "round 2 of at most 5: not yet: b: exit 1");
        assert_eq!([of(&env, "a"), of(&env, "b")], ["a-0 a-last-0", "b-0 b-1 b-2 b-last-2"], "{step}");
        let report = env.refloat(&["report"]);
        report.is(0, "round 3 of at most 5: done");
        assert!(!report.out.contains("skipped"), "{report:?}");
    }
}

#[test]
fn the_limit_fails_with_what_was_found_and_only_a_retry_adds_rounds() {
    let repeat = "repeat: { until: { that: outputs.try.value == '4' }, at_most: 2, delay: 1ms }";
    let env = env(&format!(" [ {{ id: try, hosts: a, run: 'LOG {{{{index}}}}; echo {{{{index}}}}', {repeat} }} ]"));
    let ran = env.refloat(&RUN);
    ran.is(1, "still not done after 2 rounds: expected");
    ran.is(1, "expected 4, found 1 on a");
    assert_eq!(env.report()["code"], "repeat-unmet");
    env.refloat(&RESUME).is(1, "after 2 rounds");
    assert_eq!(log(&env), "0 1");
    env.refloat(&RETRY).is(1, "after 4 rounds");
    env.refloat(&RETRY).is(0, "round 5 of at most 6: done");
    assert_eq!(log(&env), "0 1 2 3 4");
}

#[test]
fn an_unknown_guard_never_ends_the_rounds() {
    let repeat = "repeat: { until: { command: exit 127, that: empty result.value }, at_most: 2, delay: 1ms }";
    let env = env(&format!(" [ {{ id: try, hosts: a, run: 'LOG {{{{index}}}}', {repeat} }} ]"));
    env.refloat(&RUN).is(1, "after 2 rounds: cannot tell");
    assert_eq!(log(&env), "0 1");
}

#[test]
fn a_killed_round_goes_on_whatever_the_guards_say_by_then() {
    let run = "run: 'LOG {{index}}; if [ {{index}} = 1 ]; then touch OUT/started; AWAIT go; fi; LOG end-{{index}}'";
    for step in [run.to_owned(), format!("steps: [ {{ id: inner, {run} }} ]")] {
        let env = repeating(&format!(" [ {{ id: try, hosts: a, UNTIL 1, {step} }} ]"));
        let going = env.run();
        going.signal(Signal::KILL);
        going.end();
        env.touch("go");
        env.refloat(&RESUME).is(0, "round 2 of at most 3: done");
        assert_eq!(log(&env), "0 end-0 1 end-1", "{step}");
    }
}

#[test]
fn a_resume_reads_the_last_round_and_asks_nothing_of_the_earlier_ones() {
    let env = repeating(
        "
  - { id: all, hosts: a, UNTIL two, steps: [ { id: word, ask: { message: Word? } }, { id: say, run: 'LOG {{outputs.word.answer}}' } ] }
  - { id: gate, confirm: { message: Go? } }
  - { id: last, hosts: a, run: 'LOG last-{{outputs.word.answer}}' }
",
    );
    answering(&env, &RUN, &["one"]).is(1, "not answered");
    answering(&env, &RESUME, &["two"]).is(1, "not confirmed");
    answering(&env, &RESUME, &["yes"]).is(0, "");
    assert_eq!(log(&env), "one two last-two");
}

#[test]
fn a_sensitive_question_is_asked_in_each_round() {
    let env = repeating(
        "
  - id: unseal
    hosts: a
    UNTIL third-key
    steps:
      - { id: key, ask: { message: Key? }, sensitive: true }
      - { id: send, run: { command: (cat; echo) >>OUT/log, stdin: '{{outputs.key.answer}}' } }
",
    );
    let mut terminal = Terminal::start(&mut env.command(&RUN));
    terminal.shows("Your answer: ");
    terminal.types("first-key");
    terminal.shows("Your answer: ");
    terminal.signal(Signal::KILL);
    let (_, before) = terminal.end();
    let mut terminal = Terminal::start(&mut env.command(&RESUME));
    for key in ["second-key", "third-key"] {
        terminal.shows("Your answer: ");
        terminal.types(key);
    }
    let (code, after) = terminal.end();
    assert_eq!((code, log(&env).as_str()), (Some(0), "first-key second-key third-key"), "{after}");
    let all = format!("{before}{after}{}", env.report());
    assert!(!all.contains("first-key") && !all.contains("second-key"), "{all}");
}

#[test]
fn each_round_is_undone_with_its_own_values() {
    let members = "[ { id: name, set: { file: 'f{{index}}' } }, { id: try, run: 'LOG {{host.name}}-{{index}}', undo: [ { run: 'LOG {{host.name}}-undo-{{outputs.name.file}}' } ] } ]";
    let two = format!("{{ id: all, {TWO}, steps: {members} }}");
    // the later batch has fewer rounds
    let env = env(&format!(" [ {{ id: roll, hosts: 'b:a', rolling: 1, steps: [ {two} ] }} ]"));
    env.refloat(&RUN).is(0, "");
    env.refloat(&["undo", "@1", "--yes"]).is(0, "");
    assert_eq!(log(&env), "b-0 b-1 b-2 a-0 a-undo-f0 b-undo-f2 b-undo-f1 b-undo-f0");
}

#[test]
fn a_host_without_a_round_left_has_failed_like_any_other() {
    let member = "{ id: try, run: 'LOG {{host.name}}-{{index}}', undo: [ { run: 'LOG {{host.name}}-undo' } ] }";
    let until = "repeat: { until: { that: host.name == 'a' }, at_most: 2, delay: 1ms }";
    for (keys, code, said) in [("", 1, "undone on b"), (", tolerate: 1", 0, "left behind: b")] {
        let env =
            env(&format!(" [ {{ id: all, hosts: 'a:b', on_failure: undo{keys}, {until}, steps: [ {member} ] }} ]"));
        env.refloat(&RUN).is(code, said);
        assert_eq!([of(&env, "a"), of(&env, "b")], ["a-0", "b-0 b-1 b-undo b-undo"], "{keys}");
    }
}

#[test]
fn a_resume_finishes_the_undo_of_a_host_without_a_round_left() {
    let member = "{ id: n, set: { v: '{{index}}' } }, \
        { id: try, run: 'true', undo: [ { run: 'touch OUT/started; AWAIT go; LOG undo-{{outputs.n.v}}' } ] }";
    let until = "repeat: { until: { that: host.name == 'a' }, at_most: 2, delay: 1ms }";
    let env =
        env(&format!(" [ {{ id: all, hosts: 'a:b', on_failure: undo, tolerate: 1, {until}, steps: [ {member} ] }} ]"));
    let going = env.run();
    going.signal(Signal::KILL);
    going.end();
    env.touch("go");
    env.refloat(&RESUME).is(0, "left behind: b");
    assert_eq!(log(&env), "undo-1 undo-0");
}

#[test]
fn failures_count_over_all_rounds() {
    let run = "run: 'LOG {{host.name}}-{{index}}; test {{host.name}}{{index}} = b0 || test -e OUT/mended'";
    for step in [run.to_owned(), format!("steps: [ {{ id: inner, {run} }} ]")] {
        let env =
            repeating(&format!(" [ {{ id: try, hosts: 'a:b', tolerate: 1, UNTIL {{{{host.name}}}}-1, {step} }} ]"));
        env.refloat(&RUN).is(1, "b: exit 1");
        env.refloat(&RESUME).is(1, "b: exit 1");
        assert_eq!([of(&env, "a"), of(&env, "b")], ["a-0", "b-0 b-1"], "{step}");
        env.touch("mended");
        env.refloat(&RETRY).is(0, "every step is done");
        assert_eq!([of(&env, "a"), of(&env, "b")], ["a-0 a-0 a-1", "b-0 b-1 b-1"], "{step}");
    }
}

#[test]
fn hosts_that_the_step_leaves_out_have_no_rounds() {
    for keys in ["when: host.name == 'a'", "reach: best-effort"] {
        let run = "run: 'LOG {{host.name}}-{{index}}'";
        let env = repeating(&format!(" [ {{ id: try, hosts: 'a:b', {keys}, UNTIL {{{{host.name}}}}-1, {run} }} ]"));
        if keys.contains("reach") {
            env.touch("away");
        }
        env.refloat(&RUN).is(0, "");
        assert_eq!(log(&env), "a-0 a-1", "{keys}");
    }
}

#[test]
fn a_check_looks_at_one_round_and_knows_nothing_after_it() {
    let env = env("
  - id: all
    hosts: a
    repeat: { until: { that: outputs.see.n == '2' }, at_most: 3, delay: 10m }
    steps:
      - { id: see, gather: { n: { command: 'echo {{index}}' } } }
      - { id: try, run: 'LOG {{index}}' }
  - { id: after, hosts: a, require: { that: outputs.see.n == '2' } }
");
    env.refloat(&["check", "book.yaml", "-i", "inventory.yaml"]).is(0, "");
    let report = env.report();
    let foreseen = events(&report, "unit_foreseen");
    let steps: Vec<&str> = foreseen.iter().filter_map(|event| event["unit"]["step"].as_str()).collect();
    assert_eq!((steps, log(&env)), (vec!["all/see", "all/try", "all", "after"], String::new()));
    env.refloat(&["plan", "book.yaml", "-i", "inventory.yaml"]).is(0, "at most 3 rounds");
    env.refloat(&["show", "book.yaml", "--full"]).is(0, "Runs in at most 3 rounds, 10m apart, until this holds:");
}

#[test]
fn params_set_the_limit_and_the_pause() {
    let repeat = "repeat: { until: { path: OUT/none }, at_most: '{{params.rounds}}', delay: '{{params.pause}}' }";
    let params = "params: { rounds: { type: int }, pause: { type: duration } }";
    let env = env(&format!(" [ {{ id: try, hosts: a, run: 'LOG {{{{index}}}}', {repeat} }} ]\n{params}"));
    env.refloat(&[&RUN[..], &["-p", "rounds=2", "-p", "pause=1ms"]].concat()).is(1, "after 2 rounds");
    assert_eq!(log(&env), "0 1");
}

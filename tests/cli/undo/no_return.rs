//! `no_return` of a step: evaluated on the hosts just before an undo begins.

use std::fs;

use rustix::process::Signal;

use super::{env, run, state, undone};
use crate::support::local_run::LocalRun;
use crate::support::until;

/// A service takes a file in and removes it. What happens after that is in `THEN`.
const TAKES_IN: &str = "
  - id: recover
    on_failure: undo
    steps:
      - { id: conf, hosts: all, file: { path: 'OUT/{{host.name}}/conf', content: new } }
      - { id: peers, hosts: a, file: { path: OUT/a/peers, content: a } }
      - id: start
        hosts: a
        run: |
          THEN
        undo: [ { run: touch OUT/stopped } ]
        no_return: { path: OUT/a/peers, that: not result.exists, message: it has taken the file in }
";

/// What was found, as it is told.
const FOUND: &str = "past the point of no return: a (it has taken the file in: ";

fn untouched(env: &LocalRun) {
    assert_eq!(undone(&env.report()), Vec::<&str>::new());
    assert!(!env.out("stopped"));
    assert!(["a", "b"].iter().all(|host| state(env, host).contains(&"conf: new".to_owned())));
}

#[test]
fn past_it_nothing_is_undone_by_a_failure_nor_by_a_person() {
    let env = env(&TAKES_IN.replace("THEN", "rm OUT/a/peers; exit 7"));
    let said = run(&env);
    said.is(5, FOUND);
    said.is(5, "a/peers does not exist");
    said.is(5, "to undo by hand");
    assert!(!said.out.contains("undone on a"), "{said:?}");
    untouched(&env);
    assert_eq!(env.status(), "needs attention");
    // what was found stays true, whatever is there now
    fs::write(env.path("out/a/peers"), "").expect("a file");
    env.refloat(&["undo", &env.id(), "--yes"]).is(4, FOUND);
    untouched(&env);
}

#[test]
fn what_is_around_a_group_is_refused_as_well_and_says_so_once() {
    let env = env(&TAKES_IN.replace("THEN", "rm OUT/a/peers; exit 7"));
    let book = fs::read_to_string(env.path("book.yaml")).expect("a text");
    fs::write(
        env.path("book.yaml"),
        book.replace("steps:\n  - id: recover", "on_failure: undo\nsteps:\n  - id: recover"),
    )
    .expect("a file");
    run(&env).is(5, FOUND);
    let reason = env.report()["reason"].as_str().expect("a reason").to_owned();
    assert_eq!(reason.matches(FOUND).count(), 1, "{reason}");
    untouched(&env);
}

#[test]
fn before_it_everything_is_undone() {
    let env = env(&TAKES_IN.replace("THEN", "exit 7"));
    let before = ["a", "b"].map(|host| state(&env, host));
    let said = run(&env);
    said.is(1, "a: not past the point of no return");
    assert!(!said.out.contains("it has taken the file in"), "{said:?}");
    assert_eq!(undone(&env.report()), ["recover/start", "recover/peers", "recover/conf"]);
    assert_eq!(["a", "b"].map(|host| state(&env, host)), before);
}

#[test]
fn where_it_cannot_be_asked_nothing_is_undone() {
    let steps = TAKES_IN.replace("THEN", "exit 7").replace("hosts: all", "hosts: a");
    let env = env(&steps.replace("no_return: { path", "no_return: { from: b, path"));
    fs::remove_file(env.path("out/open")).expect("the door is shut");
    run(&env).is(5, "unknown whether a is past the point of no return: ");
    assert_eq!(undone(&env.report()), Vec::<&str>::new());
    // once it can be asked, the answer counts
    env.touch("open");
    env.refloat(&["undo", &env.id(), "--yes"]).is(0, "");
    assert!(env.out("stopped") && !env.out("a/peers"));
}

#[test]
fn a_run_that_ended_well_is_undone_only_before_it() {
    let env = env(&TAKES_IN.replace("THEN", "true"));
    run(&env).is(0, "");
    fs::remove_file(env.path("out/a/peers")).expect("it is taken in later");
    for _ in 0..2 {
        let said = env.refloat(&["undo", &env.id(), "--yes"]);
        said.is(4, FOUND);
        // by hand it can be, with what was kept
        let kept = said.out.split_whitespace().find(|word| word.contains(".refloat/")).expect("a copy");
        let copy = env.path(&kept[kept.find(".refloat").expect("there")..]);
        assert!(copy.parent().is_some_and(std::path::Path::exists), "{said:?}");
    }
    untouched(&env);
    assert_eq!(env.status(), "recovered");
}

#[test]
fn a_run_that_another_process_goes_on_with_asks_as_well() {
    let steps = TAKES_IN.replace(
        "THEN",
        "touch OUT/started; while [ -d OUT ] && [ ! -e OUT/go ]; do sleep 0.05; done; rm OUT/a/peers; exit 7",
    );
    let env = env(&steps);
    let going = env.run();
    going.signal(Signal::KILL);
    going.end();
    env.touch("go");
    until("nobody executes it", || env.status() != "running");
    env.refloat(&["resume", &env.id()]).is(5, FOUND);
    untouched(&env);
}

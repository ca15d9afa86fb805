//! `no_return` of a step: whether there is a way back is asked on the hosts when an undo is about to begin.

use std::fs;

use rustix::process::Signal;

use super::undo::{desk, run, state, undone};
use super::{Desk, until};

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

fn untouched(desk: &Desk) {
    assert_eq!(undone(&desk.report()), Vec::<&str>::new());
    assert!(!desk.out("stopped"));
    assert!(["a", "b"].iter().all(|host| state(desk, host).contains(&"conf: new".to_owned())));
}

#[test]
fn past_it_nothing_is_undone_by_a_failure_nor_by_a_person() {
    let desk = desk(&TAKES_IN.replace("THEN", "rm OUT/a/peers; exit 7"));
    let said = run(&desk);
    said.is(5, FOUND);
    said.is(5, "a/peers does not exist");
    said.is(5, "EITHER continue");
    assert!(!said.out.contains("put back on a"), "{said:?}");
    untouched(&desk);
    assert_eq!(desk.status(), "needs attention");
    // what was found stays true, whatever is there now
    fs::write(desk.path("out/a/peers"), "").expect("a file");
    desk.refloat(&["undo", &desk.id(), "--yes"]).is(4, FOUND);
    untouched(&desk);
}

#[test]
fn what_is_around_a_group_is_refused_as_well_and_says_so_once() {
    let desk = desk(&TAKES_IN.replace("THEN", "rm OUT/a/peers; exit 7"));
    let book = fs::read_to_string(desk.path("book.yaml")).expect("a text");
    fs::write(
        desk.path("book.yaml"),
        book.replace("steps:\n  - id: recover", "on_failure: undo\nsteps:\n  - id: recover"),
    )
    .expect("a file");
    run(&desk).is(5, FOUND);
    let reason = desk.report()["reason"].as_str().expect("a reason").to_owned();
    assert_eq!(reason.matches(FOUND).count(), 1, "{reason}");
    untouched(&desk);
}

#[test]
fn before_it_everything_is_undone() {
    let desk = desk(&TAKES_IN.replace("THEN", "exit 7"));
    let before = ["a", "b"].map(|host| state(&desk, host));
    run(&desk).is(1, "exit 7");
    assert_eq!(undone(&desk.report()), ["recover/start", "recover/peers", "recover/conf"]);
    assert_eq!(["a", "b"].map(|host| state(&desk, host)), before);
}

#[test]
fn where_it_cannot_be_asked_nothing_is_undone() {
    let steps = TAKES_IN.replace("THEN", "exit 7").replace("hosts: all", "hosts: a");
    let desk = desk(&steps.replace("no_return: { path", "no_return: { from: b, path"));
    fs::remove_file(desk.path("out/open")).expect("the door is shut");
    run(&desk).is(5, "unknown whether a is past the point of no return: ");
    assert_eq!(undone(&desk.report()), Vec::<&str>::new());
    // once it can be asked, the answer counts
    desk.touch("open");
    desk.refloat(&["undo", &desk.id(), "--yes"]).is(0, "");
    assert!(desk.out("stopped") && !desk.out("a/peers"));
}

#[test]
fn a_run_that_ended_well_is_undone_only_before_it() {
    let desk = desk(&TAKES_IN.replace("THEN", "true"));
    run(&desk).is(0, "");
    fs::remove_file(desk.path("out/a/peers")).expect("it is taken in later");
    for _ in 0..2 {
        let said = desk.refloat(&["undo", &desk.id(), "--yes"]);
        said.is(4, FOUND);
        // by hand it can be, with what was kept
        let kept = said.out.split_whitespace().find(|word| word.contains(".refloat/")).expect("a copy");
        let copy = desk.path(&kept[kept.find(".refloat").expect("there")..]);
        assert!(copy.parent().is_some_and(std::path::Path::exists), "{said:?}");
    }
    untouched(&desk);
    assert_eq!(desk.status(), "recovered");
}

#[test]
fn a_run_that_another_process_goes_on_with_asks_as_well() {
    let steps = TAKES_IN.replace(
        "THEN",
        "touch OUT/started; while [ -d OUT ] && [ ! -e OUT/go ]; do sleep 0.05; done; rm OUT/a/peers; exit 7",
    );
    let desk = desk(&steps);
    let going = desk.run();
    going.signal(Signal::KILL);
    going.end();
    desk.touch("go");
    until("nobody executes it", || desk.status() != "running");
    desk.refloat(&["resume", &desk.id()]).is(5, FOUND);
    untouched(&desk);
}

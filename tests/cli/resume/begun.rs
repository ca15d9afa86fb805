//! A resume finishes a group that has begun, and passes no step whose outcome is open.

use rustix::process::Signal;

use crate::support::local_run::LocalRun;
use crate::support::until;

const RUN: &str = "run book.yaml -i inventory.yaml";

#[test]
fn group_goes_on_although_its_done_when_holds() {
    let members = "
      - { id: drain, hosts: ON, run: touch OUT/drained, undo: none }
      - { id: install, hosts: ON, run: touch OUT/installed, undo: none }
      - { id: healthy, hosts: ON, require: { path: OUT/healthy } }
      - { id: undrain, hosts: ON, run: rm OUT/drained, undo: none }";
    for (keys, on) in [("hosts: a", "a"), ("hosts: a\n    rolling: 1", "a"), ("hosts: a", "controller")] {
        let group =
            format!("\n  - id: upgrade\n    {keys}\n    done_when: {{ path: OUT/installed }}\n    steps:{members}");
        let env = LocalRun::with(&group.replace("ON", on));
        env.ends(1, RUN);
        env.touch("healthy");
        env.ends(0, "resume @1 --retry-failed");
        assert!(!env.out("drained"), "{keys} {on}");
    }
}

#[test]
fn group_that_was_undone_asks_its_done_when_again() {
    let env = LocalRun::with(
        "
  - id: upgrade
    hosts: a
    done_when: { path: OUT/by-hand }
    on_failure: undo
    steps:
      - { id: write, file: { path: OUT/written, content: x } }
      - { id: healthy, require: { path: OUT/healthy } }",
    );
    env.ends(1, RUN);
    env.touch("by-hand");
    env.ends(0, "resume @1 --retry-failed");
    assert!(!env.out("written"));
}

/// A run that is killed in a dump, which then leaves half a file and fails.
fn killed_in_dump() -> LocalRun {
    let env = LocalRun::with(
        "
  - id: save
    hosts: a
    done_when: { path: OUT/dump }
    steps:
      - id: dump
        run: |
          touch OUT/started OUT/dump
          until [ -e OUT/go ]; do sleep 0.05; done
          exit 1
        undo: none
  - { id: delete, hosts: a, run: touch OUT/deleted, undo: none }",
    );
    let run = env.run();
    until("the dump has begun", || env.out("dump"));
    run.signal(Signal::KILL);
    run.end();
    env
}

#[test]
fn open_unit_is_settled_before_the_next_step() {
    let env = killed_in_dump();
    env.touch("go");
    env.ends(1, "resume @1").is(1, "exit 1");
    assert!(!env.out("deleted"));
}

#[test]
fn group_with_an_open_unit_cannot_be_skipped() {
    let env = killed_in_dump();
    let said = env.refloat(&["resume", "@1", "--skip", "save"]);
    env.touch("go");
    assert!(!said.success() && said.all().contains("save/dump") && !env.out("deleted"), "{said:?}");
}

//! `attach`: follows a run of another process live.

use rustix::process::Signal;

use crate::support::local_run::{LocalRun, WAITS};
use crate::support::until;

#[test]
fn a_view_tells_what_the_run_itself_tells_from_its_first_event_to_its_end() {
    let env = LocalRun::with(WAITS);
    let run = env.run();
    let id = env.id();
    let view = env.spawn("view", &mut env.command(&["attach", &id]));
    let late = env.spawn("late", &mut env.command(&["attach", "--from-now"]));
    // it has caught up, and stays
    view.says("out", "while [ -d");
    until("both see a note", || {
        env.refloat(&["note", &id, "hello"]).is(0, "Added the note");
        [&view, &late].iter().all(|one| one.text("out").contains("hello"))
    });
    env.touch("go");
    let run = run.end();
    let view = view.end();
    let late = late.end();
    assert_eq!((run.code, view.code, late.code), (Some(0), Some(0), Some(0)), "{run:?}{view:?}{late:?}");
    assert_eq!(view.out, run.out);
    assert!(!late.out.contains("of test/talk") && run.out.ends_with(&late.out), "{late:?}");
    let again = env.refloat(&["attach", &id]);
    assert_eq!((again.code, again.out), (Some(0), view.out));
}

#[test]
fn detach_keeps_run_alive() {
    let env = LocalRun::with(WAITS);
    let run = env.run();
    let view = env.spawn("view", &mut env.command(&["attach"]));
    view.says("out", "while [ -d");
    view.signal(Signal::INT);
    view.end().is(75, "Stopped watching; the run continues");
    assert_eq!(env.status(), "running");
    env.touch("go");
    assert_eq!(run.end().code, Some(0));
}

#[test]
fn a_view_says_that_the_process_is_gone_and_what_to_type() {
    let env = LocalRun::with(WAITS);
    let run = env.run();
    let id = env.id();
    let view = env.spawn("view", &mut env.command(&["attach"]));
    view.says("out", "while [ -d");
    run.signal(Signal::KILL);
    run.end();
    let said = view.end();
    said.is(75, &format!("run {id} was interrupted"));
    said.is(75, &format!("refloat resume {id}"));
}

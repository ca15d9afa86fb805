//! A journal that is restored from a backup knows less than the hosts.

use std::fs;
use std::process::Command;

use rustix::process::Signal;

use crate::support::local_run::LocalRun;
use crate::support::until;

const STEPS: &str = "
  - id: one
    hosts: a
    run: echo one >>OUT/ran; touch OUT/started; while [ -d OUT ] && [ ! -e OUT/go ]; do sleep 0.05; done
  - { id: two, hosts: a, run: echo two >>OUT/ran }
";

#[test]
fn resume_stops_where_the_hosts_have_seen_the_end() {
    let env = LocalRun::with(STEPS);
    let going = env.run();
    going.signal(Signal::TERM);
    going.end().is(75, "");
    assert!(
        Command::new("cp").arg("-a").args(["state", "backup"].map(|it| env.path(it))).status().expect("cp").success()
    );
    env.touch("go");
    env.refloat(&["resume"]).is(0, "");
    fs::remove_dir_all(env.path("state")).expect("removed");
    fs::rename(env.path("backup"), env.path("state")).expect("restored");
    for _ in 0..2 {
        let said = env.refloat(&["resume"]);
        said.is(5, "its records on a are gone");
        said.is(5, "--mark one@a=ok");
    }
    env.refloat(&["resume", "--mark", "one@a=ok", "--skip", "two"]).is(0, "");
    assert_eq!(fs::read_to_string(env.path("out/ran")).expect("a file"), "one\ntwo\n");
}

#[test]
fn a_host_that_missed_the_lock_has_not_seen_the_end() {
    let env = LocalRun::with(
        "
  - { id: look, hosts: b, gather: { cut: { command: 'if mv OUT/up OUT/down; then kill -9 $(cat OUT/runner); fi' } } }
  - { id: one, hosts: a, run: echo one >>OUT/ran }
",
    );
    let out = env.path("out").display().to_string();
    // `b` ends all processes of the connection to `a`
    env.write("enter", &format!("[ -e {out}/up ] || exit 1; echo -$$ >{out}/runner; exec \"$@\""));
    let a = format!("{{ connect: {{ via: exec, command: [ sh, {} ] }} }}", env.path("enter").display());
    let b = format!("{{ connect: {{ via: exec, command: [ env, HOME={out} ] }} }}");
    env.write("inventory.yaml", &format!("inventory: two\nhosts:\n  a: {a}\n  b: {b}\n"));
    env.touch("up");
    let going = env.spawn("run", &mut env.command(&["run", "book.yaml", "-i", "inventory.yaml"]));
    until("the step starts", || fs::read_to_string(env.path("run.out")).is_ok_and(|said| said.contains("a  starts")));
    going.signal(Signal::KILL);
    assert!(going.end().out.contains("a: no answer; will be locked before its first change"));
    env.touch("up");
    env.refloat(&["resume"]).is(0, "every step is done");
    assert_eq!(fs::read_to_string(env.path("out/ran")).expect("a file"), "one\n");
}

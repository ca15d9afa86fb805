//! A journal that is restored from a backup knows less than the hosts.

use std::fs;
use std::process::Command;

use rustix::process::Signal;

use crate::support::local_run::LocalRun;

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

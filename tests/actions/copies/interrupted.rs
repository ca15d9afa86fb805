//! Copies that stall halfway while the run, a host or the file is disturbed.

use std::fs;
use std::io::Write as _;

use rustix::process::Signal;
use serde_json::json;

use super::{Copies, ONE, RUN};
use crate::support::sshd::{Sshd, available};
use crate::support::{tier, until};

/// The hosts are two sshds, and the destination has an old file.
fn over_ssh() -> Option<(Copies, [Sshd; 2])> {
    tier("sshd", available()).then(|| {
        let env = Copies::new(ONE);
        let sshds = [Sshd::start(""), Sshd::start("")];
        env.hosts(sshds.each_ref().map(|sshd| {
            json!({ "address": "127.0.0.1", "port": sshd.port, "connect": { "ssh_config": sshd.path("ssh_config") } })
        }));
        env.write("out/to/f", "old");
        (env, sshds)
    })
}

fn is_as_it_was(env: &Copies) {
    until("the partial file has gone", || env.arrived() == ["f"]);
    assert_eq!(env.read("out/to/f"), "old");
}

#[test]
fn a_killed_copy_leaves_the_old_file_and_is_resumed() {
    let Some((env, _sshds)) = over_ssh() else { return };
    let going = env.halfway();
    assert_eq!(env.read("out/to/f"), "old");
    going.signal(Signal::KILL);
    going.end();
    is_as_it_was(&env);
    env.let_go();
    env.ends(0, &format!("resume {}", env.id()));
    assert!(env.is_copy("out/to/f") && env.arrived() == ["f"]);
    env.ends(0, &format!("undo {} --yes", env.id()));
    is_as_it_was(&env);
}

#[test]
fn a_copy_begins_again_when_either_host_is_back() {
    let Some((env, mut sshds)) = over_ssh() else { return };
    for sshd in &mut sshds {
        env.write("out/to/f", "old");
        let going = env.halfway();
        sshd.kill();
        sshd.again();
        env.let_go();
        going.end().is(0, "connection restored");
        assert!(env.is_copy("out/to/f") && env.arrived() == ["f"]);
    }
    assert_eq!(env.sent(), 4);
}

#[test]
fn a_copy_whose_source_stays_away_is_resumed() {
    let Some((env, [mut source, _receiver])) = over_ssh() else { return };
    let going = env.halfway();
    source.kill();
    let ended = going.end();
    assert!(!ended.success() && ended.all().contains("the source a"), "{ended:?}");
    is_as_it_was(&env);
    source.again();
    env.let_go();
    env.ends(0, &format!("resume {}", env.id()));
    assert!(env.is_copy("out/to/f"));
}

#[test]
fn what_a_loss_of_power_leaves_goes_with_the_next_copy() {
    let env = Copies::new(ONE);
    env.write("out/to/f", "old");
    let going = env.halfway();
    let partial = format!("out/to/{}", env.arrived()[0]);
    going.signal(Signal::KILL);
    going.end();
    is_as_it_was(&env);
    env.write(&format!("{partial}0"), "left by a host that had no time");
    env.let_go();
    env.ends(0, &format!("{RUN} --takeover {}", env.id()));
    assert_eq!(env.arrived(), ["f"]);
}

#[test]
fn a_long_copy_shows_its_progress_and_can_be_cancelled() {
    for steps in [ONE, &ONE.replace("from_host: a, ", "")] {
        let env = Copies::new(steps);
        env.write("out/to/f", "old");
        let going = env.halfway();
        going.says("out", "1.0 MiB of 3.0 MiB (33%)");
        going.signal(Signal::INT);
        going.says("err", "Cancelling after");
        going.signal(Signal::INT);
        let ended = going.end();
        assert!(ended.all().contains("stopped before the copy was whole"), "{ended:?}");
        is_as_it_was(&env);
    }
}

#[test]
fn a_source_that_changes_fails_the_copy() {
    let changes: [fn(fs::File); 3] = [
        // in the part that has been sent
        |mut file| file.write_all(b"new").expect("written"),
        |file| file.set_len(2 << 20).expect("shorter"),
        |file| file.set_len(4 << 20).expect("longer"),
    ];
    for change in changes {
        let env = Copies::new(ONE);
        env.write("out/to/f", "old");
        let going = env.halfway();
        change(fs::File::options().write(true).open(env.path("out/source")).expect("a file"));
        env.let_go();
        going.end().is(4, "changed during the copy");
        is_as_it_was(&env);
    }
}

#[test]
fn a_written_time_limit_ends_a_copy() {
    for (limit, why) in [("idle_timeout", "no progress for 2s"), ("timeout", "stopped after 2s")] {
        let env = Copies::new(&ONE.replace("id: send,", &format!("id: send, {limit}: 2s,")));
        env.write("out/to/f", "old");
        env.touch("hold");
        env.says(RUN).is(4, why);
        is_as_it_was(&env);
    }
}

//! Hosts whose disk is full or fills up: claims and the lock still hold, and nothing runs twice.

use std::process::Command;

use crate::support::local_run::LocalRun;
use crate::support::{Capture as _, CommandOutput, tier};

/// Runs a script by `sh`, as the user of a number, where the home of the host `a`, `/dev/shm` and `/run/lock` are small
/// disks that nobody else sees; the script `disks` changes more of them. `refloat FILE` runs a runbook.
fn on_small_disks(env: &LocalRun, uid: u32, disks: &str, script: &str) -> Option<CommandOutput> {
    let can = Command::new("unshare").args(["-rm", "mount", "-t", "tmpfs", "none", "/run"]).output();
    let can = if can.is_ok_and(|done| done.status.success()) { Ok(()) } else { Err("no mount namespaces".to_owned()) };
    if !tier("namespaces", can) {
        return None;
    }
    let disks = format!(
        "set -e; mkdir home
        for disk in home /run/lock /dev/shm; do mount -t tmpfs -o size=512k,mode=777 none $disk; done
        {disks}
        exec unshare -U --map-user={uid} --map-group={uid} sh -c \"$1\" \"$0\""
    );
    let functions = "export HOME=$PWD/home; program=$0
        refloat() { \"$program\" run \"$@\" -i inventory.yaml; }
        latest() { \"$program\" runs --output json | sed -n 's/.*\"run\": \"\\([^\"]*\\)\".*/\\1/p' | head -n 1; }
        full() { cat /dev/zero >home/filler 2>/dev/null || true; }
        until_there() { until [ -e \"$1\" ]; do sleep 0.05; done; }\n";
    let all = format!("{functions}{script}");
    let mut command = env.behind(&["unshare", "-rm", "sh", "-c", &disks], &[&all]);
    Some(command.capture())
}

#[test]
fn a_lock_at_home_and_one_in_memory_are_one_lock() {
    let first = "
  - { id: look, hosts: a, gather: { on: { command: 'touch OUT/looks; until [ -e OUT/on ]; do sleep 0.05; done' } } }
  - { id: change, hosts: a, run: touch OUT/first }
";
    let env = LocalRun::with(first);
    let second = crate::support::local_run::WAITS.replace("OUT", &env.path("out").display().to_string());
    let second = format!("runbook: test/second\nrisk: reversible\nsteps:{second}");
    std::fs::write(env.path("second.yaml"), second).expect("a file");
    // the first one has connected while there was room at home, and the second one when there was none
    let script = "refloat book.yaml >first 2>&1 & first=$!
        until_there out/looks; full
        refloat second.yaml >second 2>&1 & second=$!
        until_there out/started; rm home/filler
        touch out/on; wait $first; code=$?; touch out/go; wait $second || exit 99
        cat first second; exit $code";
    let Some(said) = on_small_disks(&env, 0, "", script) else { return };
    said.is(4, "another run is locking the host");
    assert!(!env.out("first") && env.out("second"), "{said:?}");
}

/// systemd would remove the claims with the user's last session, and what is asked for again would run a second time.
#[test]
fn no_claim_lies_where_systemd_removes_it() {
    for (logind, code, words) in [("RemoveIPC=no", 0, "every step is done"), ("RemoveIPC=yes", 4, "is full")] {
        let env = LocalRun::with("\n  - { id: change, hosts: a, run: touch OUT/changed }\n");
        let script = "full; refloat book.yaml";
        let before = format!(
            "mount -t tmpfs none /etc; mkdir /etc/systemd; echo {logind} >/etc/systemd/logind.conf; mount -t tmpfs -o ro none /run/lock"
        );
        let Some(said) = on_small_disks(&env, 1000, &before, script) else { return };
        said.is(code, words);
        assert_eq!(env.out("changed"), code == 0, "{said:?}");
    }
}

#[test]
fn a_disk_without_room_for_files_or_without_writing_is_as_a_full_one() {
    for disks in [
        "mount -t tmpfs -o nr_inodes=8 none home; for n in 1 2 3 4 5 6 7; do : >home/$n; done 2>/dev/null || true",
        "mount -t tmpfs -o ro none home; mount -t tmpfs -o ro none /var/tmp",
    ] {
        let env = LocalRun::with("\n  - { id: change, hosts: a, run: touch OUT/changed }\n");
        let Some(said) = on_small_disks(&env, 0, disks, "refloat book.yaml") else { return };
        said.is(0, "every step is done");
        assert!(env.out("changed"), "{disks}");
    }
}

const FILLS: &str = "
  - id: fill
    hosts: a
    run: touch OUT/started; cat /dev/zero >~/filler 2>/dev/null || true; WAIT
    undo: [ { run: rm -f ~/filler } ]
";

#[test]
fn what_filled_the_disk_is_undone_by_the_run_itself() {
    let steps = FILLS.replace("WAIT", "true").replace("\n  ", "\n      ");
    let fails = "      - { id: fails, hosts: a, run: touch OUT/second; false, undo: none, why: a mark }\n";
    let env = LocalRun::with(&format!("\n  - id: both\n    on_failure: undo\n    steps:{steps}{fails}"));
    let script = "refloat book.yaml; code=$?; ls -A home; exit $code";
    let Some(said) = on_small_disks(&env, 0, "", script) else { return };
    said.is(1, "");
    assert!(env.out("second"), "{said:?}");
    assert!(!said.out.lines().any(|line| line == "filler" || line == ".refloat"), "{said:?}");
}

#[test]
fn a_run_that_died_on_the_disk_that_it_filled_is_taken_over() {
    let env = LocalRun::with(&FILLS.replace("WAIT", "touch OUT/full; until [ -e OUT/go ]; do sleep 0.05; done"));
    let clean = "runbook: test/clean\nrisk: reversible\nsteps:\n  - { id: clean, hosts: a, run: rm -f ~/filler }\n";
    std::fs::write(env.path("clean.yaml"), clean).expect("a file");
    let script = "\"$program\" run book.yaml -i inventory.yaml >first 2>&1 & first=$!
        until_there out/full; kill -9 $first; touch out/go; id=$(latest)
        refloat clean.yaml; echo refused $?
        refloat clean.yaml --takeover $id; code=$?; ls -A home; exit $code";
    let Some(said) = on_small_disks(&env, 0, "", script) else { return };
    said.is(0, "taken over from run");
    assert!(said.out.contains("is locked by run") && said.out.contains("refused 4"), "{said:?}");
    assert!(!said.out.lines().any(|line| line == "filler"), "{said:?}");
}

#[test]
fn a_run_is_undone_on_a_disk_that_is_full_since() {
    let env =
        LocalRun::with("\n  - { id: change, hosts: a, run: touch OUT/changed, undo: [ { run: rm OUT/changed } ] }\n");
    let script = "refloat book.yaml && ls out && full && \"$program\" undo $(latest) --yes";
    let Some(said) = on_small_disks(&env, 0, "", script) else { return };
    said.is(0, "change undone on a");
    assert!(said.out.contains("changed\n") && !env.out("changed"), "{said:?}");
}

//! The cost of a whole run on a real sshd, from login to logout, and the number of hosts that fit the open-file limit.

use std::fmt::Write as _;
use std::fs;

use crate::support::sshd::{Sshd, available};
use crate::support::{Capture as _, CommandOutput, TestEnv, tier, until};

const RUN: [&str; 4] = ["run", "book.yaml", "-i", "inventory.yaml"];

fn project(sshd: &Sshd, hosts: usize, steps: &str) -> TestEnv {
    let env = TestEnv::in_repository().with_home().with_state();
    sshd.client("HostName 127.0.0.1", "client", "known");
    let mut inventory =
        format!("inventory: costs\nconnect: {{ ssh_config: {} }}\nhosts:\n", sshd.path("ssh_config").display());
    for n in 0..hosts {
        writeln!(inventory, "  web-{n}: {{ address: web-{n}, port: {} }}", sshd.port).expect("a string");
    }
    env.write("inventory.yaml", &inventory);
    let steps = steps.replace("HOME", &sshd.path("home").display().to_string());
    env.write("book.yaml", &format!("runbook: test/costs\nrisk: reversible\nsteps:\n{steps}"));
    env
}

fn run(env: &TestEnv, before: &str) -> CommandOutput {
    let script = format!("cd {}; {before}; exec \"$0\" \"$@\"", env.path("").display());
    env.behind(&["sh", "-c", &script], &RUN).capture()
}

/// An sshd whose logins note each piece of input that arrives, and each process that they start.
fn counting() -> Option<Sshd> {
    let strace = fs::metadata("/usr/bin/strace").map(drop).map_err(|_| "no strace".to_owned());
    let command = "ForceCommand strace -o ~/../input -e trace=read -s 20 dd bs=1M 2>/dev/null | \
                   strace -f --seccomp-bpf -o ~/../forks -e trace=clone,clone3,fork,vfork,execve sh -c \"$SSH_ORIGINAL_COMMAND\"";
    (tier("sshd", available()) && tier("strace", strace)).then(|| Sshd::start(command))
}

/// Counts the processes that a trace starts. A signal makes the kernel restart a fork, which then shows twice.
fn forks(trace: &str) -> usize {
    let calls =
        trace.lines().filter(|line| (line.contains("fork") || line.contains("clone")) && !line.contains("execve("));
    let begun = calls.clone().filter(|line| !line.contains("resumed>")).count();
    begun - calls.filter(|line| line.contains("ERESTART")).count()
}

#[test]
fn restarted_fork_counts_once() {
    let trace = "7 clone(flags=SIGCHLD) = ? ERESTARTNOINTR (To be restarted)\n7 clone(flags=SIGCHLD) = 8\n\
                 7 vfork( <unfinished ...>\n7 <... vfork resumed>) = ? ERESTARTNOINTR (To be restarted)\n7 vfork() = 9\n";
    assert_eq!(forks(trace), 2);
}

/// The round trips of a run after the greeting, by their first requests, and its forks on the host.
fn cost(sshd: &Sshd, steps: &str) -> (String, usize) {
    run(&project(sshd, 1, steps), ":").is(0, "every step is done");
    let lines = |name: &str| fs::read_to_string(sshd.path(name)).expect("a trace");
    until("all processes end", || {
        let trace = lines("forks");
        trace.matches("+++ ").count() > forks(&trace)
    });
    let input = lines("input");
    let trace = lines("forks");
    let first_words = input.lines().filter_map(|line| line.strip_prefix("read(0, \"")?.split_once(' '));
    // the runner and long requests may arrive in pieces
    let is_request = |(word, rest): &(&str, &str)| {
        ["lock", "ask", "run", "leave", "reap", "forget"].contains(word) && rest.starts_with(char::is_numeric)
    };
    let requests: Vec<&str> = first_words.filter(is_request).map(|(word, _)| word).collect();
    // how often the warden naps depends on the clock
    let naps = trace.lines().filter(|line| line.contains("execve(") && line.contains("[\"sleep\"")).count();
    (requests.join(" "), forks(&trace) - naps)
}

#[test]
fn a_command_takes_three_round_trips_and_a_further_one_takes_one() {
    let Some(sshd) = counting() else { return };
    let step = |n: usize| format!("  - {{ id: s{n}, hosts: all, run: 'true', undo: none, why: counted }}\n");
    assert_eq!(cost(&sshd, &step(0)), ("lock run leave".to_owned(), 9));
    assert_eq!(cost(&sshd, &[step(0), step(1), step(2)].concat()), ("lock run run run leave".to_owned(), 11));
}

#[test]
fn look_takes_no_lock_and_leaves_nothing() {
    let Some(sshd) = counting() else { return };
    assert_eq!(cost(&sshd, "  - { hosts: all, look: 'true' }\n"), ("ask".to_owned(), 4));
    assert!(!sshd.path("home/.refloat").exists());
}

#[test]
fn a_file_that_is_in_place_is_not_committed() {
    let Some(sshd) = counting() else { return };
    let step = "  - { id: put, hosts: all, file: { path: HOME/app.conf, content: new, mode: \"0640\" } }\n";
    assert_eq!(cost(&sshd, step), ("lock ask run run leave".to_owned(), 27));
    assert_eq!(cost(&sshd, step), ("lock ask run reap".to_owned(), 18));
    assert_eq!(fs::read_to_string(sshd.path("home/app.conf")).expect("the file"), "new");
}

/// So many hosts that a command enters, as pods are.
fn entered(hosts: usize, program: &str) -> TestEnv {
    let env = TestEnv::in_repository().with_home().with_state();
    let mut inventory = "inventory: costs\nhosts:\n".to_owned();
    for n in 0..hosts {
        writeln!(inventory, "  pod-{n}: {{ connect: {{ via: exec, command: [{program}, POD={n}] }} }}")
            .expect("a string");
    }
    env.write("inventory.yaml", &inventory);
    let steps = "steps: [ { id: look, hosts: all, require: { command: 'true' } } ]";
    env.write("book.yaml", &format!("runbook: test/costs\nrisk: reversible\n{steps}\n"));
    env
}

#[test]
fn pods_share_the_limit_of_open_files() {
    let env = entered(30, "env");
    run(&env, "ulimit -Sn 100").is(0, "every step is done");
    let refused = run(&env, "ulimit -n 124");
    assert!(refused.code != Some(0) && refused.out.contains("limit of 124 open files allows 15"), "{refused:?}");
}

#[test]
fn a_missing_program_is_named() {
    let refused = run(&entered(1, "no-kubectl"), ":");
    assert!(refused.out.contains("cannot start no-kubectl: No such file"), "{refused:?}");
}

#[test]
fn too_few_open_files_are_named() {
    if !tier("sshd", available()) {
        return;
    }
    let sshd = Sshd::start("MaxStartups 100");
    let env = project(&sshd, 16, "  - { id: look, hosts: all, require: { command: 'true' } }\n");
    let refused = run(&env, "ulimit -n 124");
    assert_ne!(refused.code, Some(0));
    let words = "limit of 124 open files allows 10 connections; raise the hard limit";
    assert!(refused.out.contains(words) || refused.err.contains(words), "{refused:?}");
}

//! The public parts of `docs/raft.md`, in runbooks of a user. Built-in runbooks include few of them.

use crate::support::{TestEnv, manual};

const RUNBOOK: &str = "runbooks/shop/quorum-loss.yaml";
const TEST: &str = "runbooks/shop/quorum-loss.test.yaml";

fn scaffold() -> TestEnv {
    let env = TestEnv::with_runbook("");
    env.ends(0, "new shop/quorum-loss --service cart --hosts shop");
    env.write(TEST, &(env.read(TEST) + include_str!("../fixtures/raft-parts/cases.txt")));
    env
}

#[test]
fn a_forced_quorum_keeps_its_guards() {
    let env = scaffold();
    let for_pods = "raft/fence-holds\n  - include: raft/note-last-entry";
    env.write(RUNBOOK, &env.read(RUNBOOK).replace("raft/lost-is-down", for_pods));
    env.write(TEST, &(env.read(TEST) + include_str!("../fixtures/raft-parts/pods.txt")));
    env.ends(0, "test");
}

#[test]
fn a_start_asks_and_names_causes() {
    let env = TestEnv::with_runbook("");
    env.write("runbooks/shop/start.yaml", include_str!("../fixtures/raft-parts/start.yaml"));
    env.write("runbooks/shop/start.test.yaml", include_str!("../fixtures/raft-parts/start.test.yaml"));
    env.ends(0, "test");
}

#[test]
fn the_manual_lists_the_public_parts() {
    let page = manual::read("docs/raft.md").text;
    let cells = page.lines().filter_map(|row| row.strip_prefix('|')?.split('|').next());
    let mut listed: Vec<&str> = cells.flat_map(|cell| cell.split('`').skip(1).step_by(2)).collect();
    let env = TestEnv::with_runbook("");
    for file in std::fs::read_dir(manual::root().join("runbooks/raft/parts")).expect("a folder").flatten() {
        let name = file.file_name().to_string_lossy().replace(".part.yaml", "");
        env.write("r.yaml", &format!("runbook: a/b\nrisk: destructive\nsteps: [ {{ include: raft/{name} }} ]\n"));
        let is_private = env.refloat(&["validate", "r.yaml"]).err.contains("is private");
        assert_ne!(is_private, listed.contains(&name.as_str()), "{name}");
        listed.retain(|other| *other != name);
    }
    assert!(listed.is_empty(), "gone: {listed:?}");
}

/// As in a pod, whose volume is the home folder.
#[test]
fn backup_does_not_pause_itself() {
    let env = TestEnv::new().with_state().with_control();
    env.write("volume/raft.db", "x");
    let volume = env.path("volume");
    let env = env.with_var("HOME", volume);
    env.write("i.yaml", "inventory: here\nhosts: { a: { connect: { via: local }, vars: { pod_state: listed } } }\n");
    let book = "runbook: own/backup
risk: reversible
defaults: { hosts: a, timeout: 1m }
steps:
  - { id: server, gather: { data_dir: { command: echo $HOME } } }
  - include: raft/backup
";
    env.write("r.yaml", book);
    env.ends(0, "run r.yaml -i i.yaml");
}

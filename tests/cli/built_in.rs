//! The built-in runbooks, in an empty folder.

use std::fs;
use std::process::Command;

use crate::support::controller::project;
use crate::support::lab::{consul, consul_program};
use crate::support::{TestEnv, tier};

#[test]
fn an_empty_folder_has_all_built_in_runbooks() {
    let env = TestEnv::with_runbook("");
    let listed = env.ends(0, "runbooks").out;
    assert!(listed.contains("consul/quorum-loss ") && listed.contains("\nweb/rolling-restart "), "{listed}");
    // by its name, and by the path that it has in the project
    for name in ["consul/quorum-loss", "runbooks/consul/quorum-loss.yaml"] {
        let shown = env.ends(0, &format!("show {name}"));
        assert!(shown.out.contains("Recover a Consul datacenter that lost quorum"), "{}", shown.out);
        assert_eq!(shown.err, "Using the built-in runbook consul/quorum-loss.\n");
    }
    env.ends(0, "validate consul/quorum-loss");
    env.ends(0, "test consul/server");
    // it is run, and what became of it is known by its name
    let servers =
        "inventory: here\nhosts: { a-1: { connect: { via: local } } }\ngroups: { consul_servers: { hosts: a-1 } }\n";
    env.write("i.yaml", servers);
    let has_sudo = Command::new("sudo").args(["-n", "true"]).output().is_ok_and(|done| done.status.success());
    if tier("sudo", has_sudo.then_some(()).ok_or("no sudo without a password".to_owned())) {
        let run = env.ends(0, "run consul/server -i i.yaml");
        assert!(run.err.contains("Using the built-in runbook consul/server."), "{}", run.err);
        let listed = env.ends(0, "runbooks --all").out;
        assert!(listed.contains("Last run "), "{listed}");
    }
    // so is a part of a runbook of one's own
    let own =
        "runbook: own/uses\nrisk: read-only\nsteps:\n  - { id: server, hosts: a-1, use: { runbook: consul/server } }\n";
    env.write("r.yaml", own);
    env.ends(0, "plan r.yaml -i i.yaml");
    let without = env.ends(3, "validate").err;
    assert!(without.contains("no folder `runbooks` here"), "{without}");
}

#[test]
fn a_copy_replaces_the_built_in_runbook_and_knows_when_it_is_old() {
    let env = TestEnv::with_runbook("");
    let near = env.ends(2, "runbooks copy consul/quorum-los").err;
    assert!(near.contains("did you mean consul/quorum-loss?"), "{near}");
    let copied = env.ends(0, "runbooks copy consul/quorum-loss").out;
    for file in [
        "runbooks/consul/tests/quorum-loss.test.yaml",
        "runbooks/consul/parts/access.part.yaml",
        "runbooks/consul/scripts/agents.sh",
        "runbooks/raft/parts/give-up.part.yaml",
        "runbooks/consul/parts/late-fence.part.yaml",
        "templates/consul/survivors/peers.json.hbs",
    ] {
        assert!(copied.contains(file) && env.path(file).is_file(), "{copied}");
    }
    assert!(!env.path("runbooks/consul/server.yaml").exists(), "what it uses stays built in");
    env.ends(4, "runbooks copy consul/quorum-loss");
    env.ends(0, "runbooks copy consul/kubernetes-quorum-loss");
    // it is valid as it is, and its test passes
    assert!(!env.ends(0, "validate consul/quorum-loss").err.contains("copy-is-old"));
    env.ends(0, "test consul/quorum-loss --case exists");
    let file = env.path("runbooks/consul/quorum-loss.yaml");
    let text = fs::read_to_string(&file).expect("written").replace("title: Recover", "title: Here, recover");
    fs::write(&file, &text).expect("written");
    let shown = env.ends(0, "show consul/quorum-loss");
    assert!(shown.out.contains(": Here, recover"), "{}", shown.out);
    assert_eq!(shown.err, "Using runbooks/consul/quorum-loss.yaml, not the built-in runbook consul/quorum-loss.\n");
    // a later refloat has another one
    let (first, rest) = text.split_once('\n').expect("lines");
    let (name, _) = first.rsplit_once(' ').expect("its digest");
    fs::write(&file, format!("{name} 00000000\n{rest}")).expect("written");
    let old = env.ends(0, "validate consul/quorum-loss").err;
    assert!(old.contains("has changed since this copy was made") && old.contains("copy-is-old"), "{old}");
}

#[test]
fn tests_and_drills_are_found_by_their_names_and_their_flat_paths() {
    let env = TestEnv::with_runbook("");
    env.ends(0, "test runbooks/consul/server.test.yaml");
    env.ends(0, "test runbooks/consul/server.yaml");
    for drill in ["consul/quorum-loss", "runbooks/consul/quorum-loss.drill.yaml"] {
        let said = env.refloat(&["drill", drill, "--variant", "none"]);
        assert!(said.code == Some(2) && said.err.contains("a fenced majority"), "{said:?}");
    }
}

/// Earlier versions copied all files beside the runbook.
#[test]
fn a_copy_into_a_flat_area_hides_no_file() {
    let env = TestEnv::with_runbook("");
    let part = "runbooks/consul/access.part.yaml";
    env.write(part, "part: consul/access\n");
    env.ends(4, "runbooks copy consul/quorum-loss").is(4, part);
    env.write(part, &fs::read_to_string(project("runbooks/consul/parts/access.part.yaml")).expect("a part"));
    env.ends(0, "runbooks copy consul/quorum-loss");
    assert!(!env.path("runbooks/consul/parts/access.part.yaml").exists());
    env.ends(0, "validate consul/quorum-loss");
}

#[test]
#[ignore = "needs a lab"]
fn a_built_in_drill_needs_nothing_else() {
    if !consul() {
        return;
    }
    let env = TestEnv::with_runbook("");
    let mut drill = env.command(&["drill", "consul/healthy", "--variant", "main", "--quiet"]);
    let output = drill.env("REFLOAT_CONSUL", consul_program().expect("Consul")).output().expect("it starts");
    let said = String::from_utf8_lossy(&output.stdout);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && said.contains("consul/healthy: "), "{said}\n{errors}");
}

#[test]
fn quorum_loss_has_short_lines() {
    let top = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("runbooks");
    let outline = fs::read_to_string(top.join("consul/quorum-loss.yaml")).expect("the runbook");
    let folders = ["consul/parts", "raft/parts"].map(|folder| fs::read_dir(top.join(folder)).expect("the folder"));
    let files = folders.into_iter().flatten().map(|entry| entry.expect("an entry").path());
    let parts = files.filter(|file| file.to_string_lossy().ends_with(".part.yaml"));
    for text in parts.map(|file| fs::read_to_string(file).expect("a part")).chain([outline]) {
        assert_eq!(text.lines().find(|line| line.chars().count() > 120), None);
    }
}

#[test]
fn nomad_fences_a_returned_server_only_if_that_is_safe() {
    let env = TestEnv::with_runbook("");
    crate::support::copy_runbooks(env.root());
    env.write("runbooks/fixture/fence.yaml", include_str!("../fixtures/nomad-fence/fence.yaml"));
    env.write("runbooks/fixture/fence.test.yaml", include_str!("../fixtures/nomad-fence/fence.test.yaml"));
    env.ends(0, "test fixture/fence");
}

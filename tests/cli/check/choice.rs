//! A check finds its servers whatever their group is called, and reports a runbook that it no longer checks.

use refloat::lab::LabSpec;

use crate::support::controller::{Controller, fault};
use crate::support::lab::{TestLab, consul};
use crate::support::{Capture as _, TestEnv};

const ROOM: &str = "runbook: site/NAME\nrisk: read-only\nsteps: [ { id: room, hosts: all, require: { disk: / } } ]\n";

#[test]
fn removed_runbook_is_reported_until_forgotten() {
    let env = TestEnv::new();
    env.write("i.yaml", "{ inventory: one, hosts: { h-1: { connect: { via: local } } } }");
    for name in ["first", "second", "third"] {
        env.write(&format!("runbooks/site/{name}.yaml"), &ROOM.replace("NAME", name));
    }
    let check = || env.line("check -i i.yaml").capture();
    let said = check();
    said.is(0, "3 ready");
    assert!(!said.all().contains("left out"), "{said:?}");
    std::fs::remove_file(env.path("runbooks/site/second.yaml")).expect("a file");
    for _ in 0..2 {
        check().is(3, "site/second is no longer checked: its file is gone");
    }
    env.line("readiness --forget site/second").capture().is(0, "");
    check().is(0, "2 ready");
}

#[test]
#[ignore = "needs a lab"]
fn built_in_runbooks_stay_checked_under_any_group() {
    if !consul() {
        return;
    }
    let lab = TestLab::up(LabSpec::built_in("consul", 3));
    let env = Controller::at(&lab).env("REFLOAT_EVENTS", "");
    let usual = std::fs::read_to_string(lab.inventory_path()).expect("an inventory");
    let inventory = lab.dir().join("renamed.yaml");
    std::fs::write(&inventory, usual.replace("consul_servers", "keepers")).expect("a file");
    let check = |named: &[&str]| env.refloat(&[&["check", "-i", &inventory.display().to_string()], named].concat());

    let first = check(&[]);
    first.is(0, "consul/quorum-loss");
    assert!(first.out.lines().count() <= 24, "{first:?}");
    check(&["consul/quorum-loss"]).is(0, "ready: yes");
    env.write("here/runbooks/site/room.yaml", &ROOM.replace("NAME", "room"));
    let beside_own = check(&[]);
    for name in ["ready in site: room", "consul/quorum-loss"] {
        beside_own.is(0, name);
    }

    fault(&lab, "run consul-3 rm /var/lib/consul/raft/peers.info");
    check(&[]).is(1, "peers.info is missing");
    (1..=3).for_each(|n| fault(&lab, &format!("power-off consul-{n}")));
    check(&[]).is(3, "consul/quorum-loss is no longer checked");
}

#[test]
fn hook_makes_the_check_look_for_its_system() {
    let env = TestEnv::new();
    env.write("i.yaml", "{ inventory: one, hosts: { h-1: { connect: { via: exec, command: [ 'false' ] } } } }");
    env.write(
        "runbooks/site/pause.yaml",
        "runbook: site/pause\nrisk: read-only\nsteps: [ { id: say, note: paused } ]\n",
    );
    let searches = || env.line("check -i i.yaml").capture().all().contains("cannot look for servers on h-1");
    assert!(!searches());
    env.write("refloat.yaml", "hooks: { agent: { around: consul/quorum-loss, pause: site/pause } }\n");
    assert!(searches());
}

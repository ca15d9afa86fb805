//! The disk space that the checks of a healthy Consul datacenter take.

use crate::support::controller::Controller;
use crate::support::history::size;
use crate::support::lab::TestLab;

const CHECKS: [&str; 7] = [
    "consul/add-servers",
    "consul/failed-server-rejoin",
    "consul/failed-server-remove",
    "consul/healthy",
    "consul/quorum-loss",
    "consul/rejoin-after-leave",
    "consul/snapshot-restore",
];

/// For a test that has such a lab anyway.
pub fn an_unchanged_round_of_checks_adds_at_most_120_kb(lab: &TestLab) {
    let env = Controller::at(lab).patient();
    let inventory = env.inventory();
    let round = || {
        env.refloat(&[&["check", "-i", &inventory], &CHECKS[..]].concat()).is(0, "7 ready");
        size(&env.path("state"))
    };
    let first = round();
    let second = round();
    println!("the first round takes {first} bytes, the second {}", second - first);
    assert!(second - first <= 120_000, "from {first} to {second} bytes");
    env.refloat(&["report", "--verify"]).is(0, "intact");
}
